//! Keeps each record of the totals in a *pack*, which is a shared key, and compacts the packs. A
//! *total* is a counter that expires. A *record* is one writer's *share* of it, or a *clear* (a
//! reset). A *slot* identifies a writer across restarts.
//!
//! A process writes its adds and clears into packs whose keys name its slot. Any host may compact
//! any pack, because its writer may have gone for good. If several hosts copy the same records, the
//! next compaction keeps only one copy.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::data::Data;
use crate::error::Error;
use crate::shared::writer::Precedence;
use crate::state::view::View;
use crate::totals::index::TotalsIndex;
use crate::totals::pace::IDLE_MS;
use crate::totals::pack_writer::{PackDraft, PackWriter, max_pack_len};
use crate::totals::packs::{KeyedPack, PLACE_BITS, Pack, Packs};
use crate::totals::record::{Fact, GRACE_MS, Name, RecordId, TotalRecord};
use crate::totals::records::Records;
use crate::totals::share::Share;
use crate::totals::text::{self, SUFFIX_LEN};
use crate::wire::bounds::{MAX_ID_BYTES, MAX_VERSION};

/// A process writes packs under this many prefixes. Its further totals go to the empty prefix.
const MAX_PREFIXES: usize = 16;

/// A pack up to this size is rewritten for a single expired record.
const CHEAP_BYTES: usize = 8 << 10;

/// If more small packs than this have not changed for [`ABANDONED_MS`], hosts merge them.
const MAX_ABANDONED: usize = 1_024;
const ABANDONED_MS: u64 = 60_000;

/// The prefix and the number of a pack.
type PackPlace = (Box<[u8]>, u64);

#[derive(Debug, Default)]
pub(super) struct TotalsStore {
    pub(super) index: TotalsIndex,
    packs: Packs,
    prefixes: Vec<Box<[u8]>>,
    /// The slots into which this process has written its adds and clears.
    used_slots: BTreeSet<u64>,
}

impl TotalsStore {
    pub(super) fn new(view: &View) -> Self {
        TotalsStore {
            index: TotalsIndex::new(view.copies.hasher.clone()),
            ..TotalsStore::default()
        }
    }

    /// Takes in a write of a shared key, as [`Packs::read`] does.
    pub(super) fn read(
        &mut self,
        view: &View,
        write: (&[u8], &[u8]),
        version: Option<u64>,
    ) -> Option<Vec<RecordId>> {
        self.packs.read(&mut self.index, view, write, version)
    }

    pub(super) fn read_all(&mut self, view: &View) {
        self.packs.read_all(&mut self.index, view);
    }

    /// If a key holds a pack that has not expired, returns the version of its write.
    pub(super) fn pack_version(&self, view: &View, key: &[u8]) -> Option<u64> {
        let (prefix, number) = text::split_key(key)?;
        let pack = self.packs.peek(prefix, number)?;
        (view.shared().now_ms() < pack.last_expiry_ms).then_some(pack.version)
    }

    /// Returns those of these records that are still needed, and in no pack.
    pub(super) fn unpacked(&self, ids: &[RecordId]) -> Vec<Arc<TotalRecord>> {
        let records = &self.index.records;
        let ids = ids.iter().filter(|id| records.pack_count(**id) == Some(0));
        ids.filter_map(|id| records.get(*id)).cloned().collect()
    }

