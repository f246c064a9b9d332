//! Merges the files of other processes. A file that cannot be used is a problem, never an error.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Seek as _};
use std::path::{Path, PathBuf};

use plasmid_core::persist;

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::place::{DAMAGED, KEYS, io_error};
use crate::store::held_file::HeldFile;
use crate::store::keys_file::Frames;
use crate::store::paths::with_suffix;
use crate::sys::files;

/// What a look at the other files has found.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    /// The troubles that last until somebody acts.
    pub(crate) problems: Vec<String>,
    /// The troubles that are over, and are told once.
    pub(crate) warnings: Vec<String>,
}

/// One pass through the files.
#[derive(Debug, Default)]
pub(super) struct Merge {
    orphans: Vec<Orphan>,
    pub(super) findings: Findings,
}

/// The file of a process that has ended. Its lock keeps others from merging it too.
#[derive(Debug)]
struct Orphan {
    file: HeldFile,
    path: PathBuf,
    damaged_at: Option<usize>,
}

impl Merge {
    /// Adds the keys of a file to `host`: always if its process has ended, and otherwise only if
    /// this one `is_starting`. Fails only if the host does, or if the process lacks resources.
    pub(super) fn add(&mut self, path: &Path, is_starting: bool, host: &Lock) -> Result<(), Error> {
        match self.read(path, is_starting, host) {
            Err(error @ Error::File { .. }) if !error.is_shortage() => {
                self.findings.problems.push(format!(
                    "{error}. Keys that only this file has are missing: give it the owner of its \
                     directory, or delete it"
                ));
                Ok(())
            }
            result => result,
        }
    }

    fn read(&mut self, path: &Path, is_starting: bool, host: &Lock) -> Result<(), Error> {
        let failed = |error| io_error(path, "read", &error);
        let (file, is_orphan) = match open_and_test_claim(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            opened => opened.map_err(failed)?,
        };
        let is_orphan = is_orphan.unwrap_or_else(|error| {
            let error = io_error(path, "lock", &error);
            let advice = "Old files stay, and can bring back deleted keys: use a disk with locks";
            self.findings.problems.push(format!("{error}. {advice}"));
            false
        });
        // An unfinished file has nothing that no other file has.
        let has_keys = path.to_string_lossy().ends_with(KEYS) && (is_orphan || is_starting);
        let damaged_at = if has_keys { merge(&file, path, host)? } else { None };
        self.orphans.extend(is_orphan.then(|| Orphan { file, path: path.into(), damaged_at }));
        Ok(())
    }

    pub(super) const fn has_orphans(&self) -> bool {
        !self.orphans.is_empty()
    }

    /// Removes the orphans. Call this when their keys are on the disk, in the file `successor`.
    pub(super) fn remove_orphans(&mut self, successor: &Path) {
        for orphan in std::mem::take(&mut self.orphans) {
            match orphan.remove(successor) {
                Ok(warning) => self.findings.warnings.extend(warning),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => self.findings.problems.push(format!(
                    "{}. Its keys are merged, and it can bring back deleted ones: delete it",
                    io_error(&orphan.path, "remove", &error)
                )),
            }
        }
    }
}

impl Orphan {
    /// Returns a warning if the file is kept because of damage.
    fn remove(&self, successor: &Path) -> io::Result<Option<String>> {
        if !files::owner_can_read(&self.file.metadata()?, &fs::metadata(successor)?) {
            return Err(io::Error::other("it belongs to a user who cannot read the newer files"));
        }
        let Some(at) = self.damaged_at else { return fs::remove_file(&self.path).map(|()| None) };
        let kept = with_suffix(&self.path, DAMAGED);
        fs::rename(&self.path, &kept)?;
        Ok(Some(format!(
            "a file of shared keys is damaged at byte {at}, so some keys may be missing or old: \
             check the disk, and then delete '{}'",
            kept.display()
        )))
    }
}

/// Adds the keys of a file to `host`. Returns the offset of its first damage.
fn merge(mut file: &File, path: &Path, host: &Lock) -> Result<Option<usize>, Error> {
    let failed = |error| io_error(path, "read", &error);
    let open = |part| Frames::new(part).map_err(failed)?.map_err(|it| Error::file(Some(path), it));
    let (mut merge, mut frames) = (persist::Merge::default(), open(file.take(u64::MAX))?);
    let len = frames.read(|records| merge.survey(records).is_ok()).map_err(failed)?;
    // The file of a running process can grow meanwhile.
    file.rewind().map_err(failed)?;
    let (is_whole, mut result) = (frames.damaged_at.is_none(), Ok(()));
    let read = open(file.take(len as u64))?.read(|records| {
        // The survey has found any invalid record.
        result = host.write(|host| _ = merge.apply(host, records, is_whole));
        true
    });
    read.map_err(failed).and(result).and(Ok(frames.damaged_at))
}

/// Also returns whether no process has a claim on the file. If so, none can get one meanwhile.
fn open_and_test_claim(path: &Path) -> io::Result<(HeldFile, io::Result<bool>)> {
    // Opening a pipe would block.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    files::open_and_test_claim(path, HeldFile::new)
}
