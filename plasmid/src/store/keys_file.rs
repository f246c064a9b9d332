//! The format of the files in a data directory.
//!
//! ```text
//! File  := "plasmid shared keys\n" <format (U32) = 1> <Frame>*
//! Frame := <length (U32)> <CRC-32C of the length (U32)> <CRC-32C of the records (U32)> <records>
//! ```
//!
//! Numbers are little-endian. The records are those of `plasmid_core::persist::all_shared`. Each
//! frame is valid by itself, so damage costs only the frames that it touches.

use crate::error::FileError;
use crate::sys::crc32c;

const MAGIC: &[u8] = b"plasmid shared keys\n";
pub(super) const FORMAT: u32 = 1;

/// The size of the three numbers of a frame.
const HEAD_LEN: usize = 12;

/// The bytes at the start of a file.
pub(super) fn header() -> Vec<u8> {
    [MAGIC, &FORMAT.to_le_bytes()].concat()
}

/// Whether `bytes` start like a file of a data directory.
pub(super) fn is_keys_file(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC)
}

/// Wraps records in a frame. They come from memory that is limited to far less than 4 GiB.
pub(super) fn frame(records: &[u8]) -> Vec<u8> {
    let len = (records.len() as u32).to_le_bytes();
    [&len, &checksum(&len), &checksum(records), records].concat()
}

fn checksum(bytes: &[u8]) -> [u8; 4] {
    crc32c(&[bytes]).to_le_bytes()
}

/// The readable part of a file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Contents<'a> {
    pub(super) records: Vec<&'a [u8]>,
    /// The offset of the first damage. A last frame that is only incomplete is none: its writer is
    /// still at work, or was killed before its call returned.
    pub(super) damaged_at: Option<usize>,
}

/// Finds all valid frames.
pub(super) fn read(bytes: &[u8]) -> Result<Contents<'_>, FileError> {
    let mut contents = Contents::default();
    let format = bytes.strip_prefix(MAGIC).and_then(|rest| rest.first_chunk());
    let mut at = match format.map(|format| u32::from_le_bytes(*format)) {
        Some(FORMAT) => header().len(),
        Some(format) if format > FORMAT => return Err(FileError::Newer { format }),
        _ => *contents.damaged_at.insert(0),
    };
    while let Some((head, rest)) = bytes[at..].split_first_chunk::<HEAD_LEN>() {
        let len = [head[0], head[1], head[2], head[3]];
        let is_head = checksum(&len) == head[4..8];
        match rest.get(..u32::from_le_bytes(len) as usize) {
            Some(records) if is_head && checksum(records) == head[8..] => {
                contents.records.push(records);
                at += HEAD_LEN + records.len();
            }
            None if is_head && contents.damaged_at.is_none() => break,
            _ => {
                contents.damaged_at.get_or_insert(at);
                at += 1;
            }
        }
    }
    Ok(contents)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORDS: [&[u8]; 3] = [b"first", b"the second", b"third"];

    fn file() -> Vec<u8> {
        [header()].into_iter().chain(RECORDS.map(frame)).collect::<Vec<_>>().concat()
    }

    #[test]
    fn the_bytes_of_format_1_stay_readable() {
        let bytes =
            b"plasmid shared keys\n\x01\0\0\0\x09\0\0\0\x99\x82\x66\x63\x83\x92\x06\xe3123456789";
        assert_eq!([header(), frame(b"123456789")].concat(), bytes);
        assert_eq!(read(bytes), Ok(Contents { records: vec![b"123456789"], damaged_at: None }));
    }

    #[test]
    fn an_incomplete_last_frame_is_no_damage() {
        let bytes = file();
        for len in header().len()..bytes.len() {
            let contents = read(&bytes[..len]).expect("format 1");
            assert!(contents.records.len() < 3 && RECORDS.starts_with(&contents.records));
            assert_eq!(contents.damaged_at, None, "{len}");
        }
    }

    #[test]
    fn a_wrong_byte_is_reported_and_costs_at_most_one_frame() {
        for at in 0..file().len() {
            let mut bytes = file();
            bytes[at] ^= 0x10;
            match read(&bytes) {
                Ok(Contents { records, damaged_at }) => {
                    assert!(records.len() >= 2 && records.iter().all(|one| RECORDS.contains(one)));
                    assert!(damaged_at.is_some_and(|start| start <= at), "{at}");
                }
                Err(error) => assert!(matches!(error, FileError::Newer { .. }), "{at}"),
            }
        }
    }
}
