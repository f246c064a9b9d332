//! The disk of a simulated machine. It gives only what [`FileSystem`] promises.
//!
//! It loses unsynced bytes and names at a power cut, fills up, and has the [`Manners`] of one
//! platform. A *hook* runs before each call of a process, so a test can do anything at any moment.

mod contents;
mod volume;

use std::ffi::OsString;
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

pub(crate) use self::volume::Manners;
use self::volume::{FileKey, Handle, Volume};
use crate::sys::file_system::{Access, File, FileSystem, FreeSpace, Kind, OpenFile, Rights, Stat};

type Hook = Box<dyn FnMut() + Send>;

/// The disk as one process sees it. The first one is the operator, whom nothing kills.
#[derive(Clone)]
pub(crate) struct FakeDisk {
    volume: Arc<Mutex<Volume>>,
    hook: Arc<Mutex<Option<Hook>>>,
    process: u64,
    /// The number of this process's calls that a real disk could have blocked.
    calls: Arc<AtomicU64>,
}

/// A file in a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SavedFile {
    pub(crate) path: PathBuf,
    pub(crate) bytes: Vec<u8>,
    /// The time of the last write. Without one, the restored file gets the present time.
    pub(crate) modified: Option<Duration>,
}

// What a test does with the machine.
impl FakeDisk {
    pub(crate) fn new(manners: Manners, seed: u64) -> FakeDisk {
        let volume = Arc::new(Mutex::new(Volume::new(manners, seed)));
        FakeDisk { volume, hook: Arc::default(), process: 0, calls: Arc::default() }
    }

    pub(crate) fn manners(&self) -> Manners {
        self.volume().manners
    }

    /// Returns the disk as a new process sees it.
    pub(crate) fn spawn(&self) -> FakeDisk {
        let mut volume = self.volume();
        let process = volume.new_key();
        volume.processes.insert(process);
        FakeDisk { process, calls: Arc::default(), ..self.clone() }
    }

    /// Ends this process. Its calls fail from now on, and its claims and locks end.
    pub(crate) fn kill(&self) {
        let mut volume = self.volume();
        volume.processes.remove(&self.process);
        volume.handles.retain(|_, handle| handle.process != self.process);
    }

    pub(crate) fn is_alive(&self) -> bool {
        self.volume().processes.contains(&self.process)
    }

    /// Whether a call of this process has met an I/O error.
    pub(crate) fn has_failed(&self) -> bool {
        self.volume().failed.contains(&self.process)
    }

    pub(crate) fn calls(&self) -> u64 {
        self.calls.load(Ordering::Relaxed)
    }

    /// Kills all processes, loses what is not synced, and starts the machine again.
    pub(crate) fn cut_power(&self) {
        self.volume().cut_power();
    }

    /// Lets another program take all of the volume but `free` bytes, or with `None` make it huge.
    /// With 0, not even a byte can be overwritten, as on a volume that copies on write.
    pub(crate) fn set_free_bytes(&self, free: Option<u64>) {
        let mut volume = self.volume();
        volume.capacity = free.map(|free| if free == 0 { 0 } else { volume.used_bytes() + free });
    }

    /// Lets one call fail with an I/O error, after this many others.
    pub(crate) fn fail_in(&self, calls: Option<u32>) {
        self.volume().fails_in = calls;
    }

    /// The hook does not run for the calls that it makes itself.
    pub(crate) fn set_hook(&self, hook: Option<Hook>) {
        *self.hook.lock().expect("no hook has panicked") = hook;
    }

    /// Copies all files at once, in the order of their names.
    pub(crate) fn backup(&self) -> Vec<SavedFile> {
        let volume = self.volume();
        let mut all = Vec::new();
        for (path, file) in &volume.names {
            let file = &volume.files[file];
            if file.kind == Kind::File {
                let path = path.clone();
                let bytes = file.contents.bytes.clone();
                all.push(SavedFile { path, bytes, modified: Some(file.modified) });
            }
        }
        all
    }

    /// Whether any file has these bytes.
    pub(crate) fn contains(&self, text: &str) -> bool {
        let has_text =
            |file: &SavedFile| file.bytes.windows(text.len()).any(|it| it == text.as_bytes());
        self.backup().iter().any(has_text)
    }

    /// Overwrites or creates a file as `cp` does.
    pub(crate) fn restore(&self, SavedFile { path, bytes, modified }: &SavedFile) {
        self.create_dir_all(path.parent().expect("a directory")).expect("a working disk");
        let mut volume = self.volume();
        volume.now += Duration::from_secs(1);
        let file = volume.find(path).or_else(|_| volume.create(path, Kind::File));
        let inode = volume.touch(file.expect("a directory"));
        inode.contents = Default::default();
        inode.contents.write(0, bytes);
        inode.modified = modified.unwrap_or(inode.modified);
    }