    /// Restores the pack under `key` if a *foreign* write has dropped records from it. `left_out`
    /// are the records of the value that lost to the foreign write.
    ///
    /// This module lets each pack expire with its last record, and drops a record only if another
    /// pack has it. A write with any other expiry time is foreign: it comes from a program, so no
    /// other pack will bring the dropped records. The same can be true of a process that reuses the
    /// keys of its predecessor, because it may not have seen them.
    ///
    /// All hosts restore the pack under the same key. So only one pack results, and it replaces the
    /// foreign write on disk too.
    ///
    /// A peer that compacts a pack of this process may lack its last adds. Perhaps no other host
    /// has them, and this process can end before its next upkeep. So it writes them again at once.
    /// A process that has departed does so for any pack, which can be that of its predecessor.
    pub(super) fn undo_foreign_write(
        &mut self,
        data: &mut Data,
        slot: u64,
        key: &[u8],
        left_out: &[RecordId],
    ) -> Result<(), Error> {
        let Some((prefix, number)) = text::split_key(key) else { return Ok(()) };
        let pack = self.packs.peek(prefix, number);
        let dropped = self.unpacked(left_out);
        let now_ms = data.state.shared().now_ms();
        let mut live = dropped.clone();
        live.retain(|it| now_ms + GRACE_MS < it.fact.expiry_ms());
        let key_slot = number >> PLACE_BITS;
        let is_takeover = pack.is_some_and(|pack| is_takeover(pack, &self.index.records, &live));
        let verdict = judge(data, key, pack, is_takeover);
        if verdict == PackVerdict::Safe {
            let is_own = key_slot == slot || self.used_slots.contains(&key_slot);
            let is_urgent = is_own || !data.own().is_running();
            return if is_urgent { self.adopt_orphans_of(data, slot, &live) } else { Ok(()) };
        }
        // Include the other records that are in no pack: `left_out` may have been merged into them.
        let mut records = self.index.records.orphans();
        records.retain(|it| it.whole.starts_with(prefix));
        records.extend(dropped);
        if verdict == PackVerdict::Expired {
            records.retain(|it| now_ms < it.fact.expiry_ms());
        }
        if records.is_empty() && verdict != PackVerdict::EndsEarly {
            return Ok(());
        }
        // The writer may lack the clear that has ended a record of its pack. It would restore that
        // record, so two hosts with different clears would undo each other's writes.
        if verdict == PackVerdict::Foreign && pack.is_some_and(|it| it.needed_count() < it.count) {
            return self.adopt(data, slot, records);
        }
        if let Some(pack) = pack {
            records.extend(pack.needed(&self.index.records));
        }
        if records.iter().all(|it| it.whole.starts_with(prefix)) {
            let mut writer = self.writer(data, prefix, key_slot);
            if let [draft] = &mut writer.drafts(records.clone())[..] {
                // Mark this write as foreign too, so that a host with newer records restores them.
                draft.make_foreign();
                return writer.write(number, draft, Precedence::Yielding);
            }
        }
        self.adopt(data, slot, records)
    }

    /// Writes the orphans of the totals from which `dropped` records were. These may have been
    /// merged into others, which are then the orphans.
    ///
    /// They get a new pack. A peer whose clock is ahead would drop them again from the old one.
    fn adopt_orphans_of(
        &mut self,
        data: &mut Data,
        slot: u64,
        dropped: &[Arc<TotalRecord>],
    ) -> Result<(), Error> {
        if dropped.is_empty() {
            return Ok(());
        }
        let names = BTreeSet::from_iter(dropped.iter().map(|it| &it.whole));
        let mut orphans = self.index.records.orphans();
        orphans.retain(|it| names.contains(&it.whole));
        self.adopt(data, slot, orphans)
    }

