//! The section by which two gossipers limit a round to a part of their states.
//!
//! ```text
//! part := (empty) | <0 (Byte)> <fingerprint (U64)> | <1 (Byte)> <first (U64)> <end (U64)>
//! ```

use alloc::vec::Vec;

use crate::wire::digest::Range;
use crate::wire::reader::Reader;
use crate::wire::short::{STEP, ShortId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// The whole state, as without the section. This only tells that the sender knows the section.
    All,
    /// The participants' maps. The number is equal at two hosts that have the same shared keys.
    Maps { fingerprint: u64 },
    /// Some of the shared keys.
    Keys(Slice),
}

/// The short ids from `first` up to `end`, which is excluded and greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slice {
    pub(crate) first: ShortId,
    pub(crate) end: ShortId,
}

impl Slice {
    /// All short ids but the highest, which only rounds of the whole state compare.
    pub(crate) const WIDEST: Slice = Slice { first: 0, end: !(STEP - 1) };

    pub(crate) const fn width(self) -> u64 {
        self.end - self.first
    }

    pub(crate) const fn range(self) -> Range {
        Range { first: self.first, last: self.end - 1 }
    }

    /// The start of the slice, about `width` wide.
    pub(crate) fn cut(self, width: u64) -> Slice {
        let width = (width & !(STEP - 1)).max(STEP).min(self.width());
        Slice { first: self.first, end: self.first + width }
    }
}

impl Part {
    /// The size of the section, in bytes.
    pub(super) const fn len(self) -> usize {
        match self {
            Part::All => 2,
            Part::Maps { .. } => 11,
            Part::Keys(_) => 19,
        }
    }

    pub(super) fn read(mut body: Reader<'_>) -> Option<Self> {
        match body.byte().ok() {
            None => Some(Part::All),
            Some(0) => Some(Part::Maps { fingerprint: body.u64().ok()? }),
            Some(1) => {
                let (first, end) = (body.u64().ok()?, body.u64().ok()?);
                (first < end).then_some(Part::Keys(Slice { first, end }))
            }
            Some(_) => None,
        }
    }

    pub(super) fn put(self, out: &mut Vec<u8>) {
        match self {
            Part::All => {}
            Part::Maps { fingerprint } => {
                out.push(0);
                out.extend(fingerprint.to_be_bytes());
            }
            Part::Keys(Slice { first, end }) => {
                out.push(1);
                out.extend([first, end].map(u64::to_be_bytes).as_flattened());
            }
        }
    }
}
