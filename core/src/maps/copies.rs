//! The copies of all participants' maps. [`Copies`] reads them, and [`CopiesMut`] changes them.
//!
//! A live participant that is evicted soon returns in a new generation. So a host with a recent
//! sign of life from it keeps the *former copy* for a *grace period* of a minute, and shows that
//! copy to readers. The former copy is never sent to peers. If the participant returns with the
//! same map, the change feed reports nothing.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Deref;

use crate::config::millis;
use crate::ground::env::Env;
use crate::ground::events::Events;
use crate::ground::journal::{CopyState, ForgottenKind, Journal};
use crate::ground::membership::{MemberState, Status};
use crate::ground::usage::OtherUsage;
use crate::ground::{Ground, ShortIds};
use crate::maps::change::{self, OwnChange};
use crate::maps::copy::{CopySettings, Replica};
use crate::maps::event::Event;
use crate::maps::evidence::{Evidence, SILENCE_MS};
use crate::maps::expiry::{Deadlines, Expiry};
use crate::maps::log::index::KeyHasher;
use crate::maps::log::subject::Update;
use crate::maps::participant::Participant;
use crate::maps::senders::{MessageSender, Senders};
use crate::maps::table::Table;
use crate::wire::ages::OmittedMessages;
use crate::wire::bounds::EVICTED;
use crate::wire::deadlines::Deadline;
use crate::wire::entry::{Body, Entry};
use crate::wire::reserved::{changes_message_key, stamp_of};
use crate::wire::short::ShortId;

/// The copies that a host holds, with its own. A clone is cheap, and is a snapshot.
#[derive(Clone)]
pub(crate) struct Copies {
    pub(crate) hasher: KeyHasher,
    /// The host's own copy. It is not in the table, because most calls read or write it.
    own: Replica,
    own_short: ShortId,
    /// The deadlines of the host's own values.
    pub(crate) expiry: Arc<Expiry>,
    others: Table,
    /// No value of another participant expires before this time.
    next_deadline: u64,
    /// The former copies of recently evicted participants, each with the end of its grace period.
    former: Arc<BTreeMap<ShortId, (u64, Replica)>>,
    /// The other participants that left or were evicted, sorted by generation.
    departed: Arc<BTreeSet<(u64, ShortId)>>,
    /// The number of departed participants that the host has forgotten.
    forgotten: u64,
    /// The value of `Host::member_change_count`.
    member_changes: u64,
    /// The number of changes of this host's own card (published metadata), status and generation.
    own_member_changes: u64,
    /// The generation of a received eviction of this host, until the host handles it.
    own_evicted: Option<u64>,
    pub(crate) senders: Senders,
}

impl Copies {
    pub(crate) fn new(own: Replica, hash_seed: u64, env: &Env, journal: &mut Journal) -> Self {
        let own_short = env.short(&own.id);
        let changed_at = journal.note(own_short, 0, CopyState::UNKNOWN);
        Copies {
            hasher: KeyHasher::with_seed(hash_seed),
            own: Replica { changed_at, ..own },
            own_short,
            expiry: Arc::default(),
            others: Table::default(),
            next_deadline: u64::MAX,
            former: Arc::default(),
            departed: Arc::default(),
            forgotten: 0,
            member_changes: 0,
            own_member_changes: 0,
            own_evicted: None,
            senders: Senders::default(),
        }
    }

    /// Computes the host's own short id again, because the cluster in `env` has changed.
    pub(crate) fn adopt_cluster(&mut self, env: &Env) {
        self.own_short = env.short(&self.own.id);
    }

    pub(crate) const fn own(&self) -> &Replica {
        &self.own
    }

    /// Returns a snapshot of the host's own copy that has its deadlines, as other copies do.
    pub(crate) fn own_with_deadlines(&self) -> Replica {
        let mut own = self.own.clone();
        own.extras.change(|it| it.expiry.get_or_insert_default().deadlines = self.expiry.clone());
        own
    }

    pub(crate) const fn own_short(&self) -> ShortId {
        self.own_short
    }

    /// Returns the copy of the participant with the given id.
    pub(crate) fn get(&self, env: &Env, id: &[u8]) -> Option<&Replica> {
        if *id == *self.own.id {
            return Some(&self.own);
        }
        self.at(env.short(id)).filter(|copy| *copy.id == *id)
    }

