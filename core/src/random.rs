//! Random choices that are the same on every machine.
//!
//! The methods `usize`, `shuffle` and `choice` of [`Rng`] depend on the size of a pointer. With
//! them, the same seed would give different results on a 32-bit machine.

use fastrand::Rng;

/// Returns a random number below `len`, which must not be 0.
pub(crate) fn below(rng: &mut Rng, len: usize) -> usize {
    rng.u64(..len as u64) as usize
}

/// Returns a random item, or `None` if there is none.
pub(crate) fn choose<'a, T>(rng: &mut Rng, items: &'a [T]) -> Option<&'a T> {
    (!items.is_empty()).then(|| &items[below(rng, items.len())])
}

pub(crate) fn shuffle<T>(rng: &mut Rng, items: &mut [T]) {
    for at in 1..items.len() {
        items.swap(at, below(rng, at + 1));
    }
}

/// The first seed of a random test. `make search` sets a new one for each run.
#[cfg(test)]
pub(crate) fn first_seed() -> u64 {
    std::env::var("SEED").map_or(1, |text| text.parse().expect("a whole number"))
}