    /// Does what `rm -r` does to a directory without subdirectories. No power cut undoes it.
    pub(crate) fn remove_directory(&self, directory: &Path) {
        let mut volume = self.volume();
        for path in volume.names.clone().into_keys().rev() {
            if path.starts_with(directory) {
                volume.rename(vec![(path, None)]);
            }
        }
        volume.sync_names(directory);
        volume.sync_names(directory.parent().expect("the root stays"));
    }

    /// Makes the names in a directory durable, but not the contents of its files.
    pub(crate) fn sync_names(&self, directory: &Path) {
        self.volume().sync_names(directory);
    }

    /// Does what the command `sync` does.
    pub(crate) fn sync_all(&self) {
        let mut volume = self.volume();
        volume.files.values_mut().for_each(|inode| inode.contents.sync());
        for path in volume.names.clone().keys() {
            volume.sync_names(path);
        }
    }

    /// Does to all files what `chown -R` does.
    pub(crate) fn change_owner(&self) {
        let mut volume = self.volume();
        volume.now += Duration::from_secs(1);
        let now = volume.now;
        volume.files.values_mut().for_each(|inode| inode.changed = now);
    }

    fn volume(&self) -> MutexGuard<'_, Volume> {
        self.volume.lock().expect("no call has panicked")
    }

    /// Begins a call of this process.
    fn call(&self) -> io::Result<MutexGuard<'_, Volume>> {
        if self.process == 0 {
            return Ok(self.volume());
        }
        self.calls.fetch_add(1, Ordering::Relaxed);
        if !std::thread::panicking()
            && let Ok(mut hook) = self.hook.try_lock()
            && let Some(hook) = &mut *hook
        {
            hook();
        }
        let mut volume = self.volume();
        volume.now += Duration::from_micros(10);
        if !volume.processes.contains(&self.process) {
            return Err(io::Error::other("the process was killed"));
        }
        let fails = volume.fails_in == Some(0);
        volume.fails_in = volume.fails_in.and_then(|calls| calls.checked_sub(1));
        if fails {
            volume.failed.insert(self.process);
            return Err(io::Error::other("the disk has failed"));
        }
        Ok(volume)
    }

    fn handle(&self, volume: &mut Volume, file: FileKey, can_write: bool) -> FakeFile {
        let key = volume.new_key();
        let handle = Handle { process: self.process, file, can_write, has_lock: false };
        volume.handles.insert(key, handle);
        FakeFile { disk: self.clone(), key, file }
    }
}

impl Default for FakeDisk {
    fn default() -> FakeDisk {
        FakeDisk::new(Manners::Linux, 0)
    }
}

impl fmt::Debug for FakeDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FakeDisk of process {}", self.process)
    }
}

impl FileSystem for FakeDisk {
    fn open(&self, path: &Path, access: Access) -> io::Result<File> {
        let mut volume = self.call()?;
        let file = volume.find(path)?;
        if volume.manners.is_windows() && volume.inode(file).kind == Kind::Directory {
            return Err(ErrorKind::PermissionDenied.into());
        }
        Ok(Box::new(self.handle(&mut volume, file, access == Access::Write)))
    }

    fn create(&self, path: &Path, _: Rights<'_>) -> io::Result<File> {
        let mut volume = self.call()?;
        let file = volume.create(path, Kind::File)?;
        Ok(Box::new(self.handle(&mut volume, file, true)))
    }

    fn claim(&self, path: &Path) -> io::Result<File> {
        let mut volume = self.call()?;
        let file = volume.find(path)?;
        let has_writer = volume.handles.values().any(|it| it.file == file && it.can_write);
        if volume.manners.is_windows() && has_writer {
            return Err(ErrorKind::WouldBlock.into());
        }
        let file = self.handle(&mut volume, file, true);
        drop(volume);
        file.claim()?;
        Ok(Box::new(file))
    }

    fn stat(&self, path: &Path) -> io::Result<Stat> {
        let volume = self.call()?;
        Ok(volume.stat(volume.find(path)?))
    }

