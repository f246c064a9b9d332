//! Persists a host in a file.
//!
//! The core encodes and decodes the records ([`plasmid_core::persist`]). This module decides when
//! to write them, and when to replace the file with a shorter one.

#[cfg(test)]
mod tests;

use std::time::Duration;

use plasmid_core::persist::{self, Checkpoint, Durability, Recovery, StoredCopies};
use plasmid_core::{Config, Host, Process};

use crate::error::{Error, FileError};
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
    /// The file, or the error to return after it has failed or been closed.
    file: Result<File, Error>,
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

impl Store {
    /// Opens or creates the file, and returns the recovered host with its store.
    pub(crate) fn open(
        id: &[u8],
        process: Process,
        config: Config,
        state: DurableState,
    ) -> Result<(Lock, Store), Error> {
        let (durability, keeps_id) = (state.durability, state.keeps_id);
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
        // Rewrite the file before the state becomes visible. If an earlier process failed to sync,
        // the bytes just read may exist only in the page cache.
        let checkpoint = Checkpoint::new(&mut host);
        let file = File::create(disk, path, number, process.nonce, checkpoint.records())?;
        let mut store = Store {
            copies: StoredCopies::new(&checkpoint),
            copies_saved_at: None,
            surplus: file.len().saturating_sub(Checkpoint::expected_len(&host) as u64),
            file: Ok(file),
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

    /// The error that permanently disabled the store, if any. Being closed is not a failure.
    pub(crate) fn failure(&self) -> Option<&Error> {
        self.file.as_ref().err().filter(|error| **error != Error::Closed)
    }

    /// Stores the pending changes, which makes them visible to readers and peers.
    ///
    /// The changes of a relaxed host are already visible. They are written here, and synced by
    /// [`maintain`](Store::maintain).
    pub(crate) fn commit(&mut self, host: &Lock) -> Result<(), Error> {
        let result = self.save(host);
        self.record_failure(host, result)?;
        let is_relaxed = self.durability == Durability::Relaxed;
        self.rewrite_if_too_long(host, if is_relaxed { RELAXED_FACTOR } else { 1 })
    }

    /// Does the periodic work after a tick: makes all changes durable, rewrites an oversized file,
    /// and stores the copies of other participants if that is due.
    pub(crate) fn maintain(&mut self, host: &Lock) -> Result<(), Error> {
        self.commit(host)?;
        self.rewrite_if_too_long(host, 1)?;
        let now = host.read(|host| host.view().now())?;
        let is_due =
            |at: Duration| now.is_some_and(|now| now.saturating_sub(at) >= COPIES_INTERVAL);
        if self.copies_saved_at.is_none_or(is_due) {
            self.copies_saved_at = now;
            let result = self.save_copies(host);
            self.record_failure(host, result)?;
        }
        let result = self.sync();
        self.record_failure(host, result)
    }

    /// Stores everything and closes the file, after which the host refuses writes. The shutdown is
    /// recorded, so even a relaxed host keeps its generation when the file is reopened.
    pub(crate) fn close(&mut self, host: &Lock) -> Result<(), Error> {
        let mut end = || {
            self.save(host)?;
            self.save_copies(host)?;
            host.write(persist::end)?;
            self.save(host)?;
            self.sync()
        };
        let result = end();
        self.record_failure(host, result)?;
        self.file = Err(Error::Closed);
        Ok(())
    }

    fn file(&mut self) -> Result<&mut File, Error> {
        if self.process_id != std::process::id() {
            return Err(Error::Forked);
        }
        self.file.as_mut().map_err(|error| error.clone())
    }

    fn save(&mut self, host: &Lock) -> Result<(), Error> {
        let is_relaxed = self.durability == Durability::Relaxed;
        let file = self.file()?;
        if let Some(unsaved) = host.write(persist::unsaved)? {
            file.append(unsaved.bytes())?;
            if !is_relaxed {
                file.sync()?;
            }
            host.write(|host| persist::saved(host, unsaved))?;
        }
        Ok(())
    }

    fn save_copies(&mut self, host: &Lock) -> Result<(), Error> {
        self.file()?;
        let records = self.copies.update(&host.read(persist::stored_view)?);
        if records.is_empty() { Ok(()) } else { self.file()?.append(&records) }
    }

    fn sync(&mut self) -> Result<(), Error> {
        let file = self.file()?;
        if file.is_synced() { Ok(()) } else { file.sync() }
    }

    /// Replaces the file with a new checkpoint if it exceeds `factor` times its size limit.
    fn rewrite_if_too_long(&mut self, host: &Lock, factor: u64) -> Result<(), Error> {
        let expected = host.read(Checkpoint::expected_len)? as u64 + self.surplus;
        if self.file()?.len() > factor * (expected + expected / 2 + SLACK) {
            // The caller's changes are already stored, so leave any error for the next call to
            // report.
            let result = self.replace(host);
            let _ = self.record_failure(host, result);
        }
        Ok(())
    }

    fn replace(&mut self, host: &Lock) -> Result<(), Error> {
        self.file()?;
        let file = std::mem::replace(&mut self.file, Err(Error::Closed))?;
        let (checkpoint, expected) =
            host.write(|host| (Checkpoint::new(host), Checkpoint::expected_len(host) as u64))?;
        self.copies = StoredCopies::new(&checkpoint);
        let file = file.replace(self.nonce, checkpoint.records())?;
        self.surplus = file.len().saturating_sub(expected);
        self.file = Ok(file);
        Ok(())
    }

    /// Passes `result` through. If it is a failure, permanently disables writes to the store and
    /// the host.
    fn record_failure(&mut self, host: &Lock, result: Result<(), Error>) -> Result<(), Error> {
        if let Err(error) = &result
            && !matches!(error, Error::Forked | Error::Closed)
        {
            self.file = Err(error.clone());
            // This fails only if the lock is poisoned, which also prevents writes.
            let _ = host.write(persist::fail);
        }
        result
    }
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
