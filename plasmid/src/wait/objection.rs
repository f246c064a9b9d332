//! Says why a peer does not confirm a write. A node gossips its limits in a text, its *card*.

use plasmid_core::internal::Objection;
use plasmid_core::wire::ShortId;
use plasmid_core::{Host, Limits};

/// The limits whose use this host cannot measure for the peer.
const UNMEASURED: [&str; 4] =
    ["state_bytes", "participant_bytes", "participants", "fragment_bytes"];

/// A limit of a peer, and the size of a refused write by the measure of that limit.
pub(super) struct LimitUse {
    pub(super) name: &'static str,
    pub(super) size: u64,
    pub(super) max: u64,
}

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
    let exceeded = exceeded(host, peer, objection).map(|limit| (limit.name, limit.max));
    if exceeded.is_none()
        && let Some(refusal) = host.last_shared_refusal()
        && refusal.refused_by == peer
    {
        let days = refusal.ahead.as_secs() / (24 * 3600);
        return format!(", which is {days} days ahead of its clock: correct both clocks");
    }
    match exceeded.or_else(|| likely_limit(host, peer, objection)) {
        Some((name, max)) => {
            format!(", because its limit {name} is {max}: give all hosts the same, higher limit")
        }
        None => ": check its limit state_bytes, its other limits and its clock".to_owned(),
    }
}

/// Returns the first limit of the peer that the refused write exceeds.
pub(super) fn exceeded(host: &Host, peer: &[u8], objection: Objection) -> Option<LimitUse> {
    let Objection::Refuses(subject) = objection else { return None };
    measure(host, peer, subject).into_iter().find(|limit| limit.size > limit.max)
}

/// Returns an unmeasured limit that the peer has changed, unless a clock explains its refusal.
pub(super) fn likely_limit(
    host: &Host,
    peer: &[u8],
    objection: Objection,
) -> Option<(&'static str, u64)> {
    let is_clock = host.last_shared_refusal().is_some_and(|refusal| refusal.refused_by == peer);
    if is_clock || !matches!(objection, Objection::Refuses(_)) {
        return None;
    }
    UNMEASURED.into_iter().find_map(|name| Some((name, published(host, peer, name)?)))
}

/// Returns a limit from the peer's card, which lists those that differ from the defaults.
fn published(host: &Host, peer: &[u8], name: &str) -> Option<u64> {
    let card = String::from_utf8_lossy(host.participant(peer)?.card()?);
    let mut limits = card.lines().filter_map(|line| line.strip_prefix("limit "));
    limits.find_map(|rest| rest.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
}

/// Measures a shared key or a member's map by each limit of the peer that this host can check.
fn measure(host: &Host, peer: &[u8], subject: ShortId) -> [LimitUse; 4] {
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
    let limit = |name, default, size: usize| {
        let max = published(host, peer, name).unwrap_or(default);
        LimitUse { name, size: size as u64, max }
    };
    [
        limit("key_bytes", defaults.key_bytes, key),
        limit("value_bytes", defaults.value_bytes, value),
        limit("message_bytes", defaults.message_bytes, key + value),
        limit("keys_per_participant", defaults.keys_per_participant, pairs.len()),
    ]
}
