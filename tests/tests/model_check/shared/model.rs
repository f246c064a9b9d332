//! Implements [`Model`] for the model of the shared map.

use super::converge::converge;
use super::host::{Clock, Host};
use super::rules::{Rule, Rules};
use super::state::{Action, Config, Counts, HOSTS, State, WRITES};
use super::write::Kind;
use crate::fingerprint;
use crate::search::{Divergence, Model};

/// The model of the shared map, with one configuration and one set of rules.
pub(crate) struct Shared<'a> {
    pub(crate) config: &'a Config,
    pub(crate) rules: Rules,
}

impl Model for Shared<'_> {
    type State = State;
    type Action = Action;

    fn name(&self) -> &'static str {
        self.config.name
    }

    fn start(&self) -> State {
        let mut hosts = [Host::new(Clock::Unset(0), self.config.remembered); HOSTS];
        for (at, (host, clock)) in hosts.iter_mut().zip(self.config.clocks).enumerate() {
            host.clock = clock.map_or(Clock::Unset(0), Clock::Right);
            host.remembered += if self.rules.lacks(Rule::AllRememberTheSame) { at } else { 0 };
        }
        State { hosts, writes: [None; WRITES], counts: self.config.counts }
    }

    fn actions(&self, state: &State, into: &mut Vec<Action>) {
        let Counts { sets, leases, sessions, frees, deletes, jumps, restarts } = state.counts;
        let writable_keys = if state.writes.contains(&None) { self.config.keys } else { 0 };
        for (at, host) in (0..self.config.clocks.len() as u8).zip(&state.hosts) {
            for key in 0..writable_keys {
                let newest = host.newest(key, self.rules);
                let shows = host.shows(newest);
                let has_ended = newest.is_some_and(|newest| newest.kind == Kind::Set) && !shows;
                let is_expired = has_ended && self.rules.lacks(Rule::ExpiredValuesAreHidden);
                into.extend((sets > 0).then_some(Action::Set(at, key)));
                into.extend((leases > 0).then_some(Action::Lease(at, key)));
                into.extend((sessions > 0).then_some(Action::Session(at, key)));
                let can_free = frees > 0 && host.stub(key, self.rules).is_some();
                into.extend(can_free.then_some(Action::Free(at, key)));
                into.extend((deletes > 0 && shows).then_some(Action::Delete(at, key)));
                into.extend(is_expired.then_some(Action::Expire(at, key)));
            }
            let waiting = host.waiting.iter().flatten();
            into.extend(waiting.map(|write| Action::Store(at, write.key)));
            let writes = state.writes.iter().flatten();
            into.extend(writes.map(|write| Action::Arrive(*write, at)));
            match host.clock {
                Clock::Right(_) if jumps > 0 => into.push(Action::Jump(at)),
                Clock::Jumped(_) => into.push(Action::Correct(at)),
                _ => {}
            }
            into.extend((restarts > 0).then_some(Action::Restart(at)));
        }
    }

    fn step(&self, state: &mut State, action: Action) -> Result<(), String> {
        state.step(action, self.config, self.rules)
    }

    fn fingerprint(&self, state: &State) -> u64 {
        fingerprint::of((self.convergence_fingerprint(state), state.counts))
    }

    fn convergence_fingerprint(&self, state: &State) -> u64 {
        fingerprint::of((state.hosts, fingerprint::of_unordered(state.writes.iter().flatten())))
    }

    fn converge(&self, state: &State) -> Result<(), Box<Divergence<State>>> {
        converge(state, self.config, self.rules, false)?;
        converge(state, self.config, self.rules, true)
    }
}
