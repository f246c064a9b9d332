//! Applies the updates in a message to the copies of other participants (paper, §2: the merge).
//!
//! The message has already been validated, but a participant delta in it can still be outdated or
//! impossible to apply. Such a participant delta is skipped, and the others are applied.

use alloc::boxed::Box;
use alloc::vec::Vec;

use fastrand::Rng;

use crate::error::{Error, Limit};
use crate::maps::alive::pick_silent;
use crate::maps::catch_up;
use crate::maps::copies::Copies;
use crate::maps::copy::{Replica, Settings};
use crate::maps::log::memory::Size;
use crate::maps::log::subject::Subject;
use crate::maps::status::Status;
use crate::round::sweep::Sweep;
use crate::shared::SharedMap;
use crate::state::events::Event;
use crate::state::fragments::PartialUpdate;
use crate::state::held::Held;
use crate::state::outcome::Outcome;
use crate::state::usage::OtherUsage;
use crate::state::{State, fragments};
use crate::wire::bounds::EVICTED;
use crate::wire::delta::{Fragment, ParticipantDelta};
use crate::wire::entries::Entries;
use crate::wire::entry::{Body, Entry};
use crate::wire::keep::CatchUp;
use crate::wire::reserved::{changes_message_key, is_message_key};
use crate::wire::short::ShortId;

/// The two kinds of maps, to which a round gives updates.
pub(crate) struct Maps<'a> {
    pub(crate) state: &'a mut State,
    pub(crate) copies: &'a mut Copies,
    pub(crate) shared: &'a mut SharedMap,
}

/// What the updates of one message have brought so far.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    /// Whether the message advanced any copy.
    pub(crate) is_news: bool,
    /// Whether some updates were new, but could not be applied.
    pub(crate) has_skipped: bool,
    /// The number of attempts to discard a partially received update, to free memory for the
    /// fragments in this message.
    pub(crate) discarded_partials: usize,
    /// The sender of the message.
    pub(crate) peer: ShortId,
    /// The seed for the random choices in the answer. It is generated while applying, because the
    /// answer step is read-only and cannot advance the host's random number generator.
    pub(crate) seed: u64,
    /// The state of the sweep before the message.
    pub(crate) sweep: Sweep,
}

/// Applies the updates of one participant.
///
/// Updates of this host's own map are ignored, because only the owner writes a map.
pub(super) fn apply(
    Maps { state, copies, shared }: Maps<'_>,
    updates: &ParticipantDelta<'_>,
    tally: &mut Tally,
) -> Outcome {
    let short = updates.short(state.cluster);
    if updates.is_shared && updates.fragment.is_none() {
        // Spare a shared write the two lookups below. Among very many keys, each one is slow.
        let before = state.journal.changes();
        let outcome = apply_with_retries(state, copies, shared, updates, short, tally);
        tally.is_news |= state.journal.changes() != before;
        return outcome;
    }
    // After the first news in a message, the progress of the other participants does not matter.
    let before = (!tally.is_news).then(|| progress(state, short));
    let outcome = apply_with_retries(state, copies, shared, updates, short, tally);
    tally.is_news = before.is_none_or(|before| match (before, progress(state, short)) {
        // A partial update counts as progress only if it grew. It is dropped if the reassembled
        // update is refused, and that must not count.
        (Some(before), Some(now)) => now.0 != before.0 || now.1 > before.1,
        (before, now) => before.is_none() && now.is_some(),
    });
    outcome
}

/// `(((generation, version), checked_to), the progress of a partial update)`
type Progress = (((u64, u64), u64), Option<(u64, usize, u8)>);

fn progress(state: &State, short: ShortId) -> Option<Progress> {
    let (reached, catch_up, partial) = match state.held(short)? {
        Held::Map(copy) => (copy.reached(), copy.catch_up(), copy.extras.partial.as_deref()),
        key => (key.reached(), None, state.partial(short)),
    };
    let checked_to = catch_up.map_or(0, |catch_up| catch_up.checked_to);
    Some(((reached, checked_to), partial.map(PartialUpdate::progress)))
}

/// The maximum number of partially received updates that one message can displace. An honest
/// message contains only one fragment. The limit bounds the work that a hostile message causes.
const MAX_DISCARDED_PARTIALS: usize = 8;

