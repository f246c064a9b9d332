//! Keeps the shares of totals in the gossip when their [carriers](crate::totals::carriers)
//! go. A *pack* is a shared key with many shares, which lasts as long as they do.
//!
//! | A host packs the shares of | When |
//! |---|---|
//! | its own map, and every lost carrier | before it leaves or stops |
//! | all maps | when it closes as the last member |
//! | every lost carrier | before it answers a process that it has not met |
//! | a lost carrier, or too many small packs | at a later tick, unless another host was quicker |
//!
//! Packing twice does no harm. A pack that is overwritten is just another lost carrier.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::time::Duration;

use crate::data::Data;
use crate::error::Error;
use crate::totals::carriers::Carrier;
use crate::totals::index::Index;
use crate::totals::share::{self, Name, PACK_OVERHEAD, SUFFIX_LEN, Share};
use crate::visitors;
use crate::wire::bounds::MAX_ID_BYTES;
use crate::wire::short::keyed_hash;

const MAX_PACK_BYTES: u64 = 256 << 10;

/// Hosts merge the packs that are less than half full if there are more than this.
const MAX_SMALL_PACKS: usize = 64;

/// The hosts take turns within this time for each member, so that usually only one packs.
const TURN_MS: u64 = 100;

const MAX_TURNS: usize = 100;

/// A pack that is yet to be written.
#[derive(Default)]
struct Pack {
    /// The common start of the prefixes of its totals.
    prefix: Vec<u8>,
    value: Vec<u8>,
    end_ms: u64,
}

/// Moves shares of the index into shared keys.
pub(super) struct Packer<'a> {
    pub(super) index: &'a mut Index,
    pub(super) data: &'a mut Data,
    /// The writer of this process's shares and their map, if it has added to a total.
    pub(super) own: Option<(u64, Carrier)>,
}

impl Packer<'_> {
    pub(super) fn pack_lost_and(&mut self, is_going: impl Fn(Carrier) -> bool) {
        let all = self.index.carriers.iter();
        let lost = Vec::from_iter(all.filter(|it| is_going(*it) || it.is_lost(&self.data.state)));
        self.pack(&lost);
    }

    /// Packs lost carriers and small packs after a random delay, so that usually one host does it.
    pub(super) fn pack_in_turn(&mut self) {
        if self.index.carriers.is_empty() {
            return;
        }
        let (now_ms, turns) =
            (self.data.state.elapsed_ms, self.data.copies.present(&self.data.state).min(MAX_TURNS));
        let turn_ms = now_ms + self.data.state.rng.u64(1..=TURN_MS * turns as u64);
        let (half, view) = (self.max_pack_len() / 2, &self.data.state);
        let is_small = |it: Carrier| it.pack(view).is_some_and(|(_, value)| value.len() < half);
        let is_crowded =
            self.index.carriers.iter().filter(|it| is_small(*it)).count() > MAX_SMALL_PACKS;
        let needs_packing = |it: Carrier| it.is_lost(view) || is_crowded && is_small(it);
        let due = Vec::from_iter(self.index.carriers.due(needs_packing, (now_ms, turn_ms)));
        self.pack(&due);
    }

    fn max_pack_len(&self) -> usize {
        let limits = &self.data.state.config.limits;
        MAX_PACK_BYTES.min(limits.value_bytes).min(limits.message_bytes / 2) as usize
    }

    /// Moves the shares of `carriers` into new packs. After a failure, a later tick tries again.
    fn pack(&mut self, carriers: &[Carrier]) {
        if carriers.is_empty() || visitors::has_prefix(self.data.state.id()) {
            // A visitor writes no packs. It only forgets the carriers.
            return carriers.iter().for_each(|carrier| self.index.carriers.remove(*carrier));
        }
        let now_ms = self.data.state.shared_now();
        // A new pack can get the key and the version of a lost one, and must not count as old.
        let is_old = Vec::from_iter(carriers.iter().map(|it| it.pack(&self.data.state).is_some()));
        let mut slots = 0..;
        for pack in self.fill_packs(carriers, now_ms) {
            if self.write_pack(&pack, &mut slots, now_ms).is_err() {
                return;
            }
        }
        for (carrier, is_old) in carriers.iter().zip(is_old) {
            // A delete would keep the old pack's place among the keys with a TTL.
            if let Some(key) =
                carrier.pack(&self.data.state).filter(|_| is_old).map(|(key, _)| key.to_vec())
            {
                let _ = self.data.set_shared(&key, b"null", Some(Duration::from_millis(1)));
            }
            self.index.carriers.remove(*carrier);
        }
    }

    fn fill_packs(&self, carriers: &[Carrier], now_ms: u64) -> Vec<Pack> {
        let ids = BTreeSet::from_iter(carriers.iter().map(|carrier| carrier.id()));
        let own = self.own.filter(|(_, map)| carriers.contains(map)).map(|(writer, _)| writer);
        let mut shares: Vec<(Name<'_>, Share)> = Vec::new();
        for total in self.index.iter() {
            let moved =
                total.shares().filter(|(it, by)| ids.contains(by) || Some(it.writer) == own);
            let moved = moved.filter(|(share, _)| now_ms < share.keep_ms);
            shares.extend(moved.map(|(share, _)| (total.name(), share)));
        }
        // Shares with similar ends go together, so that most packs end early.
        shares.sort_unstable_by_key(|(name, share)| (share.keep_ms, *name, share.writer));
        let (mut packs, max_len) = (Vec::<Pack>::new(), self.max_pack_len());
        for (name, share) in shares {
            let needed = 3 * name.whole.len() + PACK_OVERHEAD;
            let last = packs.pop_if(|pack| pack.value.len() + needed <= max_len);
            let mut pack =
                last.unwrap_or_else(|| Pack { prefix: name.prefix().into(), ..Pack::default() });
            let common = pack.prefix.iter().zip(name.prefix()).take_while(|(a, b)| a == b).count();
            pack.prefix.truncate(common);
            share::add_to_pack(&mut pack.value, name, &share);
            pack.end_ms = share.keep_ms;
            packs.push(pack);
        }
        packs
    }

    /// Writes a pack under the next free key of this host's id. Hosts remember expired keys, so
    /// new keys for each pack would pile up.
    fn write_pack(
        &mut self,
        pack: &Pack,
        slots: &mut impl Iterator<Item = u64>,
        now_ms: u64,
    ) -> Result<u64, Error> {
        let prefix = cut(&pack.prefix, MAX_ID_BYTES - SUFFIX_LEN);
        // A host that knows no peer cannot see which keys its predecessors have used.
        let view = &self.data.state;
        let salt = if view.count() == 1 { view.nonce } else { 0 };
        let mut keys =
            slots.map(|slot| share::key(prefix, keyed_hash(slot, salt, self.data.state.id())));
        let key = keys.find(|key| self.data.state.get_shared(key).is_none()).unwrap_or_default();
        self.data.set_shared(&key, &pack.value, Some(Duration::from_millis(pack.end_ms - now_ms)))
    }
}

/// Returns up to `max_len` bytes of a prefix. Text does not end within a character.
fn cut(prefix: &[u8], max_len: usize) -> &[u8] {
    let prefix = &prefix[..prefix.len().min(max_len)];
    match core::str::from_utf8(prefix) {
        Err(error) if error.error_len().is_none() => &prefix[..error.valid_up_to()],
        _ => prefix,
    }
}
