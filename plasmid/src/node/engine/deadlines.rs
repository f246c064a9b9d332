//! Closes the connections whose deadlines have passed, unless this process was the one to pause.

use std::io::ErrorKind;
use std::time::Duration;

use crate::node::engine::Engine;
use crate::node::engine::io::{Action, LinkId, Now};
use crate::node::engine::link::{CONNECT_TIMEOUT, CloseReason};
use crate::node::engine::links::ROUND_TIMEOUT;

/// The process is assumed to have been paused if the engine runs later than planned by this much.
const MAX_DELAY: Duration = Duration::from_millis(250);

/// The system clock is assumed to have been set if it gains more than this on the monotonic clock.
const MAX_CLOCK_JUMP: Duration = Duration::from_secs(1);

impl Engine {
    /// Detects that the process was paused, and extends all deadlines by the pause. Otherwise peers
    /// would time out although their answers are waiting in the sockets.
    pub(super) fn compensate_for_pause(&mut self, now: Now) {
        let pause = now.uptime.saturating_sub(self.plan_at());
        // A forward jump of the system clock makes all members look silent, as a pause does.
        let offset = now.wall.saturating_sub(now.uptime);
        let before = std::mem::replace(&mut self.clock_offset, offset);
        if pause > ROUND_TIMEOUT || offset > before.saturating_add(MAX_CLOCK_JUMP) {
            self.roster.on_resumed(now.uptime);
        }
        if pause > MAX_DELAY {
            self.plan_at = now.uptime;
            let attempts = self.attempts.values_mut().map(|call| &mut call.deadline);
            for deadline in attempts.chain(self.links.values_mut().map(|link| &mut link.deadline)) {
                *deadline = deadline.saturating_add(pause);
            }
            for link in self.links.values_mut() {
                link.asked_at = link.asked_at.map(|at| now.uptime.min(at + pause));
            }
            if pause > ROUND_TIMEOUT {
                self.call_watched_again(now);
            }
            self.liveness.on_paused(pause, now.uptime);
        }
    }

    /// The peers have given up their connections with this node, which it may never be told.
    fn call_watched_again(&mut self, now: Now) {
        let outbound = self.links.values().filter(|link| link.is_outbound());
        let watched = outbound.filter(|it| it.tag().is_some_and(|tag| self.liveness.watches(tag)));
        for address in Vec::from_iter(watched.map(|link| link.ends.remote)) {
            if self.peers.begin_call(address, now.uptime) {
                self.connect(address, CONNECT_TIMEOUT, now);
            }
        }
    }

    fn deadlines(&self) -> impl Iterator<Item = (LinkId, Duration)> {
        let attempts = self.attempts.iter().map(|(id, call)| (*id, call.deadline));
        attempts.chain(self.links.iter().map(|(id, link)| {
            let deadline =
                link.asked_at.map_or(link.deadline, |at| link.deadline.min(at + ROUND_TIMEOUT));
            (*id, deadline.max(link.drained_at + ROUND_TIMEOUT))
        }))
    }

    /// The earliest deadline of any connection or attempt.
    pub(super) fn next_timeout(&self) -> Duration {
        self.deadlines().map(|(_, deadline)| deadline).min().unwrap_or(Duration::MAX)
    }

    pub(super) fn close_timed_out(&mut self, now: Now) {
        let late = self.deadlines().filter(|(_, deadline)| *deadline <= now.uptime);
        for (id, _) in late.collect::<Vec<_>>() {
            if self.attempts.contains_key(&id) {
                self.actions.push_back(Action::Close(id));
                self.on_connect_failed(id, &ErrorKind::TimedOut.into(), now);
            } else {
                self.close(id, CloseReason::TimedOut, now);
            }
        }
    }
}
