//! The operations on files that the standard library has only for Unix.

use std::ffi::OsString;
use std::fs::{self, File, Metadata, OpenOptions, Permissions};
use std::io;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::{
    FileExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown,
};
use std::path::Path;
use std::time::Duration;

use nix::errno::Errno;

use crate::sys::file_system::{FreeSpace, Stat};

/// The operating system's code for a directory in place of a file.
pub(crate) const IS_A_DIRECTORY: i32 = Errno::EISDIR as i32;

/// Whether an operation has failed because another program has the file open. Never on Unix.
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

/// Makes the new name of `_file` in `directory` durable. Some file systems, such as shared folders,
/// cannot sync a directory. Nothing more can be done there.
pub(crate) fn sync_name(_file: &File, directory: &Path) -> io::Result<()> {
    let directory = File::open(directory)?;
    let synced = directory.sync_all().or_else(|error| sync_plainly(&directory, error));
    synced.or_else(|error| if is_refusal(&error) { Ok(()) } else { Err(error) })
}

/// On macOS, the standard library syncs with `F_FULLFSYNC`. Network file systems refuse that call,
/// and get `fsync`. Any other `error` stands, because a second sync could hide lost data.
fn sync_plainly(file: &File, error: io::Error) -> io::Result<()> {
    if cfg!(target_vendor = "apple") && is_refusal(&error) {
        Ok(nix::unistd::fsync(file)?)
    } else {
        Err(error)
    }
}

/// Whether the file system does not have the operation that has failed.
fn is_refusal(error: &io::Error) -> bool {
    let refusals = [Errno::ENOTSUP, Errno::EOPNOTSUPP, Errno::ENOTTY, Errno::EINVAL];
    error.raw_os_error().is_some_and(|code| refusals.contains(&Errno::from_raw(code)))
}

/// A plain rename. On Unix, an open file never blocks it, so it needs no retries.
pub(crate) fn rename_patiently(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)
}

/// Returns the file's creation time, which distinguishes files that reuse one inode number. This
/// calls `statx` directly, because the standard library has no creation times with musl.
#[cfg(target_os = "linux")]
pub(crate) fn birth(file: &File) -> Option<u64> {
    use rustix::fs::{AtFlags, StatxFlags, statx};
    let found = statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::BTIME).ok()?;
    let time = Duration::new(found.stx_btime.tv_sec.try_into().ok()?, found.stx_btime.tv_nsec);
    let is_known = found.stx_mask & StatxFlags::BTIME.bits() != 0 && !time.is_zero();
    is_known.then_some(time.as_nanos() as u64)
}

/// macOS never reuses an inode number, so a constant is enough. Programs can set its creation
/// times, so those would not help.
#[cfg(not(target_os = "linux"))]
pub(crate) const fn birth(_: &File) -> Option<u64> {
    if cfg!(target_vendor = "apple") { Some(0) } else { None }
}

/// Makes `options` create a file that only this user can read.
pub(crate) fn make_private(options: &mut OpenOptions) {
    options.mode(0o600);
}

/// Gives `file` the group and the user of `model`, if this process is privileged.
pub(crate) fn copy_owner(model: &Metadata, file: &File) -> io::Result<()> {
    try_chown(file, None, Some(model.gid()), is_privileged)?;
    try_chown(file, Some(model.uid()), None, is_privileged)
}

/// Gives the private `file` the owner and the permissions of `model`, which is at `path`. If the
/// group or the access list cannot be copied, the group loses its own access.
pub(crate) fn copy_access(path: &Path, model: &Metadata, file: &File) -> io::Result<()> {
    try_chown(file, None, Some(model.gid()), || is_privileged() || may_choose(model.gid()))?;
    let is_alike = file.metadata()?.gid() == model.gid() && copy_access_list(path, file).is_ok();
    let mode = if is_alike { model.mode() } else { without_group(model.mode()) };
    file.set_permissions(Permissions::from_mode(mode))?;
    // This comes last: a process may be able to give a file away, but not to change it afterwards.
    try_chown(file, Some(model.uid()), None, is_privileged)
}

/// The mode for a file whose group or access list could not be copied. Any user may have moved
/// between the classes "group" and "others", so both get only the permissions that both had.
const fn without_group(mode: u32) -> u32 {
    let common = mode & (mode >> 3) & 0o7;
    mode & !0o77 | common << 3 | common
}

/// Returns a field of the process's status on Linux.
fn status(name: &str) -> Option<String> {
    let text = fs::read_to_string("/proc/self/status").ok()?;
    text.lines().find_map(|line| Some(line.strip_prefix(name)?.strip_prefix(':')?.trim().into()))
}

/// Whether the process may change a file's owner. On Linux, that is `CAP_CHOWN`, which is bit 0.
fn is_privileged() -> bool {
    let capabilities = status("CapEff").and_then(|hex| u64::from_str_radix(&hex, 16).ok());
    capabilities.map_or_else(|| nix::unistd::geteuid().is_root(), |bits| bits & 1 == 1)
}

/// Whether the process may give a file to this group, without a sandbox in the way.
fn may_choose(group: u32) -> bool {
    let is = |name, value: &str| status(name).as_deref() == Some(value);
    let is_listed = |all: String| all.split(' ').any(|one| one.parse() == Ok(group));
    let is_member =
        nix::unistd::getegid().as_raw() == group || status("Groups").is_none_or(is_listed);
    is_member && !(is("Seccomp", "2") && is("NoNewPrivs", "1"))
}

