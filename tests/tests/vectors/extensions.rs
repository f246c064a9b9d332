//! The extension points of the wire format: input from a later version that a host must tolerate.

use plasmid_core::{Host, Mode, Rounds, wire};
use plasmid_tests::craft::{Craft, ParticipantDelta, card, prefixed, set, shared, tag, updates};
use serde_json::{Value, json};

use super::json::{hex, received_state};
use super::{bytes, hosts, receiver, text};

const CARD: &[u8] = b"at 10.0.0.7:7527\nat 10.0.0.8:7527 quic\nzone eu-1\n";

/// The vectors in `extensions.json`.
pub(crate) fn vectors() -> Vec<Value> {
    let syn = || Craft::new(1, wire::cluster_hash(b""));
    let plain = || syn().section(tag::DIGEST, &[0]);
    let with_delta = |delta: &[u8]| syn().section(tag::DELTA, delta).section(tag::DIGEST, &[0]);
    let version = 5 << 18;
    let flag = ParticipantDelta::new(b"flag", 0, 0, version);
    let flag = flag.entries(&shared(version, b"w", 0, Some(b"on"))).shared().finish();
    let list = [
        ("plain", "No extension. The next three vectors get the same answer.", 0, plain()),
        ("unknown_hello_bits", "Bits 1 to 7 of the hello are ignored.", 0xfe, plain()),
        (
            "unknown_even_sections",
            "Sections with unknown even tags are skipped, also those of two bytes.",
            0,
            plain().section(14, b"reserved").section(100, b"new").section(1000, b""),
        ),
        ("padding", "The contents of padding are ignored.", 0, plain().section(22, b"anything")),
        (
            "another_participant_in_a_syn",
            "A Syn can carry the updates of any participant.",
            0,
            with_delta(&updates(b"p", 1, 0, 1, &set(1, b"k", b"v"))),
        ),
        (
            "gap_in_a_syn",
            "Updates that would leave a gap are skipped, and the stream continues.",
            0,
            with_delta(&updates(b"p", 1, 1, 2, &set(2, b"k", b"v"))),
        ),
        ("shared_key_in_a_syn", "A Syn can carry shared keys.", 0, with_delta(&flag)),
        (
            "unknown_card_lines",
            "A card is stored and forwarded whole, with its unknown lines.",
            0,
            with_delta(&updates(b"p", 1, 0, 1, &card(1, CARD))),
        ),
    ];
    let vector = |(name, meaning, hello, syn): (&str, &str, u8, Craft)| {
        let input = [prefixed(&[hello]), prefixed(&syn.finish())].concat();
        let (host, answer) = feed(&input);
        let (input, answer, after) = (hex(&input), hex(&answer), received_state(&host));
        json!({ "name": name, "meaning": meaning, "hex": input, "answer": answer, "after": after })
    };
    list.into_iter().map(vector).collect()
}

/// Feeds the start of a stream to a new responder. Returns its host, and the bytes that it sends.
fn feed(input: &[u8]) -> (Host, Vec<u8>) {
    let mut host = receiver("");
    let mut exchange = host.exchange(Rounds::Many);
    exchange.receive(&mut host, input).expect("an extension is no error");
    (host, exchange.transmit(usize::MAX))
}

pub(crate) fn check(vectors: &[Value]) {
    let named = |name| vectors.iter().find(|vector| text(vector, "name") == name).expect(name);
    for name in ["unknown_hello_bits", "unknown_even_sections", "padding"] {
        assert_eq!(named(name)["answer"], named("plain")["answer"], "{name}");
    }
    let host = |name| feed(&bytes(named(name), "hex")).0;
    assert!(host("another_participant_in_a_syn").participant(b"p").is_some());
    assert!(host("gap_in_a_syn").participant(b"p").is_none());
    assert_eq!(host("shared_key_in_a_syn").view().get_shared(b"flag"), Some(&b"on"[..]));

    let (mut relay, mut third) = (host("unknown_card_lines"), hosts::host(b"third", 3));
    let mut stream = third.create_stream(Rounds::One, Mode::Pull);
    let mut exchange = relay.exchange(Rounds::One);
    exchange.receive(&mut relay, &stream.transmit(&mut third, usize::MAX)).expect("a Syn");
    stream.receive(&mut third, &exchange.transmit(usize::MAX)).expect("a SynAck");
    assert_eq!(third.participant(b"p").and_then(|copy| copy.card()), Some(CARD));
}
