//! Checks writes against the limits of the members, before anything changes.

use std::collections::BTreeSet;

use plasmid::Limits;
use plasmid::core::internal::SharedUsage;

use crate::entries::Entry;
use crate::failure::Result;
use crate::text::{now_ms, quoted};
use crate::visit::Visit;

/// The size of a shared key. No option raises it.
const MAX_KEY_BYTES: usize = 128;

pub(crate) fn check_key(key: &[u8]) -> std::result::Result<(), String> {
    match key.len() {
        1..=MAX_KEY_BYTES => Ok(()),
        len => Err(format!("the key has {len} bytes, but a shared key has 1 to {MAX_KEY_BYTES}")),
    }
}

/// The smallest value of a limit among the live members.
pub(crate) struct Bound {
    pub(crate) max: u64,
    /// The sentence that states the limit, and the member that has it.
    pub(crate) rule: String,
}

/// The limits that concern writes of shared keys.
pub(crate) struct Bounds {
    key_bytes: Bound,
    pub(crate) value_bytes: Bound,
    shared_keys: Bound,
    ttl_keys: Bound,
    state_bytes: Bound,
    /// The room that all keys take, including those that the visitor has not fetched.
    reported: SharedUsage,
}

impl Bounds {
    pub(crate) fn of(visit: &Visit) -> Result<Bounds> {
        let mut members = Vec::new();
        for member in visit.live_members()? {
            members.extend(visit.node.limits_of(&member.id)?.map(|limits| (member.id, limits)));
        }
        let bound = |name: &str, get: fn(&Limits) -> u64| {
            let (max, place) = match members.iter().min_by_key(|(_, limits)| get(limits)) {
                Some((id, limits)) => (get(limits), format!("at {}", quoted(id))),
                None => (get(&Limits::default()), "by default".to_owned()),
            };
            Bound { max, rule: format!("the limit {name} is {max} {place}") }
        };
        Ok(Bounds {
            reported: visit.host().read(|host| host.reported_usage())?,
            key_bytes: bound("key_bytes", |limits| limits.key_bytes),
            value_bytes: bound("value_bytes", |limits| limits.value_bytes),
            shared_keys: bound("shared_keys", |limits| limits.shared_keys),
            ttl_keys: bound("ttl_keys", |limits| limits.ttl_keys),
            state_bytes: bound("state_bytes", |limits| limits.state_bytes),
        })
    }

    /// Returns the index of the first entry that does not fit into `view`, and the cause.
    pub(crate) fn first_excess(
        &self,
        view: &plasmid::View,
        entries: &[Entry],
    ) -> Option<(usize, String)> {
        let written: BTreeSet<&[u8]> = entries.iter().map(|entry| &*entry.key).collect();
        let all = usage(view, |_| true).join(self.reported);
        let replaced = usage(view, |key| written.contains(key));
        let was_permanent = all.permanent_keys;
        let mut permanent = all.permanent_keys - replaced.permanent_keys;
        let mut expiring = all.ttl_keys - replaced.ttl_keys;
        let mut bytes = all.bytes - replaced.bytes;
        entries.iter().enumerate().find_map(|(at, Entry { key, value, ttl })| {
            permanent += u64::from(ttl.is_none());
            expiring += u64::from(ttl.is_some());
            bytes += (key.len() + value.len()) as u64;
            let cause = if key.len() as u64 > self.key_bytes.max {
                format!("the key has {} bytes, but {}", key.len(), self.key_bytes.rule)
            } else if value.len() as u64 > self.value_bytes.max {
                format!("the value has {} bytes, but {}", value.len(), self.value_bytes.rule)
            } else if permanent > self.shared_keys.max.max(was_permanent) {
                format!("there would be {permanent} shared keys, but {}", self.shared_keys.rule)
            } else if ttl.is_some() && expiring > self.ttl_keys.max {
                format!("there would be {expiring} keys with a TTL, but {}", self.ttl_keys.rule)
            } else if bytes > self.state_bytes.max {
                format!("the shared keys would have {bytes} bytes, but {}", self.state_bytes.rule)
            } else {
                return None;
            };
            Some((at, cause))
        })
    }
}

/// The room that the wanted keys of `view` take.
fn usage(view: &plasmid::View, is_wanted: impl Fn(&[u8]) -> bool) -> SharedUsage {
    let mut usage = SharedUsage::default();
    let now_ms = now_ms();
    for write in view.shared_writes().filter(|write| is_wanted(write.key)) {
        usage.ttl_keys += u64::from(write.end_ms > Some(now_ms));
        if let Some(value) = write.value {
            usage.permanent_keys += u64::from(write.end_ms.is_none());
            usage.bytes += (write.key.len() + value.len()) as u64;
        }
    }
    usage
}
