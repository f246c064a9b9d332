//! The format of a host's file: a header, and then frames.
//!
//! ```text
//! File   := <Header> <Frame>* <zeros>
//! Header := "plasmid state\n\0\0" <format (4)> <number (8)> <nonce (8)> <checksum (4)>
//! Frame  := F1 6C 6F 67 <len (4)> <at (8)> <synced (8)> <previous (4)> <checksum (4)> <payload>
//! ```
//!
//! The first frames contain a checkpoint of the host, terminated by an empty frame. They are synced
//! before the file replaces its predecessor, so a file that lacks any of them is damaged.
//!
//! Numbers are little-endian, and checksums are CRC-32C. The checksum of a frame covers the
//! checksum of the header, the frame without its own checksum, and the payload. So a frame of
//! another file is never valid. `at` is the position of the frame. `previous` is the checksum of
//! the frame before it, or of the header. So the frames form a chain without gaps.
//!
//! A crash can leave a torn write at the end of the file. That is harmless, because those changes
//! were never reported as durable. In contrast, a file that has lost durable bytes is damaged and
//! is refused. The field `synced` distinguishes the two cases: it is the durable length of the file
//! when the frame was written. The file is damaged if the `synced` of any later frame lies beyond
//! the start of the first invalid frame.
//!
//! A missing end cannot be detected in this way, so a host that closes leaves only a checkpoint.
//! The file of a killed host looks like an older backup if it loses its end. The host starts a new
//! generation when it finds that a peer has updates that the file lacks.
//!
//! A failed write is like a torn one, so the next frame simply takes its place. After a failed
//! sync, the kernel may have dropped bytes that it still shows to readers, and a second sync would
//! report success. Such a file is never appended to again. It can only be replaced.
//!
//! | Format | Records |
//! |---|---|
//! | 1 | Own keys, deadlines, the clock, and copies of other participants |
//! | 2 | Also shared keys, cards, and changes of the host's id |
//!
//! Both formats have the same header and frames, and every record of format 1 means the same in
//! format 2. So one reader serves both.
//!
//! A host replaces its file with a checkpoint whenever it opens it, and that checkpoint has the
//! current [`FORMAT`]. The old file stays in place until the new one is durable. So a crash or a
//! full disk during a migration leaves one of the two files, and each is complete.
//!
//! A change that a released version cannot read needs a new format, and a golden file in
//! `tests/vectors/states`.

use std::io;
use std::path::PathBuf;

use plasmid_core::internal::Warning;

use crate::error::{Error, FileError};
use crate::store::disk::{Disk, Whereabouts};
use crate::sys::crc32c;

const MAGIC: [u8; 16] = *b"plasmid state\n\0\0";

/// The format of new files. All formats from 1 to this one can be read.
const FORMAT: u32 = 2;

const HEADER_LEN: usize = 40;

/// The first bytes of a frame. None is zero, because unwritten parts of a file read as zeros.
const FRAME_MAGIC: [u8; 4] = *b"\xf1log";

const FRAME_HEADER_LEN: usize = 32;

/// Recovery tries each offset after the last valid frame. If the frames there claim this many times
/// the remaining bytes, the file is crafted, and checking them would take quadratic time.
const MAX_OVERLAP: usize = 16;

/// The file is extended with zeros in steps of this many bytes. Writes are a third faster if the
/// file system does not have to store a new length for each of them.
const GROWTH: u64 = 16 << 10;

/// A state file that is open for appending.
#[derive(Debug)]
pub(crate) struct File {
    disk: Box<dyn Disk>,
    /// The path, for error messages.
    path: Option<PathBuf>,
    /// The sequence number of the next file. Failed attempts count too, so that their stale frames
    /// are never valid in a later file.
    next_number: u64,
    /// Whether the disk writes to the current file, and everything before `tail.end` is intact.
    is_trusted: bool,
    tail: Tail,
}

