//! The storage of an iterator handle.

use std::ops::Range;

/// The items of an iterator, copied from the host when the iterator is created.
///
/// Rows refer to their ids, keys and values by ranges in one shared buffer. The buffer never moves
/// or changes once it is filled, so pointers into it stay valid until the iterator is freed.
pub(crate) struct Rows<R> {
    bytes: Vec<u8>,
    rows: Vec<R>,
    next: usize,
}

impl<R> Rows<R> {
    pub(crate) const fn new() -> Self {
        Rows { bytes: Vec::new(), rows: Vec::new(), next: 0 }
    }

    /// Appends `bytes` to the buffer, and returns their range for use in a row.
    pub(crate) fn copy(&mut self, bytes: &[u8]) -> Range<usize> {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(bytes);
        start..self.bytes.len()
    }

    pub(crate) fn push(&mut self, row: R) {
        self.rows.push(row);
    }

    /// Returns the next row and the buffer that its ranges refer to, or `None` at the end.
    pub(crate) fn next(&mut self) -> Option<(&R, &[u8])> {
        let row = self.rows.get(self.next)?;
        self.next += 1;
        Some((row, &self.bytes))
    }
}
