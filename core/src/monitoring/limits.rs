//! Compares the limits of members. The card of each has those that differ from the defaults:
//!
//! ```text
//! limit <name> <value>
//! ```

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::config::Limits;
use crate::ground::membership::{MemberState, Status};
use crate::maps::participant::Participant;
use crate::state::view::View;

/// The names and values of the limits that all members should agree on.
fn named(limits: &Limits) -> [(&'static str, u64); 11] {
    [
        ("key_bytes", limits.key_bytes),
        ("value_bytes", limits.value_bytes),
        ("message_bytes", limits.message_bytes),
        ("participants", limits.participants),
        ("keys_per_participant", limits.keys_per_participant),
        ("shared_keys", limits.shared_keys),
        ("ttl_keys", limits.ttl_keys),
        ("participant_bytes", limits.participant_bytes),
        ("state_bytes", limits.state_bytes),
        ("fragment_bytes", limits.fragment_bytes),
        ("departed", limits.departed),
    ]
}

/// Returns the limits that differ from the defaults.
pub fn changed_limits(limits: &Limits) -> Vec<(String, u64)> {
    let pairs = named(limits).into_iter().zip(named(&Limits::default()));
    let changed = pairs.filter(|(own, default)| own != default);
    changed.map(|((name, value), _)| (name.into(), value)).collect()
}

/// Returns the lines of a card for these limits.
pub fn limit_lines(limits: &[(String, u64)]) -> String {
    limits.iter().map(|(name, value)| format!("limit {name} {value}\n")).collect()
}

/// Returns one message for each limit on which the live members disagree. Only those members count
/// for which `lists_limits` is true.
pub fn limit_disagreements(
    view: &View,
    lists_limits: impl Fn(&Participant<'_>) -> bool,
) -> Vec<String> {
    let mut members = view.participants();
    members.retain(|it| {
        it.status() == Status::Present
            && it.member_state() == MemberState::Alive
            && lists_limits(it)
    });
    let published = Vec::from_iter(members.iter().map(|it| (it.id(), published_limits(it))));
    let explain = |(name, default): (&str, u64)| {
        let values = published.iter().map(|(id, changed)| {
            let value = changed.iter().find(|(limit, _)| *limit == name);
            (value.map_or(default, |(_, value)| *value), id.escape_ascii())
        });
        let (low, low_id) = values.clone().min_by_key(|(value, _)| *value)?;
        let (high, high_id) = values.max_by_key(|(value, _)| *value)?;
        (low != high).then(|| {
            format!(
                "the limit {name} is {low} at '{low_id}', but {high} at '{high_id}': give all \
                 members the same limits"
            )
        })
    };
    named(&Limits::default()).into_iter().filter_map(explain).collect()
}

/// Reads the limits on the card of a member.
fn published_limits<'a>(member: &Participant<'a>) -> Vec<(&'a str, u64)> {
    let card = member.card().and_then(|card| str::from_utf8(card).ok()).unwrap_or_default();
    let limit = |line: &'a str| {
        let (name, value) = line.strip_prefix("limit ")?.split_once(' ')?;
        Some((name, value.parse().ok()?))
    };
    card.lines().filter_map(limit).collect()
}