/// Where and how the next frame of a file is written.
#[derive(Clone, Copy, Debug, Default)]
struct Tail {
    /// The checksum of the header.
    header: u32,
    /// The position at which the last frame ends.
    end: u64,
    /// The checksum of the last frame, or of the header if there is no frame yet.
    previous: u32,
    /// The file is durable up to this position.
    synced: u64,
    /// The position at which the zero padding after the last frame ends.
    allocated: u64,
}

/// A parsed state file.
#[derive(Debug)]
pub(crate) struct Contents<'a> {
    pub(crate) number: u64,
    /// The payloads of the frames.
    pub(crate) payloads: Vec<&'a [u8]>,
}

impl File {
    /// Writes a new file with the checkpoint in `payloads`, and replaces the disk's current file.
    pub(crate) fn create(
        disk: Box<dyn Disk>,
        path: Option<PathBuf>,
        number: u64,
        nonce: u64,
        payloads: impl Iterator<Item = Vec<u8>>,
    ) -> Result<Self, Error> {
        let mut file =
            File { disk, path, next_number: number, is_trusted: false, tail: Tail::default() };
        file.replace(nonce, payloads)?;
        Ok(file)
    }

    /// Replaces this file with a new one that contains the checkpoint in `payloads`.
    ///
    /// After an error, [`is_trusted`](File::is_trusted) tells whether the old file is still in use.
    pub(crate) fn replace(
        &mut self,
        nonce: u64,
        payloads: impl Iterator<Item = Vec<u8>>,
    ) -> Result<(), Error> {
        let tail = self.tail;
        let was_trusted = std::mem::replace(&mut self.is_trusted, false);
        if let Err(error) = self.write_new_file(nonce, payloads) {
            self.disk.discard();
            self.tail = tail;
            self.is_trusted = was_trusted && self.disk.resume();
            return Err(error);
        }
        // After an error from here on, a crash can leave either file. So neither takes changes.
        let replaced = self.disk.replace().inspect_err(|_| self.disk.discard());
        replaced.map_err(|error| self.io_error("replace", &error))?;
        let synced = self.disk.sync_place();
        synced.map_err(|error| self.io_error("sync the directory of", &error))?;
        self.is_trusted = true;
        Ok(())
    }

    /// Creates the next file, and writes and syncs its header and its checkpoint.
    fn write_new_file(
        &mut self,
        nonce: u64,
        payloads: impl Iterator<Item = Vec<u8>>,
    ) -> Result<(), Error> {
        let created = self.disk.create();
        created.map_err(|error| self.io_error("create", &error))?;
        let header = header(self.next_number, nonce);
        self.next_number = self.next_number.wrapping_add(1);
        let checksum = checksum(&[&header]);
        self.tail = Tail { header: checksum, previous: checksum, ..Tail::default() };
        self.write(&[&header[..], &checksum.to_le_bytes()].concat())?;
        // Buffer small frames to save system calls.
        let mut buffer = Vec::new();
        for payload in payloads {
            self.encode_frame(&payload, &mut buffer)?;
            if buffer.len() >= 1 << 20 {
                self.write(&buffer)?;
                buffer.clear();
            }
        }
        self.write(&buffer)?;
        // The empty frame can declare the checkpoint durable in advance, because the file becomes
        // visible only after the sync below.
        self.tail.synced = self.tail.end;
        buffer.clear();
        self.encode_frame(&[], &mut buffer)?;
        self.write(&buffer)?;
        self.sync()
    }

    /// Whether frames may be appended. If not, the file must be [replaced](File::replace) first.
    pub(crate) const fn is_trusted(&self) -> bool {
        self.is_trusted
    }

