//! A breadth-first search of all reachable states. It finds a shortest counterexample, if any.

use std::collections::HashSet;
use std::time::Instant;

/// The search panics at this number of states, which no configuration should reach.
const MAX_STATES: usize = 40_000_000;

/// A state machine that the search can explore.
pub(crate) trait Model {
    type State: Copy;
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

    /// Checks that the hosts get in sync if they gossip from `state` on without faults. Returns the
    /// maximum number of rounds needed.
    fn converge(&self, state: &Self::State) -> Result<u32, Box<Divergence<Self::State>>>;
}

/// A failure of the hosts to get in sync.
pub(crate) struct Divergence<S> {
    pub(crate) why: String,
    /// The last state of the hosts.
    pub(crate) end: S,
}

/// The result of a search.
pub(crate) struct Report<M: Model> {
    /// The number of distinct states.
    pub(crate) states: usize,
    /// The number of state transitions that were checked.
    pub(crate) transitions: u64,
    /// The maximum distance of a state from the initial one, in steps.
    pub(crate) depth: u32,
    /// The number of states from which convergence was checked.
    pub(crate) convergence_checks: usize,
    /// The maximum number of rounds that convergence needed.
    pub(crate) rounds: u32,
    /// The first violation.
    pub(crate) violation: Option<Violation<M>>,
}

/// A violated invariant, with its counterexample.
pub(crate) struct Violation<M: Model> {
    /// The actions that lead from the initial state to the violation.
    pub(crate) steps: Vec<M::Action>,
    pub(crate) why: String,
    /// The final state, if the violation is a failure to converge.
    pub(crate) end: Option<Box<M::State>>,
}

struct Search<'a, M: Model> {
    model: &'a M,
    seen: HashSet<u64>,
    copies: HashSet<u64>,
    /// For each state, the index of its predecessor and the action that led from there. `None` for
    /// the initial state.
    before: Vec<Option<(u32, M::Action)>>,
    rounds: u32,
}

/// Visits all reachable states of a model, and stops at the first violation.
pub(crate) fn explore<M: Model>(model: &M) -> Report<M> {
    let (seen, copies) = (HashSet::new(), HashSet::new());
    let mut search = Search { model, seen, copies, before: vec![None], rounds: 0 };
    let mut transitions = 0;
    let mut depth = 0;
    let mut violation = None;
    let start = model.start();
    search.seen.insert(model.fingerprint(&start));
    let mut layer = vec![(0, start)];
    let mut next = Vec::new();
    let mut actions = Vec::new();
    'search: while !layer.is_empty() {
        for (number, state) in &layer {
            actions.clear();
            model.actions(state, &mut actions);
            for action in &actions {
                let mut after = *state;
                let step = model.step(&mut after, *action);
                transitions += 1;
                let (why, end) = match step {
                    Err(why) => (why, None),
                    Ok(()) => match search.visit(*number, *action, after, &mut next) {
                        Err(divergence) => (divergence.why, Some(Box::new(divergence.end))),
                        Ok(()) => continue,
                    },
                };
                violation = Some(Violation { steps: search.steps(*number, *action), why, end });
                break 'search;
            }
        }
        assert!(search.seen.len() < MAX_STATES, "{}: too many states", model.name());
        std::mem::swap(&mut layer, &mut next);
        next.clear();
        depth += u32::from(!layer.is_empty());
    }
    Report {
        states: search.seen.len(),
        transitions,
        depth,
        convergence_checks: search.copies.len(),
        rounds: search.rounds,
        violation,
    }
}

impl<M: Model> Search<'_, M> {
    fn visit(
        &mut self,
        number: u32,
        action: M::Action,
        state: M::State,
        next: &mut Vec<(u32, M::State)>,
    ) -> Result<(), Box<Divergence<M::State>>> {
        if !self.seen.insert(self.model.fingerprint(&state)) {
            return Ok(());
        }
        next.push((self.before.len() as u32, state));
        self.before.push(Some((number, action)));
        if self.copies.insert(self.model.convergence_fingerprint(&state)) {
            self.rounds = self.rounds.max(self.model.converge(&state)?);
        }
        Ok(())
    }

    fn steps(&self, mut number: u32, last: M::Action) -> Vec<M::Action> {
        let mut steps = vec![last];
        while let Some((before, action)) = self.before[number as usize] {
            steps.push(action);
            number = before;
        }
        steps.reverse();
        steps
    }
}

/// Explores each model, prints its statistics, and returns the total number of states. Panics on a
/// violation, with the counterexample formatted by `trace`.
pub(crate) fn explore_all<M: Model>(
    models: impl IntoIterator<Item = M>,
    trace: impl Fn(&M, &Violation<M>) -> String,
) -> usize {
    let mut states = 0;
    for model in models {
        let (name, started) = (model.name(), Instant::now());
        let report = explore(&model);
        if let Some(violation) = report.violation {
            panic!("{name}: an invariant is violated\n{}", trace(&model, &violation));
        }
        println!(
            "{name}: {} states, {} transitions, {} steps; in sync from {} states, \
             in {} rounds; {:.1} s",
            report.states,
            report.transitions,
            report.depth,
            report.convergence_checks,
            report.rounds,
            started.elapsed().as_secs_f64()
        );
        states += report.states;
    }
    println!("{states} states in total");
    states
}
