//! The packs that a host holds. A *pack* is a shared key with records of totals (counters), and
//! expires with its last record. Its key is a prefix of the totals' names, followed by a number.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::hash::BuildHasher as _;

use crate::state::view::View;
use crate::totals::index::TotalsIndex;
use crate::totals::pace::IDLE_MS;
use crate::totals::record::{Fact, Name, RecordId, TotalRecord};
use crate::totals::records::Records;
use crate::totals::{legacy, text};

/// These low bits of a pack's number count the packs of one writer. The higher bits are the *slot*,
/// which identifies that writer across restarts.
pub(super) const PLACE_BITS: u32 = 16;

#[derive(Debug, Default)]
pub(super) struct Pack {
    pub(super) version: u64,
    /// The hash of the value.
    hash: u64,
    /// The bytes of the value, and the number of its records.
    pub(super) len: usize,
    pub(super) count: usize,
    /// The records for which the host relies on this pack. Some can be outdated.
    ids: Vec<RecordId>,
    /// The earliest and the latest expiry time of its records.
    pub(super) first_expiry_ms: u64,
    pub(super) last_expiry_ms: u64,
    /// The host's elapsed time when the value has arrived.
    pub(super) since_ms: u64,
    pub(super) is_legacy: bool,
}

impl Pack {
    /// An estimate of the bytes that are still needed. It is too high until [`prune`](Pack::prune).
    pub(super) const fn needed_len(&self) -> usize {
        self.len / self.count * self.ids.len()
    }

    pub(super) const fn needed_count(&self) -> usize {
        self.ids.len()
    }

    /// The number of needed records that no other pack has.
    pub(super) fn sole_count(&self, records: &Records) -> usize {
        self.ids.iter().filter(|id| records.pack_count(**id) == Some(1)).count()
    }

    /// Forgets the ids of outdated records.
    pub(super) fn prune(&mut self, records: &Records) {
        self.ids.retain(|id| records.get(*id).is_some());
    }

    /// Whether the pack has no record that is still needed.
    pub(super) fn is_free(&mut self, records: &Records) -> bool {
        while self.ids.pop_if(|id| records.get(*id).is_none()).is_some() {}
        self.ids.is_empty()
    }

    pub(super) fn has(&self, id: RecordId) -> bool {
        self.ids.contains(&id)
    }

    /// Stops relying on this pack for the records that another one has too.
    pub(super) fn drop_duplicates(&mut self, records: &mut Records) {
        self.ids.retain(|id| {
            let is_sole = records.pack_count(*id) == Some(1);
            if !is_sole {
                records.on_unpacked(*id);
            }
            is_sole
        });
    }

    /// Stops relying on this pack, if other packs have all its records. Otherwise it will stay as
    /// it is, and peers may rely on it for any of them.
    pub(super) fn free_if_duplicate(&mut self, records: &mut Records) {
        if self.sole_count(records) == 0 {
            self.drop_duplicates(records);
        }
    }

    /// The records of this pack that are still needed.
    pub(super) fn needed(&self, records: &Records) -> impl Iterator<Item = Arc<TotalRecord>> {
        self.ids.iter().filter_map(|id| records.get(*id)).cloned()
    }

    /// Stops relying on this pack, because it is gone.
    fn release(&self, records: &mut Records) {
        self.ids.iter().for_each(|id| records.on_unpacked(*id));
    }
}

/// A pack, with the two parts of its key.
pub(super) struct KeyedPack<'a> {
    pub(super) prefix: &'a [u8],
    pub(super) number: u64,
    pub(super) pack: &'a mut Pack,
}

/// The packs of one prefix, by the numbers at the ends of their keys.
type Numbered = BTreeMap<u64, Pack>;

#[derive(Debug, Default)]
pub(super) struct Packs {
    prefixes: BTreeMap<Box<[u8]>, Numbered>,
}

impl Packs {
    pub(super) fn get(&mut self, prefix: &[u8], number: u64) -> Option<&mut Pack> {
        self.prefixes.get_mut(prefix)?.get_mut(&number)
    }

    pub(super) fn peek(&self, prefix: &[u8], number: u64) -> Option<&Pack> {
        self.prefixes.get(prefix)?.get(&number)
    }

