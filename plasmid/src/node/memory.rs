//! The memory that the nodes of a real or simulated machine share. A *bell* wakes its readers.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use crate::sys::memory::{Mapping, Segment};
use crate::sys::{Bell, Pipe, Sleep};

/// The size of the shared memory of a machine. It holds three of the largest values.
pub(crate) const RING_BYTES: usize = 4 << 20;

pub(crate) enum Memory {
    Mapped(Mapping, Arc<Segment>),
    /// The simulation delivers the bells that this process has rung.
    #[cfg(test)]
    Simulated(Arc<[AtomicU64]>, std::sync::mpsc::Sender<Bell>),
}

impl Memory {
    pub(super) fn ring(&self, bell: Bell) {
        match self {
            Memory::Mapped(_, segment) => segment.ring(bell),
            #[cfg(test)]
            Memory::Simulated(_, bells) => drop(bells.send(bell)),
        }
    }

    /// See [`Segment::sleep`].
    pub(super) fn sleep(
        &self,
        pipe: &Pipe,
        timeout: Option<Duration>,
        has_news: impl FnOnce() -> bool,
    ) -> Option<Sleep> {
        match self {
            Memory::Mapped(_, segment) => segment.sleep(pipe, timeout, has_news),
            #[cfg(test)]
            Memory::Simulated(..) => None,
        }
    }
}

impl Deref for Memory {
    type Target = [AtomicU64];

    #[inline]
    fn deref(&self) -> &[AtomicU64] {
        match self {
            Memory::Mapped(words, _) => words,
            #[cfg(test)]
            Memory::Simulated(words, _) => words,
        }
    }
}
