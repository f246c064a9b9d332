//! The queue of datagrams that the program has yet to send, and the limit on the sending rate.
//!
//! Near the limit, the gossiper first stops sending changes that no peer has asked for. Then its
//! answers shrink to a sign of life, and its own requests are delayed. Channels get what is left.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::gossiper::config::Pace;

/// The queue drops further datagrams, like a full link.
const MAX_DATAGRAMS: usize = 1024;

#[derive(Debug)]
pub(super) struct Outlet {
    /// Each address with its datagram.
    queue: VecDeque<(Vec<u8>, Vec<u8>)>,
    queued_bytes: usize,
    budget: usize,
    /// 0 is no limit.
    bytes_per_second: u64,
    /// The bytes that may be sent at once: as many as the rate allows in half a gossip interval.
    burst: usize,
    /// The level of a leaky bucket, in thousandths of a byte. Sending fills it, and time drains it.
    debt: u64,
}

impl Outlet {
    pub(super) fn new(Pace { budget, interval_ms, bytes_per_second, .. }: Pace) -> Self {
        let most = budget.saturating_mul(MAX_DATAGRAMS / 4).min(1 << 28);
        let burst = match bytes_per_second.saturating_mul(interval_ms) {
            0 => most,
            thousandths => (thousandths / 2000).min(most as u64) as usize,
        };
        Outlet { queue: VecDeque::new(), queued_bytes: 0, budget, bytes_per_second, burst, debt: 0 }
    }

    pub(super) const fn on_time(&mut self, step_ms: u64) {
        self.debt = self.debt.saturating_sub(step_ms.saturating_mul(self.bytes_per_second));
    }

    /// The further bytes that could leave now.
    pub(super) const fn spare_bytes(&self) -> usize {
        self.burst.saturating_sub(self.queued_bytes + (self.debt / 1000) as usize)
    }

    /// The time until a channel may add a packet. Channels leave half of a burst to the others.
    pub(super) fn channel_wait_ms(&self) -> u64 {
        let level = self.debt + self.queued_bytes as u64 * 1000;
        level.saturating_sub(self.burst as u64 * 500).div_ceil(self.bytes_per_second.max(1))
    }

    pub(super) const fn has_room_for_answer(&self) -> bool {
        self.queued_bytes <= self.burst
    }

    pub(super) fn has_room_for_call(&self) -> bool {
        self.has_room_for_answer() && self.queue.len() < MAX_DATAGRAMS / 2
    }

    pub(super) const fn has_room_for_pong(&self) -> bool {
        self.queued_bytes <= 2 * self.burst
    }

    /// Queues a datagram, unless its address is unknown, and thus empty.
    pub(super) fn add(&mut self, address: &[u8], datagram: Vec<u8>) {
        if !address.is_empty()
            && self.queue.len() < MAX_DATAGRAMS
            && self.queued_bytes <= 2 * (self.burst + self.budget)
        {
            self.queued_bytes += datagram.len();
            self.queue.push_back((address.into(), datagram));
        }
    }

    pub(super) fn clear(&mut self) {
        self.queue.clear();
        self.queued_bytes = 0;
    }

    /// The time until the next datagram may leave, if there is one.
    pub(super) fn wait_ms(&self) -> Option<u64> {
        if self.queue.is_empty() {
            return None;
        }
        let excess = self.debt.saturating_sub(self.burst as u64 * 1000);
        Some(excess.div_ceil(self.bytes_per_second.max(1)))
    }

    pub(super) fn take(&mut self) -> Option<(Vec<u8>, Vec<u8>)> {
        if self.wait_ms()? > 0 {
            return None;
        }
        let (address, datagram) = self.queue.pop_front()?;
        self.queued_bytes -= datagram.len();
        if self.bytes_per_second > 0 {
            self.debt += datagram.len() as u64 * 1000;
        }
        Some((address, datagram))
    }
}
