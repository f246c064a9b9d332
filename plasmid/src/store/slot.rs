//! Decides whether a process may continue the slot of totals that an earlier process has had.
//!
//! A total is the sum of one *share* for each *slot*. One process at a time writes the shares of a
//! slot, so a restarted process can continue them. It may do so only if its files have all adds of
//! that slot. Otherwise its shares would replace newer ones that only peers have. A new slot is
//! always safe, but costs one more share in each total that it adds to.
//!
//! A process keeps a [`Note`] with its slot and its last write in a small *note file*. The first
//! kind of storage that it has gives its slot (the core's `Totals::continued_slot`):
//!
//! | Storage | Note file | Code |
//! |---|---|---|
//! | a synced state file | its lock file | `lineage.rs` |
//! | a data directory | `*.slot` | `data_dir/slot_file.rs` |
//! | the other nodes of its machine | none: the port names the slot | the node's `membership.rs` |
//! | a relaxed state file | its lock file | `lineage.rs` |
//!
//! With a note, [`Note::may_continue`] decides. A process takes a new slot at any of these signs:
//!
//! | Sign | What may have happened |
//! |---|---|
//! | There is no note. | A failed save, a damaged data directory, or files of 0.1.2 or older |
//! | The note names another note file, boot or machine. | A copy, a clone, or any reboot of Linux |
//! | The note file's mtime is not the time in the note. | A plain `cp` |
//! | The data lacks the last write that the note names. | Only the data was restored. |
//! | The note file is neither *untouched* nor *final*. | `cp -a`, `tar`, `rsync -a` or `restic` |
//!
//! *Untouched* means that writing the note was the file's last change (its ctime equals its mtime),
//! in this boot. Only Linux tells its boot, so only there does a slot outlive a killed process.
//!
//! *Final* means that the process has closed its host, and that the file system can tell a file
//! from an earlier one with its inode. Each process creates a new `*.slot` or state file, and its
//! note names that file. So no backup of a final note fits the files of a later process, and a
//! `chown` or `chmod` is no sign. After a kill, nothing tells these from a restore in place.
//!
//! A rollback of a whole volume can leave no sign.

use std::io::{self, Read as _};
use std::ops::RangeInclusive;

use plasmid_core::wire::short_id;

use crate::sys::file_system::{FileSystem, OpenFile};

/// The allowed values of a note file's mtime minus the time in its note, in milliseconds. Some file
/// systems round their times down to seconds.
const DELAY_MS: RangeInclusive<i64> = -2_000..=100;

/// A note has six numbers. 0.1.5 leaves a lock file of any other length alone.
pub(super) const NOTE_LEN: usize = 48;

/// Names the last write of a process. A data directory stores the short id of the shared key with
/// its last add or clear, its version and 0. A state file stores two offsets, and the checksums of
/// the bytes there.
pub(super) type LastWrite = [u64; 3];

#[derive(Clone, Copy, Debug)]
pub(super) struct Note {
    /// A random number, which names the slot.
    pub(super) slot: u64,
    pub(super) last_write: LastWrite,
    /// Whether the process will write no more, so that `last_write` is its very last.
    pub(super) is_closed: bool,
    written_ms: u64,
    /// The result of [`origin`] for the file of the note.
    origin: u64,
}

impl Note {
    pub(super) fn read(file: &(dyn OpenFile + 'static)) -> Option<Note> {
        let mut words = [[0; 8]; NOTE_LEN / 8];
        file.reader().read_exact(words.as_flattened_mut()).ok()?;
        let [slot, written_ms, origin, last_write @ ..] = words.map(u64::from_le_bytes);
        Some(Note { slot, last_write, is_closed: origin & 1 == 1, written_ms, origin: origin >> 1 })
    }

    /// Whether this process may continue the slot of this note, which it has read from `file`.
    /// `has_last_write` tells whether the stored data has the write that the note names.
    pub(super) fn may_continue(
        &self,
        fs: &dyn FileSystem,
        file: &dyn OpenFile,
        has_last_write: bool,
    ) -> bool {
        let Ok(found) = file.stat() else { return false };
        if origin(fs, file).ok() != Some(self.origin) {
            return false;
        }
        let delay_ms = (found.modified.as_millis() as u64).wrapping_sub(self.written_ms) as i64;
        if !DELAY_MS.contains(&delay_ms) || !has_last_write {
            return false;
        }
        let is_untouched = found.changed == Some(found.modified) && fs.boot_id().is_some();
        let is_final = self.is_closed && file.birth().is_some();
        is_untouched || is_final
    }

    /// Returns the first note of this process for `file`. It continues the slot of a `predecessor`,
    /// or takes a new one.
    pub(super) fn begin(
        fs: &dyn FileSystem,
        file: &dyn OpenFile,
        predecessor: Option<Note>,
    ) -> io::Result<Note> {
        let (slot, last_write) = match predecessor {
            Some(note) => (note.slot, note.last_write),
            None => (fs.random()?, LastWrite::default()),
        };
        Ok(Note { slot, last_write, is_closed: false, written_ms: 0, origin: origin(fs, file)? })
    }

    /// Writes the note with the present time. It needs no sync: a note that a power cut brings
    /// back fails [`may_continue`](Note::may_continue).
    pub(super) fn write(&self, fs: &dyn FileSystem, file: &dyn OpenFile) -> io::Result<()> {
        let now_ms = fs.now().as_millis() as u64;
        let [a, b, c] = self.last_write;
        let words = [self.slot, now_ms, self.origin << 1 | u64::from(self.is_closed), a, b, c];
        let written = file.write_at(0, words.map(u64::to_le_bytes).as_flattened());
        // The former note must not stay: it names an earlier write, which a backup can have too.
        written.inspect_err(|_| Note::erase(file))
    }

    /// Keeps later processes from continuing the slot, until the next note.
    pub(super) fn erase(file: &dyn OpenFile) {
        let _ = file.set_len(0);
    }
}

/// A number in which a file differs from its copies.
pub(super) fn fingerprint(file: &dyn OpenFile) -> io::Result<u64> {
    let [volume, number] = file.stat()?.identity;
    let words = [number, file.birth().unwrap_or(0)];
    Ok(short_id(volume, words.map(u64::to_le_bytes).as_flattened()))
}

/// A hash of a file and of the boot, in 63 bits. A disk image can run on many machines, so the
/// machine's name stands in for a boot that is unknown.
fn origin(fs: &dyn FileSystem, file: &dyn OpenFile) -> io::Result<u64> {
    let machine = fs.boot_id().map_or_else(|| fs.host_name(), Into::into);
    Ok(short_id(fingerprint(file)?, machine.as_encoded_bytes()) >> 1)
}