    /// Ends the trust in this file if another program has deleted, renamed or overwritten it.
    /// Returns a warning if its directory has moved.
    pub(crate) fn check_place(&mut self) -> Result<Option<Warning>, Error> {
        match self.disk.whereabouts().map_err(|error| self.io_error("write to", &error))? {
            Whereabouts::InPlace => {}
            Whereabouts::Lost => self.is_trusted = false,
            Whereabouts::Moved => {
                let path = self.path.clone().unwrap_or_default();
                return Ok(Some(Warning::MovedFile { path: path.display().to_string() }));
            }
        }
        Ok(None)
    }

    /// Appends one frame, without syncing. After an error, the next frame overwrites this one.
    pub(crate) fn append(&mut self, payload: &[u8]) -> Result<(), Error> {
        let tail = self.tail;
        let mut frame = Vec::with_capacity(FRAME_HEADER_LEN + payload.len());
        self.encode_frame(payload, &mut frame)?;
        self.write(&frame).and_then(|()| self.grow()).inspect_err(|_| {
            self.tail = tail;
            // A network file system can report the loss of earlier, unsynced bytes at a write.
            self.is_trusted &= self.is_synced();
        })
    }

    /// Makes all appended frames durable.
    pub(crate) fn sync(&mut self) -> Result<(), Error> {
        let synced = self.disk.sync().inspect_err(|_| self.is_trusted = false);
        synced.map_err(|error| self.io_error("sync", &error))?;
        self.tail.synced = self.tail.end;
        Ok(())
    }

    pub(crate) fn is_synced(&self) -> bool {
        self.tail.synced == self.tail.end
    }

    /// The size of the file, in bytes.
    pub(crate) fn len(&self) -> u64 {
        self.tail.allocated.max(self.tail.end)
    }

    /// Appends a frame to `buffer`, which the caller must write at `self.tail.end`.
    fn encode_frame(&mut self, payload: &[u8], buffer: &mut Vec<u8>) -> Result<(), Error> {
        let Ok(len) = u32::try_from(payload.len()) else {
            let error = io::Error::from(io::ErrorKind::FileTooLarge);
            return Err(self.io_error("write a change of over 4 GiB to", &error));
        };
        let at = self.tail.end + buffer.len() as u64;
        let mut head = [0; FRAME_HEADER_LEN - 4];
        head[..4].copy_from_slice(&FRAME_MAGIC);
        head[4..8].copy_from_slice(&len.to_le_bytes());
        head[8..16].copy_from_slice(&at.to_le_bytes());
        head[16..24].copy_from_slice(&self.tail.synced.to_le_bytes());
        head[24..].copy_from_slice(&self.tail.previous.to_le_bytes());
        let checksum = checksum(&[&self.tail.header.to_le_bytes(), &head, payload]);
        buffer.extend_from_slice(&head);
        buffer.extend_from_slice(&checksum.to_le_bytes());
        buffer.extend_from_slice(payload);
        self.tail.previous = checksum;
        Ok(())
    }

    /// Extends the zero padding if it is used up.
    fn grow(&mut self) -> Result<(), Error> {
        if self.tail.end > self.tail.allocated {
            let allocated = self.tail.end.next_multiple_of(GROWTH);
            let zeros = vec![0; usize::try_from(allocated - self.tail.end).unwrap_or(0)];
            let written = self.disk.write(self.tail.end, &zeros);
            written.map_err(|error| self.io_error("write to", &error))?;
            self.tail.allocated = allocated;
        }
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), Error> {
        let written = self.disk.write(self.tail.end, bytes);
        written.map_err(|error| self.io_error("write to", &error))?;
        self.tail.end += bytes.len() as u64;
        Ok(())
    }

    fn io_error(&self, doing: &'static str, error: &io::Error) -> Error {
        Error::file(self.path.as_deref(), FileError::of_state_file(doing, error))
    }
}

