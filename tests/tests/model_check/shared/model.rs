//! Implements [`Model`] for the model of the shared map.

use super::converge::converge;
use super::host::Clock;
use super::rules::Rule;
use super::state::{Action, Counts, State};
use super::trace;
use super::write::Kind;
use crate::fingerprint;
use crate::search::Model;

impl Model for State<'_> {
    type Action = Action;

    fn actions(&self, into: &mut Vec<Action>) {
        let Counts { sets, leases, sessions, frees, deletes, jumps, restarts } = self.counts;
        let writable_keys = if self.writes.contains(&None) { self.config.keys } else { 0 };
        for (at, host) in (0..self.config.clocks.len() as u8).zip(&self.hosts) {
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
            let writes = self.writes.iter().flatten();
            into.extend(writes.map(|write| Action::Arrive(*write, at)));
            match host.clock {
                Clock::Right(_) if jumps > 0 => into.push(Action::Jump(at)),
                Clock::Jumped(_) => into.push(Action::Correct(at)),
                _ => {}
            }
            into.extend((restarts > 0).then_some(Action::Restart(at)));
        }
    }

    fn apply(&mut self, action: Action) -> Result<(), String> {
        self.step(action)
    }

    fn fingerprint(&self) -> u64 {
        fingerprint::of((self.convergence_fingerprint(), self.counts))
    }

    fn convergence_fingerprint(&self) -> u64 {
        fingerprint::of((self.hosts, fingerprint::of_unordered(self.writes.iter().flatten())))
    }

    fn converge(&mut self) -> Result<(), String> {
        let start = *self;
        for backwards in [false, true] {
            *self = start;
            converge(self, backwards).map_err(|why| format!("check 4: {why}"))?;
        }
        Ok(())
    }

    fn action_line(&self, action: Action) -> String {
        trace::action(self, action)
    }

    fn host_lines(&self) -> Vec<String> {
        trace::hosts(self)
    }
}