/// Applies the updates. At a limit, tries to free capacity and retries.
#[inline(always)]
fn apply_with_retries(
    state: &mut State,
    copies: &mut Copies,
    shared: &mut SharedMap,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    tally: &mut Tally,
) -> Outcome {
    let mut replaced = None;
    loop {
        let outcome = if updates.is_shared {
            shared.apply(state, updates, short, tally.peer)
        } else {
            try_apply(state, copies, updates, (short, tally.peer), replaced)
        };
        match outcome {
            Outcome::FragmentLimit if tally.discarded_partials == MAX_DISCARDED_PARTIALS => {
                return Outcome::Skipped;
            }
            // Retry immediately after freeing memory, before another fragment can use it.
            Outcome::FragmentLimit => {
                tally.discarded_partials += 1;
                match state.usage.pick_victim(&state.view, short) {
                    None => return Outcome::Skipped,
                    Some(key) if state.shared.partial(key).is_some() => {
                        shared.drop_partial(state, key)
                    }
                    Some(map) => copies.drop_partial(state, map),
                }
            }
            // Only the sender of the message may replace a silent participant.
            Outcome::ParticipantLimit => {
                let is_peer = short == tally.peer;
                replaced = pick_silent(state, &mut Rng::with_seed(tally.seed)).filter(|_| is_peer);
                if replaced.is_none() {
                    return Outcome::Exceeds(Limit::Participants);
                }
            }
            Outcome::Exceeds(Limit::StateBytes) if copies.shed(state) => {}
            outcome => return outcome,
        }
    }
}

/// Makes one attempt to apply the updates. If they add a participant beyond the participant limit,
/// the host forgets the participant `replaced` in exchange.
fn try_apply(
    state: &mut State,
    copies: &mut Copies,
    updates: &ParticipantDelta<'_>,
    (short, peer): (ShortId, ShortId),
    replaced: Option<ShortId>,
) -> Outcome {
    let copy = state.at(short);
    let (is_new, now) = (copy.is_none(), state.now_ms());
    let (max_version, catch_up) =
        match accept(state, copies, updates, short, copy, replaced.is_some()) {
            Ok(accepted) => accepted,
            Err(outcome) => return outcome,
        };
    if updates.to == EVICTED {
        copies.follow_eviction(state, updates.id, updates.generation);
        return Outcome::Complete;
    }
    if is_new {
        copies.insert(state, short, Replica::new(updates.id, updates.generation));
    }
    let (mut found, is_watched) = (Found::default(), state.events.watched());
    let outcome = copies.change(state, short, |copy, settings, others| {
        let mut target = Target {
            copy,
            before: max_version,
            is_new,
            peer,
            settings,
            others,
            is_watched,
            found: &mut found,
        };
        let outcome = target.apply(updates, catch_up);
        // New updates are evidence that the participant is alive.
        let has_advanced = outcome == Outcome::Complete && updates.to > max_version && !is_new;
        if has_advanced && let Some(new) = now.and_then(|now| copy.evidence_with(now, 0, None)) {
            copy.extras.change(|extras| extras.evidence = Some(new));
        }
        outcome
    });
    if found.has_message && !state.message_sender(short).is_some_and(|sender| sender.has_messages) {
        state.view.senders.entry(short).has_messages = true;
    }
    if found.has_card {
        copies.note_card();
    }
    if found.is_watched
        && let Some(copy) = state.others.get(short).cloned()
    {
        state.events.add(Event::Advanced { short, copy, from: max_version });
    }
    let is_empty = |copy: &Replica| copy.max_version == 0 && copy.extras.partial.is_none();
    let outcome = outcome.unwrap_or(Outcome::Skipped);
    if is_new && state.at(short).is_some_and(is_empty) {
        // Nothing was applied, so remove the empty copy that was just inserted.
        copies.remove(state, short);
        return if outcome == Outcome::Complete { Outcome::Skipped } else { outcome };
    }
    if let Some(silent) = replaced
        && copies.present(state) as u64 > state.config.limits.participants
    {
        copies.forget_participant(state, silent);
    }
    for (participant, generation) in found.evicted {
        if !state.is_too_far_ahead(generation) {
            copies.follow_eviction(state, &participant, generation);
        }
    }
    copies.forget_departed(state);
    outcome
}

