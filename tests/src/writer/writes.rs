//! The deterministic workload of a writer thread. A test generates the same sequence, and so knows
//! both the completed writes and the one that a kill may have interrupted.

use fastrand::Rng;
use serde::{Deserialize, Serialize};

use crate::world::{Call, Op};

/// The parameters of a workload.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Load {
    /// The number of keys. All threads write the same keys.
    pub keys: u8,
    /// The maximum number of random bytes in a value. One in 256 values may have up to 40,000.
    pub value: usize,
}

/// An infinite iterator over the writes of one thread. All values are unique.
#[derive(Clone, Debug)]
pub struct Writes {
    rng: Rng,
    load: Load,
    run: u64,
    thread: u64,
    number: u64,
}

impl Writes {
    /// Creates the sequence for `thread` in the process with the sequence number `run`.
    pub fn new(load: Load, run: u64, thread: u64) -> Self {
        let rng = Rng::with_seed(run << 8 | thread);
        Writes { rng, load, run, thread, number: 0 }
    }

    fn value(&mut self, at: usize) -> Vec<u8> {
        let Writes { run, thread, number, .. } = *self;
        let mut value = format!("{run}.{thread}.{number}.{at} ").into_bytes();
        // A few values span several disk sectors and pages.
        let max = if self.rng.u8(..) == 0 { 40_000 } else { self.load.value };
        let start = value.len();
        value.resize(start + self.rng.usize(..max), 0);
        self.rng.fill(&mut value[start..]);
        value
    }
}

impl Iterator for Writes {
    type Item = Call;

    fn next(&mut self) -> Option<Call> {
        self.number += 1;
        if self.rng.u8(..64) == 0 {
            return Some(Call::Compact(None));
        }
        let count = if self.rng.u8(..5) == 0 { self.rng.usize(2..5) } else { 1 };
        let mut keys: Vec<u8> = (0..self.load.keys).collect();
        self.rng.shuffle(&mut keys);
        keys.truncate(count);
        keys.sort_unstable();
        let op = |(at, key): (usize, &u8)| {
            let is_set = self.rng.u8(..5) > 0;
            (vec![b'a' + key], is_set.then(|| self.value(at)))
        };
        let ops: Vec<Op> = keys.iter().enumerate().map(op).collect();
        Some(match &ops[..] {
            [(key, Some(value))] => Call::Set(key.clone(), value.clone(), None),
            [(key, None)] => Call::Delete(key.clone()),
            _ => Call::Commit(ops),
        })
    }
}
