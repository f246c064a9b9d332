//! A reader that follows the changes of a host, and stores what they tell.

use std::collections::BTreeMap;

use plasmid_core::{Change, Filter, Host, MemberState, Status};

/// What a reader knows of one participant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Followed {
    generation: u64,
    state: MemberState,
    values: BTreeMap<Vec<u8>, Vec<u8>>,
}

/// A reader. It knows nothing of the host but its changes.
#[derive(Clone, Debug, Default)]
pub struct Reader {
    cursor: Option<Vec<u8>>,
    followed: BTreeMap<Vec<u8>, Followed>,
    shared: BTreeMap<Vec<u8>, Vec<u8>>,
    conflicts: u64,
}

impl Reader {
    /// Read one page of about `limit` changes. Returns whether there are more.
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
                    self.changed(&id, origin.generation).insert(key.to_vec(), value.to_vec());
                }
                Change::Delete { key, .. } => {
                    self.changed(&id, origin.generation).remove(key);
                }
            }
        }
        self.cursor = Some(changes.cursor);
        changes.more
    }

    fn mark(&mut self, id: &[u8], state: MemberState) {
        self.followed.get_mut(id).expect("the participant has joined before").state = state;
    }

    /// The values of a participant of which a key has changed. The reader must have been told
    /// before that the participant joined. Its generation can grow while it keeps its map.
    fn changed(&mut self, id: &[u8], generation: u64) -> &mut BTreeMap<Vec<u8>, Vec<u8>> {
        let followed = self.followed.get_mut(id).expect("the participant has joined before");
        assert!(followed.generation <= generation, "the generation of {id:?} went back");
        followed.generation = generation;
        &mut followed.values
    }

    /// Read all changes, and check that the reader then knows exactly what the host holds.
    pub fn catch_up(&mut self, host: &mut Host, limit: usize) {
        // The first pass may repeat what changed between two pages. The second one may not.
        while self.page(host, limit) {}
        while self.page(host, limit) {}
        let all = host.view().participants();
        let present = all.iter().filter(|copy| copy.status() == Status::Present);
        assert!(
            self.followed.keys().eq(present.clone().map(|copy| copy.id())),
            "the reader knows other participants than the host"
        );
        for (copy, followed) in present.zip(self.followed.values()) {
            assert_eq!(followed.state, copy.member_state(), "{copy:?}");
            let entries = copy.entries();
            let entries = entries.iter().map(|entry| (entry.key, entry.value.unwrap_or_default()));
            let values = followed.values.iter().map(|(key, value)| (&key[..], &value[..]));
            assert!(entries.eq(values), "the reader knows this of {copy:?}: {followed:?}");
        }
        let shared = host.view().shared_entries();
        let shared = shared.iter().map(|entry| (entry.key, entry.value.unwrap_or_default()));
        let known = self.shared.iter().map(|(key, value)| (&key[..], &value[..]));
        let (shared, known): (BTreeMap<_, _>, BTreeMap<_, _>) = (shared.collect(), known.collect());
        assert_eq!(shared, known, "the reader knows other shared keys than the host");
        assert!(self.conflicts == 0 || host.conflicts() > 0);
        let again = host.changes(self.cursor.as_deref(), 1, Filter::default());
        assert!(again.list.is_empty() && !again.more, "the reader is told twice: {again:?}");
    }
}