/// Decides whether a participant's updates can be applied. Returns the version to continue from and
/// the copy's new catch-up state, or `Err` with the final outcome if nothing is to be applied.
fn accept(
    state: &State,
    copies: &Copies,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    copy: Option<&Replica>,
    can_replace: bool,
) -> Result<(u64, Option<CatchUp>), Outcome> {
    if short == state.own_short() {
        // A different id that collides with this host's short id cannot be stored.
        let is_own = *state.own().id == *updates.id;
        return Err(if is_own { Outcome::Complete } else { Outcome::Skipped });
    }
    let is_collision =
        copy.map_or_else(|| state.shared.get(short).is_some(), |it| *it.id != *updates.id);
    if is_collision || state.is_too_far_ahead(updates.generation) {
        return Err(Outcome::Skipped);
    }
    if updates.to == EVICTED {
        return Ok((0, None));
    }
    let (max_version, catch_up) = match copy {
        Some(copy) if copy.generation > updates.generation => return Err(Outcome::Complete),
        Some(copy) if copy.generation == updates.generation => match copy.status {
            Status::Evicted => return Err(Outcome::Complete),
            // A `Leave` is the last update of its generation.
            Status::Left if updates.to <= copy.max_version => return Err(Outcome::Complete),
            Status::Left => return Err(Outcome::Skipped),
            Status::Present if !is_news(copy, updates) => return Err(Outcome::Complete),
            Status::Present => (copy.max_version, copy.catch_up()),
        },
        // Do not create a copy for an unknown participant that has no updates.
        None if updates.to == 0 && updates.fragment.is_none() => return Err(Outcome::Complete),
        _ => (0, None),
    };
    let has_left = updates.entries.last().is_some_and(|entry| matches!(entry.body, Body::Leave));
    let catch_up = catch_up::accept(updates, max_version, catch_up, has_left);
    let catch_up = catch_up.ok_or(Outcome::Skipped)?;
    if copy.is_none() && has_left && !copies.would_remember(state, updates.generation, short) {
        return Err(Outcome::Complete);
    }
    let joins = copy.is_none_or(|copy| copy.status != Status::Present) && !has_left;
    if joins && !can_replace && copies.present(state) as u64 >= state.config.limits.participants {
        return Err(Outcome::ParticipantLimit);
    }
    if joins && copy.is_none() && !state.has_space_for(updates.id) {
        return Err(Outcome::Exceeds(Limit::StateBytes));
    }
    Ok((max_version, catch_up))
}

/// Whether `updates` would advance `copy`. Both must have the same generation.
fn is_news(copy: &Replica, updates: &ParticipantDelta<'_>) -> bool {
    let starts_check = |theirs: CatchUp| {
        copy.catch_up().is_none_or(|mine| mine.compacted_to < theirs.compacted_to)
    };
    updates.to > copy.max_version
        || updates
            .keep
            .is_some_and(|keep| copy.is_continued_by(&keep) || starts_check(keep.catch_up))
        || updates.fragment.is_some_and(|fragment| fragment.version > copy.max_version)
}

/// The copy that a participant delta is being applied to, with the context needed to apply it.
struct Target<'a> {
    copy: &'a mut Replica,
    /// The version of the copy before this delta.
    before: u64,
    is_new: bool,
    peer: ShortId,
    settings: Settings<'a>,
    others: &'a OtherUsage,
    is_watched: fn(&[u8]) -> bool,
    found: &'a mut Found,
}

/// What the applied updates mean beyond their copy.
#[derive(Default)]
struct Found {
    /// The participants that they evict, and their generations.
    evicted: Vec<(Box<[u8]>, u64)>,
    has_card: bool,
    has_message: bool,
    /// Whether they have a watched key or a `Leave`.
    is_watched: bool,
}

