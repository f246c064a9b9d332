//! Adds to totals, reads them and clears them.
//!
//! A total is a counter that expires. It is the sum of one [share] for each *slot* that has added
//! to it. A slot is a writer identity that a restarted process takes over, along with its shares.
//! Shares and *clears* (resets of totals) are the *records*. They live in shared keys, the [packs].
//! So each add is a shared write, and spreads and lasts like any other.
//!
//! Reads use the [index], which merges the records of all packs. Every few seconds, the *upkeep*
//! compacts the packs, and writes the *orphans* again: the records that are in no pack any more.
//!
//! Programs see the packs, but must not be able to lose a total through them. So a call on the
//! shared map leaves a pack as it is, and a delete only hides it from the caller's host. If that
//! host lacks the pack, the hosts that have it undo the write.

mod clears;
mod index;
mod legacy;
mod pace;
mod pack_writer;
mod packs;
mod record;
mod records;
mod share;
mod store;
mod text;
mod total;

use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::config::{Limits, millis};
use crate::data::Data;
use crate::error::{Error, Limit};
use crate::ground::membership::{MemberState, Status};
use crate::ground::sink::{Sink as _, Storage};
use crate::maps::copy::Replica;
use crate::maps::event::Event;
use crate::shared::keys::WatchedWrite;
use crate::shared::losses::AffectedKeys;
use crate::state::view::View;
use crate::totals::pace::UpkeepPace;
use crate::totals::packs::PLACE_BITS;
use crate::totals::record::{Clear, Fact, GRACE_MS, Name, Reach, TotalRecord};
use crate::totals::share::{Adder, Base, Share, Window};
use crate::totals::store::TotalsStore;
use crate::totals::text::SUFFIX_LEN;
use crate::totals::total::{Sum, Total};
use crate::visitors;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::short::{ShortId, keyed_hash};

/// The limit on shares is `state_bytes` divided by this. A share needs far fewer bytes, so the
/// existing totals and other keys still have room at that limit.
const BYTES_PER_SHARE: u64 = 512;

/// How much of a limit the totals use.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Room {
    /// [`Limit::Totals`] or [`Limit::Shares`].
    pub limit: Limit,
    /// The number of totals or shares that the host holds.
    pub used: u64,
    /// The number at which the host refuses new totals.
    pub max: u64,
}

