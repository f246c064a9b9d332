//! Formats forged messages for the output of a failed search.

use std::fmt::Debug;

use plasmid_core::wire::{Entry, Message, ParticipantDelta, Sender};

/// Formats a message, with one line for each item of its sections.
pub(super) fn message(bytes: &[u8]) -> String {
    let message = match Message::decode(bytes) {
        Ok(message) => message,
        Err(error) => return format!("{} bytes that are refused: {error}", bytes.len()),
    };
    let Sender { id, generation, nonce, .. } = message.sender;
    let (id, kind) = (id.escape_ascii(), message.kind);
    let mut text = format!("{kind:?} from {id} in generation {generation}, nonce {nonce}");
    let mut add = |line: String| text.extend(["\n  ", &line]);
    for delta in message.delta.iter().flat_map(|delta| delta.participants()) {
        add(participant_delta(&delta));
    }
    add_lines(&mut add, "more", message.more);
    add_lines(&mut add, "want", message.want.iter().flat_map(|want| want.lines()));
    add_lines(&mut add, "digest", message.digest.iter().flat_map(|digest| digest.lines()));
    add_lines(&mut add, "sketch", message.sketch.map(|sketch| sketch.size()));
    add_lines(&mut add, "catch-up", message.catch_up.into_iter().flatten());
    add_lines(&mut add, "fragments", message.fragments.into_iter().flatten());
    add_lines(&mut add, "heard", message.heard.into_iter().flatten());
    add_lines(&mut add, "acked", message.acked);
    add_lines(&mut add, "refused", message.refused);
    text
}

fn add_lines<T: Debug>(
    add: &mut impl FnMut(String),
    name: &str,
    lines: impl IntoIterator<Item = T>,
) {
    lines.into_iter().for_each(|line| add(format!("{name}: {line:?}")));
}

fn participant_delta(delta: &ParticipantDelta<'_>) -> String {
    let ParticipantDelta { id, generation, from, to, gc_version, horizon, .. } = delta;
    let (id, entries) = (id.escape_ascii(), delta.entries.map(|entry| self::entry(&entry)));
    let kind = if delta.is_shared { "shared key" } else { "updates of" };
    let mut text = format!("{kind} {id} in generation {generation}: {from} to {to}");
    text.push_str(&format!(", gc_version {gc_version}, horizon {horizon}"));
    text.extend(entries);
    if let Some(keep) = &delta.keep {
        let versions: Vec<u64> = keep.versions().collect();
        text.push_str(&format!(", keep {versions:?} up to {} in {:?}", keep.end, keep.catch_up));
    }
    if let Some(fragment) = delta.fragment {
        let (version, total, end) = (fragment.version, fragment.total, fragment.bytes.len());
        text.push_str(&format!(", {end} bytes from {} of {version} ({total})", fragment.offset));
    }
    text
}

fn entry(entry: &Entry<'_>) -> String {
    let ops = entry.ops().map(|op| {
        let value = op.value.map_or("deleted".into(), |value| value.escape_ascii().to_string());
        format!("{}: {value}", op.key.escape_ascii())
    });
    let ops: Vec<String> = ops.collect();
    let text = if ops.is_empty() { format!("{:?}", entry.body) } else { ops.join(", ") };
    format!(", {} ({text})", entry.version)
}
