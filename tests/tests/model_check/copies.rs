//! Implements [`Model`] for the model of copies.

use std::hash::Hash;

use crate::actions::{Action, Config};
use crate::converge::converge;
use crate::fingerprint;
use crate::guards::Rules;
use crate::search::{Divergence, Model};
use crate::state::{Message, State};

/// The model of copies, with one configuration and one set of guards.
pub(crate) struct Copies<'a> {
    pub(crate) config: &'a Config,
    pub(crate) rules: Rules,
}

impl Copies<'_> {
    /// Returns what a host holds, with its role in place of its number. So states that differ only
    /// by swapping hosts of the same role have the same fingerprint (symmetry reduction).
    fn host(&self, state: &State, host: usize) -> impl Hash {
        let is_owner = host == 0;
        let evicts = host == 1 && self.config.counts.evictions > 0;
        (is_owner, evicts, state.copies[host], state.evictions_received[host])
    }
}

/// Returns the fingerprint of the requests from `host` and the updates for it, without its number.
fn messages_of(state: &State, host: usize) -> u64 {
    let host = host as u8;
    let messages = state.in_flight.iter().filter_map(|message| match *message {
        Message::Request(of, request) if of == host => Some(Message::Request(0, request)),
        Message::Delta(to, delta) if to == host => Some(Message::Delta(0, delta)),
        Message::Eviction(to, number) if to == host => Some(Message::Eviction(0, number)),
        _ => None,
    });
    fingerprint::of_unordered(messages)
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
        let hosts = (0..self.config.hosts).map(|host| {
            (self.host(state, host), state.disappeared[host], messages_of(state, host))
        });
        let hosts = fingerprint::of_unordered(hosts);
        fingerprint::of((hosts, state.evictions, state.alive, state.counts, state.history))
    }

    fn convergence_fingerprint(&self, state: &State) -> u64 {
        let hosts = (0..self.config.hosts).map(|host| self.host(state, host));
        fingerprint::of((fingerprint::of_unordered(hosts), state.evictions, state.alive))
    }

    /// Checks convergence twice, with the pairs of hosts in opposite orders.
    fn converge(&self, state: &State) -> Result<(), Box<Divergence<State>>> {
        converge(state, self.config, self.rules, false)?;
        converge(state, self.config, self.rules, true)
    }
}
