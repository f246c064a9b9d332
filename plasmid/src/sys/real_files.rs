//! The file system of the operating system.

use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use crate::sys::file_system::{Access, File, FileSystem, FreeSpace, OpenFile, Rights, Stat};
use crate::sys::owned::Owned;
use crate::sys::{NO_ENTROPY, files, fill_random, wall_clock};

/// The number of symbolic links that Linux follows in one path.
const MAX_LINKS: usize = 40;

#[derive(Debug)]
pub(crate) struct RealFiles;

impl FileSystem for RealFiles {
    fn open(&self, path: &Path, access: Access) -> io::Result<File> {
        let file = match access {
            Access::Read => files::open_to_read(path)?,
            Access::Write => files::open_to_write(path)?,
        };
        Ok(HeldFile::boxed(file))
    }

    fn create(&self, path: &Path, rights: Rights<'_>) -> io::Result<File> {
        let (Rights::PrivateIn(model_path)
        | Rights::OwnerOf(model_path)
        | Rights::Like(model_path)) = rights;
        let model = metadata_if_any(model_path)?;
        let mut options = fs::File::options();
        if !matches!(rights, Rights::OwnerOf(_)) {
            files::make_private(&mut options);
        }
        let file = options.read(true).write(true).create_new(true).open(path)?;
        let file = files::avoid_standard_streams(file)?;
        match (rights, model) {
            (Rights::Like(_), Some(model)) => files::copy_access(model_path, &model, &file)?,
            (_, Some(model)) => files::copy_owner(&model, &file)?,
            (_, None) => {}
        }
        Ok(HeldFile::boxed(file))
    }

    fn claim(&self, path: &Path) -> io::Result<File> {
        let file = HeldFile::boxed(files::open_to_claim(path)?);
        file.claim()?;
        Ok(file)
    }

    fn stat(&self, path: &Path) -> io::Result<Stat> {
        files::stat_at(path)
    }

    fn is_link(&self, path: &Path) -> bool {
        path.is_symlink()
    }

    fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        // Resolve links by hand. `fs::canonicalize` crashes when PHP with jemalloc loads this
        // library, because it frees memory of another allocator.
        let mut real = PathBuf::new();
        let mut rest = std::path::absolute(path)?;
        let mut links = 0;
        loop {
            let mut parts = rest.components();
            match parts.next() {
                None => return Ok(real),
                Some(Component::ParentDir) if real.is_dir() => drop(real.pop()),
                Some(Component::CurDir) => {}
                Some(part) => real.push(part),
            }
            rest = parts.as_path().into();
            // After too many links, the first use of the path gives the error.
            if links < MAX_LINKS
                && let Ok(target) = fs::read_link(&real)
            {
                real.pop();
                rest = target.join(rest);
                links += 1;
            }
        }
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<OsString>> {
        fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name())).collect()
    }

    fn create_dir_all(&self, path: &Path) -> io::Result<()> {
        fs::create_dir_all(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn rename_patiently(&self, from: &Path, to: &Path) -> io::Result<()> {
        files::rename_patiently(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn free_space(&self, path: &Path) -> Option<FreeSpace> {
        files::free_space(path)
    }

    fn boot_id(&self) -> Option<String> {
        files::boot_id()
    }

    fn host_name(&self) -> OsString {
        files::host_name()
    }

    fn now(&self) -> Duration {
        wall_clock()
    }

    fn sleep(&self, time: Duration) {
        std::thread::sleep(time);
    }

    fn random(&self) -> io::Result<u64> {
        let mut bytes = [0; 8];
        fill_random(&mut bytes).ok_or_else(|| io::Error::other(NO_ENTROPY))?;
        Ok(u64::from_ne_bytes(bytes))
    }
}

fn metadata_if_any(path: &Path) -> io::Result<Option<Metadata>> {
    match fs::metadata(path) {
        Ok(found) => Ok(Some(found)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// A file whose lock belongs to this process alone.
///
/// A lock by `flock` lasts while any process has the descriptor. So a forked child closes its copy.
#[derive(Debug)]
struct HeldFile {
    file: Owned<fs::File>,
    /// The id of the process that has opened the file.
    process: u32,
}

impl HeldFile {
    fn boxed(file: fs::File) -> File {
        Box::new(HeldFile { file: Owned::closed_on_fork(file), process: std::process::id() })
    }

    fn file(&self) -> io::Result<&fs::File> {
        self.file.get().ok_or_else(|| io::Error::other("the file belongs to the parent process"))
    }

    fn seek(&self, to: SeekFrom) -> io::Result<&fs::File> {
        let mut file = self.file()?;
        file.seek(to)?;
        Ok(file)
    }
}

impl OpenFile for HeldFile {
    fn read_at(&self, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.seek(SeekFrom::Start(at))?.read(buffer)
    }

    fn write_at(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        files::write_all_at(self.file()?, at, bytes)
    }

    fn append(&self, bytes: &[u8]) -> io::Result<()> {
        self.seek(SeekFrom::End(0))?.write_all(bytes)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file()?.set_len(len)
    }

    fn sync(&self) -> io::Result<()> {
        files::sync(self.file()?)
    }

    fn sync_name(&self, directory: &Path) -> io::Result<()> {
        files::sync_name(self.file()?, directory)
    }

    fn stat(&self) -> io::Result<Stat> {
        files::stat(self.file()?)
    }

    fn birth(&self) -> Option<u64> {
        files::birth(self.file().ok()?)
    }

    fn claim(&self) -> io::Result<()> {
        files::claim(self.file()?)
    }

    fn try_lock(&self) -> io::Result<()> {
        Ok(self.file()?.try_lock()?)
    }
}

/// Unlocks explicitly, because a child that has not called [`was_forked`](crate::was_forked) still
/// has the descriptor. A child must not unlock, because that would release its parent's lock.
impl Drop for HeldFile {
    fn drop(&mut self) {
        if self.process == std::process::id()
            && let Some(file) = self.file.get()
        {
            let _ = file.unlock();
        }
    }
}
