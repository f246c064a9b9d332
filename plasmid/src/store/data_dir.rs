//! The data directory, in which any number of processes keep the shared keys.
//!
//! Each process appends to a file of its own, which it locks, and which has all keys that it knows.
//! So no process ever waits for another. A new process reads all files. A file without a lock is
//! that of a process that has ended. Whoever finds one merges it into its own, and then deletes it.

use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};

use plasmid_core::persist::{self, SharedPosition};
use plasmid_core::wire::cluster_hash;

use crate::error::{Error, FileError};
use crate::lock::Lock;
use crate::process::random;
use crate::store::keys_file;
use crate::store::paths::{resolve, with_suffix};
use crate::sys::files;

/// The suffix of a complete file, of one that is being created, and of one with damage.
const KEYS: &str = ".keys";
const NEW: &str = ".new";
const DAMAGED: &str = ".damaged";

/// A file is rewritten when it has doubled, and grown by this many bytes.
const SLACK: u64 = 64 << 10;

/// This process's view of a data directory.
#[derive(Debug)]
pub(crate) struct DataDir {
    path: PathBuf,
    /// The start of the names of this cluster's files. Clusters can share a directory.
    prefix: String,
    /// This process's file. `None` until the disk has had room for it, and after `close`.
    own: Option<OwnFile>,
    is_closed: bool,
    /// The messages about damaged files that nobody has taken yet.
    pub(crate) warnings: Vec<String>,
}

#[derive(Debug)]
struct OwnFile {
    file: File,
    path: PathBuf,
    /// The file has all changes up to here. `None` after an error: the file is then only replaced.
    position: Option<SharedPosition>,
    len: u64,
    max_len: u64,
    is_synced: bool,
}

/// The file of a process that has ended. Its lock keeps others from merging it too.
struct Orphan {
    _lock: File,
    path: PathBuf,
    is_damaged: bool,
}

impl DataDir {
    /// Creates the directory if necessary, and adds all its keys to `host`.
    pub(crate) fn open(path: &Path, host: &Lock) -> Result<DataDir, Error> {
        let failed = |error: io::Error| match error.kind() {
            ErrorKind::AlreadyExists => io_error(path, "open", &ErrorKind::NotADirectory.into()),
            _ => io_error(path, "create", &error),
        };
        if path.as_os_str().is_empty() {
            return Err(failed(io::Error::new(ErrorKind::InvalidFilename, "the path is empty")));
        }
        let path = resolve(path).and_then(|path| fs::create_dir_all(&path).map(|()| path));
        let prefix = format!("{:016x}-", host.read(|host| cluster_hash(&host.config().cluster))?);
        let mut dir = DataDir {
            path: path.map_err(failed)?,
            prefix,
            own: None,
            is_closed: false,
            warnings: Vec::new(),
        };
        let (mut seen, mut orphans) = (BTreeSet::new(), Vec::new());
        // Other processes replace files meanwhile. They delete one only when another has its keys,
        // so look again until nothing is new or gone.
        let mut must_look = true;
        while std::mem::take(&mut must_look) {
            for path in dir.list()? {
                if seen.insert(path.clone()) {
                    orphans.extend(dir.merge(path, true, host)?);
                    must_look = true;
                }
            }
        }
        match dir.rewrite(host) {
            Ok(()) => dir.remove(orphans),
            // The process can work with the keys that it has read. Each save tries again.
            Err(error) if error.is_shortage() => dir.warnings.push(error.to_string()),
            Err(error) => return Err(error),
        }
        Ok(dir)
    }

    /// The files of this cluster, except this process's own.
    fn list(&self) -> Result<Vec<PathBuf>, Error> {
        let failed = |error| io_error(&self.path, "read", &error);
        let mut paths = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(failed)? {
            let name = entry.map_err(failed)?.file_name();
            let is_ours = |name: &str| {
                name.starts_with(&self.prefix) && (name.ends_with(KEYS) || name.ends_with(NEW))
            };
            paths.extend(name.to_str().is_some_and(is_ours).then(|| self.path.join(&name)));
        }
        paths.retain(|path| self.own.as_ref().is_none_or(|own| own.path != *path));
        Ok(paths)
    }

