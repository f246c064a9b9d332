//! The descriptors that the child of a fork must close: the sockets of nodes, and lock files.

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

/// The number of calls of [`close_all`].
static CLOSINGS: AtomicUsize = AtomicUsize::new(0);

/// Has a descriptor closed in forked children. Drop it before the descriptor is closed, because the
/// number can then be reused for another file.
#[derive(Debug)]
pub(crate) struct Registration {
    index: Option<usize>,
    closings: usize,
}

impl Registration {
    pub(crate) fn new(owner: &impl Descriptor) -> Self {
        let descriptor = owner.as_raw_fd();
        let start = NEXT.fetch_add(1, Ordering::Relaxed);
        let mut indices = (0..MAX_DESCRIPTORS).map(|at| (start + at) % MAX_DESCRIPTORS);
        let take = |at: &usize| {
            let cell = &DESCRIPTORS[*at];
            cell.compare_exchange(FREE, descriptor + 1, Ordering::AcqRel, Ordering::Relaxed).is_ok()
        };
        Registration { index: indices.find(take), closings: CLOSINGS.load(Ordering::Relaxed) }
    }

    /// Removes the descriptor's owner without dropping it, if [`close_all`] has closed the
    /// descriptor. Its number may belong to another file by then.
    pub(crate) fn forget_if_closed(&self, owner: &mut Option<impl Descriptor>) {
        if self.is_closed() {
            std::mem::forget(owner.take());
        }
    }

    /// Whether [`close_all`] has closed the descriptor.
    pub(crate) fn is_closed(&self) -> bool {
        self.index.is_some() && self.closings != CLOSINGS.load(Ordering::Relaxed)
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        if let Some(index) = self.index
            && !self.is_closed()
        {
            DESCRIPTORS[index].store(FREE, Ordering::Release);
        }
    }
}

/// Closes all registered descriptors. Call this only in the child of a fork, where the threads that
/// use them do not exist.
pub(crate) fn close_all() {
    CLOSINGS.fetch_add(1, Ordering::Relaxed);
    for cell in &DESCRIPTORS {
        let number = cell.swap(FREE, Ordering::AcqRel);
        if number != FREE {
            let descriptor: RawFd = number - 1;
            // A child can do nothing about an error.
            let _ = nix::unistd::close(descriptor);
        }
    }
}
