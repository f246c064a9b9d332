//! The shared map. Every host may write each of its keys, and the newest write wins.
//!
//! Start with [`SharedKey`], which is one key. [`SharedMap`] decides which writes take effect, and
//! [`keys`] stores them. [`remembered`] decides which deleted and expiring keys a host keeps. The
//! [`ledger`] stops a value from returning after its delete is forgotten, and [`revivals`] warns
//! where it cannot.

mod blocks;
pub(crate) mod key;
mod key_store;
mod key_table;
mod keys;
pub(crate) mod ledger;
pub(crate) mod losses;
mod own_writes;
mod ranking;
mod read;
pub(crate) mod refusal;
mod remembered;
pub(crate) mod revivals;
mod spans;
mod stamp;
mod stubs;
mod tie_cache;
pub(crate) mod view;
pub(crate) mod vouch;
pub(crate) mod write;

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::ops::Range;
use core::time::Duration;

use crate::config::{Config, millis};
use crate::error::{Error, Limit};
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::keys::Keys;
use crate::shared::losses::{Losses, Overruled};
use crate::shared::own_writes::{OwnWrites, Successor};
use crate::shared::refusal::Refusal;
use crate::shared::remembered::{Expiring, Remembered, Retention};
use crate::shared::revivals::Revivals;
use crate::shared::stamp::{stamp, version_at};
use crate::shared::vouch::PAGE_LEN;
use crate::state::clock::{Clock, Step};
use crate::state::outcome::Outcome;
use crate::state::sink::{Sink, Storage};
use crate::state::view::View;
use crate::state::{State, fragments};
use crate::wire::bounds::{MAX_ID_BYTES, MAX_VERSION};
use crate::wire::delta::{Fragment, ParticipantDelta};
use crate::wire::entry::{Entry, Op};
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{LedgerSection, Objection, Page, Span};
use crate::wire::message::{Kind, Message};
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::{ShortId, shared_short_id};

/// A write whose time is this far in the future comes from a clock that is ahead. A smaller lead is
/// ordinary: clocks differ a little, and a write is raised above the one that it replaces.
const MIN_AHEAD_MS: u64 = 1000;

/// The same for a host without a node. Its clock lags, because only ticks set it.
const MAX_TICK_LAG_MS: u64 = 10_000;

/// Where a write comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Via {
    Peer(ShortId),
    /// A state file, a snapshot, or a file of a data directory.
    Store,
}

/// Which writes a new one wins over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Precedence {
    /// All earlier ones.
    Now,
    /// Only the one that the host holds.
    Yielding,
}

/// The host lacks the write, perhaps because of this limit.
#[derive(Debug)]
struct Refused(Option<Limit>);

/// A write of this host that has no version yet.
#[derive(Clone, Copy)]
struct Unversioned<'a> {
    key: &'a [u8],
    value: Option<&'a [u8]>,
    end_ms: u64,
    now: Duration,
}

#[derive(Debug)]
pub(crate) struct SharedMap {
    keys: Keys,
    own_writes: OwnWrites,
    losses: Losses,
    revivals: Revivals,
    /// The entries of this host's writes that become visible when they are stored.
    unsaved: BTreeMap<Box<[u8]>, Vec<u8>>,
    /// The number of sets and deletes that this process has made.
    writes: u64,
    /// The key and the version of the last of them.
    last_write: Option<(ShortId, u64)>,
    /// The number of sets and deletes that this process has made or received.
    changes: u64,
    /// The writes of this process that outlast all later ones: the count of writes up to each, and
    /// its expiry time.
    lasting_writes: Vec<(u64, u64)>,
    /// The wall-clock time at which the host's node started. `None` if it has no node.
    node_started: Option<Duration>,
}

impl SharedMap {
    pub(crate) fn new(config: &Config) -> Self {
        SharedMap {
            keys: Keys::new(config),
            own_writes: OwnWrites::default(),
            losses: Losses::default(),
            revivals: Revivals::default(),
            unsaved: BTreeMap::new(),
            writes: 0,
            last_write: None,
            changes: 0,
            lasting_writes: Vec::new(),
            node_started: None,
        }
    }
}

// The writes of peers and stores.
impl SharedMap {
    /// Applies a received write, or a fragment of one. The host verifies neither the writer nor the
    /// sender.
    pub(crate) fn apply(
        &mut self,
        state: &mut State,
        updates: &ParticipantDelta<'_>,
        short: ShortId,
        peer: ShortId,
    ) -> Outcome {
        match (updates.entries.clone().next(), updates.fragment) {
            _ if self.protects_future_write(state, short, peer) => Outcome::Skipped,
            (Some(entry), _) => self.apply_write(state, updates.id, short, &entry, peer),
            (None, Some(fragment)) => {
                self.apply_fragment(state, updates.id, short, &fragment, peer)
            }
            (None, None) => Outcome::Complete,
        }
    }

