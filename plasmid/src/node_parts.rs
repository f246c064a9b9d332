//! The parts of a node that the calls of its host need.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::error::Error;
use crate::store::data_dir::DataDir;
use crate::sys;

/// A host without a node has none of these. A node sets them once, when it starts.
#[derive(Debug, Default)]
pub(crate) struct NodeParts {
    /// The directory that stores each shared write.
    pub(crate) data_dir: OnceLock<DataDir>,
    /// The number of failed attempts to write to the state file or the data directory.
    storage_errors: AtomicU64,
}

impl NodeParts {
    /// Counts `error` if it is about a file.
    pub(crate) fn count_error(&self, error: &Error) {
        let is_storage = matches!(error, Error::File { .. });
        self.storage_errors.fetch_add(is_storage.into(), Ordering::Relaxed);
    }

    #[cfg(feature = "node")]
    pub(crate) fn storage_errors(&self) -> u64 {
        self.storage_errors.load(Ordering::Relaxed)
    }

    #[inline]
    pub(crate) fn has_data_dir(&self) -> bool {
        sys::HAS_FILES && self.data_dir.get().is_some()
    }

    pub(crate) fn data_dir(&self) -> Option<&DataDir> {
        if sys::HAS_FILES { self.data_dir.get() } else { None }
    }
}