    /// Returns the copy of another participant.
    pub(crate) fn other(&self, short: ShortId) -> Option<&Arc<Replica>> {
        self.others.get(short)
    }

    /// Returns the copy of the participant with the given short id.
    pub(crate) fn at(&self, short: ShortId) -> Option<&Replica> {
        if short == self.own_short {
            return Some(&self.own);
        }
        self.others.get(short).map(Arc::as_ref)
    }

    /// Returns the short id of the participant at position `nth` in short id order, including the
    /// host's own.
    pub(crate) fn nth(&self, nth: usize) -> Option<ShortId> {
        let own = self.others.rank(self.own_short);
        if nth == own {
            Some(self.own_short)
        } else {
            self.others.nth(nth - usize::from(nth > own))
        }
    }

    /// Returns the copies of participants with short ids from `first` to `last`, both included. If
    /// `first` is above `last`, there are none.
    pub(crate) fn between(
        &self,
        first: ShortId,
        last: ShortId,
    ) -> impl Iterator<Item = (ShortId, &Replica)> {
        let own = self.own_short;
        let has_own = first <= own && own <= last;
        let below = self.others.range(first, last.min(own));
        let above = self.others.range(first.max(own), last);
        below.chain(has_own.then_some((own, &self.own))).chain(above)
    }

    /// The copies of all participants, including the host's own, sorted by short id.
    pub(crate) fn all(&self) -> impl Iterator<Item = (ShortId, &Replica)> {
        self.between(0, ShortId::MAX)
    }

    /// The copies of all other participants, sorted by short id.
    pub(crate) fn others(&self) -> impl Iterator<Item = (ShortId, &Replica)> {
        self.others.range(0, ShortId::MAX)
    }

    /// Returns the record of a participant whose program has broadcast or sent messages.
    #[inline]
    pub(crate) fn message_sender(&self, short: ShortId) -> Option<&MessageSender> {
        let Senders { own, others, .. } = &self.senders;
        if short == self.own_short { own.as_ref() } else { others.get(&short) }
    }

    /// The number of participants, with the host's own and the departed ones.
    pub(crate) const fn count(&self) -> usize {
        self.others.len() + 1
    }

    /// The number of participants that are present, with the host's own.
    pub(crate) fn present(&self) -> usize {
        self.count() - self.departed.len()
    }

    pub(crate) const fn forgotten(&self) -> u64 {
        self.forgotten
    }

    /// Counts the changes that concern a failure detector: (of other participants, of this host).
    pub(crate) const fn member_changes(&self) -> (u64, u64) {
        (self.member_changes, self.own_member_changes)
    }

    /// Returns the copy that readers see: the former copy during the grace period of an eviction,
    /// and otherwise `copy` itself.
    pub(crate) fn shown<'a>(&'a self, env: &Env, copy: &'a Replica) -> &'a Replica {
        if self.former.is_empty() {
            return copy;
        }
        self.former.get(&env.short(&copy.id)).map_or(copy, |(_, former)| former)
    }

    /// Returns the handle through which a program reads one of the copies.
    pub(crate) fn participant<'a>(&'a self, env: &'a Env, copy: &'a Replica) -> Participant<'a> {
        let is_own = core::ptr::eq(copy, &self.own);
        let copy = self.shown(env, copy);
        let deadlines = match &copy.extras.expiry {
            Some(expiry) => Some(Deadlines { expiry: &expiry.deadlines, env }),
            None if is_own => self.deadlines(env),
            None => None,
        };
        Participant { copy, hasher: &self.hasher, now_ms: env.now_ms(), is_own, deadlines }
    }

    /// The deadlines that readers of the host's own values must check. `None` if there are none,
    /// or if only ticks advance the time.
    pub(crate) fn deadlines<'a>(&'a self, env: &'a Env) -> Option<Deadlines<'a>> {
        // Without a clock, the deadlines are still durations.
        if self.expiry.is_empty() || env.clock.is_none() || env.time_source().is_none() {
            return None;
        }
        Some(Deadlines { expiry: &self.expiry, env })
    }
}

impl ShortIds for Copies {
    fn contains(&self, short: ShortId) -> bool {
        self.at(short).is_some()
    }
}

