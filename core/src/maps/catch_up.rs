//! Lets a copy of a participant's map catch up after it missed a compaction: the removal of
//! replaced values and tombstones up to `gc_version`. A *delta* is the updates in one message.
//!
//! The sender's copy may be compacted beyond the version of the receiver's copy. Then the receiver
//! may hold keys that the owner has deleted, and the tombstones of these keys are gone. Rebuilding
//! the copy from scratch would be safe, but slow, and readers would see the keys disappear.
//!
//! So the sender lists the versions that it still holds (a *keep list*). The entries that the
//! receiver holds and the sender does not are *suspects*: the owner replaced or deleted them. The
//! receiver drops them when it has received everything that may have replaced them. The highest
//! version that such a replacement can have is the *horizon*.
//!
//! There are four rules. An exhaustive model check shows that each of them is needed.
//!
//! 1. A copy accepts a delta that starts at or below its `max_version`, if one of these holds:
//!    * The sender's `gc_version` is not above the copy's `max_version`.
//!    * The copy is already catching up with a compaction at least as new as the sender's.
//!    * The delta contains a keep list that starts a catch-up.
//! 2. A copy that is catching up with a compaction ignores senders that have also missed that
//!    compaction, and such senders send it nothing. They may still hold outdated values whose
//!    tombstones other hosts have removed.
//! 3. A copy that is catching up is not sent to peers, because it may contain deleted keys. There
//!    is one exception: if its generation is newer than the owner's, that generation is reported to
//!    the owner. Suspects are never sent, and never appear in keep lists.
//! 4. A copy has caught up when all of its old entries have been checked against keep lists, and it
//!    has reached the version of the compaction. It then counts as compacted up to that version. It
//!    drops the suspects, and applies later compactions, only when its `max_version` has also
//!    reached the horizon. Until then, a value may look current only because the entry that
//!    replaced it has not arrived.
//!
//! A copy that has reached a limit drops its suspects as soon as all of its old entries were
//! checked, because outdated values must not crowd out new updates. Readers then miss these keys
//! until the copy has caught up.

use alloc::vec::Vec;

use crate::maps::copy::Replica;
use crate::maps::extras::MissedCompaction;
use crate::maps::log::After;
use crate::maps::log::index::KeyHasher;
use crate::maps::log::scan::{Prefix, Quota};
use crate::maps::log::subject::Subject;
use crate::maps::suspects::Suspects;
use crate::wire::delta::ParticipantDelta;
use crate::wire::entry::{Entry, Op};
use crate::wire::keep::{CatchUp, KeepList};
use crate::wire::reserved::is_reserved;

/// Applies rules 1 and 2 to a delta, for a copy with the given `max_version` and `catch_up` state.
/// Returns `None` if the delta must be skipped, and otherwise `Some` of the copy's new catch-up
/// state. `has_left` is whether the delta contains a `Leave`.
pub(crate) fn accept(
    section: &ParticipantDelta<'_>,
    max_version: u64,
    catch_up: Option<CatchUp>,
    has_left: bool,
) -> Option<Option<CatchUp>> {
    if has_left {
        // The participant's map is empty now, so there is nothing to catch up with.
        return (section.from <= max_version).then_some(None);
    }
    let gc_version = section.gc_version;
    let missed_it_too = catch_up.is_some_and(|mine| gc_version < mine.compacted_to);
    if section.from > max_version || missed_it_too {
        return None;
    }
    if gc_version <= max_version || catch_up.is_some_and(|mine| mine.compacted_to >= gc_version) {
        return Some(catch_up);
    }
    // A new catch-up must check everything that the copy holds.
    let started = section.keep?.catch_up;
    let checks_all = started.checked_to == 0 && started.check_until >= max_version;
    (started.compacted_to == gc_version && checks_all).then_some(Some(started))
}

impl Replica {
    /// Sets the progress of the catch-up. `None` ends the catch-up.
    pub(crate) fn set_catch_up(&mut self, catch_up: Option<CatchUp>) {
        if catch_up.is_some() || self.extras.missed.is_some() {
            self.extras.change(|extras| extras.missed.get_or_insert_default().catch_up = catch_up);
        }
    }

    /// Returns whether `keep` belongs to this copy's current catch-up, and extends the checked
    /// range without a gap.
    pub(crate) fn is_continued_by(&self, keep: &KeepList<'_>) -> bool {
        self.catch_up().is_some_and(|mine| {
            let theirs = keep.catch_up;
            (mine.compacted_to, mine.check_until) == (theirs.compacted_to, theirs.check_until)
                && theirs.checked_to <= mine.checked_to
                && mine.checked_to < keep.end
        })
    }

    /// Compares the copy's entries with a keep list. Those that are not in it become suspects.
    pub(crate) fn apply_keep_list(&mut self, keep: &KeepList<'_>) {
        if !self.is_continued_by(keep) {
            return;
        }
        let Replica { log, extras, .. } = self;
        extras.change(|extras| {
            let MissedCompaction { catch_up, suspects } =
                &mut **extras.missed.get_or_insert_default();
            let mut kept = keep.versions().peekable();
            let mut entries = log.after(keep.catch_up.checked_to);
            // The current run of suspects, as (first version, last version).
            let mut range: Option<(u64, u64)> = None;
            while let Some(held) = entries.next().filter(|held| held.version <= keep.end) {
                while kept.next_if(|kept| *kept < held.version).is_some() {}
                let known = suspects.range_of(held.version);
                if let Some((_, last)) = known {
                    entries.skip_to(last);
                } else if kept.peek() == Some(&held.version) {
                    if let Some(range) = range.take() {
                        suspects.add(range);
                    }
                    continue;
                }
                let (first, last) = known.unwrap_or((held.version, held.version));
                range = Some((range.map_or(first, |range| range.0), last));
            }
            if let Some(range) = range {
                suspects.add(range);
            }
            if let Some(catch_up) = catch_up {
                catch_up.checked_to = keep.end;
            }
        });
    }

