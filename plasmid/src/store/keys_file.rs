//! The format of the files in a data directory.
//!
//! ```text
//! File  := "plasmid shared keys\n" <format (U32) = 1> <Frame>*
//! Frame := <length (U32)> <CRC-32C of the length (U32)> <CRC-32C of the records (U32)> <records>
//! ```
//!
//! Numbers are little-endian. The records are those of `plasmid_core::persist::all_shared`. Each
//! frame is valid by itself, so damage costs only the frames that it touches.
//!
//! Two empty frames enclose the keys with which a file starts. So a copy that ends before the
//! second is known to be incomplete. A process that closes leaves a file that ends with the second.
//! The files of 0.1.2 and older have no empty frames.

use std::io::{self, Read};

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

/// Whether a file starts like one of 0.1.2 or older: with a valid header, but no empty frame.
pub(super) fn is_of_old_release(source: impl Read) -> bool {
    let current = [header(), frame(&[])].concat();
    let mut start = Vec::new();
    let is_read = source.take(current.len() as u64).read_to_end(&mut start).is_ok();
    is_read && start.starts_with(&header()) && start != current
}

/// Wraps records in a frame. They come from memory that is limited to far less than 4 GiB.
pub(super) fn frame(records: &[u8]) -> Vec<u8> {
    let len = (records.len() as u32).to_le_bytes();
    [&len, &checksum(&len), &checksum(records), records].concat()
}

fn checksum(bytes: &[u8]) -> [u8; 4] {
    crc32c(&[bytes]).to_le_bytes()
}

/// The minimum size of a read.
const READ_BYTES: usize = 64 << 10;

/// Finds the valid frames of a file, and holds only one at a time.
pub(super) struct Frames<R> {
    source: R,
    buffer: Vec<u8>,
    /// The offset in the file at which the buffer starts, and that of the next frame.
    start: usize,
    at: usize,
    /// The offset of the first damage so far. A last frame that is only incomplete is none: its
    /// writer is still at work, or was killed before its call returned.
    pub(super) damaged_at: Option<usize>,
}

impl<R: Read> Frames<R> {
    /// Reads the header. The inner error is that of a file of a later release.
    pub(super) fn new(source: R) -> io::Result<Result<Self, FileError>> {
        let mut frames = Frames { source, buffer: Vec::new(), start: 0, at: 0, damaged_at: None };
        let format = frames.peek(header().len())?.and_then(|header| header.strip_prefix(MAGIC));
        match format.and_then(|it| it.first_chunk()).map(|format| u32::from_le_bytes(*format)) {
            Some(FORMAT) => frames.at = header().len(),
            Some(format) if format > FORMAT => return Ok(Err(FileError::Newer { format })),
            _ => frames.damaged_at = Some(0),
        }
        Ok(Ok(frames))
    }

    /// Passes the records of each frame to `take`, which returns whether they are valid. Returns
    /// the offset up to which the file was read.
    pub(super) fn read(&mut self, mut take: impl FnMut(&[u8]) -> bool) -> io::Result<usize> {
        let mut empty_frames = 0;
        while let Some(&head) = self.peek(HEAD_LEN)?.and_then(<[u8]>::first_chunk::<HEAD_LEN>) {
            let len = [head[0], head[1], head[2], head[3]];
            let at = self.at;
            let is_head = checksum(&len) == head[4..8];
            let len = (u32::from_le_bytes(len) as usize).saturating_add(HEAD_LEN);
            let is_whole = self.damaged_at.is_none();
            let frame = if is_head { self.peek(len)? } else { None };
            match frame.map(|frame| &frame[HEAD_LEN..]) {
                Some(records) if checksum(records) == head[8..] => {
                    empty_frames += usize::from(records.is_empty());
                    if !take(records) {
                        self.damaged_at.get_or_insert(at + HEAD_LEN);
                    }
                    self.at += len;
                }
                None if is_head && is_whole => break,
                _ => {
                    self.damaged_at = self.damaged_at.or(Some(at));
                    self.at = at + 1;
                }
            }
        }
        if empty_frames == 1 || self.at == header().len() {
            self.damaged_at.get_or_insert(self.at);
        }
        Ok(self.at)
    }

    /// Returns the next `len` bytes, unless the file ends before.
    fn peek(&mut self, len: usize) -> io::Result<Option<&[u8]>> {
        if self.buffer.len() - (self.at - self.start) < len {
            self.buffer.drain(..self.at - self.start);
            self.start = self.at;
            let missing = (len - self.buffer.len()).max(READ_BYTES);
            self.source.by_ref().take(missing as u64).read_to_end(&mut self.buffer)?;
        }
        Ok(self.buffer[self.at - self.start..].get(..len))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORDS: [&[u8]; 3] = [b"first", b"the second", b"third"];

    fn file() -> Vec<u8> {
        [header()].into_iter().chain(RECORDS.map(frame)).collect::<Vec<_>>().concat()
    }

    #[derive(Debug, PartialEq)]
    struct Contents {
        records: Vec<&'static [u8]>,
        damaged_at: Option<usize>,
    }

    fn read(bytes: &[u8]) -> Result<Contents, FileError> {
        let mut frames = Frames::new(bytes).expect("memory")?;
        let mut records = Vec::new();
        let read = frames.read(|one| {
            records.push(&*one.to_vec().leak());
            true
        });
        read.expect("memory");
        Ok(Contents { records, damaged_at: frames.damaged_at })
    }

    #[test]
    fn frames_can_span_reads() {
        let all = [1, READ_BYTES - 40, 3 * READ_BYTES, 7].map(|len| vec![len as u8; len]);
        let bytes = [header(), all.iter().flat_map(|one| frame(one)).collect()].concat();
        assert_eq!(read(&bytes).expect("format 1").records, all);
    }

    #[test]
    fn the_bytes_of_format_1_stay_readable() {
        let bytes =
            b"plasmid shared keys\n\x01\0\0\0\x09\0\0\0\x99\x82\x66\x63\x83\x92\x06\xe3123456789";
        assert_eq!([header(), frame(b"123456789")].concat(), bytes);
        assert_eq!(read(bytes), Ok(Contents { records: vec![b"123456789"], damaged_at: None }));
    }

    #[test]
    fn an_incomplete_last_frame_is_no_damage_unless_it_is_the_first() {
        let bytes = file();
        let first_end = header().len() + frame(RECORDS[0]).len();
        for len in header().len()..bytes.len() {
            let contents = read(&bytes[..len]).expect("format 1");
            assert!(contents.records.len() < 3 && RECORDS.starts_with(&contents.records));
            assert_eq!(contents.damaged_at.is_some(), len < first_end, "{len}");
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
