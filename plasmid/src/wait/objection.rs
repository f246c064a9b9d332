//! Says why a peer does not confirm a write. The peer's card shows its limits.

use plasmid_core::internal::Objection;
use plasmid_core::wire::ShortId;
use plasmid_core::{Host, Limits};

/// The limits whose use this host cannot measure for the peer.
const UNMEASURED: [&str; 4] =
    ["state_bytes", "participant_bytes", "participants", "fragment_bytes"];

pub(super) fn explain(host: &Host, peer: &[u8], objection: Objection) -> String {
    let name = peer.escape_ascii();
    let Objection::Refuses(subject) = objection else {
        return format!("'{name}' cannot store the state: check its disk");
    };
    let what = match host.view().subject(subject) {
        Some((key, Some(_))) => format!("'{}'", key.escape_ascii()),
        Some((id, None)) => format!("the keys of '{}'", id.escape_ascii()),
        None => "a write".to_owned(),
    };
    format!("'{name}' refuses {what}{}", cause(host, peer, objection))
}

fn cause(host: &Host, peer: &[u8], objection: Objection) -> String {
    let exceeded = exceeded(host, peer, objection).map(|(name, _, max)| (name, max));
    let refusal = host.last_shared_refusal().filter(|refusal| refusal.refused_by == peer);
    if let Some(refusal) = refusal.filter(|_| exceeded.is_none()) {
        let days = refusal.ahead.as_secs() / (24 * 3600);
        return format!(", which is {days} days ahead of its clock: correct both clocks");
    }
    let changed = |name| Some((name, published(host, peer, name)?));
    match exceeded.or_else(|| UNMEASURED.into_iter().find_map(changed)) {
        Some((name, max)) => {
            format!(", because its limit {name} is {max}: give all hosts the same, higher limit")
        }
        None => ": check its limit state_bytes, its other limits and its clock".to_owned(),
    }
}

/// Returns the name of a limit that the refused write exceeds, its size, and the peer's maximum.
pub(super) fn exceeded(
    host: &Host,
    peer: &[u8],
    objection: Objection,
) -> Option<(&'static str, u64, u64)> {
    let Objection::Refuses(subject) = objection else { return None };
    sizes(host, subject).into_iter().find_map(|(name, default, size)| {
        let max = published(host, peer, name).unwrap_or(default);
        (size as u64 > max).then_some((name, size as u64, max))
    })
}

/// Returns a limit from the peer's card, which lists those that differ from the defaults.
fn published(host: &Host, peer: &[u8], name: &str) -> Option<u64> {
    let card = String::from_utf8_lossy(host.participant(peer)?.card()?);
    let mut limits = card.lines().filter_map(|line| line.strip_prefix("limit "));
    limits.find_map(|rest| rest.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
}

/// The name and the default of each limit that this host can check, and the size that it applies
/// to.
fn sizes(host: &Host, subject: ShortId) -> [(&'static str, u64, usize); 4] {
    let view = host.view();
    let pairs: Vec<(&[u8], &[u8])> = match view.subject(subject) {
        Some((key, Some(_))) => vec![(key, view.get_shared(key).unwrap_or_default())],
        Some((id, None)) => {
            let entries = view.participant(id).map(|member| member.entries()).unwrap_or_default();
            entries.into_iter().map(|one| (one.key, one.value.unwrap_or_default())).collect()
        }
        None => Vec::new(),
    };
    let key = pairs.iter().map(|(key, _)| key.len()).max().unwrap_or(0);
    let value = pairs.iter().map(|(_, value)| value.len()).max().unwrap_or(0);
    let defaults = Limits::default();
    [
        ("key_bytes", defaults.key_bytes, key),
        ("value_bytes", defaults.value_bytes, value),
        ("message_bytes", defaults.message_bytes, key + value),
        ("keys_per_participant", defaults.keys_per_participant, pairs.len()),
    ]
}
