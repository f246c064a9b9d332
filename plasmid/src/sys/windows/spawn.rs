//! Starts the background threads of a node.

use std::io;
use std::thread::{self, JoinHandle};

/// Starts a thread. Windows has no signals to block in it.
pub(crate) fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    thread::Builder::new().name(name.into()).spawn(run)
}