/// Changes the [`Copies`]. Each change also updates the memory usage, the sketch (the summary of
/// versions for peers) and the journal (the record of changes for the change feed).
pub(crate) struct CopiesMut<'a> {
    copies: &'a mut Copies,
    pub(super) events: &'a mut Events<Event>,
    pub(super) ground: Ground<'a>,
}

impl Deref for CopiesMut<'_> {
    type Target = Copies;

    fn deref(&self) -> &Copies {
        self.copies
    }
}

impl<'a> CopiesMut<'a> {
    pub(crate) const fn new(
        copies: &'a mut Copies,
        events: &'a mut Events<Event>,
        ground: Ground<'a>,
    ) -> Self {
        CopiesMut { copies, events, ground }
    }

    pub(crate) const fn env(&self) -> &'a Env {
        self.ground.env
    }

    pub(super) fn settings(&self) -> CopySettings<'_> {
        CopySettings { config: &self.env().config, hasher: &self.hasher }
    }

    /// Calls `change` on the copy of another participant, and records the change in the journal.
    /// Returns `None` if there is no such copy.
    pub(crate) fn change<R>(
        &mut self,
        short: ShortId,
        change: impl FnOnce(&mut Replica, CopySettings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        self.change_copy(short, true, change)
    }

    /// Like [`change`](Self::change), but does not report anything to the change feed.
    fn change_quietly(&mut self, short: ShortId, change: impl FnOnce(&mut Replica, &KeyHasher)) {
        self.change_copy(short, false, |copy, settings, _| change(copy, settings.hasher));
    }

    /// Calls `change` on a copy, and updates the usage and all indexes. With `is_reported`, also
    /// records the copy's previous state in the journal.
    fn change_copy<R>(
        &mut self,
        short: ShortId,
        is_reported: bool,
        change: impl FnOnce(&mut Replica, CopySettings<'_>, &OtherUsage) -> R,
    ) -> Option<R> {
        let CopiesMut { copies, events, ground } = self;
        let copy = copies.others.get_mut(short)?;
        if is_reported {
            let shown = copies.former.get(&short).map_or(&*copy, |(_, former)| former);
            copy.changed_at = ground.journal.note(short, copy.changed_at, shown.journal_state());
        }
        let others = ground.usage.subtract(copy.cost(), copy.extras.partial.as_deref());
        let before = Membership::of(copy);
        let numbers_before = copy.numbers();
        let was_unfinished = copy.is_unfinished();

        let settings = CopySettings { config: &ground.env.config, hasher: &copies.hasher };
        let result = change(copy, settings, &others);

        if Membership::of(copy) != before {
            tell_of_change(events, short, copy, before);
        }
        ground.usage.cost += copy.cost();
        ground.update_sketch(short, numbers_before, copy.numbers());
        if is_reported && copy.extras.member_state != MemberState::Alive {
            copies.member_changes += 1;
        }
        if copy.status != before.status || copy.generation != before.generation {
            copies.member_changes += 1;
            if before.status != Status::Present {
                Arc::make_mut(&mut copies.departed).remove(&(before.generation, short));
            }
            if copy.status != Status::Present {
                Arc::make_mut(&mut copies.departed).insert((copy.generation, short));
            }
        }
        if was_unfinished || copy.is_unfinished() {
            ground.add_partial(short, copy.extras.partial.as_deref(), copy.is_unfinished());
        }
        if !copies.former.is_empty() {
            self.handle_return(short);
        }
        Some(result)
    }

    /// Adds an empty copy of another participant. Its short id must be free.
    pub(crate) fn insert(&mut self, short: ShortId, empty: Replica) {
        let changed_at = self.ground.journal.note(short, 0, CopyState::UNKNOWN);
        let copy = Replica { changed_at, ..empty };
        self.ground.usage.cost += copy.cost();
        self.copies.member_changes += 1;
        self.copies.others.insert(short, copy);
    }

    /// Removes another participant, without a record in the journal.
    pub(crate) fn remove(&mut self, short: ShortId) {
        let Some(copy) = self.copies.others.remove(short) else {
            return;
        };
        self.forget_former(short);
        self.events.add(Event::Removed { short, id: copy.id.clone() });
        self.ground.usage.subtract(copy.cost(), copy.extras.partial.as_deref());
        self.ground.add_partial(short, None, false);
        self.ground.update_sketch(short, copy.numbers(), (0, 0));
        if copy.status != Status::Present {
            Arc::make_mut(&mut self.copies.departed).remove(&(copy.generation, short));
        }
    }

    /// Keeps the checksums of the host's own map and of the copy of a peer up to date from now on.
    pub(crate) fn track_checksums(&mut self, peer: ShortId) {
        self.copies.own.log.track_checksum(&self.copies.hasher);
        if self.at(peer).is_some_and(|copy| copy.log.checksum().is_none()) {
            self.change_quietly(peer, |copy, hasher| copy.log.track_checksum(hasher));
        }
    }

    /// Discards the partly received update of a copy.
    pub(crate) fn drop_partial(&mut self, short: ShortId) {
        self.change_quietly(short, |copy, _| copy.extras.clear(|extras| extras.partial = None));
    }
}

// The entries that carry programs' messages. A host may drop them to make room for keys.
impl CopiesMut<'_> {
    /// Records that the copy of another participant has an entry with a program's message.
    pub(super) fn note_message(&mut self, short: ShortId) {
        if !self.message_sender(short).is_some_and(|sender| sender.has_messages) {
            self.copies.senders.entry(short).has_messages = true;
        }
    }

    fn message_entries(&self, short: ShortId) -> impl Iterator<Item = Entry<'_>> {
        self.at(short).into_iter().flat_map(|copy| copy.log.after(0)).filter(changes_message_key)
    }

    /// Drops the program's messages from a copy, up to a version. Records the last dropped one, so
    /// that the host can tell its peers that messages are missing.
    pub(crate) fn drop_messages(&mut self, short: ShortId, up_to: u64) {
        let mut has_older = false;
        let mut has_newer = false;
        let mut last_dropped = None;
        for entry in self.message_entries(short) {
            if entry.version > up_to {
                has_newer = true;
                break;
            }
            has_older = true;
            if let Some(stamp) = stamp_of(&entry) {
                last_dropped = Some((entry.version, stamp));
            }
        }
        if has_older {
            self.change_quietly(short, |copy, hasher| {
                copy.log.retain(hasher, |it| it.version > up_to || !changes_message_key(it));
            });
        }
        let sender = self.copies.senders.entry(short);
        sender.has_messages = has_newer;
        if let Some((version, stamp)) = last_dropped
            && sender.omitted.is_none_or(|omitted| omitted.version < version)
        {
            sender.omitted = Some(OmittedMessages { origin: sender.origin, stamp, version });
        }
    }

    /// Drops about the older half of each copy's messages. Returns `false` if there are none.
    #[cold]
    pub(crate) fn shed(&mut self) -> bool {
        let senders = self.senders.others.iter().filter(|(_, sender)| sender.has_messages);
        let senders = Vec::from_iter(senders.map(|(short, _)| *short));
        for &short in &senders {
            let versions = Vec::from_iter(self.message_entries(short).map(|entry| entry.version));
            self.drop_messages(short, versions.get(versions.len() / 2).copied().unwrap_or(0));
        }
        !senders.is_empty()
    }
}

