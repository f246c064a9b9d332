//! Merges the files of other processes. A file that cannot be used is a problem, never an error.

use std::io::{self, ErrorKind, Read as _};
use std::path::{Path, PathBuf};

use plasmid_core::persist;

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::place::{DAMAGED, Directory, KEYS, has_keys, io_error};
use crate::store::keys_file::{Frames, is_of_old_release};
use crate::sys::file_system::{Access, File, FileSystem, Kind, with_suffix};

/// What a look at the other files has found.
#[derive(Debug, Default)]
pub(crate) struct MergeFindings {
    /// The troubles that last until somebody acts.
    pub(crate) problems: Vec<String>,
    /// The troubles that are over, and are told once.
    pub(crate) warnings: Vec<String>,
}

/// One pass through the files.
#[derive(Debug, Default)]
pub(super) struct Merge {
    /// The files of ended processes. Their claims keep other processes from merging them too.
    orphans: Vec<Other>,
    /// Whether another process uses the directory, and whether one runs an
    /// [old release](super::old_release).
    pub(super) has_running_process: bool,
    pub(super) has_old_release: bool,
    pub(super) findings: MergeFindings,
    /// Whether a file is damaged or unreadable.
    pub(super) may_lack_writes: bool,
}

/// The file of another process.
#[derive(Debug)]
struct Other {
    file: File,
    path: PathBuf,
    is_orphan: bool,
    damaged_at: Option<usize>,
}

