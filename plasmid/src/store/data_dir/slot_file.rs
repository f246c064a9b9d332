//! The files `*.slot`, by which processes pass on their [slots](crate::store::slot) of totals.
//!
//! A running process *claims* (locks) the file of its slot, and rewrites the [`Note`] in it after
//! each saved write. Deleting a file *ends* its slot: nobody can continue it, unless its process
//! still runs and creates the file again. A starting process
//!
//! 1. claims the newest file whose process has ended, and tries no other ([`FoundSlots::find`]),
//! 2. reads the keys of the directory, which by then has all adds that this slot has saved,
//! 3. ends the slots whose adds the directory may lack ([`FoundSlots::end_incomplete`]),
//! 4. checks the note in the claimed file, and deletes that file ([`FoundSlots::take`]),
//! 5. creates a file of its own, for that slot or for a new one ([`SlotFile::create`]). It
//!    takes a new slot only once its host holds totals.

use std::path::PathBuf;

use plasmid_core::persist;

use crate::lock::Lock;
use crate::store::data_dir::own_file::OwnFile;
use crate::store::data_dir::place::{Directory, SLOT};
use crate::store::slot::Note;
use crate::sys::file_system::{Access, File};

/// The slots that a starting process has found, before it has read the keys.
pub(super) struct FoundSlots {
    /// A file whose process has ended. This process has claimed it.
    free: Option<(File, PathBuf)>,
    /// The notes in all files, also those of running processes.
    notes: Vec<(Note, PathBuf)>,
}

impl FoundSlots {
    pub(super) fn find(place: &Directory) -> FoundSlots {
        let mut found = FoundSlots { free: None, notes: Vec::new() };
        let mut paths = place.list_with(&[SLOT]).unwrap_or_default();
        // The slot that was used last has the most shares to continue.
        paths.sort_by_cached_key(|path| place.fs.stat(path).ok().map(|it| it.modified));
        for path in paths.into_iter().rev() {
            if found.free.is_none()
                && let Ok(file) = place.fs.claim(&path)
                && file.is_at(&*place.fs, &path)
            {
                found.free = Some((file, path.clone()));
            }
            if let Ok(file) = place.fs.open(&path, Access::Read)
                && let Some(note) = Note::read(&*file)
            {
                found.notes.push((note, path));
            }
        }
        found
    }

    /// Ends the slots whose last write is not in the directory, which `host` has just read. Later,
    /// a peer could bring that write without the earlier ones. If a file of keys is damaged or
    /// unreadable, any write may be missing, so this ends all slots.
    pub(super) fn end_incomplete(&self, place: &Directory, host: &Lock, is_damaged: bool) {
        for (note, path) in &self.notes {
            if !has_last_write(host, note) {
                let _ = place.fs.remove(path);
            }
        }
        if is_damaged {
            end_all(place);
        }
    }

    /// Deletes the claimed file. Returns its note, if this process may continue that slot.
    pub(super) fn take(self, place: &Directory, host: &Lock) -> Option<Note> {
        let (file, path) = self.free?;
        let fs = &*place.fs;
        let note = Note::read(&*file);
        let note = note.filter(|note| note.may_continue(fs, &*file, has_last_write(host, note)));
        // This fails if a process has ended the slot meanwhile.
        fs.remove(&path).ok()?;
        // A backup by hard links shares the file, and must not keep its note.
        file.set_len(0).ok()?;
        note
    }
}

fn has_last_write(host: &Lock, note: &Note) -> bool {
    let [key, version, _] = note.last_write;
    version == 0 || host.read(|host| persist::has_shared_write(host, (key, version))) == Ok(true)
}

/// Ends all slots. A running process keeps its own, and soon creates its file again.
pub(super) fn end_all(place: &Directory) {
    for path in place.list_with(&[SLOT]).unwrap_or_default() {
        let _ = place.fs.remove(&path);
    }
}

/// The claimed file of this process's slot.
#[derive(Debug)]
pub(super) struct SlotFile {
    file: File,
    path: PathBuf,
    pub(super) note: Note,
    /// Whether the last write of the note has succeeded, and nothing has erased it since.
    has_note: bool,
}

impl SlotFile {
    /// Creates a file that has no note yet, and waits for the disk.
    pub(super) fn create(place: &Directory, predecessor: Option<Note>) -> Option<SlotFile> {
        let (file, path) = place.create_and_claim(SLOT).ok()?;
        // No power cut may bring the file of the predecessor back.
        let synced = file.sync_name(&place.path);
        match synced.and_then(|()| Note::begin(&*place.fs, &*file, predecessor)) {
            Ok(note) => Some(SlotFile { file, path, note, has_note: false }),
            Err(_) => {
                let _ = place.fs.remove(&path);
                None
            }
        }
    }

    /// Notes that the directory has all writes of this process up to the last one in `keys`.
    ///
    /// If `keys` is deleted, a starting process [ends](FoundSlots::end_incomplete) the slot, but
    /// only if it finds a note. So a file without a note gets one only while `keys` is in place.
    pub(super) fn write_note(&mut self, place: &Directory, keys: &OwnFile) {
        if let Some((key, version)) = keys.last_write() {
            self.note.last_write = [key, version, 0];
        }
        if self.has_note || keys.is_untouched() {
            self.has_note = self.note.write(&*place.fs, &*self.file).is_ok();
        }
    }

    pub(super) fn erase(&mut self) {
        self.has_note = false;
        Note::erase(&*self.file);
    }

    /// Whether another process has deleted or moved the file.
    pub(super) fn is_gone(&self, place: &Directory) -> bool {
        !self.file.is_at(&*place.fs, &self.path)
    }
}