/// Calls `fchown` only if `is_allowed`, because a seccomp filter can kill a process for trying.
fn try_chown(
    file: &File,
    user: Option<u32>,
    group: Option<u32>,
    is_allowed: impl FnOnce() -> bool,
) -> io::Result<()> {
    use std::io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
    let own = file.metadata()?;
    let is_done = user.is_none_or(|it| it == own.uid()) && group.is_none_or(|it| it == own.gid());
    if is_done || !is_allowed() {
        return Ok(());
    }
    fchown(file, user, group).or_else(|error| match error.kind() {
        PermissionDenied | InvalidInput | Unsupported => Ok(()),
        _ => Err(error),
    })
}

/// Copies the POSIX access list of `model`, because with a list, the mode's group bits are only a
/// mask for its entries. If `model` has none, this removes any list that `file` has inherited.
#[cfg(target_os = "linux")]
fn copy_access_list(model: &Path, file: &File) -> io::Result<()> {
    use rustix::fs::{XattrFlags, fremovexattr, fsetxattr, getxattr};
    use rustix::io::Errno;
    const NAME: &str = "system.posix_acl_access";
    let mut list = vec![0; 64 << 10];
    let copied = match getxattr(model, NAME, &mut list[..]) {
        Ok(len) => return Ok(fsetxattr(file, NAME, &list[..len], XattrFlags::empty())?),
        Err(Errno::NODATA) => fremovexattr(file, NAME),
        Err(error) => Err(error),
    };
    match copied {
        Ok(()) | Err(Errno::NODATA | Errno::OPNOTSUPP) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// The access lists of other systems do not change the meaning of the mode.
#[cfg(not(target_os = "linux"))]
const fn copy_access_list(_: &Path, _: &File) -> io::Result<()> {
    Ok(())
}

/// Gives a file a descriptor above 2. If the program has closed standard output or standard error,
/// a file can get that number, and any printed line would overwrite it.
pub(crate) fn avoid_standard_streams(file: File) -> io::Result<File> {
    // The standard library gives a clone a number of at least 3.
    if file.as_raw_fd() <= 2 { file.try_clone() } else { Ok(file) }
}

pub(crate) fn open_to_read(path: &Path) -> io::Result<File> {
    File::open(path)
}

/// Falls back to read-only access, because the file may be another user's. That is enough to lock
/// it, except on network file systems.
pub(crate) fn open_to_write(path: &Path) -> io::Result<File> {
    match File::options().read(true).write(true).open(path) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => File::open(path),
        opened => avoid_standard_streams(opened?),
    }
}

/// Opens a file for a call of [`claim`].
pub(crate) fn open_to_claim(path: &Path) -> io::Result<File> {
    open_to_write(path)
}

/// Claims a file for this process alone. The lock is advisory, so others can still read the file.
pub(crate) fn claim(file: &File) -> io::Result<()> {
    Ok(file.try_lock()?)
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

/// Creates a named pipe.
#[cfg(all(test, feature = "node"))]
pub(crate) fn create_pipe(path: &Path) -> io::Result<()> {
    nix::unistd::mkfifo(path, nix::sys::stat::Mode::S_IRWXU).map_err(io::Error::from)
}

pub(crate) fn stat(file: &File) -> io::Result<Stat> {
    Ok(describe(&file.metadata()?))
}

pub(crate) fn stat_at(path: &Path) -> io::Result<Stat> {
    Ok(describe(&fs::metadata(path)?))
}

fn describe(file: &Metadata) -> Stat {
    let changed = Duration::new(file.ctime().max(0) as u64, file.ctime_nsec() as u32);
    Stat {
        owner: file.uid(),
        identity: [file.dev(), file.ino()],
        changed: Some(changed),
        is_deleted: file.nlink() == 0,
        ..Stat::portable(file)
    }
}

pub(crate) fn host_name() -> OsString {
    nix::unistd::gethostname().unwrap_or_default()
}

/// A text that changes each time the machine starts, if the system tells one.
pub(crate) fn boot_id() -> Option<String> {
    std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()
}

pub(crate) fn free_space(path: &Path) -> Option<FreeSpace> {
    let volume = nix::sys::statvfs::statvfs(path).ok().filter(|volume| volume.blocks() > 0)?;
    let bytes = |blocks| u64::try_from(u128::from(blocks) * u128::from(volume.fragment_size()));
    let has_more = is_root_of_machine() && !is_on_btrfs(path);
    let for_root = if has_more { bytes(volume.blocks_free()).ok()? } else { 0 };
    Some(FreeSpace { for_all: bytes(volume.blocks_available()).ok()?, for_root })
}

/// Whether this process is the real root, which may use a volume's reserved blocks. The root of a
/// user namespace may not, and is recognised by not owning `/proc/sys`.
fn is_root_of_machine() -> bool {
    let is_foreign = fs::metadata("/proc/sys").is_ok_and(|it| it.uid() != 0);
    nix::unistd::geteuid().is_root() && !is_foreign
}

/// Btrfs reserves no blocks for root. Its extra free blocks are for metadata, so no file gets them.
#[cfg(target_os = "linux")]
fn is_on_btrfs(path: &Path) -> bool {
    const MAGIC: u32 = 0x9123_683e;
    rustix::fs::statfs(path).is_ok_and(|volume| volume.f_type as u32 == MAGIC)
}

#[cfg(not(target_os = "linux"))]
const fn is_on_btrfs(_: &Path) -> bool {
    false
}

/// The error of a write to a full volume.
pub(crate) fn disk_full() -> io::Error {
    Errno::ENOSPC.into()
}
