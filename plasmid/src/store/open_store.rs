//! Persists a host in a file.
//!
//! The core encodes and decodes the records ([`plasmid_core::persist`]). This module decides when
//! to write them, and when to replace the file with a shorter one.
//!
//! A *shortage* of space, descriptors or memory passes, so the store keeps what it could not write,
//! and tries again at each later call. No change is dropped, so no version gets other content. Any
//! other error disables the store for good, because the disk itself is then in doubt.
//!
//! If another program removes the file, the store writes it again. An error that such a removal
//! causes counts as a shortage.

#[cfg(all(test, feature = "node"))]
mod tests;

use std::io::ErrorKind;
use std::time::Duration;

use plasmid_core::persist::{self, Checkpoint, Durability, Recovery, StoredCopies, Unsaved};
use plasmid_core::{Config, Host, Process};

use crate::error::{Error, FileError, InvalidOption};
use crate::lock::Lock;
use crate::store::durable_state::{DurableState, Location};
use crate::store::file::{Contents, File};

/// The interval at which copies of other participants are stored. Stale copies are harmless,
/// because peers resend the missing updates after a restart.
const COPIES_INTERVAL: Duration = Duration::from_secs(5);

/// A file is rewritten when it exceeds 1.5 times the size of a checkpoint plus this many bytes.
const SLACK: u64 = 32 << 10;

/// The factor by which a relaxed host's file may exceed its size limit between ticks, so that
/// writes rarely wait for a rewrite.
const RELAXED_FACTOR: u64 = 16;

/// A host's open file, and the state that decides when to write to it.
#[derive(Debug)]
pub(crate) struct Store {
    /// The file, or the error to return after it has failed for good or been closed.
    file: Result<File, Error>,
    /// The shortage that keeps the store from writing, until a commit succeeds.
    shortage: Option<Error>,
    /// The rewrite that a shortage has prevented. The old file is still in use.
    postponed: Option<Postponed>,
    /// Records that `copies` counts as stored, and that a shortage has kept from the file.
    unwritten_copies: Vec<u8>,
    /// A summary of the copies of other participants in the file.
    copies: StoredCopies,
    /// The time at which the copies of other participants were last stored.
    copies_saved_at: Option<Duration>,
    /// The number of bytes by which the last checkpoint was longer than expected.
    surplus: u64,
    nonce: u64,
    durability: Durability,
    /// The id of the process that opened the file.
    process_id: u32,
}

#[derive(Debug)]
struct Postponed {
    reason: Error,
    /// The length of the file at which a commit tries again. An attempt is too slow for each write.
    until_len: u64,
}

impl Store {
    /// Opens or creates the file, and returns the recovered host with its store.
    pub(crate) fn open(
        id: &[u8],
        process: Process,
        config: Config,
        state: DurableState,
    ) -> Result<(Lock, Store), Error> {
        InvalidOption::check_has_files()?;
        let durability = state.durability;
        let keeps_id = state.keeps_id;
        let path = match &state.location {
            Location::Path(path) => Some(path.clone()),
            Location::Disk(_) => None,
        };
        let refused = |error| Error::file(path.as_deref(), error);
        let mut disk = state.location.open()?;
        let bytes = disk.read().map_err(|error| refused(FileError::io("read", &error)))?;
        let recovered = recover(id, process, config, durability, bytes.as_deref(), keeps_id);
        let (mut host, number) = recovered.map_err(|error| match error {
            RecoveryError::File(error) => refused(error),
            RecoveryError::Host(error) => error.into(),
        })?;
        drop(bytes);
        if let Some(lineage) = disk.lineage() {
            host.set_lineage(lineage);
        }
        // Rewrite the file before the state becomes visible. If an earlier process failed to sync,
        // the bytes just read may exist only in the page cache.
        let checkpoint = Checkpoint::new(&mut host);
        let file = File::create(disk, path, number, process.nonce, checkpoint.records())?;
        let mut store = Store {
            copies: StoredCopies::new(&checkpoint),
            copies_saved_at: None,
            surplus: file.len().saturating_sub(Checkpoint::expected_len(&host) as u64),
            file: Ok(file),
            shortage: None,
            postponed: None,
            unwritten_copies: Vec::new(),
            nonce: process.nonce,
            durability,
            process_id: std::process::id(),
        };
        let host = Lock::new(host);
        // The new process must be recorded durably before the host sends or receives a message.
        store.commit(&host)?;
        store.sync()?;
        Ok((host, store))
    }

    /// The error that keeps the store from writing, if any. Being closed is not a failure.
    pub(crate) fn failure(&self) -> Option<&Error> {
        self.file.as_ref().err().filter(|error| **error != Error::Closed).or(self.shortage.as_ref())
    }

    /// The shortage because of which an oversized file is not rewritten yet, if any.
    pub(crate) fn postponed_by(&self) -> Option<&Error> {
        self.postponed.as_ref().map(|postponed| &postponed.reason)
    }

