//! Sketches: a few sums from which a peer finds out where two hosts differ.
//!
//! For each participant, a host holds two numbers: a generation and a version. A sketch has four
//! rows of cells, and each number is added to one cell in every row. So the difference of two
//! sketches is the sketch of the numbers that differ, and the cells that are not empty belong to
//! them. As long as there are fewer such numbers than cells, some of them are alone in a cell. The
//! cell then tells which number it is ([`peel`]). Removing it from its other cells leaves further
//! numbers alone, until all are found.
//!
//! A change therefore costs a few cells, however many participants there are, and a small sketch is
//! a large one folded.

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
    /// The cell of a single number.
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

/// The length of the short rows in [`Sums`]. Most messages are folded from them, which takes a
/// sixteenth of the work.
const SHORT_ROW: usize = 48;

/// The sums over all copies of a host, kept up to date with every change. All smaller sketches are
/// folded from them.
#[derive(Clone, Debug)]
pub(crate) struct FullSketch {
    pub(crate) salt: Salt,
    /// Four rows of the greatest length.
    long: Vec<Cell>,
    /// Four rows of the length `SHORT_ROW`.
    short: Vec<Cell>,
    /// Everything in one cell.
    total: Cell,
}

impl FullSketch {
    /// The sums of a host that holds nothing.
    pub(crate) fn new(cluster: u64) -> Self {
        FullSketch {
            salt: Salt::new(cluster),
            long: vec![Cell::default(); MAX_CELLS],
            short: vec![Cell::default(); ROWS * SHORT_ROW],
            total: Cell::default(),
        }
    }

    /// The numbers of a participant's copy have changed.
    pub(crate) fn change(&mut self, short: ShortId, before: Numbers, after: Numbers) {
        for (placement, value) in changes(&self.salt, short, before, after) {
            let cell = Cell::of(value, &placement);
            self.total = self.total.plus(&cell);
            for (cells, row) in [(&mut self.long, MAX_ROW), (&mut self.short, SHORT_ROW)] {
                for at in placement.cells(row) {
                    cells[at] = cells[at].plus(&cell);
                }
            }
        }
    }

    /// The sketch with `size` cells, with the numbers of one more participant added.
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
            return vec![self.total];
        }
        let row = size / ROWS;
        let (cells, long_row) = match SHORT_ROW.is_multiple_of(row) {
            true => (&self.short, SHORT_ROW),
            false => (&self.long, MAX_ROW),
        };
        let mut folded = Vec::with_capacity(size);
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
}

/// The places of the two numbers of a participant, and by how much each has changed. A number that
/// has not changed is left out.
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

/// The difference of two sketches of the same size, cell by cell.
pub(crate) fn difference(theirs: impl Iterator<Item = Cell>, mine: &[Cell]) -> Vec<Cell> {
    theirs.zip(mine).map(|(theirs, mine)| theirs.minus(mine)).collect()
}

/// The smallest size with at least `least` cells, or the largest size if no sketch has so many.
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
    use crate::wire::short::short_id;

    /// The sketch of that size, built cell by cell.
    fn direct(salt: &Salt, size: usize, copies: &[(ShortId, Numbers)]) -> Vec<Cell> {
        let mut cells = vec![Cell::default(); size];
        for (short, numbers) in copies {
            for (placement, value) in changes(salt, *short, (0, 0), *numbers) {
                let whole = if size == 1 { vec![0] } else { placement.cells(size / ROWS).to_vec() };
                let more = Cell::of(value, &placement);
                whole.iter().for_each(|at| cells[*at] = cells[*at].plus(&more));
            }
        }
        cells
    }

    #[test]
    fn folding_gives_the_same_as_building_directly() {
        let copies: Vec<(ShortId, Numbers)> =
            (0..500u64).map(|at| (short_id(3, &at.to_be_bytes()), (at << 40, at * at))).collect();
        let mut full = FullSketch::new(3);
        for (short, numbers) in &copies[1..] {
            full.change(*short, (0, 0), (1, 1));
            full.change(*short, (1, 1), *numbers);
        }
        let (own, numbers) = copies[0];
        for size in ROW_LENGTHS.map(|row| ROWS * row).into_iter().chain([1]) {
            let sketch = full.sketch(size, own, numbers);
            assert_eq!(sketch, direct(&full.salt, size, &copies), "{size}");
            let same = difference(sketch.iter().copied(), &sketch);
            assert!(same.iter().all(|cell| *cell == Cell::default()));
        }
    }

    #[test]
    fn a_size_is_rounded_up_to_a_possible_one() {
        assert_eq!([0, 1, 2, 5, 13, 3072, 9999].map(round_up_size), [1, 1, 4, 8, 16, 3072, 3072]);
    }
}
