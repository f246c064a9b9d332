//! Mounts a [`Directory`] with FUSE, so that other processes can use it.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, UNIX_EPOCH};

use fastrand::Rng;
use fuser::{
    BackgroundSession, BsdFileFlags, Config, Errno, FileAttr, FileHandle, FileType, Filesystem,
    FopenFlags, Generation, INodeNo, LockOwner, MountOption, OpenFlags, RenameFlags, ReplyAttr,
    ReplyCreate, ReplyData, ReplyEmpty, ReplyEntry, ReplyWrite, Request, TimeOrNow, WriteFlags,
};

use super::directory::Directory;

/// The inode number of the directory. Files have higher numbers.
const ROOT: u64 = 1;

/// The time for which the kernel may cache attributes. Caching is safe because all changes to a
/// mounted directory go through the kernel.
const ATTRIBUTE_TTL: Duration = Duration::from_secs(1);

/// A mounted file system.
pub(crate) struct Mounted {
    at: PathBuf,
    shared: Shared,
    session: Option<BackgroundSession>,
}

impl Mounted {
    /// Mounts an empty file system at the path `at`.
    pub(crate) fn new(at: &Path) -> io::Result<Mounted> {
        fs::create_dir_all(at)?;
        let mut mounted = Mounted { at: at.to_owned(), shared: Shared::default(), session: None };
        mounted.mount()?;
        Ok(mounted)
    }

    fn mount(&mut self) -> io::Result<()> {
        let mut config = Config::default();
        config.mount_options = vec![MountOption::FSName("plasmid-tests".to_owned())];
        let session = fuser::spawn_mount(self.shared.clone(), &self.at, &config)?;
        self.session = Some(session);
        Ok(())
    }

    /// Simulates a power cut, and remounts to clear the kernel's caches. No file may be open.
    /// Returns whether anything was lost.
    pub(crate) fn cut_power(&mut self, rng: &mut Rng) -> io::Result<bool> {
        self.unmount()?;
        let has_lost = self.shared.directory().cut_power(rng);
        self.mount()?;
        Ok(has_lost)
    }

    fn unmount(&mut self) -> io::Result<()> {
        self.session.take().map_or(Ok(()), BackgroundSession::umount_and_join)
    }
}

impl Drop for Mounted {
    fn drop(&mut self) {
        let _ = self.unmount();
        let _ = fs::remove_dir(&self.at);
    }
}

#[derive(Clone, Debug, Default)]
struct Shared(Arc<Mutex<Directory>>);

impl Shared {
    fn directory(&self) -> MutexGuard<'_, Directory> {
        self.0.lock().expect("no call panicked")
    }
}

const fn inode(file: u64) -> INodeNo {
    INodeNo(file + ROOT)
}

const fn number(inode: INodeNo) -> u64 {
    inode.0 - ROOT
}

fn attributes(directory: &mut Directory, inode: INodeNo) -> Result<FileAttr, Errno> {
    let (kind, size) = match inode.0 {
        ROOT => (FileType::Directory, 0),
        _ => {
            let file = directory.file(number(inode)).ok_or(Errno::ENOENT)?;
            (FileType::RegularFile, file.now().len() as u64)
        }
    };
    Ok(FileAttr {
        ino: inode,
        size,
        blocks: size.div_ceil(512),
        atime: UNIX_EPOCH,
        mtime: UNIX_EPOCH,
        ctime: UNIX_EPOCH,
        crtime: UNIX_EPOCH,
        kind,
        perm: 0o700,
        nlink: 1,
        uid: 0,
        gid: 0,
        rdev: 0,
        blksize: 512,
        flags: 0,
    })
}

/// Only the operations that a durable host needs are implemented.
impl Filesystem for Shared {
    fn lookup(&self, _: &Request, _: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let mut directory = self.directory();
        let found = directory.find(name).ok_or(Errno::ENOENT);
        match found.and_then(|file| attributes(&mut directory, inode(file))) {
            Ok(attributes) => reply.entry(&ATTRIBUTE_TTL, &attributes, Generation(0)),
            Err(error) => reply.error(error),
        }
    }

    fn getattr(&self, _: &Request, inode: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        match attributes(&mut self.directory(), inode) {
            Ok(attributes) => reply.attr(&ATTRIBUTE_TTL, &attributes),
            Err(error) => reply.error(error),
        }
    }

    fn setattr(
        &self,
        _: &Request,
        inode: INodeNo,
        _: Option<u32>,
        _: Option<u32>,
        _: Option<u32>,
        size: Option<u64>,
        _: Option<TimeOrNow>,
        _: Option<TimeOrNow>,
        _: Option<std::time::SystemTime>,
        _: Option<FileHandle>,
        _: Option<std::time::SystemTime>,
        _: Option<std::time::SystemTime>,
        _: Option<std::time::SystemTime>,
        _: Option<BsdFileFlags>,
        reply: ReplyAttr,
    ) {
        let mut directory = self.directory();
        match (size, directory.file(number(inode))) {
            (Some(0), Some(file)) => file.empty(),
            (Some(_), _) => return reply.error(Errno::ENOTSUP),
            _ => {}
        }
        match attributes(&mut directory, inode) {
            Ok(attributes) => reply.attr(&ATTRIBUTE_TTL, &attributes),
            Err(error) => reply.error(error),
        }
    }

    fn create(
        &self,
        _: &Request,
        _: INodeNo,
        name: &OsStr,
        _: u32,
        _: u32,
        _: i32,
        reply: ReplyCreate,
    ) {
        let mut directory = self.directory();
        let file = directory.create(name);
        match attributes(&mut directory, inode(file)) {
            Ok(attributes) => reply.created(
                &ATTRIBUTE_TTL,
                &attributes,
                Generation(0),
                FileHandle(0),
                FopenFlags::empty(),
            ),
            Err(error) => reply.error(error),
        }
    }

    fn unlink(&self, _: &Request, _: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        match self.directory().remove(name) {
            Some(()) => reply.ok(),
            None => reply.error(Errno::ENOENT),
        }
    }

    fn rename(
        &self,
        _: &Request,
        _: INodeNo,
        name: &OsStr,
        _: INodeNo,
        new_name: &OsStr,
        _: RenameFlags,
        reply: ReplyEmpty,
    ) {
        match self.directory().rename(name, new_name) {
            Some(()) => reply.ok(),
            None => reply.error(Errno::ENOENT),
        }
    }

    fn read(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        offset: u64,
        size: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let mut directory = self.directory();
        let Some(file) = directory.file(number(inode)) else {
            return reply.error(Errno::ENOENT);
        };
        let rest = file.now().get(offset as usize..).unwrap_or_default();
        reply.data(&rest[..rest.len().min(size as usize)]);
    }

    fn write(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        offset: u64,
        bytes: &[u8],
        _: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        match self.directory().file(number(inode)) {
            Some(file) => {
                file.write(offset as usize, bytes);
                reply.written(bytes.len() as u32);
            }
            None => reply.error(Errno::ENOENT),
        }
    }

    fn fsync(&self, _: &Request, inode: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        match self.directory().file(number(inode)) {
            Some(file) => {
                file.sync();
                reply.ok();
            }
            None => reply.error(Errno::ENOENT),
        }
    }

    fn fsyncdir(&self, _: &Request, _: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        self.directory().sync();
        reply.ok();
    }
}
