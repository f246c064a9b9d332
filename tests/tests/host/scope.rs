//! Visitors that ask only for some keys.

use std::time::Duration;

use plasmid_core::internal::Scope;
use plasmid_core::{Batch, Config, Host, Mode, Rounds};
use plasmid_tests::craft::prefixed;
use plasmid_tests::kit::{Link, host_with, stream_round};

fn host(id: &str, config: Config) -> Host {
    let mut host = host_with(id, config);
    host.tick(Duration::from_secs(1000));
    host
}

fn visitor(scope: Scope) -> Host {
    let mut host = host("plasmid-visitor:1", Config::default());
    host.set_scope(scope);
    host
}

fn prefix(text: &str) -> Scope {
    Scope::Prefix(text.as_bytes().into())
}

/// Runs a round, and returns the bytes that the responder has sent.
fn round(from: &mut Host, to: &mut Host) -> usize {
    let [_, answers] = stream_round(from, to, Mode::PushPull);
    answers.iter().map(|frame| prefixed(frame).len()).sum()
}

/// A member with a card, and with the same 3,000 own and shared keys.
fn member() -> Host {
    let mut member = host("m", Config::default());
    for at in 0..3000 {
        let key = format!("{}/{at}", at % 3);
        member.set(key.as_bytes(), &[7; 600]).expect("a write");
        member.set_shared(key.as_bytes(), &[7; 600], None).expect("a write");
    }
    member.set_card(b"push\n").expect("a card");
    member
}

#[test]
fn a_visitor_gets_the_cards_and_its_keys_and_nothing_else() {
    let key = |key: &[u8]| Scope::Key(key.into());
    let some = Scope::covering([&b"2/"[..], b"1/2998", b"2/2"]);
    let single = [(key(b"1/1"), 1), (key(b""), 0), (prefix("1/"), 1000), (prefix(""), 3000)];
    for (scope, count) in single.into_iter().chain([(some, 1001), (Scope::Totals, 0)]) {
        let (mut member, mut visitor) = (member(), visitor(scope));
        assert!(round(&mut visitor, &mut member) < 200 + count * 1400);
        let copy = visitor.participant(b"m").expect("a copy");
        assert_eq!((copy.entries().len(), visitor.view().shared_len()), (count, count));
        assert_eq!(copy.card(), Some(&b"push\n"[..]));
        assert_eq!(visitor.reported_usage().permanent_keys, 3000);
        // The later rounds use sketches, and find the two in sync.
        (0..10).for_each(|_| assert!(round(&mut visitor, &mut member) < 200));
    }
}

#[test]
fn a_visitor_follows_batches_deletes_and_departures() {
    for scope in [Scope::Key(b"1/1"[..].into()), prefix("1/1")] {
        let (mut member, mut visitor) = (member(), visitor(scope));
        let mut read = |member: &mut Host| {
            round(&mut visitor, member);
            visitor.participant(b"m")?.get(b"1/1").map(<[u8]>::len)
        };
        member.commit(Batch::new().set(b"0", b"").set(b"1/1", vec![1; 600_000])).expect("a batch");
        assert_eq!(read(&mut member), Some(600_000));
        member.delete(b"1/1").and_then(|_| member.compact(None)).expect("a compaction");
        assert_eq!(read(&mut member), None);
        member.set(b"1/1", b"x").expect("a write");
        assert_eq!(read(&mut member), Some(1));
        member.leave().expect("a departure");
        assert_eq!(read(&mut member), None);
    }
}

#[test]
fn the_gaps_in_a_visitors_copies_reach_nobody() {
    let (mut member, mut visitor) = (member(), visitor(prefix("1/1")));
    round(&mut visitor, &mut member);
    visitor.set_shared(b"1/1", &vec![1; 600_000], None).expect("a write");
    // The visitor's Acks would show a wrong checksum, and the member would start anew.
    assert!(round(&mut visitor, &mut member) < 20_000);
    assert_eq!(member.view().get_shared(b"1/1").map(<[u8]>::len), Some(600_000));
    member.tick(Duration::from_secs(1100));
    assert_eq!(member.generation(), 1);
    let mut other = host("other", Config::default());
    round(&mut visitor, &mut other);
    assert!(other.participant(b"m").is_none());
}

#[test]
fn a_visitor_that_sends_a_message_passes_on_nothing_else() {
    let (mut member, mut visitor) = (member(), visitor(prefix("1/1")));
    round(&mut visitor, &mut member);
    let mut other = host("other", Config::default());
    let reader = other.subscribe(b"");
    visitor.broadcast(b"topic", b"text").expect("a message");
    round(&mut visitor, &mut other);
    assert_eq!(other.take_messages(reader, 9).last().map(|it| it.value()), Some(&b"text"[..]));
    assert_eq!((other.participant(b"m").is_some(), other.shared_len()), (false, 0));
}

#[test]
fn too_many_prefixes_for_a_message_become_shorter_ones() {
    let keys = Vec::from_iter((0..3000).step_by(3).map(|at| format!("{}/{at}", at % 3)));
    let scope = Scope::covering(keys.iter().map(String::as_bytes));
    let (mut member, mut visitor) = (member(), visitor(scope));
    round(&mut visitor, &mut member);
    assert_eq!(visitor.shared_len(), keys.len());
}

#[test]
fn a_follower_cannot_demand_a_search() {
    let (mut member, mut follower) = (member(), visitor(prefix("none")));
    let exchange = member.read_only_exchange(Rounds::One);
    let link = Link::new([&mut follower, &mut member], Rounds::One, Mode::PushPull);
    Link { exchange, ..link }.finish(|_| ());
    assert_eq!(
        (follower.view().shared_len(), follower.reported_usage()),
        (3000, Default::default())
    );
}
