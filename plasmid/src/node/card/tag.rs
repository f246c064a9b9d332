//! Tags: the short names for members in the membership text that a node publishes. A member starts
//! a new *generation* when it replaces its map, and a new *incarnation* to refute its failure.

use plasmid_core::wire::short_id;

/// The length of an encoded tag, in characters. A character holds six bits.
pub(super) const TAG_LEN: usize = 7;
pub(crate) const TAG_BITS: u32 = 6 * TAG_LEN as u32;

/// A hash of 42 bits, which stands for one generation of a member, or for one incarnation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Tag(pub(crate) u64);

impl Tag {
    pub(crate) fn of(id: &[u8], generation: u64) -> Self {
        Tag(short_id(generation, id) >> (64 - 6 * TAG_LEN))
    }

    /// The tag of this member's incarnation with the given number.
    pub(crate) fn in_incarnation(self, number: u64) -> Self {
        Tag::of(&number.to_be_bytes(), self.0)
    }

    pub(super) fn encode(self) -> impl Iterator<Item = char> {
        (0..TAG_LEN).rev().map(move |at| char::from(b'0' + (self.0 >> (6 * at) & 63) as u8))
    }

    /// Reads tags that follow each other without a gap. Skips invalid ones.
    pub(super) fn parse_all(text: &str) -> impl Iterator<Item = Tag> {
        text.as_bytes().chunks_exact(TAG_LEN).filter_map(|digits| {
            let add = |tag: u64, digit: &u8| {
                let bits = digit.checked_sub(b'0').filter(|bits| *bits < 64)?;
                Some(tag << 6 | u64::from(bits))
            };
            digits.iter().try_fold(0, add).map(Tag)
        })
    }
}
