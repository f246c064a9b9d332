//! Measures for how long the changes of a peer have kept its connection busy, and their speed.
//!
//! A *transfer* lasts while more changes must come. The peer says so, but it does not count the
//! messages that wait in its socket. After a long transfer, these are its *tail*. TCP packs them
//! into full packets, so they show in reads that end within a message.

use std::time::Duration;

use crate::node::engine::times::{BACKLOG, TICK};
use crate::wait::delivery::Arrivals;

/// The time that the last message took, divided by this number, is the longest pause within a
/// transfer. Pauses occur on a full link, where the packets of other connections come in between.
const PAUSE_PARTS: u32 = 4;

/// The longest tail. That is more than the sockets of a slow connection hold.
const MAX_TAIL_BYTES: usize = 512 << 10;

/// The speed of a message. Its first read only starts the clock, so those bytes do not count.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Speed {
    pub(crate) bytes: usize,
    pub(crate) time: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Inflow {
    /// The start of the current transfer.
    since: Duration,
    /// The bytes of that transfer since the peer has last said that it has more.
    tail_bytes: usize,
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
        self.tail_bytes += len;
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
            self.restart(now);
        }
        let message_at = *self.message_at.get_or_insert(now);
        if arrivals.has_round_message {
            self.is_fetching = (arrivals.has_round_news || arrivals.has_part) && is_in_round;
            self.has_omitted = arrivals.has_omitted;
        }
        if arrivals.has_message {
            self.message_at = None;
            if has_more || self.is_fetching {
                self.tail_bytes = 0;
            } else {
                self.on_last_message(arrivals, message_at, wait, now);
            }
        }
        now.saturating_sub(self.since)
    }

    /// Decides when the transfer ends, after a message that announces no further changes. That
    /// message has begun at `message_at`. `wait` is the time between its last two reads.
    fn on_last_message(
        &mut self,
        arrivals: Arrivals,
        message_at: Duration,
        wait: Duration,
        now: Duration,
    ) {
        // The tail is over, so the age starts again. New values can keep a link full for good.
        if self.tail_bytes > MAX_TAIL_BYTES {
            self.restart(message_at);
        }
        let pause = now.saturating_sub(message_at) / PAUSE_PARTS;
        let can_have_tail = self.since + BACKLOG <= now;
        if !can_have_tail {
            self.ends_at = Some(now + pause);
        } else if !arrivals.is_within_message {
            // A packet of the tail can end with a message by chance, so wait for the next one.
            let for_next_packet = TICK.min(2 * wait);
            self.ends_at = Some(now + pause.max(for_next_packet));
        }
    }

    const fn restart(&mut self, at: Duration) {
        self.since = at;
        self.tail_bytes = 0;
    }

    /// Leaves out a pause of this process.
    pub(super) fn postpone(&mut self, pause: Duration) {
        self.since += pause;
        self.message_at = None;
    }
}
