//! Byte streams: complete rounds between two hosts, and input that a receiver must refuse.

use plasmid_core::wire::{self, Kind, Message};
use plasmid_core::{Config, Digests, Error, Exchange, Host, Mode, Rounds, Stream};
use plasmid_tests::craft::{
    Craft, digest, frames, more, prefixed, set, tag, updates, varint, want,
};
use serde_json::{Value, json};

use super::hosts::host_with;
use super::json::hex;
use super::requests::{disjoint_hosts, sketches};
use super::{bytes, error_name, text};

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

/// The vectors in `streams.json`.
pub(crate) fn vectors() -> Vec<Value> {
    let both = "Both hosts receive updates.";
    let mut list = vec![
        conversation("pull", ["smallest"; 2], "Only a receives updates."),
        conversation("push-pull", ["smallest"; 2], both),
        conversation("push-pull", ["sketch"; 2], "Both hosts use sketches."),
        conversation("push-pull", ["sketch", "plain"], "Every host reads sketches and digests."),
    ];
    list.extend(refused());
    list
}

/// Records the bytes of three rounds, turn by turn. The hosts are in sync in the second round.
/// Before the third, the initiator writes a new value.
fn conversation(mode: &str, digests: [&str; 2], meaning: &str) -> Value {
    let (mut a, mut b) = hosts(digests);
    let mut stream = a.create_stream(Rounds::Many, mode_of(mode));
    let mut exchange = b.exchange(Rounds::Many);
    let mut turns = Vec::new();
    for round in 1..=3 {
        write_before(round, &mut a);
        stream.gossip();
        while stream.rounds() < round || exchange.rounds() < round {
            let out = stream.transmit(&mut a, usize::MAX);
            exchange.receive(&mut b, &out).expect("valid input");
            let back = exchange.transmit(usize::MAX);
            stream.receive(&mut a, &back).expect("valid input");
            let turn = |from: &str, bytes: &[u8]| json!({ "from": from, "hex": hex(bytes) });
            turns.extend([turn("initiator", &out), turn("responder", &back)]);
        }
    }
    turns.retain(|turn| turn["hex"] != "");
    let [a, b] = digests;
    let name = if digests == ["smallest"; 2] { mode.into() } else { format!("{mode}_{a}_{b}") };
    json!({
        "name": name, "meaning": meaning, "mode": mode, "initiator": a, "responder": b,
        "turns": turns,
    })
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
pub(crate) fn check_valid(vector: &Value) {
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
    let value = |host: &Host, id: &[u8], key: &[u8]| {
        host.participant(id).and_then(|copy| copy.get(key).map(<[u8]>::to_vec))
    };
    assert_eq!(value(&a, b"b", b"shape"), Some(b"round".to_vec()));
    let has_pushed = text(vector, "mode") == "push-pull";
    assert_eq!(value(&b, b"a", b"color"), has_pushed.then(|| b"blue".to_vec()));
}

fn refused() -> Vec<Value> {
    let cluster = wire::cluster_hash(b"");
    let craft = |kind| Craft::new(kind, cluster);
    let delta = updates(b"p", 1, 0, 1, &set(1, b"k", b"v"));
    let syn = craft(1).section(tag::DIGEST, &digest(&[(112, 1, 5)])).finish();
    let pull = craft(1).section(tag::PULL, b"").section(tag::DIGEST, &[0]).finish();
    let syn_ack = craft(2).section(tag::DELTA, &delta).finish();
    let wants = craft(2).section(tag::WANT, &want(&[(112, 1)])).finish();
    let ack = craft(3).section(tag::DELTA, &delta).finish();
    let cut = craft(3).section(tag::MORE, &more(1, Some(16))).finish();
    let foreign = Craft::new(1, cluster ^ 1).section(tag::DIGEST, &[0]).finish();
    let compressed = [&[0][..], &varint(syn.len() as u64), &syn].concat();

    let mut list = Vec::new();
    let mut add = |name: &str, meaning: &str, to: &str, bytes: Vec<u8>| {
        let (error, rule) = match feed(to, &bytes, 1) {
            Err(Error::Malformed(rule)) => ("malformed", Some(rule)),
            Err(error) => (error_name(error), None),
            Ok(()) => panic!("{name} is not refused"),
        };
        list.push(json!({
            "name": name, "meaning": meaning, "to": to, "hex": hex(&bytes),
            "error": error, "rule": rule,
        }));
    };
    let after_hello = |frames: &[&[u8]]| {
        let frames = [&[HELLO], frames].concat();
        frames.iter().flat_map(|frame| prefixed(frame)).collect::<Vec<u8>>()
    };
    let (responder, initiator) = ("responder", "initiator");
    add("length_without_end", "A length has at most nine bytes.", responder, vec![0xff; 9]);
    add("length_not_shortest", "0 encoded as 8000.", responder, vec![0x80, 0]);
    add("no_hello", "The first frame must be a hello of one byte.", responder, prefixed(&syn));
    add("empty_hello", "The first frame must be a hello of one byte.", responder, vec![0]);
    add("no_message", "This frame is not a message.", responder, after_hello(&[b"what"]));
    add("empty_frame", "There is no empty message.", responder, after_hello(&[b""]));
    let meaning = "The responder has not enabled compression.";
    add("compressed", meaning, responder, after_hello(&[&compressed]));
    add("foreign", "A valid Syn of another cluster.", responder, after_hello(&[&foreign]));
    add("starts_with_syn_ack", "A round starts with a Syn.", responder, after_hello(&[&syn_ack]));
    let meaning = "The responder wants something, so an Ack must follow.";
    add("syn_for_ack", meaning, responder, after_hello(&[&syn, &syn]));
    let meaning = "The responder wants nothing, so the round is over.";
    add("ack_after_pull", meaning, responder, after_hello(&[&pull, &ack]));
    add("syn_for_syn_ack", "A SynAck must follow.", initiator, after_hello(&[&syn]));
    add("ack_for_syn_ack", "A SynAck must follow.", initiator, after_hello(&[&ack]));
    let meaning = "The SynAck asked for nothing, so the round is over.";
    add("syn_ack_twice", meaning, initiator, after_hello(&[&syn_ack, &syn_ack]));
    add("ack_for_nothing", meaning, initiator, after_hello(&[&syn_ack, &ack]));
    let meaning = "The initiator has sent what was wanted, and wants nothing itself.";
    add("ack_after_a_want", meaning, initiator, after_hello(&[&wants, &ack]));
    let rest = craft(2).section(tag::MORE, &more(1, Some(16))).finish();
    let meaning =
        "The SynAck was truncated, so the initiator asks for the rest. An Ack must follow.";
    add("syn_ack_for_the_rest", meaning, initiator, after_hello(&[&rest, &syn_ack]));
    let meaning = "The second Ack is not truncated, so it ends the round.";
    add("ack_after_the_rest", meaning, initiator, after_hello(&[&rest, &cut, &ack, &ack]));
    list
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

pub(crate) fn check_refused(vector: &Value) {
    let bytes = bytes(vector, "hex");
    for step in [1, 2, bytes.len()] {
        let error = feed(text(vector, "to"), &bytes, step).expect_err(text(vector, "name"));
        assert_eq!(error_name(error), text(vector, "error"), "{}", text(vector, "name"));
    }
}

/// Each end starts with its hello. After that, each turn is one message.
#[test]
fn a_turn_is_one_message() {
    for vector in vectors().iter().filter(|vector| vector["error"].is_null()) {
        let mut has_started = [false; 2];
        for turn in vector["turns"].as_array().expect("turns") {
            let bytes = bytes(turn, "hex");
            let mut frames = frames(&bytes);
            let is_responder = text(turn, "from") == "responder";
            if !std::mem::replace(&mut has_started[usize::from(is_responder)], true) {
                assert_eq!(frames.remove(0), HELLO);
            }
            assert_eq!(frames.len(), 1);
            let first = if is_responder { Kind::SynAck } else { Kind::Syn };
            let kind = Message::decode(frames[0]).expect("a valid message").kind;
            assert!([first, Kind::Ack].contains(&kind));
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
