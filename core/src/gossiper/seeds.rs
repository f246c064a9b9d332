//! The *seeds*: the addresses at which the program expects to find members. A seed can lead to any
//! member, to another one each time, or to this host itself. So no answer makes a seed needless.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::cmp::Reverse;

use fastrand::Rng;

use crate::error::{Error, Limit};
use crate::gossiper::config::{GossiperConfig, Pace, check_address};
use crate::random;
use crate::wire::short::ShortId;

const MAX_SEEDS: usize = 1024;

/// A full list drops its oldest seed after this many. The first ones are usually configured, and
/// the later ones come from members that have announced themselves.
const LASTING_SEEDS: usize = 64;

#[derive(Debug)]
struct Seed {
    address: Vec<u8>,
    /// The host that has last answered there, and the time.
    answer: Option<(ShortId, u64)>,
    /// The start of the first call since then that has had no answer.
    silent_since: Option<u64>,
}

impl Seed {
    fn leads_to(&self, is_wanted: impl Fn(ShortId) -> bool) -> bool {
        self.answer.is_some_and(|(host, _)| is_wanted(host))
    }

    /// Whether the last call has led to a host in reach. Any other seed is *lost*.
    fn works(&self, is_in_reach: impl Fn(ShortId) -> bool) -> bool {
        self.silent_since.is_none() && self.leads_to(is_in_reach)
    }

    fn is_failing(&self, pace: &Pace, now: u64) -> bool {
        self.answer.is_none() || self.silent_since.is_some_and(|at| at + pace.timeout_ms <= now)
    }

    fn answered_at(&self) -> Option<u64> {
        self.answer.map(|(_, at)| at)
    }
}

#[derive(Debug)]
pub(super) struct Seeds {
    own: Vec<u8>,
    /// The oldest is first. This includes the own address, if that is a seed.
    all: Vec<Seed>,
    /// The seeds that have not been called since they were last added.
    new: VecDeque<Vec<u8>>,
    /// The number of calls of `next_lost`.
    retries: usize,
}

impl Seeds {
    pub(super) fn new(config: &GossiperConfig) -> Result<Self, Error> {
        let own = config.address.clone();
        let mut seeds = Seeds { own, all: Vec::new(), new: VecDeque::new(), retries: 0 };
        for address in &config.seeds {
            if *address != seeds.own && !seeds.has(address) {
                Limit::Seeds.check(seeds.new.len() as u64 + 1, 0, MAX_SEEDS as u64)?;
            }
            seeds.add(address)?;
        }
        Ok(seeds)
    }

