//! Conversion of decoded messages to JSON. Bytes and hashes are in hex, and absent fields are
//! `null`.

use plasmid_core::wire::{
    Acked, Body, CatchUp, CatchUpLine, Cell, Digest, Entry, FragmentLine, HeardLine, Message, More,
    ParticipantDelta, SharedValue, WantLine,
};
use plasmid_core::{Error, Host};
use plasmid_tests::craft;
use plasmid_tests::dump::{Copy, Dump};
pub(crate) use plasmid_tests::words::digits as hex;
use serde_json::{Value, json};

/// Formats a short id, a cluster hash or a nonce as sixteen hex digits.
pub(crate) fn u64_hex(value: u64) -> String {
    format!("{value:016x}")
}

pub(crate) fn hex_list(shorts: &[u64]) -> Vec<String> {
    shorts.iter().copied().map(u64_hex).collect()
}

fn list<T>(items: impl Iterator<Item = T>, item: impl Fn(T) -> Value) -> Value {
    Value::Array(items.map(item).collect())
}

/// Converts every field of a message.
pub(crate) fn message(message: &Message<'_>) -> Value {
    let Message { sender, acked, .. } = message;
    let acked = acked.map(|Acked { generation, version, checksum, horizon }| {
        json!({
            "generation": generation, "version": version, "checksum": checksum, "horizon": horizon,
        })
    });
    let refused = message
        .refused
        .map(|refused| json!({ "writer": hex(refused.writer), "ahead": refused.ahead_ms }));
    let sketch = message.sketch.map(|sketch| {
        let cells: Vec<Cell> = sketch.cells().collect();
        json!({ "size": sketch.size(), "cells": sparse_cells(&cells) })
    });
    json!({
        "kind": format!("{:?}", message.kind),
        "cluster": u64_hex(message.cluster),
        "sender": {
            "id": hex(sender.id),
            "generation": sender.generation,
            "nonce": u64_hex(sender.nonce),
        },
        "pull": message.pull,
        "delta": message.delta.map(|delta| list(delta.participants(), participant_delta)),
        "more": message.more.map(more),
        "want": message.want.map(|want| list(want.lines(), want_line)),
        "digest": message.digest.map(digest),
        "sketch": sketch,
        "catch_up": message.catch_up.map(|lines| list(lines, catch_up_line)),
        "fragments": message.fragments.map(|lines| list(lines, fragment_line)),
        "heard": message.heard.map(|lines| list(lines, heard_line)),
        "acked": acked,
        "refused": refused,
        "skipped": list(message.skipped.iter(), |(tag, body)| {
            json!({ "tag": tag, "body": hex(body) })
        }),
    })
}

fn more(more: More) -> Value {
    json!({ "left": more.left, "from": more.from.map(u64_hex) })
}

fn want_line(line: WantLine) -> Value {
    json!({ "short_id": u64_hex(line.short), "from": line.from })
}

fn digest(digest: Digest<'_>) -> Value {
    let range = digest.range().map(|(first, last)| [u64_hex(first), u64_hex(last)]);
    let lines = list(digest.lines(), |line| {
        json!({
            "short_id": u64_hex(line.short),
            "generation": line.generation,
            "max_version": line.max_version,
        })
    });
    json!({ "range": range, "lines": lines })
}

fn catch_up_line(line: CatchUpLine) -> Value {
    let CatchUp { compacted_to, checked_to, check_until } = line.catch_up;
    json!({
        "short_id": u64_hex(line.short),
        "compacted_to": compacted_to,
        "checked_to": checked_to,
        "check_until": check_until,
    })
}

fn fragment_line(line: FragmentLine) -> Value {
    json!({ "short_id": u64_hex(line.short), "version": line.version, "length": line.len })
}

fn heard_line(line: HeardLine) -> Value {
    json!({
        "short_id": u64_hex(line.short),
        "generation": line.generation,
        "age": line.age_ms,
        "version": line.version,
    })
}

/// Returns the non-empty cells of a sketch, keyed by their index.
pub(crate) fn sparse_cells(cells: &[Cell]) -> Value {
    let sparse_cells = cells.iter().enumerate().filter(|(_, cell)| **cell != Cell::default());
    let sparse_cells =
        sparse_cells.map(|(at, cell)| (at.to_string(), Value::from(hex(&craft::cell(cell)))));
    Value::Object(sparse_cells.collect())
}

