//! Stores, expires and forgets the shared keys. Each change updates the memory usage, the *sketch*
//! (the summary that peers compare) and the *journal* (the log for *readers* of the change feed). A
//! *stub* is an expired write without its value. It is *early* if not expired by this host's clock.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::ground::Ground;
use crate::ground::env::Env;
use crate::ground::events::Events;
use crate::ground::fragments::PartialUpdate;
use crate::ground::journal::{CopyState, ForgottenKind};
use crate::ground::memory::Cost;
use crate::ground::outcome::Outcome;
use crate::ground::usage::OtherUsage;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::ledger::Ledger;
use crate::shared::losses::Losses;
use crate::shared::own_span::{OwnId, OwnSpan, Successor};
use crate::shared::refusal::Refusal;
use crate::shared::remembered::{Expiring, Remembered, Retention};
use crate::shared::stubs::Stubs;
use crate::shared::view::{SharedRef, SharedView};
use crate::wire::delta::Fragment;
use crate::wire::shared::{SharedValue, Stamp};
use crate::wire::short::{ShortId, shared_short_id};

/// A tick frees a value this long after it has expired, so that clocks can differ a little.
const MARGIN_MS: u64 = 2000;

/// What one key adds to the usage and the indexes. The default is that of an absent key.
#[derive(Clone, Copy, Default)]
struct Footprint {
    cost: Cost,
    gossiped_version: u64,
    retention: Option<Retention>,
    values: Values,
}

/// The values that readers see, unless a clock hides them.
#[derive(Clone, Copy, Debug, Default)]
struct Values {
    count: usize,
    /// The size of the values and their keys.
    bytes: usize,
}

impl Values {
    #[inline]
    fn of(key: &SharedKey<'_>, write: Option<&SharedValue<'_>>) -> Self {
        match write.and_then(|write| write.value) {
            Some(value) if !key.is_hidden && !key.is_set_aside() => {
                Values { count: 1, bytes: key.key.len() + value.len() }
            }
            _ => Values::default(),
        }
    }
}

impl Footprint {
    #[inline]
    fn of(key: &SharedKey<'_>) -> Self {
        Footprint::with(key, key.write().as_ref())
    }

    #[inline]
    fn with(key: &SharedKey<'_>, write: Option<&SharedValue<'_>>) -> Self {
        let retention = write.map(|write| Retention::new(key.version, write, key.withheld));
        let gossiped_version = key.gossiped_version();
        let values = Values::of(key, write);
        Footprint { cost: key.cost(write), gossiped_version, retention, values }
    }
}

/// A write of a key that another part of the host watches, such as the totals (shared counters).
#[derive(Debug)]
pub(crate) struct WatchedWrite {
    /// `None` if the host keeps another write instead.
    pub(crate) version: Option<u64>,
    pub(crate) key: Box<[u8]>,
    /// The value of a delete is empty.
    pub(crate) value: Box<[u8]>,
}

/// A participant or another key has the short id of a key. The probability is 2⁻⁶⁰ for each pair.
pub(super) struct Collision;

#[derive(Debug, Default)]
pub(crate) struct KeyCounts {
    /// The sets and deletes that this process has made.
    pub(crate) writes: u64,
    /// The sets and deletes that this process has made or received.
    pub(crate) changes: u64,
}

/// What the host needs to change the keys of a [`SharedView`], and a snapshot does not.
#[derive(Debug, Default)]
pub(crate) struct KeyIndex {
    remembered: Remembered,
    values: Values,
    stubs: Stubs,
    pub(super) own_span: OwnSpan,
    /// The time up to which the journal contains the expiries.
    feed_ms: u64,
    pub(super) losses: Losses,
    pub(super) counts: KeyCounts,
    pub(super) events: Events<WatchedWrite>,
}

impl KeyIndex {
    /// `max` is the number of deleted keys that hosts gossip, and of keys with a TTL.
    pub(super) fn new(max: usize) -> Self {
        KeyIndex { remembered: Remembered::new(max), ..KeyIndex::default() }
    }

    pub(super) const fn remembered(&self) -> &Remembered {
        &self.remembered
    }

