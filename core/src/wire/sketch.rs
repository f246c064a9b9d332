//! `Sketch := <Cell>+`: the encoding of a sketch, which sums the generations and versions of all
//! participants into a few cells. The module `crate::sketch` explains how sketches work.

use alloc::vec::Vec;

use super::reader::Reader;
use crate::error::Error;

/// The modulus of [`Cell::places`]: the largest prime below 2⁶¹.
pub(crate) const P: u64 = (1 << 61) - 1;

/// The modulus of [`Cell::checks`]: the largest prime below 2³².
pub(crate) const P_CHECK: u64 = (1 << 32) - 5;

/// The number of rows of a sketch with more than one cell.
pub(crate) const ROWS: usize = 4;

/// The valid row lengths, in cells. Each divides the maximum length, so a row of the maximum length
/// can be folded into any of them.
pub(crate) const ROW_LENGTHS: [usize; 18] =
    [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 768];

/// The length of the longest row.
pub(crate) const MAX_ROW: usize = ROW_LENGTHS[ROW_LENGTHS.len() - 1];

/// The number of cells of the largest sketch.
pub(crate) const MAX_CELLS: usize = ROWS * MAX_ROW;

/// The size of a cell, in bytes.
pub(crate) const CELL_LEN: usize = 8 + 8 + 4;

/// One cell of a sketch: three sums over the numbers (generations and versions) that hash to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cell {
    /// The sum of the numbers, modulo 2⁶⁴.
    pub sum: u64,
    /// The sum of each number times its *place*, modulo 2⁶¹ − 1. The place is a reversible encoding
    /// of the participant's short id.
    pub places: u64,
    /// The sum of each number times its *check*, modulo 2³² − 5. The check is a hash of the place,
    /// and verifies that the cell contains only one number.
    pub checks: u32,
}

impl Cell {
    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        let cell = Cell { sum: reader.u64()?, places: reader.u64()?, checks: reader.u32()? };
        if cell.places >= P || u64::from(cell.checks) >= P_CHECK {
            return Err(Error::Malformed("a sum in a sketch is not below its modulus"));
        }
        Ok(cell)
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.sum.to_be_bytes());
        out.extend_from_slice(&self.places.to_be_bytes());
        out.extend_from_slice(&self.checks.to_be_bytes());
    }
}

/// A decoded sketch, borrowed from its message: a single cell, or four rows of cells.
#[derive(Clone, Copy, Debug)]
pub struct Sketch<'a> {
    cells: Reader<'a>,
}

impl<'a> Sketch<'a> {
    pub(crate) fn decode(body: &'a [u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let sketch = Sketch { cells: reader };
        while !reader.is_empty() {
            Cell::read(&mut reader)?;
        }
        let size = sketch.size();
        if size == 1 || ROW_LENGTHS.iter().any(|row| size == ROWS * row) {
            return Ok(sketch);
        }
        Err(Error::Malformed("a sketch has an invalid number of cells"))
    }

    /// The cells, row by row.
    pub fn cells(&self) -> impl Iterator<Item = Cell> + use<'a> {
        let mut reader = self.cells;
        // The cells were checked when the section was decoded.
        core::iter::from_fn(move || Cell::read(&mut reader).ok())
    }

    /// The number of cells.
    pub const fn size(&self) -> usize {
        self.cells.rest().len() / CELL_LEN
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn body(cells: usize) -> Vec<u8> {
        let mut body = Vec::new();
        for at in 0..cells {
            let cell = Cell { sum: at as u64, places: 2 * at as u64, checks: 3 * at as u32 };
            cell.put(&mut body);
        }
        body
    }

    #[test]
    fn only_foldable_sizes_are_valid() {
        for cells in 0..200 {
            let body = body(cells);
            let is_size = [1, 4, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192].contains(&cells);
            let sketch = Sketch::decode(&body);
            assert_eq!(sketch.is_ok(), is_size, "{cells}");
            if let Ok(sketch) = sketch {
                assert_eq!((sketch.size(), sketch.cells().count()), (cells, cells));
            }
        }
        assert_eq!(Sketch::decode(&body(MAX_CELLS)).map(|sketch| sketch.size()), Ok(3072));
    }

    #[test]
    fn sums_must_be_below_their_modulus() {
        let refuses = |at: usize, bytes: &[u8]| {
            let mut body = body(1);
            body[at..at + bytes.len()].copy_from_slice(bytes);
            Sketch::decode(&body).is_err()
        };
        assert!(refuses(8, &P.to_be_bytes()));
        assert!(!refuses(8, &(P - 1).to_be_bytes()));
        assert!(refuses(16, &(P_CHECK as u32).to_be_bytes()));
        assert!(!refuses(16, &(P_CHECK as u32 - 1).to_be_bytes()));
    }
}