// The values of other participants that have a TTL.
impl CopiesMut<'_> {
    /// Sets the deadlines of values in the copy `short`. The `lines` count from the time `now_ms`.
    pub(crate) fn add_deadlines(&mut self, short: ShortId, lines: &[Deadline], now_ms: u64) {
        let mut next = self.next_deadline;
        self.change_quietly(short, |Replica { log, extras, .. }, hasher| {
            extras.change(|extras| {
                let expiry = extras.expiry.get_or_insert_default();
                for line in lines {
                    expiry.add(line.version, now_ms.saturating_add(line.left_ms), log, hasher);
                }
                next = next.min(expiry.next_deadline().unwrap_or(u64::MAX));
            });
        });
        self.copies.next_deadline = next;
    }

    /// Reports in the change feed the values that have expired.
    #[inline]
    pub(crate) fn report_expired(&mut self) {
        if self.next_deadline < u64::MAX
            && let Some(clock) = self.env().current_clock()
            && self.next_deadline <= clock.now_ms
        {
            self.report_expired_at(clock.now_ms);
        }
    }

    fn report_expired_at(&mut self, now_ms: u64) {
        let is_due = |copy: &Replica| copy.next_deadline().is_some_and(|at| at <= now_ms);
        let due = self.others().filter(|(_, copy)| is_due(copy));
        for short in Vec::from_iter(due.map(|(short, _)| short)) {
            self.change(short, |copy, _, _| copy.report_expired(now_ms, copy.changed_at));
        }
        let former = self.former.iter().filter(|(_, (_, copy))| is_due(copy));
        for short in Vec::from_iter(former.map(|(short, _)| *short)) {
            if let Some(position) = self.change(short, |copy, _, _| copy.changed_at)
                && let Some((_, former)) = Arc::make_mut(&mut self.copies.former).get_mut(&short)
            {
                self.ground.usage.cost -= former.cost();
                former.report_expired(now_ms, position);
                self.ground.usage.cost += former.cost();
            }
        }
        let former = self.former.values().map(|(_, former)| former);
        let all = self.others().map(|(_, copy)| copy).chain(former);
        let first = all.filter_map(Replica::next_deadline).min();
        self.copies.next_deadline = first.unwrap_or(u64::MAX);
    }
}

