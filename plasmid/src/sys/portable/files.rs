//! Files without owners, modes or advisory locks.

use std::fs::{File, Metadata, OpenOptions};
use std::io::{self, Seek as _, SeekFrom, Write as _};
use std::path::Path;

/// The codes of Windows for a file that another program has opened or locked.
const SHARING_VIOLATION: i32 = 32;
const LOCK_VIOLATION: i32 = 33;

/// Windows has no limit on open files that a process reaches before its memory ends.
pub(crate) const fn lacks_descriptors(_: Option<i32>) -> bool {
    false
}

/// The numbers are those of Microsoft's C library.
pub(crate) const fn errno(kind: io::ErrorKind, code: i32) -> i32 {
    use io::ErrorKind as Kind;
    match (kind, code) {
        (Kind::NotFound, _) => 2,
        (Kind::OutOfMemory, _) => 12,
        (Kind::PermissionDenied, _) => 13,
        (Kind::ResourceBusy, _) | (_, SHARING_VIOLATION | LOCK_VIOLATION) => 16,
        (Kind::AlreadyExists, _) => 17,
        (Kind::NotADirectory, _) => 20,
        (Kind::IsADirectory, _) => 21,
        (Kind::InvalidInput | Kind::InvalidFilename, _) => 22,
        (Kind::FileTooLarge, _) => 27,
        (Kind::StorageFull | Kind::QuotaExceeded, _) => 28,
        (Kind::ReadOnlyFilesystem, _) => 30,
        // This is `EIO`.
        _ => 5,
    }
}

pub(crate) fn write_all_at(mut file: &File, at: u64, bytes: &[u8]) -> io::Result<()> {
    file.seek(SeekFrom::Start(at))?;
    file.write_all(bytes)
}

/// Syncing a directory is automatic or impossible.
pub(crate) const fn sync_directory(_: &Path) -> io::Result<()> {
    Ok(())
}

/// A new file inherits the access rights of its directory.
pub(crate) const fn make_private(_: &mut OpenOptions) {}

pub(crate) const fn copy_owner(_: &Metadata, _: &File) -> io::Result<()> {
    Ok(())
}

/// Having the file open for writing is the claim. On Windows, a lock would keep readers out.
pub(crate) const fn claim(_: &File) -> io::Result<()> {
    Ok(())
}

pub(crate) fn open_and_test_claim(path: &Path) -> io::Result<(File, bool)> {
    let mut without_writers = File::options();
    #[cfg(windows)]
    {
        const FILE_SHARE_READ: u32 = 1;
        const FILE_SHARE_DELETE: u32 = 4;
        use std::os::windows::fs::OpenOptionsExt as _;
        without_writers.share_mode(FILE_SHARE_READ | FILE_SHARE_DELETE);
    }
    match without_writers.read(true).open(path) {
        Ok(file) => Ok((file, true)),
        Err(_) => Ok((File::open(path)?, false)),
    }
}

#[cfg(feature = "node")]
pub(crate) const fn is_pipe(_: std::fs::FileType) -> bool {
    false
}

#[cfg(feature = "node")]
pub(crate) fn open_without_blocking(path: &Path) -> io::Result<File> {
    File::open(path)
}

#[cfg(all(test, feature = "node"))]
pub(crate) const fn create_pipe(_: &Path) -> Option<io::Result<()>> {
    None
}