impl Target<'_> {
    fn apply(&mut self, updates: &ParticipantDelta<'_>, catch_up: Option<CatchUp>) -> Outcome {
        if updates.generation > self.copy.generation {
            self.copy.restart(updates.generation);
        }
        self.copy.set_catch_up(catch_up);
        if let Some(keep) = &updates.keep {
            self.copy.apply_keep_list(keep);
        }
        let mut outcome = self.append_all(updates.entries.after(self.before));
        if outcome == Outcome::Complete {
            self.copy.max_version = self.copy.max_version.max(updates.to);
        }
        if self.copy.status == Status::Present {
            self.copy.horizon = self.copy.horizon.max(updates.horizon);
            if let Some(fragment) = updates.fragment.filter(|_| outcome == Outcome::Complete) {
                outcome = self.apply_fragment(&fragment);
            }
            self.copy.finish_catch_up(self.before, self.settings.hasher);
            self.shrink(updates);
        }
        outcome
    }

    /// Drops the copy's replaced values if `updates` contains a compaction that has to wait for
    /// missing entries. This frees part of the memory early.
    fn shrink(&mut self, updates: &ParticipantDelta<'_>) {
        let is_compact = |entry: Entry<'_>| matches!(entry.body, Body::Compact { .. });
        if self.copy.extras.compact_to > 0 && updates.entries.clone().any(is_compact) {
            self.copy.log.drop_superseded(self.settings.hasher);
        }
    }

    /// Appends entries in order, and stops at the first one that would exceed a limit.
    fn append_all(&mut self, entries: Entries<'_>) -> Outcome {
        let Settings { config, hasher } = self.settings;
        let size = entries.fold(Size::default(), |size, entry| size + Size::of(&entry));
        let copy = &mut *self.copy;
        let free = config.limits.participant_bytes.saturating_sub(copy.log.memory() as u64);
        let has_space = (copy.log.keys() + size.keys) as u64 <= config.limits.keys_per_participant
            && size.max_growth() as u64 <= free.min(self.others.free_bytes(copy, config));
        if has_space {
            copy.log.reserve(size.entries, size.len, hasher);
        }
        let is_watched = self.is_watched;
        // Fast path: if all entries fit together, skip the capacity check for each one.
        let is_simple = |entry: &Entry<'_>| match entry.body {
            Body::One(op) => has_space && !is_watched(op.key) && config.limits.check_op(op).is_ok(),
            _ => false,
        };
        for entry in entries {
            if is_simple(&entry) {
                self.copy.log.append(&entry, config.state.history, hasher);
                self.copy.advance_to(entry.version);
            } else if let Err(error) = self.append(&entry) {
                return error.into();
            }
        }
        self.copy.log.release_unused();
        Outcome::Complete
    }

    /// Appends one entry, unless it would exceed a limit.
    fn append(&mut self, entry: &Entry<'_>) -> Result<(), Error> {
        let limits = &self.settings.config.limits;
        entry.ops().try_for_each(|op| limits.check_op(op))?;
        self.make_space(entry)?;
        let Target { copy, settings, is_watched, found, .. } = self;
        match entry.body {
            Body::Leave => {
                copy.depart(Status::Left, settings.hasher);
                found.is_watched = true;
            }
            Body::Evict { participant, generation } => {
                found.evicted.push((participant.into(), generation));
            }
            Body::Compact { up_to } => copy.schedule_compaction(up_to),
            Body::Card(_) => found.has_card = true,
            Body::One(op) => found.has_message |= is_message_key(op.key),
            Body::Batch(_) => {}
        }
        found.is_watched |= entry.ops().any(|op| is_watched(op.key));
        copy.log.append(entry, settings.config.state.history, settings.hasher);
        copy.advance_to(entry.version);
        Ok(())
    }

    /// Frees space for `entry` if necessary, and checks that it fits. A full copy first drops
    /// its replaced values, then its suspects (entries that the owner has replaced or deleted,
    /// according to a keep list).
    fn make_space(&mut self, entry: &Entry<'_>) -> Result<(), Error> {
        let Target { copy, before, settings, others, .. } = self;
        let check = |copy: &Replica| {
            // A message must not hold up the keys behind it. The host sheds it once it is read.
            let free =
                (!changes_message_key(entry)).then(|| others.free_bytes(copy, settings.config));
            copy.check_limits(entry, *settings, free.unwrap_or(u64::MAX), 0)
        };
        if check(copy).is_ok() {
            return Ok(());
        }
        copy.log.drop_superseded(settings.hasher);
        if check(copy).is_ok() {
            return Ok(());
        }
        copy.drop_suspects(*before, settings.hasher);
        check(copy)
    }

    /// Refuses a value by its first fragment if it surely cannot fit. Otherwise each round would
    /// fetch all of it again.
    fn check_early(&self, fragment: &Fragment<'_>) -> Result<(), Error> {
        // The first download lets the program see a participant of which nothing fits.
        let Some((key, start)) = fragment.set().filter(|_| !self.is_new) else { return Ok(()) };
        let (Settings { config, hasher }, log) = (self.settings, &self.copy.log);
        let len = start.len() as u64 + fragment.rest_len();
        Limit::ValueBytes.check(len, 0, config.limits.value_bytes)?;
        // Replaced values and suspects can make room.
        let replaced = log.dead() + log.freed_by(Subject::Key(key), hasher).len;
        let kept = if self.copy.is_plain() { log.len().saturating_sub(replaced) } else { 0 };
        let room = log.memory() as u64 + self.others.free_bytes(self.copy, config);
        Limit::ParticipantBytes.check(kept as u64 + len, 0, config.limits.participant_bytes)?;
        Limit::StateBytes.check(
            kept as u64 + len,
            0,
            if is_message_key(key) { u64::MAX } else { room },
        )
    }

    /// Adds a fragment of the next update, and appends the update once it is complete.
    fn apply_fragment(&mut self, fragment: &Fragment<'_>) -> Outcome {
        if fragment.version <= self.copy.max_version {
            return Outcome::Complete;
        }
        let (config, others) = (self.settings.config, self.others);
        if let Err(error) = self.check_early(fragment) {
            return error.into();
        }
        let added = self
            .copy
            .extras
            .change(|it| others.add_fragment(&mut it.partial, fragment, self.peer, config));
        let partial = match added {
            Ok(Some(partial)) => partial,
            Ok(None) => return Outcome::Complete,
            Err(outcome) => return outcome,
        };
        let whole = partial.whole();
        let entry = whole.and_then(|bytes| fragments::entry(fragment.version, bytes));
        let Some(entry) = entry else { return Outcome::Skipped };
        self.append(&entry).map_or_else(Outcome::from, |()| Outcome::Complete)
    }
}

#[cfg(test)]
mod tests;