    /// Applies a complete (unfragmented or reassembled) write.
    fn apply_write(
        &mut self,
        state: &mut State,
        key: &[u8],
        short: ShortId,
        entry: &Entry<'_>,
        peer: ShortId,
    ) -> Outcome {
        match self.admit(state, short, &SharedKey::of(key, entry), Via::Peer(peer)) {
            Ok(()) => Outcome::Complete,
            Err(Refused(limit)) => limit.map_or(Outcome::Skipped, Outcome::Exceeds),
        }
    }

    /// Adds a fragment of a write, and applies the write once it is complete. Until then, readers
    /// see the old value.
    fn apply_fragment(
        &mut self,
        state: &mut State,
        key: &[u8],
        short: ShortId,
        fragment: &Fragment<'_>,
        peer: ShortId,
    ) -> Outcome {
        let start = fragment.set().and_then(|(_, start)| SharedValue::read(start));
        let Ok(held) = state.replaced_by(short, key) else { return Outcome::Skipped };
        let freed = held.map_or(0, |held| held.cost(held.write().as_ref()).memory) as u64;
        let held = held.map(|held| held.gossiped_version());
        if refuses(state, fragment.version, start.map(|start| start.writer)) {
            return Outcome::Skipped;
        }
        // Each round would fetch all of a value again that is refused only at its end.
        if let Some(value) = start.and_then(|it| it.value).filter(|_| held < Some(fragment.version))
        {
            let (len, limits) = (value.len() as u64 + fragment.rest_len(), &state.config.limits);
            let free = limits.state_bytes.saturating_sub(state.usage.cost.memory as u64);
            if len > limits.value_bytes {
                return Outcome::Exceeds(Limit::ValueBytes);
            } else if len > free + freed {
                return match self.keys.free_expired(state, 0) {
                    true => self.apply_fragment(state, key, short, fragment, peer),
                    false => Outcome::Exceeds(Limit::StateBytes),
                };
            }
        }
        if held.is_none() {
            if !state.usage.can_start_partial() {
                return Outcome::FragmentLimit;
            }
            self.keys.store(state, short, &SharedKey::new(key, &[]), None, |_| {});
        }
        let added = self.keys.change_partial(state, short, |partial, config, others| {
            // A write with the same version can still win by its tie-breaker.
            let is_new = held <= Some(fragment.version);
            is_new.then(|| others.add_fragment(partial, fragment, peer, config))
        });
        let outcome = match added {
            Some(Ok(Some(partial))) => {
                let whole =
                    partial.whole().and_then(|bytes| fragments::entry(fragment.version, bytes));
                // The decoder saw only fragments. Peers refuse a message with an invalid write.
                let whole = whole.filter(|entry| SharedValue::of(entry).is_some());
                whole.map_or(Outcome::Skipped, |entry| {
                    self.apply_write(state, key, short, &entry, peer)
                })
            }
            Some(Err(outcome)) => outcome,
            _ => Outcome::Complete,
        };
        self.keys.remove_if_empty(state, short);
        outcome
    }

    /// Discards the partly received write of a key.
    pub(crate) fn drop_partial(&mut self, state: &mut State, short: ShortId) {
        self.keys.change_partial(state, short, |partial, _, _| *partial = None);
        self.keys.remove_if_empty(state, short);
    }

    /// Removes a key that a store says the host had forgotten.
    pub(crate) fn remove(&mut self, state: &mut State, short: ShortId) {
        self.keys.remove(state, short);
    }

    /// Admits a write from a store, which is never refused.
    pub(crate) fn adopt(&mut self, state: &mut State, stored: &SharedKey<'_>) {
        self.revivals.note_stored(stored.version);
        // This fails only for a record without an entry, or for a collision of short ids.
        let _ = self.admit(state, shared_short_id(state.cluster, stored.key), stored, Via::Store);
    }

