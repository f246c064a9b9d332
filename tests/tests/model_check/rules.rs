//! The rules for building and applying a delta, as pure functions on small numbers.
//!
//! "Rule 1" to "rule 4" refer to the list in `core/src/maps/catch_up.rs`.

use crate::guards::{Guard, Rules};
use crate::replica::{CatchUp, EVICTED, Log, Replica, within};
use crate::requests::PeerCopy;

/// The capacity of a delta, which stands in for the budget.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Width {
    /// At most one entry, and a keep list that covers one version.
    Narrow,
    /// All pending entries and the whole keep list.
    Wide,
    /// Half of an entry, and a keep list that covers one version.
    Half,
}

/// One of the two fragments of an entry.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Half {
    First,
    /// Sent once the receiver has reported that it holds the first half.
    Second,
}

/// The versions that the sender still holds in (`catch_up.checked_to`, `end`].
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct KeepList {
    /// The catch-up that the list starts or continues.
    pub(crate) catch_up: CatchUp,
    /// The version at which the list ends.
    pub(crate) end: u8,
    /// A bit set.
    pub(crate) versions: u64,
}

/// The updates of the owner's map in one message.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Delta {
    /// The generation of the sender's copy.
    pub(crate) generation: u8,
    /// The owner was evicted. Then the following fields are ignored.
    pub(crate) evicted: bool,
    /// The participant left with version `to`.
    pub(crate) left: bool,
    /// The updates start after this version.
    pub(crate) from: u8,
    /// The updates are complete up to this version.
    pub(crate) to: u8,
    pub(crate) entries: Log,
    /// If `Some`, the delta contains only this half of the first entry after `to`.
    pub(crate) half: Option<Half>,
    /// The `gc_version` of the sender's copy.
    pub(crate) gc_version: u8,
    /// The horizon of the sender's copy, or its `max_version` if that is greater.
    pub(crate) horizon: u8,
    pub(crate) keep: Option<KeepList>,
}

impl Delta {
    /// Returns the generation and version that the sender's copy has provably reached.
    pub(crate) fn reaches(&self, rules: Rules) -> (u8, u8) {
        let is_empty = self.from == self.to && rules.has(Guard::EmptyDeltaProvesNothing);
        let version = if is_empty { self.gc_version } else { self.to };
        (self.generation, if self.evicted { EVICTED } else { version })
    }

    /// Returns whether the delta contains only a generation.
    fn is_bare(&self) -> bool {
        self.to == 0 && !self.evicted && self.half.is_none()
    }

    /// Returns whether the delta contains anything new for a copy of the same generation.
    fn has_new_data(&self, copy: &Replica) -> bool {
        let continues = |keep: KeepList| {
            let starts =
                copy.catch_up.is_none_or(|mine| mine.compacted_to < keep.catch_up.compacted_to);
            starts || copy.is_continued_by(&keep)
        };
        let version = self.entries.versions();
        let is_new_half = self.half.is_some() && version & !within(0, copy.max_version) != 0;
        self.to > copy.max_version || self.keep.is_some_and(continues) || is_new_half
    }
}

impl Replica {
    /// Returns whether `keep` advances the catch-up of this copy without leaving a gap.
    fn is_continued_by(&self, keep: &KeepList) -> bool {
        self.catch_up.is_some_and(|mine| {
            let theirs = keep.catch_up;
            (mine.compacted_to, mine.check_until) == (theirs.compacted_to, theirs.check_until)
                && theirs.checked_to <= mine.checked_to
                && mine.checked_to < keep.end
        })
    }
}

