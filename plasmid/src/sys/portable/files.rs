//! Files without owners, modes or advisory locks.

use std::ffi::OsString;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, Seek as _, SeekFrom, Write as _};
#[cfg(windows)]
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::Path;
use std::thread;
use std::time::Duration;

use crate::sys::file_system::{FreeSpace, Stat};

// These are error codes of Windows.
const ACCESS_DENIED: i32 = 5;
const SHARING_VIOLATION: i32 = 32;
const LOCK_VIOLATION: i32 = 33;
pub(crate) const IS_A_DIRECTORY: i32 = 336;

pub(crate) const fn is_held(code: Option<i32>) -> bool {
    matches!(code, Some(SHARING_VIOLATION | LOCK_VIOLATION))
}

/// Windows has no limit on open files that a process reaches before its memory ends.
pub(crate) const fn lacks_descriptors(_: Option<i32>) -> bool {
    false
}

/// Converts an error of Windows to an `errno` of Microsoft's C library.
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

pub(crate) fn sync(file: &File) -> io::Result<()> {
    file.sync_data()
}

/// Flushing a file also stores its metadata, which on NTFS includes its name. Not every file system
/// can flush a directory, so that is only tried.
pub(crate) fn sync_name(file: &File, directory: &Path) -> io::Result<()> {
    let _ = for_directories().write(true).open(directory).and_then(|it| it.sync_all());
    file.sync_all()
}

/// Returns options that open a directory as well as a file.
fn for_directories() -> OpenOptions {
    #[cfg_attr(not(windows), expect(unused_mut))]
    let mut options = File::options();
    #[cfg(windows)]
    {
        const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
        options.custom_flags(FILE_FLAG_BACKUP_SEMANTICS);
    }
    options
}

/// Distinguishes files with the same file number. NTFS never reuses a number within a volume, so
/// the volume's serial number is enough.
#[cfg(windows)]
pub(crate) fn birth(file: &File) -> Option<u64> {
    Some(winapi_util::file::information(file).ok()?.volume_serial_number())
}

#[cfg(not(windows))]
pub(crate) const fn birth(_: &File) -> Option<u64> {
    None
}

/// Renames with retries. Only NTFS can replace an open file, and only if every program that has it
/// open allows that.
pub(crate) fn rename_patiently(from: &Path, to: &Path) -> io::Result<()> {
    patiently(|| fs::rename(from, to)).map_err(|error| match error.raw_os_error() {
        // This code can also mean that the target is open. If it is writable, that is the cause.
        Some(ACCESS_DENIED) if is_writable(to) => io::Error::from_raw_os_error(SHARING_VIOLATION),
        _ => error,
    })
}

fn is_writable(path: &Path) -> bool {
    File::options()
        .write(true)
        .open(path)
        .map_or_else(|error| is_held(error.raw_os_error()), |_| true)
}

/// Repeats `work` for a quarter of a second while its file may be in use. Virus scanners and
/// indexers open files briefly, and a deleted file denies access until its last handle is closed.
fn patiently<T>(work: impl Fn() -> io::Result<T>) -> io::Result<T> {
    for attempt in 0..8 {
        match work().map_err(|error| (error.raw_os_error(), error)) {
            Err((code, _)) if code == Some(ACCESS_DENIED) || is_held(code) => {
                thread::sleep(Duration::from_millis(1 << attempt));
            }
            result => return result.map_err(|(_, error)| error),
        }
    }
    work()
}

/// Does nothing, because a new file inherits the access rights of its directory.
pub(crate) const fn make_private(_: &mut OpenOptions) {}

pub(crate) const fn copy_owner(_: &Metadata, _: &File) -> io::Result<()> {
    Ok(())
}

pub(crate) fn copy_access(_: &Path, model: &Metadata, file: &File) -> io::Result<()> {
    file.set_permissions(model.permissions())
}

pub(crate) const fn avoid_standard_streams(file: File) -> io::Result<File> {
    Ok(file)
}

pub(crate) fn open_to_read(path: &Path) -> io::Result<File> {
    patiently(|| File::open(path))
}

pub(crate) fn open_to_write(path: &Path) -> io::Result<File> {
    match File::options().read(true).write(true).open(path) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => File::open(path),
        opened => opened,
    }
}

/// Opens a file for writing, unless another process has done so. No other one can do so then.
pub(crate) fn open_to_claim(path: &Path) -> io::Result<File> {
    let mut only_writer = File::options();
    #[cfg(windows)]
    {
        const FILE_SHARE_READ: u32 = 1;
        const FILE_SHARE_DELETE: u32 = 4;
        only_writer.share_mode(FILE_SHARE_READ | FILE_SHARE_DELETE);
    }
    match only_writer.read(true).write(true).open(path) {
        // A deleted file denies access until its last handle is closed.
        Err(error) if matches!(error.raw_os_error(), Some(SHARING_VIOLATION | ACCESS_DENIED)) => {
            Err(io::ErrorKind::WouldBlock.into())
        }
        opened => opened,
    }
}

/// Does nothing: having the file open for writing already makes `open_to_claim` fail in other
/// processes. On Windows, a lock would keep readers out too.
pub(crate) const fn claim(_: &File) -> io::Result<()> {
    Ok(())
}

#[cfg(feature = "node")]
pub(crate) const fn is_pipe(_: fs::FileType) -> bool {
    false
}

#[cfg(feature = "node")]
pub(crate) fn open_without_blocking(path: &Path) -> io::Result<File> {
    File::open(path)
}

#[cfg(all(test, feature = "node"))]
pub(crate) fn create_pipe(_: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(windows)]
pub(crate) fn stat(file: &File) -> io::Result<Stat> {
    // Use 0 for the volume, because Wine forgets the volume of an open file that is renamed.
    let information = winapi_util::file::information(file)?;
    let identity = [0, information.file_index()];
    let is_deleted = information.number_of_links() == 0;
    Ok(Stat { identity, is_deleted, ..Stat::portable(&file.metadata()?) })
}

#[cfg(not(windows))]
pub(crate) fn stat(file: &File) -> io::Result<Stat> {
    Ok(Stat::portable(&file.metadata()?))
}

/// Windows tells the identity only of an open file. A handle without access rights causes no
/// sharing violation in other processes.
pub(crate) fn stat_at(path: &Path) -> io::Result<Stat> {
    let mut options = for_directories();
    #[cfg(windows)]
    options.access_mode(0);
    stat(&options.read(true).open(path)?)
}

pub(crate) fn host_name() -> OsString {
    std::env::var_os("COMPUTERNAME").unwrap_or_default()
}

pub(crate) const fn boot_id() -> Option<String> {
    None
}

pub(crate) const fn free_space(_: &Path) -> Option<FreeSpace> {
    None
}

pub(crate) fn disk_full() -> io::Error {
    io::ErrorKind::StorageFull.into()
}
