//! Flow control: finds how fast a host can write without a backlog (Scuttlebutt paper, §4).
//!
//! 1. **Share.** In each round, the two hosts divide the sum of their allowed rates fairly.
//! 2. **Adapt.** A host lowers its rate after some rounds in a row have overflowed their messages.
//!    It raises the rate after as many have not. It halves the rate while nobody answers.
//!
//! A host remembers nothing about a peer. A lost or repeated message, a restart and a departure
//! each change the sum of all rates a little, and adapting undoes that.
//!
//! All rates are in bytes per 1,000 seconds, so a large value makes its writer wait longer.

mod bucket;

use crate::round::context::Context;
use crate::round::flow::bucket::{BYTE, Bucket};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::rates::{MAX_RATE, Rates};

/// A host adapts after this many rounds in a row with overflow, or without.
const STREAK: u32 = 5;

/// Adapting takes an eighth off the rate, or adds a tenth. These are half of the paper's steps,
/// because both hosts of a round adapt.
const DECREASE: u64 = 8;
const INCREASE: u64 = 10;

/// A host may always write at `even_share` divided by this, so that no wait is endless.
const FLOOR: u64 = 16;

/// The rate of a host that knows no *budget* (message size limit) yet: one datagram a second.
const FIRST_RATE: u64 = 1200 * 1000;

/// The lower bound of `period_ms`. The hub of a star has far more rounds than the other hosts.
/// Without the bound, it would overestimate how fast they can receive.
const MIN_PERIOD_MS: u64 = 1000;

/// The number of periods for which a host waits for an answer, and over which it averages its load.
const PATIENCE: u64 = 4;

/// The weight of a new value in a moving average is one in this many.
const SMOOTHING: u64 = 8;

#[derive(Debug, Default)]
pub(crate) struct Flow {
    pub(crate) writes_per_minute: u64,
    /// The mean size of a write, in millionths of a byte. `None` before the first write.
    write_size: Option<u64>,
    allowed: u64,
    bucket: Bucket,
    /// The message size limit in the last round, in millionths of a byte.
    budget: u64,
    /// An estimate of each host's rate if all write alike. `None` before the first message.
    even_share: Option<u64>,
    /// The time since the last round, and the mean time between two rounds.
    idle_ms: u64,
    gap_ms: u64,
    /// The time since this host sent the first Syn after the last round.
    unanswered_ms: Option<u64>,
    /// Whether a message since the start of the last round has omitted updates.
    has_overflow: bool,
    /// Whether the last judged round overflowed, and how many in a row had the same result.
    streak: (bool, u32),
}

impl Flow {
    pub(crate) fn rates(&self) -> Rates {
        // Ask for little more than is used. Otherwise idle hosts would collect high rates, and
        // could all start to use them at once.
        let even_share = self.even_share.unwrap_or(FIRST_RATE);
        let needed = self.bucket.need(self.pace()).saturating_add(even_share);
        Rates { desired: self.wish().min(needed), allowed: self.allowed }
    }

    /// The rate that `writes_per_minute` amounts to.
    fn wish(&self) -> u64 {
        let size = self.write_size.unwrap_or(u64::MAX);
        (self.writes_per_minute.saturating_mul(size) / 60_000).clamp(1, MAX_RATE)
    }

    /// The rate at which the host should write. It is never 0.
    pub(crate) fn pace(&self) -> u64 {
        let floor = self.even_share.map_or(FIRST_RATE, |share| share.div_ceil(FLOOR));
        self.wish().min(self.allowed.max(floor))
    }

    pub(crate) fn delay_ms(&self) -> u64 {
        self.bucket.delay_ms(self.pace())
    }

    /// The time in which a host takes part in two rounds: its own, and that of a peer.
    fn period_ms(&self) -> u64 {
        (2 * self.gap_ms).max(MIN_PERIOD_MS)
    }

    pub(crate) fn on_write(&mut self, bytes: usize) {
        let size = bytes as u64 * BYTE;
        self.write_size = Some(self.write_size.map_or(size, |mean| smooth(mean, size)));
        // Cap the debt: a program that ignored `delay_ms` waits for one message, not all its
        // writes.
        self.bucket.take(size, self.pace(), self.budget);
    }

