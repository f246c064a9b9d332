//! Checks that the peers on open connections still answer. A machine that vanishes closes nothing.
//!
//! In a full mesh, each node watches the members that follow it in the order of the ids. So every
//! member is checked every few seconds, without a message on every connection. If a check gets no
//! answer, the node checks all members, because a machine often runs several.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::overlay::Role;

/// A watched member that has opened the only connection gets a ping after this much silence.
const MAX_SILENCE: Duration = Duration::from_secs(2);

/// If an answer takes longer than this, the node checks all members.
const OVERDUE_AFTER: Duration = Duration::from_secs(1);

/// The minimum interval between two checks of all members.
const SWEEP_INTERVAL: Duration = Duration::from_secs(2);

impl Engine {
    /// Chooses the members to watch: all up to the first one to which this node has opened a
    /// connection. That one gets periodic rounds, and the others get pings.
    pub(super) fn watch_successors(&mut self, now: Now) -> Result<(), Error> {
        self.peers.watched = None;
        if self.peers.overlay().role != Role::Equal {
            return Ok(());
        }
        let own = self.host.read(|host| host.id().to_vec())?;
        // For each member: whether it has an outbound connection, and when it was last heard.
        let mut ring: BTreeMap<(bool, &[u8]), (bool, Duration)> = BTreeMap::new();
        for link in self.links.values().filter(|link| link.rounds() > 0 && link.can_check()) {
            let Some(peer) = link.member() else { continue };
            let entry = ring.entry((*peer < *own, peer)).or_default();
            *entry = (entry.0 || link.is_outbound(), entry.1.max(link.heard_at));
        }
        for ((_, peer), (has_outbound, heard_at)) in ring {
            if has_outbound {
                self.peers.watched = Some(peer.to_vec());
                break;
            }
            if heard_at + MAX_SILENCE <= now.uptime {
                self.peers.to_check.push(peer.to_vec());
            }
        }
        Ok(())
    }

    /// The time at which the node checks all members, unless an answer arrives first.
    pub(super) fn sweep_at(&self) -> Duration {
        let asked = self.links.values().filter(|link| link.rounds() > 0);
        let asked = asked.filter_map(|link| Some(link.asked_at?.max(link.drained_at)));
        // An unanswered check causes one sweep.
        let first = asked.filter(|at| self.swept_at.is_none_or(|swept| *at > swept)).min();
        let earliest = self.swept_at.map_or(Duration::ZERO, |at| at + SWEEP_INTERVAL);
        let first = first.filter(|_| self.peers.overlay().role == Role::Equal);
        first.map_or(Duration::MAX, |at| earliest.max(at + OVERDUE_AFTER))
    }

    /// Asks for a sign of life on the connections that are due for a check.
    pub(super) fn check_links(&mut self, now: Now) {
        let is_sweep = self.sweep_at() <= now.uptime;
        if !is_sweep && self.peers.to_check.is_empty() {
            return;
        }
        if is_sweep {
            self.swept_at = Some(now.uptime);
        }
        let wanted = std::mem::take(&mut self.peers.to_check);
        let is_due = |peer: &[u8]| is_sweep || wanted.iter().any(|id| id == peer);
        let idle = self.links.iter().filter(|(_, link)| link.asked_at.is_none());
        let due = idle.filter(|(_, link)| link.rounds() > 0 && link.peer().is_some_and(is_due));
        let due: Vec<(LinkId, bool)> =
            due.map(|(id, link)| (*id, link.push_peer.is_some())).collect();
        for (id, can_ping) in due {
            if can_ping { self.ping(id, now) } else { self.peers.request_round(id) }
        }
    }
}
