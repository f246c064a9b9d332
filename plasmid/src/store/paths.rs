//! Finds the real place of a state file, and creates the files beside it.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Component, Path, PathBuf};

use crate::sys::files::{copy_access, make_private};

/// The number of symbolic links that Linux follows in one path.
const MAX_LINKS: usize = 40;

/// Returns an absolute path without symbolic links, even if the file does not exist yet. So it
/// names the same file after the working directory or a link has changed.
pub(crate) fn resolve(path: &Path) -> io::Result<PathBuf> {
    // `fs::canonicalize` crashes in PHP with jemalloc: it frees memory of another allocator.
    let (mut real, mut rest, mut links) = (PathBuf::new(), std::path::absolute(path)?, 0);
    loop {
        let mut parts = rest.components();
        match parts.next() {
            None => return Ok(real),
            Some(Component::ParentDir) if real.is_dir() => drop(real.pop()),
            Some(Component::CurDir) => {}
            Some(part) => real.push(part),
        }
        rest = parts.as_path().into();
        // After too many links, the first use of the path gives the error.
        if let Some(target) = fs::read_link(&real).ok().filter(|_| links < MAX_LINKS) {
            real.pop();
            (rest, links) = (target.join(rest), links + 1);
        }
    }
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
