//! One total: the newest known version of each writer's share, and their sum.

use alloc::boxed::Box;
use alloc::vec::Vec;

use hashbrown::HashTable;

use crate::replica::totals::carriers::{Carrier, CarrierId};
use crate::wire::share::{Name, Share};

/// The sum of the shares that have not ended. It depends only on the shares and the time, so hosts
/// with the same shares agree on it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sum {
    pub(crate) value: i128,
    /// The earliest (end, start) among these shares. The total ends then.
    first: (u64, u64),
    /// The sum holds from this time until that end.
    from_ms: u64,
}

impl Sum {
    const NO_END: (u64, u64) = (u64::MAX, u64::MAX);
    const UNKNOWN: Sum = Sum { value: 0, first: Sum::NO_END, from_ms: u64::MAX };
    pub(crate) const EMPTY: Sum = Sum { from_ms: 0, ..Sum::UNKNOWN };

    pub(crate) fn end_ms(&self) -> Option<u64> {
        (self.first != Sum::NO_END).then_some(self.first.0)
    }

    /// The end of a new share that would otherwise end at `own_ms`. A total that starts only after
    /// that comes from a clock that is ahead.
    pub(crate) const fn end_for_new(&self, own_ms: u64) -> u64 {
        if self.first.1 < own_ms { self.first.0 } else { own_ms }
    }

    /// Returns a share with the total's end, if it has begun before that and ends later. Its first
    /// add has then raced with another one.
    pub(crate) const fn aligned(&self, share: Share) -> Option<Share> {
        let end_ms = self.first.0;
        if share.start_ms < end_ms && end_ms < share.end_ms {
            Some(Share { end_ms, ..share })
        } else {
            None
        }
    }
}

#[derive(Debug)]
pub(crate) struct Total {
    name: Box<[u8]>,
    prefix_len: usize,
    shares: HashTable<(Share, CarrierId)>,
    sum: Sum,
    /// The time of the next [`review`](Total::review).
    due_ms: u64,
}

/// What a merge has done.
pub(super) struct Merged {
    pub(super) is_new: bool,
    pub(super) lacks_carrier: bool,
}

impl Total {
    pub(super) fn new(name: Name<'_>) -> Self {
        let (shares, prefix_len) = (HashTable::new(), name.prefix_len);
        Total { name: name.whole.into(), prefix_len, shares, sum: Sum::UNKNOWN, due_ms: 0 }
    }

    pub(crate) fn name(&self) -> Name<'_> {
        Name { whole: &self.name, prefix_len: self.prefix_len }
    }

    pub(super) const fn due_ms(&self) -> u64 {
        self.due_ms
    }

    pub(crate) fn shares(&self) -> impl Iterator<Item = (Share, CarrierId)> {
        self.shares.iter().copied()
    }

    pub(super) fn len(&self) -> usize {
        self.shares.len()
    }

    /// A writer is a random number, so it serves as its own hash.
    pub(crate) fn share(&self, writer: u64) -> Option<Share> {
        self.shares.find(writer, |(it, _)| it.writer == writer).map(|(share, _)| *share)
    }

    pub(crate) fn sum(&self, now_ms: u64) -> Sum {
        if (self.sum.from_ms..self.sum.first.0).contains(&now_ms) {
            return self.sum;
        }
        let live = self.shares().map(|(share, _)| share).filter(|share| now_ms < share.end_ms);
        live.fold(Sum { from_ms: now_ms, ..Sum::UNKNOWN }, |sum, share| Sum {
            value: sum.value + i128::from(share.amount),
            first: sum.first.min((share.end_ms, share.start_ms)),
            ..sum
        })
    }

    /// Like [`sum`](Total::sum), and keeps the result for the next calls.
    pub(crate) fn refresh(&mut self, now_ms: u64) -> Sum {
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
        let Sum { value, first, .. } = &mut self.sum;
        if old.end_ms == first.0 && (new.end_ms, new.start_ms) == (first.0, old.start_ms) {
            *value += i128::from(new.amount) - i128::from(old.amount);
            first.1 = first.1.min(new.start_ms);
            self.due_ms = self.due_ms.min(new.end_ms);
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
        let next_ms = |it: Share| if now_ms < it.end_ms { it.end_ms } else { it.keep_ms };
        self.due_ms = self.shares().map(|(share, _)| next_ms(share)).min().unwrap_or(u64::MAX);
        self.refresh(now_ms);
        writers
    }
}