    /// The packs of one prefix and slot, with their numbers.
    pub(super) fn of_slot(
        &mut self,
        prefix: &[u8],
        slot: u64,
    ) -> impl Iterator<Item = (u64, &mut Pack)> {
        let first = slot << PLACE_BITS;
        let numbers = first..=first + ((1 << PLACE_BITS) - 1);
        let packs = self.prefixes.get_mut(prefix).map(|packs| packs.range_mut(numbers));
        packs.unwrap_or_default().map(|(number, pack)| (*number, pack))
    }

    pub(super) fn iter(&mut self) -> impl Iterator<Item = KeyedPack<'_>> {
        self.prefixes.iter_mut().flat_map(|(prefix, packs)| {
            packs.iter_mut().map(|(number, pack)| KeyedPack { prefix, number: *number, pack })
        })
    }

    /// Merges the records in a write of a shared key into the index. A write that has lost to
    /// another one has no `version`, but its records count too.
    ///
    /// Returns the records of the loser, which is this write or the pack that it replaces. Returns
    /// `None` if the write is known, or if neither of the two is a pack.
    pub(super) fn read(
        &mut self,
        index: &mut TotalsIndex,
        view: &View,
        (key, value): (&[u8], &[u8]),
        version: Option<u64>,
    ) -> Option<Vec<RecordId>> {
        let (prefix, number) = text::split_key(key)?;
        let hash = view.copies.hasher.hash_one(value);
        let held = self.peek(prefix, number);
        // Skip a known write. An own write comes here twice: when it is made and when it is stored.
        if held.is_some_and(|held| Some(held.version) == version && held.hash == hash) {
            return None;
        }
        let version = match (version, held) {
            (Some(new), Some(held)) if new < held.version => None,
            _ => version,
        };
        let mut pack = Pack {
            version: version.unwrap_or(0),
            hash,
            len: value.len(),
            first_expiry_ms: u64::MAX,
            since_ms: view.env.elapsed_ms,
            is_legacy: value.starts_with(legacy::PACK),
            ..Pack::default()
        };
        let mut take = |name: Name<'_>, fact: Fact| {
            pack.first_expiry_ms = pack.first_expiry_ms.min(fact.expiry_ms());
            pack.last_expiry_ms = pack.last_expiry_ms.max(fact.expiry_ms());
            pack.count += 1;
            if let Some(id) = index.merge(name, fact, version.is_some()) {
                pack.ids.push(id);
            }
        };
        text::read(prefix, value, &mut take);
        legacy::read_pack(value, &mut take);
        if pack.count == 0 && held.is_none() {
            return None;
        }
        if version.is_none() {
            return Some(pack.ids);
        }
        let old = match self.prefixes.get_mut(prefix) {
            packs if pack.count == 0 => packs.and_then(|packs| packs.remove(&number)),
            Some(packs) => packs.insert(number, pack),
            None => self.prefixes.entry(prefix.into()).or_default().insert(number, pack),
        };
        let old = old.unwrap_or_default();
        old.release(&mut index.records);
        Some(old.ids)
    }

    /// Forgets the packs that have expired with all their records, and those whose keys are gone.
    pub(super) fn drop_gone(&mut self, index: &mut TotalsIndex, view: &View) {
        let now_ms = view.shared().now_ms();
        self.prefixes.retain(|prefix, packs| {
            packs.retain(|number, pack| {
                let is_gone = if pack.last_expiry_ms <= now_ms {
                    pack.is_free(&index.records)
                } else {
                    // An own write is missing from the view until the state file has it.
                    view.shared().key(&text::key(prefix, *number)).is_none()
                        && pack.since_ms + IDLE_MS <= view.env.elapsed_ms
                };
                if is_gone {
                    pack.release(&mut index.records);
                }
                !is_gone
            });
            !packs.is_empty()
        });
    }

    /// Reads all packs again.
    pub(super) fn read_all(&mut self, index: &mut TotalsIndex, view: &View) {
        let old = core::mem::take(&mut self.prefixes);
        for (_, held) in view.shared().keys().filter(|(_, it)| text::has_suffix(it.key)) {
            if let Some(value) = held.write().and_then(|write| write.value) {
                // A key that the host does not gossip has the version 0, so any write replaces it.
                self.read(index, view, (held.key, value), Some(held.gossiped_version()));
            }
        }
        old.into_values()
            .flat_map(Numbered::into_values)
            .for_each(|pack| pack.release(&mut index.records));
    }
}