    fn is_link(&self, _: &Path) -> bool {
        false
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        Ok(path.into())
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<OsString>> {
        let volume = self.call()?;
        volume.find(directory)?;
        let paths = volume.names.keys().filter(|path| path.parent() == Some(directory));
        Ok(paths.filter_map(|path| Some(path.file_name()?.into())).collect())
    }

    fn create_dir_all(&self, path: &Path) -> io::Result<()> {
        let mut volume = self.call()?;
        for directory in Vec::from_iter(path.ancestors()).into_iter().rev() {
            volume.find(directory).or_else(|_| volume.create(directory, Kind::Directory))?;
        }
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut volume = self.call()?;
        let file = volume.find(from)?;
        let target = volume.find(to).ok();
        let is_open = volume.handles.values().any(|handle| Some(handle.file) == target);
        if is_open && volume.manners == Manners::WindowsOnShare {
            return Err(ErrorKind::PermissionDenied.into());
        }
        volume.rename(vec![(from.into(), None), (to.into(), Some(file))]);
        Ok(())
    }

    fn rename_patiently(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        let mut volume = self.call()?;
        volume.find(path)?;
        volume.rename(vec![(path.into(), None)]);
        Ok(())
    }

    fn free_space(&self, _: &Path) -> Option<FreeSpace> {
        let volume = self.call().ok()?;
        let free = volume.free_bytes();
        match volume.manners {
            // ext4 keeps some room for root, and counts further room that nobody gets.
            Manners::Linux => Some(FreeSpace {
                for_all: free.saturating_sub(100 << 10),
                for_root: free.saturating_add(16 << 20),
            }),
            Manners::LinuxOnNfs | Manners::MacOs => Some(FreeSpace { for_all: free, for_root: 0 }),
            Manners::Windows | Manners::WindowsOnShare => None,
        }
    }

    fn boot_id(&self) -> Option<String> {
        let volume = self.volume();
        volume.manners.is_linux().then(|| volume.boot.to_string())
    }

    fn host_name(&self) -> OsString {
        "machine".into()
    }

    fn now(&self) -> Duration {
        self.volume().now
    }

    fn sleep(&self, time: Duration) {
        self.volume().now += time;
    }

    fn random(&self) -> io::Result<u64> {
        Ok(self.volume().rng.u64(..))
    }
}

#[derive(Debug)]
struct FakeFile {
    disk: FakeDisk,
    /// The key of its handle.
    key: u64,
    file: FileKey,
}

impl FakeFile {
    fn is_locked_by_another(&self, volume: &Volume) -> bool {
        let mut handles = volume.handles.iter();
        handles.any(|(key, it)| *key != self.key && it.file == self.file && it.has_lock)
    }
}

impl OpenFile for FakeFile {
    fn read_at(&self, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let mut volume = self.disk.call()?;
        if volume.manners.is_windows() && self.is_locked_by_another(&volume) {
            return Err(ErrorKind::PermissionDenied.into());
        }
        let rest = volume.inode(self.file).contents.bytes.get(at as usize..);
        io::Read::read(&mut rest.unwrap_or_default(), buffer)
    }

    fn write_at(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        self.disk.call()?.write(self.file, at, bytes)
    }

    /// A kill or a reader can come between the two halves.
    fn append(&self, bytes: &[u8]) -> io::Result<()> {
        for half in bytes.chunks(bytes.len() / 2 + 1) {
            let mut volume = self.disk.call()?;
            let end = volume.stat(self.file).len;
            volume.write(self.file, end, half)?;
        }
        Ok(())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.disk.call()?.touch(self.file).contents.set_len(len as usize);
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let result = self.disk.call().map(|mut volume| volume.inode(self.file).contents.sync());
        if result.is_err() && self.disk.is_alive() {
            self.disk.volume().inode(self.file).contents.has_failed = true;
        }
        result
    }

    fn sync_name(&self, directory: &Path) -> io::Result<()> {
        let mut volume = self.disk.call()?;
        volume.find(directory)?;
        volume.sync_names(directory);
        Ok(())
    }

    fn stat(&self) -> io::Result<Stat> {
        Ok(self.disk.call()?.stat(self.file))
    }

    fn birth(&self) -> Option<u64> {
        if self.disk.manners() == Manners::LinuxOnNfs { None } else { Some(self.file) }
    }

    fn claim(&self) -> io::Result<()> {
        if self.disk.manners().is_windows() { Ok(()) } else { self.try_lock() }
    }

    fn try_lock(&self) -> io::Result<()> {
        let mut volume = self.disk.call()?;
        if self.is_locked_by_another(&volume) {
            return Err(ErrorKind::WouldBlock.into());
        }
        volume.handles.entry(self.key).and_modify(|handle| handle.has_lock = true);
        Ok(())
    }
}

impl Drop for FakeFile {
    fn drop(&mut self) {
        if let Ok(mut volume) = self.disk.volume.lock() {
            volume.handles.remove(&self.key);
        }
    }
}
