//! Sketches: small summaries of a host's state, from which a peer computes the differences between
//! the two hosts. A sketch is a variant of an invertible Bloom lookup table.
//!
//! Each copy of a map contributes two *numbers*: its generation and its version. A sketch has four
//! rows of cells, and each number is added to one cell in every row. When two sketches are
//! subtracted, equal numbers cancel out, and only the differences remain. If there are clearly
//! fewer differences than cells, some cell probably contains just one, which can be decoded.
//! Removing it from its other cells isolates more differences, until all are found ([`peel`]).
//!
//! The size of a sketch therefore depends on the number of differences, not of participants. A
//! large sketch can be *folded* into a smaller one, by adding up the cells of a row whose indices
//! are equal modulo the new row length.

pub(crate) mod field;
pub(crate) mod peel;
pub(crate) mod salt;

use alloc::vec;
use alloc::vec::Vec;

use crate::sketch::salt::{NumberKind, Placement, Salt};
use crate::wire::short::ShortId;
use crate::wire::sketch::{Cell, MAX_CELLS, MAX_ROW, ROW_LENGTHS, ROWS};

/// The numbers that a copy adds to a sketch: its generation and its version. Both are 0 if the copy
/// adds nothing.
pub(crate) type Numbers = (u64, u64);

impl Cell {
    /// Returns a cell that contains only `value`.
    fn of(value: i64, placement: &Placement) -> Cell {
        Cell {
            sum: value as u64,
            places: field::mul(field::signed(value), placement.place),
            checks: field::check(value, placement.check),
        }
    }

    fn plus(&self, other: &Cell) -> Cell {
        Cell {
            sum: self.sum.wrapping_add(other.sum),
            places: field::add(self.places, other.places),
            checks: field::add_checks(self.checks, other.checks),
        }
    }

    fn minus(&self, other: &Cell) -> Cell {
        Cell {
            sum: self.sum.wrapping_sub(other.sum),
            places: field::sub(self.places, other.places),
            checks: field::sub_checks(self.checks, other.checks),
        }
    }
}

/// The row length of the second, smaller table in [`FullSketch`]. Most sketches are folded from
/// that table, which is a sixteenth of the work of folding the large one.
const SHORT_ROW: usize = 48;

/// A sketch of the maximum size over a host's copies, updated incrementally. The sketches in
/// messages are folded from it.
#[derive(Clone, Debug)]
pub(crate) struct FullSketch {
    pub(crate) salt: Salt,
    /// Four rows of `MAX_ROW` cells.
    long: Vec<Cell>,
    /// The same sketch, folded into four rows of `SHORT_ROW` cells.
    short: Vec<Cell>,
    /// The same sketch, folded into one cell.
    sum: Cell,
}

impl FullSketch {
    /// Creates an empty sketch.
    pub(crate) fn new(cluster: u64) -> Self {
        FullSketch {
            salt: Salt::new(cluster),
            long: vec![Cell::default(); MAX_CELLS],
            short: vec![Cell::default(); ROWS * SHORT_ROW],
            sum: Cell::default(),
        }
    }

    /// Updates the sketch after a copy's generation and version changed from `before` to `after`.
    pub(crate) fn change(&mut self, short: ShortId, before: Numbers, after: Numbers) {
        for (placement, value) in changes(&self.salt, short, before, after) {
            let cell = Cell::of(value, &placement);
            self.sum = self.sum.plus(&cell);
            for (cells, row) in [(&mut self.long, MAX_ROW), (&mut self.short, SHORT_ROW)] {
                for at in placement.cells(row) {
                    cells[at] = cells[at].plus(&cell);
                }
            }
        }
    }

    /// Returns the sketch folded to `size` cells, with the participant `short` added. This adds the
    /// host's own map, which `self` does not track.
    pub(crate) fn sketch(&self, size: usize, short: ShortId, numbers: Numbers) -> Vec<Cell> {
        let mut cells = self.fold(size);
        for (placement, value) in changes(&self.salt, short, (0, 0), numbers) {
            let cell = Cell::of(value, &placement);
            if size == 1 {
                cells[0] = cells[0].plus(&cell);
                continue;
            }
            for at in placement.cells(size / ROWS) {
                cells[at] = cells[at].plus(&cell);
            }
        }
        cells
    }

    fn fold(&self, size: usize) -> Vec<Cell> {
        if size == 1 {
            return vec![self.sum];
        }
        let row = size / ROWS;
        let (cells, long_row) = match SHORT_ROW.is_multiple_of(row) {
            true => (&self.short, SHORT_ROW),
            false => (&self.long, MAX_ROW),
        };
        fold(cells, long_row, row)
    }
}

/// Folds rows of `long_row` cells into rows of `row` cells.
fn fold(cells: &[Cell], long_row: usize, row: usize) -> Vec<Cell> {
    let mut folded = Vec::with_capacity(ROWS * row);
    for long in cells.chunks_exact(long_row) {
        let start = folded.len();
        folded.extend_from_slice(&long[..row]);
        for part in long[row..].chunks_exact(row) {
            for (cell, more) in folded[start..].iter_mut().zip(part) {
                *cell = cell.plus(more);
            }
        }
    }
    folded
}

/// Returns the placement and the amount of change for a copy's generation and for its version. An
/// unchanged number is omitted.
fn changes(
    salt: &Salt,
    short: ShortId,
    before: Numbers,
    after: Numbers,
) -> impl Iterator<Item = (Placement, i64)> {
    let generation = (NumberKind::Generation, after.0.wrapping_sub(before.0) as i64);
    let version = (NumberKind::Version, after.1.wrapping_sub(before.1) as i64);
    let changed = [generation, version].into_iter().filter(|(_, value)| *value != 0);
    changed.map(move |(number, value)| (salt.placement(short, number), value))
}

/// Subtracts `mine` from `theirs`, cell by cell. The sketches must have the same size.
pub(crate) fn difference(theirs: impl Iterator<Item = Cell>, mine: &[Cell]) -> Vec<Cell> {
    theirs.zip(mine).map(|(theirs, mine)| theirs.minus(mine)).collect()
}

/// Rounds `min_cells` up to a valid sketch size, capped at the maximum size.
pub(crate) fn round_up_size(min_cells: usize) -> usize {
    if min_cells <= 1 {
        return 1;
    }
    let row = ROW_LENGTHS.into_iter().find(|row| ROWS * row >= min_cells);
    row.map_or(MAX_CELLS, |row| ROWS * row)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_is_rounded_up_to_a_valid_one() {
        assert_eq!([0, 1, 2, 5, 13, 3072, 9999].map(round_up_size), [1, 1, 4, 8, 16, 3072, 3072]);
    }
}
