//! `swept := <first (ShortId)> <next (ShortId)>`: the section in which the answer to a partial
//! digest says where the next digest should start. A *partial digest* lists the versions that a
//! host has in one range of short ids (64-bit hashes).

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::short::{STEP, ShortId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Swept {
    /// The start of the range of the digest that this message answers.
    pub(crate) first: ShortId,
    /// The answer has the shared keys from `first` up to this id, except those sent in pieces.
    pub(crate) next: ShortId,
}

impl Swept {
    /// The size of the section, in bytes.
    pub(super) const LEN: usize = 18;

    /// Whether a short id lies in the range, which can wrap around.
    pub(crate) const fn contains(&self, short: ShortId) -> bool {
        short.wrapping_sub(self.first) < self.next.wrapping_sub(self.first)
    }

    pub(super) fn read(mut body: Reader<'_>) -> Option<Self> {
        Some(Swept { first: body.u64().ok()?, next: body.u64().ok()? & !(STEP - 1) })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        out.extend([self.first, self.next].map(u64::to_be_bytes).as_flattened());
    }
}
