//! Streams with pushes: conversations of two hosts, and input that an end must accept or refuse.

use plasmid_core::wire::{Message, cluster_hash};
use plasmid_core::{Error, Exchange, Host, Mode, Rounds, Stream};
use plasmid_tests::craft::{Craft, digest, frames, more, prefixed, push, set, tag, updates, want};
use plasmid_tests::dump::Dump;
use serde_json::{Value, json};

use super::hosts::{host, set_all};
use super::json::{hex, message, u64_hex};

const INITIATOR: usize = 0;
const RESPONDER: usize = 1;
const NAMES: [&str; 2] = ["initiator", "responder"];

/// The vectors in `pushes.json`.
pub(crate) fn vectors() -> Vec<Value> {
    [conversations(), inputs()].concat()
}

/// Two hosts with one key each, the ends of their stream, and the turns so far.
struct Pair {
    hosts: [Host; 2],
    stream: Stream,
    exchange: Exchange,
    turns: Vec<Value>,
}

impl Pair {
    fn new(mode: Mode, enables: [bool; 2]) -> Pair {
        let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
        set_all(&mut a, &[(b"color", b"red")]);
        set_all(&mut b, &[(b"shape", b"round")]);
        let (mut stream, mut exchange) =
            (a.create_stream(Rounds::Many, mode), b.exchange(Rounds::Many));
        if enables[INITIATOR] {
            stream.enable_push(&mut a);
        }
        if enables[RESPONDER] {
            exchange.enable_push(&mut b);
        }
        stream.gossip();
        Pair { hosts: [a, b], stream, exchange, turns: Vec::new() }
    }

    fn transmit(&mut self, from: usize) -> Vec<u8> {
        let host = &mut self.hosts[from];
        if from == INITIATOR {
            self.stream.push(host);
            self.stream.transmit(host, usize::MAX)
        } else {
            self.exchange.push(host);
            self.exchange.transmit(usize::MAX)
        }
    }

    /// Delivers bytes one at a time.
    fn receive(&mut self, to: usize, bytes: &[u8]) -> Result<(), Error> {
        bytes.chunks(1).try_for_each(|byte| match to {
            INITIATOR => self.stream.receive(&mut self.hosts[to], byte),
            _ => self.exchange.receive(&mut self.hosts[to], byte),
        })
    }

    /// Moves and records the bytes that an end has ready. Returns whether there were any.
    fn turn(&mut self, from: usize, cause: &str) -> bool {
        let bytes = self.transmit(from);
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
        while self.turn(INITIATOR, cause) | self.turn(RESPONDER, cause) {}
    }

    fn change<R>(&mut self, at: usize, cause: &str, change: fn(&mut Host) -> Result<R, Error>) {
        change(&mut self.hosts[at]).expect("a valid change");
        self.settle(cause);
    }

    /// The request to relay that an end has received.
    fn relay(&mut self, at: usize) -> Value {
        let pusher = if at == INITIATOR { self.stream.pusher() } else { self.exchange.pusher() };
        let direct = pusher.and_then(|pusher| pusher.peer_relay());
        json!(direct.map(|direct| direct.iter().copied().map(u64_hex).collect::<Vec<_>>()))
    }
}

fn conversations() -> Vec<Value> {
    let record = |name: &str, meaning: &str, mode, enables, script: fn(&mut Pair)| {
        let mut pair = Pair::new(mode, enables);
        pair.settle("The first round.");
        script(&mut pair);
        let (rounds, turns) = (pair.stream.rounds(), pair.turns);
        json!({ "name": name, "meaning": meaning, "rounds": rounds, "turns": turns })
    };
    let both = |name, meaning, script| record(name, meaning, Mode::PushPull, [true; 2], script);
    let writes = |pair: &mut Pair| {
        pair.change(INITIATOR, "a sets color to blue.", |a| a.set(b"color", b"blue"));
        pair.change(RESPONDER, "b deletes shape.", |b| b.delete(b"shape"));
        pair.change(RESPONDER, "b sets a shared key.", |b| b.set_shared(b"flag", b"on", None));
        pair.stream.gossip();
        pair.settle("The second round.");
    };
    let alone = |name, meaning, enables| record(name, meaning, Mode::PushPull, enables, writes);
    vec![
        both("writes", "Each write takes one push. Only the first round announces them.", writes),
        record("pull", "An initiator that pulls pushes no updates.", Mode::Pull, [true; 2], writes),
        alone("only_the_initiator", "Every Syn announces pushes, and none is sent.", [true, false]),
        alone("only_the_responder", "The responder announces nothing by itself.", [false, true]),
        both("during_a_round", "A push does not take a turn.", |pair| {
            pair.stream.gossip();
            pair.turn(INITIATOR, "The second round starts.");
            set_all(&mut pair.hosts[INITIATOR], &[(b"color", b"blue")]);
            pair.settle("a sets color to blue before the SynAck arrives.");
        }),
        both("new_generation", "The responder asks for a round.", |pair| {
            pair.change(RESPONDER, "b starts a new generation.", Host::renew);
            pair.change(RESPONDER, "b deletes shape.", |b| b.delete(b"shape"));
        }),
        both("ping", "A ping is answered with a push, although nothing has changed.", |pair| {
            pair.stream.pusher().expect("pushes are enabled").ping();
            pair.turn(INITIATOR, "a asks for a sign of life.");
            pair.turn(RESPONDER, "b answers.");
            assert!(pair.transmit(INITIATOR).is_empty(), "the answer is not a ping");
        }),
        both("relay", "The initiator asks for a relay, and withdraws the request.", |pair| {
            for (direct, cause) in [(Some(vec![16, 48]), "a asks."), (None, "a withdraws.")] {
                pair.stream.pusher().expect("pushes are enabled").set_relay(direct);
                pair.settle(cause);
            }
        }),
    ]
}