    /// The number of keys that have a value. It looks only at those that a clock can hide: the
    /// expired ones that no tick has freed yet, and those that are dated ahead.
    pub(super) fn len(&self, map: SharedRef<'_>) -> usize {
        let now_ms = map.now_ms();
        let expired = self.remembered.expiring_between(0, now_ms).map(|key| key.short);
        let expired = expired.filter_map(|short| map.view.get(short));
        let ahead = self.remembered.ahead().filter_map(|short| map.view.get(short));
        let doubtful = expired.filter(|key| key.withheld != Some(Withheld::Ahead)).chain(ahead);
        let hidden = doubtful.filter(|key| map.value_at(key, || now_ms).is_none());
        self.values.count - hidden.map(|key| Footprint::of(&key).values.count).sum::<usize>()
    }

    /// The size of all values and their keys.
    pub(super) const fn value_bytes(&self) -> usize {
        self.values.bytes
    }

    /// Whether a value has expired, even if the host's clock has wrongly jumped ahead.
    pub(super) fn has_surely_expired(&self, map: SharedRef<'_>, end_ms: u64, version: u64) -> bool {
        map.env.clock.is_some() && self.stubs.sure_end_ms(end_ms, version) <= map.now_ms()
    }
}

/// Changes the shared keys. It checks no rule about which write wins.
pub(crate) struct Keys<'a> {
    view: &'a mut SharedView,
    pub(super) index: &'a mut KeyIndex,
    pub(super) own: OwnId<'a>,
    ground: Ground<'a>,
}

impl<'a> Keys<'a> {
    pub(super) const fn new(
        view: &'a mut SharedView,
        index: &'a mut KeyIndex,
        own: OwnId<'a>,
        ground: Ground<'a>,
    ) -> Self {
        Keys { view, index, own, ground }
    }

