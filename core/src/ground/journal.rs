//! The journal: the order in which this host's *copies* (its replicas of the participants' maps)
//! and shared keys changed. It lets readers of the change feed continue where they stopped.
//!
//! A cursor is a position in the journal. When a copy changes, the journal records the copy's
//! previous state, but only for the first change since a cursor was last issued. So the journal
//! grows with the number of copies that change between reads, not with the number of writes.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::ground::membership::{MemberState, Status};
use crate::wire::bounds::MAX_VERSION;
use crate::wire::short::ShortId;

/// The generation, status, version and member state of a copy at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CopyState {
    pub(crate) generation: u64,
    /// `None` if this host did not know the participant.
    pub(crate) status: Option<Status>,
    pub(crate) version: u64,
    /// `None` if it is unknown which of several member states the reader saw last.
    pub(crate) member_state: Option<MemberState>,
}

impl CopyState {
    pub(crate) const UNKNOWN: CopyState = CopyState {
        generation: 0,
        status: None,
        version: 0,
        member_state: Some(MemberState::Alive),
    };

    /// Adjusts the state that a reader has last seen, given a `later` state of the same copy.
    fn add_later(&mut self, later: CopyState) {
        // The participant was forgotten and then added again. The reader is sent its removal, so
        // treat it as new.
        if later.status.is_none() {
            *self = later;
        }
        // Treat the member state as unknown. The reader may have seen either one, because the state
        // can have changed while it was reading its previous pages.
        if later.member_state != self.member_state {
            self.member_state = None;
        }
    }
}

/// The hash of a copy's id (its short id) and a [`CopyState`], bit-packed because there can be very
/// many records.
#[derive(Clone, Copy, Debug)]
struct JournalRow {
    short: ShortId,
    generation: u64,
    /// The version in bits 0 to 59, the status in bits 60 and 61, and the member state in bits 62
    /// and 63.
    version: u64,
}

impl JournalRow {
    const STATUS: [Option<Status>; 4] =
        [None, Some(Status::Present), Some(Status::Left), Some(Status::Evicted)];
    const MEMBER_STATE: [MemberState; 4] =
        [MemberState::Alive, MemberState::Suspect, MemberState::Failed, MemberState::Stopped];

    fn new(short: ShortId, copy_state: CopyState) -> Self {
        let CopyState { generation, status, version, member_state } = copy_state;
        let status = status.map_or(0, |status| status as u64 + 1);
        let member_state = member_state.unwrap_or_default() as u64;
        JournalRow { short, generation, version: member_state << 62 | status << 60 | version }
    }

