//! Adds, changes and removes the copies of participants. Each change updates the usage, the sketch
//! and the journal.

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::feed::journal::{CopyState, ForgottenKind};
use crate::maps::change::{self, OwnChange};
use crate::maps::copy::{Replica, Settings};
use crate::maps::former::{SILENCE_MS, continues, forget_former, seems_alive};
use crate::maps::member_state::MemberState;
use crate::maps::status::Status;
use crate::state::State;
use crate::state::events::{Event, Events};
use crate::state::fragments::PartialUpdate;
use crate::state::usage::OtherUsage;
use crate::state::view::View;
use crate::wire::ages::Omitted;
use crate::wire::bounds::EVICTED;
use crate::wire::entry::{Body, Entry};
use crate::wire::reserved::{changes_message_key, stamp_of};
use crate::wire::short::ShortId;

/// The indexes and the counts of the copies in a [`View`].
#[derive(Debug, Default)]
pub(crate) struct Copies {
    /// The participants that left or were evicted, sorted by generation, without the host's own.
    departed: BTreeSet<(u64, ShortId)>,
    /// The value of `Host::member_change_count`.
    member_changes: u64,
    /// Likewise for this host's own card, status and generation.
    own_member_changes: u64,
    /// The generation of a received eviction of this host, until the host handles it.
    own_evicted: Option<u64>,
}

