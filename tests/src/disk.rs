//! A simulated disk for one host, with injected faults.
//!
//! It gives only the guarantees of a real file system. A power cut can lose any unsynced sector,
//! which then reads as zeros or as data of another file. A power cut can also undo a rename until
//! the directory is synced.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use fastrand::Rng;
use plasmid::{Disk, Error, FileError};

use crate::contents::Contents;

/// A simulated disk. Clones refer to the same disk, so that the next process can use it.
#[derive(Clone, Debug, Default)]
pub struct SimDisk {
    inner: Arc<Mutex<Inner>>,
    /// The process that uses this clone. A process starts by reading the file.
    process: u64,
}

#[derive(Debug, Default)]
struct Inner {
    files: Vec<Contents>,
    /// The index of the file at the host's path, if there is one.
    current: Option<usize>,
    /// The value of `current` at the last sync of the directory.
    durable_current: Option<usize>,
    /// The file that is being written.
    open: Option<usize>,
    faults: Faults,
    had_faults: bool,
    writes: u64,
    syncs: u64,
    /// The process that is alive. All earlier ones were killed.
    process: u64,
    lineage: u64,
}

/// Scheduled failures of a disk.
#[derive(Clone, Copy, Debug, Default)]
pub struct Faults {
    /// After this many more writes, each write stores only half of its bytes and returns this
    /// error.
    pub write: Option<(u64, io::ErrorKind)>,
    /// After this many more syncs, each sync fails and loses some of the unsynced bytes.
    pub sync: Option<u64>,
    /// After this many more calls, the machine stops: all calls fail and change nothing.
    pub stop: Option<u64>,
}

impl SimDisk {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().expect("no call has panicked")
    }

    /// Locks the disk for one operation. Fails if the process was killed or the machine has
    /// stopped.
    fn operation(&self) -> io::Result<MutexGuard<'_, Inner>> {
        let mut inner = self.lock();
        if inner.process != self.process {
            return Err(io::Error::other("the process was killed"));
        }
        match &mut inner.faults.stop {
            Some(0) => return Err(io::Error::other("the power has failed")),
            Some(left) => *left -= 1,
            None => {}
        }
        Ok(inner)
    }

    /// Replaces the scheduled faults.
    pub fn set_faults(&self, faults: Faults) {
        let mut inner = self.lock();
        inner.had_faults |= !matches!(faults, Faults { write: None, sync: None, stop: None });
        inner.faults = faults;
    }

    /// Whether any fault was scheduled since the last power cut or [`put`](SimDisk::put).
    pub(crate) fn had_faults(&self) -> bool {
        self.lock().had_faults
    }

    /// Kills the process that uses the disk: its calls fail from now on, and change nothing. Its
    /// writes remain, including the unsynced ones.
    ///
    /// Call this before a test drops a host that must not be closed.
    pub fn kill(&self) {
        self.lock().process += 1;
    }

    /// Cuts the power. This also kills the process and clears all faults.
    pub fn cut_power(&self, rng: &mut Rng) {
        let mut inner = self.lock();
        let is_replaced = inner.current == inner.durable_current || rng.bool();
        let current = if is_replaced { inner.current } else { inner.durable_current };
        let stale = inner.files.last().map(|file| file.after_cut().to_vec());
        let file = current.map(|current| {
            let mut file = inner.files[current].clone();
            file.lose(rng, &stale.unwrap_or_default());
            file
        });
        inner.restart(file);
    }

    /// The bytes of the current file.
    pub fn contents(&self) -> Option<Vec<u8>> {
        let inner = self.lock();
        inner.current.map(|current| inner.files[current].now().to_vec())
    }

    /// Replaces the file, as restoring a backup does. This also kills the process and clears all
    /// faults.
    pub fn put(&self, contents: Vec<u8>) {
        self.roll_back(contents);
        self.lock().lineage += 1;
    }

    /// Returns an empty disk that replaces this one. Its file starts another lineage.
    pub fn replacement(&self) -> SimDisk {
        let disk = SimDisk::default();
        disk.lock().lineage = self.lock().lineage + 1;
        disk
    }

    /// Like [`put`](SimDisk::put), but leaves no trace, like the rollback of a whole volume.
    pub fn roll_back(&self, contents: Vec<u8>) {
        self.lock().restart(Some(Contents::durable(contents)));
    }

    /// The numbers of writes and syncs since the last power cut.
    pub fn writes_and_syncs(&self) -> (u64, u64) {
        let inner = self.lock();
        (inner.writes, inner.syncs)
    }
}

impl Inner {
    /// Resets the disk so that it contains only `file`, which must be durable.
    fn restart(&mut self, file: Option<Contents>) {
        let current = file.as_ref().map(|_| 0);
        *self = Inner {
            files: file.into_iter().collect(),
            current,
            durable_current: current,
            process: self.process + 1,
            lineage: self.lineage,
            ..Inner::default()
        };
    }

    fn file(&mut self) -> io::Result<&mut Contents> {
        let open = self.open.ok_or(io::ErrorKind::NotFound)?;
        self.files.get_mut(open).ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

/// Whether `error` reports a full disk. A host recovers from no other fault of a [`SimDisk`].
pub(crate) const fn is_disk_full(error: &Error) -> bool {
    matches!(
        error,
        Error::File { error: FileError::Io { kind: io::ErrorKind::StorageFull, .. }, .. }
    )
}

/// Counts down to a fault. Returns whether it happens now.
fn is_due(left: &mut u64) -> bool {
    let due = *left == 0;
    *left = left.saturating_sub(1);
    due
}

impl Disk for SimDisk {
    /// Also starts a new process and kills the previous one, because a host reads its file only
    /// when it starts.
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.kill();
        let process = self.lock().process;
        self.process = process;
        Ok(self.contents())
    }

    fn create(&mut self) -> io::Result<()> {
        let mut inner = self.operation()?;
        inner.files.push(Contents::default());
        inner.open = Some(inner.files.len() - 1);
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let mut inner = self.operation()?;
        inner.writes += 1;
        let at = usize::try_from(at).map_err(io::Error::other)?;
        if let Some((left, kind)) = &mut inner.faults.write
            && is_due(left)
        {
            let kind = *kind;
            inner.file()?.write(at, &bytes[..bytes.len() / 2]);
            return Err(kind.into());
        }
        inner.file()?.write(at, bytes);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        let mut inner = self.operation()?;
        inner.syncs += 1;
        if let Some(left) = &mut inner.faults.sync
            && is_due(left)
        {
            let mut rng = Rng::with_seed(inner.syncs);
            inner.file()?.lose_unseen(&mut rng);
            return Err(io::Error::other("the disk has failed"));
        }
        inner.file()?.sync();
        Ok(())
    }

    fn replace(&mut self) -> io::Result<()> {
        let mut inner = self.operation()?;
        inner.current = inner.open;
        Ok(())
    }

    fn lineage(&self) -> Option<u64> {
        Some(self.lock().lineage)
    }

    fn resume(&mut self) -> bool {
        let Ok(mut inner) = self.operation() else { return false };
        inner.open = inner.current;
        true
    }

    fn sync_place(&mut self) -> io::Result<()> {
        let mut inner = self.operation()?;
        inner.durable_current = inner.current;
        Ok(())
    }
}
