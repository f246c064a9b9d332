//! Keeps a copy of the keys with a prefix, by reading the change feed.

use std::collections::BTreeMap;
use std::sync::Arc;

use plasmid_core::{Change, Filter};

use crate::error::Error;
use crate::features::live::diff::{Diff, LiveEntry};
use crate::host::Host;
use crate::wake::interests::Number;

type Bytes = Arc<[u8]>;

/// The earlier value of each (member, key) that an update has touched.
type Before = BTreeMap<(Bytes, Bytes), Option<Bytes>>;

/// Tells whether a value counts for the length of a view.
type IsCounted = fn(&[u8]) -> bool;

/// The maps that a view shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ViewScope {
    Shared,
    Members,
    /// The shared map, and the maps of the members that are alive or only suspect.
    Running,
}

#[derive(Clone, Debug, Default)]
struct Map {
    /// Set while the member is not alive. Its values stay, because the feed will not repeat them.
    is_hidden: bool,
    values: BTreeMap<Bytes, Bytes>,
    /// The number of the values that [count](IsCounted).
    len: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct Followed {
    scope: ViewScope,
    prefix: Bytes,
    is_counted: IsCounted,
    cursor: Option<Vec<u8>>,
    /// The maps that are hidden or have a value, by member. The shared map has the empty id.
    maps: BTreeMap<Bytes, Map>,
}

impl Followed {
    pub(crate) fn new(scope: ViewScope, prefix: &[u8]) -> Self {
        let prefix = prefix.into();
        Followed { scope, prefix, is_counted: |_| true, cursor: None, maps: BTreeMap::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.shown().map(|(_, map)| map.len).sum()
    }

    pub(super) fn count_only(&mut self, is_counted: IsCounted) {
        self.is_counted = is_counted;
        for map in self.maps.values_mut() {
            map.len = map.values.values().filter(|value| is_counted(value)).count();
        }
    }

    pub(super) fn get(&self, member: &[u8], key: &[u8]) -> Option<&Bytes> {
        self.maps.get(member).filter(|map| !map.is_hidden)?.values.get(key)
    }

    /// The values of `key`: first the shared one, and then those of the members by id.
    pub(crate) fn values(&self, key: &[u8]) -> impl Iterator<Item = &Bytes> {
        self.shown().filter_map(move |(_, map)| map.values.get(key))
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = LiveEntry> {
        self.shown().flat_map(|(member, map)| {
            map.values.iter().map(move |(key, value)| entry(member, key, value))
        })
    }

    pub(super) fn members(&self) -> impl Iterator<Item = &[u8]> {
        self.shown().map(|(id, _)| &**id).filter(|id| !id.is_empty())
    }

    fn shown(&self) -> impl Iterator<Item = (&Bytes, &Map)> {
        self.maps.iter().filter(|(_, map)| !map.is_hidden)
    }

    /// Takes in all changes.
    pub(super) fn read_all(&mut self, host: &Host) -> Result<(), Error> {
        self.read(host, None, |this, change| this.apply(change))
    }

    /// Takes in all changes, and returns their net effect. It shows each change to `inspect`.
    pub(crate) fn update(
        &mut self,
        host: &Host,
        reader: Option<Number>,
        mut inspect: impl FnMut(&Change<'_>),
    ) -> Result<Diff, Error> {
        let mut before = Before::new();
        self.read(host, reader, |this, change| {
            inspect(&change);
            this.note(change, &mut before);
            this.apply(change);
        })?;
        let mut diff = Diff::default();
        for ((member, key), old) in &before {
            let with = |value| entry(member, key, value);
            diff.add(old.as_ref().map(with), self.get(member, key).map(with));
        }
        Ok(diff)
    }

    fn read(
        &mut self,
        host: &Host,
        reader: Option<Number>,
        mut take: impl FnMut(&mut Self, Change<'_>),
    ) -> Result<(), Error> {
        // Read all changes as one page, because the host could change between two pages.
        let filter = Filter { prefix: &self.prefix, participant: None };
        let page = host.changes_for(reader, self.cursor.as_deref(), usize::MAX, filter)?;
        page.iter().for_each(|change| take(self, change));
        self.cursor = Some(page.cursor);
        Ok(())
    }

    /// The id of the map to which a change belongs, if the view shows such maps.
    fn map_id<'a>(&self, change: Change<'a>) -> Option<&'a [u8]> {
        match (self.scope, change.origin().is_shared) {
            (ViewScope::Shared | ViewScope::Running, true) => Some(&[]),
            (ViewScope::Members | ViewScope::Running, false) => Some(change.origin().participant),
            _ => None,
        }
    }

    /// Records the values that the view shows for the keys that a change is about to touch.
    fn note(&self, change: Change<'_>, before: &mut Before) {
        let mut note = |id: Bytes, key: Bytes| {
            let shown = self.get(&id, &key).cloned();
            before.entry((id, key)).or_insert(shown);
        };
        let mut note_all = |(id, map): (&Bytes, &Map)| {
            map.values.keys().for_each(|key| note(id.clone(), key.clone()));
        };
        match (self.map_id(change), change.key()) {
            _ if change == Change::Reset => self.maps.iter().for_each(note_all),
            (Some(id), None) => self.maps.get_key_value(id).into_iter().for_each(&mut note_all),
            (Some(id), Some(key)) => note(id.into(), key.into()),
            (None, _) => {}
        }
    }

    fn apply(&mut self, change: Change<'_>) {
        if change == Change::Reset {
            return self.maps.clear();
        }
        let Some(id) = self.map_id(change) else { return };
        let (id, mut map) =
            self.maps.remove_entry(id).unwrap_or_else(|| (id.into(), Map::default()));
        map.apply(change, self.is_counted);
        if self.scope == ViewScope::Running && matches!(change, Change::Suspect(_)) {
            map.is_hidden = false;
        }
        if map.is_hidden || !map.values.is_empty() {
            self.maps.insert(id, map);
        }
    }
}

impl Map {
    fn apply(&mut self, change: Change<'_>, is_counted: IsCounted) {
        let count = |value: Option<&[u8]>| usize::from(value.is_some_and(is_counted));
        match change {
            Change::Set { key, value, .. } => {
                let old = self.values.insert(key.into(), value.into());
                self.len = self.len + count(Some(value)) - count(old.as_deref());
            }
            Change::Delete { key, .. } => self.len -= count(self.values.remove(key).as_deref()),
            Change::Join(_) | Change::Leave(_) | Change::Evict(_) | Change::Replace(_) => {
                *self = Map::default();
            }
            Change::Suspect(_) | Change::Fail(_) | Change::Stop(_) => self.is_hidden = true,
            Change::Recover(_) => self.is_hidden = false,
            Change::Conflict(_) | Change::Reset => {}
        }
    }
}

fn entry(member: &Bytes, key: &Bytes, value: &Bytes) -> LiveEntry {
    LiveEntry { member: member.clone(), key: key.clone(), value: value.clone() }
}