    /// Disables writes to the store and the host for good, and unlocks the file.
    pub(crate) fn disable(&mut self, host: &Lock, error: Error) {
        self.drop_file(error);
        // This fails only if the lock is poisoned, which also prevents writes.
        let _ = host.write(persist::fail);
    }

    /// Stores the pending changes, which makes them visible to readers and peers.
    ///
    /// The changes of a relaxed host are already visible. They are written here, and synced by
    /// [`maintain`](Store::maintain).
    pub(crate) fn commit(&mut self, host: &Lock) -> Result<(), Error> {
        let result = self.save(host);
        self.record_failure(host, result)?;
        self.shortage = None;
        let is_relaxed = self.durability == Durability::Relaxed;
        self.rewrite_if_too_long(host, if is_relaxed { RELAXED_FACTOR } else { 1 })
    }

    /// Does the periodic work after a tick: makes all changes durable, rewrites an oversized file,
    /// and stores the copies of other participants if that is due. A postponed rewrite is tried
    /// again at the same interval.
    pub(crate) fn maintain(&mut self, host: &Lock) -> Result<(), Error> {
        self.commit(host)?;
        let now = host.read(|host| host.view().now())?;
        let is_due =
            |at: Duration| now.is_some_and(|now| now.saturating_sub(at) >= COPIES_INTERVAL);
        let is_due = self.copies_saved_at.is_none_or(is_due);
        if is_due {
            self.postponed = None;
        }
        self.rewrite_if_too_long(host, 1)?;
        if is_due {
            self.copies_saved_at = now;
            let result = self.save_copies(host);
            self.record_failure(host, result)?;
        }
        let result = self.sync();
        self.record_failure(host, result)
    }

    /// Makes the copies of other participants and the received shared keys durable now.
    #[cfg(feature = "node")]
    pub(crate) fn store_copies(&mut self, host: &Lock) -> Result<(), Error> {
        let result = self.save_copies(host).and_then(|()| self.sync());
        self.record_failure(host, result)
    }

    /// Stores everything and closes the file, after which the host refuses writes. The shutdown is
    /// recorded, so even a relaxed host keeps its generation when the file is reopened.
    pub(crate) fn close(&mut self, host: &Lock) -> Result<(), Error> {
        let mut end = || {
            self.save(host)?;
            let mut records = self.copies.update_with_clock(&host.read(persist::stored_view)?);
            self.unwritten_copies.append(&mut records);
            self.write_copies()?;
            host.write(persist::end)?;
            self.save(host)?;
            self.sync()
        };
        let result = end();
        match &result {
            Ok(()) => {
                // A reader notices a missing end only in a checkpoint. Everything is stored
                // already, so a failure loses nothing.
                let _ = self.replace(host);
                self.drop_file(Error::Closed);
            }
            Err(Error::Forked | Error::Closed) => {}
            Err(error) => self.disable(host, error.clone()),
        }
        result
    }

    /// Closes the file. Later calls fail with `error`.
    fn drop_file(&mut self, error: Error) {
        self.file = Err(error);
        self.shortage = None;
        self.postponed = None;
    }

    /// The file, even if an error has made it unfit for appends.
    fn any_file(&mut self) -> Result<&mut File, Error> {
        if self.process_id != std::process::id() {
            return Err(Error::Forked);
        }
        self.file.as_mut().map_err(|error| error.clone())
    }

    /// The file, if frames may be appended to it.
    fn file(&mut self) -> Result<&mut File, Error> {
        match (self.any_file()?.is_trusted(), &self.shortage) {
            (false, Some(shortage)) => Err(shortage.clone()),
            _ => self.any_file(),
        }
    }

    /// Writes what a shortage has left undone, and then the host's pending changes.
    fn save(&mut self, host: &Lock) -> Result<(), Error> {
        if let Some(warning) = self.any_file()?.check_place()? {
            host.write(|host| host.add_warning(warning))?;
        }
        if !self.any_file()?.is_trusted() {
            self.replace(host)?;
        }
        self.write_copies()?;
        let is_relaxed = self.durability == Durability::Relaxed;
        let file = self.file()?;
        let Some(unsaved) = host.write(persist::unsaved)? else { return Ok(()) };
        let written = file.append(unsaved.bytes());
        let stored = written.and_then(|()| if is_relaxed { Ok(()) } else { file.sync() });
        settle(host, unsaved, stored.is_ok())?;
        stored
    }

    fn save_copies(&mut self, host: &Lock) -> Result<(), Error> {
        self.file()?;
        let mut records = self.copies.update(&host.read(persist::stored_view)?);
        self.unwritten_copies.append(&mut records);
        self.write_copies()
    }

