//! Tests the messages of hosts without nodes.

use std::ops::Range;
use std::time::Duration;

use plasmid_core::{Change, Config, Filter, Host, MemberState, MessageKind, Process, ReaderId};

use crate::host::gossip;

const ALL: usize = 64 << 20;

fn process(generation: u64) -> Process {
    Process { generation, nonce: generation, seed: generation }
}

fn host(id: &str) -> Host {
    let process = Process { nonce: id.as_bytes()[0].into(), ..process(1) };
    let mut host = Host::new(id.as_bytes(), process, Config::default()).expect("a valid id");
    host.set(b"key", b"value").expect("a short value");
    host.tick(Duration::from_secs(1_000));
    host
}

/// A sender, and a host that knows it and has a reader of all topics.
fn pair() -> (Host, Host, ReaderId) {
    let (mut a, mut b) = (host("a"), host("b"));
    sync(&mut a, &mut b);
    let reader = b.subscribe(b"");
    (a, b, reader)
}

fn sync(a: &mut Host, b: &mut Host) {
    (0..3).for_each(|_| gossip(a, b, ALL));
}

fn post(host: &mut Host, values: &[&str]) {
    values.iter().for_each(|it| host.broadcast(b"t", it.as_bytes()).expect("a short value"));
}

fn wait(host: &mut Host, seconds: Range<u64>) {
    seconds.for_each(|it| host.tick(Duration::from_secs(1_001 + it)));
}

/// The start of each value, or "gap" and the sender.
fn read(host: &mut Host, reader: ReaderId) -> Vec<String> {
    let text = |bytes: &[u8]| bytes[..bytes.len().min(6)].escape_ascii().to_string();
    let all = host.take_messages(reader, usize::MAX).into_iter();
    Vec::from_iter(all.map(|it| match it.kind() {
        MessageKind::Gap => format!("gap {}", text(it.sender())),
        _ => text(it.value()),
    }))
}

#[test]
fn messages_are_no_keys() {
    let (mut a, mut b, _) = pair();
    let cursor = b.changes(None, 100, Filter::default()).cursor;
    post(&mut a, &["one", "two"]);
    for seconds in [0..0, 0..35, 35..10_000] {
        wait(&mut a, seconds);
        sync(&mut a, &mut b);
        let copy = b.participant(b"a").expect("a copy");
        assert_eq!((copy.len(), copy.entries().len(), copy.updates().count()), (1, 1, 1));
        assert_eq!(b.changes(Some(&cursor), 100, Filter::default()).list, [] as [Change<'_>; 0]);
    }
    let refusal = a.set(b"\0plasmid0000", b"forged").expect_err("a reserved key").to_string();
    assert!(refusal.contains("use another key"), "{refusal}");
}

#[test]
fn a_missed_last_message_is_a_gap() {
    let (mut a, mut b, reader) = pair();
    post(&mut a, &["seen"]);
    sync(&mut a, &mut b);
    post(&mut a, &["missed"]);
    wait(&mut a, 0..30);
    sync(&mut a, &mut b);
    assert_eq!(read(&mut b, reader), ["seen", "gap a"]);
    post(&mut a, &["next"]);
    sync(&mut a, &mut b);
    wait(&mut a, 30..60);
    sync(&mut a, &mut b);
    assert_eq!(read(&mut b, reader), ["next"]);
}

#[test]
fn a_sender_drops_its_oldest_messages() {
    for (len, sent, kept) in [(6, 120_000, 110_000), (1_000_000, 20, 16)] {
        let (mut a, mut b, reader) = pair();
        let value = |number: usize| format!("{number:<6}") + &" ".repeat(len - 6);
        (0..sent).for_each(|number| post(&mut a, &[&value(number)]));
        (0..10).for_each(|_| sync(&mut a, &mut b));
        let newest = (sent - kept..sent).map(|number| format!("{number:<6}"));
        let all = read(&mut b, reader);
        assert_eq!((&*all[0], all.len()), ("gap a", 1 + kept));
        assert!(all[1..] == Vec::from_iter(newest));
    }
}

#[test]
fn a_reader_drops_its_oldest_messages() {
    let mut a = host("a");
    let reader = a.subscribe(b"");
    (0..40).for_each(|number| post(&mut a, &[&(format!("{number:<6}") + &" ".repeat(999_994))]));
    let all = read(&mut a, reader);
    assert_eq!((all.len(), &all[..2]), (34, &["gap a".to_owned(), "7     ".to_owned()][..]));
}

#[test]
fn a_member_that_breaks_off_is_a_gap() {
    let ends: [fn(&mut Host); 3] = [
        |b| b.mark(b"a", MemberState::Failed),
        |b| b.evict(b"a").map(drop).expect("a member"),
        |b| {
            let mut successor = Host::new(b"a", process(2), Config::default()).expect("an id");
            successor.set(b"key", b"new").expect("a short value");
            sync(&mut successor, b);
        },
    ];
    for end in ends {
        let (_, mut b, reader) = pair();
        end(&mut b);
        assert_eq!(read(&mut b, reader), ["gap a"]);
    }
}

#[test]
fn the_messages_of_a_member_that_has_left_spread_for_a_while_and_are_a_gap_afterwards() {
    let (mut a, mut b, reader) = pair();
    let mut others = [host("c"), host("d"), host("e"), host("f")];
    post(&mut a, &["first"]);
    others.iter_mut().for_each(|other| sync(&mut a, other));
    let readers = others.each_mut().map(|other| other.subscribe(b""));
    post(&mut a, &["last"]);
    let [c, d, e, f] = &mut others;
    sync(&mut a, f);
    a.leave().expect("a member");
    sync(&mut a, &mut b);
    assert_eq!(read(&mut b, reader), ["first", "last"]);

    sync(&mut b, c);
    assert_eq!(read(c, readers[0]), ["last"]);
    // Like an earlier release, a snapshot has only the departure.
    let mut relay = Host::restore(&b.snapshot(), process(2), Config::default()).expect("a host");
    relay.rename(b"relay").expect("an id");
    sync(&mut relay, d);
    assert_eq!(read(d, readers[1]), ["gap a"]);
    sync(&mut relay, f);
    assert_eq!(read(f, readers[3]), ["last"]);
    wait(c, 0..40);
    sync(c, e);
    assert_eq!(read(e, readers[2]), ["gap a"]);
}

#[test]
fn a_new_generation_or_id_repeats_no_message() {
    let (mut a, mut b, reader) = pair();
    post(&mut a, &["one"]);
    sync(&mut a, &mut b);
    a.renew().expect("a generation");
    post(&mut a, &["two"]);
    sync(&mut a, &mut b);
    a = Host::restore(&a.snapshot(), process(1 << 20), Config::default()).expect("a host");
    post(&mut a, &["three"]);
    sync(&mut a, &mut b);
    assert_eq!(read(&mut b, reader), ["one", "gap a", "two", "gap a", "three"]);
    a.rename(b"c").expect("a free id");
    post(&mut a, &["four"]);
    sync(&mut a, &mut b);
    assert_eq!(read(&mut b, reader), ["gap c", "four"]);
}