    fn copy_state(&self) -> CopyState {
        let JournalRow { generation, version, .. } = *self;
        let status = JournalRow::STATUS[(version >> 60) as usize % 4];
        let member_state = Some(JournalRow::MEMBER_STATE[(version >> 62) as usize]);
        CopyState { generation, status, version: version & MAX_VERSION, member_state }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Journal {
    records: VecDeque<JournalRow>,
    /// The position of the oldest record that is still stored. Positions start at 1.
    first: u64,
    /// The position of the most recently issued cursor.
    issued: u64,
    /// The number of changes so far, including those that needed no new record.
    changes: u64,
    max: usize,
    /// The position of the latest id conflict, or 0 if there was none.
    conflict: u64,
    /// The participants and shared keys that the host has forgotten, each with its journal
    /// position.
    forgotten: VecDeque<(u64, Forgotten)>,
    /// Cursors before this position are invalid, because `forgotten` overflowed or the journal was
    /// restarted.
    forgotten_before: u64,
    /// The position of the newest change of a shared key that the host has forgotten. Cursors
    /// before it are invalid.
    forgotten_shared: u64,
}

/// A participant or shared key that the host no longer stores, but whose removal must still be
/// reported to readers.
#[derive(Debug)]
pub(crate) struct Forgotten {
    /// The participant, or the writer of the shared key.
    pub(crate) id: Box<[u8]>,
    pub(crate) generation: u64,
    pub(crate) kind: ForgottenKind,
}

/// Distinguishes a forgotten participant from a forgotten shared key.
#[derive(Debug)]
pub(crate) enum ForgottenKind {
    /// A participant, with the status that it had when it was forgotten.
    Participant(Status),
    /// A shared key that still had a value.
    Shared(Box<[u8]>),
}

impl Journal {
    pub(crate) fn new(max: u64) -> Self {
        let max = usize::try_from(max).unwrap_or(usize::MAX);
        Journal { first: 1, max, ..Journal::default() }
    }

    /// The position of the newest record.
    pub(crate) fn end(&self) -> u64 {
        self.first + self.records.len() as u64 - 1
    }

    /// The number of changes so far.
    pub(crate) const fn changes(&self) -> u64 {
        self.changes
    }

    /// Records the state `before` of a copy that is about to change. `changed_at` is the position
    /// of the copy's latest record. A new record is added only if a cursor was issued since then.
    /// Returns the new value for `changed_at`.
    pub(crate) fn note(&mut self, short: ShortId, changed_at: u64, before: CopyState) -> u64 {
        self.changes += 1;
        if changed_at > self.issued {
            return changed_at;
        }
        self.push(short, before)
    }

    /// Marks the record of the host's own copy at `position` as an id conflict.
    pub(crate) const fn note_conflict(&mut self, position: u64) {
        self.conflict = position;
    }

    /// Records that the host forgets a participant or shared key, so that readers still learn of
    /// its removal.
    pub(crate) fn note_forgotten(&mut self, id: &[u8], generation: u64, kind: ForgottenKind) {
        self.changes += 1;
        // Push a placeholder record to get a position that is after all issued cursors.
        let position = self.push(0, CopyState::UNKNOWN);
        self.forgotten.push_back((position, Forgotten { id: id.into(), generation, kind }));
        if self.forgotten.len() > self.max
            && let Some((position, _)) = self.forgotten.pop_front()
        {
            self.forgotten_before = position;
        }
    }

    /// Invalidates all cursors, so that every reader gets a `Reset`.
    pub(crate) fn restart(&mut self) {
        self.forgotten_before = self.push(0, CopyState::UNKNOWN);
    }

    /// Records that the host forgets a shared key. This invalidates the cursors before
    /// `changed_at`, the key's last change, because their readers have missed that change.
    pub(crate) fn note_forgotten_shared(&mut self, changed_at: u64) {
        self.forgotten_shared = self.forgotten_shared.max(changed_at);
    }

    /// Whether the host has forgotten a shared key that has changed after `position`.
    pub(crate) const fn has_forgotten_change(&self, position: u64) -> bool {
        self.forgotten_shared > position
    }

    /// Iterates over the participants and shared keys forgotten after `position`. Returns `None` if
    /// that list is no longer complete.
    pub(crate) fn forgotten_since(
        &self,
        position: u64,
    ) -> Option<impl Iterator<Item = &Forgotten>> {
        let since =
            self.forgotten.range(self.forgotten.partition_point(|(at, _)| *at <= position)..);
        (position >= self.forgotten_before.max(self.forgotten_shared))
            .then(|| since.map(|(_, forgotten)| forgotten))
    }

    /// Adds a record, and returns its position. A full journal drops its oldest record.
    fn push(&mut self, short: ShortId, before: CopyState) -> u64 {
        if self.records.len() == self.records.capacity() {
            // Grow by a quarter instead of doubling.
            self.records.reserve_exact(self.records.len() / 4 + 1);
        }
        self.records.push_back(JournalRow::new(short, before));
        if self.records.len() > self.max {
            self.records.pop_front();
            self.first += 1;
        }
        self.end()
    }

    /// Returns whether there was a conflict after `position`.
    pub(crate) const fn has_conflict_since(&self, position: u64) -> bool {
        self.conflict > position
    }

    /// Records that a reader gets a cursor for the end of the journal. Returns that position.
    pub(crate) fn issue(&mut self) -> u64 {
        self.issued = self.end();
        self.issued
    }

    /// Returns whether the journal still has all records after `position`.
    pub(crate) const fn reaches(&self, position: u64) -> bool {
        self.first <= position + 1
    }

    /// Iterates over the copies that changed after `position` and up to `to`, by ascending short id
    /// from `first` on. Each comes with the state that it had at `position`.
    ///
    /// The caller will probably take `expected` copies. The records are sorted in ranges of short
    /// ids that hold about as many, so a page of a long backlog does not sort all of it.
    pub(crate) fn between(
        &self,
        (position, to): (u64, u64),
        first: ShortId,
        expected: usize,
    ) -> impl Iterator<Item = (ShortId, CopyState)> {
        let start = self.first.max(position + 1);
        let skip = ((start - self.first) as usize).min(self.records.len());
        let parts = (self.records.len() - skip) / expected.saturating_add(expected / 4).max(1);
        let mut span = ShortId::MAX / parts.max(1) as u64;
        let mut next = Some(first);
        let ranges = core::iter::from_fn(move || {
            let range = next?..=next?.saturating_add(span);
            span = span.saturating_mul(2);
            next = range.end().checked_add(1);
            Some(range)
        });
        ranges.flat_map(move |range| {
            let records =
                self.records.range(skip..).map(|record| record.short).zip(skip..usize::MAX);
            let mut sorted = Vec::with_capacity(expected.min(records.len()));
            records.filter(|(short, _)| range.contains(short)).for_each(|it| sorted.push(it));
            sorted.sort_unstable_by_key(|&(short, at)| u128::from(short) << 64 | at as u128);
            let mut sorted = sorted.into_iter().peekable();
            let changed = core::iter::from_fn(move || {
                let (short, first) = sorted.next()?;
                let mut before = self.records[first].copy_state();
                while let Some((_, later)) = sorted.next_if(|next| next.0 == short) {
                    before.add_later(self.records[later].copy_state());
                }
                Some((self.first + first as u64 <= to).then_some((short, before)))
            });
            changed.flatten()
        })
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeMap;

    use super::*;
    use crate::random::first_seed;

    fn since(journal: &Journal, cursor: u64) -> BTreeMap<ShortId, CopyState> {
        journal.between((cursor, u64::MAX), 0, usize::MAX).collect()
    }

    #[test]
    fn the_changes_do_not_depend_on_the_expected_number() {
        let mut journal = Journal::new(10_000);
        let mut rng = fastrand::Rng::with_seed(first_seed());
        let mut shorts: Vec<ShortId> = (0..300).map(|_| rng.u64(..)).collect();
        shorts.extend([0, 1, ShortId::MAX]);
        let mut oracle = BTreeMap::new();
        for version in 1..=2_000 {
            let short = shorts[rng.usize(..shorts.len())];
            let before = CopyState { version, status: Some(Status::Present), ..CopyState::UNKNOWN };
            if (101..=700).contains(&journal.note(short, 0, before)) {
                oracle.entry(short).or_insert(before);
            }
        }
        for expected in [0, 1, 7, 100, 5_000, usize::MAX] {
            for first in [0, 1, shorts[0], ShortId::MAX] {
                let found: Vec<_> = journal.between((100, 700), first, expected).collect();
                let wanted = oracle.range(first..).map(|(short, before)| (*short, *before));
                assert_eq!(found, Vec::from_iter(wanted), "{expected} from {first}");
            }
        }
    }

    #[test]
    fn a_participant_is_recorded_once_between_two_cursors() {
        let mut journal = Journal::new(3);
        let mut at = 0;
        for version in 0..10 {
            at = journal.note(7, at, CopyState { version, ..CopyState::UNKNOWN });
        }
        assert_eq!((journal.end(), at), (1, 1));
        let cursor = journal.issue();
        assert!(since(&journal, cursor).is_empty());
        for version in 10..20 {
            at = journal.note(7, at, CopyState { version, ..CopyState::UNKNOWN });
        }
        let changed = since(&journal, cursor);
        assert_eq!(changed.get(&7).map(|before| before.version), Some(10));
    }

    #[test]
    fn changes_without_a_record_of_their_own_count_too() {
        let mut journal = Journal::new(3);
        let at = journal.note(7, 0, CopyState::UNKNOWN);
        journal.note(7, at, CopyState::UNKNOWN);
        assert_eq!((journal.end(), journal.changes()), (1, 2));
        journal.note_forgotten(b"a", 1, ForgottenKind::Participant(Status::Left));
        assert_eq!(journal.changes(), 3);
    }

    #[test]
    fn a_record_round_trips() {
        let statuses = [None, Some(Status::Present), Some(Status::Left), Some(Status::Evicted)];
        for status in statuses {
            for version in [0, 1, MAX_VERSION] {
                for member_state in JournalRow::MEMBER_STATE.map(Some) {
                    let copy_state =
                        CopyState { generation: u64::MAX, status, version, member_state };
                    assert_eq!(JournalRow::new(7, copy_state).copy_state(), copy_state);
                }
            }
        }
    }
}
