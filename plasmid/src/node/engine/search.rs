//! Decides when a starting node has the state of its cluster, or knows that nobody has any.
//!
//! Another node proves nothing by itself, because it may be starting too. So each node shows its
//! [`Phase`] on its card. The first rule that applies ends the search:
//!
//! | The node | It is |
//! |---|---|
//! | has the state of a ready node, or of a seed that has ended its search | ready |
//! | has tried all seeds, and has the state of a node that has ended its search | ready |
//! | has waited for [`MAX_SEARCH`], and holds shared keys or has heard from another seed | ready |
//! | has tried all seeds and ports, and every member that it knows has searched | a founder |
//!
//! The last two rules wait for [`MAX_BREAK`] if the node holds only a part of a large state.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::Phase;

/// The longest wait for a silent seed. Otherwise one machine that is off would keep the whole
/// cluster from starting. The next tick then comes within ten seconds.
const MAX_SEARCH: Duration = Duration::from_secs(9);

/// The longest wait for the rest of a large state, whose sender was there a moment ago.
const MAX_BREAK: Duration = Duration::from_secs(120);

/// What the other parts of the engine know.
pub(super) struct Facts<'a> {
    pub(super) has_seeds: bool,
    /// A seed behind which there may be a node that this one does not know.
    pub(super) pending_seed: Option<String>,
    pub(super) has_pending_port: bool,
    /// Whether the node leaves some ports to a sibling, which may end before it has tried them.
    pub(super) has_delegated_port: bool,
    /// Whether every seed has closed the connection without an answer.
    pub(super) is_rejected: bool,
    /// Whether a node on another machine has answered at the address of a seed.
    pub(super) has_remote_seed: bool,
    /// Whether a seed has answered that is more than a sibling of this node.
    pub(super) has_answer_of_seed: bool,
    pub(super) has_shared_keys: bool,
    /// Whether a seed leads to this member.
    pub(super) is_seed: &'a dyn Fn(&[u8]) -> bool,
    /// Whether this node has a connection to this member.
    pub(super) is_linked: &'a dyn Fn(&[u8]) -> bool,
    /// Whether nothing listens at the addresses of this member.
    pub(super) refuses: &'a dyn Fn(&[u8]) -> bool,
}

/// What a node has found out about the state of its cluster.
#[derive(Debug, Default)]
pub(super) struct Search {
    started_at: Duration,
    /// The last time at which a part of a large state has arrived, and the id of its sender.
    part: Option<(Duration, Vec<u8>)>,
    /// The settled members whose whole state this node has received, with their phases.
    synced: BTreeMap<Vec<u8>, Phase>,
    /// The phase of each live member, as of the last scan.
    phases: BTreeMap<Vec<u8>, Phase>,
}

impl Search {
    /// Starts again for new seeds, and returns `true`, unless others may rely on the result. So a
    /// program can pass its first seeds to `join`, and no later call makes a node unready.
    pub(super) fn restart(&mut self, has_told: bool, has_met_peer: bool, now: Duration) -> bool {
        // Siblings that start together can meet before their programs have called `join`.
        let has_served = has_met_peer && now >= MAX_SEARCH;
        let is_open = !has_told && !has_served && !self.has_synced();
        if is_open {
            self.started_at = now;
        }
        is_open
    }

    pub(super) fn on_download(&mut self, sender: &[u8], now: Duration) {
        self.part = Some((now, sender.to_vec()));
    }

    /// Records that the large state has arrived whole.
    pub(super) fn on_downloaded(&mut self) {
        self.part = None;
    }

    /// The sender of a large state whose rest may still come.
    fn pending_sender(&self, now: Duration) -> Option<&[u8]> {
        self.part.as_ref().filter(|(at, _)| now < *at + MAX_BREAK).map(|(_, sender)| &**sender)
    }

    pub(super) fn on_synced(&mut self, member: Vec<u8>, phase: Phase) {
        self.synced.insert(member, phase);
    }

    pub(super) fn on_scan(&mut self, phases: BTreeMap<Vec<u8>, Phase>) {
        self.phases = phases;
    }

    pub(super) fn has_synced(&self) -> bool {
        !self.synced.is_empty()
    }

    pub(super) fn is_settled(&self, member: &[u8]) -> bool {
        self.phases.get(member).is_some_and(|phase| phase.is_settled())
    }

    /// Returns the phase that a searching node has reached, and what it still waits for.
    pub(super) fn decide(&self, facts: &Facts<'_>, now: Duration) -> (Phase, String) {
        // A node without seeds can be an empty script beside a cluster that it cannot find.
        let is_proof =
            |(id, phase): (&Vec<u8>, &Phase)| *phase == Phase::Ready || (facts.is_seed)(id);
        let settled = if facts.has_seeds { Phase::Ready } else { Phase::Unseeded };
        if self.synced.iter().any(is_proof) {
            return (Phase::Ready, String::new());
        }
        if facts.pending_seed.is_none() && self.has_synced() || self.is_overdue(facts, now) {
            return (settled, String::new());
        }
        if let Some(seed) = &facts.pending_seed {
            return (Phase::Starting, format!("the seed {seed} has not answered"));
        }
        if facts.has_pending_port {
            return (Phase::Starting, "a port of this machine has not answered".to_owned());
        }
        let is_open = |(id, phase): &(&Vec<u8>, &Phase)| {
            **phase != Phase::Searched && ((facts.is_linked)(id) || !(facts.refuses)(id))
        };
        let Some((id, phase)) = self.phases.iter().find(is_open) else {
            if facts.has_delegated_port {
                return (Phase::Searched, "a sibling is still trying the local ports".to_owned());
            }
            let has_gone = |sender| self.phases.get(sender) != Some(&Phase::Searched);
            if facts.has_shared_keys && self.pending_sender(now).is_some_and(has_gone) {
                return (Phase::Searched, "the transfer of the state has broken off".to_owned());
            }
            return (settled, String::new());
        };
        let reason = match phase {
            Phase::Starting => "is still waiting for its seeds",
            _ => "has not sent its state",
        };
        (Phase::Searched, format!("the member {} {reason}", id.escape_ascii()))
    }

    /// Whether the node should stop waiting for those that are silent.
    fn is_overdue(&self, facts: &Facts<'_>, now: Duration) -> bool {
        // The cluster's state is on its way while a ready member has a connection.
        let is_source =
            |(id, phase): (&Vec<u8>, &Phase)| *phase == Phase::Ready && (facts.is_linked)(id);
        self.started_at + MAX_SEARCH <= now
            && (facts.has_shared_keys || facts.has_answer_of_seed)
            && self.pending_sender(now).is_none()
            && !self.phases.iter().any(is_source)
    }
}
