//! Notices when a host was out of touch for longer than senders keep messages. In that time, a
//! sender can have come and gone without a trace.

use crate::ground::membership::MemberState;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// For this long after its first contact, a host is still fetching what its peers have had before.
const JOIN_US: u64 = 5_000_000;

/// A shorter silence is usual between rounds.
const MIN_SILENCE_US: u64 = 5_000_000;

/// A value of [`Contact::last`] with which the silence counts from the start of the process.
const SILENT_FROM_START: (ShortId, u64) = (0, 0);

#[derive(Debug, Default)]
pub(super) struct Contact {
    /// The uptime at the first message of a peer.
    first_us: Option<u64>,
    /// The last peer, and the uptime at its message. `None` if all peers have ended since.
    last: Option<(ShortId, u64)>,
}

impl Contact {
    /// Records a message of a peer. Returns whether it ends a silence of more than `kept_ms`. The
    /// time before the first one counts, unless the peer `is_new` too.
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
