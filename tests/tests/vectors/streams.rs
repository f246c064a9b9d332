//! Byte streams: complete rounds between two hosts, and input that a receiver must refuse.

use plasmid_core::wire::Message;
use plasmid_core::{Config, Digests, Error, Host, Mode, Rounds};
use plasmid_tests::kit::{A, B, Link, stream_round, value};
use serde_json::Value;

use super::files::{bytes, text, vectors};
use super::hosts::{disjoint_hosts, host_with, sketches};
use super::json::{error_name, hex, rule};

/// Creates the two hosts of every vector, each with one update. The arguments select their option
/// `digests`.
fn hosts([a, b]: [&str; 2]) -> [Host; 2] {
    let config = |digests| {
        let digests = match digests {
            "plain" => Digests::Plain,
            "sketch" => Digests::Sketch,
            _ => Digests::Smallest,
        };
        Config { digests, ..Config::default() }
    };
    let (mut a, mut b) = (host_with(b"a", 1, config(a)), host_with(b"b", 2, config(b)));
    a.set(b"color", b"red").expect("a small value");
    b.set(b"shape", b"round").expect("a small value");
    [a, b]
}

fn end(name: &str) -> usize {
    if name == "initiator" { A } else { B }
}

/// Replays a conversation: new hosts must send the same bytes, and accept them one byte at a time.
fn check_valid(vector: &Value) {
    let hosts = hosts(["initiator", "responder"].map(|end| text(vector, end)));
    let mode = if vector["mode"] == "pull" { Mode::Pull } else { Mode::PushPull };
    let mut link = Link::new(hosts, Rounds::Many, mode);
    for turn in vector["turns"].as_array().expect("turns") {
        let from = end(text(turn, "from"));
        let mut sent = link.transmit(from, usize::MAX);
        if from == A && sent.is_empty() {
            if link.stream.rounds() == 2 {
                link.hosts[A].set(b"color", b"blue").expect("a small value");
            }
            link.stream.gossip();
            sent = link.transmit(A, usize::MAX);
        }
        assert_eq!(hex(&sent), text(turn, "hex"));
        sent.chunks(1).for_each(|byte| link.receive(1 - from, byte));
    }
    assert_eq!((link.stream.rounds(), link.exchange.rounds()), (3, 3));
    assert!(link.settle().is_empty());
    assert_eq!(value(&link.hosts[A], b"b", b"shape"), Some(&b"round"[..]));
    let pushed = (mode == Mode::PushPull).then_some(&b"blue"[..]);
    assert_eq!(value(&link.hosts[B], b"a", b"color"), pushed);
}

/// Feeds `bytes` in chunks of `step` to a new initiator or responder (`to`), and discards its
/// output. An initiator sends its Syn first.
fn feed(to: usize, bytes: &[u8], step: usize) -> Result<(), Error> {
    let mut link = Link::new(hosts(["smallest"; 2]), Rounds::Many, Mode::PushPull);
    link.stream.gossip();
    for chunk in bytes.chunks(step) {
        link.drain(to);
        link.try_receive(to, chunk)?;
    }
    Ok(())
}

fn check_refused(vector: &Value) {
    let (name, bytes) = (text(vector, "name"), bytes(vector, "hex"));
    for step in [1, 2, bytes.len()] {
        let error = feed(end(text(vector, "to")), &bytes, step).expect_err(name);
        assert_eq!(error_name(error), vector["error"], "{name}");
        if step == 1 {
            assert_eq!(rule(error), vector["rule"], "{name}");
        }
    }
}

#[test]
fn streams_contain_these_bytes() {
    for vector in vectors("streams.json") {
        if vector["error"].is_null() {
            check_valid(&vector);
        } else {
            check_refused(&vector);
        }
    }
}

/// In a pull, the initiator sends no updates. So it must never send the section `more` either, even
/// after an undecodable sketch. Otherwise the responder would describe its whole state to get the
/// announced updates.
#[test]
fn a_pull_offers_nothing() {
    let (mut a, mut b) = disjoint_hosts(&sketches(), 100);
    let [sent, _] = stream_round(&mut a, &mut b, Mode::Pull);
    for frame in &sent {
        let message = Message::decode(frame).expect("a valid message");
        assert!(message.delta.is_none() && message.more.is_none());
    }
    assert!(sent.len() > 1, "the first sketch was too small");
    assert_eq!((a.view().participants().len(), b.view().participants().len()), (101, 51));
}