    pub(super) fn add(&mut self, address: &[u8]) -> Result<(), Error> {
        check_address(address)?;
        if !self.has(address) {
            self.all.push(Seed { address: address.into(), answer: None, silent_since: None });
        }
        if self.others().count() > MAX_SEEDS {
            self.remove(&self.all[LASTING_SEEDS].address.clone());
        }
        if address != self.own && !self.new.iter().any(|new| new == address) {
            self.new.push_back(address.into());
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, address: &[u8]) {
        self.all.retain(|seed| seed.address != address);
        self.new.retain(|new| new != address);
    }

    pub(super) fn has(&self, address: &[u8]) -> bool {
        self.all.iter().any(|seed| seed.address == address)
    }

    fn others(&self) -> impl Iterator<Item = &Seed> {
        self.all.iter().filter(|seed| seed.address != self.own)
    }

    pub(super) fn on_answer(&mut self, address: &[u8], peer: ShortId, now: u64) {
        if let Some(seed) = self.all.iter_mut().find(|seed| seed.address == address) {
            seed.answer = Some((peer, now));
            seed.silent_since = None;
        }
    }

    /// Records that a call to `address`, which began at `started`, has had no answer.
    pub(super) fn on_silence(&mut self, address: &[u8], started: u64) {
        if let Some(seed) = self.all.iter_mut().find(|seed| seed.address == address)
            && seed.answered_at() < Some(started)
        {
            seed.silent_since.get_or_insert(started);
        }
    }

    pub(super) fn take_new(&mut self) -> Option<Vec<u8>> {
        self.new.pop_front()
    }

    pub(super) fn are_tried(&self) -> bool {
        self.new.is_empty()
    }

    /// Whether some seed has last led to a wanted host, or is this host itself. Also true without
    /// any seeds.
    pub(super) fn lead_to(&self, is_wanted: impl Fn(ShortId) -> bool) -> bool {
        self.all.is_empty()
            || self.has(&self.own)
            || self.all.iter().any(|it| it.leads_to(&is_wanted))
    }

    /// Whether some seed has never answered, or has last led to a wanted host.
    pub(super) fn may_lead_to(&self, is_wanted: impl Fn(ShortId) -> bool) -> bool {
        self.others().any(|seed| seed.answer.is_none() || seed.leads_to(&is_wanted))
    }

    /// The seeds that have never answered, or that have been silent for a failure timeout.
    pub(super) fn failing(&self, pace: &Pace, now: u64) -> impl Iterator<Item = &[u8]> {
        self.others().filter(move |it| it.is_failing(pace, now)).map(|seed| &*seed.address)
    }

    /// The failing seeds to which a whole call has had no answer.
    pub(super) fn silent(&self, pace: &Pace, now: u64) -> impl Iterator<Item = &[u8]> {
        let is_silent = move |it: &&Seed| it.silent_since.is_some() && it.is_failing(pace, now);
        self.others().filter(is_silent).map(|seed| &*seed.address)
    }

    /// The hosts that have answered at a seed since a time.
    pub(super) fn heard_since(&self, since: u64) -> impl Iterator<Item = ShortId> {
        let answers = self.all.iter().filter_map(|seed| seed.answer);
        answers.filter(move |(_, at)| *at >= since).map(|(host, _)| host)
    }

    /// Returns up to [`LASTING_SEEDS`] lost seeds, first those that have answered last.
    pub(super) fn lost(&self, is_in_reach: impl Fn(ShortId) -> bool) -> Vec<Vec<u8>> {
        let mut lost = Vec::from_iter(self.others().filter(|seed| !seed.works(&is_in_reach)));
        lost.sort_by_key(|seed| Reverse(seed.answered_at()));
        lost.iter().take(LASTING_SEEDS).map(|seed| seed.address.clone()).collect()
    }

    /// Takes turns among all lost seeds.
    pub(super) fn next_lost(&mut self, is_in_reach: impl Fn(ShortId) -> bool) -> Option<Vec<u8>> {
        self.retries = self.retries.wrapping_add(1);
        let lost = Vec::from_iter(self.others().filter(|seed| !seed.works(&is_in_reach)));
        Some(lost[self.retries.checked_rem(lost.len())?].address.clone())
    }

    /// If exactly one seed is not lost, returns the host that has answered there.
    pub(super) fn only_working(&self, is_in_reach: impl Fn(ShortId) -> bool) -> Option<ShortId> {
        let working = Vec::from_iter(self.others().filter(|seed| seed.works(&is_in_reach)));
        let [seed] = working[..] else { return None };
        Some(seed.answer?.0)
    }

    /// Whether some seed is this host itself, or is not lost.
    pub(super) fn has_working(&self, is_in_reach: impl Fn(ShortId) -> bool) -> bool {
        self.all.iter().any(|seed| seed.address == self.own || seed.works(&is_in_reach))
    }

    /// Picks one of the seeds that are not lost.
    pub(super) fn any_working(
        &self,
        rng: &mut Rng,
        is_in_reach: impl Fn(ShortId) -> bool,
    ) -> Option<Vec<u8>> {
        let working = Vec::from_iter(self.others().filter(|seed| seed.works(&is_in_reach)));
        Some(random::choose(rng, &working)?.address.clone())
    }
}
