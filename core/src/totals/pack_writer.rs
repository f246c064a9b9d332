//! Writes the records of totals (expiring counters) into *packs*, which are shared keys. A record,
//! or *fact*, is one writer's *share* of a total, or a reset. A pack's key has a prefix of the
//! totals' names, and a number that starts with the *slot*: a writer's identity across restarts.
//!
//! A key for each share would exhaust the limit on keys with a TTL. A fixed number of keys would
//! make each add rewrite many shares. So the packs work like a log-structured merge tree: an add
//! writes a pack with one record, and small packs of similar sizes merge when there are too many.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::config::Limits;
use crate::data::Data;
use crate::error::Error;
use crate::shared::writer::Precedence;
use crate::totals::index::TotalsIndex;
use crate::totals::packs::{PLACE_BITS, Pack, Packs};
use crate::totals::record::{Fact, RecordId, TotalRecord};
use crate::totals::text;
use crate::wire::bounds::MAX_VERSION;

const MAX_PACK_BYTES: u64 = 64 << 10;

/// A prefix and slot have at most about this many *small* packs, which are less than half full.
const MAX_SMALL_PACKS: usize = 32;

/// The sizes of the packs that merge differ by less than this factor.
const TIER: usize = 8;

pub(super) fn max_pack_len(limits: &Limits) -> usize {
    MAX_PACK_BYTES.min(limits.value_bytes).min(limits.message_bytes / 2) as usize
}

/// The value of a pack that is yet to be written.
#[derive(Default)]
pub(super) struct PackDraft {
    value: Vec<u8>,
    expiry_ms: u64,
}

impl PackDraft {
    /// Appends a record. `name` is the total's name without the prefix that is in the pack's key.
    pub(super) fn add(&mut self, name: &[u8], fact: &Fact) {
        text::put(&mut self.value, name, fact);
        self.expiry_ms = self.expiry_ms.max(fact.expiry_ms());
    }

    /// Lets the pack expire a millisecond before its last record. Other hosts take any such
    /// mismatch for a program's write, and so restore the records that the pack has overwritten.
    pub(super) fn make_foreign(&mut self) {
        self.expiry_ms = self.expiry_ms.min(MAX_VERSION) - 1;
    }

    /// Adds a further record, if it fits.
    fn add_within(&mut self, max_len: usize, name: &[u8], fact: &Fact) -> bool {
        let len = self.value.len();
        let expiry_ms = self.expiry_ms;
        self.add(name, fact);
        let fits = self.value.len() <= max_len;
        if !fits {
            self.value.truncate(len);
            self.value[len - 1] = b'"';
            self.expiry_ms = expiry_ms;
        }
        fits
    }
}

/// Writes the packs whose keys have this prefix and slot.
pub(super) struct PackWriter<'a> {
    pub(super) index: &'a mut TotalsIndex,
    pub(super) packs: &'a mut Packs,
    pub(super) data: &'a mut Data,
    pub(super) prefix: &'a [u8],
    pub(super) slot: u64,
}

