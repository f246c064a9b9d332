//! Finds the warnings that follow from the state of a host.
//!
//! The parts of a host only count their problems. The checks compare each count with the one of
//! which the program has been told. They run after every message, so they must be cheap.

use crate::maps::identity::Identity;
use crate::state::State;
use crate::totals::Totals;
use crate::warnings::queue::WarningQueue;
use crate::warnings::warning::Warning;

/// The parts of a host that the checks read.
#[derive(Clone, Copy)]
pub(crate) struct HostParts<'a> {
    pub(crate) state: &'a State,
    pub(crate) identity: &'a Identity,
    pub(crate) totals: &'a Totals,
}

/// The number of problems of each kind of which the program has been told.
///
/// Most of these counts advance only if the queue accepts the warning. So the problems of a quiet
/// minute are not lost: the next warning includes them.
#[derive(Debug, Default)]
pub(crate) struct Checks {
    conflicts: u64,
    refusals: u64,
    untimed_writes: u64,
    overruled_writes: u64,
    ignored_calls: u64,
    /// The number of keys that were too far ahead of the host's clock at the last check.
    keys_ahead: u64,
    /// Whether the host had keys set aside at the last check.
    has_set_aside: bool,
}

// The checks of every host.
impl Checks {
    pub(crate) fn run(&mut self, host: HostParts<'_>, queue: &mut WarningQueue) {
        self.check_untimed_writes(host.state, queue);
        self.check_overruled_writes(host.state, queue);
        self.check_ignored_calls(host, queue);
        self.check_refusals(host.state, queue);
        self.check_duplicate_id(host, queue);
    }

    fn check_untimed_writes(&mut self, state: &State, queue: &mut WarningQueue) {
        let total = state.shared_map.untimed_count(state.shared());
        if total > self.untimed_writes {
            let warning = Warning::UntimedWrites { count: total - self.untimed_writes };
            if queue.add(warning, state.env.elapsed_ms) {
                self.untimed_writes = total;
            }
        }
    }

    fn check_overruled_writes(&mut self, state: &State, queue: &mut WarningQueue) {
        let losses = state.shared_map.losses();
        if losses.overruled_count > self.overruled_writes {
            let last = &losses.last_overruled;
            let warning = Warning::OverruledWrites {
                count: losses.overruled_count - self.overruled_writes,
                key: last.key.clone(),
                winner: last.winner.clone(),
                ahead_ms: last.ahead_ms,
            };
            if queue.add(warning, state.env.elapsed_ms) {
                self.overruled_writes = losses.overruled_count;
            }
        }
    }

    fn check_ignored_calls(&mut self, host: HostParts<'_>, queue: &mut WarningQueue) {
        let ignored = host.totals.ignored_calls();
        if ignored.count > self.ignored_calls {
            let count = ignored.count - self.ignored_calls;
            let warning = Warning::KeysOfTotals { count, key: ignored.last_key.clone() };
            if queue.add(warning, host.state.env.elapsed_ms) {
                self.ignored_calls = ignored.count;
            }
        }
    }

    fn check_refusals(&mut self, state: &State, queue: &mut WarningQueue) {
        let refusals = state.view.shared.refusals();
        if refusals.count > self.refusals
            && let Some(last) = refusals.last.as_deref()
            && queue.add(Warning::FutureWrite(last.clone()), state.env.elapsed_ms)
        {
            self.refusals = refusals.count;
        }
    }

    fn check_duplicate_id(&mut self, host: HostParts<'_>, queue: &mut WarningQueue) {
        let env = &host.state.env;
        let conflicts = host.identity.live_conflicts();
        // A node first tries to end the conflict with a new id, and warns only if it cannot.
        if conflicts > self.conflicts && !env.is_node() {
            // A conflict that lasts shows again. One that has ended needs no later warning.
            self.conflicts = conflicts;
            queue.add(Warning::DuplicateId, env.elapsed_ms);
        }
    }
}

// The checks that only a node adds. The program of another host reads the host's counters instead.
impl Checks {
    pub(crate) fn run_for_node(&mut self, state: &State, queue: &mut WarningQueue) {
        self.check_keys_ahead(state, queue);
        self.check_set_aside(state, queue);
    }

    fn check_keys_ahead(&mut self, state: &State, queue: &mut WarningQueue) {
        let count = state.shared_map.remembered().ahead_len() as u64;
        let has_grown = count > self.keys_ahead;
        if !has_grown || queue.add(Warning::KeysAhead { count }, state.env.elapsed_ms) {
            self.keys_ahead = count;
        }
    }

    fn check_set_aside(&mut self, state: &State, queue: &mut WarningQueue) {
        match set_aside(state) {
            None => self.has_set_aside = false,
            Some(_) if self.has_set_aside => {}
            Some(warning) => self.has_set_aside = queue.add(warning, state.env.elapsed_ms),
        }
    }
}

/// Returns the warning about the shared keys that are set aside, if there are any.
pub(crate) fn set_aside(state: &State) -> Option<Warning> {
    let (count, newest) = state.shared_map.remembered().dead()?;
    let key = state.view.shared.get(newest)?.key.to_vec();
    Some(Warning::SetAside { count: count as u64, key })
}
