//! Merges the files of other processes. A file that cannot be used is a problem, never an error.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read as _, Seek as _};
use std::path::{Path, PathBuf};

use plasmid_core::internal::sort;
use plasmid_core::persist;

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::place::{DAMAGED, KEYS, Place, has_keys, io_error};
use crate::store::held_file::HeldFile;
use crate::store::keys_file::{Frames, has_empty_frame};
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

/// The other processes that use a directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Company {
    #[default]
    Nobody,
    ThisRelease,
    /// Such a process takes a replaced file for an orphan, and deletes whatever has its name then.
    EarlierRelease,
}

/// One pass through the files.
#[derive(Debug, Default)]
pub(super) struct Merge {
    /// The files of ended processes. Their locks keep other processes from merging them too.
    orphans: Vec<Other>,
    pub(super) company: Company,
    pub(super) findings: Findings,
    /// Whether there was no file, or one that is damaged, unreadable or restored.
    pub(super) may_lack_writes: bool,
}

/// The file of another process.
#[derive(Debug)]
struct Other {
    file: HeldFile,
    path: PathBuf,
    is_orphan: bool,
    damaged_at: Option<usize>,
}

impl Merge {
    /// Adds the keys of all files to `host`. Fails only if the host does, or if the process lacks
    /// resources.
    pub(super) fn all(place: &Place, host: &Lock) -> Result<Merge, Error> {
        'listing: loop {
            let (mut merge, mut others) = (Merge::default(), Vec::new());
            for path in place.list()? {
                match merge.open(&path) {
                    // Its keys have moved, perhaps into a new version of a file that is open here.
                    Ok(None) if has_keys(&path) => continue 'listing,
                    Ok(other) => others.extend(other),
                    Err(error) => merge.note(error)?,
                }
            }
            return merge.read(others, host);
        }
    }

    /// Like [`all`](Merge::all), for the files of ended processes. `own` is this process's file.
    pub(super) fn orphans(place: &Place, own: Option<&Path>, host: &Lock) -> Result<Merge, Error> {
        let (mut merge, mut others) = (Merge::default(), Vec::new());
        for path in place.list()?.iter().filter(|path| Some(path.as_path()) != own) {
            match merge.open(path) {
                Ok(other) => others.extend(other.filter(|other| other.is_orphan)),
                Err(error) => merge.note(error)?,
            }
        }
        merge.read(others, host)
    }

    /// Returns `None` if the file is gone.
    fn open(&mut self, path: &Path) -> Result<Option<Other>, Error> {
        let (file, is_unclaimed) = match open_and_test_claim(path) {
            Err(error) if error.kind() == ErrorKind::NotFound && !path.is_symlink() => {
                return Ok(None);
            }
            opened => opened.map_err(|error| io_error(path, "read", &error))?,
        };
        let is_unclaimed = is_unclaimed.unwrap_or_else(|error| {
            let error = io_error(path, "lock", &error);
            let advice = "Old files stay, and can bring back deleted keys: use a disk with locks";
            self.findings.problems.push(format!("{error}. {advice}"));
            false
        });
        // A running process also releases a file when a new one has taken its name.
        let is_orphan = is_unclaimed && file.is_at(path);
        if !is_orphan && has_keys(path) {
            let is_current = has_empty_frame(&*file);
            let owner = if is_current { Company::ThisRelease } else { Company::EarlierRelease };
            self.company = self.company.max(owner);
        }
        // An unfinished file can hold the room that this process needs.
        if is_orphan && !has_keys(path) && fs::remove_file(path).is_ok() {
            return Ok(None);
        }
        Ok(Some(Other { file, path: path.into(), is_orphan, damaged_at: None }))
    }

    fn read(mut self, mut others: Vec<Other>, host: &Lock) -> Result<Merge, Error> {
        // In this order, most old values meet their deletes, and need not be set aside.
        sort::by_cached_key(&mut others, |it| {
            it.file.metadata().and_then(|file| file.modified()).ok()
        });
        self.may_lack_writes |= others.is_empty() || others.iter().any(Other::is_restored);
        for other in others {
            let merged = has_keys(&other.path).then(|| merge(&other.file, &other.path, host));
            self.may_lack_writes |= matches!(merged, Some(Ok(Some(_damaged_at))));
            match merged.transpose() {
                Ok(_) if !other.is_orphan => {}
                Ok(damage) => self.orphans.push(Other { damaged_at: damage.flatten(), ..other }),
                Err(error) => self.note(error)?,
            }
        }
        sort::by(&mut self.orphans, |one, other| one.path.cmp(&other.path));
        Ok(self)
    }

    /// Turns the error of one file into a problem. Returns any other error.
    fn note(&mut self, error: Error) -> Result<(), Error> {
        if !matches!(error, Error::File { .. }) || error.is_shortage() {
            return Err(error);
        }
        self.may_lack_writes = true;
        self.findings.problems.push(format!(
            "{error}. Keys that only this file has are missing: give it the owner of its \
             directory, or delete it"
        ));
        Ok(())
    }

    /// The bytes that removing the orphans frees.
    pub(super) fn orphans_len(&self) -> u64 {
        let intact = self.orphans.iter().filter(|orphan| orphan.damaged_at.is_none());
        intact.flat_map(|orphan| orphan.file.metadata()).map(|file| file.len()).sum()
    }

    /// Warns that no new file has taken the keys of the orphans, and of the damage in them.
    pub(super) fn keep_orphans(&mut self, error: &Error) {
        let damaged = self.orphans.iter().filter(|orphan| orphan.damaged_at.is_some());
        let describe = |orphan: &Other| {
            let path = orphan.path.display();
            format!("'{path}' is damaged or an incomplete copy, so some keys may be missing or old")
        };
        self.findings.warnings.extend(damaged.map(describe).chain([error.to_string()]));
    }

    /// Removes the orphans. Call this when their keys are on the disk, in the file `successor`.
    /// `take_name` returns whether that file has replaced the orphan with a given path.
    pub(super) fn remove_orphans(
        &mut self,
        successor: &Metadata,
        take_name: impl Fn(&Path) -> bool,
    ) {
        for orphan in std::mem::take(&mut self.orphans) {
            match orphan.remove(successor, &take_name) {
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

impl Other {
    /// Whether the file was created after its last write. `rsync -a` restores files in this way,
    /// and leaves those of the slots alone, because they are unchanged.
    fn is_restored(&self) -> bool {
        self.file.metadata().is_ok_and(|it| it.created().ok() > it.modified().ok())
    }

    /// Returns a warning if the file is kept because of damage.
    fn remove(
        &self,
        successor: &Metadata,
        take_name: impl Fn(&Path) -> bool,
    ) -> io::Result<Option<String>> {
        if !files::owner_can_read(&self.file.metadata()?, successor) {
            return Err(io::Error::other("it belongs to a user who cannot read the newer files"));
        }
        let Some(at) = self.damaged_at else {
            let is_replaced = has_keys(&self.path) && take_name(&self.path);
            return if is_replaced { Ok(None) } else { fs::remove_file(&self.path).map(|()| None) };
        };
        let kept = with_suffix(&self.path, DAMAGED);
        fs::rename(&self.path, &kept)?;
        Ok(Some(format!(
            "a file of shared keys is damaged at byte {at}, or is an incomplete copy, so some keys \
             may be missing or old: check the disk, and then delete '{}'",
            kept.display()
        )))
    }
}

/// Gives the files new names if no process uses them, so that a restored copy replaces none.
pub(super) fn rename_unused(place: &Place) -> Option<()> {
    let mut paths = place.list().ok()?;
    // Of several processes that close at once, only one gets the first file.
    sort::ascending(&mut paths);
    let open = |path: &PathBuf| Merge::default().open(path).ok()?.filter(|it| it.is_orphan);
    let all: Option<Vec<Other>> = paths.iter().filter(|it| has_keys(it)).map(open).collect();
    let rename = |it: &Other| fs::rename(&it.path, with_suffix(&place.new_name().ok()?, KEYS)).ok();
    all?.iter().try_for_each(rename)
}

/// Adds the keys of a file to `host`. Returns the offset of its first damage.
fn merge(mut file: &File, path: &Path, host: &Lock) -> Result<Option<usize>, Error> {
    let failed = |error| io_error(path, "read", &error);
    let open = |part| Frames::new(part).map_err(failed)?.map_err(|it| Error::file(Some(path), it));
    file.rewind().map_err(failed)?;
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
    read.map_err(failed).and(result)?;
    if is_whole {
        let objections = merge.objections(&host.read(|host| host.view().clone())?);
        host.write(|host| persist::adopt_shared(host, &objections))??;
    }
    Ok(frames.damaged_at)
}

/// Also returns whether no process has a claim on the file. If so, none can get one meanwhile.
fn open_and_test_claim(path: &Path) -> io::Result<(HeldFile, io::Result<bool>)> {
    // Opening a pipe would block.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    files::open_and_test_claim(path, HeldFile::new)
}
