//! Keeps one host in one file.
//!
//! The core decides what must be stored, and reads it again ([`plasmid_core::persist`]). This
//! module decides when it is written, and when the file is replaced by a shorter one.

#[cfg(test)]
mod tests;

use std::time::Duration;

use plasmid_core::persist::{self, Checkpoint, Durability, Recovery, StoredCopies};
use plasmid_core::{Config, Host, Process};

use crate::durable_state::{DurableState, Location};
use crate::error::{Error, FileError};
use crate::file::{Contents, File};
use crate::lock::Lock;

/// The time after which the copies of other participants are stored again. The stored copies may be
/// old, because other hosts send the newer updates again.
const COPIES_INTERVAL: Duration = Duration::from_secs(5);

/// A file may be longer than its necessary contents by half, and by this many bytes more.
const SLACK: u64 = 32 << 10;

/// Until the next tick, the file of a relaxed host may be this many times as long. So writes need
/// not wait for a new file.
const RELAXED_FACTOR: u64 = 16;

/// The file of a host.
#[derive(Debug)]
pub(crate) struct Store {
    /// An error means that nothing is stored any more, because the file has failed or was closed.
    file: Result<File, Error>,
    /// A summary of the copies of other participants in the file.
    copies: StoredCopies,
    /// The time at which their copies were last stored.
    copies_saved_at: Option<Duration>,
    /// The number of bytes by which the last checkpoint was longer than expected.
    surplus: u64,
    nonce: u64,
    durability: Durability,
    /// The id of the process that opened the file.
    process_id: u32,
}

impl Store {
    /// Open a file, or make a new one. Returns the host that it contains.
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
        // The system may have read these bytes from memory, although an earlier process had failed
        // to store them. So they are written again before anybody sees them.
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
        // The file must name the new process before the host sends or receives a message.
        store.commit(&host)?;
        store.sync()?;
        Ok((host, store))
    }

    /// The error after which the host was not stored any more. `None`: there was no such error, or
    /// the host was closed.
    pub(crate) fn failure(&self) -> Option<&Error> {
        self.file.as_ref().err().filter(|error| **error != Error::Closed)
    }

    /// Store the changes since the last call. Then readers and peers can see them.
    ///
    /// The changes of a relaxed host are only written. [`maintain`](Store::maintain) makes them
    /// durable.
    pub(crate) fn commit(&mut self, host: &Lock) -> Result<(), Error> {
        let result = self.save(host);
        self.record_failure(host, result)?;
        let is_relaxed = self.durability == Durability::Relaxed;
        self.rewrite_if_too_long(host, if is_relaxed { RELAXED_FACTOR } else { 1 })
    }

    /// Do the regular work after the host's clock was set: store the changes of a relaxed host, and
    /// now and then the copies of other participants.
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

    /// Store everything, and close the file. The next host continues in the same generation, even
    /// if this one is relaxed. This host never writes again.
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

    /// Replace the file with a new one if it is longer than `factor` times the allowed length.
    fn rewrite_if_too_long(&mut self, host: &Lock, factor: u64) -> Result<(), Error> {
        let expected = host.read(Checkpoint::expected_len)? as u64 + self.surplus;
        if self.file()?.len() > factor * (expected + expected / 2 + SLACK) {
            // The changes of the caller are stored already. If this fails, the next call returns
            // the error.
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

    /// If the file has failed, neither the store nor the host ever writes again.
    fn record_failure(&mut self, host: &Lock, result: Result<(), Error>) -> Result<(), Error> {
        if let Err(error) = &result
            && !matches!(error, Error::Forked | Error::Closed)
        {
            self.file = Err(error.clone());
            // If the host has panicked, it does not write either.
            let _ = host.write(persist::fail);
        }
        result
    }
}

/// Why a file does not become a host.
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

/// Make the host that a file contains. Returns the number of the next file too.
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
