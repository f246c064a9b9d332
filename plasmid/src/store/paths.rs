//! Finds the real place of a state file, and creates the files beside it.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

use crate::sys::files::{copy_access, make_private};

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

/// Creates an empty file at `path`, with the owner and the permissions of the file at `model_path`,
/// if that exists. The contents may be confidential, and its owner must still be able to read them.
pub(crate) fn create_like(path: &Path, model_path: &Path) -> io::Result<File> {
    let model = match fs::metadata(model_path) {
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
    if model.is_some() {
        make_private(&mut options);
    }
    let file = options.write(true).create_new(true).open(path)?;
    if let Some(model) = model {
        copy_access(model_path, &model, &file)?;
    }
    Ok(file)
}
