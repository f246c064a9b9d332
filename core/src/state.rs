//! The mutable state of a host. Each change of a copy updates the totals and the journal here.

pub(crate) mod clock;
pub(crate) mod fragments;
pub(crate) mod held;
pub(crate) mod tracking;
pub(crate) mod view;

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use core::cmp::Reverse;
use core::ops::Deref;

use crate::config::Config;
use crate::feed::journal::{CopyState, Journal};
use crate::maps::change::{self, OwnChange};
use crate::maps::copy::{COPY_COST, Cost, Replica, Settings};
use crate::maps::log::index::KeyHasher;
use crate::maps::member_state::MemberState;
use crate::maps::status::Status;
use crate::maps::table::Table;
use crate::messages::Inbox;
use crate::round::excess::Excess;
use crate::shared::key_store::KeyStore;
use crate::shared::ledger::{Ledger, OwnWrites};
use crate::shared::losses::Losses;
use crate::shared::refusal::Refusals;
use crate::shared::remembered::Remembered;
use crate::shared::stubs::Stubs;
use crate::state::fragments::PartialUpdate;
use crate::state::view::View;
use crate::totals::Totals;
use crate::wire::bounds::EVICTED;
use crate::wire::entry::{Body, Entry};
use crate::wire::short::{ShortId, cluster_hash, short_id};

/// A partial update counts as stalled if it receives no fragment while the host refuses more than
/// `MAX_REFUSALS` × n fragments, where n is the number of partial updates.
const MAX_REFUSALS: u64 = 16;

/// The number of partial updates to examine when choosing one to discard.
const MAX_CANDIDATES: usize = 16;

/// With this many partial updates, the host refuses fragments of unknown shared keys. Otherwise a
/// peer could fill the host's memory by sending one byte each of many keys.
const MAX_PARTIALS: usize = 1024;

/// The memory use of all copies except the host's own and the one that is being changed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OtherUsage {
    pub(crate) cost: Cost,
    pub(crate) fragment_bytes: usize,
    /// The number of fragments that the host has refused for lack of memory.
    pub(crate) refusals: u64,
}

impl OtherUsage {
    /// Returns the unused part of `state_bytes`. `copy` is the copy that is being changed.
    pub(crate) fn free_bytes(&self, copy: &Replica, config: &Config) -> u64 {
        config.limits.state_bytes.saturating_sub((self.cost.memory + copy.cost().memory) as u64)
    }
}

/// A [`View`], to which it dereferences, plus the bookkeeping that is needed to change it.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) view: View,
    /// The size of the copies of all other participants and of all shared keys.
    pub(crate) others_cost: Cost,
    /// The total memory of all partial updates, in bytes.
    pub(crate) fragment_bytes: usize,
    /// The copies that have a partial update.
    with_partial: BTreeSet<ShortId>,
    refusals: u64,
    /// The participants that left or were evicted, sorted by generation, without the host's own.
    departed: BTreeSet<(u64, ShortId)>,
    pub(crate) remembered: Remembered,
    pub(crate) stubs: Stubs,
    pub(crate) own_writes: OwnWrites,
    pub(crate) losses: Losses,
    /// The last received update that has exceeded a limit.
    pub(crate) excess: Option<Excess>,
    /// The number of shared sets and deletes that this process has made.
    pub(crate) shared_writes: u64,
    /// The number of shared sets and deletes that this process has made or received.
    pub(crate) shared_changes: u64,
    pub(crate) journal: Journal,
    pub(crate) inbox: Inbox,
    pub(crate) totals: Totals,
    /// The time up to which the journal contains the expiries of shared keys.
    pub(crate) feed_ms: u64,
    /// The value of `Host::member_change_count`.
    pub(crate) member_changes: u64,
    /// Likewise for this host's own card, status and generation.
    pub(crate) own_member_changes: u64,
    /// The generation of a received eviction of this host, until `Host::learn` handles it.
    pub(crate) own_evicted: Option<u64>,
}

