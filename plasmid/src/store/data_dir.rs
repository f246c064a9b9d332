//! The data directory, in which any number of processes keep the shared keys.
//!
//! Each process appends to a file of its own, which it *claims* (locks), so appends never contend.
//! A new process reads all files. An *orphan* is a file without a claim, whose process has ended.
//! The process that finds an orphan merges it into its own file, and then deletes it.
//!
//! Each file has all shared keys of its process at some moment, and its record of deleted and
//! replaced values. So any one file is a backup. While the directory is in use, the file with the
//! lowest name is replaced, but never deleted. So a backup that copies from an old listing gets it.
//!
//! A write only appends, unless the file has run out of [`space`]. Whatever waits for the disk runs
//! beside the writes, in [`maintain`](DataDir::maintain).
//!
//! A file with only its writer's keys would be smaller. But the record of deleted values is valid
//! only together with all live keys.

mod merge;
mod old_release;
mod own_file;
mod place;
mod saving;
mod slot_file;
mod space;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use plasmid_core::wire::cluster_hash;

use crate::error::Error;
use crate::lock::Lock;
pub(crate) use crate::store::data_dir::merge::MergeFindings;
use crate::store::data_dir::merge::{Merge, rename_unused};
use crate::store::data_dir::own_file::{Limits, OwnFile};
use crate::store::data_dir::place::Directory;
use crate::store::data_dir::saving::Saving;
use crate::store::data_dir::slot_file::{FoundSlots, SlotFile};
use crate::store::data_dir::space::Space;
use crate::store::slot::Note;
use crate::sys::file_system::FileSystem;

/// This process's view of a data directory.
#[derive(Debug)]
pub(crate) struct DataDir {
    place: Arc<Directory>,
    /// No thread syncs while it holds this lock.
    saving: Mutex<Saving>,
    /// The one thread that may wait for the disk holds this lock, before it takes `saving`.
    syncer: Mutex<Syncer>,
    /// See [`lock_adds`](DataDir::lock_adds).
    adding: Mutex<()>,
    /// The thread that waits for `adding` holds this, so that a loop of adds cannot starve it.
    next_to_add: Mutex<()>,
}

/// A function that takes this runs in the one thread that may sync and replace files.
#[derive(Debug)]
struct Syncer {
    is_closed: bool,
    /// Whether a new file takes the name of one that it replaces.
    keeps_names: bool,
}

impl DataDir {
    /// Creates the directory if necessary, and adds all its keys to `host`.
    pub(crate) fn open(
        fs: Arc<dyn FileSystem>,
        path: &Path,
        host: &Lock,
    ) -> Result<(DataDir, MergeFindings), Error> {
        let cluster = host.read(|host| cluster_hash(&host.config().cluster))?;
        let place = Arc::new(Directory::create(fs, path, cluster)?);
        old_release::check_absent(&place)?;
        let slots = FoundSlots::find(&place);
        let mut merge = Merge::all(&place, host)?;
        slots.end_incomplete(&place, host, merge.may_lack_writes);
        let keeps_names = merge.has_running_process && !merge.has_old_release;
        let dir = DataDir {
            place,
            saving: Mutex::default(),
            syncer: Mutex::new(Syncer { is_closed: false, keeps_names }),
            adding: Mutex::default(),
            next_to_add: Mutex::default(),
        };
        let created = dir.take_over(&*dir.syncer()?, &mut merge, host);
        dir.syncer()?.keeps_names = !merge.has_old_release;
        let predecessor = slots.take(&dir.place, host);
        match created {
            Ok(()) => dir.take_slot(predecessor, host)?,
            // The process can work with the keys that it has read. Later saves try again.
            Err(error) if error.is_shortage() => merge.keep_orphans(&error),
            Err(error) => {
                if let Some(path) = dir.own_path() {
                    let _ = dir.place.fs.remove(&path);
                }
                return Err(error);
            }
        }
        Ok((dir, merge.findings))
    }

    /// A number that only the processes of this directory have.
    #[cfg(feature = "node")]
    pub(crate) fn identity(&self) -> Option<u64> {
        let [device, inode] = self.place.fs.stat(&self.place.path).ok()?.identity;
        // A later directory can get the inode of a deleted one.
        let path = cluster_hash(self.place.path.as_os_str().as_encoded_bytes());
        Some(cluster_hash([device, inode, path].map(u64::to_be_bytes).as_flattened()))
    }

    /// Writes the shared keys that have changed. They then survive the end of the process. This
    /// waits for the disk only if they need a new file.
    pub(crate) fn save(&self, host: &Lock) -> Result<(), Error> {
        let mut saving = self.saving();
        saving.admit_write()?;
        let appended = saving.append(Limits::All, &self.place, host);
        if appended.inspect_err(|error| saving.on_failure(error))? {
            return Ok(());
        }
        drop(saving);
        self.save_or_replace(&*self.syncer()?, 0, host)
    }

