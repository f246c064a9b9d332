//! Starts the background threads of a node.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{self, JoinHandle};

use nix::sys::signal::{SigSet, SigmaskHow};

/// The stack that the code of a thread can use.
const STACK_BYTES: usize = 2 << 20;

/// Starts a thread in which all signals are blocked. The program's signal handlers then never run
/// in it, and SIGPIPE cannot kill the process.
pub(crate) fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    spawn_boxed(name, Box::new(run))
}

/// Takes a boxed closure, so that the large generic `Builder::spawn` is compiled only once.
fn spawn_boxed(name: &str, run: Box<dyn FnOnce() + Send>) -> io::Result<JoinHandle<()>> {
    let builder = thread_builder().name(name.into());
    // The thread inherits the mask.
    let before = SigSet::all().thread_swap_mask(SigmaskHow::SIG_SETMASK);
    let thread = builder.spawn(run);
    if let Ok(before) = before {
        let _ = before.thread_set_mask();
    }
    thread
}

/// Returns a builder for a thread whose stack is large enough in any program.
///
/// The first call takes a lock of the dynamic loader, which the child of a fork may never get. So
/// a binding makes that call when it is loaded.
#[doc(hidden)]
pub fn thread_builder() -> thread::Builder {
    // A `OnceLock` would be another such lock.
    static SIZE: AtomicUsize = AtomicUsize::new(0);
    if SIZE.load(Ordering::Relaxed) == 0 {
        SIZE.store(STACK_BYTES + thread_local_bytes(), Ordering::Relaxed);
    }
    thread::Builder::new().stack_size(SIZE.load(Ordering::Relaxed))
}

/// The size of the thread-local variables of the program and its libraries. glibc takes them out
/// of the stack of each new thread.
#[cfg(target_os = "linux")]
fn thread_local_bytes() -> usize {
    use findshlibs::{Segment as _, SharedLibrary as _, TargetSharedLibrary};

    let mut bytes = 0;
    TargetSharedLibrary::each(|library| {
        for segment in library.segments() {
            if segment.name() == "TLS" {
                bytes += segment.len();
            }
        }
    });
    bytes
}

/// Other systems keep thread-local variables outside the stack.
#[cfg(not(target_os = "linux"))]
const fn thread_local_bytes() -> usize {
    0
}