impl<'a> Contents<'a> {
    /// Parses and verifies a file. A torn write at its end is ignored.
    pub(crate) fn read(bytes: &'a [u8]) -> Result<Self, FileError> {
        if !bytes.starts_with(&MAGIC) {
            let is_torn = MAGIC.starts_with(bytes);
            return Err(if is_torn { FileError::Damaged { at: 0 } } else { FileError::NotAState });
        }
        let header = bytes.first_chunk::<HEADER_LEN>().ok_or(FileError::Damaged { at: 0 })?;
        let format = read_le(&header[..20], 16) as u32;
        if format > FORMAT {
            return Err(FileError::Newer { format });
        }
        let checksum = checksum(&[&header[..HEADER_LEN - 4]]);
        if checksum != read_le(header, HEADER_LEN - 4) as u32 || format == 0 {
            return Err(FileError::Damaged { at: 0 });
        }
        let mut at = HEADER_LEN;
        let mut previous = checksum;
        let mut has_checkpoint = false;
        let mut payloads = Vec::new();
        while let Some(frame) = Frame::at(bytes, at, checksum).filter(|f| f.previous == previous) {
            at += FRAME_HEADER_LEN + frame.payload.len();
            previous = frame.checksum;
            has_checkpoint |= frame.payload.is_empty();
            payloads.push(frame.payload);
        }
        let rest = at + 1..bytes.len();
        // Search the tail for a frame that proves that the invalid data was durable. After a power
        // failure, the tail can also contain stale frames of older files. Heavy overlap indicates a
        // crafted file, whose checksums would take quadratic time to verify.
        let later = rest.clone().filter_map(|at| Frame::parts(bytes, at));
        let len: usize = later.map(|(_, payload)| payload.len()).sum();
        let is_crafted = len / MAX_OVERLAP > rest.len();
        let mut later = rest.filter_map(|at| Frame::at(bytes, at, checksum));
        if !has_checkpoint || is_crafted || later.any(|frame| frame.synced > at as u64) {
            return Err(FileError::Damaged { at: at as u64 });
        }
        Ok(Contents { number: read_le(header, 20), payloads })
    }
}

/// Returns the format that the header of a file states, or 0 if the file is too short.
pub(crate) fn format_of(bytes: &[u8]) -> u32 {
    bytes.get(..20).map_or(0, |start| read_le(start, 16) as u32)
}

/// Returns the payloads of all frames of a damaged file whose checksums are correct.
pub(crate) fn intact_payloads(bytes: &[u8]) -> Vec<&[u8]> {
    let Some((header, _)) = bytes.split_first_chunk::<HEADER_LEN>() else { return Vec::new() };
    let search = |header: u32| {
        let mut payloads = Vec::new();
        let mut at = HEADER_LEN;
        // The number of bytes that may be checked in vain, so that the search takes linear time.
        let mut allowance = bytes.len().saturating_mul(MAX_OVERLAP);
        while at < bytes.len() && allowance > 0 {
            if let Some(frame) = Frame::at(bytes, at, header) {
                payloads.push(frame.payload);
                at += FRAME_HEADER_LEN + frame.payload.len();
            } else {
                let claimed = Frame::parts(bytes, at).map_or(0, |(_, payload)| payload.len());
                allowance = allowance.saturating_sub(claimed);
                at += 1;
            }
        }
        payloads
    };
    // The damage can be in the header or in its checksum. The first frame repeats the checksum.
    let stored = [HEADER_LEN - 4, HEADER_LEN + 24].map(|at| bytes.get(at..at + 4));
    let stored = stored.into_iter().flatten().map(|field| read_le(field, 0) as u32);
    let mut results = stored.chain([checksum(&[&header[..HEADER_LEN - 4]])]).map(search);
    results.find(|payloads| !payloads.is_empty()).unwrap_or_default()
}

/// A frame with a correct checksum.
struct Frame<'a> {
    synced: u64,
    previous: u32,
    checksum: u32,
    payload: &'a [u8],
}

