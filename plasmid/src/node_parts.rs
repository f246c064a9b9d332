//! The parts of a node that the calls of its host need.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};

use crate::store::data_dir::DataDir;
use crate::wait::event_loop::EventLoop;

/// A host without a node has none of these. A node sets them once, when it starts.
#[derive(Debug, Default)]
pub(crate) struct NodeParts {
    /// The loop that the threads run which wait for changes.
    pub(crate) event_loop: OnceLock<Weak<dyn EventLoop>>,
    /// The directory that stores each shared write.
    pub(crate) data_dir: OnceLock<Mutex<DataDir>>,
}

impl NodeParts {
    /// The node's event loop, while it runs.
    pub(crate) fn event_loop(&self) -> Option<Arc<dyn EventLoop>> {
        self.event_loop.get()?.upgrade()
    }

    pub(crate) fn has_data_dir(&self) -> bool {
        self.data_dir.get().is_some()
    }

    /// Locks the data directory, if the node has one.
    pub(crate) fn data_dir(&self) -> Option<MutexGuard<'_, DataDir>> {
        // After a panic, the directory's file counts as outdated, and is replaced.
        Some(self.data_dir.get()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