    /// Enters a write into the shared map, as far as the rules allow. One that brings nothing new
    /// changes nothing.
    ///
    /// A write gets the same verdict wherever it comes from. Only the consequence of a bad verdict
    /// differs. A peer keeps what the host refuses, but a store may have the last copy.
    ///
    /// | The write | From a peer | From a store |
    /// |---|---|---|
    /// | does not win over the host's | is ignored | is ignored |
    /// | is [dead](ledger) | gets an objection | is set aside |
    /// | is too far ahead of the clock | is refused | is withheld |
    /// | is too old to be gossiped, and replaces nothing | is ignored | is withheld while live |
    /// | exceeds a limit | is refused | is kept |
    fn admit(
        &mut self,
        state: &mut State,
        short: ShortId,
        new: &SharedKey<'_>,
        via: Via,
    ) -> Result<(), Refused> {
        let (Some(write), Ok(held)) = (new.write(), state.replaced_by(short, new.key)) else {
            return Err(Refused(None));
        };
        let (held, is_stored) = (held.as_ref(), via == Via::Store);
        let objection = state.objection(short, held, new.version, &write);
        let withheld = match objection {
            Some(_) => Some(Withheld::Dead),
            None if new.is_set_aside() => Some(Withheld::Dead),
            None => state.too_far_ahead(new.version).map(|_| Withheld::Ahead),
        };
        let new = &SharedKey {
            withheld,
            is_early: self.keys.stubs().is_early(new.version, &write),
            ..*new
        };
        if let Some(held) = held.filter(|held| !self.replaces(state, new, held, via)) {
            let winner = held.write().filter(|_| is_stored && withheld != Some(Withheld::Dead));
            let overruled =
                winner.and_then(|it| self.overruled(state, new, held.version, it.writer));
            self.note_overruled(overruled);
            if held.bytes != new.bytes {
                state.events.add_shared_write(None, new.key, write.value);
            }
            return Ok(());
        }
        let is_newer = held.is_some_and(|held| held.version > 0 && new.cmp_writes(held).is_gt());
        let retention = Retention::new(new.version, &write, None);
        if !is_newer && withheld.is_none() && !self.keys.remembered().would_keep(short, retention) {
            let is_live = write.value.is_some() && state.shared_now() < write.end_ms;
            if !(is_live && is_stored && self.keys.remembered().would_withhold(short, write.end_ms))
            {
                let is_missed = is_live && !is_stored && held.is_none_or(|it| it.version == 0);
                self.note_too_old(state, new.version, is_missed);
                return Ok(());
            }
        }
        if let Via::Peer(peer) = via {
            if let Some(objection) = objection {
                state.view.shared.ledger.object(peer, objection);
                return Ok(());
            }
            let fits = state.config.limits.check_op(Op { key: new.key, value: write.value });
            let has_room = check_room(state, held, new, &write);
            let overruled =
                held.and_then(|held| self.overruled(state, held, new.version, write.writer));
            if fits.is_ok() && has_room.is_err() && self.keys.free_expired(state, 0) {
                return self.admit(state, short, new, via);
            }
            if let Err(Error::Limit { limit, .. }) = fits.and(has_room) {
                return Err(Refused(Some(limit)));
            }
            if withheld.is_some() && refuses(state, new.version, Some(write.writer)) {
                return Err(Refused(None));
            }
            self.note_overruled(overruled);
            self.changes += 1;
        }
        self.put(state, short, new, &write);
        self.keys.note_admitted(new.version);
        if !is_stored && write.end_ms > 0 {
            self.keys.note_arrival(
                state,
                Expiring { end_ms: write.expiry_ms(), version: new.version, short },
            );
        }
        Ok(())
    }

