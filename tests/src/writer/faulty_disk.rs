//! Disks with deliberate durability bugs, which prove that the tests can detect data loss.

use std::io;

use plasmid::Disk;
use serde::{Deserialize, Serialize};

/// The defect of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// The disk has no defect.
    None,
    /// Writes reach the operating system only at every eighth sync.
    Late,
    /// A sync does nothing.
    NoSync,
    /// The directory is not synced after the file is replaced.
    NoDirectorySync,
}

/// A disk with a defect.
#[derive(Debug)]
pub struct FaultyDisk<D> {
    disk: D,
    fault: Fault,
    /// The offsets and bytes of the writes that [`Fault::Late`] is holding back.
    late: Vec<(u64, Vec<u8>)>,
    syncs: u64,
}

impl<D: Disk> FaultyDisk<D> {
    /// Wraps `disk` and injects `fault`.
    pub const fn new(disk: D, fault: Fault) -> Self {
        FaultyDisk { disk, fault, late: Vec::new(), syncs: 0 }
    }

    fn write_late(&mut self) -> io::Result<()> {
        self.late.drain(..).try_for_each(|(at, bytes)| self.disk.write(at, &bytes))
    }
}

impl<D: Disk> Disk for FaultyDisk<D> {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.disk.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.late.clear();
        self.disk.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        if self.fault == Fault::Late {
            self.late.push((at, bytes.to_vec()));
            return Ok(());
        }
        self.disk.write(at, bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.syncs += 1;
        let is_late = self.fault == Fault::Late && !self.syncs.is_multiple_of(8);
        if self.fault == Fault::NoSync || is_late {
            return Ok(());
        }
        self.write_late()?;
        self.disk.sync()
    }

    fn replace(&mut self) -> io::Result<()> {
        self.write_late()?;
        self.disk.replace()
    }

    fn discard(&mut self) {
        self.disk.discard();
    }

    fn sync_place(&mut self) -> io::Result<()> {
        if matches!(self.fault, Fault::NoSync | Fault::NoDirectorySync) {
            return Ok(());
        }
        self.disk.sync_place()
    }
}
