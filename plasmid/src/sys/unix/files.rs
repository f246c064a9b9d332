//! The operations on files that the standard library has only for Unix.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;

use nix::errno::Errno;

/// The operating system's code for a directory in place of a file.
pub(crate) const IS_A_DIRECTORY: i32 = Errno::EISDIR as i32;

/// Whether an operation has failed because another program has the file open. That can pass.
pub(crate) const fn is_held(_: Option<i32>) -> bool {
    false
}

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

/// Makes the contents of a file durable.
pub(crate) fn sync(file: &File) -> io::Result<()> {
    file.sync_data().or_else(|error| sync_plainly(file, error))
}

/// Makes the name durable that `_file` has just got in `directory`.
pub(crate) fn sync_name(_file: Option<&File>, directory: &Path) -> io::Result<()> {
    let directory = File::open(directory)?;
    directory.sync_all().or_else(|error| sync_plainly(&directory, error))
}

/// On macOS, the standard library syncs with `F_FULLFSYNC`. Network file systems refuse that call,
/// and get `fsync`. Any other `error` stands, because a second sync could hide lost data.
fn sync_plainly(file: &File, error: io::Error) -> io::Result<()> {
    let refusals = [Errno::ENOTSUP, Errno::EOPNOTSUPP, Errno::ENOTTY, Errno::EINVAL];
    let is_refused =
        error.raw_os_error().is_some_and(|code| refusals.contains(&Errno::from_raw(code)));
    if cfg!(target_vendor = "apple") && is_refused {
        Ok(nix::unistd::fsync(file)?)
    } else {
        Err(error)
    }
}

/// Renames a file, and replaces any file at `to`. `_open` is this process's handle of that file,
/// which a platform may have to close first.
pub(crate) fn replace(from: &Path, to: &Path, _open: &mut Option<File>) -> io::Result<()> {
    fs::rename(from, to)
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
pub(crate) fn is_pipe(kind: fs::FileType) -> bool {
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
