//! Byte streams: complete rounds between two hosts, and input that a receiver must refuse.

use plasmid_core::wire::Message;
use plasmid_core::{Config, Digests, Error, Exchange, Host, Mode, Rounds, Stream};
use plasmid_tests::craft::frames;
use serde_json::Value;

use super::files::{bytes, text, vectors};
use super::hosts::{disjoint_hosts, host_with, sketches};
use super::json::{error_name, hex, rule};

/// The hello of an end that does not accept compressed messages.
const HELLO: &[u8] = &[0];

/// Creates the two hosts of every vector, each with one update. The arguments select their option
/// `digests`.
fn hosts([a, b]: [&str; 2]) -> (Host, Host) {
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
    (a, b)
}

fn write_before(round: u64, initiator: &mut Host) {
    if round == 3 {
        initiator.set(b"color", b"blue").expect("a small value");
    }
}

fn mode_of(name: &str) -> Mode {
    if name == "pull" { Mode::Pull } else { Mode::PushPull }
}

/// Replays a conversation: new hosts must send the same bytes, and accept them one byte at a time.
fn check_valid(vector: &Value) {
    let (mut a, mut b) = hosts(["initiator", "responder"].map(|end| text(vector, end)));
    let mut stream = a.create_stream(Rounds::Many, mode_of(text(vector, "mode")));
    let mut exchange = b.exchange(Rounds::Many);
    for turn in vector["turns"].as_array().expect("turns") {
        let bytes = bytes(turn, "hex");
        if text(turn, "from") == "initiator" {
            let mut sent = stream.transmit(&mut a, usize::MAX);
            if sent.is_empty() {
                write_before(stream.rounds() + 1, &mut a);
                stream.gossip();
                sent = stream.transmit(&mut a, usize::MAX);
            }
            assert_eq!(hex(&sent), text(turn, "hex"));
            for byte in bytes {
                exchange.receive(&mut b, &[byte]).expect("valid input");
            }
        } else {
            assert_eq!(hex(&exchange.transmit(usize::MAX)), text(turn, "hex"));
            for byte in bytes {
                stream.receive(&mut a, &[byte]).expect("valid input");
            }
        }
    }
    assert_eq!((stream.rounds(), exchange.rounds()), (3, 3));
    assert!(stream.transmit(&mut a, usize::MAX).is_empty());
    assert!(exchange.transmit(usize::MAX).is_empty());
    let value = |host: &Host, id: &[u8], key: &[u8]| {
        host.participant(id).and_then(|copy| copy.get(key).map(<[u8]>::to_vec))
    };
    assert_eq!(value(&a, b"b", b"shape"), Some(b"round".to_vec()));
    let has_pushed = text(vector, "mode") == "push-pull";
    assert_eq!(value(&b, b"a", b"color"), has_pushed.then(|| b"blue".to_vec()));
}

/// One end of a stream.
enum End {
    Initiator(Stream),
    Responder(Exchange),
}

/// Feeds `bytes` in chunks of `step` to a new initiator or responder (`to`), and discards its
/// output. An initiator sends its Syn first.
fn feed(to: &str, bytes: &[u8], step: usize) -> Result<(), Error> {
    let (mut a, mut b) = hosts(["smallest"; 2]);
    let mut end = if to == "initiator" {
        let mut stream = a.create_stream(Rounds::Many, Mode::PushPull);
        stream.gossip();
        stream.transmit(&mut a, usize::MAX);
        End::Initiator(stream)
    } else {
        End::Responder(b.exchange(Rounds::Many))
    };
    bytes.chunks(step).try_for_each(|bytes| match &mut end {
        End::Initiator(stream) => {
            stream.receive(&mut a, bytes)?;
            stream.transmit(&mut a, usize::MAX);
            Ok(())
        }
        End::Responder(exchange) => {
            exchange.receive(&mut b, bytes)?;
            exchange.transmit(usize::MAX);
            Ok(())
        }
    })
}

fn check_refused(vector: &Value) {
    let (name, bytes) = (text(vector, "name"), bytes(vector, "hex"));
    for step in [1, 2, bytes.len()] {
        let error = feed(text(vector, "to"), &bytes, step).expect_err(name);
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
    let mut stream = a.create_stream(Rounds::One, Mode::Pull);
    let mut exchange = b.exchange(Rounds::One);
    let mut turns = 0;
    while !stream.is_finished() {
        let out = stream.transmit(&mut a, usize::MAX);
        for frame in frames(&out).into_iter().filter(|frame| *frame != HELLO) {
            let message = Message::decode(frame).expect("a valid message");
            assert!(message.delta.is_none() && message.more.is_none());
            turns += 1;
        }
        exchange.receive(&mut b, &out).expect("valid input");
        stream.receive(&mut a, &exchange.transmit(usize::MAX)).expect("valid input");
    }
    assert!(turns > 1, "the first sketch was too small");
    assert_eq!((a.view().participants().len(), b.view().participants().len()), (101, 51));
}