    pub(super) const fn env(&self) -> &'a Env {
        self.ground.env
    }

    pub(super) const fn read(&self) -> SharedRef<'_> {
        SharedRef { view: self.view, env: self.ground.env }
    }

    pub(super) fn get(&self, short: ShortId) -> Option<SharedKey<'_>> {
        self.view.get(short)
    }

    pub(super) const fn remembered(&self) -> &Remembered {
        &self.index.remembered
    }

    pub(super) const fn ledger_mut(&mut self) -> &mut Ledger {
        &mut self.view.ledger
    }

    pub(super) fn is_participant(&self, short: ShortId) -> bool {
        self.ground.other_kind.contains(short)
    }

    /// Returns what a write of `key`, which has this short id, would replace.
    #[inline]
    pub(super) fn replaced_by(
        &self,
        short: ShortId,
        key: &[u8],
    ) -> Result<Option<SharedKey<'_>>, Collision> {
        match self.get(short) {
            Some(held) if held.key == key => Ok(Some(held)),
            None if !self.is_participant(short) => Ok(None),
            _ => Err(Collision),
        }
    }

    /// The unused part of `state_bytes`.
    pub(super) fn free_bytes(&self) -> u64 {
        self.env().config.limits.state_bytes.saturating_sub(self.ground.usage.cost.memory as u64)
    }

    /// Checks that replacing `held` with `new` stays within `state_bytes`. A delete, or a value
    /// that does not grow, always fits.
    pub(super) fn check_room(
        &self,
        held: Option<&SharedKey<'_>>,
        new: &SharedKey<'_>,
        write: &SharedValue<'_>,
    ) -> Result<(), Error> {
        let held = held.map_or(0, |held| held.cost(held.write().as_ref()).memory);
        let needed = new.cost(Some(write)).memory;
        if needed <= held {
            return Ok(());
        }
        let all = (self.ground.usage.cost.memory - held + needed) as u64;
        Limit::StateBytes.check(all, 0, self.env().config.limits.state_bytes)
    }

    pub(super) fn note_refusal(&mut self, refusal: Refusal) {
        self.view.refusals.add(refusal, self.ground.env.now_ms().unwrap_or(0));
    }

    /// Checks that one more key fits into `ttl_keys`, unless the held write counts already.
    pub(super) fn check_ttl_room(&mut self, held_end_ms: u64, now_ms: u64) -> Result<(), Error> {
        if held_end_ms > now_ms {
            return Ok(());
        }
        let count = self.index.remembered.count_running(now_ms) + 1;
        Limit::TtlKeys.check(count, 0, self.env().config.limits.ttl_keys)
    }

    pub(super) fn can_be_dead(&self, key: &[u8], write: &SharedValue<'_>) -> bool {
        write.can_be_dead(|| (self.index.events.is_watched)(key))
    }

    /// The short id of the [writer whose spans cover](SharedValue::covered_writer) a value.
    pub(super) fn covered_writer(&self, write: &SharedValue<'_>) -> Option<ShortId> {
        let id = write.covered_writer()?;
        Some(if id == self.own.id { self.own.short } else { self.env().short(id) })
    }

    /// Prepares the entry in the ledger for the value that a write is about to replace.
    #[inline]
    pub(super) fn successor<'w>(&self, version: u64, write: &'w SharedValue<'w>) -> Successor<'w> {
        let is_pack = self.index.events.is_watched;
        self.index.own_span.successor(self.read(), self.own, version, write, is_pack)
    }

    /// Queues a `WatchedWrite`, if the key is watched.
    #[inline]
    pub(super) fn tell_watchers(&mut self, version: Option<u64>, key: &[u8], value: Option<&[u8]>) {
        if (self.index.events.is_watched)(key) {
            let value = value.unwrap_or_default().into();
            self.index.events.add(WatchedWrite { version, key: key.into(), value });
        }
    }

    /// Like [`put`](Self::put), for a write from a peer or a file.
    pub(super) fn put_admitted(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        write: &SharedValue<'_>,
    ) {
        let is_early = self.index.stubs.is_early(new.version, write);
        self.put(short, &SharedKey { is_early, ..*new }, write);
        self.index.stubs.note(new.version);
    }

    /// Stores a write. Notes the old value in the ledger, so that it cannot return after a delete.
    pub(super) fn put(&mut self, short: ShortId, new: &SharedKey<'_>, write: &SharedValue<'_>) {
        let successor = self.successor(new.version, write);
        let mut found = successor.follows(None);
        self.store(short, new, Some(write), |old| found = successor.follows(Some(old)));
        self.index.own_span.note_succession(&mut self.view.ledger, short, new.version, found);
        self.tell_watchers(Some(new.version), new.key, write.value);
        // On a host without a clock, this write can advance the time, so other keys may expire.
        if self.env().clock.is_none() {
            self.note_expiries();
        }
        self.forget_surplus();
    }

    /// Stores `new`, whose decoded entry is `write`. `inspect` gets the replaced key, if any.
    #[inline]
    fn store(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        write: Option<&SharedValue<'_>>,
        inspect: impl FnOnce(&SharedKey<'_>),
    ) {
        let mut note = |changed_at| self.ground.journal.note(short, changed_at, CopyState::UNKNOWN);
        let mut before = Footprint::default();
        self.view.keys.put(short, new, |old| {
            let changed_at = match &old {
                Some(old) => {
                    before = Footprint::of(old);
                    inspect(old);
                    old.changed_at
                }
                None => note(0),
            };
            if new.version > 0 { note(changed_at) } else { changed_at }
        });
        self.view.newest = new.version.max(self.view.newest);
        if self.view.partial(short).is_some_and(|partial| partial.version() <= new.version) {
            self.change_partial(short, |partial, _| *partial = None);
        }
        self.account(short, before, Footprint::with(new, write));
    }

    /// Hides the value of a key from this host's readers, or shows it again. Peers and files still
    /// get the value.
    pub(crate) fn set_hidden(&mut self, key: &[u8], is_hidden: bool) {
        if let Some(held) = self.read().key(key)
            && held.is_hidden != is_hidden
        {
            let short = shared_short_id(self.env().cluster, key);
            let withheld = held.withheld;
            let before = Footprint::of(&held);
            let after = Footprint::of(&SharedKey { is_hidden, ..held });
            self.view.keys.mark(short, |key| key.is_hidden = is_hidden);
            self.account(short, before, after);
            self.mark(short, withheld, true);
        }
    }

    /// Sets whether a key is withheld, and finds out whether it is an early [stub](super::stubs).
    /// With `is_reported`, the change feed shows the key again.
    pub(super) fn mark(&mut self, short: ShortId, withheld: Option<Withheld>, is_reported: bool) {
        let Some(old) = self.view.get(short) else { return };
        let is_early =
            old.write().is_some_and(|write| self.index.stubs.is_early(old.version, &write));
        let before = Footprint::of(&old);
        let after = Footprint::of(&SharedKey { withheld, is_early, ..old });
        let changed_at = match is_reported {
            true => self.ground.journal.note(short, old.changed_at, CopyState::UNKNOWN),
            false => old.changed_at,
        };
        self.view.keys.mark(short, |key| {
            key.withheld = withheld;
            key.is_early = is_early;
            key.changed_at = changed_at;
        });
        self.account(short, before, after);
    }

    /// Removes a key, without a record in the journal.
    pub(crate) fn remove(&mut self, short: ShortId) {
        let Some(before) = self.get(short).as_ref().map(Footprint::of) else { return };
        if self.view.partials.contains_key(&short) {
            self.change_partial(short, |partial, _| *partial = None);
        }
        self.view.keys.remove(short);
        self.account(short, before, Footprint::default());
    }

    /// Removes a shared key if it has neither an entry nor a partial update.
    pub(super) fn remove_if_empty(&mut self, short: ShortId) {
        let is_empty = self.get(short).is_some_and(|held| held.version == 0);
        if is_empty && !self.view.partials.contains_key(&short) {
            self.remove(short);
        }
    }

    /// Adds a fragment of a write. Returns the write once it is complete, or `Err` if the fragment
    /// would exceed a limit. An unknown key is stored without a write until then.
    pub(super) fn add_fragment(
        &mut self,
        short: ShortId,
        key: &[u8],
        fragment: &Fragment<'_>,
        peer: ShortId,
    ) -> Result<Option<Arc<PartialUpdate>>, Outcome> {
        if self.get(short).is_none() {
            if !self.ground.usage.can_start_partial() {
                return Err(Outcome::FragmentLimit);
            }
            self.store(short, &SharedKey::new(key, &[]), None, |_| {});
        }
        let config = &self.env().config;
        self.change_partial(short, |partial, others| {
            others.add_fragment(partial, fragment, peer, config)
        })
    }

    /// Discards the partly received write of a key.
    pub(crate) fn drop_partial(&mut self, short: ShortId) {
        self.change_partial(short, |partial, _| *partial = None);
        self.remove_if_empty(short);
    }

    /// Calls `change` on the partly received write of a stored key.
    fn change_partial<R>(
        &mut self,
        short: ShortId,
        change: impl FnOnce(&mut Option<Arc<PartialUpdate>>, &OtherUsage) -> R,
    ) -> R {
        let partials = Arc::make_mut(&mut self.view.partials);
        let mut partial = partials.remove(&short);
        let others = self.ground.usage.subtract(Cost::default(), partial.as_deref());
        let result = change(&mut partial, &others);
        self.ground.add_partial(short, partial.as_deref(), partial.is_some());
        if let Some(partial) = partial {
            partials.insert(short, partial);
        }
        result
    }

    #[inline]
    fn account(&mut self, short: ShortId, before: Footprint, after: Footprint) {
        self.ground.usage.cost -= before.cost;
        self.ground.usage.cost += after.cost;
        let values = &mut self.index.values;
        values.count = values.count + after.values.count - before.values.count;
        values.bytes = values.bytes + after.values.bytes - before.values.bytes;
        self.index.remembered.change(short, before.retention, after.retention);
        self.view.keys.tidy(self.ground.env.cluster);
        self.ground.update_sketch(short, (0, before.gossiped_version), (0, after.gossiped_version));
    }
}

