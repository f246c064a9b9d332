//! A value that JavaScript frees explicitly.
//!
//! The garbage collector is unaware of the memory and file descriptors behind a handle, so it might
//! not release them for a long time.

use std::sync::{Mutex, MutexGuard, PoisonError};

use plasmid::Error;

use crate::error::js_error;

/// Holds a value until [`Freeable::free`] drops it.
pub struct Freeable<T>(Mutex<Option<T>>);

impl<T> Freeable<T> {
    pub(crate) const fn new(value: T) -> Self {
        Freeable(Mutex::new(Some(value)))
    }

    /// Calls `work` with the value. Fails if the value was freed.
    pub(crate) fn with<R>(&self, work: impl FnOnce(&mut T) -> Result<R, Error>) -> napi::Result<R> {
        self.lock().as_mut().ok_or(Error::Closed).and_then(work).map_err(js_error)
    }

    pub(crate) fn free(&self) {
        self.lock().take();
    }

    /// This never blocks, because only one JavaScript thread uses the value.
    fn lock(&self) -> MutexGuard<'_, Option<T>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
