//! The data directory, in which any number of processes keep the shared keys.
//!
//! Each process appends to a file of its own, which it locks. So no append waits for another one.
//! A new process reads all files. A file without a lock is that of a process that has ended.
//! The process that finds such a file merges it into its own, and then deletes it.
//!
//! Each file has all shared keys of its process at some moment, with their ledger. So any one of
//! them is a backup. While the directory is in use, the file with the lowest name is replaced, but
//! never deleted. So a program that lists the directory, and copies the files later, gets that one.
//!
//! A write only appends, unless the file has run out of [`space`]. Whatever waits for the disk runs
//! beside the writes, in [`maintain`](DataDir::maintain).

mod merge;
mod own_file;
mod place;
mod slot;
mod space;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use plasmid_core::wire::cluster_hash;

use crate::error::Error;
use crate::lock::Lock;
pub(crate) use crate::store::data_dir::merge::Findings;
use crate::store::data_dir::merge::{Company, Merge, rename_unused};
use crate::store::data_dir::own_file::{Limits, OwnFile};
use crate::store::data_dir::place::Place;
use crate::store::data_dir::slot::Slot;
use crate::store::data_dir::space::Space;
use crate::sys::files;

/// This process's view of a data directory.
#[derive(Debug)]
pub(crate) struct DataDir {
    place: Place,
    /// This process's file. `None` until the disk has had room for it, and after `close`. No thread
    /// syncs while it holds this lock.
    own: Mutex<Option<OwnFile>>,
    /// The one thread that may wait for the disk holds this lock, before it takes `own`.
    turn: Mutex<Turn>,
    adding: Mutex<()>,
    /// The thread that waits for `adding` holds this, so that a loop of adds cannot starve it.
    next_to_add: Mutex<()>,
}

#[derive(Debug)]
struct Turn {
    is_closed: bool,
    /// Whether a new file takes the name of one that it replaces.
    keeps_names: bool,
    slot: Option<Slot>,
}

impl Turn {
    /// After a failed save, the peers can have adds that the directory lacks.
    fn check_save(&self, result: Result<(), Error>) -> Result<(), Error> {
        result.inspect_err(|_| self.slot.iter().for_each(Slot::retire))
    }
}

impl DataDir {
    /// Creates the directory if necessary, and adds all its keys to `host`.
    pub(crate) fn open(path: &Path, host: &Lock) -> Result<(DataDir, Findings), Error> {
        let place = Place::create(path, host.read(|host| cluster_hash(&host.config().cluster))?)?;
        DataDir::open_at(place, host)
    }

    fn open_at(place: Place, host: &Lock) -> Result<(DataDir, Findings), Error> {
        let mut slot = Slot::reserve(&place);
        let mut merge = Merge::all(&place, host)?;
        if merge.may_lack_writes {
            Slot::retire_all(&place);
            slot = None;
        }
        let slot = slot.and_then(|it| it.give_to(host)).or_else(|| Slot::create(&place, host));
        let turn =
            Turn { is_closed: false, keeps_names: merge.company == Company::ThisRelease, slot };
        let (adding, next_to_add) = (Mutex::new(()), Mutex::new(()));
        let dir = DataDir { place, own: None.into(), turn: turn.into(), adding, next_to_add };
        let company = merge.company;
        let created = dir.take_over(&*dir.turn()?, &mut merge, host);
        dir.turn()?.keeps_names = company != Company::EarlierRelease;
        match created {
            Ok(()) => {}
            // The process can work with the keys that it has read. Each save tries again.
            Err(error) if error.is_shortage() => merge.keep_orphans(&error),
            Err(error) => {
                dir.own_path().into_iter().for_each(|path| drop(fs::remove_file(path)));
                return Err(error);
            }
        }
        Ok((dir, merge.findings))
    }

    /// A number that only the processes of this directory have.
    #[cfg(feature = "node")]
    pub(crate) fn identity(&self) -> Option<u64> {
        let [device, inode] = files::identity(&fs::metadata(&self.place.path).ok()?)?;
        // A later directory can get the inode of a deleted one.
        let path = cluster_hash(self.place.path.as_os_str().as_encoded_bytes());
        Some(cluster_hash([device, inode, path].map(u64::to_be_bytes).as_flattened()))
    }

