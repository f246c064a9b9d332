//! Streams with pushes: conversations of two hosts, and input that an end must accept or refuse.

use plasmid_core::wire::Message;
use plasmid_core::{Error, Host, Mode, Rounds};
use plasmid_tests::craft::{frames, prefixed};
use plasmid_tests::dump::Dump;
use plasmid_tests::kit::{A, B, Link};
use serde_json::{Value, json};

use super::files::{bytes, named, text, vectors};
use super::hosts::{host, set_all};
use super::json::{error_name, hex, hex_list, message, rule};

const NAMES: [&str; 2] = ["initiator", "responder"];

/// Two hosts with one key each, the ends of their stream, and the turns so far.
struct Pair {
    link: Link,
    turns: Vec<Value>,
}

impl Pair {
    fn new(mode: Mode, pushing: &[usize]) -> Pair {
        let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
        set_all(&mut a, &[(b"color", b"red")]);
        set_all(&mut b, &[(b"shape", b"round")]);
        let mut link = Link::new([a, b], Rounds::Many, mode);
        pushing.iter().for_each(|end| link.enable(*end));
        link.stream.gossip();
        Pair { link, turns: Vec::new() }
    }

    /// Delivers bytes one at a time.
    fn receive(&mut self, to: usize, bytes: &[u8]) -> Result<(), Error> {
        bytes.chunks(1).try_for_each(|byte| self.link.try_receive(to, byte))
    }

    /// Moves and records the bytes that an end has ready. Returns whether there were any.
    fn turn(&mut self, from: usize, cause: &str) -> bool {
        let bytes = self.link.transmit(from, usize::MAX);
        if bytes.is_empty() {
            return false;
        }
        self.receive(1 - from, &bytes).expect("valid input");
        let messages = frames(&bytes).into_iter().filter(|frame| frame.len() > 1);
        let messages = messages.map(|frame| message(&Message::decode(frame).expect("a message")));
        self.turns.push(json!({
            "from": NAMES[from], "cause": cause, "hex": hex(&bytes),
            "messages": messages.collect::<Vec<_>>(),
        }));
        true
    }

    fn settle(&mut self, cause: &str) {
        while self.turn(A, cause) | self.turn(B, cause) {}
    }

    fn change<R>(&mut self, at: usize, cause: &str, change: fn(&mut Host) -> Result<R, Error>) {
        change(&mut self.link.hosts[at]).expect("a valid change");
        self.settle(cause);
    }
}

/// Asserts that the first round and `script` cause the turns of a vector.
fn assert_conversation(name: &str, mode: Mode, pushing: &[usize], script: fn(&mut Pair)) {
    let mut pair = Pair::new(mode, pushing);
    pair.settle("The first round.");
    script(&mut pair);
    let (turns, vector) = (json!(pair.turns), named("pushes.json", name));
    assert!(turns == vector["turns"], "{name} has other turns: {turns:#}");
    assert_eq!(pair.link.stream.rounds(), vector["rounds"], "{name}");
}

#[test]
fn hosts_have_these_conversations() {
    let writes = |pair: &mut Pair| {
        pair.change(A, "a sets color to blue.", |a| a.set(b"color", b"blue"));
        pair.change(B, "b deletes shape.", |b| b.delete(b"shape"));
        pair.change(B, "b sets a shared key.", |b| b.set_shared(b"flag", b"on", None));
        pair.link.stream.gossip();
        pair.settle("The second round.");
    };
    assert_conversation("writes", Mode::PushPull, &[A, B], writes);
    assert_conversation("pull", Mode::Pull, &[A, B], writes);
    assert_conversation("only_the_initiator", Mode::PushPull, &[A], writes);
    assert_conversation("only_the_responder", Mode::PushPull, &[B], writes);
    assert_conversation("during_a_round", Mode::PushPull, &[A, B], |pair| {
        pair.link.stream.gossip();
        pair.turn(A, "The second round starts.");
        set_all(&mut pair.link.hosts[A], &[(b"color", b"blue")]);
        pair.settle("a sets color to blue before the SynAck arrives.");
    });
    assert_conversation("new_generation", Mode::PushPull, &[A, B], |pair| {
        pair.change(B, "b starts a new generation.", Host::renew);
        pair.change(B, "b deletes shape.", |b| b.delete(b"shape"));
    });
    assert_conversation("ping", Mode::PushPull, &[A, B], |pair| {
        pair.link.pusher(A).ping();
        pair.turn(A, "a asks for a sign of life.");
        pair.turn(B, "b answers.");
        assert!(pair.link.transmit(A, usize::MAX).is_empty(), "the answer is not a ping");
    });
    assert_conversation("relay", Mode::PushPull, &[A, B], |pair| {
        for (direct, cause) in [(Some(vec![16, 48]), "a asks."), (None, "a withdraws.")] {
            pair.link.pusher(A).ask_to_forward(direct);
            pair.settle(cause);
        }
    });
}

/// Splits an input into the first round and the last message.
fn split(vector: &Value) -> (Vec<u8>, Vec<u8>) {
    let input = bytes(vector, "hex");
    let [hello, first, last] = frames(&input)[..] else { panic!("three frames: {vector}") };
    ([prefixed(hello), prefixed(first)].concat(), prefixed(last))
}

/// Asserts that a new end accepts or refuses `last` after `round`, as the vector says.
fn check_input(vector: &Value, to: usize, round: &[u8], last: &[u8]) {
    let name = format!("{} to the {}", text(vector, "name"), NAMES[to]);
    let mut pair = Pair::new(Mode::PushPull, &[A, B]);
    pair.link.transmit(to, usize::MAX);
    pair.receive(to, round).expect("a valid round");
    pair.link.transmit(to, usize::MAX);
    let before = Dump::of(&pair.link.hosts[to]);
    match pair.receive(to, last) {
        Ok(()) => {
            assert!(vector["error"].is_null(), "{name} is not refused");
            assert!(pair.link.hosts[to].participant(b"p").is_some(), "{name} is not applied");
            let relay = pair.link.pusher(to).peer_request().map(hex_list);
            assert_eq!(json!(relay), vector["relay"], "{name}");
            let starts_round = to == A && !pair.link.transmit(to, usize::MAX).is_empty();
            assert_eq!(starts_round, vector["starts_round"], "{name}");
        }
        Err(error) => {
            assert_eq!(error_name(error), vector["error"], "{name}");
            assert_eq!(rule(error), vector["rule"], "{name}");
            assert_eq!(Dump::of(&pair.link.hosts[to]), before, "{name}");
        }
    }
}

#[test]
fn an_end_accepts_or_refuses_these_inputs() {
    for vector in vectors("pushes.json") {
        if vector["turns"].is_null() {
            let to = if text(&vector, "to") == "initiator" { A } else { B };
            let (round, last) = split(&vector);
            check_input(&vector, to, &round, &last);
        }
    }
}

/// The file has these long inputs only for the initiator.
#[test]
fn the_responder_has_the_same_limit_of_direct_peers() {
    let plain = vectors("pushes.json").into_iter().find(|vector| vector["to"] == "responder");
    let (round, _) = split(&plain.expect("an input"));
    for name in ["most_direct_peers", "too_many_direct_peers"] {
        let vector = named("pushes.json", name);
        let (_, last) = split(&vector);
        check_input(&vector, B, &round, &last);
    }
}