impl<'a> Frame<'a> {
    /// Returns the header and the payload of the frame at `at`, without verifying its checksum.
    fn parts(bytes: &'a [u8], at: usize) -> Option<(&'a [u8; FRAME_HEADER_LEN], &'a [u8])> {
        let rest = bytes.get(at..).filter(|rest| rest.starts_with(&FRAME_MAGIC))?;
        let (head, rest) = rest.split_first_chunk::<FRAME_HEADER_LEN>()?;
        let payload = rest.get(..read_le(&head[..8], 4) as usize)?;
        (read_le(head, 8) == at as u64).then_some((head, payload))
    }

    /// Parses and verifies the frame at `at`. `header` is the checksum of the file's header.
    fn at(bytes: &'a [u8], at: usize, header: u32) -> Option<Self> {
        let (head, payload) = Frame::parts(bytes, at)?;
        let stored = read_le(head, 28) as u32;
        let found = checksum(&[&header.to_le_bytes(), &head[..FRAME_HEADER_LEN - 4], payload]);
        (found == stored).then(|| Frame {
            synced: read_le(head, 16),
            previous: read_le(&head[..28], 24) as u32,
            checksum: stored,
            payload,
        })
    }
}

fn header(number: u64, nonce: u64) -> [u8; HEADER_LEN - 4] {
    let mut header = [0; HEADER_LEN - 4];
    header[..16].copy_from_slice(&MAGIC);
    header[16..20].copy_from_slice(&FORMAT.to_le_bytes());
    header[20..28].copy_from_slice(&number.to_le_bytes());
    header[28..].copy_from_slice(&nonce.to_le_bytes());
    header
}

/// Reads a little-endian integer at offset `at`: eight bytes, or fewer if `bytes` ends earlier.
fn read_le(bytes: &[u8], at: usize) -> u64 {
    let bytes = bytes[at..].iter().take(8);
    bytes.rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

fn checksum(parts: &[&[u8]]) -> u32 {
    #[cfg(test)]
    CHECKED.set(CHECKED.get() + parts.iter().map(|part| part.len()).sum::<usize>());
    crc32c(parts)
}

#[cfg(test)]
thread_local! {
    /// The number of bytes that this thread has checksummed.
    static CHECKED: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

#[cfg(test)]
mod tests {
    //! Tests with files that are crafted to be slow to parse.

    use super::*;

    /// Builds a frame to append to the file `bytes`. Its header declares a payload of `len` bytes.
    fn frame(bytes: &[u8], previous: u32, len: usize, payload: &[u8]) -> Vec<u8> {
        let header = read_le(&bytes[..HEADER_LEN], HEADER_LEN - 4) as u32;
        let at = bytes.len() as u64;
        let synced = 0_u64;
        let mut frame = [&FRAME_MAGIC[..], &(len as u32).to_le_bytes(), &at.to_le_bytes()].concat();
        frame.extend_from_slice(&synced.to_le_bytes());
        frame.extend_from_slice(&previous.to_le_bytes());
        let checksum = checksum(&[&header.to_le_bytes(), &frame, payload]);
        [&frame[..], &checksum.to_le_bytes(), payload].concat()
    }

    /// Each frame claims to extend to the end of the file, so verifying all would be quadratic.
    #[test]
    fn parsing_a_crafted_file_takes_linear_time() {
        for frames in [100, 1_600] {
            let header = header(0, 1);
            let start = checksum(&[&header]);
            let mut file = [&header[..], &start.to_le_bytes()].concat();
            file.extend(frame(&file, start, 0, &[]));
            let end = file.len() as u64 + 1;
            assert!(Contents::read(&file).is_ok());
            file.push(0);
            for left in (0..frames).rev() {
                file.extend(frame(&file, 0, left * FRAME_HEADER_LEN, &[]));
            }
            CHECKED.set(0);
            let read = Contents::read(&file);
            assert!(matches!(read, Err(FileError::Damaged { at }) if at == end - 1));
            assert!(CHECKED.get() <= 2 * file.len(), "{} of {}", CHECKED.get(), file.len());
        }
    }
}
