//! What a host says about messages in a round, beside the lines that go with its updates.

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

/// The maximum number of senders that one message names as gone.
const MAX_GONE: usize = 16;

/// What the section needs, and a view does not know.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Facts {
    /// Set while this host is younger than the messages of its peers can be.
    pub(super) uptime_ms: Option<u64>,
    pub(super) acquaintance_ms: u64,
    /// The uptime at which this host has last heard the peer. In a Syn, it is the present one.
    pub(super) heard_us: u64,
    /// Set if the peer has said that it is new.
    pub(super) peer_uptime_ms: Option<u64>,
    /// The own messages up to this version have spread, or nobody but the peer could need them.
    pub(super) spread: u64,
}

impl Facts {
    /// Returns the age from which the peer needs no messages, and up to which own version.
    pub(crate) fn backlog(&self) -> Option<(u64, u64)> {
        let uptime_ms = self.peer_uptime_ms?.max(self.acquaintance_ms);
        Some((1000 * (uptime_ms + MARGIN_MS), self.spread))
    }

    /// Returns the section for a message, if it needs one.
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
            let is_told = |it: &&Gone| {
                let age_ms = it.clock.read(now).age_us(it.last.stamp) / 1000;
                let has_run =
                    self.peer_uptime_ms.map(|ms| age_ms <= ms.max(acquaintance_ms) + MARGIN_MS);
                let can_lack = match it.is_needed {
                    true => has_run != Some(false),
                    false => has_run == Some(true) && acquaintance_ms <= age_ms,
                };
                can_lack && self.heard_us < it.until_us
            };
            let mut gone = Vec::from_iter(view.copies.senders.gone.iter().filter(is_told));
            random::shuffle(&mut Rng::with_seed(seed), &mut gone);
            ages.lines.extend(gone.iter().take(MAX_GONE).map(|gone| gone.line(now)));
        }
        // The section also shows that the checksum of a sender's map does not count the slots.
        let is_for_sender = view.copies.senders.own.is_some()
            || peer.is_some_and(|peer| view.copies.message_sender(peer).is_some());
        (has_lines || uptime_ms.is_some() || is_for_sender || !ages.lines.is_empty())
            .then_some(ages)
    }
}
