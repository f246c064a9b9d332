//! Starts the background threads of a node.

use std::io;
use std::thread::{self, JoinHandle};

/// Starts a thread. Windows has no signals to block in it.
pub(crate) fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    thread_builder().name(name.into()).spawn(run)
}

/// Returns a builder for a thread whose stack is large enough in any program. Windows keeps
/// thread-local variables outside the stack, so the default is enough.
#[doc(hidden)]
pub fn thread_builder() -> thread::Builder {
    thread::Builder::new()
}
