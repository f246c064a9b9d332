//! Closes the sockets of all nodes in the child of a fork.
//!
//! If a child kept the inherited sockets open, the port would stay in use after the parent exits.
//! Peers would also not notice the exit, because the connections would stay open.

use std::ops::{Deref, DerefMut};
use std::os::fd::{AsRawFd, RawFd};
use std::sync::atomic::{AtomicI32, AtomicUsize, Ordering};

/// The capacity of `SOCKETS`. Any further sockets stay open in a forked child.
const MAX_SOCKETS: usize = 1 << 14;

/// Marks an empty slot. A used slot contains the descriptor plus one, so that the table starts as
/// all zeros and uses no space in the executable.
const FREE: i32 = 0;

/// The sockets of all nodes in this process. The table is lock-free, because a lock that is held
/// during a fork is never released in the child.
static SOCKETS: [AtomicI32; MAX_SOCKETS] = [const { AtomicI32::new(FREE) }; MAX_SOCKETS];

/// The index at which the next search for a free slot starts.
static NEXT: AtomicUsize = AtomicUsize::new(0);

/// A socket that is closed in forked children. When dropped, it is unregistered before it is
/// closed, because the descriptor can then be reused for another file.
#[derive(Debug)]
pub(crate) struct CloseOnFork<S> {
    socket: S,
    slot: Option<usize>,
}

impl<S: AsRawFd> CloseOnFork<S> {
    pub(crate) fn new(socket: S) -> Self {
        let (descriptor, start) = (socket.as_raw_fd(), NEXT.fetch_add(1, Ordering::Relaxed));
        let mut slots = (0..MAX_SOCKETS).map(|at| (start + at) % MAX_SOCKETS);
        let take = |at: &usize| {
            let slot = &SOCKETS[*at];
            slot.compare_exchange(FREE, descriptor + 1, Ordering::AcqRel, Ordering::Relaxed).is_ok()
        };
        CloseOnFork { socket, slot: slots.find(take) }
    }
}

impl<S> Deref for CloseOnFork<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.socket
    }
}

impl<S> DerefMut for CloseOnFork<S> {
    fn deref_mut(&mut self) -> &mut S {
        &mut self.socket
    }
}

impl<S> Drop for CloseOnFork<S> {
    fn drop(&mut self) {
        if let Some(slot) = self.slot {
            SOCKETS[slot].store(FREE, Ordering::Release);
        }
    }
}

/// Closes all registered sockets. Call this only in the child of a fork, where the threads that own
/// them do not exist.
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