/// Returns the delta that the holder of `copy` sends to a peer with the copy `theirs`, if any.
pub(crate) fn answer(
    copy: &Replica,
    theirs: &PeerCopy,
    width: Width,
    rules: Rules,
) -> Option<Delta> {
    let ranked = rules.has(Guard::Generations);
    if copy.generation == 0 || (theirs.reached.is_none() && copy.reached().1 == 0) {
        return None;
    }
    let reached = theirs.reached.unwrap_or_default();
    if ranked && copy.generation < reached.0 {
        return None;
    }
    let is_evicted = reached.1 == EVICTED;
    let same = reached.0 != 0 && (copy.generation == reached.0 || !ranked);
    let (from, catch_up) =
        if same { (if is_evicted { 0 } else { reached.1 }, theirs.catch_up) } else { (0, None) };
    let mut delta = Delta {
        generation: copy.generation,
        evicted: copy.evicted,
        left: copy.left,
        from,
        to: copy.max_version,
        gc_version: copy.gc_version,
        horizon: copy.max_version,
        ..Delta::default()
    };
    // Rule 3: a copy that is catching up is not sent, except to show the owner a newer generation.
    let is_older = reached.0 != 0 && !same;
    let is_told = is_older && theirs.is_owner && rules.has(Guard::OwnerIsTold);
    if copy.catch_up.is_some() && !is_told && rules.has(Guard::CatchingUpSendsNothing) {
        return None;
    }
    if copy.evicted {
        return (!same || !is_evicted).then_some(Delta { from: 0, ..delta });
    }
    if same && is_evicted && rules.has(Guard::EvictionOutranks) {
        return None;
    }
    if is_older && (theirs.is_owner || copy.max_version == 0) {
        // Send only the generation: there are no updates, or the peer is the owner and ignores
        // them.
        return Some(Delta { left: false, to: 0, gc_version: 0, horizon: 0, ..delta });
    }
    if copy.left {
        return (!same || from < copy.max_version).then_some(delta);
    }
    // Rule 2: send nothing if this copy has missed the same compaction as the peer's.
    let missed_it_too = |theirs: CatchUp| copy.gc_version < theirs.compacted_to;
    if catch_up.is_some_and(missed_it_too) && rules.has(Guard::MissedSendsNothing) {
        return None;
    }
    if rules.has(Guard::HorizonIsForwarded) {
        delta.horizon = copy.max_version.max(copy.horizon);
    }
    let log = copy.sendable(rules);
    delta.keep = keep_list(&log, copy.gc_version, from, catch_up, width);
    if same && !is_evicted && copy.max_version <= from && delta.keep.is_none() {
        return None;
    }
    let pending = log.versions() & !within(0, from);
    let first = pending & pending.wrapping_neg();
    if width == Width::Half && pending != 0 {
        let has_first_half = theirs.fragment > 0 && first == 1 << theirs.fragment;
        delta.entries = log.only(first);
        delta.half = Some(if has_first_half { Half::Second } else { Half::First });
        delta.to = from;
        return Some(delta);
    }
    let sent = if width == Width::Wide { pending } else { first };
    delta.entries = log.only(sent);
    delta.to = if sent == pending { from.max(copy.max_version) } else { sent.ilog2() as u8 };
    Some(delta)
}

/// Returns the next keep list for a copy at version `from`, if it needs one. The list starts a new
/// catch-up if `gc_version` is above both `from` and the compaction of the current catch-up.
fn keep_list(
    log: &Log,
    gc_version: u8,
    from: u8,
    catch_up: Option<CatchUp>,
    width: Width,
) -> Option<KeepList> {
    let is_newer = catch_up.is_none_or(|theirs| theirs.compacted_to < gc_version);
    let starts = from < gc_version && is_newer;
    let started = CatchUp { compacted_to: gc_version, checked_to: 0, check_until: from };
    let catch_up = if starts { started } else { catch_up? };
    let CatchUp { checked_to, check_until, .. } = catch_up;
    if !starts && checked_to >= check_until {
        return None;
    }
    let end = if width == Width::Wide { check_until } else { check_until.min(checked_to + 1) };
    Some(KeepList { catch_up, end, versions: log.versions() & within(checked_to, end) })
}

