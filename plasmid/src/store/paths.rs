//! Finds the real place of a state file, and creates the files beside it.

use std::ffi::OsString;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

/// The number of symbolic links that Linux follows in one path.
const MAX_LINKS: usize = 40;

/// Returns an absolute path without symbolic links, even if the file does not exist yet. So it
/// names the same file after the working directory or a link has changed.
pub(crate) fn resolve(path: &Path) -> io::Result<PathBuf> {
    let mut path = std::path::absolute(path)?;
    for _ in 0..MAX_LINKS {
        let Ok(target) = fs::read_link(&path) else { break };
        path.pop();
        path.push(target);
    }
    let in_real_directory = || Some(fs::canonicalize(path.parent()?).ok()?.join(path.file_name()?));
    // If neither exists, the first use of the path gives the error.
    Ok(fs::canonicalize(&path).ok().or_else(in_real_directory).unwrap_or(path))
}

pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(suffix);
    name.into()
}

/// Creates an empty file at `path`, with the owner and the permissions of the file `model` if that
/// exists. The contents may be confidential, and the model's owner must still be able to read them.
pub(crate) fn create_like(path: &Path, model: &Path) -> io::Result<File> {
    let model = match fs::metadata(model) {
        Ok(model) => Some(model),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    // A file that a crash has left can be read-only, or another user's.
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    if model.is_some() {
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }
    let file = options.write(true).create_new(true).open(path)?;
    if let Some(model) = model {
        // Set the permissions first: a process may be able to give a file away, but not to change
        // another user's file.
        file.set_permissions(model.permissions())?;
        copy_owner(&model, &file)?;
    }
    Ok(file)
}

/// Gives `file` the group and the user of `model`, as far as this process may do so.
#[cfg(unix)]
pub(super) fn copy_owner(model: &Metadata, file: &File) -> io::Result<()> {
    use std::io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
    use std::os::unix::fs::{MetadataExt as _, fchown};
    let own = file.metadata()?;
    if (own.uid(), own.gid()) == (model.uid(), model.gid()) {
        return Ok(());
    }
    // Only root may change the user, but every member of a group may choose that group.
    for (user, group) in [(None, Some(model.gid())), (Some(model.uid()), None)] {
        fchown(file, user, group).or_else(|error| match error.kind() {
            PermissionDenied | InvalidInput | Unsupported => Ok(()),
            _ => Err(error),
        })?;
    }
    Ok(())
}

#[cfg(not(unix))]
pub(super) fn copy_owner(_: &Metadata, _: &File) -> io::Result<()> {
    Ok(())
}
