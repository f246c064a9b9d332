//! The state file and the data directory of a simulated node. They keep every written byte.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use plasmid_core::persist::{self, SharedPosition};

use crate::host::Host;
use crate::store::disk::Disk;

/// The files of a data directory, as one process sees them. Each has records of shared keys.
#[derive(Clone, Debug, Default)]
pub(super) struct MemoryDir {
    files: Vec<Vec<u8>>,
    /// Set once the process has replaced them by its own.
    position: Option<SharedPosition>,
}

impl MemoryDir {
    /// Returns a directory with copies of the files of several processes.
    pub(super) fn copy_of<'a>(all: impl Iterator<Item = &'a MemoryDir>) -> Self {
        MemoryDir { files: all.flat_map(|dir| dir.files.clone()).collect(), position: None }
    }

    /// Gives the keys to a new process.
    pub(super) fn load(&mut self, host: &Host) {
        self.position = None;
        for file in &self.files {
            let loaded = host.lock().write(|host| {
                let mut merge = persist::Merge::default();
                merge.survey(file)?;
                merge.apply(host, file, true)?;
                persist::adopt_shared(host, &merge.objections(host.view()))
            });
            loaded.expect("an open host").expect("valid records");
        }
    }

    pub(super) fn save(&mut self, host: &Host) {
        let saved = host.lock().write(|host| {
            match self.position.as_mut().and_then(|it| persist::shared_since(host, it)) {
                Some(records) => self.files[0].extend(records),
                None => {
                    self.position = Some(SharedPosition::now(host));
                    self.files = vec![persist::all_shared(host.view()).flatten().collect()];
                }
            }
        });
        saved.expect("an open host");
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        self.files.iter().any(|file| contains(file, key))
    }
}

fn contains(bytes: &[u8], key: &str) -> bool {
    bytes.windows(key.len()).any(|part| part == key.as_bytes())
}

#[derive(Clone, Debug, Default)]
pub(super) struct MemoryDisk {
    files: Arc<Mutex<Files>>,
}

#[derive(Debug, Default)]
struct Files {
    current: Option<Vec<u8>>,
    /// The file that is being written, until it replaces the current one.
    new: Option<Vec<u8>>,
    is_full: bool,
    /// The number of calls that a real disk could have blocked.
    syncs: u64,
}

impl MemoryDisk {
    fn files(&self) -> MutexGuard<'_, Files> {
        self.files.lock().expect("no call has panicked")
    }

    /// Returns a disk with the current file, which the process that uses this disk cannot change.
    pub(super) fn detach(&self) -> Self {
        let files = Files { current: self.files().current.clone(), ..Files::default() };
        MemoryDisk { files: Arc::new(Mutex::new(files)) }
    }

    pub(super) fn set_full(&self, is_full: bool) {
        self.files().is_full = is_full;
    }

    pub(super) fn syncs(&self) -> u64 {
        self.files().syncs
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        self.files().current.as_ref().is_some_and(|bytes| contains(bytes, key))
    }
}

impl Disk for MemoryDisk {
    /// So a restore is as hard to notice as the rollback of a volume.
    fn lineage(&self) -> Option<u64> {
        Some(0)
    }

    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.files().current.clone())
    }

    fn create(&mut self) -> io::Result<()> {
        self.files().new = Some(Vec::new());
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let Files { current, new, is_full: false, .. } = &mut *self.files() else {
            return Err(io::ErrorKind::StorageFull.into());
        };
        let file = new.as_mut().or(current.as_mut()).ok_or(io::ErrorKind::NotFound)?;
        let range = at as usize..at as usize + bytes.len();
        file.resize(file.len().max(range.end), 0);
        file[range].copy_from_slice(bytes);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.files().syncs += 1;
        Ok(())
    }

    fn replace(&mut self) -> io::Result<()> {
        let mut files = self.files();
        files.current = files.new.take();
        Ok(())
    }

    fn sync_place(&mut self) -> io::Result<()> {
        Ok(())
    }
}