    /// Ends the catch-up, drops the suspects and compacts the log, as far as rule 4 allows.
    /// `before` is the version of the copy before the delta that was just applied.
    pub(crate) fn finish_catch_up(&mut self, before: u64, hasher: &KeyHasher) {
        if let Some(CatchUp { compacted_to, checked_to, check_until }) = self.catch_up()
            && checked_to >= check_until
            && self.max_version >= compacted_to
        {
            self.set_catch_up(None);
            self.mark_compacted(compacted_to);
        }
        if self.max_version >= self.horizon && self.catch_up().is_none() {
            self.drop_suspects(before, hasher);
            if self.extras.compact_to > self.gc_version {
                self.compact(self.extras.compact_to, hasher);
            }
        }
        let missed = self.extras.missed.as_ref();
        if missed.is_some_and(|missed| missed.catch_up.is_none() && missed.suspects.is_empty()) {
            self.extras.clear(|extras| extras.missed = None);
        }
    }

    /// Removes the suspects from the log, if all old entries were checked. `before` is the version
    /// of the copy before the current delta.
    ///
    /// Removal reads the whole log. Waiting for the end of the check keeps a peer from triggering
    /// one full scan per suspect.
    pub(crate) fn drop_suspects(&mut self, before: u64, hasher: &KeyHasher) {
        let Some(missed) = self.extras.missed.as_ref() else {
            return;
        };
        let suspects = &missed.suspects;
        let is_checked = missed.catch_up.is_none_or(|mine| mine.checked_to >= mine.check_until);
        if !is_checked || suspects.is_empty() {
            return;
        }
        let is_visible = |entry: &Entry<'_>| {
            let is_newest =
                |op: Op<'_>| self.log.is_newest(Subject::Key(op.key), entry.version, hasher);
            entry.ops().filter(|op| !is_reserved(op.key)).any(is_newest)
        };
        let mut dropped = self.log.after(0).filter(|entry| suspects.contains(entry.version));
        // Dropping the newest entry of a key deletes the key without a tombstone, so the change
        // feed has no delete to report.
        let has_visible = dropped.any(|entry| is_visible(&entry));
        self.log.retain(hasher, |entry| !suspects.contains(entry.version));
        self.extras.change(|extras| {
            if let Some(missed) = &mut extras.missed {
                missed.suspects = Suspects::default();
            }
        });
        if has_visible {
            // Report the whole map again to every reader that may have seen these keys, including
            // readers at version `before`.
            self.forget_deletes(self.max_version.max(before + 1));
        }
    }

    /// Iterates over the entries above `version`, except for suspects, which are never sent.
    pub(crate) fn sendable_after(&self, version: u64) -> Sendable<'_> {
        let suspects = self.extras.missed.as_ref().map(|missed| &missed.suspects);
        let suspects = suspects.filter(|suspects| !suspects.is_empty());
        Sendable { after: self.log.after(version), suspects }
    }
}

/// Iterator over the entries of a log that may be sent to peers: all but the suspects.
#[derive(Clone, Debug)]
pub(crate) struct Sendable<'a> {
    after: After<'a>,
    suspects: Option<&'a Suspects>,
}

impl<'a> Sendable<'a> {
    /// Iterates over valid entries that belong to no log.
    pub(crate) const fn of(entries: &'a [u8]) -> Self {
        Sendable { after: After::of(entries), suspects: None }
    }

    /// Iterates over one valid entry with this version.
    pub(crate) const fn one(entry: &'a [u8], version: u64) -> Self {
        Sendable { after: After::one(entry, version), suspects: None }
    }

    /// Returns the next entry without advancing the iterator.
    pub(crate) fn first(&self) -> Option<Entry<'a>> {
        self.clone().next()
    }

    /// An upper bound for the number of entries.
    pub(crate) fn remaining(&self) -> usize {
        self.after.remaining()
    }

    /// Like [`remaining`](Sendable::remaining), but looser and quicker for a large log.
    pub(crate) fn max_remaining(&self) -> usize {
        self.after.max_remaining()
    }

    /// An upper bound for the size of the entries, in bytes.
    pub(crate) fn len(&self) -> usize {
        self.after.len()
    }

    /// Measures the longest prefix of the remaining entries that fits into `quota`.
    pub(crate) fn prefix(&self, quota: Quota) -> Prefix {
        match self.suspects {
            None => self.after.prefix(quota),
            Some(_) => Prefix::of(self.clone(), quota),
        }
    }

    /// Appends the next `len` bytes of entries to `out`. `len` must end at an entry boundary.
    pub(crate) fn copy(&self, len: usize, out: &mut Vec<u8>) {
        if self.suspects.is_none() {
            return self.after.copy(len, out);
        }
        let mut entries = self.clone();
        let end = out.len() + len;
        while out.len() < end
            && let Some(entry) = entries.next()
        {
            out.extend_from_slice(entry.bytes);
        }
    }
}

impl<'a> Iterator for Sendable<'a> {
    type Item = Entry<'a>;

    fn next(&mut self) -> Option<Entry<'a>> {
        loop {
            let entry = self.after.next()?;
            match self.suspects.and_then(|suspects| suspects.range_of(entry.version)) {
                Some((_, last)) => self.after.skip_to(last),
                None => return Some(entry),
            }
        }
    }
}
