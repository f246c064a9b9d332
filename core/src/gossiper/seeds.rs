//! The *seeds*: the addresses at which the program expects to find members.

use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::gossiper::config::check_address;
use crate::wire::short::ShortId;

const MAX_SEEDS: u64 = 1024;

/// The host that has answered, and the time.
type Answer = (ShortId, u64);

#[derive(Debug)]
pub(super) struct Seeds {
    own: Vec<u8>,
    /// Each address, and its last answer.
    all: Vec<(Vec<u8>, Option<Answer>)>,
    /// The number of seeds that have had their first call.
    tried: usize,
    /// The index of the seed that `next_lost` has returned last.
    retried: usize,
}

impl Seeds {
    pub(super) fn new(own: &[u8]) -> Self {
        Seeds { own: own.into(), all: Vec::new(), tried: 0, retried: 0 }
    }

    pub(super) fn add(&mut self, address: &[u8]) -> Result<(), Error> {
        check_address(address)?;
        if address != self.own && !self.has(address) {
            Limit::Seeds.check(self.all.len() as u64 + 1, 0, MAX_SEEDS)?;
            self.all.push((address.into(), None));
        }
        Ok(())
    }

    pub(super) fn has(&self, address: &[u8]) -> bool {
        self.all.iter().any(|(seed, _)| seed == address)
    }

    pub(super) fn on_answer(&mut self, address: &[u8], peer: ShortId, now: u64) {
        if let Some((_, host)) = self.all.iter_mut().find(|(seed, _)| seed == address) {
            *host = Some((peer, now));
        }
    }

    pub(super) fn take_new(&mut self) -> Option<Vec<u8>> {
        let (seed, _) = self.all.get(self.tried)?;
        self.tried += 1;
        Some(seed.clone())
    }

    pub(super) const fn are_tried(&self) -> bool {
        self.tried == self.all.len()
    }

    pub(super) fn have_answered(&self) -> bool {
        self.all.iter().all(|(_, last)| last.is_some())
    }

    /// The hosts that have answered at a seed since a time.
    pub(super) fn heard_since(&self, since: u64) -> impl Iterator<Item = ShortId> {
        self.all.iter().filter_map(move |(_, last)| last.filter(|it| it.1 >= since)).map(|it| it.0)
    }

    /// Returns the next seed to retry. Skips those of live members, which gossip reaches anyway.
    pub(super) fn next_lost(&mut self, is_live: impl Fn(ShortId) -> bool) -> Option<Vec<u8>> {
        let mut order = (1..=self.all.len()).map(|step| (self.retried + step) % self.all.len());
        self.retried = order.find(|at| !self.all[*at].1.is_some_and(|(host, _)| is_live(host)))?;
        Some(self.all[self.retried].0.clone())
    }
}
