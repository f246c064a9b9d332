//! Keeps this process out of a directory that a running process of 0.1.2 or older uses.
//!
//! Such a process can take a replaced file for one whose process has ended. It then deletes the
//! file that has taken the name, which may have the only copy of a write.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use crate::error::Error;
use crate::store::data_dir::place::{Directory, KEYS};
use crate::store::keys_file::is_of_old_release;
use crate::sys::file_system::{Access, FileSystem, Kind};

/// A process of this release also claims (locks) an old file, while it takes over the keys. So only
/// a claim that lasts through all these looks is a reason to refuse the directory.
const LOOKS: u32 = 200;
const PAUSE: Duration = Duration::from_millis(50);

/// Waits until no process claims a file of an old release, and fails if that takes too long.
pub(super) fn check_absent(place: &Directory) -> Result<(), Error> {
    for _ in 0..LOOKS {
        if !place.list_with(&[KEYS])?.iter().any(|path| is_in_old_use(&*place.fs, path)) {
            return Ok(());
        }
        place.fs.sleep(PAUSE);
    }
    Err(error(place))
}

pub(super) fn error(place: &Directory) -> Error {
    let text = "a running process of plasmid 0.1.2 or older keeps its keys there: upgrade that \
                process to 0.1.5 first, or stop it";
    place.error("use", &io::Error::new(ErrorKind::ResourceBusy, text))
}

fn is_in_old_use(fs: &dyn FileSystem, path: &Path) -> bool {
    // Opening a pipe would block.
    fs.stat(path).is_ok_and(|it| it.kind == Kind::File)
        && fs.open(path, Access::Read).is_ok_and(|file| is_of_old_release(file.reader()))
        && fs.claim(path).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
}
