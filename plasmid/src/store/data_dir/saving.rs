//! The part of a data directory that each write uses. Nothing here waits for the disk.

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::own_file::{Limits, OwnFile};
use crate::store::data_dir::place::Directory;
use crate::store::data_dir::slot_file::SlotFile;

/// The files of this process, and whether they have all its writes.
#[derive(Debug, Default)]
pub(super) struct Saving {
    /// `None` until the disk has had room for it, and after the close.
    pub(super) file: Option<OwnFile>,
    /// `None` while the process has no slot in this directory.
    pub(super) slot: Option<SlotFile>,
    /// Set from a failed save until the next one that succeeds.
    failure: Option<Failure>,
}

#[derive(Debug)]
struct Failure {
    error: Error,
    /// The number of writes since the first failure.
    writes: u64,
}

impl Saving {
    /// Fails at once if the last save has failed, because a further try encodes all unsaved keys.
    /// The node tries again each second. So do the first, second, fourth, eighth write and so on,
    /// for a program that makes room after its first error.
    pub(super) fn admit_write(&mut self) -> Result<(), Error> {
        let Some(failure) = &mut self.failure else { return Ok(()) };
        failure.writes += 1;
        if failure.writes.is_power_of_two() { Ok(()) } else { Err(failure.error.clone()) }
    }

    /// Returns `false` if the changes need a new file. A smaller one can also end a shortage.
    pub(super) fn append(
        &mut self,
        limits: Limits,
        place: &Directory,
        host: &Lock,
    ) -> Result<bool, Error> {
        let Some(file) = &mut self.file else { return Ok(false) };
        let last_write = file.last_write();
        match file.append(limits, host) {
            Ok(true) => {
                if file.last_write() != last_write || self.failure.is_some() {
                    self.on_saved(place);
                }
                Ok(true)
            }
            Err(error) if error.is_shortage() => Ok(false),
            result => result,
        }
    }

    /// Records that the file has all changes of the host.
    pub(super) fn on_saved(&mut self, place: &Directory) {
        self.failure = None;
        self.write_note(place);
    }

    /// Records a failed save, and erases the note of the slot: peers can now get adds that the
    /// directory lacks, so no other process may continue the slot.
    pub(super) fn on_failure(&mut self, error: &Error) {
        let writes = self.failure.as_ref().map_or(0, |failure| failure.writes);
        self.failure = Some(Failure { error: error.clone(), writes });
        if let Some(slot) = &mut self.slot {
            slot.erase();
        }
    }

    /// Lets the next process continue the slot, unless a save has failed.
    pub(super) fn write_note(&mut self, place: &Directory) {
        if let (Some(slot), Some(file), None) = (&mut self.slot, &self.file, &self.failure) {
            slot.write_note(place, file);
        }
    }

    /// Ends all appends to the file.
    pub(super) const fn give_up(&mut self) {
        if let Some(file) = &mut self.file {
            file.give_up();
        }
    }
}
