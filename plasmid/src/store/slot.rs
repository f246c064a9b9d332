//! Decides whether a process may continue the slot of totals that an earlier process has had.
//!
//! It may do so only if its files have all adds of that slot. Otherwise its shares would replace
//! newer ones that only peers have. A new slot is always safe, but costs a share in each total.
//!
//! The process of a slot keeps a *note* in a small file: the lock file of its state file, or a file
//! `*.slot` of its data directory. The next process takes a new slot at any of these signs:
//!
//! | Sign | What may have happened |
//! |---|---|
//! | There is no note. | The process has failed to save, or was of an earlier release. |
//! | The note names another file, boot or machine. | A copy, a clone, or a power cut |
//! | The file was modified at another time than its note says. | A plain `cp` |
//! | The data lacks the last write that the note names. | Only the data was restored. |
//! | The file is neither *untouched* nor *final*. | `cp -a`, `tar`, `rsync -a` or `restic` |
//!
//! A file is untouched if the note was its last change, in this boot. Only Linux can tell that.
//!
//! A file is final if its process has closed, and the file system tells it from all files before
//! and after it. Each process creates a new slot file or state file, and its note names that file.
//! So no backup of a final note fits the files of a later process. A change of the owner or the
//! mode is no sign then. After a kill, nothing tells such a change from a restore in place.

use std::io::{self, Read as _};
use std::ops::RangeInclusive;

use plasmid_core::wire::short_id;

use crate::sys::file_system::{FileSystem, OpenFile};

/// How much later than the time in its note a file can have been modified, in milliseconds. Some
/// file systems round their times down to seconds.
const DELAY_MS: RangeInclusive<i64> = -2_000..=100;

/// A note has six numbers. Earlier releases leave a lock file of any other length alone.
pub(super) const NOTE_LEN: usize = 48;

/// Names the last write of a process. Each kind of storage has its own way to do so.
pub(super) type LastWrite = [u64; 3];

#[derive(Clone, Copy, Debug)]
pub(super) struct Note {
    /// A random number, which names the slot.
    pub(super) slot: u64,
    pub(super) last_write: LastWrite,
    /// Whether the process has ended, with all its writes on the disk.
    pub(super) is_closed: bool,
    written_ms: u64,
    /// The result of [`origin`] for the file of the note.
    origin: u64,
}

/// What a process can find out about the note of its predecessor.
#[derive(Clone, Copy, Debug)]
struct Signs {
    has_other_origin: bool,
    has_other_time: bool,
    lacks_last_write: bool,
    is_untouched: bool,
    is_final: bool,
}

impl Signs {
    const fn allow_to_continue(self) -> bool {
        let is_restored = self.has_other_origin || self.has_other_time || self.lacks_last_write;
        !is_restored && (self.is_untouched || self.is_final)
    }
}

impl Note {
    pub(super) fn read(file: &(dyn OpenFile + 'static)) -> Option<Note> {
        let mut words = [[0; 8]; NOTE_LEN / 8];
        file.reader().read_exact(words.as_flattened_mut()).ok()?;
        let [slot, written_ms, origin, last_write @ ..] = words.map(u64::from_le_bytes);
        Some(Note { slot, last_write, is_closed: origin & 1 == 1, written_ms, origin: origin >> 1 })
    }

    /// Whether this process may continue the slot of this note, which it has read from `file`.
    pub(super) fn may_continue(
        &self,
        fs: &dyn FileSystem,
        file: &dyn OpenFile,
        has_last_write: bool,
    ) -> bool {
        let Ok(found) = file.stat() else { return false };
        let delay_ms = (found.modified.as_millis() as u64).wrapping_sub(self.written_ms) as i64;
        let signs = Signs {
            has_other_origin: origin(fs, file).ok() != Some(self.origin),
            has_other_time: !DELAY_MS.contains(&delay_ms),
            lacks_last_write: !has_last_write,
            is_untouched: found.changed == Some(found.modified) && fs.boot_id().is_some(),
            is_final: self.is_closed && file.birth().is_some(),
        };
        signs.allow_to_continue()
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

    /// Writes the note with the present time. It needs no sync: after a power cut, an older note
    /// has one of the signs too.
    pub(super) fn write(&self, fs: &dyn FileSystem, file: &dyn OpenFile) -> io::Result<()> {
        let (now_ms, [a, b, c]) = (fs.now().as_millis() as u64, self.last_write);
        let words = [self.slot, now_ms, self.origin << 1 | u64::from(self.is_closed), a, b, c];
        let written = file.write_at(0, words.map(u64::to_le_bytes).as_flattened());
        // The former note names an earlier write, which a backup can have too.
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