// Member states and signs of life.
impl CopiesMut<'_> {
    /// Sets the member state of another participant that is present.
    pub(crate) fn mark(&mut self, id: &[u8], new: MemberState) {
        if let Some(copy) = self.get(self.env(), id)
            && copy.status == Status::Present
            && copy.extras.member_state != new
            && *id != *self.own.id
        {
            self.change(self.env().short(id), |copy, _, _| {
                copy.extras.change(|extras| extras.member_state = new);
            });
        }
    }

    /// Records that the copy of another participant has a new card (its published metadata).
    pub(super) const fn note_card(&mut self) {
        self.copies.member_changes += 1;
    }

    /// Records that another participant was alive `age_ms` ago. `generation` is the low 16 bits of
    /// its generation. `version` is the version that it had reached then, if that is known.
    pub(crate) fn note_alive(
        &mut self,
        short: ShortId,
        generation: u16,
        age_ms: u64,
        version: Option<u64>,
    ) {
        if let Some(copy) = self.other(short)
            && copy.generation as u16 == generation
            && let Some(now) = self.env().now_ms()
            && let Some(evidence) = copy.evidence_with(now, age_ms, version)
            // Skip unchanged evidence, because any write clones a copy that a snapshot shares.
            && copy.extras.evidence != Some(evidence)
        {
            self.set_evidence(short, evidence);
        }
    }

    /// Sets the evidence that a participant is alive. This does not appear in the change feed.
    pub(super) fn set_evidence(&mut self, short: ShortId, evidence: Evidence) {
        if let Some(copy) = self.copies.others.get_mut(short) {
            copy.extras.change(|extras| extras.evidence = Some(evidence));
        }
    }

    /// Makes the silence of a participant count from now on, without a claim that it was heard.
    pub(crate) fn excuse_silence(&mut self, short: ShortId) {
        let evidence = self.other(short).and_then(|copy| copy.extras.evidence);
        if let (Some(mut evidence), Some(now)) = (evidence, self.env().now_ms()) {
            evidence.since = now;
            self.set_evidence(short, evidence);
        }
    }
}

