//! The version of the host's own map that each peer has acknowledged.

use alloc::collections::BTreeMap;
use core::mem;

use crate::ground::env::Env;
use crate::ground::membership::Status;
use crate::maps::copies::Copies;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Message, Sender};
use crate::wire::short::ShortId;

/// The record of one peer.
#[derive(Clone, Copy, Debug, Default)]
struct PeerAcks {
    /// The peer's generation. Together with `nonce`, it detects a restart, in which the peer may
    /// have lost state.
    generation: u64,
    nonce: u64,
    /// The (generation + 1, version) of this host's map that the peer has acknowledged, or (0, 0)
    /// for none. An `Option` would use eight more bytes for each of very many peers.
    holds: (u64, u64),
    /// This host's version at the peer's last message. The answer has reached it only if it was
    /// complete.
    offered: u64,
    /// This host's uptime at the first and at the latest message from the peer's current process.
    met_us: u64,
    heard_us: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Acks {
    peers: BTreeMap<ShortId, PeerAcks>,
}

impl Acks {
    /// Records up to which version the sender of a message holds this host's map. `shown` is the
    /// generation and version of that map in the sender's summary of its state.
    pub(crate) fn on_message(
        &mut self,
        copies: &Copies,
        env: &Env,
        message: &Message<'_>,
        shown: Option<(u64, u64)>,
    ) {
        let issued = (copies.own().generation, copies.own().max_version);
        let acked = message.acked.map(|acked| (acked.generation, acked.version));
        let holds = shown.max(acked).filter(|holds| *holds <= issued);
        let Sender { short: peer, generation, nonce, .. } = message.sender;
        let known = match self.peers.get_mut(&peer) {
            Some(known) => known,
            None => {
                if self.peers.len() as u64 >= env.config.limits.participants {
                    self.forget_one(peer);
                }
                self.peers.entry(peer).or_default()
            }
        };
        let is_new_process = known.generation == generation && known.nonce != nonce;
        if known.generation < generation || is_new_process {
            *known = PeerAcks {
                generation,
                nonce,
                holds: (0, 0),
                offered: 0,
                met_us: copies.senders.moment(env).uptime_us,
                heard_us: 0,
            };
        }
        known.heard_us = copies.senders.ticked.uptime_us;
        let offered = mem::replace(&mut known.offered, issued.1);
        // Ignore delayed messages: those from an earlier generation of the peer, and lower
        // acknowledgements.
        let Some(holds) = holds.filter(|_| known.generation == generation) else { return };
        // An entry that was replaced can be removed before the peer gets it. The peer then passes
        // its version without the key. After any compaction, a third host can remove later entries
        // too.
        let is_intact = env.config.state.history && copies.own().gc_version == 0;
        let has_gossiper =
            Extensions::call(message).is_some() || Extensions::accepts_channels(message);
        let is_complete = match message.acked {
            Some(acked) => acked.is_complete(),
            // A gossiper also gets parts of later states in pushes. Its answers have `acked`.
            None if has_gossiper => holds == issued,
            None => holds == issued || holds == (issued.0, offered),
        };
        if is_complete || is_intact {
            known.holds = known.holds.max((holds.0 + 1, holds.1));
        }
    }

    /// Whether this very process has sent a message before.
    pub(crate) fn has_met(&self, peer: &Sender<'_>) -> bool {
        let known = self.peers.get(&peer.short);
        known.is_some_and(|it| (it.generation, it.nonce) == (peer.generation, peer.nonce))
    }

    /// The time since the first message of the process that has this short id.
    pub(crate) fn acquaintance_ms(&self, copies: &Copies, peer: ShortId) -> u64 {
        let now_us = copies.senders.ticked.uptime_us;
        self.peers.get(&peer).map_or(0, |peer| now_us.saturating_sub(peer.met_us) / 1000)
    }

    /// The uptime at the last message of a peer, or 0.
    pub(crate) fn heard_us(&self, peer: ShortId) -> u64 {
        self.peers.get(&peer).map_or(0, |peer| peer.heard_us)
    }

    /// The highest version that any peer except `but` has acknowledged. Departed peers count too.
    pub(crate) fn highest(&self, copies: &Copies, but: ShortId) -> u64 {
        let peers = self.peers.keys().filter(|peer| **peer != but);
        peers.filter_map(|peer| self.of(copies, *peer)).max().unwrap_or(0)
    }

    /// Drops an arbitrary peer to make space for `new`. A real peer is added again with its next
    /// message, while a forged one stays out.
    fn forget_one(&mut self, new: ShortId) {
        let next = self.peers.range(new..).next().or(self.peers.iter().next());
        if let Some(next) = next.map(|(short, _)| *short) {
            self.peers.remove(&next);
        }
    }

    /// Returns the version of this host's map that `peer` has acknowledged. Acknowledgements from
    /// its earlier generations do not count, because it may have lost its state.
    pub(crate) fn of(&self, copies: &Copies, peer: ShortId) -> Option<u64> {
        let since = copies.at(peer).map_or(0, |peer| peer.generation);
        let known = self.peers.get(&peer).filter(|known| known.generation >= since)?;
        (known.holds.0 == copies.own().generation + 1).then_some(known.holds.1)
    }

    /// Iterates over the version that each present peer has acknowledged, with 0 for none.
    pub(crate) fn all(&self, copies: &Copies) -> impl Iterator<Item = u64> {
        // A peer that has never written has no copy here, but counts as present.
        let is_present =
            |peer: &&ShortId| copies.at(**peer).is_none_or(|it| it.status == Status::Present);
        self.peers.keys().filter(is_present).map(|peer| self.of(copies, *peer).unwrap_or(0))
    }
}
