//! The running counts of a log, updated as entries are added and removed. An entry's *subject* is
//! what it changes, such as a key or the *card*, a text that the owner publishes beside its keys.

use crate::maps::log::batches::Batches;
use crate::maps::log::checksum::Checksum;
use crate::maps::log::subject::{Subject, survives_compaction};
use crate::wire::entry::{Body, Entry};
use crate::wire::reserved::{is_message_key, is_reserved};

/// The running counts of a log.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogCounts {
    /// The number of keys that have a value, except for the library's reserved keys.
    pub(crate) keys: u32,
    /// The number of bytes that a full compaction would free: those of replaced entries and of
    /// tombstones.
    pub(crate) dead: u32,
    /// The checksum of the current values and the card. `None` until it is first needed.
    pub(crate) checksum: Option<Checksum>,
    pub(crate) batches: Batches,
}

impl LogCounts {
    /// Counts a new entry. It is the newest entry about all of its subjects.
    #[inline(always)]
    pub(crate) fn add(&mut self, entry: &Entry<'_>) {
        let values = match entry.body {
            Body::One(op) => u32::from(op.value.is_some()),
            Body::Batch(ops) => {
                let (ops, values) = ops.fold((0, 0), |(ops, values), op| {
                    (ops + 1, values + u32::from(op.value.is_some()))
                });
                self.batches.insert(entry, ops, values);
                values
            }
            Body::Leave | Body::Compact { .. } => return,
            Body::Card(_) => {
                if let Some(checksum) = &mut self.checksum {
                    checksum.add(entry, |_| true);
                }
                return;
            }
            Body::Evict { .. } => 0,
        };
        self.keys += match entry.body {
            Body::One(op) => u32::from(values > 0 && !is_reserved(op.key)),
            _ => entry.ops().filter(|op| op.value.is_some() && !is_reserved(op.key)).count() as u32,
        };
        if values == 0 {
            self.dead += entry.bytes.len() as u32;
        } else if let Some(checksum) = &mut self.checksum {
            checksum.add(entry, |_| true);
        }
    }

    /// Updates the counts after the encoded `Set` entry `set` of `key` was replaced. Returns
    /// whether that entry stays in the log.
    #[inline]
    pub(crate) fn supersede_value(&mut self, key: &[u8], set: &[u8], history: bool) -> bool {
        // The library's reserved keys are not counted and have no history.
        let history = history && !is_reserved(key);
        self.keys -= u32::from(!is_reserved(key));
        if let Some(checksum) = &mut self.checksum
            && !is_message_key(key)
        {
            checksum.remove_entry(set);
        }
        self.dead += if history { set.len() as u32 } else { 0 };
        history
    }

    /// Counts `older` as replaced by a newer entry about `subject`. Returns whether the log keeps
    /// `older`. Without `history`, the log keeps it only if it is still the newest entry about
    /// another key.
    pub(crate) fn supersede(
        &mut self,
        subject: Subject<'_>,
        older: &Entry<'_>,
        history: bool,
    ) -> bool {
        let len = older.bytes.len() as u32;
        let Subject::Key(key) = subject else {
            // `older` is removed now. If it is an eviction, `add` had counted it as dead.
            self.dead -= if survives_compaction(subject, None) { 0 } else { len };
            if let (Subject::Card, Some(checksum)) = (subject, &mut self.checksum) {
                checksum.remove_entry(older.bytes);
            }
            return false;
        };
        match older.body {
            Body::Batch(_) => {
                let op = self.batches.op(older, key);
                if let (Some(checksum), Some(op)) = (&mut self.checksum, op) {
                    checksum.remove_op(older.version, op);
                }
                let had_value = op.is_some_and(|op| op.value.is_some());
                let rest = self.batches.supersede(older.version, had_value);
                self.keys -= u32::from(had_value && !is_reserved(key));
                self.dead += if had_value && rest.values == 0 { len } else { 0 };
                if rest.ops > 0 {
                    return true;
                }
            }
            Body::One(op) if op.value.is_some() => {
                return self.supersede_value(key, older.bytes, history);
            }
            _ => {}
        }
        if history && !is_reserved(key) {
            return true;
        }
        self.dead -= len;
        if matches!(older.body, Body::Batch(_)) {
            self.batches.remove(older.version);
        }
        false
    }
}