// The copy of the host's own participant.
impl CopiesMut<'_> {
    /// Records in the journal that the host's own copy is about to change.
    #[inline]
    fn note_own_change(&mut self) {
        let Copies { own, own_short, .. } = self.copies;
        own.changed_at = self.ground.journal.note(*own_short, own.changed_at, own.journal_state());
    }

    /// Calls `change` on the host's own copy, and records the change in the journal.
    pub(crate) fn change_own(&mut self, change: impl FnOnce(&mut Replica, CopySettings<'_>)) {
        self.note_own_change();
        let Copies { own, hasher, .. } = self.copies;
        change(own, CopySettings { config: &self.ground.env.config, hasher });
    }

    /// Applies a change of the host's own participant.
    pub(crate) fn apply_own(&mut self, change: &OwnChange<'_>) {
        if let OwnChange::Entry(entry) = change {
            return self.append(entry);
        }
        if let OwnChange::Rename { id, .. } = change {
            self.prepare_rename(id);
        }
        if !matches!(change, OwnChange::Deadline { .. }) {
            self.copies.own_member_changes += 1;
        }
        self.note_own_change();
        let Copies { own, expiry, hasher, .. } = self.copies;
        change.apply(own, expiry, CopySettings { config: &self.ground.env.config, hasher });
    }

    /// Appends an entry to the host's own map.
    #[inline(always)]
    pub(super) fn append(&mut self, entry: &Entry<'_>) {
        self.note_own_change();
        let Copies { own, expiry, hasher, .. } = self.copies;
        change::append(
            own,
            expiry,
            entry,
            CopySettings { config: &self.ground.env.config, hasher },
        );
        if let Body::Evict { participant, generation } = entry.body {
            self.evict(participant, generation);
        } else if let Body::Card(_) = entry.body {
            self.copies.own_member_changes += 1;
        }
    }

    /// Removes the deadline of the host's own value with this version.
    pub(super) fn cancel_deadline(&mut self, version: u64) {
        Arc::make_mut(&mut self.copies.expiry).cancel(version);
    }

    /// Prepares for renaming the host to `id`: removes the copy of the id's previous owner, and
    /// invalidates all cursors.
    fn prepare_rename(&mut self, id: &[u8]) {
        let short = self.env().short(id);
        self.remove(short);
        self.copies.own_short = short;
        self.copies.own_evicted = None;
        self.ground.journal.restart();
    }

    /// Reports in the change feed that another process has written under the host's id.
    pub(super) fn note_conflict(&mut self) {
        self.note_own_change();
        self.ground.journal.note_conflict(self.copies.own.changed_at);
    }

    /// Returns the generation in which a peer has evicted this host, if one has since the last
    /// call.
    pub(super) const fn take_own_eviction(&mut self) -> Option<u64> {
        self.copies.own_evicted.take()
    }
}

// Departures.
impl CopiesMut<'_> {
    /// Evicts another participant in `generation`, unless its copy here is newer. Returns whether
    /// that changed anything.
    fn evict(&mut self, id: &[u8], generation: u64) -> bool {
        let short = self.env().short(id);
        if short == self.own_short {
            if *self.own.id == *id {
                self.copies.own_evicted = self.own_evicted.max(Some(generation));
            }
            return false;
        }
        match self.at(short) {
            Some(copy) if *copy.id == *id && copy.reached() < (generation, EVICTED) => {}
            Some(_) => return false,
            None if self.ground.other_kind.contains(short) => return false,
            None if !self.would_remember(generation, short) => return false,
            None => self.insert(short, Replica::new(id, generation)),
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
        let is_full = self.departed.len() as u64 >= self.env().config.limits.departed;
        let first = self.departed.first();
        !is_full || first.is_some_and(|first| *first < (generation, short))
    }

    /// Forgets departed participants until there are no more than the limit allows.
    pub(crate) fn forget_departed(&mut self) {
        while self.departed.len() as u64 > self.env().config.limits.departed
            && let Some((_, short)) = Arc::make_mut(&mut self.copies.departed).pop_first()
        {
            self.forget_participant(short);
            self.copies.forgotten += 1;
        }
    }

    /// Forgets the participants whose generations are too far ahead of the host's clock. They may
    /// have been accepted before the clock was set or corrected.
    pub(crate) fn forget_future_generations(&mut self) {
        let is_ahead = |copy: &Replica| self.env().is_too_far_ahead(copy.generation);
        let ahead = self.others().filter(|(_, copy)| is_ahead(copy)).map(|(short, _)| short);
        for short in ahead.collect::<Vec<_>>() {
            self.forget_participant(short);
        }
    }

    /// Removes another participant, and reports its removal in the change feed.
    pub(crate) fn forget_participant(&mut self, short: ShortId) {
        if let Some(copy) = self.copies.at(short) {
            let kind = ForgottenKind::Participant(copy.status);
            self.ground.journal.note_forgotten(&copy.id, copy.generation, kind);
        }
        self.remove(short);
    }
}