// Expiry.
impl Keys<'_> {
    /// Adds the shared keys that have expired since the last call to the change feed. If the clock
    /// was set back, adds those that are visible again.
    pub(super) fn note_expiries(&mut self) {
        if !self.index.remembered.has_expiries() {
            return;
        }
        let now = self.read().now_ms();
        let before = core::mem::replace(&mut self.index.feed_ms, now);
        if before == now {
            return;
        }
        for Expiring { short, .. } in
            Vec::from_iter(self.index.remembered.expiring_between(before, now))
        {
            self.mark(short, self.get(short).and_then(|held| held.withheld), true);
        }
    }

    /// Enters the expiries up to now into the journal. Returns the time at which readers of the
    /// change feed must check the keys for expiry.
    pub(crate) fn report_expiries(&mut self) -> u64 {
        self.note_expiries();
        self.index.feed_ms
    }

    /// Frees the values that have expired, and marks the stubs that are early.
    /// `before_ms` is the time of the previous tick.
    pub(super) fn review_expired(&mut self, before_ms: Option<u64>) {
        let now_ms = self.env().clock.map_or(0, |clock| clock.wall_ms);
        self.index.stubs.note_tick(before_ms.unwrap_or(now_ms), now_ms);
        self.free_expired(MARGIN_MS);
    }

    /// Recomputes `is_early` for each stub whose expiry time the clock has crossed since the last
    /// call, in either direction.
    fn judge_stubs(&mut self) {
        let now_ms = self.read().now_ms();
        let before_ms = self.index.stubs.judge_at(now_ms);
        for key in Vec::from_iter(self.index.remembered.valueless_between(before_ms, now_ms)) {
            self.mark(key.short, None, false);
        }
    }

    /// Frees the values that have expired at least `margin_ms` ago. Returns whether there were any.
    pub(super) fn free_expired(&mut self, margin_ms: u64) -> bool {
        if self.env().clock.is_none() {
            return false;
        }
        self.judge_stubs();
        // Readers must hear of the expiry first, because freeing tells them nothing.
        self.note_expiries();
        let until_ms = self.index.feed_ms.saturating_sub(margin_ms);
        let is_due =
            |key: &Expiring| self.index.stubs.sure_end_ms(key.end_ms, key.version) <= until_ms;
        let due =
            Vec::from_iter(self.index.remembered.expiring_between(0, until_ms).filter(is_due));
        let before = self.ground.usage.cost.memory;
        for key in due {
            self.free(key.short);
        }
        self.ground.usage.cost.memory < before
    }

    /// Replaces an expired value by its [stub](super::stubs).
    fn free(&mut self, short: ShortId) {
        let Some(held) = self.get(short) else { return };
        match held.withheld {
            Some(Withheld::Dead) => return self.forget(short),
            Some(Withheld::Ahead) => return,
            None => {}
        }
        let Some(write) = held.write() else { return };
        let key = held.key.to_vec();
        let mut bytes = Vec::new();
        write.stub(held.order().1).put(&mut bytes, &key, Stamp { lowest: held.version, bits: 0 });
        // The stub is another form of the same write, so the journal gets no record.
        let before = Footprint::of(&held);
        let changed_at = held.changed_at;
        let stub = SharedKey::new(&key, &bytes);
        self.view.keys.put(short, &stub, |_| changed_at);
        self.account(short, before, Footprint::of(&stub));
    }
}

