//! The index of the totals. It keeps each share that the host has seen, until no version can count.
//!
//! The index only grows by joins. So it does not matter how often a share arrives, in which order,
//! or whether its key disappears.

use alloc::vec::Vec;
use core::hash::BuildHasher as _;

use hashbrown::HashTable;

use crate::maps::log::index::KeyHasher;
use crate::totals::carriers::{Carrier, CarrierId, Carriers};
use crate::totals::share::{self, Name, Share};
use crate::totals::total::Total;
use crate::wire::entry::Entry;
use crate::wire::short::ShortId;

/// The copy of a failed member keeps an ended share for at least this long. A member that returns
/// later finds its copies changed, and starts a new generation.
const LEFT_OVER_MS: u64 = 30_000;

#[derive(Debug)]
pub(super) struct Index {
    all: HashTable<Total>,
    hasher: KeyHasher,
    pub(super) carriers: Carriers,
    share_count: usize,
    /// The earliest time at which a total needs a review.
    due_ms: u64,
    /// The first and the last review that have dropped shares which copies may still have.
    left_over: Option<(u64, u64)>,
}

/// The findings of a review, for which a host must write.
#[derive(Default)]
pub(super) struct Review {
    /// The keys of the shares that are over.
    pub(super) ended: Vec<Vec<u8>>,
    /// The totals in which first adds have raced, so that their shares have different ends.
    pub(super) unaligned: Vec<Vec<u8>>,
}

impl Index {
    pub(super) fn new(hasher: KeyHasher) -> Self {
        let (all, carriers) = Default::default();
        Index { all, hasher, carriers, share_count: 0, due_ms: u64::MAX, left_over: None }
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    pub(super) const fn share_count(&self) -> usize {
        self.share_count
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Total> {
        self.all.iter()
    }

    pub(super) fn get(&self, name: &[u8]) -> Option<&Total> {
        self.all.find(self.hasher.hash_one(name), |total| total.name().whole == name)
    }

    pub(super) fn get_mut(&mut self, name: &[u8]) -> Option<&mut Total> {
        self.all.find_mut(self.hasher.hash_one(name), |total| total.name().whole == name)
    }

    /// Takes in the shares among the entries of a map.
    pub(super) fn read_map<'a>(&mut self, map: Carrier, entries: impl Iterator<Item = Entry<'a>>) {
        let mut id = None;
        for op in entries.flat_map(|entry| entry.ops()) {
            if let Some((name, share)) = op.value.and_then(|value| share::read(op.key, value)) {
                let id = id.get_or_insert_with(|| self.carriers.add(map));
                self.merge(name, share, *id);
            }
        }
    }

    /// Takes in the value of a shared key, if it is a pack.
    pub(super) fn read_pack(&mut self, short: ShortId, version: u64, value: &[u8]) {
        if share::is_pack(value) {
            let id = self.carriers.add(Carrier::Pack(short, version));
            share::read_pack(value, |name, share| self.merge(name, share, id));
        }
    }

    pub(super) fn add(&mut self, name: Name<'_>, share: Share, carrier: Carrier) {
        let id = self.carriers.add(carrier);
        self.merge(name, share, id);
    }

    fn merge(&mut self, name: Name<'_>, share: Share, carrier: CarrierId) {
        let hash = |name: Name<'_>| self.hasher.hash_one(name.whole);
        let is_it = |total: &Total| total.name().whole == name.whole;
        let entry = self.all.entry(hash(name), is_it, |total| hash(total.name()));
        let total = entry.or_insert_with(|| Total::new(name)).into_mut();
        let merged = total.merge(share, carrier);
        self.share_count += usize::from(merged.is_new);
        self.due_ms = self.due_ms.min(total.due_ms());
        if merged.lacks_carrier {
            self.carriers.add(Carrier::Nobody);
        }
    }

    /// Drops the shares and the totals that are over.
    pub(super) fn review(&mut self, now_ms: u64) -> Review {
        let mut review = Review::default();
        if now_ms < self.due_ms {
            return review;
        }
        let Index { all, hasher, due_ms, .. } = self;
        *due_ms = u64::MAX;
        all.retain(|total| {
            if total.due_ms() <= now_ms {
                let (writers, name) = (total.review(now_ms), total.name().whole);
                review.ended.extend(writers.into_iter().map(|writer| share::key(name, writer)));
                let sum = total.sum(now_ms);
                if total.shares().any(|(share, _)| sum.aligned(share).is_some()) {
                    review.unaligned.push(name.to_vec());
                }
            }
            *due_ms = total.due_ms().min(*due_ms);
            total.len() > 0
        });
        if all.len() <= all.capacity() / 4 {
            all.shrink_to(2 * all.len(), |total| hasher.hash_one(total.name().whole));
        }
        self.share_count -= review.ended.len();
        if !review.ended.is_empty() {
            self.left_over = Some((self.left_over.map_or(now_ms, |(first, _)| first), now_ms));
        }
        review
    }

    /// Returns a time if the copies should now lose the shares that were over by then.
    pub(super) fn take_left_over(&mut self, now_ms: u64) -> Option<u64> {
        let (first, last) = self.left_over.take_if(|(first, _)| *first + LEFT_OVER_MS <= now_ms)?;
        self.left_over = (first < last).then_some((last, last));
        Some(first)
    }
}
