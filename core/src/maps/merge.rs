//! Applies a peer's updates to the copy of one participant (Scuttlebutt paper, §2: the merge).
//!
//! Updates of this host's own map are ignored, because only the owner writes a map. A copy that has
//! missed a compaction runs a *catch-up*, to find the entries that the owner has removed.

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::ground::membership::Status;
use crate::ground::memory::{COPY_COST, Size};
use crate::ground::outcome::Outcome;
use crate::ground::usage::OtherUsage;
use crate::maps::catch_up;
use crate::maps::copies::CopiesMut;
use crate::maps::copy::{CopySettings, Replica};
use crate::maps::event::Event;
use crate::maps::log::subject::Subject;
use crate::wire::bounds::EVICTED;
use crate::wire::delta::{Fragment, ParticipantDelta};
use crate::wire::entries::Entries;
use crate::wire::entry::{Body, Entry};
use crate::wire::keep::CatchUp;
use crate::wire::reserved::{changes_message_key, is_message_key};
use crate::wire::short::ShortId;

/// Applies the updates that `peer` has sent. If they add a participant beyond the participant
/// limit, the host forgets the participant `replaced` in exchange.
pub(crate) fn apply(
    copies: &mut CopiesMut<'_>,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    peer: ShortId,
    replaced: Option<ShortId>,
) -> Outcome {
    let copy = copies.at(short);
    let is_new = copy.is_none();
    let now = copies.env().now_ms();
    let (max_version, catch_up) = match accept(copies, updates, short, copy, replaced.is_some()) {
        Ok(accepted) => accepted,
        Err(outcome) => return outcome,
    };
    if updates.to == EVICTED {
        copies.follow_eviction(updates.id, updates.generation);
        return Outcome::Complete;
    }
    if is_new {
        copies.insert(short, Replica::new(updates.id, updates.generation));
    }
    let mut found = MergeFindings::default();
    let is_watched = copies.events.is_watched;
    let outcome = copies.change(short, |copy, settings, others| {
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
    if found.has_message {
        copies.note_message(short);
    }
    if found.has_card {
        copies.note_card();
    }
    if found.is_watched
        && let Some(copy) = copies.other(short).cloned()
    {
        copies.events.add(Event::Advanced { short, copy, from: max_version });
    }
    let is_empty = |copy: &Replica| copy.max_version == 0 && copy.extras.partial.is_none();
    let outcome = outcome.unwrap_or(Outcome::Skipped);
    if is_new && copies.at(short).is_some_and(is_empty) {
        // Nothing was applied, so remove the empty copy that was just inserted.
        copies.remove(short);
        return if outcome == Outcome::Complete { Outcome::Skipped } else { outcome };
    }
    if let Some(silent) = replaced
        && copies.present() as u64 > copies.env().config.limits.participants
    {
        copies.forget_participant(silent);
    }
    for (participant, generation) in found.evicted {
        if !copies.env().is_too_far_ahead(generation) {
            copies.follow_eviction(&participant, generation);
        }
    }
    copies.forget_departed();
    outcome
}

/// Decides whether a participant's updates can be applied. Returns the version to continue from and
/// the copy's new catch-up state, or `Err` with the final outcome if nothing is to be applied.
fn accept(
    copies: &CopiesMut<'_>,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    copy: Option<&Replica>,
    can_replace: bool,
) -> Result<(u64, Option<CatchUp>), Outcome> {
    if short == copies.own_short() {
        // A different id that collides with this host's short id cannot be stored.
        let is_own = *copies.own().id == *updates.id;
        return Err(if is_own { Outcome::Complete } else { Outcome::Skipped });
    }
    let is_collision = match copy {
        Some(copy) => *copy.id != *updates.id,
        None => copies.ground.other_kind.contains(short),
    };
    if is_collision || copies.env().is_too_far_ahead(updates.generation) {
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
    if copy.is_none() && has_left && !copies.would_remember(updates.generation, short) {
        return Err(Outcome::Complete);
    }
    let joins = copy.is_none_or(|copy| copy.status != Status::Present) && !has_left;
    if joins && !can_replace && copies.present() as u64 >= copies.env().config.limits.participants {
        return Err(Outcome::ParticipantLimit);
    }
    let needed = copies.ground.usage.cost.memory + COPY_COST + updates.id.len();
    if joins && copy.is_none() && needed as u64 > copies.env().config.limits.state_bytes {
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
    settings: CopySettings<'a>,
    others: &'a OtherUsage,
    is_watched: fn(&[u8]) -> bool,
    found: &'a mut MergeFindings,
}

/// What the applied updates contain that concerns other parts of the host.
#[derive(Default)]
struct MergeFindings {
    /// The participants that the updates evict, and their generations.
    evicted: Vec<(Box<[u8]>, u64)>,
    has_card: bool,
    has_message: bool,
    /// Whether the updates have a `Leave`, or a key whose changes must raise an event.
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
            if outcome == Outcome::Complete
                && let Some(fragment) = updates.fragment
            {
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
        let CopySettings { config, hasher } = self.settings;
        let size = entries.fold(Size::default(), |size, entry| size + Size::of(&entry));
        let copy = &mut *self.copy;
        let free = config.limits.participant_bytes.saturating_sub(copy.log.memory() as u64);
        let has_space = (copy.log.keys() + size.keys) as u64 <= config.limits.keys_per_participant
            && size.max_growth() as u64 <= free.min(self.others.free_bytes(copy.cost(), config));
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
                self.copy.append(&entry, self.settings);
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
        copy.append(entry, *settings);
        copy.advance_to(entry.version);
        Ok(())
    }

    /// Frees space for `entry` if necessary, and checks that it fits. A full copy first drops its
    /// replaced values, then its *suspects*: the entries that a catch-up has found to be obsolete.
    fn make_space(&mut self, entry: &Entry<'_>) -> Result<(), Error> {
        let Target { copy, before, settings, others, .. } = self;
        let check = |copy: &Replica| {
            // A program's message is exempt from `state_bytes`, or it would block later updates. A
            // full host drops such messages once it has queued them for its readers.
            let free = if changes_message_key(entry) {
                u64::MAX
            } else {
                others.free_bytes(copy.cost(), settings.config)
            };
            copy.check_limits(entry, *settings, free, 0)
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
        if self.is_new {
            // Accept the fragment, because `apply` would remove a new copy that stays empty. This
            // way, the program at least sees that the participant exists.
            return Ok(());
        }
        let Some((key, start)) = fragment.set() else { return Ok(()) };
        let CopySettings { config, hasher } = self.settings;
        let log = &self.copy.log;
        let len = start.len() as u64 + fragment.rest_len();
        Limit::ValueBytes.check(len, 0, config.limits.value_bytes)?;
        // Replaced values and suspects can make room.
        let replaced = log.dead() + log.freed_by(Subject::Key(key), hasher).len;
        let kept = if self.copy.is_plain() { log.len().saturating_sub(replaced) } else { 0 };
        let room = log.memory() as u64 + self.others.free_bytes(self.copy.cost(), config);
        let needed = kept as u64 + len;
        Limit::ParticipantBytes.check(needed, 0, config.limits.participant_bytes)?;
        Limit::StateBytes.check(needed, 0, if is_message_key(key) { u64::MAX } else { room })
    }

    /// Adds a fragment of the next update, and appends the update once it is complete.
    fn apply_fragment(&mut self, fragment: &Fragment<'_>) -> Outcome {
        if fragment.version <= self.copy.max_version {
            return Outcome::Complete;
        }
        let config = self.settings.config;
        let others = self.others;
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
        let Some(entry) = partial.entry() else { return Outcome::Skipped };
        self.append(&entry).map_or_else(Outcome::from, |()| Outcome::Complete)
    }
}
