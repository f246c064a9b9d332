//! The extension points of the wire format: input from a later version that a host must tolerate.

use plasmid_core::{Host, Mode, Rounds};
use plasmid_tests::kit::stream_round;

use super::files::{bytes, named, text, vectors};
use super::hosts::{host, receiver};
use super::json::{hex, received_state};

const CARD: &[u8] = b"at 10.0.0.7:7527\nat 10.0.0.8:7527 quic\nzone eu-1\n";

/// Feeds the start of a stream to a new responder. Returns its host, and the bytes that it sends.
fn feed(input: &[u8]) -> (Host, Vec<u8>) {
    let mut host = receiver("");
    let mut exchange = host.exchange(Rounds::Many);
    exchange.receive(&mut host, input).expect("an extension is no error");
    (host, exchange.transmit(usize::MAX))
}

#[test]
fn hosts_tolerate_these_extensions() {
    for vector in vectors("extensions.json") {
        let name = text(&vector, "name");
        let (host, answer) = feed(&bytes(&vector, "hex"));
        assert_eq!(hex(&answer), vector["answer"], "{name}");
        assert_eq!(received_state(&host), vector["after"], "{name}");
    }
}

#[test]
fn a_card_is_forwarded_with_its_unknown_lines() {
    let (mut relay, _) = feed(&bytes(&named("extensions.json", "unknown_card_lines"), "hex"));
    let mut third = host(b"third", 3);
    stream_round(&mut third, &mut relay, Mode::Pull);
    assert_eq!(third.participant(b"p").and_then(|copy| copy.card()), Some(CARD));
}