    /// Writes a new share or clear into a pack of `slot`.
    pub(super) fn put(
        &mut self,
        data: &mut Data,
        slot: u64,
        (name, fact): (Name<'_>, Fact),
        replaces: Option<RecordId>,
    ) -> Result<(), Error> {
        let prefix = self.prefix_for(name);
        self.used_slots.insert(slot);
        self.writer(data, prefix, slot).put(name.whole, &fact, replaces)
    }

    /// Rewrites the pack that has the record `ended`, with the clear in place of that record. This
    /// needs no extra room. Returns `None` if no suitable pack has the record.
    pub(super) fn put_over(
        &mut self,
        data: &mut Data,
        (name, clear): (Name<'_>, Fact),
        ended: RecordId,
    ) -> Option<Result<(), Error>> {
        let KeyedPack { prefix, number, pack } = self.packs.iter().find(|it| {
            name.whole.starts_with(it.prefix) && !it.pack.is_legacy && it.pack.has(ended)
        })?;
        let prefix = &name.whole[..prefix.len()];
        let mut draft = PackDraft::default();
        for record in pack.needed(&self.index.records).filter(|it| it.id != ended) {
            draft.add(&record.whole[prefix.len()..], &record.fact);
        }
        draft.add(&name.whole[prefix.len()..], &clear);
        Some(self.writer(data, prefix, number >> PLACE_BITS).write(number, &draft, Precedence::Now))
    }

    /// Copies records into packs of `slot`, unless they have expired.
    pub(super) fn adopt(
        &mut self,
        data: &mut Data,
        slot: u64,
        mut records: Vec<Arc<TotalRecord>>,
    ) -> Result<(), Error> {
        let now_ms = data.state.shared().now_ms();
        records.retain(|it| now_ms < it.fact.expiry_ms());
        records.sort();
        let mut by_prefix = BTreeMap::<Box<[u8]>, Vec<_>>::new();
        for record in records {
            by_prefix.entry(self.prefix_for(record.name()).into()).or_default().push(record);
        }
        for (prefix, records) in by_prefix {
            self.writer(data, &prefix, slot).put_all(records)?;
        }
        Ok(())
    }

    pub(super) fn drop_gone(&mut self, view: &View) {
        self.packs.drop_gone(&mut self.index, view);
    }

    /// Rewrites the packs with many outdated or duplicate records, and moves abandoned ones to
    /// `slot`. It leaves a pack alone for `patience_ms` after a change, unless a record in it has
    /// expired.
    pub(super) fn tidy(
        &mut self,
        data: &mut Data,
        slot: u64,
        patience_ms: u64,
    ) -> Result<(), Error> {
        let now_ms = data.state.shared().now_ms();
        let elapsed_ms = data.state.env.elapsed_ms;
        let half = max_pack_len(&data.state.env.config.limits) / 2;
        // Skip the expired packs, because they may be live by the clocks of other hosts.
        let mut idle = Vec::from_iter(self.packs.iter().filter(|KeyedPack { pack, .. }| {
            let idle_ms = if pack.first_expiry_ms <= now_ms { IDLE_MS } else { patience_ms };
            !pack.is_legacy && now_ms < pack.last_expiry_ms && pack.since_ms + idle_ms <= elapsed_ms
        }));
        idle.iter_mut().for_each(|it| it.pack.prune(&self.index.records));
        // Small packs lose their duplicates first, so all hosts keep the same copy of a record.
        idle.sort_by_key(|it| (it.pack.needed_count(), it.pack.version, it.prefix, it.number));
        let mut wasteful = Vec::<PackPlace>::new();
        let mut abandoned = Vec::<PackPlace>::new();
        for KeyedPack { prefix, number, pack } in idle {
            let is_old = pack.since_ms + ABANDONED_MS <= elapsed_ms;
            if is_wasteful(pack, &self.index.records, now_ms) {
                pack.drop_duplicates(&mut self.index.records);
                wasteful.push((prefix.into(), number));
            } else if is_old && pack.len < half && number >> PLACE_BITS != slot {
                abandoned.push((prefix.into(), number));
            }
        }
        wasteful.iter().try_for_each(|place| self.rewrite(data, place))?;
        if abandoned.len() > MAX_ABANDONED {
            let mut records = Vec::new();
            for (prefix, number) in &abandoned {
                if let Some(pack) = self.packs.get(prefix, *number) {
                    records.extend(pack.needed(&self.index.records));
                }
            }
            self.adopt(data, slot, records)?;
            abandoned.iter().try_for_each(|place| self.rewrite(data, place))?;
        }
        Ok(())
    }

    /// Keeps only the records of a pack that no other one has. The process of its slot may have
    /// used the key again meanwhile, and that write must win.
    fn rewrite(&mut self, data: &mut Data, (prefix, number): &PackPlace) -> Result<(), Error> {
        let Some(pack) = self.packs.get(prefix, *number) else { return Ok(()) };
        pack.drop_duplicates(&mut self.index.records);
        let mut draft = PackDraft::default();
        for record in pack.needed(&self.index.records) {
            draft.add(&record.whole[prefix.len()..], &record.fact);
        }
        self.writer(data, prefix, number >> PLACE_BITS).write(*number, &draft, Precedence::Yielding)
    }

    fn writer<'a>(&'a mut self, data: &'a mut Data, prefix: &'a [u8], slot: u64) -> PackWriter<'a> {
        PackWriter { index: &mut self.index, packs: &mut self.packs, data, prefix, slot }
    }

