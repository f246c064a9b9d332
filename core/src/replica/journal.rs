//! The journal: the order in which copies changed at this host. It lets readers continue where they
//! stopped.
//!
//! A cursor is a place in the journal. When a copy changes, the journal records where the copy was
//! before. It does so only once between two cursors. So it grows with the number of copies that
//! readers have not seen yet, and not with the number of writes.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, VecDeque};

use crate::replica::copy::Replica;
use crate::replica::member_state::MemberState;
use crate::replica::status::Status;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::short::ShortId;

/// The generation, the status and the version of a copy at some moment, and whether its participant
/// was alive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CopyState {
    pub(crate) generation: u64,
    /// `None`: this host did not know the participant.
    pub(crate) status: Option<Status>,
    pub(crate) version: u64,
    /// `None`: readers may have seen several states.
    pub(crate) member_state: Option<MemberState>,
}

impl CopyState {
    pub(crate) const UNKNOWN: CopyState = CopyState {
        generation: 0,
        status: None,
        version: 0,
        member_state: Some(MemberState::Alive),
    };

    pub(crate) fn of(copy: &Replica) -> Self {
        let Replica { generation, status, max_version, .. } = *copy;
        let member_state = Some(copy.extras.member_state);
        CopyState { generation, status: Some(status), version: max_version, member_state }
    }
}

/// The standing of one participant's copy, in few bytes, because there can be very many records.
#[derive(Clone, Copy, Debug)]
struct Record {
    short: ShortId,
    generation: u64,
    /// The version in the lower 60 bits, and above them two bits each for the status and for the
    /// state of the member.
    version: u64,
}

impl Record {
    const STATUS: [Option<Status>; 4] =
        [None, Some(Status::Present), Some(Status::Left), Some(Status::Evicted)];
    const MEMBER_STATE: [MemberState; 4] =
        [MemberState::Alive, MemberState::Suspect, MemberState::Failed, MemberState::Stopped];

    fn new(short: ShortId, copy_state: CopyState) -> Self {
        let CopyState { generation, status, version, member_state } = copy_state;
        let status = status.map_or(0, |status| status as u64 + 1);
        let member_state = member_state.unwrap_or_default() as u64;
        Record { short, generation, version: member_state << 62 | status << 60 | version }
    }

    fn copy_state(&self) -> CopyState {
        let Record { generation, version, .. } = *self;
        let status = Record::STATUS[(version >> 60) as usize % 4];
        let member_state = Some(Record::MEMBER_STATE[(version >> 62) as usize]);
        CopyState { generation, status, version: version & MAX_VERSION, member_state }
    }
}

#[derive(Debug)]
pub(crate) struct Journal {
    records: VecDeque<Record>,
    /// The number of the first record. Numbers start at 1.
    first: u64,
    /// The last place for which a reader got a cursor.
    issued: u64,
    /// The number of changes so far, also of those without a record of their own.
    changes: u64,
    max: usize,
    /// The place of the last conflict. 0: there was none.
    conflict: u64,
    /// The things that this host has forgotten, each with its place in the journal.
    forgotten: VecDeque<(u64, Forgotten)>,
    /// The place of the last thing that was removed from this list because the list was full.
    forgotten_before: u64,
    /// The place of the newest deletion of a shared key that the host has forgotten.
    forgotten_shared: u64,
}

/// Something that the host has forgotten, and that readers may still show.
#[derive(Debug)]
pub(crate) struct Forgotten {
    /// The participant, or the writer of the shared key.
    pub(crate) id: Box<[u8]>,
    pub(crate) generation: u64,
    pub(crate) kind: ForgottenKind,
}

/// The thing that the host has forgotten.
#[derive(Debug)]
pub(crate) enum ForgottenKind {
    /// A participant that left or was evicted.
    Participant(Status),
    /// This shared key, which still had a value.
    Shared(Box<[u8]>),
}

impl Journal {
    pub(crate) fn new(max: u64) -> Self {
        let max = usize::try_from(max).unwrap_or(usize::MAX);
        Journal {
            records: VecDeque::new(),
            first: 1,
            issued: 0,
            changes: 0,
            max,
            conflict: 0,
            forgotten: VecDeque::new(),
            forgotten_before: 0,
            forgotten_shared: 0,
        }
    }

    /// The number of the last record.
    pub(crate) fn end(&self) -> u64 {
        self.first + self.records.len() as u64 - 1
    }

    /// The number of changes so far.
    pub(crate) const fn changes(&self) -> u64 {
        self.changes
    }

    /// Record where a copy stands, because the copy is about to change. Its last record until now
    /// is at `changed_at`. Returns the place of its last record from now on.
    pub(crate) fn note(&mut self, short: ShortId, changed_at: u64, before: CopyState) -> u64 {
        self.changes += 1;
        if changed_at > self.issued {
            return changed_at;
        }
        self.push(short, before);
        let position = self.end();
        self.trim();
        position
    }

