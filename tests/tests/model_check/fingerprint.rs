//! The search stores only the 64-bit hashes (fingerprints) of the states that it has visited. Among
//! 5 million states, the chance of any collision is about one in a million.

use std::hash::{DefaultHasher, Hash, Hasher};

pub(crate) fn of(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Returns a fingerprint that does not depend on the order of the values.
pub(crate) fn of_unordered(values: impl Iterator<Item = impl Hash>) -> u64 {
    values.map(of).fold(0, u64::wrapping_add)
}
