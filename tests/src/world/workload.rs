//! Random keys, values, budgets and options.

use std::ops::RangeInclusive;

use fastrand::Rng;
use plasmid_core::{Config, Digests, LocalState, MIN_BUDGET, Ordering};

use super::{Call, World};

/// The distributions from which random steps draw their arguments.
pub struct Workload {
    /// The number of distinct keys. They are named `k0`, `k1`, and so on.
    pub keys: u8,
    /// Whether the first key has 200 bytes instead of 2.
    pub has_long_key: bool,
    /// The lengths of values, as (weight, range).
    pub value_lens: Vec<(u32, RangeInclusive<usize>)>,
    /// The budgets of datagrams, as (weight, range).
    pub budgets: Vec<(u32, RangeInclusive<usize>)>,
    /// The upper bound for the time that passes before a tick.
    pub max_tick_ms: u64,
    /// The upper bound for a TTL.
    pub max_ttl_ms: u64,
}

impl Default for Workload {
    fn default() -> Workload {
        Workload {
            keys: 6,
            has_long_key: false,
            value_lens: vec![(1, 0..=29)],
            budgets: [MIN_BUDGET, 700, 4096].map(|budget| (1, budget..=budget)).into(),
            max_tick_ms: 3000,
            max_ttl_ms: 3000,
        }
    }
}

impl Workload {
    pub(super) fn nth_key(&self, n: u8) -> Vec<u8> {
        [b'k', b'0' + n].repeat(if n == 0 && self.has_long_key { 100 } else { 1 })
    }

    pub(super) fn key(&self, rng: &mut Rng) -> Vec<u8> {
        self.nth_key(rng.u8(..self.keys))
    }

    /// Returns a random value.
    pub fn value(&self, rng: &mut Rng) -> Vec<u8> {
        let lens = pick_weighted(rng, &self.value_lens);
        let mut value = vec![0; rng.usize(lens)];
        rng.fill(&mut value);
        value
    }

    /// Returns a batch of sets and deletes. Overlapping batches are the hard case for compaction.
    pub(super) fn batch(&self, rng: &mut Rng) -> Call {
        let ops = 0..rng.u8(..=self.keys);
        Call::Commit(ops.map(|_| (self.key(rng), rng.bool().then(|| self.value(rng)))).collect())
    }

    /// Returns a random set, delete, batch or compaction.
    pub fn write(&self, rng: &mut Rng) -> Call {
        match rng.u8(..20) {
            0..10 => Call::Set(self.key(rng), self.value(rng), None),
            10..15 => Call::Delete(self.key(rng)),
            15..18 => self.batch(rng),
            _ => Call::Compact(None),
        }
    }
}

impl World {
    /// Returns a random budget of the workload.
    pub fn random_budget(&mut self) -> usize {
        let budgets = pick_weighted(&mut self.rng, &self.workload.budgets);
        self.rng.usize(budgets)
    }

    /// Returns a random host.
    pub fn random_host(&mut self) -> usize {
        self.rng.usize(self.all())
    }

    /// Returns a random host other than `at`.
    pub fn random_peer(&mut self, at: usize) -> usize {
        (at + self.rng.usize(1..self.machines.len())) % self.machines.len()
    }
}

/// Returns the default options with a random ordering, kind of digests and history setting.
pub fn random_config(rng: &mut Rng) -> Config {
    Config {
        ordering: pick(rng, &[Ordering::Depth, Ordering::Breadth]),
        digests: pick(rng, &[Digests::Smallest, Digests::Sketch, Digests::Plain]),
        state: LocalState { history: rng.bool() },
        ..Config::default()
    }
}

/// Returns a random element.
pub fn pick<T: Clone>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.usize(..choices.len())].clone()
}

/// Returns a random element, with a probability that is proportional to its weight.
pub fn pick_weighted<T: Clone>(rng: &mut Rng, choices: &[(u32, T)]) -> T {
    let mut rest = rng.u32(..choices.iter().map(|(weight, _)| weight).sum::<u32>());
    for (weight, choice) in choices {
        if rest < *weight {
            return choice.clone();
        }
        rest -= weight;
    }
    unreachable!("the number is below the sum of the weights")
}

pub(super) fn flip_bit(rng: &mut Rng, bytes: &mut [u8]) {
    bytes[rng.usize(..bytes.len())] ^= 1 << rng.u8(..8);
}
