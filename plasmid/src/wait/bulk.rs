//! Finds out whose changes a long message has. By that, a node tells two transfers of the same
//! changes from unrelated ones.

use std::collections::BTreeMap;

use plasmid_core::wire::{Message, SharedValue, ShortId, short_id};

/// Shorter messages are too many to look into, and make no backlog.
const MIN_BYTES: usize = 4 << 10;

/// One or more long messages, most of whose updates one host has written.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bulk {
    pub(crate) writer: ShortId,
    pub(crate) bytes: usize,
}

impl Bulk {
    /// Describes a `message` that has taken so many `bytes` on its way.
    pub(crate) fn of(message: &Message<'_>, bytes: usize) -> Option<Bulk> {
        if bytes < MIN_BYTES {
            return None;
        }
        let mut shares = BTreeMap::<&[u8], usize>::new();
        for updates in message.updates() {
            for entry in updates.entries {
                let shared = if updates.is_shared { SharedValue::of(&entry) } else { None };
                let writer = shared.map_or(updates.id, |value| value.writer);
                *shares.entry(writer).or_default() += entry.bytes.len();
            }
        }
        let (writer, _) = shares.into_iter().max_by_key(|(_, share)| *share)?;
        Some(Bulk { writer: short_id(message.cluster, writer), bytes })
    }

    /// Adds this message to the `earlier` ones, or replaces them if their writer is another.
    pub(crate) fn after(self, earlier: Option<Bulk>) -> Bulk {
        let same = earlier.filter(|earlier| earlier.writer == self.writer);
        Bulk { bytes: self.bytes + same.map_or(0, |same| same.bytes), ..self }
    }
}