    /// Whether `new`, marked as it would be stored, takes the place of `held`.
    fn replaces(&self, state: &State, new: &SharedKey<'_>, held: &SharedKey<'_>, via: Via) -> bool {
        let is_stub = |key: &SharedKey<'_>| key.write().is_some_and(|write| write.is_stub());
        let is_doubted = matches!(new.withheld, Some(Withheld::Ahead | Withheld::Dead));
        let is_absent = match (via, held.withheld) {
            // Peers take a withheld key for absent, and would send theirs forever.
            (Via::Peer(_), Some(Withheld::Displaced)) => !is_stub(new),
            (Via::Peer(_), withheld) => withheld.is_some(),
            // The clock may have been set back since the held write was made.
            (Via::Store, Some(Withheld::Ahead)) => !is_doubted,
            (Via::Store, Some(Withheld::Dead)) => false,
            (Via::Store, _) => state.too_far_ahead(held.version).is_some() && !is_doubted,
        };
        let is_marked = via == Via::Store && is_doubted;
        let is_wanted = |write: SharedValue<'_>| {
            write.value.is_some() && !self.keys.has_surely_expired(state, write.end_ms, new.version)
        };
        is_absent
            || match new.cmp_writes(held) {
                Ordering::Equal if is_marked => new.withheld != held.withheld,
                Ordering::Equal => is_stub(held) && new.write().is_some_and(is_wanted),
                order => order.is_gt(),
            }
    }

    /// Records a write that is forgotten on arrival. If it `is_missed` by the readers, they are
    /// reset. A reset covers all older writes too.
    fn note_too_old(&mut self, state: &mut State, version: u64, is_missed: bool) {
        state.view.shared.ledger.note_forgotten(version);
        if is_missed && version > self.losses.newest_missed {
            self.losses.newest_missed = version;
            state.journal.reset_readers();
        }
    }

    /// Whether a write from `peer` must not replace the shared key `short`.
    ///
    /// Any write replaces a key that is too far ahead, so that a forged time can be repaired. But a
    /// node whose clock is years behind would then lose its keys to older values. It refuses the
    /// maps of its peers too, so it trusts only a peer whose map it has.
    fn protects_future_write(&self, state: &State, short: ShortId, peer: ShortId) -> bool {
        self.keys.remembered().first_ahead().is_some()
            && state.time_source.is_some()
            && state.at(peer).is_none()
            && state.shared.get(short).is_some_and(|copy| copy.withheld == Some(Withheld::Ahead))
    }

    /// Stores a write of a shared key. The caller has made it, or has [admitted](SharedMap::admit)
    /// it.
    fn put(
        &mut self,
        state: &mut State,
        short: ShortId,
        new: &SharedKey<'_>,
        write: &SharedValue<'_>,
    ) {
        let successor = Successor::new(state, &self.own_writes, new.version, write);
        let mut found = successor.follows(None);
        self.keys.store(state, short, new, Some(write), |old| found = successor.follows(Some(old)));
        self.own_writes.note_succession(&mut state.view.shared.ledger, short, new.version, found);
        state.events.add_shared_write(Some(new.version), new.key, write.value);
        // On a host without a clock, this write can advance the time, so other keys may expire.
        if state.clock.is_none() {
            self.keys.note_expiries(state);
        }
        self.keys.forget_surplus(state, &mut self.losses.dropped);
    }

    /// Returns the details if `lost` is a write of this process, and loses to a write of `winner`
    /// only because the clock of `winner` is ahead.
    fn overruled(
        &self,
        state: &State,
        lost: &SharedKey<'_>,
        version: u64,
        winner: &[u8],
    ) -> Option<Overruled> {
        let time = time_of(version);
        let is_own = self.writes > 0
            && state.clock.is_some()
            && time >= time_of(lost.version) + MIN_AHEAD_MS
            && lost.write().is_some_and(|lost| lost.writer == state.id());
        let ahead_ms = is_own.then(|| time.saturating_sub(state.shared_now()))?;
        let details = || Overruled { key: lost.key.to_vec(), winner: winner.into(), ahead_ms };
        let min_ms = if state.time_source.is_some() { MIN_AHEAD_MS } else { MAX_TICK_LAG_MS };
        (ahead_ms >= min_ms).then(details)
    }

    /// Records the result of [`overruled`](SharedMap::overruled), for a warning.
    fn note_overruled(&mut self, overruled: Option<Overruled>) {
        if let Some(overruled) = overruled {
            let (tally, last) = &mut self.losses.overruled;
            (tally.count, *last) = (tally.count + 1, overruled);
        }
    }
}

// The writes of this host.
impl SharedMap {
    #[inline]
    pub(crate) fn set(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        state.config.limits.check_op(Op { key, value: Some(value) })?;
        let now = self.write_time(state);
        let end_ms = |ttl| millis(now).saturating_add(millis(ttl)).clamp(1, MAX_VERSION);
        let end_ms = ttl.map_or(0, end_ms);
        self.write(state, sink, 0, Unversioned { key, value: Some(value), end_ms, now })
    }

    /// Writes a value or a delete that expires at `end_ms`.
    pub(crate) fn set_until(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        (key, value): (&[u8], Option<&[u8]>),
        end_ms: u64,
        precedence: Precedence,
    ) -> Result<u64, Error> {
        state.config.limits.check_op(Op { key, value })?;
        let now =
            if precedence == Precedence::Now { self.write_time(state) } else { Duration::ZERO };
        self.write(
            state,
            sink,
            0,
            Unversioned { key, value, end_ms: end_ms.clamp(1, MAX_VERSION), now },
        )
    }

    /// Deletes the value that a shared key has here, and on a node also those that are under way.
    pub(crate) fn delete(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        key: &[u8],
    ) -> Result<Option<u64>, Error> {
        self.delete_until(state, sink, key, Duration::MAX)
    }

    /// Like [`delete`](SharedMap::delete), but spares the values that are under way and newer than
    /// the node.
    pub(crate) fn take(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        key: &[u8],
    ) -> Result<Option<u64>, Error> {
        self.delete_until(state, sink, key, self.node_started.unwrap_or(Duration::MAX))
    }