// Withholding and forgetting.
impl Keys<'_> {
    /// Forgets the deleted and the expired keys that hosts no longer remember.
    pub(super) fn forget_surplus(&mut self) {
        while let Some((version, short)) = self.index.remembered.surplus() {
            self.view.ledger.note_forgotten(version);
            self.forget(short);
        }
    }

    /// Removes a shared key, and records its removal for the change feed.
    fn forget(&mut self, short: ShortId) {
        let Some(copy) = self.view.get(short) else { return };
        if self.read().value_at(&copy, || self.index.feed_ms).is_some()
            && let Some(write) = copy.write()
        {
            self.index.losses.dropped += u64::from(self.read().value(&copy).is_some());
            let kind = ForgottenKind::Shared(copy.key.into());
            self.ground.journal.note_forgotten(write.writer, 0, kind);
        }
        self.ground.journal.note_forgotten_shared(copy.changed_at);
        self.remove(short);
    }

    /// Withholds the shared keys whose write time is too far ahead of the host's clock, and returns
    /// their short ids. The host cannot tell which is wrong: their time, or its clock.
    pub(super) fn withhold_future_writes(&mut self) -> Vec<ShortId> {
        if self.read().too_far_ahead(self.view.newest).is_none() {
            return Vec::new();
        }
        let ahead = self.read().keys().filter(|(_, copy)| {
            copy.withheld.is_none() && self.read().too_far_ahead(copy.version).is_some()
        });
        let ahead: Vec<ShortId> = ahead.map(|(short, _)| short).collect();
        for short in &ahead {
            self.mark(*short, Some(Withheld::Ahead), true);
        }
        ahead
    }

    /// Gossips the withheld keys again that are no longer too far ahead of the host's clock.
    pub(super) fn release_future_writes(&mut self) {
        while let Some((version, short)) = self.index.remembered.first_ahead()
            && self.read().too_far_ahead(version).is_none()
        {
            self.mark(short, None, true);
        }
    }
}
