//! The arguments of the writer process, which it gets as JSON.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::faulty_disk::Fault;
use super::writes::{Load, Writes};

/// The arguments of the writer process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Args {
    /// The path of the file.
    pub path: PathBuf,
    /// The sequence number of this process among those that open the file. It serves as the nonce
    /// and seeds the workload.
    pub run: u64,
    /// The number of writing threads.
    pub threads: u64,
    /// Whether the host is relaxed.
    pub is_relaxed: bool,
    /// Whether the host keeps replaced values.
    pub has_history: bool,
    /// The parameters of the workload.
    pub load: Load,
    /// How long a thread waits after each change, in microseconds.
    pub pause_us: u64,
    /// The defect of the disk.
    pub fault: Fault,
}

impl Args {
    /// Returns the sequence of writes that `thread` performs.
    pub fn writes(&self, thread: u64) -> Writes {
        Writes::new(self.load, self.run, thread)
    }
}