fn participant_delta(delta: ParticipantDelta<'_>) -> Value {
    let keep = delta.keep.map(|keep| {
        let CatchUp { compacted_to, checked_to, check_until } = keep.catch_up;
        json!({
            "compacted_to": compacted_to,
            "checked_to": checked_to,
            "check_until": check_until,
            "end": keep.end,
            "versions": keep.versions().collect::<Vec<_>>(),
        })
    });
    let fragment = delta.fragment.map(|fragment| {
        json!({
            "version": fragment.version,
            "total": fragment.total,
            "offset": fragment.offset,
            "bytes": hex(fragment.bytes),
        })
    });
    json!({
        "id": hex(delta.id),
        "is_shared": delta.is_shared,
        "generation": delta.generation,
        "from": delta.from,
        "entries": list(delta.entries, if delta.is_shared { shared_entry } else { entry }),
        "to": delta.to,
        "gc_version": delta.gc_version,
        "horizon": delta.horizon,
        "keep": keep,
        "fragment": fragment,
    })
}

fn shared_entry(entry: Entry<'_>) -> Value {
    let shared = SharedValue::of(&entry).expect("the decoder has checked it");
    json!({
        "version": entry.version,
        "writer": hex(shared.writer),
        "end": shared.end_ms,
        "value": shared.value.map(hex),
    })
}

fn entry(entry: Entry<'_>) -> Value {
    let version = entry.version;
    let ops = entry.ops().map(|op| json!({ "key": hex(op.key), "value": op.value.map(hex) }));
    match entry.body {
        Body::One(op) => match op.value {
            Some(value) => {
                let (key, value) = (hex(op.key), hex(value));
                json!({ "version": version, "kind": "Set", "key": key, "value": value })
            }
            None => json!({ "version": version, "kind": "Delete", "key": hex(op.key) }),
        },
        Body::Batch(_) => {
            json!({ "version": version, "kind": "Batch", "ops": ops.collect::<Vec<_>>() })
        }
        Body::Compact { up_to } => {
            json!({ "version": version, "kind": "Compact", "up_to": up_to })
        }
        Body::Leave => json!({ "version": version, "kind": "Leave" }),
        Body::Evict { participant, generation } => {
            let id = hex(participant);
            json!({ "version": version, "kind": "Evict", "id": id, "generation": generation })
        }
        Body::Card(text) => json!({ "version": version, "kind": "Card", "text": hex(text) }),
    }
}

/// Returns a host's copies of other participants, its shared map, and its count of skipped updates.
pub(crate) fn received_state(host: &Host) -> Value {
    let copy = |(id, copy): (&Vec<u8>, &Copy)| {
        let updates = copy.updates.iter().map(|(version, key, value)| {
            let value = value.as_ref().map(|value| hex(value));
            json!({ "version": version, "key": hex(key), "value": value })
        });
        json!({
            "id": hex(id),
            "status": copy.status.name(),
            "generation": copy.generation,
            "max_version": copy.max_version,
            "gc_version": copy.gc_version,
            "updates": updates.collect::<Vec<_>>(),
            "card": copy.card.as_ref().map(|card| hex(card)),
        })
    };
    let copies = Dump::of(host).copies;
    let others = copies.iter().filter(|(id, _)| **id != host.id()).map(copy);
    let shared = host.view().shared_entries().into_iter().map(|entry| {
        json!({
            "version": entry.version,
            "key": hex(entry.key),
            "value": entry.value.map(hex),
        })
    });
    json!({
        "skipped": host.skipped(),
        "participants": others.collect::<Vec<_>>(),
        "shared": shared.collect::<Vec<_>>(),
    })
}

pub(crate) fn error_name(error: Error) -> &'static str {
    match error {
        Error::Malformed(_) => "malformed",
        Error::Foreign => "foreign",
        Error::Unsealed => "unsealed",
        Error::UnknownSecret => "unknown_secret",
        _ => "other",
    }
}

/// Returns the rule that a malformed message has broken, or `null` for another error.
pub(crate) fn rule(error: Error) -> Value {
    match error {
        Error::Malformed(rule) => json!(rule),
        _ => Value::Null,
    }
}