    /// Adds the keys of a file to `host`: always if its process has ended, and otherwise only with
    /// `reads_all`. Returns the file in the first case.
    fn merge(
        &mut self,
        path: PathBuf,
        reads_all: bool,
        host: &Lock,
    ) -> Result<Option<Orphan>, Error> {
        let (mut file, is_orphan) = match files::open_and_test_claim(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            file => file.map_err(|error| io_error(&path, "read", &error))?,
        };
        // An unfinished file has nothing that no other file has.
        let is_complete = path.to_string_lossy().ends_with(KEYS);
        let mut is_damaged = false;
        if is_complete && (is_orphan || reads_all) {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes).map_err(|error| io_error(&path, "read", &error))?;
            let contents =
                keys_file::read(&bytes).map_err(|error| Error::file(Some(&path), error))?;
            for records in contents.records {
                host.write(|host| persist::adopt_shared(host, records))??;
            }
            if let Some(at) = contents.damaged_at.filter(|_| is_orphan) {
                let kept = with_suffix(&path, DAMAGED);
                self.warnings.push(format!(
                    "a file of shared keys is damaged at byte {at}, so some keys may be missing or \
                     old: check the disk, and then delete '{}'",
                    kept.display()
                ));
                is_damaged = true;
            }
        }
        Ok(is_orphan.then_some(Orphan { _lock: file, path, is_damaged }))
    }

    /// Removes files whose keys are on the disk in this process's file.
    fn remove(&self, orphans: Vec<Orphan>) {
        for Orphan { path, is_damaged, _lock } in orphans {
            // A file that stays is only merged again.
            let _ = match is_damaged {
                true => fs::rename(&path, with_suffix(&path, DAMAGED)),
                false => fs::remove_file(&path),
            };
        }
    }

    /// Replaces this process's file by a new one with all keys of `host`.
    fn rewrite(&mut self, host: &Lock) -> Result<(), Error> {
        let (position, view) =
            host.write(|host| (SharedPosition::now(host), host.view().clone()))?;
        let write = |name: &str| {
            let (new, path) =
                (self.path.join(name.to_owned() + NEW), self.path.join(name.to_owned() + KEYS));
            let mut file = create_private(&new)?;
            let mut fill = || {
                files::claim(&file)?;
                file.write_all(&keys_file::header())?;
                for records in persist::all_shared(&view) {
                    file.write_all(&keys_file::frame(&records))?;
                }
                files::sync(&file)?;
                files::replace(&new, &path, &mut None)?;
                files::sync_name(Some(&file), &self.path)?;
                Ok(file.metadata()?.len())
            };
            let len: io::Result<u64> = fill();
            let len = len.inspect_err(|_| drop(fs::remove_file(&new)))?;
            let (position, max_len) = (Some(position), 2 * len + SLACK);
            Ok(OwnFile { file, path, position, len, max_len, is_synced: true })
        };
        let mut attempts = 0;
        let new = loop {
            let random = random()?;
            let result: io::Result<OwnFile> = write(&format!("{}{random:016x}", self.prefix));
            attempts += 1;
            // Another process can take the file for an orphan in the moment before it is locked.
            let is_race = |error: &io::Error| {
                matches!(error.kind(), ErrorKind::NotFound | ErrorKind::WouldBlock)
            };
            if attempts == 10 || !result.as_ref().is_err_and(is_race) {
                break result.map_err(|error| io_error(&self.path, "write to", &error))?;
            }
            // The whole directory may have been deleted.
            let _ = fs::create_dir_all(&self.path);
        };
        if let Some(old) = self.own.replace(new) {
            let _ = fs::remove_file(old.path);
        }
        Ok(())
    }

    /// Writes the shared keys that have changed. They then survive the end of the process.
    pub(crate) fn save(&mut self, host: &Lock) -> Result<(), Error> {
        if self.is_closed {
            return Err(Error::Closed);
        }
        let Some(own) = &mut self.own else { return self.rewrite(host) };
        let Some(mut position) = own.position.take() else { return self.rewrite(host) };
        let Some(records) = host.write(|host| persist::shared_since(host, &mut position))? else {
            return self.rewrite(host);
        };
        if !records.is_empty() {
            let frame = keys_file::frame(&records);
            own.file.write_all(&frame).map_err(|error| io_error(&self.path, "write to", &error))?;
            (own.len, own.is_synced) = (own.len + frame.len() as u64, false);
        }
        own.position = Some(position);
        if own.len > own.max_len {
            // The keys are stored, so a failure only postpones the next attempt.
            own.max_len = own.len + own.len / 4;
            let _ = self.rewrite(host);
        }
        Ok(())
    }

    /// Saves, and makes the keys survive a power cut too. Replaces a file that is gone.
    pub(crate) fn sync(&mut self, host: &Lock) -> Result<(), Error> {
        self.save(host)?;
        let own = self.own.as_mut().ok_or(Error::Closed)?;
        if !own.path.exists() {
            return self.rewrite(host);
        }
        if !own.is_synced
            && let Err(error) = files::sync(&own.file)
        {
            // Nobody knows what the file contains now.
            own.position = None;
            return Err(io_error(&self.path, "sync", &error));
        }
        own.is_synced = true;
        Ok(())
    }

    /// Takes over the files of processes that have ended. They can have writes that were never
    /// sent. And if they stayed, they could bring back keys whose deletes are long forgotten.
    pub(crate) fn adopt_orphans(&mut self, host: &Lock) -> Result<(), Error> {
        let mut orphans = Vec::new();
        for path in self.list()? {
            orphans.extend(self.merge(path, false, host)?);
        }
        if !orphans.is_empty() {
            self.sync(host)?;
            self.remove(orphans);
        }
        Ok(())
    }

    /// Stores everything, and leaves the file to the other processes.
    pub(crate) fn close(&mut self, host: &Lock) -> Result<(), Error> {
        let result = if self.own.is_some() { self.sync(host) } else { Ok(()) };
        self.is_closed = true;
        if let Some(own) = self.own.take() {
            // A forked child may keep the descriptor open.
            let _ = own.file.unlock();
        }
        result
    }
}

/// Creates a file that only this user can read.
fn create_private(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    files::make_private(&mut options);
    options.append(true).create_new(true).open(path)
}

fn io_error(path: &Path, doing: &'static str, error: &io::Error) -> Error {
    Error::file(Some(path), FileError::io(doing, error))
}

#[cfg(test)]
mod tests;
