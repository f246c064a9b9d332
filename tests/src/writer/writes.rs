//! The deterministic workload of a writer thread. A test generates the same sequence, and so knows
//! both the completed writes and the one that a kill may have interrupted.

use fastrand::Rng;
use plasmid_core::{Batch, Error, Host};

/// A key and its new value. `None`: the key is deleted.
pub type Op = (Vec<u8>, Option<Vec<u8>>);

/// One call on the host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Sets or deletes keys, in ascending order. Several keys form a batch.
    Ops(Vec<Op>),
    /// Compacts the map.
    Compact,
}

impl Write {
    /// Performs the write. Returns its version, or the new `gc_version` for a compaction.
    ///
    /// # Errors
    ///
    /// Fails if the host refuses the write.
    pub fn apply(&self, host: &mut Host) -> Result<u64, Error> {
        match self {
            Write::Compact => host.compact(None),
            Write::Ops(ops) => match &ops[..] {
                [(key, Some(value))] => host.set(key, value),
                [(key, None)] => host.delete(key),
                ops => {
                    let mut batch = Batch::new();
                    for (key, value) in ops {
                        match value {
                            Some(value) => batch.set(key, value),
                            None => batch.delete(key),
                        };
                    }
                    host.commit(&batch)
                }
            },
        }
    }
}

/// The parameters of a workload.
#[derive(Clone, Copy, Debug)]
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
    type Item = Write;

    fn next(&mut self) -> Option<Write> {
        self.number += 1;
        if self.rng.u8(..64) == 0 {
            return Some(Write::Compact);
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
        Some(Write::Ops(keys.iter().enumerate().map(op).collect()))
    }
}
