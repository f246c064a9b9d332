//! Merges the shared keys and the members' own keys that have a prefix into one map.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::{Change, Filter, Host, MemberState, View};

/// The keys to look up again. Those of one batch form one group, so that they stay atomic.
type Groups = Vec<Vec<Vec<u8>>>;

/// A key, and its value if it has one.
pub(super) type Entry = (Vec<u8>, Option<Vec<u8>>);

/// The changes of the merged map.
#[derive(Debug, Default)]
pub(super) struct Changed {
    /// The keys that may have changed, with their values. Each list is atomic.
    pub(super) groups: Vec<Vec<Entry>>,
    /// Whether `groups` has the whole map, so that all other keys are gone.
    pub(super) is_whole: bool,
}

/// A reader of a host's change feed that reports the changes of the merged map.
#[derive(Debug)]
pub(super) struct Selection {
    prefix: Vec<u8>,
    cursor: Option<Vec<u8>>,
    /// For each key that is in any own map, the ids of the participants that have it.
    owners: BTreeMap<Vec<u8>, BTreeSet<Vec<u8>>>,
    /// A key that has had several values at once.
    pub(super) clash: Option<Vec<u8>>,
}

impl Selection {
    pub(super) fn new(prefix: &[u8]) -> Self {
        Selection { prefix: prefix.to_vec(), cursor: None, owners: BTreeMap::new(), clash: None }
    }

    /// Makes the next [`read`](Selection::read) report the whole map.
    pub(super) fn restart(&mut self) {
        self.cursor = None;
    }

    /// Reads the change feed to its end.
    pub(super) fn read(&mut self, host: &mut Host) -> Changed {
        let filter = Filter { prefix: &self.prefix, participant: None };
        let page = host.changes(self.cursor.as_deref(), usize::MAX, filter);
        let is_whole = self.cursor.is_none() || page.list.first() == Some(&Change::Reset);
        if is_whole {
            self.owners.clear();
        }
        self.cursor = Some(page.cursor);
        let mut groups = self.note_members(&page.list);
        groups.extend(self.note_keys(&page.list));
        let mut with_value = |key: Vec<u8>| {
            let value = self.value(host.view(), &key).map(<[u8]>::to_vec);
            (key, value)
        };
        let groups = groups.into_iter().map(|keys| keys.into_iter().map(&mut with_value).collect());
        Changed { groups: groups.collect(), is_whole }
    }

    /// Handles the changes of whole participants. Returns the keys that they had before.
    fn note_members(&mut self, changes: &[Change<'_>]) -> Groups {
        // For each changed participant, whether its earlier keys are gone.
        let mut members = BTreeMap::<&[u8], bool>::new();
        for change in changes {
            let is_gone = match change {
                Change::Leave(_) | Change::Evict(_) | Change::Replace(_) => true,
                // A failed member can become suspect, which shows its keys again.
                Change::Suspect(_) | Change::Fail(_) | Change::Stop(_) | Change::Recover(_) => {
                    false
                }
                _ => continue,
            };
            *members.entry(change.origin().participant).or_default() |= is_gone;
        }
        let mut groups = Groups::new();
        if !members.is_empty() {
            self.owners.retain(|key, owners| {
                if owners.iter().any(|id| members.contains_key(&**id)) {
                    groups.push(vec![key.clone()]);
                    owners.retain(|id| members.get(&**id) != Some(&true));
                }
                !owners.is_empty()
            });
        }
        groups
    }

    /// Handles the changes of keys, and returns these keys.
    fn note_keys(&mut self, changes: &[Change<'_>]) -> Groups {
        let changes = changes.iter().filter_map(|change| Some((change.key()?, change)));
        let changes: Vec<_> = changes.collect();
        for (key, change) in changes.iter().filter(|(_, change)| !change.origin().is_shared) {
            let (id, owners) = (change.origin().participant, self.owners.entry(key.to_vec()));
            let owners = owners.or_default();
            if change.value().is_some() {
                owners.insert(id.to_vec());
            } else {
                owners.remove(id);
            }
            if owners.is_empty() {
                self.owners.remove(*key);
            }
        }
        let batches = changes.chunk_by(|(_, a), (_, b)| a.origin() == b.origin());
        batches.map(|batch| batch.iter().map(|(key, _)| key.to_vec()).collect()).collect()
    }

    /// Returns the value that followers see: the shared one, or else that of the running member
    /// with the lowest id.
    fn value<'a>(&mut self, view: &'a View, key: &[u8]) -> Option<&'a [u8]> {
        let owners = self.owners.get(key).into_iter().flatten();
        let running = owners.filter_map(|id| view.participant(id)).filter(|member| {
            matches!(member.member_state(), MemberState::Alive | MemberState::Suspect)
        });
        let mut values =
            view.get_shared(key).into_iter().chain(running.filter_map(|member| member.get(key)));
        let first = values.next()?;
        if self.clash.is_none() && values.any(|value| value != first) {
            self.clash = Some(key.to_vec());
        }
        Some(first)
    }
}
