//! Gathers the facts for the [search](super::search), and acts on its result.

use plasmid_core::Status;

use crate::error::Error;
use crate::node::card::{Card, Phase};
use crate::node::engine::Engine;
use crate::node::engine::io::{Join, LinkId, Now};
use crate::node::engine::search::Facts;
use crate::node::status::Progress;

/// The number of connections on which a node asks for a round when peers have settled.
const SYNC_PEERS: usize = 2;

impl Engine {
    /// Adds the seeds of `join`. The next plan publishes what they mean for the search.
    pub(super) fn on_join(&mut self, join: Join, now: Now) {
        if self.lifecycle.on_join(&join, now.uptime) {
            self.peers.phase = self.lifecycle.phase();
            self.links.values_mut().for_each(|link| link.settled_rounds = 0);
            self.roster.scan_now();
        }
        self.lookups.add(join.seeds);
        self.use_seeds();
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
        let Some(phase) = phase.ok().flatten().filter(|phase| phase.is_settled()) else { return };
        let peer = peer.to_vec();
        link.settled_rounds = link.settled_rounds.saturating_add(1);
        if self.lifecycle.phase().is_settled() {
            return;
        }
        if link.settled_rounds >= if link.is_outbound() { 2 } else { 3 } {
            self.lifecycle.search.on_synced(peer, phase);
        } else if link.is_outbound() {
            self.peers.request_round(id);
        } else {
            link.ask_for_round();
        }
    }

    /// Asks for rounds with members that the last scan has shown to be settled.
    pub(super) fn sync_with_settled(&mut self, now: Now) {
        let is_settled = |peer: &[u8]| self.lifecycle.search.is_settled(peer);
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

    /// Advances this node's phase.
    pub(super) fn update_readiness(&mut self, now: Now) -> Result<(), Error> {
        let (mut next, before) = (self.assess(now)?, self.lifecycle.phase());
        let is_step = next.0 != before || next.1.is_joined != self.lifecycle.progress().is_joined;
        if is_step && !self.has_scanned()? {
            // The decision, and the program that hears of it, need the current states of members.
            self.scan_members(now)?;
            next = self.assess(now)?;
        }
        self.lifecycle.advance(next);
        if self.lifecycle.phase() != before {
            self.peers.phase = self.lifecycle.phase();
            if self.lifecycle.search.has_synced() {
                self.peers.book.forget_stored();
            }
            self.scan_members(now)?;
        }
        Ok(())
    }

    /// Returns the phase that this node has reached, and what that means for the program.
    fn assess(&self, now: Now) -> Result<(Phase, Progress), Error> {
        if self.lifecycle.phase().is_settled() {
            return Ok(self.lifecycle.assess(None, now.uptime));
        }
        let (peers, book) = (&self.peers, &self.peers.book);
        let lookup = self.lookups.pending().next().map(ToString::to_string);
        // A seed on this machine is only a sibling, unless the whole cluster is here.
        let is_local = lookup.is_none() && book.seeds().iter().all(|seed| seed.ip().is_loopback());
        let facts = Facts {
            has_seeds: self.lookups.has_seeds(),
            is_rejected: lookup.is_none() && book.do_seeds_reject(),
            pending_seed: lookup.or_else(|| Some(book.pending_seed()?.to_string())),
            has_pending_port: book.pending_local_ports(peers.is_scan_delegated()).next().is_some(),
            has_delegated_port: book.pending_local_ports(false).next().is_some(),
            has_remote_seed: peers.has_remote_seed,
            has_answer_of_seed: peers.has_remote_seed
                || is_local && peers.linked.iter().any(|id| book.is_seed(id)),
            has_shared_keys: self.host.read(|host| host.view().shared_writes().next().is_some())?,
            is_seed: &|id| book.is_seed(id),
            is_linked: &|id| peers.linked.contains(id),
            refuses: &|id| book.refuses(id),
        };
        Ok(self.lifecycle.assess(Some(&facts), now.uptime))
    }
}
