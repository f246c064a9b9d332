//! The descriptors that the child of a fork must close: the sockets of nodes, and all files.

pub(crate) use std::os::fd::AsRawFd as Descriptor;
use std::os::fd::RawFd;
use std::sync::atomic::{AtomicI32, AtomicUsize, Ordering};

/// The capacity of `DESCRIPTORS`. Any further descriptors stay open in a forked child.
const MAX_DESCRIPTORS: usize = 1 << 14;

/// Marks an empty cell. A used cell contains the descriptor plus one, so that the table starts as
/// all zeros and uses no space in the executable.
const FREE: i32 = 0;

/// The registered descriptors. The table is lock-free, because a lock that is held during a fork is
/// never released in the child.
static DESCRIPTORS: [AtomicI32; MAX_DESCRIPTORS] =
    [const { AtomicI32::new(FREE) }; MAX_DESCRIPTORS];

/// The index at which the next search for a free cell starts.
static NEXT: AtomicUsize = AtomicUsize::new(0);

/// The cell of a descriptor in the table.
#[derive(Debug)]
pub(crate) struct Registration(&'static AtomicI32);

impl Registration {
    /// Has a descriptor closed in forked children. Returns `None` if the table is full.
    pub(crate) fn new(owner: &impl Descriptor) -> Option<Self> {
        let entry = owner.as_raw_fd() + 1;
        let start = NEXT.fetch_add(1, Ordering::Relaxed);
        for offset in 0..MAX_DESCRIPTORS {
            let cell = &DESCRIPTORS[(start + offset) % MAX_DESCRIPTORS];
            if cell.compare_exchange(FREE, entry, Ordering::AcqRel, Ordering::Relaxed).is_ok() {
                return Some(Registration(cell));
            }
        }
        None
    }

    pub(crate) fn cancel(self) {
        self.0.store(FREE, Ordering::Release);
    }
}

/// Closes all registered descriptors. Call this only in the child of a fork, where the threads that
/// use them do not exist.
pub(crate) fn close_all() {
    for cell in &DESCRIPTORS {
        let number = cell.swap(FREE, Ordering::AcqRel);
        if number != FREE {
            let descriptor: RawFd = number - 1;
            // A child can do nothing about an error.
            let _ = nix::unistd::close(descriptor);
        }
    }
}
