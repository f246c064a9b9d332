//! The queue by which a map tells features, such as messages and totals, what has happened. The
//! maps know none of these features.

use alloc::vec::Vec;

/// The events that the host has yet to pass on. It does so before each of its calls returns.
#[derive(Debug)]
pub(crate) struct Events<E> {
    pub(crate) waiting: Vec<E>,
    /// Whether some feature needs events for a key. Changes of other keys cause no event.
    pub(crate) is_watched: fn(&[u8]) -> bool,
}

impl<E> Default for Events<E> {
    fn default() -> Self {
        Events { waiting: Vec::new(), is_watched: |_| false }
    }
}

impl<E> Events<E> {
    pub(crate) fn add(&mut self, event: E) {
        self.waiting.push(event);
    }
}