impl State {
    pub(crate) fn new(own: Replica, nonce: u64, config: Arc<Config>, hash_seed: u64) -> Self {
        let cluster = cluster_hash(&config.cluster);
        let own_short = short_id(cluster, &own.id);
        let mut journal = Journal::new(config.limits.change_records);
        let changed_at = journal.note(own_short, 0, CopyState::UNKNOWN);
        let remembered = Remembered::new(config.remembered);
        State {
            view: View {
                config,
                nonce,
                cluster,
                hasher: KeyHasher::with_seed(hash_seed),
                own: Replica { changed_at, ..own },
                own_short,
                others: Table::default(),
                former: Arc::default(),
                shared: KeyStore::default(),
                partial_keys: Arc::default(),
                newest_shared: 0,
                ledger: Ledger::default(),
                refusals: Refusals::default(),
                clock: None,
                time_source: None,
                elapsed_ms: 0,
                expiry: Arc::default(),
                unfinished: Arc::default(),
                full_sketch: None,
                own_scope: None,
                peer_scope: None,
                forgotten: 0,
            },
            others_cost: Cost::default(),
            fragment_bytes: 0,
            with_partial: BTreeSet::new(),
            refusals: 0,
            departed: BTreeSet::new(),
            remembered,
            stubs: Stubs::default(),
            own_writes: OwnWrites::default(),
            losses: Losses::default(),
            excess: None,
            shared_writes: 0,
            shared_changes: 0,
            journal,
            inbox: Inbox::default(),
            totals: Totals::new(KeyHasher::with_seed(hash_seed)),
            feed_ms: 0,
            member_changes: 0,
            own_member_changes: 0,
            own_evicted: None,
        }
    }

    pub(crate) const fn view(&self) -> &View {
        &self.view
    }

    /// Mutable access for changes that need no bookkeeping: clock, deadlines and options.
    pub(crate) const fn view_mut(&mut self) -> &mut View {
        &mut self.view
    }

