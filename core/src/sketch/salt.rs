//! The hash functions that map a participant's generation or version to its cells in a sketch. A
//! *sketch* sums these numbers into four rows of cells, like an invertible Bloom lookup table.
//!
//! They are derived from the cluster hash, so all hosts of a cluster use the same ones. They are
//! not secret: anyone who can read one message can compute them.

use crate::sketch::field;
use crate::wire::short::{ShortId, keyed_hash};
use crate::wire::sketch::{MAX_ROW, P, P_CHECK, ROWS};

/// The two numbers that a participant contributes to a sketch. They are placed independently, so
/// decoding yields a separate signed difference for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NumberKind {
    Version,
    Generation,
}

/// The per-cluster parameters of the sketch's hash functions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Salt {
    factor: u64,
    /// The multiplicative inverse of `factor` mod `P`.
    inverse: u64,
    offset: u64,
    mix: u64,
}

/// The hash values of one number (a generation or a version) in a sketch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placement {
    /// A reversible encoding of the short id and the [`NumberKind`].
    pub(crate) place: u64,
    /// A hash of `place`, used to verify that a cell contains only this number.
    pub(crate) check: u32,
    /// The number's column in each row of a sketch of the maximum size.
    cells: [u16; ROWS],
}

impl Placement {
    /// Returns the indices of the number's four cells in a sketch with `row` cells per row.
    pub(crate) fn cells(&self, row: usize) -> [usize; ROWS] {
        core::array::from_fn(|nth| nth * row + self.cells[nth] as usize % row)
    }
}

impl Salt {
    pub(crate) fn new(cluster: u64) -> Self {
        // The second half of the SipHash key is 1 here and 0 for short ids, so the hashes differ.
        let derive = |name: &[u8]| keyed_hash(cluster, 1, name);
        let factor = derive(b"factor") % (P - 1) + 1;
        let inverse =
            field::inverse(factor).expect("the factor is nonzero and the modulus is prime");
        Salt { factor, inverse, offset: derive(b"offset") % P, mix: derive(b"mix") }
    }

    /// Returns the placement of a participant's generation or version.
    ///
    /// The place is an affine function of the short id, so [`owner`](Salt::owner) can invert it.
    /// The check and the cells are nonlinear, so a sum of several numbers is not mistaken for a
    /// single one.
    pub(crate) fn placement(&self, short: ShortId, number: NumberKind) -> Placement {
        // The four low bits of a short id are zero. Drop three, and store the kind in the fourth.
        let element = short >> 3 | number as u64;
        self.at(field::add(field::mul(self.factor, field::reduce(element)), self.offset))
    }

    /// Derives the check and the cells from `place`, which must be below 2⁶¹ − 1.
    pub(crate) fn at(&self, place: u64) -> Placement {
        let cells = mixed(place ^ self.mix);
        let check = mixed(cells ^ self.mix);
        Placement {
            place,
            check: (check % (P_CHECK - 1) + 1) as u32,
            cells: [48, 32, 16, 0].map(|shift| (cells >> shift) as u16 % MAX_ROW as u16),
        }
    }

    /// Recovers the short id and the kind of number from `place`.
    pub(crate) fn owner(&self, place: u64) -> (ShortId, NumberKind) {
        let element = field::mul(field::sub(place, self.offset), self.inverse);
        let number = if element & 1 == 0 { NumberKind::Version } else { NumberKind::Generation };
        ((element & !1) << 3, number)
    }
}

/// The finalizer of SplitMix64 (Steele, Lea, Flood 2014). Every bit of the result depends on every
/// bit of the value.
const fn mixed(mut value: u64) -> u64 {
    value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}
