//! The calls that a program makes to its host, as data that checkers can inspect.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::{Batch, Error, Host, MemberState, View};

/// The keys and values of a participant. Its card is stored under the empty key, which no map has.
pub type Map = BTreeMap<Vec<u8>, Vec<u8>>;

/// A change of one key: a new value, or `None` for a delete.
pub type Op = (Vec<u8>, Option<Vec<u8>>);

/// The prefix of all totals.
pub(super) const TOTALS: &[u8] = b"hits/";

/// A call to a host, with its arguments.
#[derive(Clone, Debug)]
pub enum Call {
    /// Sets a key to a value, with an optional TTL.
    Set(Vec<u8>, Vec<u8>, Option<Duration>),
    /// Deletes a key.
    Delete(Vec<u8>),
    /// Commits a batch.
    Commit(Vec<Op>),
    /// Sets the card.
    SetCard(Vec<u8>),
    /// Sets a shared key to a value, with an optional TTL.
    SetShared(Vec<u8>, Vec<u8>, Option<Duration>),
    /// Deletes a shared key. The result is 0 if the key has no value.
    DeleteShared(Vec<u8>),
    /// Sends a message to one member or to all: (member, topic, value).
    Post(Option<Vec<u8>>, &'static str, Vec<u8>),
    /// Adds to a total: (name, amount, TTL). The result is the total.
    Add(&'static str, u64, Duration),
    /// Clears the total with this name.
    Clear(Option<&'static str>),
    /// Compacts the map up to a version, or entirely.
    Compact(Option<u64>),
    /// Leaves the cluster.
    Leave,
    /// Evicts the participant with this id.
    Evict(Vec<u8>),
    /// Takes a new generation.
    Renew,
    /// Takes another id.
    Rename(Vec<u8>),
    /// Sets the member state of the participant with this id.
    Mark(Vec<u8>, MemberState),
    /// Sets the clock.
    Tick(Duration),
    /// Stores the pending changes, if the host has a file.
    Flush,
    /// Closes the file, if the host has one.
    Close,
    /// Makes several calls with a single disk write, and stops at the first error.
    Group(Vec<Call>),
}

impl Call {
    /// Makes the call. Returns its version or generation, or 0 if the method returns neither.
    pub fn apply(&self, host: &mut Host) -> Result<u64, Error> {
        match self {
            Call::Set(key, value, None) => host.set(key, value),
            Call::Set(key, value, Some(ttl)) => host.set_expiring(key, value, *ttl),
            Call::Delete(key) => host.delete(key),
            Call::Commit(ops) => {
                let mut batch = Batch::new();
                for op in ops {
                    match op {
                        (key, Some(value)) => batch.set(key, value),
                        (key, None) => batch.delete(key),
                    };
                }
                host.commit(&batch)
            }
            Call::SetCard(card) => host.set_card(card),
            Call::SetShared(key, value, ttl) => host.set_shared(key, value, *ttl),
            Call::DeleteShared(key) => host.delete_shared(key).map(Option::unwrap_or_default),
            Call::Post(None, topic, value) => host.broadcast(topic.as_bytes(), value).map(|()| 0),
            Call::Post(Some(to), topic, value) => {
                host.send(to, topic.as_bytes(), value).map(|()| 0)
            }
            Call::Add(name, amount, ttl) => {
                host.add_to_total(TOTALS, name.as_bytes(), *amount as i64, *ttl).map(|it| it as u64)
            }
            Call::Clear(None) => host.clear_totals(TOTALS).map(|()| 0),
            Call::Clear(Some(name)) => host.clear_total(TOTALS, name.as_bytes()).map(|()| 0),
            Call::Compact(up_to) => host.compact(*up_to),
            Call::Leave => host.leave(),
            Call::Evict(id) => host.evict(id),
            Call::Renew => host.renew(),
            Call::Rename(id) => host.rename(id),
            Call::Mark(id, state) => {
                host.mark(id, *state);
                Ok(0)
            }
            Call::Tick(now) => {
                host.tick(*now);
                Ok(0)
            }
            Call::Flush | Call::Close => Ok(0),
            Call::Group(calls) => calls.iter().try_fold(0, |_, call| call.apply(host)),
        }
    }

    /// The changes of keys that a single write requests.
    pub fn ops(&self) -> Vec<Op> {
        match self {
            Call::Set(key, value, _) => vec![(key.clone(), Some(value.clone()))],
            Call::Delete(key) => vec![(key.clone(), None)],
            Call::Commit(ops) => ops.clone(),
            _ => Vec::new(),
        }
    }

    /// Changes `map` as a successful call changes the host's own map. TTLs are ignored.
    pub(super) fn apply_to_map(&self, map: &mut Map) {
        match self {
            Call::Leave => map.clear(),
            Call::SetCard(card) => drop(map.insert(Vec::new(), card.clone())),
            Call::Group(calls) => calls.iter().for_each(|call| call.apply_to_map(map)),
            _ => self.ops().into_iter().for_each(|op| match op {
                (key, Some(value)) => drop(map.insert(key, value)),
                (key, None) => drop(map.remove(&key)),
            }),
        }
    }
}

/// Returns the map of a participant. It is empty if the participant is unknown.
pub fn map_of(view: &View, id: &[u8]) -> Map {
    let Some(copy) = view.participant(id) else { return Map::new() };
    let entries = copy.entries().into_iter();
    let pairs = entries.map(|entry| (entry.key.to_vec(), entry.value.unwrap_or_default().to_vec()));
    pairs.chain(copy.card().map(|card| (Vec::new(), card.to_vec()))).collect()
}
