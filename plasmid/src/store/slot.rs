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
//! | The file has lost its preallocated space, and has changed. | `cp -a`, `tar` or `rsync -a` |
//! | The data lacks the last write that the note names. | Only the data was restored. |
//! | The process has not closed, and the system tells no boot. | A kill, or any of the above |
//!
//! `chown` and `chmod` leave a file its space, so they are no sign. A file system that cannot
//! preallocate tells only that the file has changed, and any change then counts.
//!
//! macOS and Windows tell no boot, and preallocate nothing. But each process creates a new file,
//! whose identity is part of its note. So no backup of a closed slot fits the files of a later one.

use std::io::{self, Read as _};
use std::ops::RangeInclusive;

use plasmid_core::wire::short_id;

use crate::sys::file_system::{FileSystem, OpenFile, Stat};

/// How much later than the time in its note a file can have been modified, in milliseconds. Some
/// file systems round their times down to seconds.
const DELAY_MS: RangeInclusive<i64> = -2_000..=100;

/// The disk space that the file of a note gets. A copy gets only what its bytes need, and so does
/// a file that a program overwrites.
const PREALLOCATED: u64 = 16 << 10;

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
    is_overwritten: bool,
    lacks_last_write: bool,
    is_closed: bool,
    knows_boot: bool,
}

impl Signs {
    const fn allow_to_continue(self) -> bool {
        let is_copy = self.has_other_origin || self.has_other_time || self.is_overwritten;
        !is_copy && !self.lacks_last_write && (self.is_closed || self.knows_boot)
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
    /// This call takes the file's preallocated space, so a second one would say no.
    pub(super) fn may_continue(
        &self,
        fs: &dyn FileSystem,
        file: &dyn OpenFile,
        has_last_write: bool,
    ) -> bool {
        let Ok(found) = file.stat() else { return false };
        let delay_ms = (found.modified.as_millis() as u64).wrapping_sub(self.written_ms) as i64;
        let has_changed = found.changed.is_some_and(|changed| changed != found.modified);
        let signs = Signs {
            has_other_origin: self.origin != origin(fs, &found),
            has_other_time: !DELAY_MS.contains(&delay_ms),
            is_overwritten: has_changed && !was_preallocated(file, &found),
            lacks_last_write: !has_last_write,
            is_closed: self.is_closed,
            knows_boot: fs.boot_id().is_some(),
        };
        signs.allow_to_continue()
    }

    /// Prepares `file` for the notes of this process. It continues the slot of a `predecessor`, or
    /// takes a new one.
    pub(super) fn begin(
        fs: &dyn FileSystem,
        file: &dyn OpenFile,
        predecessor: Option<Note>,
    ) -> io::Result<Note> {
        let _ = file.preallocate(PREALLOCATED);
        let (slot, last_write) = match predecessor {
            Some(note) => (note.slot, note.last_write),
            None => (fs.random()?, LastWrite::default()),
        };
        let origin = origin(fs, &file.stat()?);
        Ok(Note { slot, last_write, is_closed: false, written_ms: 0, origin })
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

/// A hash of a file's identity and of the boot, in 63 bits. A disk image can run on many machines,
/// so the machine's name stands in for a boot that is unknown.
fn origin(fs: &dyn FileSystem, file: &Stat) -> u64 {
    let machine = fs.boot_id().map_or_else(|| fs.host_name(), Into::into);
    let [volume, number] = file.identity;
    short_id(short_id(volume, machine.as_encoded_bytes()), &number.to_le_bytes()) >> 1
}

/// File systems count the space of a file in different ways. So this frees the space beyond the
/// file's end, and looks at the difference.
fn was_preallocated(file: &dyn OpenFile, before: &Stat) -> bool {
    let after = file.set_len(before.len).and_then(|()| file.stat());
    after.is_ok_and(|after| after.allocated + PREALLOCATED / 2 <= before.allocated)
}
