//! Starts the background threads of a node.

use std::io;
use std::thread::{self, JoinHandle};

use nix::sys::signal::{SigSet, SigmaskHow};

/// Starts a thread in which all signals are blocked. The program's signal handlers then never run
/// in it, and SIGPIPE cannot kill the process.
pub(crate) fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    spawn_boxed(name, Box::new(run))
}

/// Takes a boxed closure, so that the large generic `Builder::spawn` is compiled only once.
fn spawn_boxed(name: &str, run: Box<dyn FnOnce() + Send>) -> io::Result<JoinHandle<()>> {
    // The thread inherits the mask.
    let before = SigSet::all().thread_swap_mask(SigmaskHow::SIG_SETMASK);
    let thread = thread::Builder::new().name(name.into()).spawn(run);
    if let Ok(before) = before {
        let _ = before.thread_set_mask();
    }
    thread
}
