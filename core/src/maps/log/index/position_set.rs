//! A bit set of entry positions, which tracks the entries that a compaction can remove.

use alloc::vec::Vec;

use crate::read_count;

/// A set of positions, stored as a two-level bitmap. Iteration skips empty regions quickly, so the
/// cost of a compaction depends on the number of entries that it removes.
#[derive(Clone, Debug, Default)]
pub(super) struct PositionSet {
    /// One bit for each position.
    bits: Vec<u64>,
    /// One bit per word of `bits`, set if that word is not 0.
    filled: Vec<u64>,
}

impl PositionSet {
    pub(super) fn add(&mut self, at: usize) {
        set(&mut self.bits, at);
        set(&mut self.filled, at / 64);
    }

    pub(super) fn remove(&mut self, at: usize) {
        if let Some(bits) = self.bits.get_mut(at / 64) {
            *bits &= !(1 << (at % 64));
            if *bits == 0 {
                self.filled[at / 4096] &= !(1 << (at / 64 % 64));
            }
        }
    }

    /// All positions, in ascending order.
    pub(super) fn positions(&self) -> impl Iterator<Item = usize> {
        positions(&self.filled, 0).flat_map(|at| positions(&self.bits[at..=at], at))
    }
}

fn set(bits: &mut Vec<u64>, at: usize) {
    if bits.len() <= at / 64 {
        bits.resize(at / 64 + 1, 0);
    }
    bits[at / 64] |= 1 << (at % 64);
}

/// Iterates over the positions of the set bits. `first` is the index of `bits[0]` in the whole
/// bitmap.
fn positions(bits: &[u64], first: usize) -> impl Iterator<Item = usize> {
    bits.iter().enumerate().flat_map(move |(at, bits)| {
        read_count::add(1);
        let start = 64 * (first + at);
        let mut bits = *bits;
        core::iter::from_fn(move || {
            if bits == 0 {
                return None;
            }
            let next = bits.trailing_zeros() as usize;
            bits &= bits - 1;
            Some(start + next)
        })
    })
}
