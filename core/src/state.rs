//! The mutable state of a host. Each change of a copy updates the totals and the journal here.

pub(crate) mod clock;
pub(crate) mod fragments;
pub(crate) mod held;
pub(crate) mod outcome;
pub(crate) mod sink;
pub(crate) mod tracking;
pub(crate) mod usage;
pub(crate) mod view;

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use core::ops::Deref;

use crate::config::Config;
use crate::feed::journal::{CopyState, Journal};
use crate::maps::change::{self, OwnChange};
use crate::maps::copy::{COPY_COST, Replica, Settings};
use crate::maps::log::index::KeyHasher;
use crate::maps::member_state::MemberState;
use crate::maps::status::Status;
use crate::maps::table::Table;
use crate::messages::Inbox;
use crate::round::excess::Excess;
use crate::shared::view::SharedView;
use crate::state::clock::{Clock, Step};
use crate::state::fragments::PartialUpdate;
use crate::state::usage::{OtherUsage, Usage};
use crate::state::view::View;
use crate::totals::Totals;
use crate::wire::bounds::EVICTED;
use crate::wire::entry::{Body, Entry};
use crate::wire::short::{ShortId, cluster_hash, short_id};

/// A [`View`], to which it dereferences, plus the bookkeeping that is needed to change it.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) view: View,
    pub(crate) usage: Usage,
    /// The participants that left or were evicted, sorted by generation, without the host's own.
    departed: BTreeSet<(u64, ShortId)>,
    /// The last received update that has exceeded a limit.
    pub(crate) excess: Option<Excess>,
    pub(crate) journal: Journal,
    pub(crate) inbox: Inbox,
    pub(crate) totals: Totals,
    /// Set between a restore and the first tick after it. The TTLs of own values above this version
    /// start at that tick.
    pub(crate) untimed_above: Option<u64>,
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
                shared: SharedView::default(),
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
            usage: Usage::default(),
            departed: BTreeSet::new(),
            excess: None,

            journal,
            inbox: Inbox::default(),
            totals: Totals::new(KeyHasher::with_seed(hash_seed)),
            untimed_above: None,
            member_changes: 0,
            own_member_changes: 0,
            own_evicted: None,
        }
    }

    pub(crate) const fn view(&self) -> &View {
        &self.view
    }

    /// Whether this process has not ticked yet. A restored host has an outdated clock until then.
    pub(crate) const fn is_untimed(&self) -> bool {
        self.view.clock.is_none() || self.untimed_above.is_some()
    }

    /// Sets the clock to the time of a tick.
    pub(crate) fn set_clock(&mut self, wall_ms: u64) -> (Clock, Step) {
        let clock = Clock::advance(self.clock, wall_ms);
        let step = match self.clock.filter(|_| !self.is_untimed()) {
            None => Step::First,
            Some(before) if clock.wall_ms < before.wall_ms => Step::Back,
            Some(_) => Step::Forward,
        };
        self.view.clock = Some(clock);
        (clock, step)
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
        let View { others: copies, config, hasher, full_sketch, former, .. } = &mut self.view;
        let settings = Settings { config, hasher };
        let copy = Arc::make_mut(copies.get_mut(short)?);
        if is_reported {
            let shown = former.get(&short).map_or(&*copy, |(_, former)| former);
            copy.changed_at = self.journal.note(short, copy.changed_at, CopyState::of(shown));
        }
        let others = self.usage.subtract(copy.cost(), copy.extras.partial.as_deref());
        let (numbers_before, status, generation) = (copy.numbers(), copy.status, copy.generation);
        let (was_unfinished, was_running) = (copy.is_unfinished(), copy.is_running());
        let result = change(copy, settings, &others);
        if was_running && copy.has_broken_off(generation) {
            self.inbox.on_broken_off(short, &copy.id);
        }

        self.usage.cost += copy.cost();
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
        let partial = copy.extras.partial.as_deref().map(PartialUpdate::memory);
        let is_unfinished = copy.is_unfinished();
        if was_unfinished || is_unfinished {
            self.add_partial(short, partial, is_unfinished);
        }
        if !self.former.is_empty() {
            self.handle_return(short);
        }
        Some(result)
    }

    /// Records the memory of a partial update, or that there is none.
    #[inline]
    pub(crate) fn add_partial(
        &mut self,
        short: ShortId,
        memory: Option<usize>,
        is_unfinished: bool,
    ) {
        self.usage.add_partial(short, memory);
        match (self.unfinished.contains(&short), is_unfinished) {
            (false, true) => Arc::make_mut(&mut self.view.unfinished).insert(short),
            (true, false) => Arc::make_mut(&mut self.view.unfinished).remove(&short),
            _ => return,
        };
    }

    /// Adds an empty copy of another participant. Its short id must be free.
    pub(crate) fn insert(&mut self, short: ShortId, empty: Replica) {
        let changed_at = self.journal.note(short, 0, CopyState::UNKNOWN);
        let copy = Replica { changed_at, ..empty };
        self.usage.cost += copy.cost();
        self.member_changes += 1;
        self.view.others.get_or_insert(short, || Arc::new(copy));
    }

    /// Removes another participant, without a record in the journal.
    pub(crate) fn remove(&mut self, short: ShortId) {
        let Some(copy) = self.view.others.remove(short) else {
            return;
        };
        self.forget_former(short);
        self.inbox.forget(short);
        self.usage.subtract(copy.cost(), copy.extras.partial.as_deref());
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

    /// Returns whether an empty copy for the new participant `id` fits into `state_bytes`.
    pub(crate) fn has_space_for(&self, id: &[u8]) -> bool {
        let needed = self.usage.cost.memory + COPY_COST + id.len();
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