impl Copies {
    /// Calls `change` on the copy of another participant, and records the change in the journal.
    /// Returns `None` if there is no such copy.
    pub(crate) fn change<R>(
        &mut self,
        state: &mut State,
        short: ShortId,
        change: impl FnOnce(&mut Replica, Settings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        self.change_copy(state, short, true, change)
    }

    /// Like [`change`](Copies::change), but does not report anything to the change feed.
    fn change_quietly<R>(
        &mut self,
        state: &mut State,
        short: ShortId,
        change: impl FnOnce(&mut Replica, Settings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        self.change_copy(state, short, false, change)
    }

    /// Calls `change` on a copy, and updates the usage and all indexes. With `is_reported`, also
    /// records the copy's previous state in the journal.
    fn change_copy<R>(
        &mut self,
        state: &mut State,
        short: ShortId,
        is_reported: bool,
        change: impl FnOnce(&mut Replica, Settings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        let View { others: copies, config, hasher, full_sketch, former, .. } = &mut state.view;
        let settings = Settings { config, hasher };
        let copy = Arc::make_mut(copies.get_mut(short)?);
        if is_reported {
            let shown = former.get(&short).map_or(&*copy, |(_, former)| former);
            copy.changed_at = state.journal.note(short, copy.changed_at, CopyState::of(shown));
        }
        let others = state.usage.subtract(copy.cost(), copy.extras.partial.as_deref());
        let (numbers_before, status, generation) = (copy.numbers(), copy.status, copy.generation);
        let (was_unfinished, was) = (copy.is_unfinished(), copy.extras.member_state);
        let result = change(copy, settings, &others);
        if (copy.status, copy.generation, copy.extras.member_state) != (status, generation, was) {
            tell_of_change(&mut state.events, short, copy, (status, generation, was));
        }

        state.usage.cost += copy.cost();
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
            state.add_partial(short, partial, is_unfinished);
        }
        if !state.former.is_empty() {
            self.handle_return(state, short);
        }
        Some(result)
    }

    /// Adds an empty copy of another participant. Its short id must be free.
    pub(crate) fn insert(&mut self, state: &mut State, short: ShortId, empty: Replica) {
        let changed_at = state.journal.note(short, 0, CopyState::UNKNOWN);
        let copy = Replica { changed_at, ..empty };
        state.usage.cost += copy.cost();
        self.member_changes += 1;
        state.view.others.get_or_insert(short, || Arc::new(copy));
    }

    /// Removes another participant, without a record in the journal.
    pub(crate) fn remove(&mut self, state: &mut State, short: ShortId) {
        let Some(copy) = state.view.others.remove(short) else {
            return;
        };
        forget_former(state, short);
        state.events.add(Event::Removed { short, id: copy.id.clone() });
        state.usage.subtract(copy.cost(), copy.extras.partial.as_deref());
        state.add_partial(short, None, false);
        if let Some(full_sketch) = &mut state.view.full_sketch {
            Arc::make_mut(full_sketch).change(short, copy.numbers(), (0, 0));
        }
        self.departed.remove(&(copy.generation, short));
    }

    /// Keeps the checksums of the host's own map and of the copy of a peer up to date from now on.
    pub(crate) fn track_checksums(&mut self, state: &mut State, peer: ShortId) {
        let View { own, hasher, .. } = &mut state.view;
        own.log.track_checksum(hasher);
        if state.at(peer).is_some_and(|copy| copy.log.checksum().is_none()) {
            self.change_quietly(state, peer, |copy, settings, _| {
                copy.log.track_checksum(settings.hasher)
            });
        }
    }

    /// Discards the partly received update of a copy.
    pub(crate) fn drop_partial(&mut self, state: &mut State, short: ShortId) {
        self.change_quietly(state, short, |copy, _, _| {
            copy.extras.clear(|extras| extras.partial = None)
        });
    }

    /// Removes the entries that `keeps` refuses, which no reader of keys needs to hear of.
    fn retain(&mut self, state: &mut State, short: ShortId, keeps: impl Fn(&Entry<'_>) -> bool) {
        self.change_quietly(state, short, |copy, settings, _| {
            copy.log.retain(settings.hasher, keeps)
        });
    }

    /// Drops the slots of a copy up to a version.
    pub(crate) fn drop_messages(&mut self, state: &mut State, short: ShortId, up_to: u64) {
        let slots = || {
            state.at(short).into_iter().flat_map(|it| it.log.after(0)).filter(changes_message_key)
        };
        let dropped =
            slots().take_while(|it| it.version <= up_to).map(|it| (it.version, stamp_of(&it)));
        let last = dropped.reduce(|older, newer| if newer.1.is_some() { newer } else { older });
        let has_messages = slots().any(|it| it.version > up_to);
        if last.is_some() {
            self.retain(state, short, |it| it.version > up_to || !changes_message_key(it));
        }
        let sender = state.view.senders.entry(short);
        sender.has_messages = has_messages;
        if let Some((version, Some(stamp))) = last
            && sender.omitted.is_none_or(|omitted| omitted.version < version)
        {
            sender.omitted = Some(Omitted { origin: sender.origin, stamp, version });
        }
    }

    /// Makes room for keys: drops about the older half of each copy's slots. Returns `false` if
    /// there are none.
    #[cold]
    pub(crate) fn shed(&mut self, state: &mut State) -> bool {
        let senders = state.senders.others.iter().filter(|(_, sender)| sender.has_messages);
        let senders = Vec::from_iter(senders.map(|(short, _)| *short));
        for &short in &senders {
            let entries = state.at(short).into_iter().flat_map(|copy| copy.log.after(0));
            let versions = Vec::from_iter(entries.filter(changes_message_key).map(|it| it.version));
            self.drop_messages(state, short, versions.get(versions.len() / 2).map_or(0, |it| *it));
        }
        !senders.is_empty()
    }

    /// Sets the member state of another participant that is present.
    pub(crate) fn mark(&mut self, state: &mut State, id: &[u8], new: MemberState) {
        let copy = state.copy(id).filter(|copy| copy.status == Status::Present);
        if copy.is_some_and(|copy| copy.extras.member_state != new) && *id != *state.id() {
            self.change(state, state.short(id), |copy, _, _| {
                copy.extras.change(|extras| extras.member_state = new);
            });
        }
    }

    /// Records that the copy of another participant has a new card.
    pub(crate) const fn note_card(&mut self) {
        self.member_changes += 1;
    }

    /// The number of changes that concern a failure detector: of other participants, and of this.
    pub(crate) const fn member_changes(&self) -> (u64, u64) {
        (self.member_changes, self.own_member_changes)
    }

    /// The number of participants that are present, the host's own included.
    pub(crate) fn present(&self, state: &State) -> usize {
        state.count() - self.departed.len()
    }
}

// The copy of the host's own participant.
impl Copies {
    /// Applies a change of the host's own participant.
    pub(crate) fn apply_own(&mut self, state: &mut State, change: &OwnChange<'_>) {
        if let OwnChange::Entry(entry) = change {
            return self.append(state, entry);
        }
        if let OwnChange::Rename { id, .. } = change {
            self.prepare_rename(state, id);
        }
        self.own_member_changes += u64::from(!matches!(change, OwnChange::Deadline { .. }));
        let View { own, expiry, hasher, .. } = &mut state.view;
        change.apply_to_expiry(expiry, own, hasher);
        state.change_own(|own, settings| change.apply(own, settings));
    }

    /// Appends an entry to the host's own map.
    #[inline(always)]
    pub(crate) fn append(&mut self, state: &mut State, entry: &Entry<'_>) {
        let View { own, expiry, hasher, .. } = &mut state.view;
        change::cancel_deadlines(expiry, own, entry, hasher);
        state.change_own(|own, settings| change::append(own, entry, settings));
        if let Body::Evict { participant, generation } = entry.body {
            self.evict(state, participant, generation);
        } else if let Body::Card(_) = entry.body {
            self.own_member_changes += 1;
        }
    }

    /// Prepares for renaming the host to `id`: removes the copy of the id's previous owner, and
    /// invalidates all cursors.
    fn prepare_rename(&mut self, state: &mut State, id: &[u8]) {
        let short = state.short(id);
        self.remove(state, short);
        state.view.own_short = short;
        self.own_evicted = None;
        state.journal.restart();
    }

    /// Returns the generation in which a peer has evicted this host, if one has since the last
    /// call.
    pub(super) const fn take_own_eviction(&mut self) -> Option<u64> {
        self.own_evicted.take()
    }
}

// Departures.
impl Copies {
    /// Evicts another participant in `generation`, unless its copy here is newer. Returns whether
    /// that changed anything.
    fn evict(&mut self, state: &mut State, id: &[u8], generation: u64) -> bool {
        let short = state.short(id);
        if short == state.own_short() {
            if *state.own().id == *id {
                self.own_evicted = self.own_evicted.max(Some(generation));
            }
            return false;
        }
        let copy = state.held(short);
        let is_newer =
            copy.is_none_or(|copy| copy.head().id == id && copy.reached() < (generation, EVICTED));
        if !is_newer || (copy.is_none() && !self.would_remember(state, generation, short)) {
            return false;
        }
        if copy.is_none() {
            self.insert(state, short, Replica::new(id, generation));
        }
        self.change(state, short, |copy, settings, _| {
            if copy.generation < generation {
                copy.restart(generation);
            }
            copy.depart(Status::Evicted, settings.hasher);
            copy.max_version = 0;
        });
        forget_former(state, short);
        self.forget_departed(state);
        true
    }

    /// Returns the generation in which to record a departure: `generation`, or a higher one if the
    /// list of departed participants is full and would drop it immediately.
    pub(crate) fn remembered_generation(
        &self,
        state: &State,
        generation: u64,
        short: ShortId,
    ) -> u64 {
        if self.would_remember(state, generation, short) {
            return generation;
        }
        self.departed.last().map_or(generation, |(last, _)| generation.max(last + 1))
    }

    /// Returns whether a departure in `generation` would be kept in the list of departed
    /// participants. A full list drops the lowest generations, so all hosts forget the same
    /// participants.
    pub(crate) fn would_remember(&self, state: &State, generation: u64, short: ShortId) -> bool {
        let is_full = self.departed.len() as u64 >= state.config.limits.departed;
        let first = self.departed.first();
        !is_full || first.is_some_and(|first| *first < (generation, short))
    }

    /// Forgets departed participants until there are no more than the limit allows.
    pub(crate) fn forget_departed(&mut self, state: &mut State) {
        while self.departed.len() as u64 > state.config.limits.departed
            && let Some((_, short)) = self.departed.pop_first()
        {
            self.forget_participant(state, short);
            state.view.forgotten += 1;
        }
    }

    /// Forgets the participants whose generations are too far ahead of the host's clock. They may
    /// have been accepted before the clock was set or corrected.
    pub(crate) fn forget_future_generations(&mut self, state: &mut State) {
        let is_ahead = |copy: &Replica| state.is_too_far_ahead(copy.generation);
        let ahead = state.others().filter(|(_, copy)| is_ahead(copy)).map(|(short, _)| short);
        for short in ahead.collect::<Vec<_>>() {
            self.forget_participant(state, short);
        }
    }

    /// Removes another participant, and reports its removal in the change feed.
    pub(crate) fn forget_participant(&mut self, state: &mut State, short: ShortId) {
        if let Some(copy) = state.at(short) {
            let (id, generation, status) = (copy.id.clone(), copy.generation, copy.status);
            state.journal.note_forgotten(&id, generation, ForgottenKind::Participant(status));
        }
        self.remove(state, short);
    }
}

// The grace period of an eviction.
impl Copies {
    /// Applies an eviction received from another host. If the participant seems to be alive,
    /// readers see the eviction only after a minute.
    pub(crate) fn follow_eviction(&mut self, state: &mut State, id: &[u8], generation: u64) {
        let short = state.short(id);
        let now_ms = state.now_ms();
        let shown = now_ms.and(state.at(short)).map(|copy| state.shown(copy));
        let shown = shown.filter(|copy| copy.status == Status::Present && copy.max_version > 0);
        let shown = shown.filter(|copy| seems_alive(state, short, copy)).cloned();
        if self.evict(state, id, generation)
            && let Some((mut copy, now)) = shown.zip(now_ms)
            && state.at(short).is_some()
        {
            copy.extras.clear(|extras| extras.partial = None);
            state.usage.cost += copy.cost();
            let until = now.saturating_add(SILENCE_MS);
            Arc::make_mut(&mut state.view.former).insert(short, (until, copy));
        }
    }

    /// Ends all grace periods that have expired, so that readers see the evictions.
    pub(crate) fn show_evictions(&mut self, state: &mut State, now_ms: u64) {
        let former = state.former.iter();
        let due = former.filter(|(_, (until, _))| *until <= now_ms).map(|(short, _)| *short);
        for short in due.collect::<Vec<_>>() {
            self.show_eviction(state, short);
        }
    }

    /// Ends a participant's grace period, if any, so that readers see its eviction.
    pub(crate) fn show_eviction(&mut self, state: &mut State, short: ShortId) {
        if state.former.contains_key(&short) {
            // An empty change adds a journal record, so that the change feed reports the eviction.
            self.change(state, short, |_, _, _| {});
            forget_former(state, short);
        }
    }

    /// Ends the grace period if the evicted participant has returned and its new copy is complete.
    /// Readers then see the new copy.
    fn handle_return(&mut self, state: &mut State, short: ShortId) {
        let is_back =
            |copy: &Replica| copy.status != Status::Evicted && copy.max_version >= copy.horizon;
        if !state.at(short).is_some_and(is_back) {
            return;
        }
        if let Some(former) = forget_former(state, short)
            && state.at(short).is_some_and(|copy| continues(copy, &former, &state.hasher))
        {
            self.change(state, short, |copy, _, _| {
                copy.extras
                    .change(|extras| extras.first_generation = Some(former.first_generation()));
                // Readers that had not reached the end of the former copy get the whole map again.
                copy.forget_deletes(former.max_version);
            });
        }
    }
}

/// Adds the events for a copy that had this status, generation and member state.
#[cold]
fn tell_of_change(
    events: &mut Events,
    short: ShortId,
    copy: &Replica,
    (status, generation, was): (Status, u64, MemberState),
) {
    let is_gone = copy.generation != generation || copy.status == Status::Evicted;
    let could_run = status == Status::Present && was != MemberState::Stopped;
    if could_run && (is_gone || copy.extras.member_state == MemberState::Failed) {
        events.add(Event::BrokenOff { short, id: copy.id.clone(), was });
    } else if was == MemberState::Failed {
        events.add(Event::Returned);
    }
    if is_gone {
        events.add(Event::Removed { short, id: copy.id.clone() });
    }
}