impl Room {
    /// Describes the problem, if more than four fifths are used.
    pub fn problem(&self) -> Option<String> {
        let Room { used, max, .. } = *self;
        let name = self.limit.name();
        let option =
            if self.limit == Limit::Totals { "keys_per_participant" } else { "state_bytes" };
        (used > max - max / 5).then(|| {
            format!(
                "the cluster has {used} {name}, and refuses new totals at {max}: clear totals, or \
                 raise {option} on all hosts"
            )
        })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Totals {
    store: TotalsStore,
    /// The slot that the host's node has chosen, from its data directory or its port.
    pub(crate) node_slot: Option<u64>,
    /// A random number that the successive processes of a state file share, as long as each finds
    /// the file as the last one has left it. A copy or a restored backup gets another number.
    pub(crate) lineage: Option<u64>,
    /// The key and the version of the pack that holds this process's last add or clear.
    pub(crate) last_write: Option<(ShortId, u64)>,
    pace: UpkeepPace,
    old_keys: legacy::OwnKeys,
    /// Counts the program's sets and deletes that were ignored, because their key holds a pack.
    ignored_calls: AffectedKeys,
}

// The events and ticks that the host forwards to the totals.
impl Totals {
    pub(crate) fn new(view: &View) -> Self {
        Totals { store: TotalsStore::new(view), ..Totals::default() }
    }

    /// Whether a key could hold records, so that the totals must hear of its writes.
    #[inline]
    pub(crate) fn watches(key: &[u8]) -> bool {
        text::has_suffix(key)
    }

    pub(crate) fn on_shared_write(&mut self, data: &mut Data, write: &WatchedWrite) {
        let WatchedWrite { version, key, value } = write;
        let Some(ids) = self.store.read(&data.state, (key, value), *version) else {
            return;
        };
        // Postpone the upkeep while packs arrive, but not when another host only deletes a pack.
        if !value.is_empty() {
            self.pace.on_arrival(&data.state);
        }
        if !visitors::has_prefix(data.state.id()) {
            // After a failure, the upkeep writes the records.
            let _ = self.store.undo_foreign_write(data, self.pack_slot(data), key, &ids);
        }
    }

    pub(crate) fn on_event(&mut self, data: &mut Data, event: &Event) {
        match event {
            Event::Advanced { copy, from, .. } => self.read_map(copy, *from),
            // A new peer must get all records in its first round, and only packs carry them.
            Event::Stranger => {
                if !self.pace.is_busy(&data.state) && !visitors::has_prefix(data.state.id()) {
                    self.pack_orphans(data);
                }
            }
            Event::BrokenOff { .. } | Event::Returned | Event::Removed { .. } => {}
        }
    }

    /// Reads all records again: after a restore, or if a fast clock has let them expire too early.
    pub(crate) fn index_all(&mut self, data: &Data) {
        self.store.read_all(&data.state);
        data.state.copies.all().for_each(|(_, copy)| self.read_map(copy, 0));
        self.old_keys.adopt(data);
    }

    fn read_map(&mut self, copy: &Replica, from: u64) {
        let ops = copy.log.after(from).flat_map(|entry| entry.ops());
        for (name, fact) in ops.filter_map(legacy::read_op) {
            self.store.index.merge(name, fact, false);
        }
    }

    /// Drops the expired records, and does the upkeep if it is due.
    pub(crate) fn tick(&mut self, data: &mut Data) {
        let shared = &data.state.shared_map;
        let map = data.state.shared();
        let state = &data.state;
        let now_ms = state.shared().now_ms();
        let index = &mut self.store.index;
        index.review(now_ms, |start_ms, end_ms| shared.has_surely_passed(map, start_ms..end_ms));
        if !self.pace.take_upkeep(state) {
            return;
        }
        self.store.drop_gone(state);
        if visitors::has_prefix(state.id()) {
            return;
        }
        // These writes fail if the host is full or cannot write. The next upkeep tries again.
        if self.pace.take_repair(state) {
            let orphans = self.store.index.records.overdue_orphans();
            if self.store.adopt(data, self.pack_slot(data), orphans).is_ok() {
                self.store.index.records.on_repaired();
                if self.store.index.records.orphans().is_empty() {
                    self.old_keys.delete_due(data);
                }
            }
        }
        let _ = self.store.tidy(data, self.pack_slot(data), self.pace.patience_ms(&data.state));
    }

    /// Writes the records that are in no pack, without waiting for the upkeep.
    pub(crate) fn pack_orphans(&mut self, data: &mut Data) {
        let orphans = self.store.index.records.orphans();
        if !orphans.is_empty() && !data.state.env.is_untimed() {
            let _ = self.store.adopt(data, self.pack_slot(data), orphans);
        }
    }

    pub(crate) fn rooms(&self, limits: &Limits) -> [Room; 2] {
        let index = &self.store.index;
        let keys = limits.keys_per_participant;
        let shares = limits.state_bytes / BYTES_PER_SHARE;
        [
            Room { limit: Limit::Totals, used: index.len() as u64, max: keys - keys / 8 },
            Room { limit: Limit::Shares, used: index.weight() as u64, max: shares },
        ]
    }
}

// The program's calls on the shared map.
impl Totals {
    /// Whether a key holds a pack. A call must not replace it, because its writer may have put
    /// newer records there.
    #[inline]
    pub(crate) fn is_pack(&self, data: &Data, key: &[u8]) -> bool {
        self.store.pack_version(&data.state, key).is_some()
    }

    /// Whether a value is a pack with at least one valid record.
    pub(crate) fn has_records(value: &[u8]) -> bool {
        let mut count = 0;
        text::read(b"", value, |_, _| count += 1);
        legacy::read_pack(value, |_, _| count += 1);
        count > 0
    }

    /// Handles a program's set of a pack's key: keeps the pack, and returns its version. If `value`
    /// is a pack too, as in an import, this process copies those records into its own packs.
    pub(crate) fn set_pack(
        &mut self,
        data: &mut Data,
        key: &[u8],
        value: &[u8],
    ) -> Result<u64, Error> {
        let version = self.store.pack_version(&data.state, key).unwrap_or_default();
        if Totals::has_records(value) {
            let ids = self.store.read(&data.state, (key, value), None).unwrap_or_default();
            self.store.adopt(data, self.pack_slot(data), self.store.unpacked(&ids))?;
        } else {
            self.ignored_calls.add(key);
        }
        data.state.shared_mut().keys.set_hidden(key, false);
        Ok(version)
    }

    /// Handles a program's delete of a pack's key. It only hides the key from this host's readers,
    /// so that a program can empty the map. Returns the version of the hidden pack.
    pub(crate) fn hide_pack(&mut self, data: &mut Data, key: &[u8]) -> Option<u64> {
        data.state.get_shared(key)?;
        self.ignored_calls.add(key);
        data.state.shared_mut().keys.set_hidden(key, true);
        data.state.shared().key(key).map(|held| held.version)
    }

    pub(crate) const fn ignored_calls(&self) -> &AffectedKeys {
        &self.ignored_calls
    }
}

// Adding, reading and clearing.
impl Totals {
    /// Adds to this process's share, and returns the new total. `is_searching` is whether the host
    /// still looks for its first members.
    pub(crate) fn add(
        &mut self,
        data: &mut Data,
        (prefix, name): (&[u8], &[u8]),
        amount: i64,
        ttl: Duration,
        is_searching: bool,
    ) -> Result<i64, Error> {
        Limit::Ttl.check(millis(ttl), 1, u64::MAX)?;
        if data.state.env.is_untimed() {
            return Err(Error::Untimed);
        }
        data.writer().check_writable()?;
        let whole = [prefix, name].concat();
        let now_ms = data.state.shared().now_ms();
        let index = &self.store.index;
        let writer = self.writer(data, is_searching);
        let total = index.get(&whole);
        if total.is_none() {
            self.check_room_for_total(&data.state.env.config.limits, &whole)?;
        }
        let sum = total.map(|total| total.sum(now_ms)).unwrap_or_default();
        // The first add opens the time window of the total, and later adds join it.
        let window = sum.window.unwrap_or_else(|| {
            let cleared = index.clears().lowest_stamp(&whole);
            let end_ms = now_ms.saturating_add(millis(ttl)).min(MAX_VERSION - GRACE_MS);
            Window {
                start_ms: now_ms,
                end_ms,
                stamp: sum.over_ms.clamp(now_ms, now_ms.saturating_add(GRACE_MS)).max(cleared),
            }
        });
        let line = total.map_or(&[][..], |total| total.line(writer.slot, window));
        if line.is_empty() {
            // An existing total may gain shares up to twice the limit. Other keys still fit then.
            let [_, Room { limit, used, max }] = self.rooms(&data.state.env.config.limits);
            limit.check(used + 1, 0, 2 * max)?;
        }
        let shares = || line.iter().filter_map(|record| record.share().copied());
        let own = shares().find(|share| writer.owns(share));
        let has_others = line.len() > usize::from(own.is_some());
        let replaces_others = has_others && is_up_to_date(data, is_searching);
        let share = match (own, replaces_others) {
            (Some(own), true) => own.absorb(&Vec::from_iter(shares())),
            (Some(own), false) => Some(own),
            (None, true) => writer.inherit(&Vec::from_iter(shares()), window, now_ms),
            // Inherit no sum (`base`), so the slot's earlier shares stay and count separately.
            (None, false) => writer
                .inherit(&Vec::from_iter(shares()), window, now_ms)
                .map(|share| Share { base: Base::default(), ..share }),
        };
        let share = share.and_then(|share| share.plus(amount)).ok_or(Error::Overflow)?;
        let value = narrow(sum.value + i128::from(amount))?;
        let is_replaced = |it: &Share| it.ordinal == share.ordinal || it.ordinal < share.base.until;
        let replaces = line.iter().rfind(|it| it.share().is_some_and(is_replaced)).map(|it| it.id);
        let name = Name { whole: &whole, prefix_len: prefix.len() };
        self.store.put(data, self.pack_slot(data), (name, Fact::Share(share)), replaces)?;
        self.last_write = data.state.shared_map.writes.last();
        Ok(value)
    }

    pub(crate) fn get(&self, data: &Data, prefix: &[u8], name: &[u8]) -> Result<i64, Error> {
        narrow(self.sum(prefix, name, data.state.shared().now_ms()).value)
    }

    pub(crate) fn ttl(&self, data: &Data, prefix: &[u8], name: &[u8]) -> Option<Duration> {
        let now_ms = data.state.shared().now_ms();
        self.sum(prefix, name, now_ms).window.map(|it| Duration::from_millis(it.end_ms - now_ms))
    }

    pub(crate) fn names(&self, data: &Data, prefix: &[u8]) -> Vec<&[u8]> {
        let now_ms = data.state.shared().now_ms();
        let live = self.store.index.below(prefix).filter(|it| it.sum(now_ms).window.is_some());
        let mut names = Vec::from_iter(live.map(|it| &it.name()[prefix.len()..]));
        names.sort_unstable();
        names
    }

    /// Without a `name`, this clears all totals that start with the prefix.
    pub(crate) fn clear(
        &mut self,
        data: &mut Data,
        prefix: &[u8],
        name: Option<&[u8]>,
    ) -> Result<(), Error> {
        data.writer().check_writable()?;
        let whole = [prefix, name.unwrap_or_default()].concat();
        let now_ms = data.state.shared().now_ms();
        let reach = if name.is_some() { Reach::Name } else { Reach::Prefix };
        let mut clear = Clear { reach, before: 0, keep_ms: 0 };
        let mut ended = None;
        for record in self.records(&whole, reach) {
            // The clear takes its time from the records that it ends, because clocks can differ.
            let (before, keep_ms) = match record.fact {
                Fact::Share(it) if !it.window.has_begun(now_ms) => continue,
                Fact::Share(it) => (it.window.stamp.saturating_add(1), it.keep_ms),
                Fact::Clear(it) => (it.before, it.keep_ms),
            };
            clear.before = clear.before.max(before);
            clear.keep_ms = clear.keep_ms.max(keep_ms);
            ended = ended.max(Some(record));
        }
        let Some(ended) = ended.map(|it| it.id) else { return Ok(()) };
        Limit::Version.check(clear.before, 0, MAX_VERSION)?;
        let known = self.store.index.clears().get(&whole, reach).unwrap_or(clear);
        // A wrong clock can have put `before` into the future. A host that forgot the clear until
        // then would open windows below it, and a host that still has the clear would end them.
        let reached_ms = clear.before.saturating_sub(GRACE_MS);
        clear.keep_ms = clear.keep_ms.max(known.keep_ms).max(reached_ms).min(MAX_VERSION);
        let new = (Name { whole: &whole, prefix_len: prefix.len() }, Fact::Clear(clear));
        match self.store.put(data, self.pack_slot(data), new, Some(ended)) {
            // A full host must still be able to clear, so the clear replaces one of the records.
            Err(full @ Error::Limit { .. }) => {
                self.store.put_over(data, new, ended).unwrap_or(Err(full))
            }
            result => result,
        }?;
        self.last_write = data.state.shared_map.writes.last();
        Ok(())
    }

    /// Returns the records that a clear could end.
    fn records<'a>(&'a self, whole: &'a [u8], reach: Reach) -> Vec<&'a Arc<TotalRecord>> {
        let index = &self.store.index;
        match reach {
            Reach::Name => index.get(whole).into_iter().flat_map(Total::shares).collect(),
            Reach::Prefix => index
                .below(whole)
                .flat_map(Total::shares)
                .chain(index.clears().below(whole))
                .collect(),
        }
    }

    fn sum(&self, prefix: &[u8], name: &[u8], now_ms: u64) -> Sum {
        self.store.index.get(&[prefix, name].concat()).map(|it| it.sum(now_ms)).unwrap_or_default()
    }

    /// Returns the slot that this process continues. The host must hold all its earlier adds.
    ///
    /// * A state file that is synced has all adds of its lineage. The node's slot is not used then,
    ///   because peers can get several adds before the node's data directory has them.
    /// * A relaxed file can lose adds in a crash. The host then starts a new generation, so the
    ///   file's slot depends on the generation.
    fn continued_slot(&self, data: &Data) -> Option<u64> {
        let of_file = |generation| Some(keyed_hash(generation, self.lineage?, data.state.id()));
        match data.sinks.storage() {
            Storage::Full => of_file(0),
            Storage::Relaxed => self.node_slot.or_else(|| of_file(data.state.generation())),
            Storage::None | Storage::Closed => self.node_slot,
        }
    }

    /// Returns the slot and the nonce for this process's shares. A process that continues no slot
    /// takes a random one.
    ///
    /// A host with a state file uses a second slot while it knows of no peer. Its disk may have
    /// been rolled back to a snapshot, and only a peer could supply the missing adds. So the shares
    /// that it writes alone must not replace those that it has written among peers.
    fn writer(&self, data: &Data, is_searching: bool) -> Adder {
        let nonce = keyed_hash(data.state.env.nonce, 1, data.state.id());
        let is_alone = data.sinks.storage() != Storage::None
            && members(data).next().is_none()
            && !has_heard(data, is_searching);
        let first = slot_number(self.continued_slot(data).unwrap_or(nonce));
        let second = first ^ 1;
        Adder { slot: if is_alone { second } else { first }, nonce }
    }

    /// Returns the slot in the keys of the packs that this process writes. A process that continues
    /// no slot derives it from its id, so that restarts reuse keys. It does so only once it holds
    /// data of others, because it could otherwise overwrite packs that it has not seen.
    fn pack_slot(&self, data: &Data) -> u64 {
        let has_foreign_data = data.state.count() > 1
            || data.state.shared_map.counts().changes > data.state.shared_map.counts().writes;
        let of_id = || {
            keyed_hash(if has_foreign_data { 0 } else { data.state.env.nonce }, 0, data.state.id())
        };
        slot_number(self.continued_slot(data).unwrap_or_else(of_id))
    }

    /// Checks the limits for a new total. They leave room for further shares of existing totals.
    fn check_room_for_total(&self, limits: &Limits, name: &[u8]) -> Result<(), Error> {
        Limit::KeyBytes.check((name.len() + SUFFIX_LEN) as u64, 0, limits.key_bytes)?;
        self.rooms(limits).iter().try_for_each(|it| it.limit.check(it.used + 1, 0, it.max))
    }
}

/// Whether no member can have adds of this slot that the host lacks. Only then may a share replace
/// the earlier ones. A host with a state file cannot detect that its disk was rolled back to a
/// snapshot. So it counts as up to date only while it is in contact with all members it knows.
fn is_up_to_date(data: &Data, is_searching: bool) -> bool {
    let is_in_reach =
        |it: &Replica| matches!(it.extras.member_state, MemberState::Alive | MemberState::Stopped);
    data.sinks.storage() == Storage::None
        || members(data).all(|it| is_in_reach(it) && has_heard(data, is_searching))
}

/// Whether a peer has spoken to this process. A peer without own keys is not in [`members`].
fn has_heard(data: &Data, is_searching: bool) -> bool {
    !is_searching && data.state.own_map.acks.all(&data.state.copies).next().is_some()
}

/// The copies of the other members' maps.
fn members(data: &Data) -> impl Iterator<Item = &Replica> {
    data.state.copies.others().map(|(_, copy)| copy).filter(|copy| copy.status == Status::Present)
}

/// Makes a slot of a random number. All slots have the same number of digits.
const fn slot_number(random: u64) -> u64 {
    (random | 1 << 63) >> PLACE_BITS
}

fn narrow(sum: i128) -> Result<i64, Error> {
    sum.try_into().map_err(|_| Error::Overflow)
}
