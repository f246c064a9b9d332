//! Varints: unsigned LEB128 numbers below 2⁶³, in at most nine bytes. Only the shortest encoding of
//! a number is valid.

use alloc::vec::Vec;
use core::ops::Range;

/// Returns the encoded length of `value`, in bytes.
pub(crate) const fn len(value: u64) -> usize {
    let bits = 64 - (value | 1).leading_zeros() as usize;
    // Equal to `bits.div_ceil(7)`, but compiles to a shift instead of a division.
    (bits * 9 + 64) / 64
}

/// Returns the size of `body` bytes plus their length prefix.
pub(crate) const fn prefixed_len(body: usize) -> usize {
    len(body as u64) + body
}

/// Returns the maximum length of a body that fits into `space` bytes together with its length
/// prefix, or `None` if `space` is 0.
pub(crate) const fn max_body_len(space: usize) -> Option<usize> {
    let Some(body) = space.checked_sub(len(space as u64)) else {
        return None;
    };
    // `body` may need a shorter prefix than `space` would, which frees one more byte.
    if prefixed_len(body + 1) <= space { Some(body + 1) } else { Some(body) }
}

/// The high bit of each of eight bytes. It is set in every byte of a varint but the last.
const MORE: u64 = 0x8080_8080_8080_8080;

/// Decodes the varint of two or more bytes at the start of `bytes`, and returns it with its length.
/// The length is 0 if it is invalid.
#[inline(never)]
pub(crate) fn decode(bytes: &[u8]) -> (u64, usize) {
    // Generations and the versions of shared keys have nine bytes.
    if let Some(&[first @ .., ninth @ 1..0x80]) = bytes.first_chunk::<9>()
        && let word = u64::from_le_bytes(first)
        && word & MORE == MORE
    {
        // Close the gaps that the high bits leave.
        let bits = word & 0x007f_007f_007f_007f | (word & 0x7f00_7f00_7f00_7f00) >> 1;
        let bits = bits & 0x0000_3fff_0000_3fff | (bits & 0x3fff_0000_3fff_0000) >> 2;
        let bits = bits & 0x0000_0000_0fff_ffff | (bits & 0x0fff_ffff_0000_0000) >> 4;
        return (bits | u64::from(ninth) << 56, 9);
    }
    let mut value = 0;
    for (at, byte) in bytes.iter().copied().enumerate().take(8) {
        value |= u64::from(byte & 0x7f) << (7 * at);
        if byte < 0x80 {
            return (value, if byte == 0 { 0 } else { at + 1 });
        }
    }
    (0, 0)
}

/// Appends `value`, which must be below 2⁶³.
#[inline]
pub(crate) fn put(out: &mut Vec<u8>, mut value: u64) {
    debug_assert!(value < 1 << 63);
    if value >= 1 << 56 {
        // Generations and the versions of shared keys have nine bytes.
        let mut bytes: [u8; 9] = core::array::from_fn(|at| (value >> (7 * at)) as u8 | 0x80);
        bytes[8] &= 0x7f;
        return out.extend_from_slice(&bytes);
    }
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// Appends `bytes` with a length prefix.
#[inline]
pub(crate) fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

/// Calls `body` to append bytes, and inserts a length prefix before them.
///
/// `expected` is the estimated length of the body, and determines how many bytes are reserved for
/// the prefix. The body is moved only if the actual prefix has a different size.
pub(crate) fn put_prefixed<R>(
    out: &mut Vec<u8>,
    expected: usize,
    body: impl FnOnce(&mut Vec<u8>) -> R,
) -> R {
    let start = out.len();
    out.reserve(expected);
    put(out, expected as u64);
    let body_start = out.len();
    let result = body(out);
    replace(out, start..body_start, (out.len() - body_start) as u64);
    result
}

/// Replaces the varint at `place` by `value`.
pub(crate) fn replace(out: &mut Vec<u8>, place: Range<usize>, value: u64) {
    // Encode the value at the end of the buffer, then move it over the placeholder.
    let end = out.len();
    put(out, value);
    if out.len() - end == place.len() {
        out.copy_within(end.., place.start);
        out.truncate(end);
    } else {
        let encoded = out.split_off(end);
        out.splice(place, encoded);
    }
}

/// A buffer for up to eight bytes of an entry's header. It fits in a register, so several small
/// fields can be appended with one write.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct HeaderBytes {
    /// The buffered bytes, in little-endian order.
    bytes: u64,
    len: u32,
}

