//! Compares the limits of members. Each member publishes those that differ from the defaults.

use plasmid_core::Limits;

/// The id of a member, and the limits that it has published.
pub(super) type Published = (Vec<u8>, Vec<(String, u64)>);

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
pub(super) fn changed(limits: &Limits) -> Vec<(String, u64)> {
    let pairs = named(limits).into_iter().zip(named(&Limits::default()));
    let changed = pairs.filter(|(own, default)| own != default);
    changed.map(|((name, value), _)| (name.to_owned(), value)).collect()
}

/// Returns one message for each limit on which the members disagree.
pub(super) fn disagreements(members: &[Published]) -> Vec<String> {
    let explain = |(name, default): (&str, u64)| {
        let values = members.iter().map(|(id, changed)| {
            let value = changed.iter().find(|(limit, _)| limit == name);
            (value.map_or(default, |(_, value)| *value), id.escape_ascii())
        });
        let (low, low_id) = values.clone().min_by_key(|(value, _)| *value)?;
        let (high, high_id) = values.max_by_key(|(value, _)| *value)?;
        (low != high).then(|| {
            format!(
                "the limit {name} is {low} at '{low_id}', but {high} at '{high_id}': give all \
                 nodes the same limits"
            )
        })
    };
    named(&Limits::default()).into_iter().filter_map(explain).collect()
}
