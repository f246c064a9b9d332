//! The disk of a simulated node. It never fails, and it keeps every written byte.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use crate::store::disk::Disk;

#[derive(Clone, Debug, Default)]
pub(super) struct MemoryDisk {
    files: Arc<Mutex<Files>>,
}

#[derive(Debug, Default)]
struct Files {
    current: Option<Vec<u8>>,
    /// The file that is being written, until it replaces the current one.
    new: Option<Vec<u8>>,
}

impl MemoryDisk {
    fn files(&self) -> MutexGuard<'_, Files> {
        self.files.lock().expect("no call has panicked")
    }

    /// Returns a disk with the current file, which the process that uses this disk cannot change.
    pub(super) fn detach(&self) -> Self {
        let files = Files { current: self.files().current.clone(), new: None };
        MemoryDisk { files: Arc::new(Mutex::new(files)) }
    }
}

impl Disk for MemoryDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.files().current.clone())
    }

    fn create(&mut self) -> io::Result<()> {
        self.files().new = Some(Vec::new());
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let Files { current, new } = &mut *self.files();
        let file = new.as_mut().or(current.as_mut()).ok_or(io::ErrorKind::NotFound)?;
        let range = at as usize..at as usize + bytes.len();
        file.resize(file.len().max(range.end), 0);
        file[range].copy_from_slice(bytes);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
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