    /// Calls `change` on the host's own copy, and records the change in the journal.
    pub(crate) fn change_own<R>(
        &mut self,
        change: impl FnOnce(&mut Replica, Settings<'_>) -> R,
    ) -> R {
        let View { own, own_short, config, hasher, .. } = &mut self.view;
        own.changed_at = self.journal.note(*own_short, own.changed_at, CopyState::of(own));
        change(own, Settings { config, hasher })
    }

    /// Applies a change of the host's own participant.
    pub(crate) fn apply_own(&mut self, change: &OwnChange<'_>) {
        if let OwnChange::Entry(entry) = change {
            return self.append(entry);
        }
        if let OwnChange::Rename { id, .. } = change {
            self.prepare_rename(id);
        }
        self.own_member_changes += u64::from(!matches!(change, OwnChange::Deadline { .. }));
        let View { own, expiry, hasher, .. } = &mut self.view;
        change.apply_to_expiry(expiry, own, hasher);
        self.change_own(|own, settings| change.apply(own, settings));
    }

    /// Appends an entry to the host's own map.
    #[inline(always)]
    pub(crate) fn append(&mut self, entry: &Entry<'_>) {
        let View { own, expiry, hasher, .. } = &mut self.view;
        change::cancel_deadlines(expiry, own, entry, hasher);
        self.change_own(|own, settings| change::append(own, entry, settings));
        if let Body::Evict { participant, generation } = entry.body {
            self.evict(participant, generation);
        } else if let Body::Card(_) = entry.body {
            self.own_member_changes += 1;
        }
    }

    /// Calls `change` on the copy of another participant, and records the change in the journal.
    /// Returns `None` if there is no such copy.
    pub(crate) fn change<R>(
        &mut self,
        short: ShortId,
        change: impl FnOnce(&mut Replica, Settings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        self.change_copy(short, true, change)
    }

    /// Like [`change`](State::change), but does not report anything to the change feed.
    pub(crate) fn change_quietly<R>(
        &mut self,
        short: ShortId,
        change: impl FnOnce(&mut Replica, Settings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        self.change_copy(short, false, change)
    }

    /// Calls `change` on a copy, and updates all totals and indexes. With `is_reported`, also
    /// records the copy's previous state in the journal.
    fn change_copy<R>(
        &mut self,
        short: ShortId,
        is_reported: bool,
        change: impl FnOnce(&mut Replica, Settings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        let mut others = self.usage();
        let View { others: copies, config, hasher, full_sketch, former, .. } = &mut self.view;
        let settings = Settings { config, hasher };
        let copy = Arc::make_mut(copies.get_mut(short)?);
        if is_reported {
            let shown = former.get(&short).map_or(&*copy, |(_, former)| former);
            copy.changed_at = self.journal.note(short, copy.changed_at, CopyState::of(shown));
        }
        let partial_cost =
            |copy: &Replica| copy.extras.partial.as_deref().map(PartialUpdate::memory);
        others.cost -= copy.cost();
        others.fragment_bytes -= partial_cost(copy).unwrap_or(0);
        let (numbers_before, status, generation) = (copy.numbers(), copy.status, copy.generation);
        let (was_unfinished, was_running) = (copy.is_unfinished(), copy.is_running());
        let result = change(copy, settings, &others);
        if was_running && copy.has_broken_off(generation) {
            self.inbox.on_broken_off(short, &copy.id);
        }

        self.others_cost = others.cost;
        self.others_cost += copy.cost();
        self.fragment_bytes = others.fragment_bytes;
        if let Some(full_sketch) = full_sketch.as_mut().filter(|_| copy.numbers() != numbers_before)
        {
            Arc::make_mut(full_sketch).change(short, numbers_before, copy.numbers());
        }
        let is_doubted = is_reported && copy.extras.member_state != MemberState::Alive;
        self.member_changes += u64::from(is_doubted);
        if (copy.status, copy.generation) != (status, generation) {
            self.member_changes += 1;
            self.departed.remove(&(generation, short));
            if copy.status != Status::Present {
                self.departed.insert((copy.generation, short));
            }
        }
        let (partial, is_unfinished) = (partial_cost(copy), copy.is_unfinished());
        if was_unfinished || is_unfinished {
            self.add_partial(short, partial, is_unfinished);
        }
        if !self.former.is_empty() {
            self.handle_return(short);
        }
        Some(result)
    }

    pub(crate) const fn usage(&self) -> OtherUsage {
        let State { others_cost: cost, fragment_bytes, refusals, .. } = *self;
        OtherUsage { cost, fragment_bytes, refusals }
    }

    /// Records the memory of a partial update, or that there is none.
    #[inline]
    pub(crate) fn add_partial(
        &mut self,
        short: ShortId,
        memory: Option<usize>,
        is_unfinished: bool,
    ) {
        self.fragment_bytes += memory.unwrap_or(0);
        set_member(&mut self.with_partial, short, memory.is_some());
        if is_unfinished != self.unfinished.contains(&short) {
            set_member(Arc::make_mut(&mut self.view.unfinished), short, is_unfinished);
        }
    }

    /// Adds an empty copy of another participant. Its short id must be free.
    pub(crate) fn insert(&mut self, short: ShortId, empty: Replica) {
        let changed_at = self.journal.note(short, 0, CopyState::UNKNOWN);
        let copy = Replica { changed_at, ..empty };
        self.others_cost += copy.cost();
        self.member_changes += 1;
        self.view.others.get_or_insert(short, || Arc::new(copy));
    }

    /// Removes another participant or a shared key, without a record in the journal.
    pub(crate) fn remove(&mut self, short: ShortId) {
        let Some(copy) = self.view.others.remove(short) else {
            return self.remove_key(short);
        };
        self.forget_former(short);
        self.inbox.forget(short);
        self.others_cost -= copy.cost();
        self.fragment_bytes -= copy.extras.partial.as_ref().map_or(0, |partial| partial.memory());
        self.add_partial(short, None, false);
        if let Some(full_sketch) = &mut self.view.full_sketch {
            Arc::make_mut(full_sketch).change(short, copy.numbers(), (0, 0));
        }
        self.departed.remove(&(copy.generation, short));
    }

    /// Evicts another participant in `generation`, unless its copy here is newer. Returns whether
    /// that changed anything.
    pub(crate) fn evict(&mut self, id: &[u8], generation: u64) -> bool {
        let short = self.short(id);
        if short == self.own_short() {
            if *self.own().id == *id {
                self.own_evicted = self.own_evicted.max(Some(generation));
            }
            return false;
        }
        let copy = self.held(short);
        let is_newer =
            copy.is_none_or(|copy| copy.head().id == id && copy.reached() < (generation, EVICTED));
        if !is_newer || (copy.is_none() && !self.would_remember(generation, short)) {
            return false;
        }
        if copy.is_none() {
            self.insert(short, Replica::new(id, generation));
        }
        self.change(short, |copy, settings, _| {
            if copy.generation < generation {
                copy.restart(generation);
            }
            copy.depart(Status::Evicted, settings.hasher);
            copy.max_version = 0;
        });
        self.forget_former(short);
        self.forget_departed();
        true
    }

    /// Returns the generation in which to record a departure: `generation`, or a higher one if the
    /// list of departed participants is full and would drop it immediately.
    pub(crate) fn remembered_generation(&self, generation: u64, short: ShortId) -> u64 {
        if self.would_remember(generation, short) {
            return generation;
        }
        self.departed.last().map_or(generation, |(last, _)| generation.max(last + 1))
    }

    /// Returns whether a departure in `generation` would be kept in the list of departed
    /// participants. A full list drops the lowest generations, so all hosts forget the same
    /// participants.
    pub(crate) fn would_remember(&self, generation: u64, short: ShortId) -> bool {
        let is_full = self.departed.len() as u64 >= self.config.limits.departed;
        let first = self.departed.first();
        !is_full || first.is_some_and(|first| *first < (generation, short))
    }

    /// Forgets departed participants until there are no more than the limit allows.
    pub(crate) fn forget_departed(&mut self) {
        while self.departed.len() as u64 > self.config.limits.departed
            && let Some((_, short)) = self.departed.pop_first()
        {
            self.forget_participant(short);
            self.view.forgotten += 1;
        }
    }

    /// Discards another partial update to free memory for a fragment of the copy `short`. Without
    /// this, partial updates could block each other forever. Returns whether one was discarded.
    ///
    /// The victim is a stalled update, or else the smallest one if it is smaller than that of
    /// `short`, or else, at `MAX_PARTIALS`, the smallest shared key. Examining only
    /// `MAX_CANDIDATES` updates still guarantees progress, because the largest partial update can
    /// displace any other.
    pub(crate) fn discard_partial(&mut self, short: ShortId) -> bool {
        self.refusals += 1;
        let partial = |short| self.partial(short);
        let rank = |short| (partial(short).map_or(0, PartialUpdate::len), Reverse(short));
        let threshold = MAX_REFUSALS * self.with_partial.len() as u64;
        let is_idle = |short: &ShortId| {
            partial(*short).is_some_and(|held| self.refusals - held.touched() > threshold)
        };
        let (before, after) = (self.with_partial.range(..short), self.with_partial.range(short..));
        let others = after.chain(before).copied().filter(|other| *other != short);
        let others = others.take(MAX_CANDIDATES);
        let smallest = others.clone().min_by_key(|other| rank(*other));
        let smaller = smallest.filter(|smallest| rank(*smallest) < rank(short));
        let is_crowded = !self.can_start_partial();
        let shared = others.clone().filter(|other| is_crowded && self.shared.get(*other).is_some());
        let shared = shared.min_by_key(|other| rank(*other));
        let victim = others.clone().find(is_idle).or(smaller).or(shared);
        if let Some(victim) = victim.filter(|victim| self.partial_keys.contains_key(victim)) {
            self.change_partial_key(victim, |partial, _, _| *partial = None);
            self.remove_empty_shared(victim);
        } else if let Some(victim) = victim {
            self.change_quietly(victim, |copy, _, _| {
                copy.extras.clear(|extras| extras.partial = None);
            });
        }
        victim.is_some()
    }

    /// Whether the host may start to reassemble a shared key that it does not know yet.
    pub(crate) fn can_start_partial(&self) -> bool {
        self.with_partial.len() < MAX_PARTIALS
    }

    /// Returns whether an empty copy for the new participant `id` fits into `state_bytes`.
    pub(crate) fn has_space_for(&self, id: &[u8]) -> bool {
        let needed = self.others_cost.memory + COPY_COST + id.len();
        needed as u64 <= self.config.limits.state_bytes
    }

    /// The number of participants that are present, the host's own included.
    pub(crate) fn present(&self) -> usize {
        self.count() - self.departed.len()
    }

    /// Reports in the change feed that another process has written under the host's id.
    pub(crate) fn note_conflict(&mut self) {
        let View { own, own_short, .. } = &mut self.view;
        let before = CopyState::of(own);
        own.changed_at = self.journal.note_conflict(*own_short, own.changed_at, before);
    }
}

fn set_member(set: &mut BTreeSet<ShortId>, short: ShortId, is_member: bool) {
    if is_member {
        set.insert(short);
    } else {
        set.remove(&short);
    }
}

impl Deref for State {
    type Target = View;

    fn deref(&self) -> &View {
        &self.view
    }
}

#[cfg(test)]
mod tests {
    use core::hash::BuildHasher as _;

    use super::*;

    /// With a fixed hash function, a peer could choose keys that collide on every host.
    #[test]
    fn hosts_hash_keys_differently() {
        let hash = |seed| {
            let state = State::new(Replica::new(b"a", 1), 1, Arc::default(), seed);
            state.hasher.hash_one(&b"key"[..])
        };
        assert_eq!(hash(1), hash(1));
        assert_ne!(hash(1), hash(2));
    }
}
