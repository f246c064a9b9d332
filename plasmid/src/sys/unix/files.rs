//! The operations on files that the standard library has only for Unix.

use std::fs::{File, Metadata, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;

/// Whether `code` is `ENFILE` or `EMFILE`. They have these numbers on every Unix, and no
/// [`io::ErrorKind`].
pub(crate) const fn lacks_descriptors(code: Option<i32>) -> bool {
    matches!(code, Some(23 | 24))
}

/// The `errno` of the C library for an error with the operating system's `code`.
pub(crate) const fn errno(_: io::ErrorKind, code: i32) -> i32 {
    code
}

pub(crate) fn write_all_at(file: &File, at: u64, bytes: &[u8]) -> io::Result<()> {
    file.write_all_at(bytes, at)
}

/// Makes the names in a directory durable.
pub(crate) fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Makes `options` create a file that only this user can read.
pub(crate) fn make_private(options: &mut OpenOptions) {
    options.mode(0o600);
}

/// Gives `file` the group and the user of `model`, as far as this process may do so.
pub(crate) fn copy_owner(model: &Metadata, file: &File) -> io::Result<()> {
    use std::io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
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

/// Marks a file that this process writes, until it is closed. Other processes can still read it.
pub(crate) fn claim(file: &File) -> io::Result<()> {
    Ok(file.try_lock()?)
}

/// Opens a file for reading. Also returns whether no process has a [`claim`] on it. If so, none can
/// get one while the file is open.
pub(crate) fn open_and_test_claim(path: &Path) -> io::Result<(File, bool)> {
    let file = File::open(path)?;
    let is_unclaimed = file.try_lock().is_ok();
    Ok((file, is_unclaimed))
}

/// Whether a file is a named pipe.
#[cfg(feature = "node")]
pub(crate) fn is_pipe(kind: std::fs::FileType) -> bool {
    std::os::unix::fs::FileTypeExt::is_fifo(&kind)
}

/// Opens a file for reading. If it is a pipe, neither this call nor a read waits for a writer.
#[cfg(feature = "node")]
pub(crate) fn open_without_blocking(path: &Path) -> io::Result<File> {
    File::options().read(true).custom_flags(nix::fcntl::OFlag::O_NONBLOCK.bits()).open(path)
}

/// Creates a named pipe. Returns `None` on a platform that has none among its files.
#[cfg(all(test, feature = "node"))]
pub(crate) fn create_pipe(path: &Path) -> Option<io::Result<()>> {
    Some(nix::unistd::mkfifo(path, nix::sys::stat::Mode::S_IRWXU).map_err(io::Error::from))
}
