//! One total: the newest known version of each writer's share, and their sum.

use alloc::boxed::Box;
use alloc::vec::Vec;

use hashbrown::HashTable;

use crate::totals::carriers::{Carrier, CarrierId};
use crate::totals::share::{Name, Share};

/// The sum of the shares that count. It depends only on the shares and the time, so hosts with the
/// same shares agree on it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sum {
    pub(super) value: i128,
    /// The earliest end of these shares. The total ends then.
    end_ms: u64,
    /// The sum holds between these times.
    from_ms: u64,
    until_ms: u64,
}

impl Sum {
    pub(super) const EMPTY: Sum =
        Sum { value: 0, end_ms: u64::MAX, from_ms: 0, until_ms: u64::MAX };
    const UNKNOWN: Sum = Sum { until_ms: 0, ..Sum::EMPTY };

    pub(super) fn end_ms(&self) -> Option<u64> {
        (self.end_ms < u64::MAX).then_some(self.end_ms)
    }

    /// Returns a share with the total's end, if it has started before that and ends later. Its
    /// first add has then raced with another one.
    pub(super) fn aligned(&self, share: Share) -> Option<Share> {
        let Sum { end_ms, .. } = *self;
        (share.start_ms < end_ms && end_ms < share.end_ms).then_some(Share { end_ms, ..share })
    }
}

#[derive(Debug)]
pub(super) struct Total {
    name: Box<[u8]>,
    prefix_len: usize,
    shares: HashTable<(Share, CarrierId)>,
    sum: Sum,
    /// The time of the next [`review`](Total::review).
    due_ms: u64,
}

/// The result of a merge.
pub(super) struct Merged {
    pub(super) is_new: bool,
    pub(super) lacks_carrier: bool,
}

impl Total {
    pub(super) fn new(name: Name<'_>) -> Self {
        let (shares, prefix_len) = (HashTable::new(), name.prefix_len);
        Total { name: name.whole.into(), prefix_len, shares, sum: Sum::UNKNOWN, due_ms: 0 }
    }

    pub(super) fn name(&self) -> Name<'_> {
        Name { whole: &self.name, prefix_len: self.prefix_len }
    }

    pub(super) const fn due_ms(&self) -> u64 {
        self.due_ms
    }

    pub(super) fn shares(&self) -> impl Iterator<Item = (Share, CarrierId)> {
        self.shares.iter().copied()
    }

    pub(super) fn len(&self) -> usize {
        self.shares.len()
    }

    /// A writer is a random number, so it serves as its own hash.
    pub(super) fn share(&self, writer: u64) -> Option<Share> {
        self.shares.find(writer, |(it, _)| it.writer == writer).map(|(share, _)| *share)
    }

    pub(super) fn sum(&self, now_ms: u64) -> Sum {
        if (self.sum.from_ms..self.sum.until_ms).contains(&now_ms) {
            return self.sum;
        }
        let mut sum = Sum { from_ms: now_ms, ..Sum::EMPTY };
        for (share, _) in self.shares().filter(|(share, _)| now_ms < share.end_ms) {
            if share.counts_at(now_ms) {
                sum.value += i128::from(share.amount);
                sum.end_ms = sum.end_ms.min(share.end_ms);
            } else {
                sum.until_ms = sum.until_ms.min(share.begin_ms());
            }
        }
        Sum { until_ms: sum.until_ms.min(sum.end_ms), ..sum }
    }

    /// Like [`sum`](Total::sum), and keeps the result for the next calls.
    pub(super) fn refresh(&mut self, now_ms: u64) -> Sum {
        self.sum = self.sum(now_ms);
        self.sum
    }

    /// Takes in a version of a share, which `carrier` has.
    pub(super) fn merge(&mut self, share: Share, carrier: CarrierId) -> Merged {
        let (writer, is_pack) = (share.writer, carrier.is_pack());
        let Some((held, by)) = self.shares.find_mut(writer, |(it, _)| it.writer == writer) else {
            self.shares.insert_unique(writer, (share, carrier), |(it, _)| it.writer);
            self.follow(Share { amount: 0, ..share }, share);
            return Merged { is_new: true, lacks_carrier: false };
        };
        let (old, new) = (*held, held.join(share));
        // The first map stays the carrier. Otherwise two hosts that close could rely on each other.
        if new == share && (new != old || is_pack) {
            *by = carrier;
        }
        let lacks_carrier = new != share && new != old;
        if lacks_carrier {
            *by = Carrier::Nobody.id();
        }
        *held = new;
        if new != old {
            self.follow(old, new);
        }
        Merged { is_new: false, lacks_carrier }
    }

    /// Updates the sum. A share with another end than the total's needs a review.
    fn follow(&mut self, old: Share, new: Share) {
        let (sum, begin_ms) = (&mut self.sum, new.begin_ms());
        if (old.end_ms, new.end_ms, old.begin_ms()) == (sum.end_ms, sum.end_ms, begin_ms) {
            sum.value += i128::from(new.amount) - i128::from(old.amount);
            sum.from_ms = sum.from_ms.max(begin_ms);
        } else {
            (self.sum, self.due_ms) = (Sum::UNKNOWN, 0);
        }
    }

    /// Drops the shares whose time is over, and returns their writers.
    pub(super) fn review(&mut self, now_ms: u64) -> Vec<u64> {
        let over = self.shares.extract_if(|(share, _)| share.keep_ms <= now_ms);
        let writers = Vec::from_iter(over.map(|(share, _)| share.writer));
        if !writers.is_empty() {
            self.shares.shrink_to_fit(|(share, _)| share.writer);
            self.sum = Sum::UNKNOWN;
        }
        let ends = self.shares().map(|(share, _)| share.keep_ms).min().unwrap_or(u64::MAX);
        self.due_ms = ends.min(self.refresh(now_ms).until_ms);
        writers
    }
}
