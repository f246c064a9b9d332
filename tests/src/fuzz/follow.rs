//! A reader that reconstructs a host's state from the change feed alone.

use std::collections::BTreeMap;

use plasmid_core::{Change, Filter, Host, Status, Update};

type Keys = BTreeMap<Vec<u8>, Vec<u8>>;

/// A position in the change feed, and the state reconstructed up to that position.
#[derive(Default)]
pub struct Reader {
    cursor: Option<Vec<u8>>,
    known: BTreeMap<Vec<u8>, (Status, Keys)>,
    shared: Keys,
}

impl Reader {
    /// Applies one page of at most `limit` changes. Returns whether more changes follow.
    pub fn read(&mut self, host: &mut Host, limit: usize) -> bool {
        let changes = host.changes(self.cursor.as_deref(), limit, Filter::default());
        for change in &changes.list {
            let id = change.origin().participant;
            let mut restart = |status| self.known.insert(id.to_vec(), (status, Keys::new()));
            match *change {
                Change::Join(_) | Change::Replace(_) => drop(restart(Status::Present)),
                Change::Leave(_) => drop(restart(Status::Left)),
                Change::Evict(_) => drop(restart(Status::Evicted)),
                Change::Set { origin, key, value } if origin.is_shared => {
                    drop(self.shared.insert(key.into(), value.into()))
                }
                Change::Delete { origin, key } if origin.is_shared => drop(self.shared.remove(key)),
                Change::Set { key, value, .. } => {
                    drop(self.keys(id).insert(key.into(), value.into()))
                }
                Change::Delete { key, .. } => drop(self.keys(id).remove(key)),
                Change::Suspect(_) | Change::Fail(_) | Change::Stop(_) | Change::Recover(_) => {}
                Change::Conflict(_) => {}
                Change::Reset => {
                    self.known.clear();
                    self.shared.clear();
                }
            }
        }
        self.cursor = Some(changes.cursor);
        changes.more
    }

    fn keys(&mut self, id: &[u8]) -> &mut Keys {
        &mut self.known.get_mut(id).expect("the participant has joined").1
    }

    /// Reads the rest of the feed in pages of `limit` changes, and asserts that the reconstructed
    /// state matches the host.
    pub fn check(&mut self, host: &mut Host, limit: usize) {
        while self.read(host, limit) {}
        let view = host.view();
        assert_eq!(self.shared, keys(view.shared_entries()));
        for participant in view.participants() {
            let expected = (participant.status(), keys(participant.entries()));
            let id = participant.id();
            assert_eq!(self.known.get(id), Some(&expected), "{}", id.escape_ascii());
        }
        // The feed does not report when the host forgets a departed participant.
        self.known.retain(|id, (status, _)| {
            let is_known = view.participant(id).is_some();
            assert!(is_known || *status != Status::Present, "{}", id.escape_ascii());
            is_known
        });
    }
}

fn keys(entries: Vec<Update<'_>>) -> Keys {
    let pair = |entry: Update<'_>| (entry.key.to_vec(), entry.value.unwrap_or_default().to_vec());
    entries.into_iter().map(pair).collect()
}