/// Returns the vector for input to a new end that has enabled pushes. The input is a hello, a
/// message that completes the first round, and `last`. Asserts that a refusal changes nothing.
fn input(name: &str, meaning: &str, to: usize, features: Option<&[u8]>, last: Craft) -> Value {
    let first = match to {
        INITIATOR => craft(2),
        _ => craft(1).section(tag::PULL, b"").section(tag::DIGEST, &digest(&[])),
    };
    let first = features.into_iter().fold(first, |first, body| first.section(tag::FEATURES, body));
    let (start, last) = ([prefixed(&[0]), prefixed(&first.finish())].concat(), last.finish());
    let mut pair = Pair::new(Mode::PushPull, [true; 2]);
    pair.transmit(to);
    pair.receive(to, &start).expect("a valid round");
    pair.transmit(to);
    let before = Dump::of(&pair.hosts[to]);
    let all = hex(&[start, prefixed(&last)].concat());
    let mut vector = json!({ "name": name, "meaning": meaning, "to": NAMES[to], "hex": all });
    match pair.receive(to, &prefixed(&last)) {
        Ok(()) => {
            assert!(pair.hosts[to].participant(b"p").is_some(), "{name} is not applied");
            vector["relay"] = pair.relay(to);
            vector["starts_round"] = json!(to == INITIATOR && !pair.transmit(to).is_empty());
        }
        Err(Error::Malformed(rule)) => {
            assert_eq!(Dump::of(&pair.hosts[to]), before, "{name}");
            (vector["error"], vector["rule"]) = (json!("malformed"), json!(rule));
        }
        Err(error) => panic!("{name}: {error}"),
    }
    vector
}

fn craft(kind: u8) -> Craft {
    Craft::new(kind, cluster_hash(b""))
}

fn inputs() -> Vec<Value> {
    let with = |kind| craft(kind).section(tag::DELTA, &updates(b"p", 1, 0, 1, &set(1, b"k", b"v")));
    let body = |body: &[u8]| with(3).section(tag::PUSH, body);
    let marked = |message: Craft| message.section(tag::PUSH, &[0]);
    let asking = |tag, body: &[u8]| marked(with(3).section(tag, body));
    let peers = |count: u64| body(&push(2, &(0..count).map(|n| 16 * n).collect::<Vec<_>>()));
    let (no_answer, ascending) = ("A push asks for no answer.", "The short ids ascend strictly.");
    let accepted = [
        ("plain", "A push with one update.", body(&[0])),
        ("asks_for_round", "Bit 0 asks for a round.", body(&[1])),
        ("unknown_flags", "The receiver ignores bits 4 to 7.", body(&[0xf0])),
        ("no_direct_peers", "A request to relay can list no peers.", peers(0)),
        ("most_direct_peers", "A request to relay can list 1,024 peers.", peers(1024)),
        ("more_without_from", "This `more` needs no answer.", asking(tag::MORE, &more(1, None))),
    ];
    let refused = [
        ("syn", "A push is an Ack.", marked(with(1).section(tag::DIGEST, &digest(&[])))),
        ("syn_ack", "A push is an Ack.", marked(with(2))),
        ("want", no_answer, asking(tag::WANT, &want(&[(112, 1)]))),
        ("digest", no_answer, asking(tag::DIGEST, &digest(&[]))),
        ("more_with_from", no_answer, asking(tag::MORE, &more(1, Some(16)))),
        ("empty_section", "The section starts with its flags.", body(&[])),
        ("partial_short_id", "The section ends within a short id.", body(&push(2, &[16])[..8])),
        ("too_many_direct_peers", "A push has at most 1,024 short ids.", peers(1025)),
        ("descending_peers", ascending, body(&push(2, &[32, 16]))),
        ("repeated_peer", ascending, body(&push(2, &[16, 16]))),
        ("peers_without_request", "Short ids need bit 1.", body(&push(0, &[16]))),
        ("peers_with_withdrawal", "Short ids need bit 1.", body(&push(4, &[16]))),
        ("request_and_withdrawal", "Bits 1 and 2 exclude each other.", body(&[6])),
        ("no_section", "Without the section, an Ack is out of turn.", with(3)),
    ];
    let features: [(_, _, Option<&[u8]>, _); 5] = [
        (
            "unknown_features",
            "The receiver ignores other bits and bytes.",
            Some(&[0x83, 1, 9]),
            true,
        ),
        ("no_features", "Before the agreement, a push is out of turn.", None, false),
        ("other_feature", "Only bit 0 announces pushes.", Some(&[2]), false),
        ("empty_features", "A section without flags announces nothing.", Some(&[]), false),
        ("broken_features", "A section without a Varint announces nothing.", Some(&[0x81]), false),
    ];
    let agreed =
        |is_valid| move |(name, meaning, last)| (name, meaning, Some(&[1][..]), last, is_valid);
    let all = (accepted.map(agreed(true)).into_iter().chain(refused.map(agreed(false)))).chain(
        features.map(|(name, meaning, features, ok)| (name, meaning, features, body(&[0]), ok)),
    );
    let vector = |(name, meaning, features, last, is_valid): (&str, &str, _, Craft, bool)| {
        let [vector, other] =
            [INITIATOR, RESPONDER].map(|to| input(name, meaning, to, features, last.clone()));
        assert_eq!(vector["error"].is_null(), is_valid, "{name}");
        assert_eq!((&vector["error"], &vector["relay"]), (&other["error"], &other["relay"]));
        // Both ends follow the same rules. The file has the long inputs only once.
        if last.finish().len() > 1000 { vec![vector] } else { vec![vector, other] }
    };
    all.flat_map(vector).collect()
}
