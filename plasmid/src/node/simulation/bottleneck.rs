//! One direction of a slow link, which all connections across it share.

use std::time::Duration;

/// A link carries a packet within this time, unless it is so slow that the packet would be tiny.
const PACKET_TIME: Duration = Duration::from_millis(20);
const MIN_PACKET: usize = 1_000;

#[derive(Clone, Debug)]
pub(super) struct Bottleneck {
    /// The bytes that it carries in a second.
    rate: u32,
    /// The longest time that a packet waits in its queue. TCP holds further packets back.
    queue: Duration,
    /// When it will have carried all bytes that sockets have taken for it.
    drained_at: Duration,
    /// When it will have carried the packets that have reached it.
    free_at: Duration,
    /// The bytes that it has carried.
    pub(super) carried: u64,
}

impl Bottleneck {
    pub(super) const fn new(rate: u32, queue: Duration) -> Self {
        Bottleneck { rate, queue, drained_at: Duration::ZERO, free_at: Duration::ZERO, carried: 0 }
    }

    pub(super) fn packet_len(&self) -> usize {
        MIN_PACKET.max((f64::from(self.rate) * PACKET_TIME.as_secs_f64()) as usize)
    }

    /// Whether the queue is full, so that further packets wait in their sockets.
    pub(super) fn is_full(&self, now: Duration) -> bool {
        self.drained_at > now + self.queue
    }

    /// Records a packet that a socket has taken. Returns the time that it waits in the queue.
    pub(super) fn enqueue(&mut self, len: usize, now: Duration) -> Duration {
        let backlog = self.drained_at.saturating_sub(now);
        self.drained_at = now + backlog + self.time_for(len);
        backlog.min(self.queue)
    }

    /// Carries a packet, and returns the time until it has passed. Each connection offers one
    /// packet at a time, so they all get equal shares.
    pub(super) fn carry(&mut self, len: usize, now: Duration) -> Duration {
        self.carried += len as u64;
        self.free_at = self.free_at.max(now) + self.time_for(len);
        self.free_at - now
    }

    fn time_for(&self, len: usize) -> Duration {
        Duration::from_secs(1) * len as u32 / self.rate
    }
}