    /// Deletes the value that a shared key has here. A node also deletes the values that have not
    /// arrived yet, if they were written before the time `until`.
    fn delete_until(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        key: &[u8],
        until: Duration,
    ) -> Result<Option<u64>, Error> {
        let now = self.write_time(state);
        let held = self.newest_write(state, key);
        let held = held.as_ref();
        let end_ms = held.and_then(SharedKey::write).map_or(0, |held| held.expiry_ms());
        // A higher number would make the delete a stub.
        let (end_ms, remembered) = (end_ms.min(MAX_VERSION), self.keys.remembered());
        if held.is_some_and(|held| state.shared_value_at(held, || millis(now)).is_some()) {
            // Hosts forget the oldest delete first, so an old time must not make this one the next.
            let newest_ms = time_of(remembered.newest_if_crowded(end_ms));
            let time = now.min(until.max(Duration::from_millis(newest_ms)));
            return self
                .write(state, sink, 0, Unversioned { key, value: None, end_ms, now: time })
                .map(Some);
        }
        let floor = remembered.floor(end_ms);
        let is_possible = self.node_started.is_some()
            && (1..=MAX_ID_BYTES).contains(&key.len())
            && held.map_or(0, SharedKey::gossiped_version).max(floor) < version_at(until);
        if is_possible || held.is_some_and(SharedKey::is_set_aside) {
            // Peers take the end 1 for that of a `set_until`, whose caller knows what it deletes.
            let end_ms = if end_ms == 1 { 2 } else { end_ms };
            self.write(
                state,
                sink,
                0,
                Unversioned { key, value: None, end_ms, now: now.min(until) },
            )?;
        }
        Ok(None)
    }

    /// Hides the value of a key from this host's readers, or shows it again. Peers and stores
    /// still get the value.
    pub(crate) fn set_hidden(&mut self, state: &mut State, key: &[u8], is_hidden: bool) {
        if let Some(held) = state.shared_key(key)
            && held.is_hidden != is_hidden
        {
            let (short, withheld) = (shared_short_id(state.cluster, key), held.withheld);
            state.view.shared.keys.mark(short, |key| key.is_hidden = is_hidden);
            self.keys.mark(state, short, withheld, true);
        }
    }

    /// Reads the clock for a shared write.
    fn write_time(&mut self, state: &State) -> Duration {
        let now = state.shared_time();
        if self.unsaved.is_empty() && !state.is_untimed() {
            self.own_writes.note_time(state.own_short(), version_at(now));
        }
        now
    }

