//! Decides when a starting node has the state of its cluster, or knows that nobody has any.
//!
//! Another node proves nothing by itself, because it may be starting too. So each node shows its
//! [`Phase`] on its card. A node is ready after a round with a settled node. If it has tried all
//! its seeds and local ports, and so has every member that it knows, they found a new cluster.

use std::time::Duration;

use plasmid_core::Status;

use crate::error::Error;
use crate::node::card::{Card, Phase};
use crate::node::control::Progress;
use crate::node::engine::Engine;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::link::Link;

/// A node that holds shared keys stops waiting for silent seeds after this long. Otherwise one
/// machine that is gone for good would keep the whole cluster from becoming ready.
const MAX_SEARCH: Duration = Duration::from_secs(30);

/// The number of connections on which a node asks for a round when peers have settled.
const SYNC_PEERS: usize = 2;

impl Engine {
    /// Searches again after the program has added seeds, unless the node has found a cluster.
    pub(super) fn restart_search(&mut self, now: Now) {
        if self.search.synced.is_empty() {
            (self.peers.phase, self.search.started_at) = (Phase::Starting, now.uptime);
            self.search.progress.is_settled = false;
            self.links.values_mut().for_each(|link| link.settled_rounds = 0);
            self.peers.scan_now();
        }
    }

    /// Records a complete round. It has brought all that the peer held at its start. So it counts
    /// only if the peer was known to be settled before, which takes one more round to be sure of if
    /// the peer starts the rounds.
    pub(super) fn note_sync(&mut self, id: LinkId) {
        let Some(link) = self.links.get_mut(&id) else { return };
        let Some(peer) = link.peer() else { return };
        let phase = self.host.read(|host| match host.participant(peer) {
            // A host that is not a node has no card, and perhaps no map.
            None => Some(Phase::Ready),
            Some(member) if member.status() != Status::Present => None,
            Some(member) => Some(Card::parse(member.card().unwrap_or_default()).phase),
        });
        let (peer, counts) = (peer.to_vec(), link.shared_counts.take().unwrap_or_default());
        self.control.note_delivered(&peer, counts.changes);
        let phase = phase.ok().flatten().filter(|phase| phase.is_settled());
        // A peer that is leaving has no card any more, but has received the writes all the same.
        let was_settled = |link: &Link| link.settled_rounds > 0 && link.peer() == Some(&peer);
        if phase.is_some() || self.links.values().any(was_settled) {
            self.control.note_received(counts.writes);
        }
        let Some((phase, link)) = phase.zip(self.links.get_mut(&id)) else { return };
        link.settled_rounds = link.settled_rounds.saturating_add(1);
        if self.peers.phase.is_settled() {
            return;
        }
        if link.settled_rounds >= if link.is_outbound() { 2 } else { 3 } {
            self.search.synced.insert(peer, phase);
        } else if link.is_outbound() {
            self.peers.request_round(id);
        } else {
            link.ask_for_round();
        }
    }

    /// Asks for rounds with members that the last scan has shown to be settled.
    pub(super) fn sync_with_settled(&mut self, now: Now) {
        let is_settled =
            |peer: &[u8]| self.search.phases.get(peer).is_some_and(|one| one.is_settled());
        let links = self.links.iter().filter(|(_, link)| link.rounds() > 0 && link.can_check());
        let links = links
            .filter(|(_, link)| link.settled_rounds == 0 && link.peer().is_some_and(is_settled));
        for id in links.map(|(id, _)| *id).take(SYNC_PEERS).collect::<Vec<_>>() {
            self.peers.request_round(id);
            if let Some(link) = self.links.get_mut(&id).filter(|link| !link.is_outbound()) {
                link.ask_for_round();
                self.push_on(id, now);
            }
        }
    }

    /// Advances this node's phase, and tells the program about it.
    pub(super) fn update_readiness(&mut self, now: Now) -> Result<(), Error> {
        let is_done = self.peers.phase.is_settled() && self.search.progress.is_settled;
        if is_done && (self.search.progress.is_joined || self.stats.rounds == 0) {
            return Ok(());
        }
        let (mut phase, mut progress) = self.assess(now)?;
        let is_step =
            phase != self.peers.phase || progress.is_joined != self.search.progress.is_joined;
        if is_step
            && self.host.read(plasmid_core::Host::member_change_count)? != self.search.scanned
        {
            // The decision, and the program that hears of it, need the current states of members.
            self.peers.scan_now();
            self.scan_members(now)?;
            (phase, progress) = self.assess(now)?;
        }
        if phase != self.peers.phase {
            self.peers.phase = phase;
            self.peers.scan_now();
            self.scan_members(now)?;
        }
        if progress != self.search.progress || is_step {
            self.control.set_progress(progress.clone(), self.stats);
            self.search.progress = progress;
        }
        Ok(())
    }

    /// Returns the phase that this node has reached, and what that means for the program.
    fn assess(&self, now: Now) -> Result<(Phase, Progress), Error> {
        let (book, search) = (&self.peers.book, &self.search);
        let lookup = self.lookups.pending().next().map(ToString::to_string);
        let seed = lookup.or_else(|| Some(book.pending_seed()?.to_string()));
        let has_seeds = self.lookups.has_seeds();
        // A node without seeds can be an empty script beside a cluster that it cannot find.
        let is_proof = |(id, phase): (&Vec<u8>, &Phase)| *phase == Phase::Ready || book.is_seed(id);
        let settled = if has_seeds { Phase::Ready } else { Phase::Unseeded };
        let is_overdue =
            search.started_at + MAX_SEARCH <= now.uptime && self.peers.download.is_none();
        let (phase, waits_for) = if self.peers.phase.is_settled() {
            (self.peers.phase, String::new())
        } else if search.synced.iter().any(is_proof) {
            (Phase::Ready, String::new())
        } else if seed.is_none() && !search.synced.is_empty()
            || is_overdue && self.host.read(|host| host.view().shared_len() > 0)?
        {
            (settled, String::new())
        } else if let Some(seed) = &seed {
            (Phase::Starting, format!("the seed {seed} has not answered"))
        } else if book.pending_local_ports().next().is_some() {
            (Phase::Starting, "a port of this machine has not answered".to_owned())
        } else {
            let is_open = |(id, phase): &(&Vec<u8>, &Phase)| {
                **phase != Phase::Searched && (self.peers.linked.contains(*id) || !book.refuses(id))
            };
            match search.phases.iter().find(is_open) {
                Some((id, Phase::Starting)) => {
                    let id = id.escape_ascii();
                    (Phase::Searched, format!("the member {id} is still waiting for its seeds"))
                }
                Some((id, _)) => {
                    let id = id.escape_ascii();
                    (Phase::Searched, format!("the member {id} has not sent its state"))
                }
                None => (settled, String::new()),
            }
        };
        let is_settled = phase.is_settled();
        let is_enough = is_settled || seed.is_none() || self.peers.has_remote_seed;
        let is_joined = search.progress.is_joined || self.stats.rounds > 0 && is_enough;
        let has_synced = !search.synced.is_empty();
        Ok((phase, Progress { is_joined, is_settled, has_synced, waits_for }))
    }
}