impl HeaderBytes {
    #[inline]
    pub(crate) const fn byte(self, byte: u8) -> Self {
        HeaderBytes { bytes: self.bytes | (byte as u64) << (8 * self.len), len: self.len + 1 }
    }

    /// Adds a varint. `value` must be below 2²¹, so that it uses at most three bytes.
    #[inline]
    pub(crate) fn varint(self, value: u64) -> Self {
        debug_assert!(value < 1 << 21 && self.len <= 5);
        let spread = value & 0x7f | (value & 0x3f80) << 1 | value >> 14 << 16;
        let (more, len) = match value {
            0..0x80 => (0, 1),
            0x80..0x4000 => (0x80, 2),
            _ => (0x8080, 3),
        };
        HeaderBytes { bytes: self.bytes | (spread | more) << (8 * self.len), len: self.len + len }
    }

    #[inline]
    pub(crate) fn put(self, out: &mut Vec<u8>) {
        let len = out.len() + self.len as usize;
        out.extend_from_slice(&self.bytes.to_le_bytes());
        out.truncate(len);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::first_seed;
    use crate::wire::reader::Reader;

    #[test]
    fn boundary_values_round_trip_with_the_predicted_length() {
        for shift in 0..63 {
            for value in [(1u64 << shift) - 1, 1 << shift, (1 << shift) + 1] {
                let mut bytes = Vec::new();
                put(&mut bytes, value);
                assert_eq!(bytes.len(), len(value));
                let mut reader = Reader::new(&bytes);
                assert_eq!(reader.varint(), Ok(value));
                assert!(reader.is_empty());
            }
        }
        assert_eq!(len((1 << 63) - 1), 9);
    }

    #[test]
    fn the_bytes_after_a_varint_do_not_matter() {
        let mut rng = fastrand::Rng::with_seed(first_seed());
        for _ in 0..20_000 {
            // Mostly continuation bytes, so that all lengths and all errors occur.
            let byte = |_| [0, 0x80, rng.u8(..), rng.u8(0x80..), rng.u8(0x80..)][rng.usize(..5)];
            let bytes: [u8; 10] = core::array::from_fn(byte);
            let len = bytes.iter().position(|byte| *byte < 0x80).map_or(10, |last| last + 1);
            let mut padded = Reader::new(&bytes);
            let alone = Reader::new(&bytes[..len]).varint();
            assert_eq!(padded.varint(), alone, "{bytes:x?}");
            if let Ok(value) = alone {
                let mut encoded = Vec::new();
                put(&mut encoded, value);
                assert_eq!((&encoded[..], padded.rest()), bytes.split_at(len));
            }
        }
    }

    #[test]
    fn the_length_prefix_is_correct_for_any_estimate() {
        for len in [0, 1, 127, 128, 20_000] {
            for expected in [0, 127, 128, 1 << 20] {
                let body = alloc::vec![7; len];
                let mut out = Vec::from([9]);
                put_prefixed(&mut out, expected, |out| out.extend_from_slice(&body));
                let mut reader = Reader::new(&out[1..]);
                assert_eq!((reader.slice(), out[0]), (Ok(&body[..]), 9));
                assert!(reader.is_empty());
            }
        }
    }

    #[test]
    fn head_encodes_like_put() {
        for first in [0, 1, 0x7f, 0x80, 0x3fff, 0x4000, (1 << 21) - 1] {
            for second in [0, 0x7f, 0x80, 0x3fff, 0x4000, (1 << 21) - 1] {
                let mut head = Vec::from([9]);
                let mut bytes = Vec::from([9]);
                HeaderBytes::default().varint(first).byte(7).varint(second).put(&mut head);
                put(&mut bytes, first);
                bytes.push(7);
                put(&mut bytes, second);
                assert_eq!(head, bytes);
            }
        }
    }

    #[test]
    fn max_body_len_is_exact() {
        assert_eq!(max_body_len(0), None);
        for space in 1..40_000 {
            let body = max_body_len(space).expect("an empty body fits into one byte");
            assert!(prefixed_len(body) <= space);
            assert!(prefixed_len(body + 1) > space, "{space}");
        }
    }

    #[test]
    fn overlong_truncated_and_too_large_varints_are_refused() {
        for bytes in [
            &[0x80, 0x00][..],
            &[0xff, 0x80, 0x00],
            &[0x80],
            &[],
            &[0xff; 9],
            &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01],
        ] {
            assert!(Reader::new(bytes).varint().is_err(), "{bytes:x?}");
        }
    }
}