    /// Lets one thread at a time add to a total and save that. Peers can get an add before it is
    /// saved. After a kill, several such adds could outnumber those of the slot's next process, and
    /// replace them.
    pub(crate) fn lock_adds(&self) -> MutexGuard<'_, ()> {
        let _next = self.next_to_add.lock();
        self.adding.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether [`maintain`](DataDir::maintain) should run now, to make the file smaller.
    pub(crate) fn is_oversized(&self) -> bool {
        self.space().is_some_and(|space| space.is_oversized() && !space.is_postponed())
    }

    /// Makes the keys survive a power cut, and keeps the file small. Also takes over the files of
    /// processes that have ended. They can have writes that were never sent.
    pub(crate) fn maintain(&self, host: &Lock) -> Result<MergeFindings, Error> {
        let mut syncer = self.syncer()?;
        let mut merge = match Merge::orphans(&self.place, self.own_path().as_deref(), host) {
            Ok(merge) => merge,
            // The sync creates a deleted directory again.
            Err(_) if !self.place.exists() => Merge::default(),
            Err(error) => return self.sync(&syncer, 0, host).and(Err(error)),
        };
        if merge.has_damaged_orphan() {
            slot_file::end_all(&self.place);
        }
        // A process of an old release can start after this one, and nothing can refuse it.
        syncer.keeps_names = !merge.has_old_release;
        self.take_over(&syncer, &mut merge, host)?;
        let slot = self.saving().slot.as_ref().map(|it| (it.note, it.is_gone(&self.place)));
        match slot {
            None => self.take_slot(None, host)?,
            // The file of this process's slot is gone, so create it again.
            Some((note, true)) => self.take_slot(Some(note), host)?,
            Some((_, false)) => {}
        }
        Ok(merge.findings)
    }

    /// Stores everything, and leaves the files to the other processes.
    pub(crate) fn close(&self, host: &Lock) -> Result<(), Error> {
        let Ok(mut syncer) = self.syncer() else { return Ok(()) };
        let has_written = host.read(|host| host.shared_write_count() > 0).unwrap_or(true);
        let mut result = Ok(());
        if has_written || self.space().is_some() {
            result = self.sync(&syncer, 0, host).map(drop);
        }
        // A reader notices a missing end only in the keys with which a file starts. Everything is
        // stored already, so a failure loses nothing.
        if result.is_ok() && self.saving().file.as_ref().is_some_and(OwnFile::has_appends) {
            let _ = self.replace(&syncer, 0, host);
        }
        syncer.is_closed = true;
        let mut saving = std::mem::take(&mut *self.saving());
        if let (Some(slot), Ok(())) = (&mut saving.slot, &result) {
            slot.note.is_closed = true;
            saving.write_note(&self.place);
        }
        drop(saving);
        rename_unused(&self.place);
        result
    }

    /// Continues the slot of a `predecessor`, or takes a new one if the host holds totals. Without
    /// a slot, a process still counts, but in shares that no other process continues.
    fn take_slot(&self, predecessor: Option<Note>, host: &Lock) -> Result<(), Error> {
        let has_totals = host.read(|host| host.room_of_totals().iter().any(|it| it.used > 0))?;
        if (predecessor.is_some() || has_totals)
            && let Some(slot) = SlotFile::create(&self.place, predecessor)
        {
            let number = slot.note.slot;
            let mut saving = self.saving();
            // Somebody may only have moved the former file, and could put it back.
            if let Some(mut former) = saving.slot.replace(slot) {
                former.erase();
            }
            saving.write_note(&self.place);
            host.write(|host| host.set_slot(number))?;
        }
        Ok(())
    }

    /// Syncs the keys of `host`, and then removes the orphans that it has merged.
    fn take_over(&self, syncer: &Syncer, merge: &mut Merge, host: &Lock) -> Result<(), Error> {
        if let Some(error) = self.sync(syncer, merge.orphans_len(), host)? {
            let problem = format!("{error}. Until then, a file keeps its replaced values");
            merge.findings.problems.push(problem);
        }
        if let Some(path) = self.own_path()
            && let Ok(own) = self.place.fs.stat(&path)
        {
            merge.remove_orphans(&*self.place.fs, own.owner, |path| self.take_name(syncer, path));
        }
        Ok(())
    }