/// Applies a delta to the copy `held` of a host other than the owner. Returns whether the delta
/// was accepted, even if it contained nothing new.
pub(crate) fn receive(held: &mut Replica, delta: &Delta, rules: Rules) -> bool {
    let ranked = rules.has(Guard::Generations);
    if ranked && delta.generation < held.generation {
        return false;
    }
    let is_newer = held.generation == 0 || (ranked && delta.generation > held.generation);
    if !is_newer && held.evicted && (rules.has(Guard::EvictionOutranks) || delta.evicted) {
        return false;
    }
    if delta.evicted {
        *held = Replica::evicted(delta.generation);
        return true;
    }
    // A generation without updates does not create a copy of an unknown participant.
    if held.generation == 0 && delta.is_bare() {
        return true;
    }
    // A newer generation replaces the whole copy at once.
    let is_new = is_newer || held.evicted;
    let mut copy = if is_new { Replica::new(delta.generation) } else { *held };
    // Rule 1: the delta must leave no gap.
    if delta.from > copy.max_version && rules.has(Guard::NoGap) {
        return false;
    }
    if copy.left || (delta.left && !is_new && delta.to <= copy.max_version) {
        return false;
    }
    if delta.left {
        copy.leave(delta.to);
    } else if (is_new || delta.has_new_data(&copy)) && !apply(&mut copy, delta, rules) {
        return false;
    }
    // An unknown participant stays unknown until an update or a fragment arrives.
    if held.generation > 0 || copy.max_version > 0 || copy.fragment > 0 {
        *held = copy;
    }
    true
}

/// Applies entries and a keep list to a copy of the same generation. Returns false if it refuses.
fn apply(copy: &mut Replica, delta: &Delta, rules: Rules) -> bool {
    // Rule 2: ignore a sender that has missed the same compaction.
    let missed_it_too = copy.catch_up.is_some_and(|mine| delta.gc_version < mine.compacted_to);
    if missed_it_too && rules.has(Guard::MissedIsRefused) {
        return false;
    }
    // Rule 1: if the sender has compacted beyond this copy, a keep list must start a catch-up.
    let is_newer = copy.catch_up.is_none_or(|mine| mine.compacted_to < delta.gc_version);
    if delta.gc_version > copy.max_version && is_newer {
        let started = delta.keep.filter(|keep| {
            let CatchUp { compacted_to, checked_to, check_until } = keep.catch_up;
            let covers_all =
                check_until >= copy.max_version || rules.lacks(Guard::KeepListCoversAll);
            compacted_to == delta.gc_version && checked_to == 0 && covers_all
        });
        match started {
            Some(keep) => copy.catch_up = Some(keep.catch_up),
            None if rules.has(Guard::KeepListIsNeeded) => return false,
            None => {}
        }
    }
    if let Some(keep) = delta.keep.filter(|keep| copy.is_continued_by(keep)) {
        let missing = within(keep.catch_up.checked_to, keep.end) & !keep.versions;
        for entry in &mut copy.log.keys {
            entry.is_suspect |= missing & (1 << entry.version) != 0;
        }
        copy.catch_up = copy.catch_up.map(|mine| CatchUp { checked_to: keep.end, ..mine });
    }
    match delta.half {
        None => append(copy, &delta.entries, delta.to),
        Some(half) => append_half(copy, &delta.entries, half),
    }
    copy.horizon = copy.horizon.max(delta.horizon);
    // Rule 4: the catch-up ends when all old entries are checked and the compaction is reached.
    if let Some(CatchUp { compacted_to, checked_to, check_until }) = copy.catch_up {
        let is_checked = checked_to >= check_until || rules.lacks(Guard::EndsWhenChecked);
        let is_reached = copy.max_version >= compacted_to || rules.lacks(Guard::EndsWhenReached);
        if is_checked && is_reached {
            copy.catch_up = None;
            if rules.has(Guard::EndCompacts) {
                copy.gc_version = copy.gc_version.max(compacted_to);
            }
        }
    }
    copy.drop_suspects(rules);
    true
}

/// Appends entries that are complete up to the version `to`.
fn append(copy: &mut Replica, entries: &Log, to: u8) {
    let before = copy.max_version;
    for (key, entry) in entries.keys.iter().enumerate() {
        if entry.version > before {
            copy.log.keys[key] = *entry;
        }
    }
    if entries.compaction.version > before {
        copy.log.compaction = entries.compaction;
    }
    copy.max_version = before.max(to);
    if copy.fragment <= copy.max_version {
        copy.fragment = 0;
    }
}

/// Stores the first half of an entry, or appends the entry when its second half arrives.
fn append_half(copy: &mut Replica, entries: &Log, half: Half) {
    let version = entries.versions().ilog2() as u8;
    match half {
        Half::First if copy.fragment == 0 => copy.fragment = version,
        Half::Second if copy.fragment == version => append(copy, entries, version),
        // The half does not continue the stored fragment. `Action::GiveUp` discards that fragment.
        Half::First | Half::Second => {}
    }
}