    fn write_copies(&mut self) -> Result<(), Error> {
        if self.unwritten_copies.is_empty() {
            return Ok(());
        }
        let records = std::mem::take(&mut self.unwritten_copies);
        let written = self.file().and_then(|file| file.append(&records));
        written.inspect_err(|_| self.unwritten_copies = records)
    }

    fn sync(&mut self) -> Result<(), Error> {
        let file = self.file()?;
        if file.is_synced() { Ok(()) } else { file.sync() }
    }

    /// Replaces the file with a new checkpoint if it exceeds `factor` times its size limit.
    fn rewrite_if_too_long(&mut self, host: &Lock, factor: u64) -> Result<(), Error> {
        let expected = host.read(Checkpoint::expected_len)? as u64 + self.surplus;
        let len = self.file()?.len();
        let is_postponed = self.postponed.as_ref().is_some_and(|one| len < one.until_len);
        if is_postponed || len <= factor * (expected + expected / 2 + SLACK) {
            return Ok(());
        }
        match self.replace(host) {
            Err(reason) if can_pass(&reason) && self.any_file()?.is_trusted() => {
                self.postponed = Some(Postponed { reason, until_len: len + len / 4 });
            }
            // The caller's changes are already stored, so leave any error for the next call to
            // report.
            result => drop(self.record_failure(host, result)),
        }
        Ok(())
    }

    fn replace(&mut self, host: &Lock) -> Result<(), Error> {
        let nonce = self.nonce;
        let is_relaxed = self.durability == Durability::Relaxed;
        let file = self.any_file()?;
        let mut covered = None;
        let (checkpoint, expected) = host.write(|host| {
            // The checkpoint of a relaxed host covers its pending changes. Keep their records, for
            // the case that the old file stays in use.
            if is_relaxed {
                covered = persist::unsaved(host);
            }
            (Checkpoint::new(host), Checkpoint::expected_len(host) as u64)
        })?;
        let replaced = file.replace(nonce, checkpoint.records());
        if let Some(covered) = covered {
            settle(host, covered, replaced.is_ok())?;
        }
        replaced?;
        self.surplus = file.len().saturating_sub(expected);
        self.copies = StoredCopies::new(&checkpoint);
        self.unwritten_copies = Vec::new();
        self.postponed = None;
        Ok(())
    }

    /// Passes `result` through. A shortage is noted, and any other failure disables the store.
    fn record_failure(&mut self, host: &Lock, result: Result<(), Error>) -> Result<(), Error> {
        match &result {
            Ok(()) | Err(Error::Forked | Error::Closed) => {}
            Err(error) if can_pass(error) && self.file.is_ok() => {
                self.shortage = Some(error.clone());
            }
            Err(error) => self.disable(host, error.clone()),
        }
        result
    }
}

/// Whether an error leaves no doubt about the disk: it is a shortage, or another program has
/// removed or taken a name.
fn can_pass(error: &Error) -> bool {
    error.is_shortage()
        || matches!(error.io_kind(), Some(ErrorKind::NotFound | ErrorKind::AlreadyExists))
}

/// Tells the host whether the records are stored, or must be written again.
fn settle(host: &Lock, unsaved: Unsaved, is_stored: bool) -> Result<(), Error> {
    let report = if is_stored { persist::saved } else { persist::put_back };
    host.write(|host| report(host, unsaved))
}

/// The reason why a host cannot be recovered from a file.
enum RecoveryError {
    File(FileError),
    Host(plasmid_core::Error),
}

impl From<FileError> for RecoveryError {
    fn from(error: FileError) -> Self {
        RecoveryError::File(error)
    }
}

impl From<plasmid_core::Error> for RecoveryError {
    fn from(error: plasmid_core::Error) -> Self {
        match error {
            plasmid_core::Error::Foreign => RecoveryError::File(FileError::Foreign),
            plasmid_core::Error::Malformed(rule) => RecoveryError::File(FileError::Malformed(rule)),
            error => RecoveryError::Host(error),
        }
    }
}

/// Rebuilds a host from a file's contents, or creates one if `bytes` is `None`. Also returns the
/// sequence number for the next file.
fn recover(
    id: &[u8],
    process: Process,
    config: Config,
    durability: Durability,
    bytes: Option<&[u8]>,
    keeps_id: bool,
) -> Result<(Host, u64), RecoveryError> {
    let (recovery, number) = match bytes {
        None => (Recovery::new(id, process, config, durability)?, 0),
        Some(bytes) if persist::is_snapshot(bytes) => {
            (Recovery::from_snapshot(id, bytes, process, config, durability)?, 0)
        }
        Some(bytes) => {
            let contents = Contents::read(bytes)?;
            let mut recovery = Recovery::new(id, process, config, durability)?;
            contents.payloads.iter().try_for_each(|payload| recovery.read(payload))?;
            (recovery, contents.number.wrapping_add(1))
        }
    };
    let recovery = if keeps_id { recovery.of_any_id() } else { recovery };
    Ok((recovery.finish()?, number))
}
