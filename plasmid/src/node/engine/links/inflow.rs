//! Measures for how long the changes of a peer have kept its connection busy, and their speed.
//!
//! A *transfer* lasts while more changes must come. The peer says so, but it does not count the
//! messages that wait in its socket. TCP packs those into full packets, so they show in reads that
//! end within a message.

use std::time::Duration;

use crate::node::engine::times::TICK;
use crate::wait::delivery::Arrivals;

/// More than the sockets of a slow connection hold.
const SOCKET_BYTES: usize = 512 << 10;

/// The speed of a message. Its first read only starts the clock, so those bytes do not count.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Speed {
    pub(crate) bytes: usize,
    pub(crate) time: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Inflow {
    /// The start of the current transfer, or a later time up to which all changes have arrived.
    since: Duration,
    /// The next such time, and the bytes that have arrived after it.
    checkpoint_at: Duration,
    bytes_since_checkpoint: usize,
    /// The time of the last read.
    read_at: Duration,
    /// The time of the first bytes after the last complete message.
    message_at: Option<Duration>,
    /// What has followed those bytes. It still describes a message that has just ended.
    speed: Speed,
    /// The time at which the transfer ends without further bytes. `None` while more must come.
    ends_at: Option<Duration>,
    /// Whether the last message of a round has brought changes, and that round goes on.
    is_fetching: bool,
    /// Whether that message has omitted updates.
    has_omitted: bool,
}

impl Inflow {
    pub(super) fn new() -> Self {
        Inflow { ends_at: Some(Duration::ZERO), ..Inflow::default() }
    }

    /// Whether the peer has sent only a part of what it has.
    pub(super) const fn is_open(&self) -> bool {
        self.ends_at.is_none()
    }

    /// The speed of the last message, unless that has come all at once.
    pub(super) fn speed(&self) -> Option<Speed> {
        (self.speed.bytes > 0).then_some(self.speed)
    }

    /// The age of the transfer that is under way, or else zero.
    pub(super) fn age(&self, now: Duration) -> Duration {
        let has_ended = self.ends_at.is_some_and(|at| at < now);
        if has_ended { Duration::ZERO } else { now.saturating_sub(self.since) }
    }

    /// Measures the speed of a message, of which `len` bytes have arrived.
    pub(super) fn on_bytes(&mut self, len: usize, now: Duration) {
        self.bytes_since_checkpoint += len;
        self.speed = match self.message_at {
            Some(at) => Speed { bytes: self.speed.bytes + len, time: now.saturating_sub(at) },
            None => Speed::default(),
        };
    }

    /// Ends the transfer, because this node does not ask for the rest of its round.
    pub(super) const fn on_pause(&mut self) {
        self.is_fetching = false;
        self.ends_at = Some(Duration::ZERO);
    }

    /// Stops counting the wait for the next message of a round, because the peer keeps that back.
    /// The wait still counts if this node is known to lack updates.
    pub(super) const fn on_peer_pause(&mut self) {
        if !self.has_omitted {
            self.is_fetching = false;
        }
    }

    /// Records what a read has brought, and returns the age of its transfer. `has_more`: the peer
    /// has said that it has more to push. `is_in_round`: a round goes on after this read.
    pub(super) fn on_read(
        &mut self,
        arrivals: Arrivals,
        has_more: bool,
        is_in_round: bool,
        now: Duration,
    ) -> Duration {
        let wait = if self.is_open() { now.saturating_sub(self.read_at) } else { Duration::ZERO };
        self.read_at = now;
        if self.ends_at.take().is_some_and(|at| at < now) {
            self.since = now;
            self.set_checkpoint(now);
        }
        let message_at = *self.message_at.get_or_insert(now);
        if arrivals.has_round_message {
            self.is_fetching = (arrivals.has_round_news || arrivals.has_part) && is_in_round;
            self.has_omitted = arrivals.has_omitted;
        }
        if arrivals.has_message {
            self.message_at = None;
            let is_last = !has_more && !self.is_fetching;
            // So many bytes cannot have waited in the sockets, so the peer has built this message
            // after the checkpoint. A link that is full of the newest values is not behind.
            if is_last && self.bytes_since_checkpoint > SOCKET_BYTES {
                self.since = self.checkpoint_at;
                self.set_checkpoint(now);
            }
            if is_last && !arrivals.is_within_message {
                self.ends_at = Some(now + longest_pause(now.saturating_sub(message_at), wait));
            }
        }
        now.saturating_sub(self.since)
    }

    const fn set_checkpoint(&mut self, now: Duration) {
        self.checkpoint_at = now;
        self.bytes_since_checkpoint = 0;
    }

    /// Leaves out a pause of this process.
    pub(super) fn postpone(&mut self, pause: Duration) {
        self.since += pause;
        self.checkpoint_at += pause;
        self.message_at = None;
    }
}

/// The longest pause within a transfer, after a message that took `time`, and whose last bytes came
/// after `wait`. On a full link, the packets of other connections come in between.
fn longest_pause(time: Duration, wait: Duration) -> Duration {
    let for_next_packet = TICK.min(2 * wait);
    for_next_packet.max(time / 4)
}
