//! The section of flow control: the rates of a peer, and the part that a new host takes of them.

use plasmid_core::wire;
use plasmid_tests::craft::{Craft, tag, varint};
use serde_json::{Value, json};

use super::hosts::{answer, host, initiate};
use super::json::hex;

const MAX: u64 = 1 << 48;

/// The vectors in `rates.json`.
pub(crate) fn vectors() -> Vec<Value> {
    let valid = |desired, allowed, more: &[u8]| {
        let body = [&varint(desired), &varint(allowed), more].concat();
        (body, json!({ "desired": desired, "allowed": allowed }))
    };
    let invalid = |body: Vec<u8>| (body, Value::Null);
    let list = [
        ("both_want_more", "Each host gets half of the sum.", valid(MAX, 900_000, &[])),
        ("modest_sender", "The sender gets its desire.", valid(100_000, 900_000, &[])),
        ("modest_receiver", "The receiver gets its desire.", valid(MAX, 9_000_000, &[])),
        ("surplus", "Each host also gets half of the surplus.", valid(800_000, 3_000_000, &[])),
        ("extra_bytes", "Bytes after the rates are ignored.", valid(MAX, 900_000, b"new")),
        ("too_high", "A rate exceeds 2^48.", invalid([varint(1), varint(MAX + 1)].concat())),
        ("one_rate", "The allowed rate is missing.", invalid(varint(900_000))),
        ("padded_varint", "A Varint is not in its shortest form.", invalid(vec![1, 0x80, 0])),
    ];
    let vector = |(name, meaning, (body, rates)): (&str, &str, (Vec<u8>, Value))| {
        let syn = Craft::new(1, wire::cluster_hash(b"")).section(tag::DIGEST, &[0]);
        let (syn, mut host) = (syn.section(tag::RATES, &body).finish(), host(b"receiver", 77));
        host.set_writes_per_minute(60);
        let [answer, next] = [answer(&mut host, &syn), initiate(&mut host)].map(|it| hex(&it));
        json!({
            "name": name, "meaning": meaning, "hex": hex(&syn), "rates": rates, "answer": answer,
            "next": next,
        })
    };
    list.into_iter().map(vector).collect()
}
