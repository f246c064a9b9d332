//! Writes envelopes, shares and packs as `core/PROTOCOL.md` describes them, without the library.

use plasmid_core::{Host, wire};

use crate::craft::{self, Craft, prefixed, tag, varint};

/// The key that holds the stamp of a sender's last message.
pub const MARKER: &[u8] = b"\0plasmidlast";

/// Returns the key of one of the first ten slots.
pub fn slot(number: u8) -> Vec<u8> {
    format!("\0plasmid{number:04}").into()
}

/// Encodes a stamp.
pub fn stamp(generation: u64, number: u64, sent_us: u64) -> Vec<u8> {
    [generation, number, sent_us].map(varint).concat()
}

/// Encodes an envelope. An empty `member` means all members.
pub fn envelope(stamp: &[u8], member: &[u8], topic: &[u8], value: &[u8]) -> Vec<u8> {
    [stamp, &prefixed(member), &prefixed(topic), value].concat()
}

/// Returns the key of a share or of a pack.
pub fn share_key(start: &[u8], writer: u64) -> Vec<u8> {
    [start, format!("#{writer:016x}").as_bytes()].concat()
}

/// Encodes the value of a share.
pub fn share(numbers: &str) -> Vec<u8> {
    format!("\"share {numbers}\"").into()
}

/// Encodes a pack of the first format, from the key and the numbers of each share.
pub fn pack(shares: &[(Vec<u8>, impl AsRef<str>)]) -> Vec<u8> {
    let escape = |byte: &u8| match byte {
        ..=b' ' | b'"' | b'\\' | b'%' | b',' | 0x7f.. => format!("%{byte:02x}"),
        _ => char::from(*byte).into(),
    };
    let items = shares.iter().map(|(key, numbers)| {
        format!("{} {}", String::from_iter(key.iter().map(escape)), numbers.as_ref())
    });
    format!("\"shares {}\"", Vec::from_iter(items).join(",")).into()
}

/// Encodes a pack of today's format. Each record has its name, its kind and its numbers.
pub fn records(records: &[impl AsRef<str>]) -> Vec<u8> {
    format!("\"totals {}\"", Vec::from_iter(records.iter().map(AsRef::as_ref)).join(",")).into()
}

/// Encodes a participant delta that sets keys, with the versions after `from`.
pub fn sets(id: &[u8], generation: u64, from: u64, pairs: &[(Vec<u8>, Vec<u8>)]) -> Vec<u8> {
    let entries =
        pairs.iter().zip(from + 1..).flat_map(|((key, value), at)| craft::set(at, key, value));
    craft::updates(id, generation, from, from + pairs.len() as u64, &Vec::from_iter(entries))
}

/// The expiry time of a delete by the upkeep of totals.
pub const UPKEEP_END_MS: u64 = 1;

/// Lets a host receive a write of a shared key that `p` has made at `time_ms`.
pub fn receive_write(host: &mut Host, key: &[u8], value: Option<&[u8]>, time_ms: u64, end_ms: u64) {
    let delta = craft::shared_write(key, time_ms << 18, end_ms, value);
    let ack = Craft::new(3, wire::cluster_hash(&host.config().cluster)).section(tag::DELTA, &delta);
    host.receive(&ack.finish(), 1200).expect("a valid message");
}
