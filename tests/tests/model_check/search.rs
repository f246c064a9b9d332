//! A breadth-first search of all reachable states. It finds a shortest counterexample, if any.

use std::collections::{HashSet, VecDeque};

/// The search panics at this number of states, which no configuration should reach.
const MAX_STATES: usize = 40_000_000;

/// A state machine that the search can explore.
pub(crate) trait Model {
    type State: Copy + PartialEq;
    type Action: Copy;

    /// The name of the configuration, for log messages.
    fn name(&self) -> &'static str;

    /// Returns the initial state.
    fn start(&self) -> Self::State;

    /// Appends all actions that are possible in `state`. Some may have no effect.
    fn actions(&self, state: &Self::State, into: &mut Vec<Self::Action>);

    /// Applies an action. Returns an error if that violates an invariant.
    fn step(&self, state: &mut Self::State, action: Self::Action) -> Result<(), String>;

    /// Returns the fingerprint of the whole state.
    fn fingerprint(&self, state: &Self::State) -> u64;

    /// Returns the fingerprint of the part of the state that affects convergence. The search calls
    /// `converge` once per distinct value.
    fn convergence_fingerprint(&self, state: &Self::State) -> u64;

    /// Checks that the hosts get in sync if they gossip from `state` on without faults.
    fn converge(&self, state: &Self::State) -> Result<(), Box<Divergence<Self::State>>>;
}

/// A failure of the hosts to get in sync.
pub(crate) struct Divergence<S> {
    pub(crate) why: String,
    /// The last state of the hosts.
    pub(crate) end: S,
}

/// A violated invariant, with its counterexample.
pub(crate) struct Violation<M: Model> {
    /// The actions that lead from the initial state to the violation.
    pub(crate) steps: Vec<M::Action>,
    pub(crate) why: String,
    /// The final state, if the violation is a failure to converge.
    pub(crate) end: Option<Box<M::State>>,
}

/// Visits all reachable states of a model. Returns their number, or the first violation.
pub(crate) fn explore<M: Model>(model: &M) -> Result<usize, Violation<M>> {
    let start = model.start();
    let mut seen = HashSet::from([model.fingerprint(&start)]);
    let mut converged = HashSet::new();
    // For each state but the first, the number of its predecessor and the action that led here.
    let mut origins = vec![None];
    let mut queue = VecDeque::from([(0, start)]);
    let mut actions = Vec::new();
    while let Some((number, state)) = queue.pop_front() {
        assert!(seen.len() < MAX_STATES, "{}: too many states", model.name());
        model.actions(&state, &mut actions);
        for action in actions.drain(..) {
            let mut after = state;
            if let Err(why) = model.step(&mut after, action) {
                return Err(Violation { steps: steps(&origins, number, action), why, end: None });
            }
            // Many actions have no effect, and comparing is faster than hashing.
            if after == state || !seen.insert(model.fingerprint(&after)) {
                continue;
            }
            if converged.insert(model.convergence_fingerprint(&after))
                && let Err(divergence) = model.converge(&after)
            {
                let Divergence { why, end } = *divergence;
                let steps = steps(&origins, number, action);
                return Err(Violation { steps, why, end: Some(Box::new(end)) });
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

/// Explores each model, prints its number of states, and returns their sum. Panics on a
/// violation, with the counterexample formatted by `trace`.
pub(crate) fn explore_all<M: Model>(
    models: impl IntoIterator<Item = M>,
    trace: impl Fn(&M, &Violation<M>) -> String,
) -> usize {
    let mut total = 0;
    for model in models {
        let name = model.name();
        let states = explore(&model).unwrap_or_else(|violation| {
            panic!("{name}: an invariant is violated\n{}", trace(&model, &violation))
        });
        println!("{name}: {states} states");
        total += states;
    }
    total
}