impl Merge {
    /// Adds the keys of all files to `host`. Fails only if the host does, or if the process lacks
    /// resources.
    pub(super) fn all(place: &Directory, host: &Lock) -> Result<Merge, Error> {
        'listing: loop {
            let mut merge = Merge::default();
            let mut others = Vec::new();
            for path in place.list()? {
                match merge.open(&*place.fs, &path) {
                    // Its keys have moved, perhaps into a new version of a file that is open here.
                    Ok(None) if has_keys(&path) => continue 'listing,
                    Ok(None) => {}
                    Ok(Some(other)) => others.push(other),
                    Err(error) => merge.add_problem(error)?,
                }
            }
            return merge.read(others, host);
        }
    }

    /// Like [`all`](Merge::all), for the files of ended processes. `own` is this process's file.
    pub(super) fn orphans(
        place: &Directory,
        own: Option<&Path>,
        host: &Lock,
    ) -> Result<Merge, Error> {
        let mut merge = Merge::default();
        let mut others = Vec::new();
        for path in place.list()?.iter().filter(|path| Some(path.as_path()) != own) {
            match merge.open(&*place.fs, path) {
                Ok(Some(other)) if other.is_orphan => others.push(other),
                Ok(_) => {}
                Err(error) => merge.add_problem(error)?,
            }
        }
        merge.read(others, host)
    }

    /// Returns `None` if the file is gone.
    fn open(&mut self, fs: &dyn FileSystem, path: &Path) -> Result<Option<Other>, Error> {
        let (file, is_claimed) = match self.claim_or_open(fs, path) {
            Err(error) if error.kind() == ErrorKind::NotFound && !fs.is_link(path) => {
                return Ok(None);
            }
            opened => opened.map_err(|error| io_error(path, "read", &error))?,
        };
        // A running process also releases a file when a new one has taken its name.
        let is_orphan = is_claimed && file.is_at(fs, path);
        if !is_orphan && has_keys(path) {
            self.has_running_process = true;
            self.has_old_release |= is_of_old_release(file.reader());
        }
        // An unfinished file can hold the room that this process needs.
        if is_orphan && !has_keys(path) && fs.remove(path).is_ok() {
            return Ok(None);
        }
        Ok(Some(Other { file, path: path.into(), is_orphan, damaged_at: None }))
    }

    /// Also returns whether this process has got the claim of the file.
    fn claim_or_open(&mut self, fs: &dyn FileSystem, path: &Path) -> io::Result<(File, bool)> {
        // Opening a pipe would block.
        if fs.stat(path)?.kind != Kind::File {
            return Err(io::Error::other("it is not a regular file"));
        }
        let error = match fs.claim(path) {
            Ok(file) => return Ok((file, true)),
            Err(error) => error,
        };
        let file = fs.open(path, Access::Read)?;
        if !matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::NotFound) {
            let error = io_error(path, "lock", &error);
            let advice = "Old files stay, and can bring back deleted keys: use a disk with locks";
            self.findings.problems.push(format!("{error}. {advice}"));
        }
        Ok((file, false))
    }

    fn read(mut self, mut others: Vec<Other>, host: &Lock) -> Result<Merge, Error> {
        // Oldest first, so that most old values are simply replaced by the deletes in newer files.
        others.sort_by_cached_key(|it| it.file.stat().ok().map(|file| file.modified));
        for other in others {
            let merged = if has_keys(&other.path) {
                merge(&other.file, &other.path, host)
            } else {
                Ok(None)
            };
            self.may_lack_writes |= matches!(merged, Ok(Some(_damaged_at)));
            match merged {
                Ok(_) if !other.is_orphan => {}
                Ok(damaged_at) => self.orphans.push(Other { damaged_at, ..other }),
                Err(error) => self.add_problem(error)?,
            }
        }
        self.orphans.sort_by(|one, other| one.path.cmp(&other.path));
        Ok(self)
    }

    /// Turns the error of one file into a problem. Returns any other error.
    fn add_problem(&mut self, error: Error) -> Result<(), Error> {
        if !matches!(error, Error::File { .. }) || error.is_shortage() {
            return Err(error);
        }
        self.may_lack_writes = true;
        let mut problem = format!("{error}. Keys that only this file has are missing");
        if error.io_kind() == Some(ErrorKind::PermissionDenied) {
            problem.push_str(": give it to the user of this process, or delete it");
        }
        self.findings.problems.push(problem);
        Ok(())
    }

    pub(super) fn has_damaged_orphan(&self) -> bool {
        self.orphans.iter().any(|orphan| orphan.damaged_at.is_some())
    }

    /// The bytes that removing the orphans frees.
    pub(super) fn orphans_len(&self) -> u64 {
        let intact = self.orphans.iter().filter(|orphan| orphan.damaged_at.is_none());
        intact.flat_map(|orphan| orphan.file.stat()).map(|file| file.len).sum()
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

    /// Removes the orphans. Call this when a file of the user `owner` has their keys on the disk.
    /// `take_name` returns whether that file has replaced the orphan with a given path.
    pub(super) fn remove_orphans(
        &mut self,
        fs: &dyn FileSystem,
        owner: u32,
        take_name: impl Fn(&Path) -> bool,
    ) {
        for orphan in std::mem::take(&mut self.orphans) {
            match orphan.remove(fs, owner, &take_name) {
                Ok(Some(warning)) => self.findings.warnings.push(warning),
                Ok(None) => {}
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
    /// Returns a warning if the file is kept because of damage.
    fn remove(
        &self,
        fs: &dyn FileSystem,
        new_owner: u32,
        take_name: impl Fn(&Path) -> bool,
    ) -> io::Result<Option<String>> {
        // Another file can have taken the name since the claim.
        if !self.file.is_at(fs, &self.path) {
            return Ok(None);
        }
        // Only root and its owner can read the new file.
        if ![0, new_owner].contains(&self.file.stat()?.owner) {
            return Err(io::Error::other("it belongs to a user who cannot read the newer files"));
        }
        let Some(at) = self.damaged_at else {
            let is_replaced = has_keys(&self.path) && take_name(&self.path);
            return if is_replaced { Ok(None) } else { fs.remove(&self.path).map(|()| None) };
        };
        let kept = with_suffix(&self.path, DAMAGED);
        fs.rename(&self.path, &kept)?;
        Ok(Some(format!(
            "a file of shared keys is damaged at byte {at}, or is an incomplete copy, so some keys \
             may be missing or old: check the disk, and then delete '{}'",
            kept.display()
        )))
    }
}

/// Gives the files new names if no process uses them, so that a restored copy replaces none.
pub(super) fn rename_unused(place: &Directory) -> Option<()> {
    let mut unused = Vec::new();
    // Of several processes that close at once, only one gets the first file.
    for path in place.list_with(&[KEYS]).ok()? {
        let other = Merge::default().open(&*place.fs, &path).ok()??;
        if !other.is_orphan {
            return None;
        }
        unused.push(other);
    }
    for other in &unused {
        place.fs.rename(&other.path, &place.new_name(KEYS).ok()?).ok()?;
    }
    Some(())
}

/// Adds the keys of a file to `host`. Returns the offset of its first damage.
fn merge(file: &File, path: &Path, host: &Lock) -> Result<Option<usize>, Error> {
    let damaged_at = merge_start(file, u64::MAX, path, host)?;
    // A power cut can damage the end. The part before that still knows which keys were deleted.
    if let Some(len) = damaged_at {
        merge_start(file, len as u64, path, host)?;
    }
    Ok(damaged_at)
}

/// Like [`merge`], for the first `max_len` bytes. Their record of deletes counts only if they have
/// no damage.
fn merge_start(
    file: &File,
    max_len: u64,
    path: &Path,
    host: &Lock,
) -> Result<Option<usize>, Error> {
    let failed = |error| io_error(path, "read", &error);
    let open = |len| {
        let frames = Frames::new(file.reader().take(len)).map_err(failed)?;
        frames.map_err(|error| Error::file(Some(path), error))
    };
    let mut merge = persist::Merge::default();
    let mut frames = open(max_len)?;
    let len = frames.read(|records| merge.survey(records).is_ok()).map_err(failed)?;
    let is_whole = frames.damaged_at.is_none();
    let mut result = Ok(());
    // The file of a running process can grow meanwhile.
    let read = open(len as u64)?.read(|records| {
        // The first pass has already counted any invalid record as damage.
        result = host.write(|host| _ = merge.apply(host, records, is_whole));
        true
    });
    read.map_err(failed)?;
    result?;
    if is_whole {
        let objections = merge.objections(&host.read(|host| host.view().clone())?);
        host.write(|host| persist::adopt_shared(host, &objections))??;
    }
    Ok(frames.damaged_at)
}
