//! A map in sorted vectors.

use alloc::vec::{self, Vec};
use core::borrow::Borrow;
use core::iter::{Zip, zip};
use core::ops::{Index, RangeInclusive};
use core::{fmt, mem, slice};

use crate::sort;

/// A substitute for a small `BTreeMap`.
#[derive(Clone, PartialEq, Eq)]
pub struct FlatMap<K, V> {
    keys: Vec<K>,
    values: Vec<V>,
}

impl<K, V> FlatMap<K, V> {
    pub const fn new() -> Self {
        FlatMap { keys: Vec::new(), values: Vec::new() }
    }

    pub const fn len(&self) -> usize {
        self.keys.len()
    }

    pub const fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    pub fn iter(&self) -> Zip<slice::Iter<'_, K>, slice::Iter<'_, V>> {
        zip(&self.keys, &self.values)
    }

    pub fn iter_mut(&mut self) -> Zip<slice::Iter<'_, K>, slice::IterMut<'_, V>> {
        zip(&self.keys, &mut self.values)
    }

    pub fn keys(&self) -> slice::Iter<'_, K> {
        self.keys.iter()
    }

    pub fn values(&self) -> slice::Iter<'_, V> {
        self.values.iter()
    }

    pub fn values_mut(&mut self) -> slice::IterMut<'_, V> {
        self.values.iter_mut()
    }

    pub fn into_keys(self) -> vec::IntoIter<K> {
        self.keys.into_iter()
    }

    pub fn into_values(self) -> vec::IntoIter<V> {
        self.values.into_iter()
    }

    pub fn clear(&mut self) {
        self.truncate(0);
    }

    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        let mut kept = 0;
        for at in 0..self.len() {
            if keep(&self.keys[at], &mut self.values[at]) {
                if kept < at {
                    self.swap(kept, at);
                }
                kept += 1;
            }
        }
        if kept < self.len() {
            self.truncate(kept);
        }
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        (!self.is_empty()).then(|| self.remove_at(0))
    }

    #[inline(never)]
    fn swap(&mut self, a: usize, b: usize) {
        self.keys.swap(a, b);
        self.values.swap(a, b);
    }

    #[inline(never)]
    fn insert_at(&mut self, at: usize, key: K, value: V) {
        self.keys.insert(at, key);
        self.values.insert(at, value);
    }

    #[inline(never)]
    fn remove_at(&mut self, at: usize) -> (K, V) {
        let removed = (self.keys.remove(at), self.values.remove(at));
        self.truncate(self.len());
        removed
    }

    /// Keeps the first `len` entries. A map that has shrunk to a quarter gives its memory back.
    #[inline(never)]
    fn truncate(&mut self, len: usize) {
        self.keys.truncate(len);
        self.values.truncate(len);
        if self.keys.capacity() > 4 * (len + 1) {
            self.keys.shrink_to_fit();
            self.values.shrink_to_fit();
        }
    }
}

impl<K: Ord, V> FlatMap<K, V> {
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        search(&self.keys, key).is_ok()
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.values.get(search(&self.keys, key).ok()?)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.values.get_mut(search(&self.keys, key).ok()?)
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        Some(self.remove_at(search(&self.keys, key).ok()?).1)
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match search(&self.keys, &key) {
            Ok(at) => Some(mem::replace(&mut self.values[at], value)),
            Err(at) => {
                self.insert_at(at, key, value);
                None
            }
        }
    }

    pub fn range(&self, range: RangeInclusive<K>) -> Zip<slice::Iter<'_, K>, slice::Iter<'_, V>> {
        let start = self.keys.partition_point(|key| key < range.start());
        let end = self.keys.partition_point(|key| key <= range.end());
        zip(&self.keys[start..end], &self.values[start..end])
    }

    pub const fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry { map: self, key }
    }

    /// Of equal keys, the last one gives the value.
    #[inline(never)]
    fn from_pairs(mut pairs: Vec<(K, V)>) -> Self {
        sort::by(&mut pairs, |a, b| a.0.cmp(&b.0));
        let len = pairs.len();
        let mut map = FlatMap { keys: Vec::with_capacity(len), values: Vec::with_capacity(len) };
        for (key, value) in pairs {
            match map.values.last_mut() {
                Some(last) if map.keys.last() == Some(&key) => *last = value,
                _ => map.insert_at(map.len(), key, value),
            }
        }
        map
    }
}

/// All maps with one type of keys share this function.
#[inline(never)]
fn search<K: Borrow<Q>, Q: Ord + ?Sized>(keys: &[K], key: &Q) -> Result<usize, usize> {
    keys.binary_search_by(|other| other.borrow().cmp(key))
}

/// A key that a map may lack.
pub struct Entry<'a, K, V> {
    map: &'a mut FlatMap<K, V>,
    key: K,
}

impl<'a, K: Ord, V> Entry<'a, K, V> {
    pub fn and_modify(self, change: impl FnOnce(&mut V)) -> Self {
        if let Some(value) = self.map.get_mut(&self.key) {
            change(value);
        }
        self
    }

    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'a mut V {
        let at = search(&self.map.keys, &self.key).unwrap_or_else(|at| {
            self.map.insert_at(at, self.key, value());
            at
        });
        &mut self.map.values[at]
    }

    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

impl<K, V> Default for FlatMap<K, V> {
    fn default() -> Self {
        FlatMap::new()
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for FlatMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

impl<K: Ord + Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for FlatMap<K, V> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the map has the key")
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for FlatMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(pairs: I) -> Self {
        // `collect` would compile the iterator twice.
        let mut all = Vec::new();
        pairs.into_iter().for_each(|pair| all.push(pair));
        FlatMap::from_pairs(all)
    }
}

impl<K: Ord, V> Extend<(K, V)> for FlatMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, pairs: I) {
        for (key, value) in pairs {
            self.insert(key, value);
        }
    }
}

impl<K, V> IntoIterator for FlatMap<K, V> {
    type Item = (K, V);
    type IntoIter = Zip<vec::IntoIter<K>, vec::IntoIter<V>>;

    fn into_iter(self) -> Self::IntoIter {
        zip(self.keys, self.values)
    }
}

impl<'a, K, V> IntoIterator for &'a FlatMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Zip<slice::Iter<'a, K>, slice::Iter<'a, V>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut FlatMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = Zip<slice::Iter<'a, K>, slice::IterMut<'a, V>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}
