//! The state of the fake disk: its files, their names, and the handles of the processes.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use fastrand::Rng;

use crate::sys::fake_disk::contents::Contents;
use crate::sys::file_system::{Kind, Stat};

const BLOCK: u64 = 4096;

/// The ways in which platforms differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Manners {
    /// With glibc or with musl, as root on ext4.
    Linux,
    /// Linux on a file system that has no times of birth.
    LinuxOnNfs,
    MacOs,
    /// It tells no free space, opens no directory, and keeps readers from a locked file.
    Windows,
    /// Windows on a file system that cannot replace an open file.
    WindowsOnShare,
}

impl Manners {
    pub(crate) const ALL: [Manners; 5] =
        [Self::Linux, Self::LinuxOnNfs, Self::MacOs, Self::Windows, Self::WindowsOnShare];

    /// Only Linux tells its boot, and reuses the numbers of files.
    pub(crate) const fn is_linux(self) -> bool {
        matches!(self, Manners::Linux | Manners::LinuxOnNfs)
    }

    pub(crate) const fn is_windows(self) -> bool {
        matches!(self, Manners::Windows | Manners::WindowsOnShare)
    }
}

/// The key of a file or a directory. Unlike its number, it is never used again.
pub(super) type FileKey = u64;

#[derive(Debug)]
pub(super) struct Inode {
    pub(super) kind: Kind,
    pub(super) contents: Contents,
    number: u64,
    pub(super) modified: Duration,
    pub(super) changed: Duration,
}

impl Inode {
    fn allocated(&self) -> u64 {
        (self.contents.bytes.len() as u64).next_multiple_of(BLOCK)
    }
}

#[derive(Debug)]
pub(super) struct Handle {
    pub(super) process: u64,
    pub(super) file: FileKey,
    pub(super) can_write: bool,
    pub(super) has_lock: bool,
}

/// One atomic change of the names of a directory. `None` removes a name.
type Renaming = Vec<(PathBuf, Option<FileKey>)>;

#[derive(Debug)]
pub(super) struct Volume {
    pub(super) manners: Manners,
    pub(super) rng: Rng,
    pub(super) now: Duration,
    pub(super) boot: u64,
    pub(super) capacity: Option<u64>,
    /// The number of calls after which one fails with an I/O error.
    pub(super) fails_in: Option<u32>,
    /// The running processes, and those that have met an I/O error.
    pub(super) processes: BTreeSet<u64>,
    pub(super) failed: BTreeSet<u64>,
    pub(super) handles: BTreeMap<u64, Handle>,
    pub(super) files: BTreeMap<FileKey, Inode>,
    pub(super) names: BTreeMap<PathBuf, FileKey>,
    synced_names: BTreeMap<PathBuf, FileKey>,
    /// The changes of each directory since its last sync.
    unsynced_names: BTreeMap<PathBuf, Vec<Renaming>>,
    last_key: u64,
}

impl Volume {
    pub(super) fn new(manners: Manners, seed: u64) -> Volume {
        let mut volume = Volume {
            manners,
            rng: Rng::with_seed(seed),
            now: Duration::from_secs(1_800_000_000),
            boot: 0,
            capacity: None,
            fails_in: None,
            processes: BTreeSet::from([0]),
            failed: BTreeSet::new(),
            handles: BTreeMap::new(),
            files: BTreeMap::new(),
            names: BTreeMap::new(),
            synced_names: BTreeMap::new(),
            unsynced_names: BTreeMap::new(),
            last_key: 0,
        };
        let root = volume.new_inode(Kind::Directory);
        volume.names.insert("/".into(), root);
        volume.synced_names.insert("/".into(), root);
        volume
    }

    /// Returns a key for a file, a handle or a process.
    pub(super) const fn new_key(&mut self) -> u64 {
        self.last_key += 1;
        self.last_key
    }

    pub(super) fn find(&self, path: &Path) -> io::Result<FileKey> {
        self.names.get(path).copied().ok_or(ErrorKind::NotFound.into())
    }

    pub(super) fn inode(&mut self, file: FileKey) -> &mut Inode {
        self.files.get_mut(&file).expect("a file with a name or a handle")
    }

    pub(super) fn create(&mut self, path: &Path, kind: Kind) -> io::Result<FileKey> {
        if self.names.contains_key(path) {
            return Err(ErrorKind::AlreadyExists.into());
        }
        self.find(path.parent().expect("the root exists"))?;
        let file = self.new_inode(kind);
        self.rename(vec![(path.into(), Some(file))]);
        Ok(file)
    }

