//! Tells a state file that its last host has left from one that was restored or copied.
//!
//! Before each sync, the host writes a *note* into the lock file: a sample of the state file, and
//! the time. An older state file lacks that sample. If the lock file was restored with it, that has
//! another inode, or has changed since its note.
//!
//! The note needs no `fsync`. After a reboot, every file starts a new lineage.

use std::fs::{self, File, Metadata};
use std::io::Read as _;
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use plasmid_core::wire::short_id;

use crate::process::random;
use crate::sys::{files, wall_clock};

/// How much later than the time in its note a lock file can have changed, in milliseconds. Some
/// file systems round their times down to seconds.
const DELAY_MS: RangeInclusive<i64> = -2_000..=100;

/// The length of each part of a sample. It covers a file's number, or a frame's checksum.
const SAMPLE_LEN: usize = 32;

/// The number of the lineage, the time, and the offset and hash of two samples.
type Note = [[u8; 8]; 6];

/// The first bytes of a file, and those of its last write.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    parts: [[u8; SAMPLE_LEN]; 2],
    at: u64,
}

impl Sample {
    fn of(file: &[u8], at: u64) -> Option<Sample> {
        let last = file.get(usize::try_from(at).ok()?..)?;
        Some(Sample { parts: [*file.first_chunk()?, *last.first_chunk()?], at })
    }

    /// Padding does not count, because an older file has it too.
    pub(super) fn on_write(&mut self, at: u64, bytes: &[u8]) {
        if let Some(&start) = bytes.first_chunk().filter(|start| **start != [0; SAMPLE_LEN]) {
            *self = Sample { parts: [if at == 0 { start } else { self.parts[0] }, start], at };
        }
    }
}

/// The [lineage](crate::Disk::lineage) of one state file.
#[derive(Debug)]
pub(super) struct Lineage {
    pub(super) number: u64,
    /// A hash of the lock file's inode and of the boot. A disk image can run on many machines.
    place: u64,
}

impl Lineage {
    /// Continues the lineage of a state file with these `bytes`, or starts a new one. Also returns
    /// a sample of the file. Returns `None` if the lock file takes no notes.
    pub(super) fn of(bytes: &[u8], mut lock: &File, lock_path: &Path) -> Option<(Lineage, Sample)> {
        let (named, held) = (fs::symlink_metadata(lock_path).ok()?, lock.metadata().ok()?);
        // Through a link, a note could overwrite somebody else's file.
        let is_link = !named.is_file() || files::identity(&named) != files::identity(&held);
        if is_link || ![0, size_of::<Note>() as u64].contains(&held.len()) {
            return None;
        }
        let [device, inode] = files::origin(&held);
        let boot = short_id(device, files::boot_id().unwrap_or_default().as_bytes());
        let place = short_id(boot, &inode.to_le_bytes());

        let mut note = Note::default();
        let _ = lock.read_exact(note.as_flattened_mut());
        let [number, noted_ms, samples @ ..] = note.map(u64::from_le_bytes);
        let last = Lineage { number, place };
        let find = |it: &[u64]| Sample::of(bytes, it[0]).filter(|found| last.hash(found) == it[1]);
        let (lineage, sample) = match samples.chunks(2).find_map(find) {
            Some(sample) if is_untouched(&held, noted_ms) => (last, sample),
            _ => (Lineage { number: random().ok()?, place }, Sample::default()),
        };
        lineage.note(lock, [sample; 2]).then_some((lineage, sample))
    }

    /// Notes that the state file has one of these samples. They differ while a new file is about to
    /// replace the old one. Returns whether the note was written.
    pub(super) fn note(&self, lock: &File, [old, new]: [Sample; 2]) -> bool {
        let now_ms = wall_clock().as_millis() as u64;
        let words = [self.number, now_ms, old.at, self.hash(&old), new.at, self.hash(&new)];
        let note: Note = words.map(u64::to_le_bytes);
        files::write_all_at(lock, 0, note.as_flattened()).is_ok()
    }

    fn hash(&self, sample: &Sample) -> u64 {
        short_id(self.place, sample.parts.as_flattened())
    }
}

/// Whether the last change of a lock file was the write of its note. `cp -a` and `tar` set the time
/// of the last write back, and a plain `cp` sets it to the present.
fn is_untouched(lock: &Metadata, noted_ms: u64) -> bool {
    let changed = Duration::from_nanos(files::changed_ns(lock));
    let delay_ms = (changed.as_millis() as u64).wrapping_sub(noted_ms) as i64;
    DELAY_MS.contains(&delay_ms) && lock.modified().ok() == UNIX_EPOCH.checked_add(changed)
}
