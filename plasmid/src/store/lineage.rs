//! How the hosts of one state file pass on their [slot](crate::store::slot) of totals.
//!
//! A *lineage* is a series of hosts, each of which has found the state file as the one before has
//! left it. They have one random number, from which the core derives their slot. A relaxed host
//! that has crashed may have lost adds, so the core then derives another slot from that number.
//!
//! A host writes its [`Note`] into the lock file before each sync of the state file, and when it
//! closes. The note names the last write by a [`FileSample`], which an older state file lacks.

use std::io::{self, Read as _};

use crate::store::slot::{NOTE_LEN, Note, fingerprint};
use crate::sys::crc32c;
use crate::sys::file_system::{File, FileSystem};

/// The length of each part of a sample. That reaches the sequence number in the state file's
/// header, and the checksum in the header of a frame.
const SAMPLE_LEN: usize = 32;

/// A few bytes that tell a state file from its copies, and from its own earlier contents.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FileSample {
    fingerprint: u64,
    /// The first bytes of the file, and those of its last write, which began at the offset `at`.
    parts: [[u8; SAMPLE_LEN]; 2],
    at: u64,
}

impl FileSample {
    pub(super) fn new(file: &File) -> io::Result<FileSample> {
        Ok(FileSample { fingerprint: fingerprint(&**file)?, ..FileSample::default() })
    }

    /// Records a write. Padding with zeros does not count, because an older file has it too.
    pub(super) fn on_write(&mut self, at: u64, bytes: &[u8]) {
        if let Some(&start) = bytes.first_chunk()
            && start != [0; SAMPLE_LEN]
        {
            let first = if at == 0 { start } else { self.parts[0] };
            self.parts = [first, start];
            self.at = at;
        }
    }

    /// The sample of this file, if it has these `bytes` and its last write was at the offset `at`.
    fn read(self, bytes: &[u8], at: u64) -> Option<FileSample> {
        let last = bytes.get(usize::try_from(at).ok()?..)?;
        Some(FileSample { parts: [*bytes.first_chunk()?, *last.first_chunk()?], at, ..self })
    }

    /// Whether `file` starts as the sampled one. Each host begins its files with other bytes.
    pub(super) fn has_start_of(&self, file: &File) -> io::Result<bool> {
        has_part(file, 0, self.parts[0])
    }

    /// Whether `file` has the sampled writes, so that no other program has overwritten it.
    pub(super) fn fits(&self, file: &File) -> io::Result<bool> {
        Ok(self.has_start_of(file)? && has_part(file, self.at, self.parts[1])?)
    }

    fn checksum(&self) -> u32 {
        crc32c(&[&self.fingerprint.to_le_bytes(), self.parts.as_flattened()])
    }
}

fn has_part(file: &File, at: u64, part: [u8; SAMPLE_LEN]) -> io::Result<bool> {
    let mut found = [0; SAMPLE_LEN];
    match file.reader_at(at).read_exact(&mut found) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(false),
        result => result.map(|()| found == part),
    }
}

/// The lineage to which this host belongs.
#[derive(Debug)]
pub(super) struct Lineage(Note);

impl Lineage {
    /// Continues the lineage of a state file with these `bytes`, and completes its `sample`. Or
    /// starts a new lineage. Returns `None` if the lock file is unwritable or has other contents.
    pub(super) fn find(
        fs: &dyn FileSystem,
        lock: &File,
        bytes: &[u8],
        sample: &mut FileSample,
    ) -> Option<Lineage> {
        let mut predecessor = None;
        if let Some(note) = Note::read(&**lock) {
            let found = find_sample(&note, *sample, bytes);
            if note.may_continue(fs, &**lock, found.is_some()) {
                predecessor = Some(note);
                *sample = found?;
            }
        }
        Lineage::begin(fs, lock, predecessor, *sample)
    }

    /// Continues this lineage in a new lock file. Returns `None` as [`find`](Lineage::find) does.
    pub(super) fn move_to(
        self,
        fs: &dyn FileSystem,
        lock: &File,
        sample: FileSample,
    ) -> Option<Self> {
        Lineage::begin(fs, lock, Some(self.0), sample)
    }

    fn begin(
        fs: &dyn FileSystem,
        lock: &File,
        predecessor: Option<Note>,
        sample: FileSample,
    ) -> Option<Lineage> {
        if ![0, NOTE_LEN as u64].contains(&lock.stat().ok()?.len) {
            return None;
        }
        let lineage = Lineage(Note::begin(fs, &**lock, predecessor).ok()?);
        lineage.note([sample; 2]).write(fs, &**lock).ok()?;
        Some(lineage)
    }

    pub(super) const fn number(&self) -> u64 {
        self.0.slot
    }

    /// The note for a state file that has one of these samples. They differ while a new file is
    /// about to replace the old one.
    pub(super) fn note(&self, [old, new]: [FileSample; 2]) -> Note {
        let mut note = self.0;
        let checksums = u64::from(old.checksum()) << 32 | u64::from(new.checksum());
        note.last_write = [old.at, new.at, checksums];
        note
    }
}

/// Returns the one of the two samples in `note` that the `file` with these `bytes` has.
fn find_sample(note: &Note, file: FileSample, bytes: &[u8]) -> Option<FileSample> {
    let [old_at, new_at, checksums] = note.last_write;
    let find = |at, checksum| file.read(bytes, at).filter(|found| found.checksum() == checksum);
    find(old_at, (checksums >> 32) as u32).or(find(new_at, checksums as u32))
}