    /// Returns the newest write of a shared key: either the visible one, `shown`, or an unsaved
    /// one.
    fn written<'a>(
        &'a self,
        state: &State,
        key: &'a [u8],
        shown: Option<SharedKey<'a>>,
    ) -> Option<SharedKey<'a>> {
        let entry = self.unsaved.get(key);
        let Some(written) = entry.map(|entry| SharedKey::new(key, entry)) else { return shown };
        // Ignore an unsaved write that is too far ahead because the clock has been set back since.
        let written = Some(written).filter(|copy| state.too_far_ahead(copy.version).is_none());
        // A peer may have sent a write that is newer than the unsaved one.
        let order = |copy: &SharedKey<'_>| (copy.withheld != Some(Withheld::Ahead), copy.version);
        written.into_iter().chain(shown).max_by_key(order)
    }

    /// Writes a shared key. A permanent value gets a version above `floor`.
    fn write(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        floor: u64,
        draft: Unversioned<'_>,
    ) -> Result<u64, Error> {
        let Unversioned { key, value, end_ms, now } = draft;
        Limit::KeyBytes.check(key.len() as u64, 1, MAX_ID_BYTES as u64)?;
        let storage = sink.storage();
        if storage == Storage::Closed {
            return Err(Error::Store);
        }
        let short = shared_short_id(state.cluster, key);
        let Ok(shown) = state.replaced_by(short, key) else {
            let max = state.config.limits.shared_keys;
            return Err(Error::Limit { limit: Limit::SharedKeys, value: u64::MAX, max });
        };
        let (held, config) = (self.written(state, key, shown), &state.config);
        let is_permanent = value.is_some() && end_ms == 0;
        let counted = held.filter(|held| held.withheld.is_none()).and_then(|held| held.write());
        if is_permanent && !counted.is_some_and(|write| write.is_permanent()) {
            let count = self.keys.remembered().permanent + 1;
            Limit::SharedKeys.check(count, 0, config.limits.shared_keys)?;
        }
        // Hosts remember only the newest deleted and expiring keys, and a peer can fill these lists
        // with future times. This write must be newer than the oldest one in its list, or hosts
        // would forget it immediately.
        let floor = if is_permanent { floor } else { self.keys.remembered().floor(end_ms) };
        let stamp = stamp(state, now, held.as_ref(), floor, value.is_none())?;

        let mut bytes = Vec::new();
        let written = SharedValue { writer: state.id(), end_ms, value };
        let version = written.put(&mut bytes, key, stamp);
        // Peers would take a new value for a dead one if the ledger covered it. That can happen
        // only after the clock was set back, or if a peer has sent a span from the future.
        if is_permanent
            && state.shares_ledger()
            && let Some(floor) = state.covered_until(short, version)
        {
            return self.write(state, sink, floor, draft);
        }
        Limit::MessageBytes.check(bytes.len() as u64, 0, config.limits.message_bytes)?;
        let new = SharedKey::new(key, &bytes);
        if let Err(error) = check_room(state, shown.as_ref(), &new, &written) {
            return match self.keys.free_expired(state, 0) {
                true => self.write(state, sink, floor, draft),
                false => Err(error),
            };
        }
        // A yielding write takes its time from the one that it replaces, so it needs no clock.
        let is_yielding = now.is_zero() && held.is_some();
        if state.is_untimed() && !is_yielding {
            // With a file, the write outlives this process, which could not warn of it later.
            self.losses.untimed.add(value.is_some() && end_ms > 0 || storage != Storage::None);
        }
        self.count_write(state.own_short(), version, end_ms);
        self.last_write = Some((short, version));
        sink.on_write(key.len() + bytes.len());
        sink.on_shared_write(state, short, &new);
        if storage == Storage::Full {
            self.unsaved.insert(key.into(), bytes);
        } else if let Some(write) = new.write() {
            self.changes += 1;
            self.put(state, short, &new, &write);
            sink.on_shared_shown(state, short, version);
        }
        Ok(version)
    }

    fn count_write(&mut self, writer: ShortId, version: u64, end_ms: u64) {
        // The ledger concerns only keys without a TTL.
        if end_ms == 0 {
            self.own_writes.note_write(writer, version);
        }
        self.writes += 1;
        let until_ms = if end_ms == 0 { u64::MAX } else { end_ms };
        while self.lasting_writes.pop_if(|(_, earlier)| *earlier <= until_ms).is_some() {}
        self.lasting_writes.push((self.writes, until_ms));
    }

    /// Returns the newest write of a key, even if that is not stored and visible yet.
    pub(crate) fn newest_write<'a>(
        &'a self,
        state: &'a State,
        key: &'a [u8],
    ) -> Option<SharedKey<'a>> {
        self.written(state, key, state.shared_key(key))
    }

    /// Adds the unsaved writes of some keys to `copy`, which is a clone of the state's view. Its
    /// sketch and its usage stay as they are, so the result only serves for storing.
    pub(crate) fn add_unsaved_to(
        &self,
        state: &State,
        copy: &mut View,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) {
        for key in self.unsaved.keys() {
            if is_wanted(key)
                && let Some(newest) = self.newest_write(state, key)
            {
                copy.shared.keys.put(shared_short_id(state.cluster, key), &newest, |_| 0);
            }
        }
    }

    /// Makes a write of this host visible, now that it is stored.
    pub(crate) fn on_saved(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        new: &SharedKey<'_>,
    ) {
        let is_last = |last: &Vec<u8>| SharedKey::new(new.key, last).version == new.version;
        if self.unsaved.get(new.key).is_some_and(is_last) {
            self.unsaved.remove(new.key);
        }
        let short = shared_short_id(state.cluster, new.key);
        let _ = self.admit(state, short, new, Via::Store);
        sink.on_shared_shown(state, short, new.version);
    }
}

// Time.
impl SharedMap {
    /// Follows the clock, which a tick has just set. `before` is that of the previous tick.
    pub(crate) fn tick(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        before: Option<Clock>,
        step: Step,
    ) {
        self.keys.note_expiries(state);
        if step == Step::First {
            self.losses.untimed.note_time(state.clock.map_or(0, |clock| clock.wall_ms));
        }
        if step != Step::Forward {
            let ahead = self.keys.withhold_future_writes(state);
            if !ahead.is_empty() {
                sink.on_clock_jump(state, &ahead);
            }
        }
        self.keys.release_future_writes(state);
        self.keys.forget_surplus(state, &mut self.losses.dropped);
        self.keys.review_expired(state, before.map(|before| before.wall_ms));
        self.settle_ledger(state);
    }

    /// Whether a span of time is over, even if the clock is ahead.
    pub(crate) fn has_surely_passed(&self, state: &State, time_ms: Range<u64>) -> bool {
        let version = version_at(Duration::from_millis(time_ms.start));
        self.keys.has_surely_expired(state, time_ms.end, version)
    }

    /// Records that a node has started to run the host.
    pub(crate) fn on_node_started(&mut self, view: &View) {
        self.node_started = Some(view.shared_time());
        // Reading the file has repeated the drops of earlier processes.
        self.losses.dropped.count = 0;
    }

    /// Enters the expiries up to now into the journal. Returns the time at which readers of the
    /// change feed must judge the keys.
    pub(crate) fn report_expiries(&mut self, state: &mut State) -> u64 {
        self.keys.note_expiries(state);
        self.keys.feed_ms()
    }
}

