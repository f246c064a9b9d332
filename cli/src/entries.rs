//! Reads the shared keys, or the own keys of a member, from a view.

use plasmid::core::internal::SharedWrite;
use plasmid::{Participant, Status, Update, View};
use serde_json::Value;

use crate::failure::{Code, Failure, Result};
use crate::text::{now_ms, quoted};

/// A key that has a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) key: Vec<u8>,
    pub(crate) value: Vec<u8>,
    pub(crate) ttl: Option<Ttl>,
}

/// When a key expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ttl {
    /// This many milliseconds after it is written.
    After(u64),
    /// At this time, in milliseconds since 1970.
    At(u64),
}

impl Ttl {
    /// The time that is left. It is at least 1, because no key can be written with a TTL of 0.
    pub(crate) fn left_ms(self) -> u64 {
        match self {
            Ttl::After(ms) => ms,
            Ttl::At(end_ms) => end_ms.saturating_sub(now_ms()).max(1),
        }
    }

    /// Adds the fields `ttl_ms` and `end_ms` to a JSON object.
    pub(crate) fn put(self, object: &mut Value) {
        object["ttl_ms"] = self.left_ms().into();
        if let Ttl::At(end_ms) = self {
            object["end_ms"] = end_ms.into();
        }
    }
}

/// Returns the entry of a write, unless it is a delete or has expired.
pub(crate) fn entry_of(write: SharedWrite<'_>, now_ms: u64) -> Option<Entry> {
    if write.end_ms.is_some_and(|end_ms| end_ms <= now_ms) {
        return None;
    }
    let value = write.value?;
    Some(Entry { key: write.key.to_vec(), value: value.to_vec(), ttl: write.end_ms.map(Ttl::At) })
}

/// Likewise, for an update of a member's own map.
fn own_entry(
    view: &View,
    owner: Participant<'_>,
    update: Update<'_>,
    now_ms: u64,
) -> Option<Entry> {
    let end_ms = view.end_ms(owner, update.version);
    if end_ms.is_some_and(|end_ms| end_ms <= now_ms) {
        return None;
    }
    let value = update.value?;
    Some(Entry { key: update.key.to_vec(), value: value.to_vec(), ttl: end_ms.map(Ttl::At) })
}

pub(crate) fn member<'a>(view: &'a View, id: &[u8]) -> Result<Participant<'a>> {
    let member = view.participant(id).filter(|member| member.status() == Status::Present);
    member.ok_or_else(|| Failure::new(Code::No, format!("there is no member {}", quoted(id))))
}

/// Returns a key of `owner`, or a shared key if there is no owner.
pub(crate) fn get(view: &View, owner: Option<&[u8]>, key: &[u8]) -> Result<Option<Entry>> {
    let Some(id) = owner else {
        return Ok(view.shared_write(key).and_then(|write| entry_of(write, now_ms())));
    };
    let owner = member(view, id)?;
    Ok(owner.history(key).first().and_then(|update| own_entry(view, owner, *update, now_ms())))
}

/// Likewise, returns all keys with a prefix, in ascending order.
pub(crate) fn list(view: &View, owner: Option<&[u8]>, prefix: &[u8]) -> Result<Vec<Entry>> {
    let now_ms = now_ms();
    let mut entries: Vec<Entry> = match owner {
        None => view.shared_writes().filter_map(|write| entry_of(write, now_ms)).collect(),
        Some(id) => {
            let owner = member(view, id)?;
            let updates = owner.entries().into_iter();
            updates.filter_map(|update| own_entry(view, owner, update, now_ms)).collect()
        }
    };
    entries.retain(|entry| entry.key.starts_with(prefix));
    entries.sort_unstable_by(|a, b| a.key.cmp(&b.key));
    Ok(entries)
}