    fn prefix_for<'a>(&mut self, name: Name<'a>) -> &'a [u8] {
        let prefix = cut(name.prefix(), MAX_ID_BYTES - SUFFIX_LEN);
        if self.prefixes.iter().all(|known| **known != *prefix) {
            if self.prefixes.len() == MAX_PREFIXES {
                return b"";
            }
            self.prefixes.push(prefix.into());
        }
        prefix
    }
}

/// Whether the newest write of a pack's key may have lost records.
#[derive(PartialEq)]
enum PackVerdict {
    /// The records that the write lacks have moved to other packs, or have expired.
    Safe,
    /// The write is foreign, so the records that it lacks may be in no other pack.
    Foreign,
    /// The write is foreign, and also expires before its own records.
    EndsEarly,
    /// The write has expired and lost its value, so nothing tells whether it was foreign.
    Expired,
}

/// Judges the newest write of a key, which may still wait for the disk. `pack` has its records, if
/// it has any.
fn judge(data: &Data, key: &[u8], pack: Option<&Pack>, is_takeover: bool) -> PackVerdict {
    let Some(held) = data.state.shared_map.writes.newest(data.state.view.shared(), key) else {
        return PackVerdict::Safe;
    };
    let Some(write) = held.write() else { return PackVerdict::Safe };
    // The host does not gossip this write, so it cannot replace the pack of any peer.
    if held.withheld.is_some() {
        return PackVerdict::Safe;
    }
    if write.is_stub() {
        return PackVerdict::Expired;
    }
    // If the versions differ, the newest write is yet to be parsed, and is judged then. A pack in
    // the legacy format has other expiry times, so the test below does not apply to it.
    if pack.is_some_and(|it| it.version != held.version || it.is_legacy) {
        return PackVerdict::Safe;
    }
    let usual_ms = pack.map_or(0, |it| it.last_expiry_ms).clamp(1, MAX_VERSION);
    if write.end_ms == usual_ms && !is_takeover {
        PackVerdict::Safe
    } else if (1..usual_ms.saturating_sub(GRACE_MS)).contains(&write.end_ms) {
        PackVerdict::EndsEarly
    } else {
        PackVerdict::Foreign
    }
}

/// Whether a pack has only the shares of one process, and has `dropped` records of another.
fn is_takeover(pack: &Pack, records: &Records, dropped: &[Arc<TotalRecord>]) -> bool {
    let process_of = |record: &TotalRecord| record.share().map(Share::process);
    let Some(process) = pack.needed(records).next().and_then(|first| process_of(&first)) else {
        return false;
    };
    dropped.iter().any(|it| process_of(it) != Some(process))
        && pack.needed(records).all(|it| process_of(&it) == Some(process))
}

/// Whether a rewrite would drop enough records to be worth sending the rest to all hosts again.
fn is_wasteful(pack: &Pack, records: &Records, now_ms: u64) -> bool {
    let waste = pack.count - pack.sole_count(records);
    let has_expired = pack.first_expiry_ms <= now_ms && waste > 0;
    2 * waste >= pack.count || has_expired && (8 * waste >= pack.count || pack.len <= CHEAP_BYTES)
}

/// Returns up to `max_len` bytes of a prefix. Text does not end within a character.
fn cut(prefix: &[u8], max_len: usize) -> &[u8] {
    let prefix = &prefix[..prefix.len().min(max_len)];
    match core::str::from_utf8(prefix) {
        Err(error) if error.error_len().is_none() => &prefix[..error.valid_up_to()],
        _ => prefix,
    }
}