// The sections of messages: the ledger, objections and refusals.
impl SharedMap {
    /// Prepares for a Syn. Returns the objections for it, if its receiver is known.
    pub(crate) fn begin(&mut self, state: &mut State, peer: Option<ShortId>) -> Vec<Objection> {
        self.settle_ledger(state);
        peer.map(|peer| state.view.shared.ledger.take_objections(peer)).unwrap_or_default()
    }

    /// Prepares for the updates of a message, and for its answer.
    pub(crate) fn prepare(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        message: &Message<'_>,
    ) {
        if message.kind == Kind::Syn {
            self.settle_ledger(state);
        }
        if let Some(objections) = Extensions::objections(message) {
            objections.for_each(|one| self.accept_objection(state, sink, one));
        }
        self.revivals.note_ledger(message);
    }

    /// The values below this version [may have been deleted](revivals), if the sender of a message
    /// lacks them.
    pub(crate) fn suspect_below(&self, message: &Message<'_>) -> u64 {
        self.revivals.bound(&message.sender)
    }

    /// Sets a value aside to which a peer has objected.
    fn accept_objection(
        &mut self,
        state: &mut State,
        sink: &mut impl Sink,
        Objection { key, version, span }: Objection,
    ) {
        let held = state.shared.get(key).filter(|copy| copy.gossiped_version() == version);
        let Some((copy, write)) = held.and_then(|copy| Some((copy, copy.write()?))) else {
            return;
        };
        if !write.is_permanent() {
            return;
        }
        // A span that reaches beyond the writes of this process is that of an earlier one with the
        // same id. It covers a write of this process only because the clock was set back.
        let (lowest, highest) = self.own_writes.versions.unwrap_or_default();
        let is_own = write.writer == state.id() && (lowest..=highest).contains(&version);
        if is_own && (span.0 < lowest || highest < span.1) {
            let (name, value) = (copy.key.to_vec(), write.value.map(<[u8]>::to_vec));
            let now = state.shared_time();
            let draft = Unversioned { key: &name, value: value.as_deref(), end_ms: 0, now };
            if self.write(state, sink, span.1, draft).is_ok() {
                // The new version is in the time of the earlier process.
                self.own_writes.versions = Some((lowest, highest));
                return;
            }
        }
        self.keys.mark(state, key, Some(Withheld::Dead), true);
    }

    /// Records that an answer has carried the objections for `peer`.
    pub(crate) fn on_answered(&mut self, state: &mut State, peer: ShortId) {
        if state.shared.ledger.has_objections() {
            state.view.shared.ledger.take_objections(peer);
        }
    }

    /// Records the refusal in a message, and takes over its spans if the host may. `has_all` is
    /// whether the message has shown that this host lacks no shared write of the sender. `suspects`
    /// are the [old values](revivals) that the sender lacks.
    pub(crate) fn learn(
        &mut self,
        state: &mut State,
        message: &Message<'_>,
        has_all: bool,
        suspects: &[revivals::Value],
    ) {
        if let Some(refused) = message.refused.filter(|refused| *refused.writer == *state.id()) {
            note_refusal(state, Refusal::new(refused.writer, message.sender.id, refused.ahead_ms));
        }
        if !suspects.is_empty() {
            self.revivals.note_suspects(&message.sender, suspects);
        }
        let section = Extensions::ledger(message);
        if message.kind == Kind::SynAck {
            let heard = &mut state.view.shared.ledger.heard;
            *heard = section.map(|section| section.outline).or(heard.map(|_| Default::default()));
        }
        let Some(page) = section.and_then(|section| section.page) else { return };
        let may_take = match message.kind {
            Kind::Syn | Kind::Ack => has_all,
            Kind::SynAck => page.nonce == state.nonce,
        };
        // A push shows nothing of what its sender lacks.
        if may_take && message.kind != Kind::Ack && suspects.is_empty() {
            self.revivals.on_agreement(state, &message.sender, page.forgotten);
        }
        if may_take {
            self.inherit_ledger(state, page.forgotten, Span::all(page.spans));
        }
        // A push must stay cheap. The next tick or round settles its one span.
        if may_take && message.kind != Kind::Ack {
            self.settle_ledger(state);
        }
    }

    /// Takes over spans from a peer or a file.
    pub(crate) fn inherit_ledger(
        &mut self,
        state: &mut State,
        forgotten: u64,
        spans: impl Iterator<Item = Span>,
    ) {
        let spans: Vec<Span> =
            spans.filter(|span| state.too_far_ahead(span.to).is_none()).collect();
        state.view.shared.ledger.inherit(forgotten, spans.into_iter());
    }

    /// Brings the ledger up to date, before it is sent or stored.
    fn settle_ledger(&mut self, state: &mut State) {
        let is_doubtful = self.keys.remembered().ahead_len() > 0;
        if state.shares_ledger() {
            let ledger = &mut state.view.shared.ledger;
            ledger.is_doubtful = is_doubtful;
            ledger.settle();
        }
    }

