//! Keeps this process out of a directory that a running process of 0.1.2 or older uses.
//!
//! Such a process can take a replaced file for one whose process has ended. It then deletes the
//! file that has taken the name, which may have the only copy of a write. So a process that
//! cannot be kept out, because it runs already, reuses no name while an old file is claimed.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::error::Error;
use crate::store::data_dir::place::{Directory, has_keys};
use crate::store::keys_file::is_of_old_release;
use crate::sys::file_system::{Access, FileSystem, Kind};

/// A newer process also claims (locks) an old file, to take over its keys. It has no file of its
/// own until it has read them, and these looks give it the time for that.
const LOOKS: u32 = 200;
const DELAY: Duration = Duration::from_millis(50);

/// Fails if old files stay claimed, although no newer process runs that could have claimed them.
pub(super) fn check_absent(place: &Directory) -> Result<(), Error> {
    let fs = &*place.fs;
    for _ in 0..LOOKS {
        // Opening a pipe would block.
        let mut files = place.list()?;
        files.retain(|path| fs.stat(path).is_ok_and(|it| it.kind == Kind::File));
        let (old, newer): (Vec<_>, Vec<_>) = files.iter().partition(|path| is_old(fs, path));
        let has_claim = |paths: &[&PathBuf]| paths.iter().any(|path| is_claimed(fs, path));
        if !has_claim(&old) || has_claim(&newer) {
            return Ok(());
        }
        fs.sleep(DELAY);
    }
    let text = "a running process of plasmid 0.1.2 or older keeps its keys there: upgrade that \
                process to 0.1.5 first, or stop it";
    Err(place.error("use", &io::Error::new(ErrorKind::ResourceBusy, text)))
}

fn is_old(fs: &dyn FileSystem, path: &Path) -> bool {
    has_keys(path) && fs.open(path, Access::Read).is_ok_and(|file| is_of_old_release(file.reader()))
}

fn is_claimed(fs: &dyn FileSystem, path: &Path) -> bool {
    fs.claim(path).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
}
