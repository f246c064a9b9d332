//! A breadth-first search of all reachable states. It finds a shortest counterexample, if any.

use std::collections::{HashSet, VecDeque};
use std::fmt::Debug;
use std::ops::Range;

/// The search panics at this number of states, which no configuration should reach.
const MAX_STATES: usize = 40_000_000;

/// One state of a model, with its configuration and its rules.
pub(crate) trait Model: Copy + PartialEq {
    type Action: Copy;

    /// Returns the actions that are applied before the search starts.
    fn prelude(&self) -> &[Self::Action] {
        &[]
    }

    /// Appends all actions that are possible in this state. Some may have no effect.
    fn actions(&self, into: &mut Vec<Self::Action>);

    /// Applies an action. Returns an error if that violates an invariant.
    fn apply(&mut self, action: Self::Action) -> Result<(), String>;

    /// Returns the fingerprint of the whole state.
    fn fingerprint(&self) -> u64;

    /// Returns the fingerprint of the part of the state that affects convergence. The search calls
    /// `converge` once per distinct value.
    fn convergence_fingerprint(&self) -> u64;

    /// Lets the hosts gossip without faults. Returns an error if they do not get in sync.
    fn converge(&mut self) -> Result<(), String>;

    /// Formats an action that is about to be applied.
    fn action_line(&self, action: Self::Action) -> String;

    /// Formats what each host holds, as indented lines with their newlines.
    fn host_lines(&self) -> Vec<String> {
        Vec::new()
    }
}

/// Returns each pair of different hosts, in both directions.
pub(crate) fn pairs(hosts: Range<u8>) -> impl Iterator<Item = (u8, u8)> {
    let all = hosts.clone().flat_map(move |from| hosts.clone().map(move |to| (from, to)));
    all.filter(|(from, to)| from != to)
}

/// Visits all reachable states. Returns their number, or the trace of the first violation.
pub(crate) fn explore<M: Model>(initial: M) -> Result<usize, String> {
    let mut start = initial;
    for action in initial.prelude() {
        start.apply(*action).expect("the prelude violates nothing");
    }
    let mut seen = HashSet::from([start.fingerprint()]);
    let mut converged = HashSet::new();
    // For each state but the first, the number of its predecessor and the action that led here.
    let mut origins = vec![None];
    let mut queue = VecDeque::from([(0, start)]);
    let mut actions = Vec::new();
    while let Some((number, state)) = queue.pop_front() {
        assert!(seen.len() < MAX_STATES, "too many states");
        state.actions(&mut actions);
        for action in actions.drain(..) {
            let mut after = state;
            let steps = || trace(initial, &steps(&origins, number, action));
            if let Err(why) = after.apply(action) {
                return Err(format!("{}violation: {why}", steps()));
            }
            // Many actions have no effect, and comparing is faster than hashing.
            if after == state || !seen.insert(after.fingerprint()) {
                continue;
            }
            let mut end = after;
            if converged.insert(after.convergence_fingerprint())
                && let Err(why) = end.converge()
            {
                let (steps, hosts) = (steps(), end.host_lines().concat());
                return Err(format!("{steps}the hosts keep gossiping:\n{hosts}violation: {why}"));
            }
            queue.push_back((origins.len() as u32, after));
            origins.push(Some((number, action)));
        }
    }
    Ok(seen.len())
}

/// Returns the actions that lead to the state with this number, followed by `last`.
fn steps<A: Copy>(origins: &[Option<(u32, A)>], mut number: u32, last: A) -> Vec<A> {
    let mut steps = vec![last];
    while let Some((predecessor, action)) = origins[number as usize] {
        steps.push(action);
        number = predecessor;
    }
    steps.reverse();
    steps
}

/// Formats the prelude and the steps. Each is followed by the hosts that it has changed.
pub(crate) fn trace<M: Model>(mut state: M, steps: &[M::Action]) -> String {
    let mut text = String::new();
    for action in [state.prelude(), steps].concat() {
        text += &(state.action_line(action) + "\n");
        let before = state.host_lines();
        // Ignore the error: the last step may be the violation.
        let _ = state.apply(action);
        text.extend(state.host_lines().into_iter().filter(|line| !before.contains(line)));
    }
    text
}

/// Explores each configuration from its `start`, and returns the sum of their numbers of states.
/// Panics on a violation.
pub(crate) fn explore_all<'a, C: Debug, M: Model>(
    configs: &'a [C],
    start: impl Fn(&'a C) -> M,
) -> usize {
    let mut total = 0;
    for config in configs {
        println!("{config:?}");
        let states = explore(start(config)).unwrap_or_else(|trace| panic!("{trace}"));
        println!("    {states} states");
        total += states;
    }
    total
}