// The grace period of an eviction.
impl CopiesMut<'_> {
    /// Applies an eviction received from another host. If the participant seems to be alive,
    /// readers see the eviction only after a minute.
    pub(crate) fn follow_eviction(&mut self, id: &[u8], generation: u64) {
        let short = self.env().short(id);
        let former = self.shown_if_alive(short).cloned();
        if self.evict(id, generation)
            && let Some(mut former) = former
            && let Some(now) = self.env().now_ms()
            && self.at(short).is_some()
        {
            former.extras.clear(|extras| extras.partial = None);
            self.ground.usage.cost += former.cost();
            let until = now.saturating_add(SILENCE_MS);
            Arc::make_mut(&mut self.copies.former).insert(short, (until, former));
        }
    }

    /// Returns the copy that readers see, if its participant is probably alive: its last sign of
    /// life is more recent than half of `evict_after`, or 30 seconds without that option.
    fn shown_if_alive(&self, short: ShortId) -> Option<&Replica> {
        let now = self.env().now_ms()?;
        // Signs of life are not recorded for an evicted participant. So if it is evicted again
        // during its grace period, assume that it is still alive.
        if let Some((_, former)) = self.former.get(&short) {
            return Some(former);
        }
        let copy = self.at(short)?;
        let age = now.saturating_sub(copy.extras.evidence?.heard_at?);
        let max_age = self.env().config.evict_after.map_or(SILENCE_MS, millis) / 2;
        (copy.is_running() && copy.max_version > 0 && age < max_age).then_some(copy)
    }

    /// Removes the former copy of a participant, if there is one.
    fn forget_former(&mut self, short: ShortId) -> Option<Replica> {
        self.former.get(&short)?;
        let (_, former) = Arc::make_mut(&mut self.copies.former).remove(&short)?;
        self.ground.usage.cost -= former.cost();
        Some(former)
    }

    /// Ends all grace periods that have expired, so that readers see the evictions.
    pub(crate) fn show_evictions(&mut self, now_ms: u64) {
        let former = self.former.iter();
        let due = former.filter(|(_, (until, _))| *until <= now_ms).map(|(short, _)| *short);
        for short in due.collect::<Vec<_>>() {
            self.show_eviction(short);
        }
    }

    /// Ends a participant's grace period, if any, so that readers see its eviction.
    pub(crate) fn show_eviction(&mut self, short: ShortId) {
        if self.former.contains_key(&short) {
            // An empty change adds a journal record, so that the change feed reports the eviction.
            self.change(short, |_, _, _| {});
            self.forget_former(short);
        }
    }

    /// Ends the grace period if the evicted participant has returned and its new copy is complete.
    /// Readers then see the new copy.
    fn handle_return(&mut self, short: ShortId) {
        let is_back =
            |copy: &Replica| copy.status != Status::Evicted && copy.max_version >= copy.horizon;
        if !self.at(short).is_some_and(is_back) {
            return;
        }
        if let Some(former) = self.forget_former(short)
            && self.at(short).is_some_and(|copy| continues(copy, &former, &self.hasher))
        {
            self.change(short, |copy, _, _| {
                copy.extras
                    .change(|extras| extras.first_generation = Some(former.first_generation()));
                // The new copy lacks the tombstones of the former one. So a reader that had not
                // reached the end of the former copy must get the whole map again.
                copy.forget_deletes(former.max_version);
            });
        }
    }
}

/// Returns whether a copy differs from the former one only by later changes.
fn continues(copy: &Replica, former: &Replica, hasher: &KeyHasher) -> bool {
    let last = former.max_version;
    let has = |copy: &Replica, update: &Update<'_>| {
        let held = copy.log.get(update.key, hasher);
        held.is_some_and(|held| held == *update || held.version > last)
    };
    copy.status == Status::Present
        && copy.max_version >= last
        && former.extras.expiry.as_ref().is_none_or(|it| it.ended_since(0).next().is_none())
        && former.log.newest().iter().all(|update| has(copy, update))
        && copy.log.newest().iter().all(|update| update.version > last || has(former, update))
}

/// The fields of a copy that say whether, and in which process, its participant runs.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Membership {
    status: Status,
    generation: u64,
    state: MemberState,
}

impl Membership {
    fn of(copy: &Replica) -> Self {
        Membership {
            status: copy.status,
            generation: copy.generation,
            state: copy.extras.member_state,
        }
    }
}

/// Adds the events for a copy whose membership has changed.
#[cold]
fn tell_of_change(events: &mut Events<Event>, short: ShortId, copy: &Replica, before: Membership) {
    let Membership { status, generation, state: was } = before;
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
