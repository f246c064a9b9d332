//! The data directory, in which any number of processes keep the shared keys.
//!
//! Each process appends to a file of its own, which it locks. So no process ever waits for another.
//! A new process reads all files. A file without a lock is that of a process that has ended.
//! The process that finds such a file merges it into its own, and then deletes it.
//!
//! A write only appends. Whatever waits for the disk runs beside the writes, in
//! [`maintain`](DataDir::maintain).

mod merge;
mod own_file;
mod place;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use plasmid_core::wire::cluster_hash;

use crate::error::Error;
use crate::lock::Lock;
pub(crate) use crate::store::data_dir::merge::Findings;
use crate::store::data_dir::merge::Merge;
use crate::store::data_dir::own_file::OwnFile;
use crate::store::data_dir::place::Place;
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
}

#[derive(Debug)]
struct Turn {
    is_closed: bool,
}

impl DataDir {
    /// Creates the directory if necessary, and adds all its keys to `host`.
    pub(crate) fn open(path: &Path, host: &Lock) -> Result<(DataDir, Findings), Error> {
        let place = Place::create(path, host.read(|host| cluster_hash(&host.config().cluster))?)?;
        let (mut seen, mut merge) = (BTreeSet::new(), Merge::default());
        // Other processes replace files meanwhile. They delete one only when another has its keys,
        // so look again until nothing is new or gone.
        let mut must_look = true;
        while std::mem::take(&mut must_look) {
            for path in place.list()? {
                if seen.insert(path.clone()) {
                    merge.add(&path, true, host)?;
                    must_look = true;
                }
            }
        }
        let dir = DataDir { place, own: None.into(), turn: Turn { is_closed: false }.into() };
        let created = dir.replace(&*dir.turn()?, host);
        match created {
            Ok(own) => merge.remove_orphans(&own),
            // The process can work with the keys that it has read. Each save tries again.
            Err(error) if error.is_shortage() => merge.findings.warnings.push(error.to_string()),
            Err(error) => {
                dir.own().iter().for_each(|own| drop(fs::remove_file(&own.path)));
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
    /// waits for the disk only if an error has made a new file necessary.
    pub(crate) fn save(&self, host: &Lock) -> Result<(), Error> {
        if !self.append(host)? {
            self.save_in_turn(&*self.turn()?, host)?;
        }
        Ok(())
    }

    /// Whether [`maintain`](DataDir::maintain) would replace the file by a smaller one.
    pub(crate) fn is_oversized(&self) -> bool {
        self.own().as_ref().is_some_and(OwnFile::is_oversized)
    }

    /// Makes the keys survive a power cut, and keeps the file small. Also takes over the files of
    /// processes that have ended. They can have writes that were never sent. And if they stayed,
    /// they could bring back keys whose deletes are long forgotten.
    pub(crate) fn maintain(&self, host: &Lock) -> Result<Findings, Error> {
        let (turn, mut merge) = (self.turn()?, Merge::default());
        self.save_in_turn(&turn, host)?;
        // The keys are stored, so a failure only postpones the next attempt.
        if self.is_oversized() && self.replace(&turn, host).is_err() {
            self.own().iter_mut().for_each(OwnFile::postpone_replacement);
        }
        let own = self.sync(&turn, host)?;
        for path in self.place.list()?.iter().filter(|path| **path != own) {
            merge.add(path, false, host)?;
        }
        if merge.has_orphans() {
            merge.remove_orphans(&self.sync(&turn, host)?);
        }
        Ok(merge.findings)
    }

    /// Stores everything, and leaves the file to the other processes.
    pub(crate) fn close(&self, host: &Lock) -> Result<(), Error> {
        let Ok(mut turn) = self.turn() else { return Ok(()) };
        let has_file = self.own().is_some();
        let result = if has_file { self.sync(&turn, host).map(drop) } else { Ok(()) };
        (turn.is_closed, *self.own()) = (true, None);
        result
    }

    /// Like [`save`](DataDir::save), but returns `false` instead of creating a new file.
    pub(crate) fn append(&self, host: &Lock) -> Result<bool, Error> {
        self.own().as_mut().map_or(Ok(false), |own| own.append(&self.place, host))
    }

    fn save_in_turn(&self, turn: &Turn, host: &Lock) -> Result<(), Error> {
        if !self.append(host)? {
            self.replace(turn, host)?;
        }
        Ok(())
    }

    /// Saves, and waits for the disk. Replaces a file that is gone. Returns the file's path.
    fn sync(&self, turn: &Turn, host: &Lock) -> Result<PathBuf, Error> {
        self.save_in_turn(turn, host)?;
        let taken = self.own().as_mut().map(|own| (own.path.clone(), own.take_unsynced()));
        let Some((path, unsynced)) = taken.filter(|(path, _)| path.exists()) else {
            return self.replace(turn, host);
        };
        if let Some(Err(error)) = unsynced.map(|file| files::sync(&file)) {
            self.own().iter_mut().for_each(OwnFile::give_up);
            return Err(self.place.error("sync", &error));
        }
        Ok(path)
    }

    /// Replaces this process's file by a new one with all keys of `host`. Returns its path.
    fn replace(&self, _: &Turn, host: &Lock) -> Result<PathBuf, Error> {
        let mut new = OwnFile::create(&self.place, host)?;
        // Writes have gone to the old file meanwhile. No further one may come before the swap.
        let mut own = self.own();
        let (file, path) = (new.finish(&self.place, host)?, new.path.clone());
        let old = own.replace(new);
        drop(own);
        if let Err(error) = files::sync_name(Some(&file), &self.place.path) {
            // The old file stays, as an orphan.
            self.own().iter_mut().for_each(OwnFile::give_up);
            return Err(self.place.error("sync", &error));
        }
        if let Some(old) = old {
            let _ = fs::remove_file(&old.path);
        }
        Ok(path)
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
