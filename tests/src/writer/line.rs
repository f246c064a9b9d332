//! The output of the writer process, from which a test learns which changes were acknowledged
//! before the kill.

use serde::{Deserialize, Serialize};

/// One line of the writer's output, which is JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Line {
    /// The file is open. The process does not write until it receives the command `go`.
    Open(Opened),
    /// A write has returned. Unless the host is relaxed, its change must survive a crash.
    Acknowledged {
        /// The number of the thread.
        thread: u64,
        /// The version that the call has returned.
        version: u64,
        /// Whether the call changed anything. If not, `version` belongs to an earlier change.
        is_change: bool,
    },
    /// All changes up to that version are on the disk, even if the host is relaxed.
    Stored(u64),
    /// The answer to a message, in hex. It is empty if there is none.
    Answer(String),
    /// The host was closed.
    Closed,
    /// An error.
    Failed(String),
}

/// The state of the writer's own map, as recovered from the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Opened {
    /// The generation.
    pub generation: u64,
    /// The version of the last change.
    pub max_version: u64,
    /// The [`fingerprint`](crate::dump::Copy::fingerprint) of the map.
    pub fingerprint: u64,
}
