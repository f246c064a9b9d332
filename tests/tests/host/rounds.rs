//! Tests how much one round on a stream transfers. The initiator must receive all updates that the
//! responder held at the start.

use plasmid_core::wire::Message;
use plasmid_core::{Config, Digests, Host, Mode, Rounds};
use plasmid_tests::kit::{A, B, Link, fill, host, host_with, len, stream_round, teach};

/// The limits of a message on a stream.
const MAX_BYTES: usize = 256 << 10;
const MAX_UPDATES: usize = 4096;

/// Runs one round on a new stream, and checks the limits of its messages. Returns their number.
fn round(a: &mut Host, b: &mut Host, mode: Mode) -> usize {
    let frames = stream_round(a, b, mode).concat();
    for frame in &frames {
        assert!(frame.len() <= MAX_BYTES, "{} bytes", frame.len());
        let message = Message::decode(frame).expect("hosts send valid messages");
        let updates: usize = message.updates().map(|delta| delta.entries.count()).sum();
        assert!(updates <= MAX_UPDATES, "{updates} updates");
    }
    frames.len()
}

fn newcomer(number: u32) -> Host {
    let mut newcomer = host(number.to_be_bytes());
    newcomer.set(b"k", b"v").expect("a small value");
    newcomer
}

/// Sends `host` one update for each of `count` participants whose ids start with `prefix`.
fn add_participants(host: &mut Host, prefix: u8, count: u32) {
    let ids = (0..count).map(|number| [&[prefix][..], &number.to_be_bytes()].concat());
    teach(host, &Vec::from_iter(ids), 1);
}

/// A hub that knows few participants, and one that knows 10,000, pull one newcomer after the other.
#[test]
#[ignore = "a slow simulation"]
fn every_newcomer_is_pulled_in_one_round() {
    for (known, newcomers) in [(1, 2_000), (10_000, 200)] {
        let mut hub = host(b"hub");
        add_participants(&mut hub, b'p', known);
        for number in 0..newcomers {
            let mut newcomer = newcomer(number);
            let messages = round(&mut hub, &mut newcomer, Mode::Pull);
            assert_eq!(len(&hub, newcomer.id()), 1, "newcomer {number}, after {messages} messages");
            assert_eq!(newcomer.view().participants().len(), 1, "a pull sends nothing");
        }
    }
}

#[test]
#[ignore = "a slow simulation"]
fn every_newcomer_and_the_hub_know_all_after_one_round() {
    let mut hub = host(b"hub");
    hub.set(b"k", b"v").expect("a small value");
    for number in 0..1_000 {
        let mut newcomer = newcomer(number);
        let messages = if number % 2 == 0 {
            round(&mut hub, &mut newcomer, Mode::PushPull)
        } else {
            round(&mut newcomer, &mut hub, Mode::PushPull)
        };
        assert_eq!(len(&hub, newcomer.id()), 1, "newcomer {number}, after {messages} messages");
        assert_eq!(newcomer.view().participants().len(), number as usize + 2, "newcomer {number}");
    }
}

#[test]
fn a_round_transfers_more_than_one_message_holds() {
    let (mut a, mut b) = (host(b"a"), host(b"b"));
    fill(&mut b, 20_000, 1_000);
    let messages = round(&mut a, &mut b, Mode::Pull);
    assert_eq!(len(&a, b"b"), 20_000);
    // Each message with updates is answered by a request for the rest.
    assert!(messages <= 2 * (20_000 * 1_020 / MAX_BYTES + 2), "{messages} messages");

    // Small updates are limited by their number.
    let mut c = host(b"c");
    fill(&mut c, 50_000, 1);
    let messages = round(&mut a, &mut c, Mode::Pull);
    assert_eq!(len(&a, b"c"), 50_000);
    assert!(messages >= 50_000 / MAX_UPDATES, "{messages} messages");
}

/// If there are more differences than expected, a sketch can be decoded only in part.
#[test]
fn a_round_transfers_everything_if_a_sketch_shows_only_a_part() {
    for mode in [Mode::Pull, Mode::PushPull] {
        for missing in 1..100 {
            let config = Config { digests: Digests::Sketch, ..Config::default() };
            let (mut a, mut b) = (host_with(b"a", config.clone()), host_with(b"b", config));
            for _ in 0..20 {
                round(&mut a, &mut b, mode);
            }
            add_participants(&mut b, b'p', missing);
            let messages = round(&mut a, &mut b, mode);
            let known = a.view().participants().len();
            assert_eq!(known, missing as usize + 1, "{mode:?}, after {messages} messages");
        }
    }
}

/// Each host holds 30,000 participants that the other lacks.
#[test]
fn a_round_transfers_everything_even_if_no_digest_fits_into_a_message() {
    for mode in [Mode::Pull, Mode::PushPull] {
        let (mut a, mut b) = (host(b"a"), host(b"b"));
        add_participants(&mut a, b'p', 30_000);
        add_participants(&mut b, b'q', 30_000);
        let messages = round(&mut a, &mut b, mode);
        let count = |host: &Host| host.view().participants().len();
        // Each host counts itself but not its peer, which has written nothing.
        let expected = if mode == Mode::Pull { 30_001 } else { 60_001 };
        assert_eq!((count(&a), count(&b)), (60_001, expected), "after {messages} messages");
    }
}

/// The catch-up takes one round, although the keep list alone fills more than half a message.
#[test]
fn a_round_transfers_the_deletions_of_a_compaction_that_was_missed() {
    const KEYS: u32 = 131_000;
    let (mut a, mut b) = (host(b"a"), host(b"b"));
    fill(&mut b, KEYS, 1);
    round(&mut a, &mut b, Mode::Pull);
    for key in (0..KEYS).step_by(1_000) {
        b.delete(&key.to_be_bytes()).expect("the key exists");
    }
    b.compact(None).expect("there is something to remove");
    b.set(b"large", &[1; 200_000]).expect("a value within the limit");
    round(&mut a, &mut b, Mode::Pull);
    assert_eq!(len(&a, b"b"), len(&b, b"b"));
}

/// Once the responder has acknowledged a version, a Syn includes the initiator's newer updates.
/// Large updates are left out, because the responder may have received them from another peer.
#[test]
fn a_small_change_needs_only_one_message() {
    let mut link = Link::plain(Rounds::Many, Mode::PushPull);
    for (len, is_fast) in [(10, false), (11, true), (5000, false), (12, true)] {
        let key = len.to_string();
        link.hosts[A].set(key.as_bytes(), &vec![1; len]).expect("a small value");
        link.stream.gossip();
        link.send(A);
        let held = |b: &Host| b.participant(b"a").is_some_and(|a| a.get(key.as_bytes()).is_some());
        assert_eq!(held(&link.hosts[B]), is_fast, "{len} bytes");
        link.settle();
        assert!(held(&link.hosts[B]));
        // The responder acknowledges the value in the next round.
        link.round();
    }
}
