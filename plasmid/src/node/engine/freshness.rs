//! Estimates how old this node's state may be, and notices the links that are too slow.
//!
//! A *backlog* consists of changes that wait for a connection: the peer says that it has more, or a
//! long message or round arrives bit by bit. A node's *lag* is the age of the oldest backlog for
//! it, or else the lag of its *relay*, the peer that forwards the changes of others to it.

use std::mem::take;
use std::time::Duration;

use plasmid_core::internal::Warning;

use crate::node::engine::links::Links;
use crate::node::engine::links::link::Link;
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::times::{GIVE_UP, LAG_STEP, QUEUED, TOO_SLOW};

#[derive(Debug, Default)]
pub(super) struct Freshness {
    /// The last time at which a member has compared its state with this node's, or pushed changes.
    contact_at: Duration,
    /// The oldest backlog that has arrived in this tick, and in the one before.
    current: Oldest,
    previous: Oldest,
    /// The lag that the relay has told.
    inherited: Duration,
}

#[derive(Debug, Default)]
struct Oldest {
    age: Duration,
    sender: Vec<u8>,
}

impl Freshness {
    /// How old this node's state may be. If the node knows no member, only its lag counts.
    pub(super) fn behind(&self, roster: &Roster, now: Duration) -> Duration {
        if roster.members().is_empty() {
            return self.lag();
        }
        self.lag().max(now.saturating_sub(self.contact_at))
    }

    /// The lag that the peers are told.
    pub(super) fn rounded_lag(&self) -> Duration {
        LAG_STEP * self.lag().div_duration_f64(LAG_STEP).ceil() as u32
    }

    fn lag(&self) -> Duration {
        self.current.age.max(self.previous.age).max(self.inherited)
    }

    /// Explains the problem, if the changes of a peer have waited for their link for too long.
    pub(super) fn problem(&self) -> Option<Warning> {
        if self.previous.age < TOO_SLOW {
            return None;
        }
        Some(Warning::SlowLink { peer: self.previous.sender.to_vec() })
    }

    /// Records that a round has ended on `link`, or that a push has brought changes.
    pub(super) fn on_contact(&mut self, link: &Link, now: Duration) {
        if link.member().is_some() {
            self.contact_at = now;
        }
    }

    /// Records that bytes of a backlog with this `age` have arrived. Returns whether that raises
    /// the rounded lag.
    pub(super) fn on_backlog(&mut self, link: &Link, age: Duration) -> bool {
        let before = self.rounded_lag();
        if age > self.current.age {
            self.current.age = age;
            link.peer().unwrap_or_default().clone_into(&mut self.current.sender);
        }
        self.rounded_lag() > before
    }

    /// Takes over the lag of the relay, and counts the backlogs that have stalled. On a full link,
    /// TCP can wait for seconds. So these count until their connections would be given up.
    pub(super) fn poll(&mut self, relay: Option<&Link>, links: &Links, now: Duration) {
        let lag_ms = relay.map_or(0, |link| link.peer_backlog().lag_ms);
        self.inherited = Duration::from_millis(lag_ms);
        for link in links.iter().filter(|link| link.is_receiving()) {
            let is_alive = link.received.is_some_and(|it| now < it.last_at + GIVE_UP);
            let age = link.transfer_age(now);
            if is_alive && link.peer().is_some() && age >= QUEUED {
                self.on_backlog(link, age);
            }
        }
    }

    pub(super) fn on_tick(&mut self) {
        self.previous = take(&mut self.current);
    }
}
