//! Limits the bytes that a connection has under way to what it carries in about a second, beyond
//! the round trip. The peer *acknowledges* bytes by saying how many it has read. Further changes
//! wait in the host's state, where a newer value replaces an older one.

use std::collections::VecDeque;
use std::time::Duration;

use crate::node::engine::times::TICK;

/// The window of a connection that has been idle.
pub(super) const MIN_WINDOW: usize = 32 << 10;

/// A receiver acknowledges at the latest after this many bytes. That is well within any window.
pub(super) const ACK_BYTES: u64 = 4 << 10;

#[derive(Debug, Default)]
pub(super) struct Window {
    sent: u64,
    acked: u64,
    /// The offset and the time of each send, from the one with the last acknowledged byte on.
    sends: VecDeque<(u64, Duration)>,
    /// The acknowledged bytes as of `acked_at`. They fade within the [`horizon`](Window::horizon).
    recent: f64,
    acked_at: Duration,
    /// The shortest time from a send to its acknowledgement.
    round_trip: Option<Duration>,
}

impl Window {
    /// The bytes that are under way. 0 if the peer acknowledges nothing.
    pub(super) fn unacked(&self) -> usize {
        if self.sends.is_empty() { 0 } else { (self.sent - self.acked) as usize }
    }

    /// The bytes of changes that may be sent now.
    pub(super) fn room(&self, now: Duration) -> usize {
        (MIN_WINDOW + self.recent_at(now) as usize).saturating_sub(self.unacked())
    }

    fn recent_at(&self, now: Duration) -> f64 {
        let faded = now.saturating_sub(self.acked_at).div_duration_f64(self.horizon());
        self.recent * (1.0 - faded).max(0.0)
    }

    fn horizon(&self) -> Duration {
        TICK + self.round_trip.unwrap_or_default()
    }

    /// Records a send. `gets_ack`: the peer is known to acknowledge.
    pub(super) fn on_sent(&mut self, len: usize, gets_ack: bool, now: Duration) {
        if gets_ack && self.sends.back().is_none_or(|(_, at)| *at < now) {
            self.sends.push_back((self.sent, now));
        }
        self.sent += len as u64;
    }

    /// Records that the peer has `read` so many bytes. Returns the time at which the last of them
    /// was sent, if that is known.
    pub(super) fn on_ack(&mut self, read: u64, now: Duration) -> Option<Duration> {
        let read = read.clamp(self.acked, self.sent);
        self.recent = self.recent_at(now) + (read - self.acked) as f64;
        self.acked = read;
        self.acked_at = now;
        while self.sends.get(1).is_some_and(|(offset, _)| *offset < read) {
            self.sends.pop_front();
        }
        let &(_, sent_at) = self.sends.front().filter(|(offset, _)| *offset < read)?;
        let time = now.saturating_sub(sent_at);
        self.round_trip = Some(self.round_trip.unwrap_or(time).min(time));
        Some(sent_at)
    }
}
