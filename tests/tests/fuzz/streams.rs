//! Stream rounds with a peer that sends messages in the right order, but with arbitrary contents.
//!
//! The host must answer each message at most once, and the ranges of short ids that it requests
//! must never move backwards.

use plasmid_core::wire::{Kind, Message};
use plasmid_core::{Host, Rounds};
use plasmid_tests::craft::{frames, prefixed};
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::stream::{self, End};
use plasmid_tests::fuzz::{OWN, grammar, host, read_only};
use plasmid_tests::seeds::run_all;

use crate::scaled;

const ROUNDS: u64 = 10_000;

/// The number of peer messages after which the test abandons a round. A peer could prolong a round
/// forever by requesting more in each message.
const MAX_MESSAGES: usize = 40;

/// Delivers `bytes` to the host, and returns its output.
fn send(end: &mut End, host: &mut Host, bytes: &[u8]) -> Vec<u8> {
    end.receive(host, bytes).expect("a message in turn");
    end.transmit(host)
}

/// Runs one round, and returns the number of messages that the peer sent.
fn round(pick: &mut Choices, host: &mut Host) -> usize {
    let mut end = End::new(pick, host, Rounds::One);
    let mut kind = if matches!(end, End::Initiator(_)) { 2 } else { 1 };
    // The first message of each end is its hello.
    let start = send(&mut end, host, &prefixed(&[0]));
    assert_eq!(frames(&start).len(), if kind == 2 { 2 } else { 0 });
    let mut asked = None;
    for count in 1..=MAX_MESSAGES {
        // Skip messages with the host's own id: the host ignores them, or fails the stream on a
        // Syn.
        let message = loop {
            let message = grammar::message_of_kind(pick, kind);
            if Message::decode(&message).expect("a valid message").sender.id != OWN {
                break message;
            }
        };
        let answer = send(&mut end, host, &prefixed(&message));
        let answers = frames(&answer);
        // The first answer of a responder comes after its hello.
        let answers = if kind == 1 { &answers[1..] } else { &answers[..] };
        assert!(answers.len() <= 1, "{} answers", answers.len());
        if let Some(answer) = answers.first() {
            let answer = Message::decode(answer).expect("hosts send valid messages");
            assert_eq!(answer.kind, if kind == 1 { Kind::SynAck } else { Kind::Ack });
            if let Some(digest) = answer.digest.filter(|_| answer.kind == Kind::Ack) {
                let first = digest.range().map_or(0, |range| range.0);
                assert!(asked.is_none_or(|asked| asked <= first), "{asked:?}, then {first}");
                asked = Some(first);
            }
        }
        if end.is_finished() {
            return count;
        }
        kind = 3;
    }
    MAX_MESSAGES
}

#[test]
fn arbitrary_messages_in_the_right_order_do_no_harm() {
    let mut pick = Choices::random(4);
    let (mut host, mut long) = (host::target(&mut pick), 0);
    for number in 0..scaled(ROUNDS) {
        if number % 50 == 0 {
            host = host::target(&mut pick);
        }
        let own = host::own_map(&host);
        long += u64::from(round(&mut pick, &mut host) > 2);
        assert_eq!(host::own_map(&host), own, "the own map has changed");
    }
    assert!(long > scaled(ROUNDS) / 20, "only {long} rounds had more than two messages");
}

#[test]
fn valid_and_broken_pushes_do_no_harm() {
    run_all(scaled(500), &[("accepted pushes", 3.0), ("refused pushes", 2.0)], |seed| {
        let mut rng = fastrand::Rng::with_seed(seed);
        // The first byte enables pushes.
        let input: Vec<u8> = [1].into_iter().chain((0..4_000).map(|_| rng.u8(..))).collect();
        stream::run(&mut Choices::given(&input))
    });
}

#[test]
fn no_message_of_a_follower_changes_the_host() {
    let minimums = [("accepted Syns", 3.0), ("accepted Acks", 0.1), ("accepted pushes", 1.0)];
    run_all(scaled(300), &minimums, |seed| {
        let mut rng = fastrand::Rng::with_seed(seed);
        let input: Vec<u8> = (0..4_000).map(|_| rng.u8(..)).collect();
        read_only::run(&mut Choices::given(&input))
    });
}
