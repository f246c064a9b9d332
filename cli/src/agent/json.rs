//! The JSON in the stream of changes.

use std::fmt::Write as _;

use plasmid::{Change, Member, Node, View};
use serde_json::json;

use crate::text::now_ms;

/// Encodes an id or a key without loss. A byte that is not UTF-8 becomes a lone surrogate from
/// U+DC80 to U+DCFF, as in the Python and JavaScript packages. A Rust string cannot hold those.
fn name(bytes: &[u8]) -> String {
    let mut out = String::from('"');
    for chunk in bytes.utf8_chunks() {
        let quoted = json!(chunk.valid()).to_string();
        out += &quoted[1..quoted.len() - 1];
        for byte in chunk.invalid() {
            let _ = write!(out, "\\udc{byte:02x}");
        }
    }
    out + "\""
}

/// Returns the first `max_chars` characters of a value, followed by `…` if there are more.
fn preview(value: &[u8], max_chars: usize) -> String {
    let start = &value[..value.len().min((max_chars + 1) * size_of::<char>())];
    let text = String::from_utf8_lossy(start);
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into_owned(),
    }
}

/// The fields with the time and the TTL of a shared set. Other changes have none. Neither has a
/// set that was replaced a moment ago, whose successor follows in the stream.
pub(super) fn times(change: &Change<'_>, view: &View) -> Option<String> {
    let Change::Set { origin, key, .. } = change else { return None };
    let write = origin.is_shared.then(|| view.shared_write(key))??;
    let ttl = write.end_ms.map(|end| format!(r#","ttl_ms":{}"#, end.saturating_sub(now_ms())));
    (write.version == origin.version)
        .then(|| format!(r#","time_ms":{}{}"#, write.time_ms, ttl.unwrap_or_default()))
}

pub(super) fn change(change: &Change<'_>, times: &str, max_chars: usize) -> String {
    let kind = change.name();
    let origin = change.origin();
    let shared = origin.is_shared;
    let participant = name(origin.participant);
    let key = change.key().map(|key| format!(r#","key":{}"#, name(key))).unwrap_or_default();
    let value = match change {
        Change::Set { value, .. } => {
            format!(r#"{},"size":{}{times}"#, json!(preview(value, max_chars)), value.len())
        }
        _ => r#""""#.to_owned(),
    };
    format!(
        r#"{{"kind":"{kind}","shared":{shared},"participant":{participant}{key},"value":{value}}}"#
    )
}

/// What stays the same while the agent runs.
pub(super) fn node(node: &Node, is_writable: bool) -> Result<String, plasmid::Error> {
    node.host().read(|host| {
        let cluster = name(&host.config().cluster);
        let id = name(host.id());
        format!(r#"{{"cluster":{cluster},"id":{id},"writable":{is_writable}}}"#)
    })
}

/// What the changes do not tell: where the members are, their versions, and the node's problems.
pub(super) fn status(node: &Node) -> Result<String, plasmid::Error> {
    let member = |Member { id, addresses, version, .. }: &Member| {
        let place = node.place(id).unwrap_or_default();
        let place =
            format!(r#""machine":{},"zone":{}"#, json!(place.machine()), json!(place.zone()));
        let version = json!(version);
        format!(
            r#"{{"id":{},"addresses":{},{place},"version":{version}}}"#,
            name(id),
            json!(addresses)
        )
    };
    let members = node.members()?.iter().map(member).collect::<Vec<_>>().join(",");
    Ok(format!(r#"{{"members":[{members}],"problems":{}}}"#, json!(node.problems())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_keeps_every_byte() {
        assert_eq!(name(b"\"\xc3\xa9\n\xff\xc3"), r#""\"é\n\udcff\udcc3""#);
        assert_eq!(name(b""), r#""""#);
    }

    #[test]
    fn a_preview_ends_between_characters() {
        assert_eq!(preview("🦀🦀".as_bytes(), 2), "🦀🦀");
        assert_eq!(preview("🦀🦀🦀🦀".as_bytes(), 2), "🦀🦀…");
        assert_eq!(preview(b"a\xffb", 2), "a\u{fffd}…");
    }
}
