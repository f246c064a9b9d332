//! The owner of each descriptor that the library keeps beyond one call.
//!
//! The child of a fork inherits the numbers of all descriptors. A daemon then closes them, and
//! opens its own files under the same numbers. So after the fork itself, a child must neither use
//! nor close an inherited descriptor.

#[cfg(not(unix))]
mod portable;
#[cfg(unix)]
mod unix;

use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicU64, Ordering};

#[cfg(not(unix))]
use self::portable::{Descriptor, Registration, close_all};
#[cfg(unix)]
use self::unix::{Descriptor, Registration, close_all};

/// The number of forks that have led to this process. It is much faster to read than `getpid`.
static FORKS: AtomicU64 = AtomicU64::new(0);

/// The number of forks so far. It differs between a process and its child.
#[inline]
pub(crate) fn forks() -> u64 {
    FORKS.load(Ordering::Relaxed)
}

/// Call this in the child of a fork, where the other threads of the parent do not exist.
pub(crate) fn on_fork() {
    FORKS.fetch_add(1, Ordering::Relaxed);
    close_all();
}

/// A file, socket or pipe that belongs to the process that has opened it.
///
/// Dereferencing does not check the process. It serves the threads of a node, which no child has.
#[derive(Debug)]
pub(crate) struct Owned<T> {
    /// `None` only while it is dropped.
    value: Option<T>,
    registration: Option<Registration>,
    forks: u64,
}

impl<T> Owned<T> {
    /// For what would harm the parent if a child had it, such as a port, a connection or a lock.
    pub(crate) fn closed_on_fork(value: T) -> Self
    where
        T: Descriptor,
    {
        let registration = Registration::new(&value);
        Owned { value: Some(value), registration, forks: forks() }
    }

    /// For what a child may keep open, such as a pipe that its event loop still knows.
    #[cfg(any(unix, feature = "node"))]
    pub(crate) fn left_on_fork(value: T) -> Self {
        Owned { value: Some(value), registration: None, forks: forks() }
    }

    /// Returns `None` in a forked child.
    pub(crate) fn get(&self) -> Option<&T> {
        if self.is_inherited() { None } else { self.value.as_ref() }
    }

    fn is_inherited(&self) -> bool {
        self.forks != forks()
    }
}

impl<T> Deref for Owned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.value.as_ref().expect("only `drop` takes the value")
    }
}

impl<T> DerefMut for Owned<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.value.as_mut().expect("only `drop` takes the value")
    }
}

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        if self.is_inherited() {
            std::mem::forget(self.value.take());
        } else if let Some(registration) = self.registration.take() {
            // The descriptor is still open, so no other file has its number yet.
            registration.cancel();
        }
    }
}