    fn new_inode(&mut self, kind: Kind) -> FileKey {
        let key = self.new_key();
        let mut number = key;
        if self.manners.is_linux() {
            let used = BTreeSet::from_iter(self.live_files().map(|file| file.number));
            number = (1..).find(|number| !used.contains(number)).expect("a free number");
        }
        let contents = Contents::default();
        let now = self.now;
        let inode = Inode { kind, contents, number, modified: now, changed: now };
        self.files.insert(key, inode);
        key
    }

    pub(super) fn rename(&mut self, renaming: Renaming) {
        apply(&mut self.names, &renaming);
        let now = self.now;
        for file in renaming.iter().filter_map(|(_, file)| *file) {
            self.inode(file).changed = now;
        }
        let directory = renaming[0].0.parent().expect("the root stays").into();
        self.unsynced_names.entry(directory).or_default().push(renaming);
    }

    pub(super) fn sync_names(&mut self, directory: &Path) {
        for renaming in self.unsynced_names.remove(directory).unwrap_or_default() {
            apply(&mut self.synced_names, &renaming);
        }
        // Frees the memory of the files that no power cut can bring back.
        let unsynced = self.unsynced_names.values().flatten().flatten();
        let mut kept = self.live_keys();
        kept.extend(
            unsynced.filter_map(|(_, file)| *file).chain(self.synced_names.values().copied()),
        );
        self.files.retain(|key, _| kept.contains(key));
    }

    /// Writes as many of the bytes as fit.
    pub(super) fn write(&mut self, file: FileKey, at: u64, bytes: &[u8]) -> io::Result<()> {
        let room = self.room_of(file).saturating_sub(at);
        let len = bytes.len().min(usize::try_from(room).unwrap_or(usize::MAX));
        self.touch(file).contents.write(at as usize, &bytes[..len]);
        if len < bytes.len() { Err(ErrorKind::StorageFull.into()) } else { Ok(()) }
    }

    /// Sets the times of a file that is being written.
    pub(super) fn touch(&mut self, file: FileKey) -> &mut Inode {
        let now = self.now;
        let inode = self.inode(file);
        inode.modified = now;
        inode.changed = now;
        inode
    }

    /// The size up to which a file can grow.
    fn room_of(&self, file: FileKey) -> u64 {
        if self.capacity == Some(0) {
            return 0;
        }
        self.files[&file].allocated().saturating_add(self.free_bytes())
    }

    pub(super) fn free_bytes(&self) -> u64 {
        self.capacity.map_or(u64::MAX, |all| all.saturating_sub(self.used_bytes()) / BLOCK * BLOCK)
    }

    pub(super) fn used_bytes(&self) -> u64 {
        self.live_files().map(Inode::allocated).sum()
    }

    /// The files that have a name or a handle.
    fn live_keys(&self) -> BTreeSet<FileKey> {
        self.names.values().copied().chain(self.handles.values().map(|it| it.file)).collect()
    }

    fn live_files(&self) -> impl Iterator<Item = &Inode> {
        self.live_keys().into_iter().map(|key| &self.files[&key])
    }

    pub(super) fn stat(&self, file: FileKey) -> Stat {
        let inode = &self.files[&file];
        Stat {
            kind: inode.kind,
            len: inode.contents.bytes.len() as u64,
            owner: 0,
            identity: [1, inode.number],
            modified: inode.modified,
            changed: if self.manners.is_windows() { None } else { Some(inode.changed) },
            is_deleted: !self.names.values().any(|named| *named == file),
        }
    }

    /// Each directory keeps only some of its first changes, and each file some of its sectors.
    pub(super) fn cut_power(&mut self) {
        for renamings in std::mem::take(&mut self.unsynced_names).into_values() {
            for renaming in &renamings[..self.rng.usize(..=renamings.len())] {
                apply(&mut self.synced_names, renaming);
            }
        }
        self.names.clear();
        for (path, file) in &self.synced_names {
            if path.parent().is_none_or(|directory| self.names.contains_key(directory)) {
                self.names.insert(path.clone(), *file);
            }
        }
        self.synced_names.clone_from(&self.names);
        for inode in self.files.values_mut() {
            inode.contents.cut_power(&mut self.rng);
        }
        self.handles.clear();
        self.processes = BTreeSet::from([0]);
        self.boot += 1;
    }
}

fn apply(names: &mut BTreeMap<PathBuf, FileKey>, renaming: &Renaming) {
    for (path, file) in renaming {
        match file {
            Some(file) => names.insert(path.clone(), *file),
            None => names.remove(path),
        };
    }
}
