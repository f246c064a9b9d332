//! The message section in which a node tells a new node which members have failed or are suspected.
//! This crate only encodes and decodes the section.
//!
//! ```text
//! doubts := (<life (Varint)> <left (Varint)>)+
//! ```

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::varint;

/// The maximum number of lines. This many fit into a stream message that carries no updates.
const MAX_LINES: usize = 12_000;

/// The highest Varint.
const MAX_NUMBER: u64 = u64::MAX >> 1;

/// A number that identifies one run of a member, and the milliseconds until it counts as failed.
pub(crate) type Line = (u64, u64);

pub(super) fn put(lines: &[Line], out: &mut Vec<u8>) {
    for (life, left) in lines.iter().take(MAX_LINES) {
        varint::put(out, MAX_NUMBER.min(*life));
        varint::put(out, MAX_NUMBER.min(*left));
    }
}

/// Decodes the section. Ignores an invalid line and all later ones.
pub(super) fn read(mut reader: Reader<'_>) -> Option<Vec<Line>> {
    let lines = core::iter::from_fn(|| reader.varint().ok().zip(reader.varint().ok()));
    let lines = Vec::from_iter(lines.take(MAX_LINES));
    if lines.is_empty() { None } else { Some(lines) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::bounds::MAX_STREAM_MESSAGE;

    #[test]
    fn the_lines_arrive_up_to_their_limit() {
        let lines = Vec::from_iter((0..20_000).map(|n| (MAX_NUMBER - n, MAX_NUMBER)));
        let mut body = Vec::new();
        put(&lines, &mut body);
        assert!(body.len() < MAX_STREAM_MESSAGE - 2000);
        assert_eq!(read(Reader::new(&body)).as_deref(), Some(&lines[..MAX_LINES]));
    }
}
