//! Tells a state file that its last host has left from one that was restored or copied.
//!
//! The bytes of a backup look like those of the newest file. But a restore changes the inode or
//! its time of change. So the host keeps a *note* of both in the lock file. The note needs no
//! `fsync`: without a matching note, the next host only starts a new lineage.

use std::fs::{self, File, Metadata};
use std::io::Read as _;
use std::path::Path;
use std::time::Duration;

use plasmid_core::wire::cluster_hash;

use crate::process::random;
use crate::store::held_file::HeldFile;
use crate::sys::{Instant, files};

/// The shortest time between two notes. A note for each write would slow it by up to half.
const INTERVAL: Duration = Duration::from_millis(10);

/// The note of an open file also covers its changes for this long, in case the host is killed.
/// That is an interval, plus the coarseness of the file system's clock.
const LEAD_NS: u64 = 30_000_000;

/// The number of a lineage, and what its file looks like.
#[derive(Clone, Copy, Debug)]
struct Note {
    number: u64,
    /// A hash of the inode, and of the machine's boot. A disk image can run on many machines.
    identity: u64,
    changed_ns: u64,
    lead_ns: u64,
}

impl Note {
    fn read(mut lock: &File) -> Option<Note> {
        let mut words = [[0; 8]; 4];
        lock.read_exact(words.as_flattened_mut()).ok()?;
        let [number, identity, changed_ns, lead_ns] = words.map(u64::from_le_bytes);
        Some(Note { number, identity, changed_ns, lead_ns })
    }

    fn write(self, lock: &File) {
        let words = [self.number, self.identity, self.changed_ns, self.lead_ns];
        let _ = files::write_all_at(lock, 0, words.map(u64::to_le_bytes).as_flattened());
    }

    fn covers(self, found: Note) -> bool {
        let later_ns = found.changed_ns.checked_sub(self.changed_ns);
        self.identity == found.identity && later_ns.is_some_and(|it| it <= self.lead_ns)
    }
}

/// The [lineage](crate::Disk::lineage) of one state file.
#[derive(Debug)]
pub(super) struct Lineage {
    number: u64,
    boot: u64,
    noted_at: Option<Instant>,
}

impl Lineage {
    /// Continues the lineage of the file at `path`, or starts a new one. Returns `None` if the lock
    /// file is a link, because a note would then overwrite somebody else's file.
    pub(super) fn of(path: &Path, lock: &HeldFile, lock_path: &Path) -> Option<Lineage> {
        let (named, held) = (fs::symlink_metadata(lock_path).ok()?, lock.metadata().ok()?);
        if !named.is_file() || files::identity(&named) != files::identity(&held) {
            return None;
        }
        let boot = cluster_hash(files::boot_id().unwrap_or_default().as_bytes());
        let mut lineage = Lineage { number: random().ok()?, boot, noted_at: None };
        if let (Some(note), Ok(file)) = (Note::read(lock), fs::metadata(path))
            && note.covers(lineage.describe(&file, 0))
        {
            lineage.number = note.number;
        }
        Some(lineage)
    }

    pub(super) const fn number(&self) -> u64 {
        self.number
    }

    /// Call this after writes to the file.
    pub(super) fn on_written(&mut self, file: &File, lock: &HeldFile) {
        let now = Instant::now();
        if self.noted_at.is_none_or(|at| now.saturating_duration_since(at) >= INTERVAL) {
            self.noted_at = Some(now);
            self.note(file, lock, LEAD_NS);
        }
    }

    /// Notes the file exactly as it is. Call this when it is new, and before it is closed.
    pub(super) fn on_settled(&mut self, file: &File, lock: &HeldFile) {
        self.noted_at = None;
        self.note(file, lock, 0);
    }

    fn note(&self, file: &File, lock: &HeldFile, lead_ns: u64) {
        if lock.is_held()
            && let Ok(file) = file.metadata()
        {
            self.describe(&file, lead_ns).write(lock);
        }
    }

    fn describe(&self, file: &Metadata, lead_ns: u64) -> Note {
        let [first, second] = files::origin(file);
        let facts = [first, second, self.boot].map(u64::to_le_bytes);
        let identity = cluster_hash(facts.as_flattened());
        Note { number: self.number, identity, changed_ns: files::changed_ns(file), lead_ns }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_covers_only_its_own_file_and_only_for_its_lead() {
        let note = Note { number: 0, identity: 1, changed_ns: 100, lead_ns: 10 };
        let covers = |(identity, changed_ns)| note.covers(Note { identity, changed_ns, ..note });
        assert_eq!([(1, 100), (1, 110)].map(covers), [true; 2]);
        assert_eq!([(1, 99), (1, 111), (2, 100)].map(covers), [false; 3]);
    }
}
