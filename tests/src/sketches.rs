//! A naive implementation of sketches, used as an oracle. It follows `core/PROTOCOL.md`, which
//! defines the terms *place* and *check*. It uses plain 128-bit modular arithmetic.

use std::hash::Hasher as _;

use plasmid_core::wire::Cell;
use siphasher::sip::SipHasher24;

/// The modulus of [`Cell::places`].
const P: i128 = (1 << 61) - 1;

/// The modulus of [`Cell::checks`].
const P_CHECK: i128 = (1 << 32) - 5;

/// The number of cells in the largest sketch.
pub const MAX_CELLS: usize = 3072;

/// A host's copy of one participant: its short id, generation and version.
pub type Copy = (u64, u64, u64);

/// The per-cluster hash parameters that map generations and versions to cells.
pub struct Salt {
    factor: i128,
    offset: i128,
    mix: u64,
}

impl Salt {
    /// Derives the salt from the hash of a cluster's name.
    pub fn new(cluster: u64) -> Salt {
        let derive = |name: &[u8]| {
            let mut hasher = SipHasher24::new_with_keys(cluster, 1);
            hasher.write(name);
            hasher.finish()
        };
        let factor = i128::from(derive(b"factor")) % (P - 1) + 1;
        Salt { factor, offset: i128::from(derive(b"offset")) % P, mix: derive(b"mix") }
    }

    fn place(&self, short: u64, is_generation: bool) -> i128 {
        let element = i128::from(short >> 3 | u64::from(is_generation));
        (self.factor * element + self.offset) % P
    }

    /// Returns the check value of `place`, and the indexes of its cells in a sketch of `size`
    /// cells.
    fn check_and_cells(&self, place: i128, size: usize) -> (i128, Vec<usize>) {
        let hash = mixed(place as u64 ^ self.mix);
        let check = i128::from(mixed(hash ^ self.mix)) % (P_CHECK - 1) + 1;
        let row = size / 4;
        let parts = [48, 32, 16, 0].map(|shift| (hash >> shift) as usize & 0xffff);
        let cells = parts.into_iter().enumerate().map(|(nth, part)| nth * row + part % row);
        (check, if size == 1 { vec![0] } else { cells.collect() })
    }

    /// Returns the indexes of the cells that contain a participant's generation or version.
    pub fn cells_of(&self, short: u64, is_generation: bool, size: usize) -> Vec<usize> {
        self.check_and_cells(self.place(short, is_generation), size).1
    }

    fn add(&self, cells: &mut [Cell], place: i128, value: i128) {
        let (check, own) = self.check_and_cells(place, cells.len());
        for at in own {
            let Cell { sum, places, checks } = &mut cells[at];
            *sum = sum.wrapping_add(value as u64);
            *places = (i128::from(*places) + value * place % P).rem_euclid(P) as u64;
            *checks = (i128::from(*checks) + value * check % P_CHECK).rem_euclid(P_CHECK) as u32;
        }
    }

    /// Builds a sketch of `copies` with `size` cells. A copy at version 0 adds nothing.
    pub fn cells(&self, size: usize, copies: &[Copy]) -> Vec<Cell> {
        let mut cells = vec![Cell::default(); size];
        for (short, generation, version) in copies.iter().filter(|copy| copy.2 > 0) {
            self.add(&mut cells, self.place(*short, true), i128::from(*generation));
            self.add(&mut cells, self.place(*short, false), i128::from(*version));
        }
        cells
    }
}

/// The finalizer of SplitMix64.
fn mixed(mut value: u64) -> u64 {
    value = (value ^ value >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    value = (value ^ value >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ value >> 31
}

fn minus(a: &Cell, b: &Cell) -> Cell {
    let places = i128::from(a.places) - i128::from(b.places);
    let checks = i128::from(a.checks) - i128::from(b.checks);
    Cell {
        sum: a.sum.wrapping_sub(b.sum),
        places: places.rem_euclid(P) as u64,
        checks: checks.rem_euclid(P_CHECK) as u32,
    }
}

/// Shrinks a sketch to `size` cells by adding cells together.
pub fn fold(cells: &[Cell], size: usize) -> Vec<Cell> {
    let (long, row) = (cells.len() / 4, size / 4);
    let mut folded = vec![Cell::default(); size];
    // A single cell is the sum of one row.
    let is_counted = |at: &usize| size > 1 || *at < long;
    for (at, cell) in cells.iter().enumerate().filter(|(at, _)| is_counted(at)) {
        let into = if size == 1 { 0 } else { at / long * row + at % long % row };
        let negative = minus(&Cell::default(), cell);
        folded[into] = minus(&folded[into], &negative);
    }
    folded
}
