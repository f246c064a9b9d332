//! Prints to standard error without waiting, and without a lock.

use std::io;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{FdFlags, fcntl_getfd, write};

/// The longest write that a pipe takes at once. A longer one could block, although there is room.
const MAX_LINE_BYTES: usize = nix::libc::PIPE_BUF;

/// Prints a warning, unless standard error is full or closed. Returns whether it did.
///
/// On Linux, these calls bypass the C library, so a thread cannot be cancelled in them.
#[doc(hidden)]
pub fn try_warn(text: &str) -> bool {
    let mut line = format!("plasmid: {text}").into_bytes();
    line.truncate(MAX_LINE_BYTES - 1);
    line.push(b'\n');
    let stderr = io::stderr();
    let mut polled = [PollFd::new(&stderr, PollFlags::OUT)];
    if poll(&mut polled, Some(&Timespec::default())).is_err() {
        return false;
    }
    // macOS cannot poll every device, and then reports `NVAL`.
    let has_room = [PollFlags::OUT, PollFlags::NVAL].contains(&polled[0].revents());
    // With `CLOEXEC`, a socket or a file has probably reused the number.
    let is_original = fcntl_getfd(&stderr) == Ok(FdFlags::empty());
    has_room && is_original && write(&stderr, &line).is_ok()
}
