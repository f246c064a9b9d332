//! Atomic changes of several keys.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::wire::entry::Op;

/// A set of key changes that [`Host::commit`] applies atomically. Readers on every host see either
/// all of the changes or none.
///
/// ```
/// # use plasmid_core::{Batch, Config, Host, Process};
/// # fn main() -> Result<(), plasmid_core::Error> {
/// let process = Process { generation: 1, nonce: 1, seed: 1 };
/// let mut host = Host::new(b"a", process, Config::default())?;
/// host.set(b"old", b"1")?;
/// let mut batch = Batch::new();
/// batch.set("new", "1").delete("old");
/// assert_eq!(host.commit(&batch)?, 2);
/// assert_eq!((host.get(b"old"), host.get(b"new")), (None, Some(&b"1"[..])));
/// # Ok(())
/// # }
/// ```
///
/// [`Host::commit`]: crate::Host::commit
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    ops: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
}

impl Batch {
    /// Creates an empty batch.
    pub const fn new() -> Self {
        Batch { ops: BTreeMap::new() }
    }

    /// Sets a key. If a batch changes a key several times, the last change wins.
    pub fn set(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> &mut Self {
        self.ops.insert(key.as_ref().to_vec(), Some(value.as_ref().to_vec()));
        self
    }

    /// Deletes a key. If it has no value when the batch is committed, this does nothing.
    pub fn delete(&mut self, key: impl AsRef<[u8]>) -> &mut Self {
        self.ops.insert(key.as_ref().to_vec(), None);
        self
    }

    /// The number of keys that the batch changes.
    pub fn len(&self) -> usize {
        self.ops.len()
    }

    /// Whether the batch changes nothing.
    pub fn is_empty(&self) -> bool {
        self.ops.is_empty()
    }

    /// Removes all changes.
    pub fn clear(&mut self) {
        self.ops.clear();
    }

    /// The changes, in ascending order of their keys.
    pub(crate) fn ops(&self) -> impl Iterator<Item = Op<'_>> {
        self.ops.iter().map(|(key, value)| Op { key, value: value.as_deref() })
    }
}