    /// Writes the shared keys that have changed. They then survive the end of the process. This
    /// waits for the disk only if they need a new file.
    pub(crate) fn save(&self, host: &Lock) -> Result<(), Error> {
        match self.append(Limits::All, host) {
            Ok(true) => Ok(()),
            Ok(false) => self.save_in_turn(&*self.turn()?, 0, host),
            Err(error) => self.turn()?.check_save(Err(error)),
        }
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
    pub(crate) fn maintain(&self, host: &Lock) -> Result<Findings, Error> {
        let mut turn = self.turn()?;
        turn.slot = turn.slot.take().or_else(|| Slot::create(&self.place, host));
        match Merge::orphans(&self.place, self.own_path().as_deref(), host) {
            Ok(mut merge) => {
                turn.keeps_names = merge.company != Company::EarlierRelease;
                self.take_over(&turn, &mut merge, host).map(|()| merge.findings)
            }
            // The sync creates a deleted directory again.
            Err(_) if !self.place.path.exists() => {
                self.sync(&turn, 0, host).and(Ok(Findings::default()))
            }
            Err(error) => self.sync(&turn, 0, host).and(Err(error)),
        }
    }

    /// Stores everything, and leaves the file to the other processes.
    pub(crate) fn close(&self, host: &Lock) -> Result<(), Error> {
        let Ok(mut turn) = self.turn() else { return Ok(()) };
        let has_written = host.read(|host| host.shared_write_count() > 0).unwrap_or(true);
        let result = if has_written || self.space().is_some() {
            self.sync(&turn, 0, host).map(drop)
        } else {
            Ok(())
        };
        (turn.is_closed, *self.own(), turn.slot) = (true, None, None);
        rename_unused(&self.place);
        result
    }

    /// Syncs the keys of `host`, and then removes the orphans that it has merged.
    fn take_over(&self, turn: &Turn, merge: &mut Merge, host: &Lock) -> Result<(), Error> {
        let failure = self.sync(turn, merge.orphans_len(), host)?;
        let problem = |error| format!("{error}. Until then, a file keeps its replaced values");
        merge.findings.problems.extend(failure.map(problem));
        if let Some(Ok(own)) = self.own_path().map(fs::metadata) {
            merge.remove_orphans(&own, |path| self.take_name(turn, path));
        }
        Ok(())
    }

    /// Saves, and waits for the disk. Files with `orphans` bytes are removed afterwards. Returns
    /// the reason if the file stays oversized.
    fn sync(&self, turn: &Turn, orphans: u64, host: &Lock) -> Result<Option<Error>, Error> {
        self.own().iter_mut().filter(|own| !own.is_untouched()).for_each(OwnFile::give_up);
        self.save_in_turn(turn, orphans, host)?;
        let is_oversized = self.space().is_some_and(|space| space.is_oversized());
        let failure =
            if is_oversized { self.replace_or_append(turn, orphans, host)? } else { None };
        let unsynced = self.own().as_mut().and_then(OwnFile::take_unsynced);
        self.check_sync(unsynced.map_or(Ok(()), |file| files::sync(&file)))?;
        Ok(failure)
    }

    fn save_in_turn(&self, turn: &Turn, orphans: u64, host: &Lock) -> Result<(), Error> {
        turn.check_save(match self.append(Limits::All, host) {
            Ok(false) => self.replace_or_append(turn, orphans, host).map(drop),
            result => result.map(drop),
        })
    }

    /// Returns `false` if the changes need a new file. A smaller one can also end a shortage.
    fn append(&self, limits: Limits, host: &Lock) -> Result<bool, Error> {
        match self.own().as_mut().map_or(Ok(false), |own| own.append(limits, &self.place, host)) {
            Err(error) if error.is_shortage() => Ok(false),
            result => result,
        }
    }

    /// Saves in a new file. If there can be none, the old one serves for as long as it can, and the
    /// result has the reason.
    fn replace_or_append(
        &self,
        turn: &Turn,
        orphans: u64,
        host: &Lock,
    ) -> Result<Option<Error>, Error> {
        let _queue = self.place.queue(self.space().map_or(0, |space| space.claimed()));
        let Err(error) = self.replace(turn, orphans, host) else { return Ok(None) };
        self.own().iter_mut().for_each(|own| own.space().postpone());
        if self.append(Limits::Reserve(orphans), host)? { Ok(Some(error)) } else { Err(error) }
    }

    /// Replaces this process's file by a new one with all keys of `host`.
    fn replace(&self, turn: &Turn, orphans: u64, host: &Lock) -> Result<(), Error> {
        // The estimate of a first file can be a little above the orphan whose keys it has.
        let replaced = orphans + self.space().map_or(orphans / 8, |space| space.claimed());
        let mut new = OwnFile::create(&self.place, host, replaced)?;
        // Writes have gone to the old file meanwhile. No further one may come before the swap.
        let mut own = self.own();
        if !new.append(Limits::None, &self.place, host)? {
            // The host has already forgotten some of them. So writes wait for the second attempt.
            own.iter_mut().for_each(OwnFile::give_up);
            drop((own, new));
            new = OwnFile::create(&self.place, host, replaced)?;
            own = self.own();
        }
        let file = new.finish(&self.place, replaced)?;
        let old = own.replace(new);
        drop(own);
        let leftover = old.as_ref().and_then(OwnFile::path).filter(|it| !self.take_name(turn, it));
        // After an error, the old file stays as an orphan.
        self.check_sync(files::sync_name(Some(&file), &self.place.path))?;
        leftover.into_iter().for_each(|path| drop(fs::remove_file(path)));
        Ok(())
    }

    /// Puts this process's file in the place of the one at `path`, if that has a lower name.
    /// Returns whether it has done so. Not every file system can replace an open file.
    fn take_name(&self, turn: &Turn, path: &Path) -> bool {
        let Some(number) = self.place.number(path).filter(|_| turn.keeps_names) else {
            return false;
        };
        let own = self.own_path().filter(|own| Some(number) < self.place.number(own));
        let is_taken = own.is_some_and(|own| fs::rename(own, path).is_ok());
        self.own().iter_mut().filter(|_| is_taken).for_each(|own| own.set_path(path));
        is_taken
    }

    /// After a failed sync, nobody knows what the file contains.
    fn check_sync(&self, result: io::Result<()>) -> Result<(), Error> {
        result.map_err(|error| {
            self.own().iter_mut().for_each(OwnFile::give_up);
            self.place.error("sync", &error)
        })
    }

    fn space(&self) -> Option<Space> {
        self.own().as_mut().map(|own| *own.space())
    }

    fn own_path(&self) -> Option<PathBuf> {
        self.own().as_ref()?.path().map(PathBuf::from)
    }

    fn own(&self) -> MutexGuard<'_, Option<OwnFile>> {
        // After a panic, the file counts as unusable, and is replaced.
        self.own.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn turn(&self) -> Result<MutexGuard<'_, Turn>, Error> {
        let turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        if turn.is_closed { Err(Error::Closed) } else { Ok(turn) }
    }
}

#[cfg(test)]
mod tests;
