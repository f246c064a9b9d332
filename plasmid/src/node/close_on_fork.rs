//! The sockets that a forked child closes.
//!
//! A child inherits the sockets of its parent's nodes. If it kept them open, the port would stay in
//! use after the end of the parent. The other hosts would also not notice that end, because the
//! connections would not close.

use std::os::fd::{AsRawFd, RawFd};
use std::sync::atomic::{AtomicI32, AtomicUsize, Ordering};

/// The number of sockets that the table holds. Children keep the others open.
const MAX_SOCKETS: usize = 1 << 14;

/// A place without a socket. The other numbers are one more than that of a socket, so that the
/// table takes no room in the file of a program.
const FREE: i32 = 0;

/// The sockets of all nodes of this process. The child of a fork reads them without a lock, because
/// another thread of the parent may have held any lock.
static SOCKETS: [AtomicI32; MAX_SOCKETS] = [const { AtomicI32::new(FREE) }; MAX_SOCKETS];

/// The place where the search for a free one begins.
static NEXT: AtomicUsize = AtomicUsize::new(0);

/// An open socket that children close. Drop this before the socket is closed: afterwards, the
/// number can belong to another file.
#[derive(Debug)]
pub(crate) struct CloseOnFork {
    slot: Option<usize>,
}

impl CloseOnFork {
    pub(crate) fn new(socket: &impl AsRawFd) -> Self {
        let (socket, start) = (socket.as_raw_fd(), NEXT.fetch_add(1, Ordering::Relaxed));
        let mut slots = (0..MAX_SOCKETS).map(|at| (start + at) % MAX_SOCKETS);
        let take = |at: &usize| {
            let slot = &SOCKETS[*at];
            slot.compare_exchange(FREE, socket + 1, Ordering::AcqRel, Ordering::Relaxed).is_ok()
        };
        CloseOnFork { slot: slots.find(take) }
    }
}

impl Drop for CloseOnFork {
    fn drop(&mut self) {
        if let Some(slot) = self.slot {
            SOCKETS[slot].store(FREE, Ordering::Release);
        }
    }
}

/// Close the sockets of the parent's nodes. Only the child of a fork calls this. The threads that
/// used these sockets do not exist there.
pub(crate) fn close_all() {
    for slot in &SOCKETS {
        let number = slot.swap(FREE, Ordering::AcqRel);
        if number != FREE {
            let socket: RawFd = number - 1;
            // A child can do nothing about an error.
            let _ = nix::unistd::close(socket);
        }
    }
}
