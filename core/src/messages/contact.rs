//! Notices when a host has heard no peer for longer than senders keep the program's messages. In
//! that time, a sender can have come and gone, and the host would not know what it has missed.

use alloc::vec::Vec;

use crate::ground::membership::MemberState;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// For this long after its first contact, a host is still fetching what its peers have had before.
const JOIN_US: u64 = 5_000_000;

/// A shorter silence is usual between gossip rounds, and never counts as lost contact.
const MIN_SILENCE_US: u64 = 5_000_000;

/// A value of [`Contact::last`] with which the silence counts from the start of the process.
const SILENT_FROM_START: (ShortId, u64) = (0, 0);

/// The most peers whose silences a host remembers.
const MAX_SILENCES: usize = 1024;

/// A time in which this host has not heard a peer, as two uptimes.
#[derive(Debug)]
struct Silence {
    peer: ShortId,
    from_us: u64,
    to_us: u64,
}

#[derive(Debug, Default)]
pub(super) struct Contact {
    /// This host's uptime when it first heard from any peer.
    first_us: Option<u64>,
    /// The peer heard last, and this host's uptime then. `None` if all peers have ended since.
    last: Option<(ShortId, u64)>,
    /// The long silences of single peers that have ended lately.
    silences: Vec<Silence>,
}

impl Contact {
    /// Records a gossip message. Returns whether it ends a silence of more than `kept_ms`. The time
    /// before the first contact counts as silence, unless the peer has just started too (`is_new`).
    #[inline]
    pub(super) fn on_message(
        &mut self,
        view: &View,
        peer: ShortId,
        is_new: impl Fn() -> bool,
        kept_ms: u64,
    ) -> bool {
        let now_us = view.copies.senders.ticked.uptime_us;
        if self.first_us.is_none() {
            self.first_us = Some(now_us);
            if !is_new() && self.last.is_none() {
                self.last = Some(SILENT_FROM_START);
            }
        }
        let previous = self.last.replace((peer, now_us));
        previous.is_some_and(|(_, at)| at + MIN_SILENCE_US.max(1000 * kept_ms) < now_us)
    }

    /// Returns the time since which a peer may have missed that senders are gone. This host has
    /// last heard it at `heard_us`. A long silence counts for twice `kept_ms` after its end,
    /// because the first answers can be lost.
    pub(super) fn missed_since(
        &mut self,
        peer: ShortId,
        heard_us: u64,
        now_us: u64,
        kept_ms: u64,
    ) -> u64 {
        self.silences.retain(|it| now_us < it.to_us + 2000 * kept_ms);
        if let Some(silence) = self.silences.iter().find(|it| it.peer == peer) {
            return silence.from_us;
        }
        if heard_us + 1000 * kept_ms < now_us && self.silences.len() < MAX_SILENCES {
            self.silences.push(Silence { peer, from_us: heard_us, to_us: now_us });
        }
        heard_us
    }

    /// Stops counting the silence when no peer runs and the last one has not failed: the host is
    /// then alone, not cut off. A clock step of more than `kept_ms` counts as silence anyway.
    pub(super) fn on_tick(&mut self, view: &View, step_ms: u64, kept_ms: u64) {
        if step_ms > kept_ms && self.has_begun() {
            self.last = Some(SILENT_FROM_START);
        }
        if let Some((peer, _)) = self.last
            && let Some(copy) = view.copies.at(peer)
            && copy.extras.member_state != MemberState::Failed
            && !view.copies.others().any(|(_, copy)| copy.is_running())
        {
            self.last = None;
        }
    }

    pub(super) const fn has_begun(&self) -> bool {
        self.first_us.is_some()
    }

    pub(super) fn is_joining(&self, view: &View) -> bool {
        self.first_us
            .is_none_or(|first_us| view.copies.senders.ticked.uptime_us < first_us + JOIN_US)
    }
}
