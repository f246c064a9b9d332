//! A value that JavaScript frees explicitly.
//!
//! The garbage collector does not see the memory and the descriptors behind a handle. So it can
//! keep them for a long time.

use std::sync::{Mutex, MutexGuard, PoisonError};

use plasmid::Error;

use crate::error::refused;

/// Holds a value until [`Slot::free`] drops it.
pub struct Slot<T>(Mutex<Option<T>>);

impl<T> Slot<T> {
    pub(crate) const fn new(value: T) -> Self {
        Slot(Mutex::new(Some(value)))
    }

    /// Use the value. This fails if the value was freed.
    pub(crate) fn with<R>(&self, work: impl FnOnce(&mut T) -> Result<R, Error>) -> napi::Result<R> {
        self.lock().as_mut().ok_or(Error::Closed).and_then(work).map_err(refused)
    }

    pub(crate) fn free(&self) {
        self.lock().take();
    }

    /// Only one JavaScript thread uses a slot, so this never waits.
    fn lock(&self) -> MutexGuard<'_, Option<T>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
