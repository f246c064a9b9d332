//! Builds the section `ages` of a gossip message, which tells how old the program's messages are.
//! This module adds the host's uptime, and the last message of each sender whose map is gone. The
//! code that selects the updates adds the clocks of their senders.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::maps::senders::Gone;
use crate::random;
use crate::state::view::View;
use crate::wire::ages::Ages;
use crate::wire::short::ShortId;

/// A new host still gets the messages from this long before its start. Its request takes some time,
/// and its peers may rely on it for the messages that are in flight.
const MARGIN_MS: u64 = 2_000;

/// The maximum number of senders that one gossip message names as gone.
const MAX_GONE: usize = 16;

/// What the section needs to know about this host and the peer, beyond the maps.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Facts {
    /// This host's uptime. Set only while peers can still hold messages from before its start.
    pub(super) uptime_ms: Option<u64>,
    /// The time for which this host has known the peer's process.
    pub(super) acquaintance_ms: u64,
    /// This host's uptime when it last heard the peer, or before the peer's recent silence. It is
    /// the current uptime if this host starts a round.
    pub(super) heard_us: u64,
    /// The peer's uptime. Only a recently started peer reports it.
    pub(super) peer_uptime_ms: Option<u64>,
    /// The highest version of this host's map that another peer has acknowledged. `u64::MAX` if
    /// there is no other member.
    pub(super) spread: u64,
}

impl Facts {
    /// Returns which messages can be omitted for a recently started peer: their minimum age in
    /// microseconds, and their highest version in this host's own map.
    pub(crate) fn backlog(&self) -> Option<(u64, u64)> {
        let uptime_ms = self.peer_uptime_ms?.max(self.acquaintance_ms);
        Some((1000 * (uptime_ms + MARGIN_MS), self.spread))
    }

    /// Whether the peer may have missed the last message of a sender, which is `age_ms` old.
    fn peer_can_lack(&self, gone: &Gone, age_ms: u64) -> bool {
        let Some(uptime_ms) = self.peer_uptime_ms else { return gone.is_needed };
        let was_running = age_ms <= uptime_ms.max(self.acquaintance_ms) + MARGIN_MS;
        let was_unknown = self.acquaintance_ms <= age_ms;
        was_running && (gone.is_needed || was_unknown)
    }

    /// Returns the section for a gossip message, if it needs one.
    pub(crate) fn section(
        &self,
        view: &View,
        peer: Option<ShortId>,
        has_lines: bool,
        seed: u64,
    ) -> Option<Ages> {
        let Facts { uptime_ms, acquaintance_ms, .. } = *self;
        let mut ages = Ages { uptime_ms, acquaintance_ms, lines: Vec::new() };
        if !view.copies.senders.gone.is_empty() {
            let now = view.moment();
            let is_reported = |it: &&Gone| {
                let age_ms = it.clock.read(now).age_us(it.last.stamp) / 1000;
                self.peer_can_lack(it, age_ms) && self.heard_us < it.until_us
            };
            let mut gone = Vec::from_iter(view.copies.senders.gone.iter().filter(is_reported));
            random::shuffle(&mut Rng::with_seed(seed), &mut gone);
            ages.lines.extend(gone.iter().take(MAX_GONE).map(|gone| gone.line(now)));
        }
        // If either host has sent messages, add even an empty section. Without it, a peer of
        // 0.1.5 does not compare the checksums of the sender's map.
        let is_for_sender = view.copies.senders.own.is_some()
            || peer.is_some_and(|peer| view.copies.message_sender(peer).is_some());
        (has_lines || uptime_ms.is_some() || is_for_sender || !ages.lines.is_empty())
            .then_some(ages)
    }
}