    /// Saves, and waits for the disk. Files with `orphans` bytes are removed afterwards. Returns
    /// the reason if the file stays oversized.
    fn sync(&self, syncer: &Syncer, orphans: u64, host: &Lock) -> Result<Option<Error>, Error> {
        if let Some(own) = &mut self.saving().file
            && !own.is_untouched()
        {
            own.give_up();
        }
        self.save_or_replace(syncer, orphans, host)?;
        let mut stays_oversized = None;
        if self.space().is_some_and(|space| space.is_oversized()) {
            stays_oversized = self.replace_or_append(syncer, orphans, host)?;
        }
        let unsynced = self.saving().file.as_mut().and_then(OwnFile::take_unsynced);
        if let Some(file) = unsynced {
            self.check_sync(file.sync())?;
        }
        Ok(stays_oversized)
    }

    fn save_or_replace(&self, syncer: &Syncer, orphans: u64, host: &Lock) -> Result<(), Error> {
        let appended = self.saving().append(Limits::All, &self.place, host);
        let result = match appended {
            Ok(false) => self.replace_or_append(syncer, orphans, host).map(drop),
            result => result.map(drop),
        };
        result.inspect_err(|error| self.saving().on_failure(error))
    }

    /// Saves in a new file. If there can be none, the old one serves for as long as it can, and the
    /// result has the reason.
    fn replace_or_append(
        &self,
        syncer: &Syncer,
        orphans: u64,
        host: &Lock,
    ) -> Result<Option<Error>, Error> {
        let _queue = self.place.queue(self.space().map_or(0, |space| space.claimed()));
        let Err(error) = self.replace(syncer, orphans, host) else { return Ok(None) };
        let mut saving = self.saving();
        if let Some(own) = &mut saving.file {
            own.space().postpone();
        }
        let is_appended = saving.append(Limits::Reserve(orphans), &self.place, host)?;
        if is_appended { Ok(Some(error)) } else { Err(error) }
    }

    /// Replaces this process's file by a new one with all keys of `host`.
    fn replace(&self, syncer: &Syncer, orphans: u64, host: &Lock) -> Result<(), Error> {
        // The estimate of a first file can be a little above the orphan whose keys it has.
        let replaced = orphans + self.space().map_or(orphans / 8, |space| space.claimed());
        let mut new = OwnFile::create(&self.place, host, replaced)?;
        // Writes have gone to the old file meanwhile. No further one may come before the swap.
        let mut saving = self.saving();
        if !new.append(Limits::None, host)? {
            // The host has forgotten one of those writes, such as a delete. So copy all keys again.
            // End the appends to the old file first, so that new writes wait.
            saving.give_up();
            drop((saving, new));
            new = OwnFile::create(&self.place, host, replaced)?;
            saving = self.saving();
        }
        let file = new.finish(replaced)?;
        let old = saving.file.replace(new);
        saving.on_saved(&self.place);
        drop(saving);
        let leftover = match old.as_ref().and_then(OwnFile::path) {
            Some(path) if self.take_name(syncer, path) => None,
            path => path,
        };
        // After an error, the old file stays as an orphan.
        self.check_sync(file.sync_name(&self.place.path))?;
        if let Some(path) = leftover {
            let _ = self.place.fs.remove(path);
        }
        Ok(())
    }

    /// Puts this process's file in the place of the one at `path`, if that has a lower name.
    /// Returns whether it has done so. Not every file system can replace an open file.
    fn take_name(&self, syncer: &Syncer, path: &Path) -> bool {
        let (Some(own), Some(number)) = (self.own_path(), self.place.number(path)) else {
            return false;
        };
        let is_lower = Some(number) < self.place.number(&own);
        let is_taken = syncer.keeps_names && is_lower && self.place.fs.rename(&own, path).is_ok();
        if is_taken && let Some(own) = &mut self.saving().file {
            own.set_path(path);
        }
        is_taken
    }

    /// After a failed sync, nobody knows what the file contains.
    fn check_sync(&self, result: io::Result<()>) -> Result<(), Error> {
        let Err(error) = result else { return Ok(()) };
        let error = self.place.error("sync", &error);
        let mut saving = self.saving();
        saving.give_up();
        saving.on_failure(&error);
        Err(error)
    }

    fn space(&self) -> Option<Space> {
        self.saving().file.as_mut().map(|own| *own.space())
    }

    fn own_path(&self) -> Option<PathBuf> {
        self.saving().file.as_ref()?.path().map(PathBuf::from)
    }

    fn saving(&self) -> MutexGuard<'_, Saving> {
        // After a panic, the file counts as unusable, and is replaced.
        self.saving.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn syncer(&self) -> Result<MutexGuard<'_, Syncer>, Error> {
        let syncer = self.syncer.lock().unwrap_or_else(PoisonError::into_inner);
        if syncer.is_closed { Err(Error::Closed) } else { Ok(syncer) }
    }
}

#[cfg(all(test, feature = "node"))]
mod tests;
