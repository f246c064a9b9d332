//! Gathers the facts for the [search](super::search), and publishes its result.

use plasmid_core::Status;

use crate::error::Error;
use crate::node::card::{Card, Phase};
use crate::node::control::Progress;
use crate::node::engine::Engine;
use crate::node::engine::io::{Join, LinkId, Now};
use crate::node::engine::link::Link;
use crate::node::engine::search::Facts;

/// The number of connections on which a node asks for a round when peers have settled.
const SYNC_PEERS: usize = 2;

impl Engine {
    /// Adds the seeds of `join`. The next plan publishes what they mean for the search.
    pub(super) fn on_join(&mut self, Join { seeds, number, has_told_ready }: Join, now: Now) {
        self.lookups.add(seeds);
        self.joins = number;
        if self.search.restart(has_told_ready, self.stats.rounds > 0, now.uptime) {
            self.peers.phase = Phase::Starting;
            self.links.values_mut().for_each(|link| link.settled_rounds = 0);
            self.peers.scan_now();
        }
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
            self.search.on_synced(peer, phase);
        } else if link.is_outbound() {
            self.peers.request_round(id);
        } else {
            link.ask_for_round();
        }
    }

    /// Asks for rounds with members that the last scan has shown to be settled.
    pub(super) fn sync_with_settled(&mut self, now: Now) {
        let is_settled = |peer: &[u8]| self.search.is_settled(peer);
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
        let (mut phase, mut progress) = self.assess(now)?;
        let is_step = phase != self.peers.phase || progress.is_joined != self.progress.is_joined;
        if is_step
            && !self.search.has_scanned(self.host.read(plasmid_core::Host::member_change_count)?)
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
        if progress != self.progress || is_step {
            self.control.set_progress(progress.clone(), self.stats);
            self.progress = progress;
        }
        Ok(())
    }

    /// Returns the phase that this node has reached, and what that means for the program.
    fn assess(&self, now: Now) -> Result<(Phase, Progress), Error> {
        let (phase, waits_for, has_tried_enough) = match self.peers.phase {
            phase if phase.is_settled() => (phase, String::new(), true),
            _ => self.decide(now)?,
        };
        let is_settled = phase.is_settled();
        let progress = Progress {
            is_joined: self.progress.is_joined
                || self.stats.rounds > 0 && (is_settled || has_tried_enough),
            is_settled,
            has_state: self.progress.has_state || self.search.has_synced(),
            joins: self.joins,
            waits_for,
        };
        Ok((phase, progress))
    }

    /// Also returns whether the node has no seed left, or an answer from another machine.
    fn decide(&self, now: Now) -> Result<(Phase, String, bool), Error> {
        let (peers, book) = (&self.peers, &self.peers.book);
        let lookup = self.lookups.pending().next().map(ToString::to_string);
        // A seed on this machine is only a sibling, unless the whole cluster is here.
        let is_local = lookup.is_none() && book.seeds.iter().all(|seed| seed.ip().is_loopback());
        let facts = Facts {
            has_seeds: self.lookups.has_seeds(),
            pending_seed: lookup.or_else(|| Some(book.pending_seed()?.to_string())),
            has_pending_port: book.pending_local_ports().next().is_some(),
            has_answer_of_seed: peers.has_remote_seed
                || is_local && peers.linked.iter().any(|id| book.is_seed(id)),
            has_shared_keys: self.host.read(|host| host.view().shared_writes().next().is_some())?,
            is_downloading: peers.download.is_some(),
            is_seed: &|id| book.is_seed(id),
            is_linked: &|id| peers.linked.contains(id),
            refuses: &|id| book.refuses(id),
        };
        let (phase, waits_for) = self.search.decide(&facts, now.uptime);
        Ok((phase, waits_for, facts.pending_seed.is_none() || peers.has_remote_seed))
    }
}
