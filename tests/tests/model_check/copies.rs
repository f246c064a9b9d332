//! Implements [`Model`] for the model of copies.

use crate::actions::{Action, Config};
use crate::converge::converge;
use crate::fingerprint;
use crate::guards::Rules;
use crate::search::{Divergence, Model};
use crate::state::State;

/// The model of copies, with one configuration and one set of guards.
pub(crate) struct Copies<'a> {
    pub(crate) config: &'a Config,
    pub(crate) rules: Rules,
}

impl Model for Copies<'_> {
    type State = State;
    type Action = Action;

    fn name(&self) -> &'static str {
        self.config.name
    }

    /// Returns the state after the configuration's prelude.
    fn start(&self) -> State {
        let mut state = State::new(self.config.counts);
        for action in self.config.prelude {
            state.step(*action, self.rules).expect("the prelude violates nothing");
        }
        state
    }

    fn actions(&self, state: &State, into: &mut Vec<Action>) {
        state.actions(self.config, into);
    }

    fn step(&self, state: &mut State, action: Action) -> Result<(), String> {
        state.step(action, self.rules)
    }

    fn fingerprint(&self, state: &State) -> u64 {
        fingerprint::of_state(state, self.config)
    }

    fn convergence_fingerprint(&self, state: &State) -> u64 {
        fingerprint::of_copies(state, self.config)
    }

    /// Checks convergence twice, with the pairs of hosts in opposite orders.
    fn converge(&self, state: &State) -> Result<u32, Box<Divergence<State>>> {
        let forwards = converge(state, self.config, self.rules, false)?;
        Ok(forwards.max(converge(state, self.config, self.rules, true)?))
    }
}
