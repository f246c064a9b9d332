//! A reader that rebuilds a host's state from its change feed.

use std::collections::BTreeMap;

use plasmid_core::{Change, Filter, Host, MemberState, Status};

/// The state of one participant according to the change feed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Followed {
    generation: u64,
    state: MemberState,
    values: BTreeMap<Vec<u8>, Vec<u8>>,
}

/// A cursor, and the state that results from all changes before it.
#[derive(Clone, Debug, Default)]
pub struct Reader {
    cursor: Option<Vec<u8>>,
    followed: BTreeMap<Vec<u8>, Followed>,
    shared: BTreeMap<Vec<u8>, Vec<u8>>,
    conflicts: u64,
}

impl Reader {
    /// Reads one page of about `limit` changes. Returns whether there are more.
    pub fn page(&mut self, host: &mut Host, limit: usize) -> bool {
        let changes = host.changes(self.cursor.as_deref(), limit, Filter::default());
        for change in &changes.list {
            let origin = change.origin();
            let id = origin.participant.to_vec();
            match *change {
                Change::Join(_) | Change::Replace(_) => {
                    let generation = origin.generation;
                    self.followed.insert(id, Followed { generation, ..Followed::default() });
                }
                Change::Leave(_) | Change::Evict(_) => drop(self.followed.remove(&id)),
                Change::Suspect(_) => self.mark(&id, MemberState::Suspect),
                Change::Fail(_) => self.mark(&id, MemberState::Failed),
                Change::Stop(_) => self.mark(&id, MemberState::Stopped),
                Change::Recover(_) => self.mark(&id, MemberState::Alive),
                Change::Conflict(_) => self.conflicts += 1,
                Change::Reset => {
                    self.followed.clear();
                    self.shared.clear();
                    self.conflicts = 0;
                }
                Change::Set { key, value, .. } if origin.is_shared => {
                    self.shared.insert(key.to_vec(), value.to_vec());
                }
                Change::Delete { key, .. } if origin.is_shared => drop(self.shared.remove(key)),
                Change::Set { key, value, .. } => {
                    self.values_mut(&id, origin.generation).insert(key.to_vec(), value.to_vec());
                }
                Change::Delete { key, .. } => {
                    self.values_mut(&id, origin.generation).remove(key);
                }
            }
        }
        self.cursor = Some(changes.cursor);
        changes.more
    }

    fn mark(&mut self, id: &[u8], state: MemberState) {
        self.followed.get_mut(id).expect("the participant has joined before").state = state;
    }

    /// Returns the values of a participant for a set or delete. The feed must have reported its
    /// join before. Its generation can grow without a replacement of its map.
    fn values_mut(&mut self, id: &[u8], generation: u64) -> &mut BTreeMap<Vec<u8>, Vec<u8>> {
        let followed = self.followed.get_mut(id).expect("the participant has joined before");
        assert!(followed.generation <= generation, "the generation of {id:?} went back");
        followed.generation = generation;
        &mut followed.values
    }

    /// Reads all remaining changes, and asserts that the result equals the host's state.
    pub fn catch_up(&mut self, host: &mut Host, limit: usize) {
        // A second pass delivers the changes that were made between the pages of the first.
        while self.page(host, limit) {}
        while self.page(host, limit) {}
        let all = host.view().participants();
        let present = all.iter().filter(|copy| copy.status() == Status::Present);
        assert!(
            self.followed.keys().eq(present.clone().map(|copy| copy.id())),
            "the reader has different participants than the host"
        );
        for (copy, followed) in present.zip(self.followed.values()) {
            assert_eq!(followed.state, copy.member_state(), "{copy:?}");
            let entries = copy.entries();
            let entries = entries.iter().map(|entry| (entry.key, entry.value.unwrap_or_default()));
            let values = followed.values.iter().map(|(key, value)| (&key[..], &value[..]));
            assert!(
                entries.eq(values),
                "the reader has different values for {copy:?}: {followed:?}"
            );
        }
        let shared = host.view().shared_entries();
        let shared = shared.iter().map(|entry| (entry.key, entry.value.unwrap_or_default()));
        let known = self.shared.iter().map(|(key, value)| (&key[..], &value[..]));
        let (shared, known): (BTreeMap<_, _>, BTreeMap<_, _>) = (shared.collect(), known.collect());
        assert_eq!(shared, known, "the reader has different shared keys than the host");
        assert!(self.conflicts == 0 || host.conflicts() > 0);
        let again = host.changes(self.cursor.as_deref(), 1, Filter::default());
        assert!(again.list.is_empty() && !again.more, "the feed repeats changes: {again:?}");
    }
}
