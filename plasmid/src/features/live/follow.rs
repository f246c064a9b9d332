//! Keeps a copy of the keys with a prefix, by reading the change feed.

use std::collections::BTreeMap;
use std::sync::Arc;

use plasmid_core::{Change, Filter};

use crate::error::Error;
use crate::features::live::diff::{Diff, LiveEntry};
use crate::host::Host;

type Bytes = Arc<[u8]>;

/// The earlier value of each (member, key) that an update has touched.
type Before = BTreeMap<(Bytes, Bytes), Option<Bytes>>;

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
}

#[derive(Clone, Debug)]
pub(crate) struct Followed {
    scope: ViewScope,
    prefix: Bytes,
    cursor: Option<Vec<u8>>,
    /// The maps that are hidden or have a value, by member. The shared map has the empty id.
    maps: BTreeMap<Bytes, Map>,
}

impl Followed {
    pub(crate) fn new(scope: ViewScope, prefix: &[u8]) -> Self {
        Followed { scope, prefix: prefix.into(), cursor: None, maps: BTreeMap::new() }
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

    /// Takes in all changes, and returns their net effect.
    pub(super) fn update(&mut self, host: &Host) -> Result<Diff, Error> {
        self.update_with(host, |_| ())
    }

    /// Like [`update`](Followed::update), and shows each change to `inspect`.
    pub(crate) fn update_with(
        &mut self,
        host: &Host,
        mut inspect: impl FnMut(&Change<'_>),
    ) -> Result<Diff, Error> {
        // Read all changes as one page, because the host could change between two pages.
        let filter = Filter { prefix: &self.prefix, participant: None };
        let page = host.changes(self.cursor.as_deref(), usize::MAX, filter)?;
        let mut before = Before::new();
        let mut diff = Diff::default();
        for change in page.iter() {
            inspect(&change);
            self.apply(change, &mut before);
        }
        self.cursor = Some(page.cursor);
        for ((member, key), old) in &before {
            let with = |value| entry(member, key, value);
            diff.add(old.as_ref().map(with), self.get(member, key).map(with));
        }
        Ok(diff)
    }

    fn apply(&mut self, change: Change<'_>, before: &mut Before) {
        if change == Change::Reset {
            let maps = std::mem::take(&mut self.maps);
            return maps.iter().for_each(|(id, map)| map.note(id, map.values.keys(), before));
        }
        let id = match (self.scope, change.origin().is_shared) {
            (ViewScope::Shared | ViewScope::Running, true) => &[],
            (ViewScope::Members | ViewScope::Running, false) => change.origin().participant,
            _ => return,
        };
        let (id, mut map) =
            self.maps.remove_entry(id).unwrap_or_else(|| (id.into(), Map::default()));
        map.apply(&id, change, before);
        if self.scope == ViewScope::Running && matches!(change, Change::Suspect(_)) {
            map.is_hidden = false;
        }
        if map.is_hidden || !map.values.is_empty() {
            self.maps.insert(id, map);
        }
    }
}

impl Map {
    fn apply(&mut self, id: &Bytes, change: Change<'_>, before: &mut Before) {
        match change.key() {
            Some(key) => self.note(id, [&key.into()], before),
            None => self.note(id, self.values.keys(), before),
        }
        match change {
            Change::Set { key, value, .. } => drop(self.values.insert(key.into(), value.into())),
            Change::Delete { key, .. } => drop(self.values.remove(key)),
            Change::Join(_) | Change::Leave(_) | Change::Evict(_) | Change::Replace(_) => {
                *self = Map::default();
            }
            Change::Suspect(_) | Change::Fail(_) | Change::Stop(_) => self.is_hidden = true,
            Change::Recover(_) => self.is_hidden = false,
            Change::Conflict(_) | Change::Reset => {}
        }
    }

    /// Records the values that the view shows for keys that are about to change.
    fn note<'a>(&self, id: &Bytes, keys: impl IntoIterator<Item = &'a Bytes>, before: &mut Before) {
        for key in keys {
            let shown = || if self.is_hidden { None } else { self.values.get(key).cloned() };
            before.entry((id.clone(), key.clone())).or_insert_with(shown);
        }
    }
}

fn entry(member: &Bytes, key: &Bytes, value: &Bytes) -> LiveEntry {
    LiveEntry { member: member.clone(), key: key.clone(), value: value.clone() }
}
