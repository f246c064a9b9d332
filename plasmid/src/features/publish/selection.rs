//! Merges the shared keys and the members' own keys that have a prefix into one map.

use std::sync::Arc;

use plasmid_core::Origin;

use crate::error::Error;
use crate::features::live::diff::Diff;
use crate::features::live::follow::{Followed, ViewScope};
use crate::host::Host;

/// A key, and its value if it has one.
pub(super) type Entry = (Arc<[u8]>, Option<Arc<[u8]>>);

/// The changes of the merged map.
#[derive(Debug, Default)]
pub(super) struct Changed {
    /// The keys that may have changed, with their values. Each inner list is applied atomically.
    pub(super) groups: Vec<Vec<Entry>>,
    /// Whether `groups` has the whole map, so that all other keys are gone.
    pub(super) is_whole: bool,
}

/// A live view that reports the changes of the merged map.
#[derive(Debug)]
pub(super) struct Selection {
    prefix: Vec<u8>,
    view: Option<Followed>,
    /// A key that has had different values in several of the merged maps. It causes a warning.
    pub(super) clash: Option<Arc<[u8]>>,
}

impl Selection {
    pub(super) fn new(prefix: &[u8]) -> Self {
        Selection { prefix: prefix.to_vec(), view: None, clash: None }
    }

    /// Makes the next [`read`](Selection::read) report the whole map.
    pub(super) fn restart(&mut self) {
        self.view = None;
    }

    /// Takes in all changes of the host.
    pub(super) fn read(&mut self, host: &Host) -> Result<Changed, Error> {
        let is_whole = self.view.is_none();
        let view = self.view.get_or_insert_with(|| Followed::new(ViewScope::Running, &self.prefix));
        let mut written = Vec::new();
        let Diff { added, changed, removed } = view.update(host, None, |change| {
            let Origin { participant, version, .. } = change.origin();
            if let Some(key) = change.key() {
                written.push(((participant.to_vec(), version), key.into()));
            }
        })?;
        let mut with_value = |key: &Arc<[u8]>| {
            let mut values = view.values(key);
            let first = values.next();
            if self.clash.is_none() && values.any(|value| Some(value) != first) {
                self.clash = Some(key.clone());
            }
            (key.clone(), first.cloned())
        };
        // The keys of one batch form one group, and come first, so that they stay atomic. Keys also
        // change without a write, for example when their member fails.
        let batches = written.chunk_by(|a, b| a.0 == b.0);
        let batches = batches.map(|batch| batch.iter().map(|it| with_value(&it.1)).collect());
        let mut groups: Vec<Vec<Entry>> = batches.collect();
        let all = removed.iter().chain(&added).chain(changed.iter().map(|(_, new)| new));
        groups.extend(all.map(|entry| vec![with_value(&entry.key)]));
        Ok(Changed { groups, is_whole })
    }
}
