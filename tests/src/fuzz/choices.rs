//! The source of a generator's decisions: random bytes, or the bytes of a fuzzer's input.
//!
//! Most decisions consume one byte. By mutating that byte, the fuzzer can change one part of a
//! generated message and keep the rest.

use std::iter;
use std::ops::{Bound, RangeBounds};

use fastrand::Rng;

/// Derives numbers and booleans from a sequence of bytes.
pub struct Choices<'a>(iter::Peekable<Box<dyn Iterator<Item = u8> + 'a>>);

macro_rules! numbers {
    ($($number:ident)*) => {$(
        /// Chooses a number in `range`.
        pub fn $number(&mut self, range: impl RangeBounds<$number>) -> $number {
            let first = match range.start_bound() {
                Bound::Included(first) => *first,
                Bound::Excluded(before) => before + 1,
                Bound::Unbounded => 0,
            };
            let last = match range.end_bound() {
                Bound::Included(last) => *last,
                Bound::Excluded(end) => end - 1,
                Bound::Unbounded => $number::MAX,
            };
            first + self.up_to((last - first) as u64) as $number
        }
    )*};
}

impl<'a> Choices<'a> {
    /// Creates an endless source of pseudo-random choices.
    pub fn random(seed: u64) -> Choices<'static> {
        let mut rng = Rng::with_seed(seed);
        Choices::new(Box::new(iter::repeat_with(move || rng.u8(..))))
    }

    /// Creates a source that consumes `bytes`. Once they run out, every choice is its lowest value.
    pub fn given(bytes: &'a [u8]) -> Choices<'a> {
        Choices::new(Box::new(bytes.iter().copied()))
    }

    fn new(bytes: Box<dyn Iterator<Item = u8> + 'a>) -> Choices<'a> {
        Choices(bytes.peekable())
    }

    /// Returns whether all bytes have been consumed.
    pub fn is_exhausted(&mut self) -> bool {
        self.0.peek().is_none()
    }

    numbers! { u8 u16 u32 u64 usize }

    /// Chooses `true` or `false`.
    pub fn bool(&mut self) -> bool {
        self.u8(..2) == 1
    }

    /// Chooses a byte string of at most `max_len` bytes.
    pub fn bytes(&mut self, max_len: usize) -> Vec<u8> {
        let len = self.usize(..=max_len);
        self.0.by_ref().take(len).collect()
    }

    /// Chooses a number in `0..=last`, consuming as few bytes as possible.
    fn up_to(&mut self, last: u64) -> u64 {
        let len = last.checked_ilog2().map_or(0, |bits| bits as usize / 8 + 1);
        let number = self.0.by_ref().take(len).fold(0, |all, byte| all << 8 | u64::from(byte));
        last.checked_add(1).map_or(number, |count| number % count)
    }
}
