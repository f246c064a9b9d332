//! A sorted map that knows which of its keys are among the greatest.

use alloc::collections::BTreeMap;

/// The greatest keys are *on top*, up to a fixed number. Callers must always pass the same `max`.
#[derive(Debug)]
pub(super) struct Ranking<K, V> {
    pub(super) top: BTreeMap<K, V>,
    /// The other keys. It is empty unless `top` is full.
    pub(super) rest: BTreeMap<K, V>,
}

impl<K, V> Default for Ranking<K, V> {
    fn default() -> Self {
        Ranking { top: BTreeMap::new(), rest: BTreeMap::new() }
    }
}

impl<K: Copy + Ord, V> Ranking<K, V> {
    /// Adds a new key. Returns the one for which that leaves no room on top.
    pub(super) fn insert(&mut self, key: K, value: V, max: usize) -> Option<K> {
        self.top.insert(key, value);
        let (key, value) = (self.top.len() > max).then(|| self.top.pop_first())??;
        self.rest.insert(key, value);
        Some(key)
    }

    pub(super) fn remove(&mut self, key: &K) {
        match self.top.remove(key) {
            Some(_) => self.top.extend(self.rest.pop_last()),
            None => drop(self.rest.remove(key)),
        }
    }

    /// The lowest key on top, if there are at least `len`.
    pub(super) fn lowest(&self, len: usize) -> Option<K> {
        self.top.keys().next().copied().filter(|_| self.top.len() >= len)
    }
}