    pub(crate) fn on_time(&mut self, step_ms: u64) {
        let patience_ms = PATIENCE * self.period_ms();
        self.bucket.refill(step_ms, self.pace(), patience_ms);
        // Cap the idle time: a pause of the process or network says little about the usual period.
        self.idle_ms = self.idle_ms.saturating_add(step_ms).min(patience_ms).min(1 << 32);
        self.unanswered_ms = self.unanswered_ms.map(|ms| ms.saturating_add(step_ms));
    }

    /// Records that this host starts a round in datagrams.
    pub(crate) fn on_syn(&mut self, budget: u64, participants: u64) {
        self.even_share = self.even_share.or(Some(self.even_share_of(budget, participants)));
        if *self.unanswered_ms.get_or_insert(0) >= PATIENCE * self.period_ms() {
            self.allowed /= 2;
            self.unanswered_ms = Some(0);
        }
    }

    /// The rate of one message in each period.
    fn rate_of(&self, budget: u64) -> u64 {
        (budget * BYTE).div_ceil(self.period_ms())
    }

    /// Rates settle where the hosts together write about 1.25 messages in a period.
    fn even_share_of(&self, budget: u64, participants: u64) -> u64 {
        (self.rate_of(budget) * 5).div_ceil(4 * participants)
    }

    /// Records a received message.
    pub(crate) fn on_message(&mut self, message: &Message<'_>, cx: &Context, participants: u64) {
        if message.kind != Kind::Ack && cx.budget > 0 {
            self.on_round(Extensions::rates(message), cx.budget as u64, participants);
        }
        self.has_overflow |= cx.has_omitted || message.more.is_some();
    }

    /// Records the start of a round, as either of its hosts sees it.
    fn on_round(&mut self, peer: Option<Rates>, budget: u64, participants: u64) {
        let own = self.rates();
        self.budget = budget * BYTE;
        self.unanswered_ms = None;
        self.gap_ms = smooth(self.gap_ms, core::mem::take(&mut self.idle_ms));
        let even_share = self.even_share_of(budget, participants);
        self.even_share = Some(even_share);
        if let Some(peer) = peer {
            // A peer can claim any rate, so one round adds at most one message in a period.
            self.allowed = share(own, peer).min(own.allowed + self.rate_of(budget));
        }
        self.adapt(even_share);
    }

    /// Adapts the rate to whether the previous round overflowed. All its messages have arrived.
    fn adapt(&mut self, even_share: u64) {
        let has_overflow = core::mem::take(&mut self.has_overflow);
        let count = if self.streak.0 == has_overflow { self.streak.1 + 1 } else { 1 };
        self.streak = (has_overflow, count % STREAK);
        let Rates { desired, mut allowed } = self.rates();
        if count == STREAK && has_overflow {
            allowed -= allowed.div_ceil(DECREASE);
        } else if count == STREAK && allowed <= desired {
            allowed += allowed.max(even_share).div_ceil(INCREASE);
        }
        // Allow at most twice the desired rate. An unused rate cannot overflow, so it is untested.
        self.allowed = allowed.min(2 * desired).min(MAX_RATE);
    }
}

/// Returns a host's part of the two allowed rates. The peer computes the other part.
fn share(own: Rates, peer: Rates) -> u64 {
    let sum = own.allowed + peer.allowed;
    match sum.checked_sub(own.desired + peer.desired) {
        Some(surplus) => own.desired + surplus / 2,
        None => own.desired.min((sum / 2).max(sum.saturating_sub(peer.desired))),
    }
}

const fn smooth(mean: u64, value: u64) -> u64 {
    (mean * (SMOOTHING - 1) + value) / SMOOTHING
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sharing_keeps_the_sum_and_serves_the_lower_desire_first() {
        for (desired, parts) in [([10, 30], [40, 60]), ([10, 900], [10, 90]), ([60, 900], [50, 50])]
        {
            let [p, q] = [0, 1].map(|at| Rates { desired: desired[at], allowed: [70, 30][at] });
            assert_eq!([share(p, q), share(q, p)], parts);
        }
    }
}