    /// Record that another process writes under the host's id. The record belongs to the host's own
    /// copy.
    pub(crate) fn note_conflict(
        &mut self,
        own: ShortId,
        changed_at: u64,
        before: CopyState,
    ) -> u64 {
        let position = self.note(own, changed_at, before);
        self.conflict = position;
        position
    }

    /// Record that the host forgets something. Readers must still learn that it is gone.
    pub(crate) fn note_forgotten(&mut self, id: &[u8], generation: u64, kind: ForgottenKind) {
        self.changes += 1;
        let position = self.end() + 1;
        // The empty record creates a place that no cursor has passed yet.
        self.push(0, CopyState::UNKNOWN);
        self.forgotten.push_back((position, Forgotten { id: id.into(), generation, kind }));
        if self.forgotten.len() > self.max
            && let Some((position, _)) = self.forgotten.pop_front()
        {
            self.forgotten_before = position;
        }
        self.trim();
    }

    /// Let all readers begin again.
    pub(crate) fn restart(&mut self) {
        self.push(0, CopyState::UNKNOWN);
        self.forgotten_before = self.end();
        self.trim();
    }

    /// Record that the host forgets a shared key without a value. Only readers that stopped before
    /// `changed_at`, when the key last changed, may still show it.
    pub(crate) fn note_forgotten_shared(&mut self, changed_at: u64) {
        self.forgotten_shared = self.forgotten_shared.max(changed_at);
    }

    /// The things that were forgotten after `place`. `None`: the journal does not reach back
    /// that far.
    pub(crate) fn forgotten_since(
        &self,
        position: u64,
    ) -> Option<impl Iterator<Item = &Forgotten>> {
        let since = self.forgotten.iter().filter(move |(at, _)| *at > position);
        (position >= self.forgotten_before.max(self.forgotten_shared))
            .then(|| since.map(|(_, forgotten)| forgotten))
    }

    fn push(&mut self, short: ShortId, before: CopyState) {
        if self.records.len() == self.records.capacity() {
            // Grow by a quarter instead of doubling.
            self.records.reserve_exact(self.records.len() / 4 + 1);
        }
        self.records.push_back(Record::new(short, before));
    }

    fn trim(&mut self) {
        if self.records.len() > self.max {
            self.records.pop_front();
            self.first += 1;
        }
    }

    /// Whether there was a conflict after `place`.
    pub(crate) const fn has_conflict_since(&self, position: u64) -> bool {
        self.conflict > position
    }

    /// Record that a reader gets a cursor for the end of the journal. Returns that place.
    pub(crate) fn issue(&mut self) -> u64 {
        self.issued = self.end();
        self.issued
    }

    /// Whether the journal still has all records after `place`.
    pub(crate) const fn reaches(&self, position: u64) -> bool {
        self.first <= position + 1
    }

    /// All copies that have changed after `place`, and where each of them stood at `place`.
    pub(crate) fn since(&self, position: u64) -> BTreeMap<ShortId, CopyState> {
        let skip = usize::try_from((position + 1).saturating_sub(self.first)).unwrap_or(usize::MAX);
        let mut changed = BTreeMap::new();
        for record in self.records.iter().skip(skip) {
            let before = record.copy_state();
            let first = changed.entry(record.short).or_insert(before);
            // The host had forgotten the participant in between, so readers are told that it was
            // gone.
            if before.status.is_none() {
                *first = before;
            }
            // The reader may have been told about each of these states, because it can read several
            // pages before it gets its next place.
            if before.member_state != first.member_state {
                first.member_state = None;
            }
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_participant_is_recorded_once_between_two_cursors() {
        let mut journal = Journal::new(3);
        let mut at = 0;
        for version in 0..10 {
            at = journal.note(7, at, CopyState { version, ..CopyState::UNKNOWN });
        }
        assert_eq!((journal.end(), at), (1, 1));
        let cursor = journal.issue();
        assert!(journal.since(cursor).is_empty());
        for version in 10..20 {
            at = journal.note(7, at, CopyState { version, ..CopyState::UNKNOWN });
        }
        let changed = journal.since(cursor);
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
                for member_state in Record::MEMBER_STATE.map(Some) {
                    let copy_state =
                        CopyState { generation: u64::MAX, status, version, member_state };
                    assert_eq!(Record::new(7, copy_state).copy_state(), copy_state);
                }
            }
        }
    }

    #[test]
    fn a_full_journal_drops_its_oldest_record() {
        let mut journal = Journal::new(3);
        let cursor = journal.issue();
        for short in 0..3 {
            journal.note(short, 0, CopyState::UNKNOWN);
        }
        assert!(journal.reaches(cursor) && journal.since(cursor).len() == 3);
        journal.note(3, 0, CopyState::UNKNOWN);
        assert!(!journal.reaches(cursor));
        assert!(journal.reaches(cursor + 1) && journal.since(cursor + 1).len() == 3);
    }
}
