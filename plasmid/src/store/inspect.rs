//! Reads what is intact of any stored file, for the command `plasmid inspect`.

use plasmid_core::persist::{self, Durability, Recovery};
use plasmid_core::{Config, Host, Process, View};

use crate::error::FileError;
use crate::store::file::{self, Contents};
use crate::store::keys_file::{self, Frames};

/// The process of the host that receives the contents. It never gossips.
const PROCESS: Process = Process { generation: 1, nonce: 0, seed: 0 };

/// The id of that host, unless the file names one.
const NOBODY: &[u8] = b"\0";

/// The contents of a state file, a snapshot, or a file of a data directory.
#[derive(Debug)]
#[non_exhaustive]
pub struct Inspection {
    /// The kind of file, in words.
    pub kind: &'static str,
    /// The version of the file's format.
    pub format: u32,
    /// The id of the host that wrote the file, if the file has it.
    pub owner: Option<Vec<u8>>,
    /// The state in the parts of the file whose checksums are correct.
    pub view: View,
    /// What is wrong with the file. Writes after the damage are in `view`, but some are missing.
    pub damage: Option<FileError>,
}

impl Inspection {
    /// Reads the bytes of a file of any cluster.
    ///
    /// # Errors
    ///
    /// [`FileError::NotAState`] and [`FileError::Newer`].
    pub fn of(bytes: &[u8]) -> Result<Inspection, FileError> {
        if persist::is_snapshot(bytes) {
            return snapshot(bytes);
        }
        if keys_file::is_keys_file(bytes) {
            return keys(bytes);
        }
        // The first bytes can be damaged too.
        state(bytes).or_else(|error| match keys(bytes) {
            Ok(found) if found.view.shared_writes().next().is_some() => Ok(found),
            _ => Err(error),
        })
    }

    fn new(kind: &'static str, format: u32, view: &View, damage: Option<FileError>) -> Self {
        let owner = Some(view.id().to_vec()).filter(|id| id != NOBODY);
        Inspection { kind, format, owner, view: view.clone(), damage }
    }
}

fn config() -> Config {
    let mut config = Config::default();
    config.state.history = false;
    config.limits.departed = u32::MAX.into();
    config
}

fn malformed(error: plasmid_core::Error) -> FileError {
    match error {
        plasmid_core::Error::Malformed(rule) => FileError::Malformed(rule),
        _ => FileError::Malformed("the records cannot be applied"),
    }
}

fn empty_host() -> Result<Host, FileError> {
    Host::new(NOBODY, PROCESS, config()).map_err(malformed)
}

fn snapshot(bytes: &[u8]) -> Result<Inspection, FileError> {
    // A snapshot has one checksum, so no part of a damaged one can be trusted.
    let (host, damage) = match persist::restore_any_cluster(bytes, PROCESS, config()) {
        Ok(host) => (host, None),
        Err(error) => (empty_host()?, Some(malformed(error))),
    };
    Ok(Inspection::new("snapshot", 1, host.view(), damage))
}

fn keys(bytes: &[u8]) -> Result<Inspection, FileError> {
    let failed = |error| FileError::io("read", &error);
    let mut frames = Frames::new(bytes).map_err(failed)??;
    let mut host = empty_host()?;
    let mut invalid = None;
    let read = frames.read(|records| {
        invalid = invalid.or(persist::salvage_shared(&mut host, records).err());
        true
    });
    read.map_err(failed)?;
    let damage = frames.damaged_at.map(|at| FileError::Damaged { at: at as u64 });
    let damage = damage.or(invalid.map(malformed));
    Ok(Inspection::new("keys of a data directory", keys_file::FORMAT, host.view(), damage))
}

fn state(bytes: &[u8]) -> Result<Inspection, FileError> {
    let (payloads, mut damage) = match Contents::read(bytes) {
        Ok(contents) => (contents.payloads, None),
        Err(error @ FileError::Newer { .. }) => return Err(error),
        Err(error) => match (error, file::intact_payloads(bytes)) {
            (FileError::NotAState, none) if none.is_empty() => return Err(FileError::NotAState),
            (FileError::NotAState, payloads) => (payloads, Some(FileError::Damaged { at: 0 })),
            (error, payloads) => (payloads, Some(error)),
        },
    };
    let recovery = Recovery::new(NOBODY, PROCESS, config(), Durability::Full);
    let mut recovery = recovery.map_err(malformed)?;
    for records in payloads {
        damage = damage.or(recovery.salvage(records).err().map(malformed));
    }
    Ok(Inspection::new("state file", file::format_of(bytes), recovery.view(), damage))
}