impl PackWriter<'_> {
    /// Writes a new record. It overwrites the pack whose only needed record is `replaces`, if any.
    pub(super) fn put(
        &mut self,
        whole: &[u8],
        fact: &Fact,
        replaces: Option<RecordId>,
    ) -> Result<(), Error> {
        let number = if let Some(old) = replaces
            && let Some((number, _)) =
                self.packs().find(|(_, it)| it.needed_count() == 1 && it.has(old))
        {
            number
        } else {
            self.make_room()
        };
        let mut draft = PackDraft::default();
        draft.add(&whole[self.prefix.len()..], fact);
        self.write(number, &draft, Precedence::Now)
    }

    /// Writes records that the index has.
    pub(super) fn put_all(&mut self, records: Vec<Arc<TotalRecord>>) -> Result<(), Error> {
        self.make_room();
        self.pack(records)
    }

    /// Replaces a pack, or deletes it if the draft is empty.
    pub(super) fn write(
        &mut self,
        number: u64,
        draft: &PackDraft,
        precedence: Precedence,
    ) -> Result<(), Error> {
        let key = text::key(self.prefix, number);
        let value = if draft.value.is_empty() { None } else { Some(&*draft.value) };
        let version = self
            .data
            .write_shared(|writer| writer.set_until((&key, value), draft.expiry_ms, precedence))?;
        self.packs.read(self.index, &self.data.state, (&key, &draft.value), Some(version));
        Ok(())
    }

    fn packs(&mut self) -> impl Iterator<Item = (u64, &mut Pack)> {
        self.packs.of_slot(self.prefix, self.slot)
    }

    fn half(&self) -> usize {
        max_pack_len(&self.data.state.env.config.limits) / 2
    }

    /// Returns the number for the next pack, and counts the small packs that are needed. Hosts
    /// remember expired keys, so this prefers the key of an outdated pack to a new one.
    fn survey(&mut self) -> (u64, usize) {
        let half = self.half();
        let mut unused = self.slot << PLACE_BITS;
        let mut small = 0;
        let mut oldest_free = None;
        for (number, pack) in self.packs.of_slot(self.prefix, self.slot) {
            unused += u64::from(number == unused);
            if pack.needed_len() >= half {
                continue;
            } else if !pack.is_free(&self.index.records) {
                small += 1;
            } else if oldest_free.is_none_or(|(version, _)| pack.version < version) {
                oldest_free = Some((pack.version, number));
            }
        }
        (oldest_free.map_or(unused, |(_, number)| number), small)
    }

    /// Merges packs if there are too many small ones. Returns the number for the next pack.
    fn make_room(&mut self) -> u64 {
        let half = self.half();
        let (mut next, mut small) = self.survey();
        if small > MAX_SMALL_PACKS {
            // Free the small packs whose records an earlier process has already merged into others.
            let packs = self.packs.of_slot(self.prefix, self.slot);
            let mut packs = Vec::from_iter(packs.filter(|(_, it)| it.needed_len() < half));
            packs.sort_by_key(|(number, it)| (it.count, *number));
            for (_, pack) in packs {
                pack.free_if_duplicate(&mut self.index.records);
            }
            (next, small) = self.survey();
        }
        if small < MAX_SMALL_PACKS {
            return next;
        }
        // Merge the small packs of the most common size.
        let tier = |it: &Pack| {
            if it.needed_len() < half { it.needed_count().checked_ilog(TIER) } else { None }
        };
        let mut counts = [0; usize::BITS as usize];
        self.packs().filter_map(|(_, it)| tier(it)).for_each(|tier| counts[tier as usize] += 1);
        let fullest = (0..usize::BITS).max_by_key(|tier| counts[*tier as usize]);
        let mut merged = Vec::new();
        let mut records = Vec::new();
        for (number, pack) in self.packs.of_slot(self.prefix, self.slot) {
            if tier(pack) == fullest {
                merged.push(number);
                records.extend(pack.needed(&self.index.records));
            }
        }
        self.prune_one(TIER * records.len());
        // After a failure, the small packs keep the records that no new pack has.
        let _ = self.pack(records);
        for (number, pack) in self.packs.of_slot(self.prefix, self.slot) {
            if merged.contains(&number) {
                pack.free_if_duplicate(&mut self.index.records);
            }
        }
        self.survey().0
    }

    /// Recounts the needed records of a random pack, at an average cost of up to `effort` records.
    /// So a large pack with many outdated records comes to count as small.
    fn prune_one(&mut self, effort: usize) {
        let count = self.packs().count();
        let mut rng = self.data.state.rng.fork();
        let mut packs = self.packs.of_slot(self.prefix, self.slot);
        if let Some((_, pack)) = packs.nth(rng.u64(..count as u64) as usize)
            && rng.u64(..=pack.needed_count() as u64) <= effort as u64
        {
            pack.prune(&self.index.records);
        }
    }

    fn pack(&mut self, records: Vec<Arc<TotalRecord>>) -> Result<(), Error> {
        self.drafts(records).iter().try_for_each(|draft| {
            let number = self.survey().0;
            self.write(number, draft, Precedence::Now)
        })
    }

    /// Divides records among as few packs as possible.
    pub(super) fn drafts(&self, mut records: Vec<Arc<TotalRecord>>) -> Vec<PackDraft> {
        // Records with similar expiry times go together, so that most packs simply expire.
        records.sort_by(|a, b| (a.fact.expiry_ms(), a).cmp(&(b.fact.expiry_ms(), b)));
        records.dedup();
        let mut drafts = Vec::<PackDraft>::new();
        let max_len = 2 * self.half();
        for record in records {
            let name = &record.whole[self.prefix.len()..];
            if !drafts.last_mut().is_some_and(|it| it.add_within(max_len, name, &record.fact)) {
                let mut draft = PackDraft::default();
                draft.add(name, &record.fact);
                drafts.push(draft);
            }
        }
        drafts
    }
}
