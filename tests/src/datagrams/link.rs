//! What connects one address with the simulated network. All its traffic shares the link.

use std::collections::BTreeMap;

/// NAT admits the datagrams of an address for this long after the last datagram to it.
const NAT_MS: u64 = 30_000;

/// What connects one process with the network. By default, it has no limits.
#[derive(Clone, Debug, Default)]
pub struct Link {
    /// The bytes that leave in a second. The rest waits in a queue.
    pub upload: Option<u64>,
    /// Likewise, the bytes that arrive.
    pub download: Option<u64>,
    /// A datagram that would wait longer in a queue is lost.
    pub queue_ms: Option<u64>,
    /// Whether the link has a *policer* in place of each queue. That drops the same datagrams, but
    /// delays none. So `queue_ms` is the size of its token bucket.
    pub has_policer: bool,
    /// The further time that each datagram takes, in both directions.
    pub delay_ms: u64,
    /// Longer datagrams are lost in both directions.
    pub mtu: Option<usize>,
    /// Whether only the addresses to which the process has recently sent can reach it.
    pub has_nat: bool,
    /// The processes of one site reach each other despite NAT.
    pub site: Option<u8>,
    /// The times at which the two queues are empty, in microseconds.
    uploads_until_us: u64,
    downloads_until_us: u64,
    /// Behind NAT, the time of the last datagram to each address.
    sent_at: BTreeMap<usize, u64>,
}

impl Link {
    /// Lets the answers to a datagram pass NAT.
    pub(super) fn open_nat(&mut self, to: usize, now_ms: u64) {
        if self.has_nat {
            self.sent_at.insert(to, now_ms);
        }
    }

    /// Whether NAT lets a datagram from an address at `site` pass.
    pub(super) fn admits(&self, from: usize, site: Option<u8>, now_ms: u64) -> bool {
        let is_local = site.is_some() && site == self.site;
        let is_answer = self.sent_at.get(&from).is_some_and(|at| now_ms <= at + NAT_MS);
        !self.has_nat || is_local || is_answer
    }

    /// Returns the time at which `len` bytes have left, unless they are lost.
    pub(super) fn send(&mut self, len: usize, now_ms: u64) -> Option<u64> {
        self.uploads_until_us = self.enqueue(len, self.upload, self.uploads_until_us, now_ms)?;
        Some(if self.has_policer { now_ms } else { self.uploads_until_us / 1000 })
    }

    /// Returns the time at which `len` bytes have arrived, unless they are lost.
    pub(super) fn receive(&mut self, len: usize, now_ms: u64) -> Option<u64> {
        self.downloads_until_us =
            self.enqueue(len, self.download, self.downloads_until_us, now_ms)?;
        Some(if self.has_policer { now_ms } else { self.downloads_until_us / 1000 })
    }

    /// Returns until when a queue is busy after it has taken `len` bytes, if it takes them.
    fn enqueue(&self, len: usize, speed: Option<u64>, busy_us: u64, now_ms: u64) -> Option<u64> {
        let is_too_long = self.mtu.is_some_and(|mtu| len > mtu);
        if is_too_long || self.queue_ms.is_some_and(|max_ms| busy_us / 1000 > now_ms + max_ms) {
            return None;
        }
        Some(busy_us.max(1000 * now_ms) + speed.map_or(0, |speed| len as u64 * 1_000_000 / speed))
    }
}