    /// Returns the section `ledger` with the newest span of this process, for a push with a
    /// question. A peer with the same state takes it, so a confirmed delete needs no later round.
    pub(crate) fn own_span(&self, state: &State) -> Option<(LedgerSection<Vec<Span>>, usize)> {
        let is_sure = self.keys.remembered().ahead_len() == 0;
        let own = state.shared.ledger.own.filter(|_| is_sure && state.shares_ledger())?;
        let page =
            Some(Page { forgotten: state.shared.ledger.forgotten, nonce: 0, spans: [own].into() });
        Some((LedgerSection { outline: state.shared.ledger.spans.outline(), page }, PAGE_LEN))
    }
}

// Counts and warnings.
impl SharedMap {
    pub(crate) const fn remembered(&self) -> &Remembered {
        self.keys.remembered()
    }

    pub(crate) const fn write_count(&self) -> u64 {
        self.writes
    }

    pub(crate) const fn last_write(&self) -> Option<(ShortId, u64)> {
        self.last_write
    }

    pub(crate) const fn change_count(&self) -> u64 {
        self.changes
    }

    pub(crate) const fn dropped_count(&self) -> u64 {
        self.losses.dropped.count
    }

    pub(crate) fn unexpired_write_count(&self, state: &State) -> u64 {
        let (writes, now_ms) = (&self.lasting_writes, state.shared_now());
        writes.iter().rfind(|(_, end_ms)| now_ms < *end_ms).map_or(0, |(count, _)| *count)
    }

    pub(crate) fn take_warnings(&mut self, state: &State) -> Vec<String> {
        let (elapsed_ms, max) = (state.elapsed_ms, state.config.remembered);
        let refusals = state.shared.refusals.clone();
        let ahead = self.keys.remembered().ahead_len() as u64;
        let mut warnings = self.losses.take_warnings(elapsed_ms, max, ahead, &refusals);
        warnings.extend(self.revivals.take_warning(elapsed_ms));
        let has_set_aside = self.keys.remembered().dead().is_some();
        if !core::mem::replace(&mut self.losses.has_set_aside, has_set_aside) {
            warnings.extend(self.set_aside_problem(state));
        }
        warnings
    }

    pub(crate) fn take_lost_writes(&mut self, state: &State) -> Option<String> {
        if state.is_untimed() {
            let now_ms = state.shared_now();
            self.losses.untimed.note_time(now_ms);
        }
        let elapsed_ms = state.elapsed_ms;
        self.losses.take_lost_writes(elapsed_ms).or_else(|| self.revivals.take_warning(elapsed_ms))
    }

    /// Describes the keys that are set aside, if there are any.
    pub(crate) fn set_aside_problem(&self, state: &State) -> Option<String> {
        let (count, newest) = self.keys.remembered().dead()?;
        let key = state.shared.get(newest)?.key.escape_ascii();
        let keys = match count {
            1 => format!("1 shared key, '{key}', is"),
            _ => format!("{count} shared keys, such as '{key}', are"),
        };
        Some(format!(
            "{keys} set aside: this host had an old value, which the cluster has deleted or \
             replaced meanwhile. Run `plasmid inspect FILE --set-aside --export` on its file or \
             snapshot to get the values. Delete a key to drop it, or set it again"
        ))
    }
}

/// Checks that replacing `held` with `new` stays within `state_bytes`. A delete, or a value
/// that does not grow, always fits.
fn check_room(
    state: &State,
    held: Option<&SharedKey<'_>>,
    new: &SharedKey<'_>,
    write: &SharedValue<'_>,
) -> Result<(), Error> {
    let held = held.map_or(0, |held| held.cost(held.write().as_ref()).memory);
    let needed = new.cost(Some(write)).memory;
    if needed <= held {
        return Ok(());
    }
    let all = (state.usage.cost.memory - held + needed) as u64;
    Limit::StateBytes.check(all, 0, state.config.limits.state_bytes)
}

/// Returns whether a write is too far ahead of the host's clock. If so, and if `writer` is
/// known, also records the refusal.
fn refuses(state: &mut State, version: u64, writer: Option<&[u8]>) -> bool {
    let Some(ahead_ms) = state.too_far_ahead(version) else {
        return false;
    };
    if let Some(writer) = writer {
        note_refusal(state, Refusal::new(writer, state.id(), ahead_ms));
    }
    true
}

fn note_refusal(state: &mut State, refusal: Refusal) {
    let now_ms = state.now_ms().unwrap_or(0);
    state.view.shared.refusals.add(refusal, now_ms);
}

#[cfg(test)]
mod tests;
