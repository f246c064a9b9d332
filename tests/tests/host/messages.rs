//! Tests the messages of hosts without nodes.

use std::ops::Range;
use std::time::Duration;

use plasmid_core::{Change, Config, Filter, Host, MemberState, MessageKind, ReaderId};
use plasmid_tests::kit::{self, gossip, process, sync};

const ALL: usize = 64 << 20;

fn host(id: &str) -> Host {
    let mut host = kit::host(id);
    host.set(b"key", b"value").expect("a short value");
    host.tick(Duration::from_secs(1_000));
    host
}

/// A sender, and a host that knows it and has a reader of all topics.
fn pair() -> (Host, Host, ReaderId) {
    let (mut a, mut b) = (host("a"), host("b"));
    sync(&mut a, &mut b, ALL);
    let reader = b.subscribe(b"");
    (a, b, reader)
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
        sync(&mut a, &mut b, ALL);
        let copy = b.participant(b"a").expect("a copy");
        assert_eq!((copy.len(), copy.entries().len(), copy.updates().count()), (1, 1, 1));
        assert_eq!(b.changes(Some(&cursor), 100, Filter::default()).list, [] as [Change<'_>; 0]);
    }
    let refusal = a.set(b"\0plasmid0000", b"forged").expect_err("a reserved key").to_string();
    assert!(refusal.contains("use another key"), "{refusal}");
}

#[test]
fn messages_that_arrive_after_their_sender_has_failed_end_with_a_gap_unless_it_returns() {
    for state in [MemberState::Failed, MemberState::Alive] {
        let (mut a, mut b, reader) = pair();
        post(&mut a, &["one"]);
        sync(&mut a, &mut b, ALL);
        b.mark(b"a", MemberState::Failed);
        post(&mut a, &["two"]);
        sync(&mut a, &mut b, ALL);
        assert_eq!(read(&mut b, reader), ["one", "gap a", "two"]);
        b.mark(b"a", state);
        wait(&mut b, 0..12);
        assert_eq!(read(&mut b, reader).contains(&"gap a".into()), state == MemberState::Failed);
    }
}

#[test]
fn a_sender_drops_its_oldest_messages() {
    for (len, sent, kept) in [(6, 120_000, 110_000), (1_000_000, 20, 16)] {
        let (mut a, mut b, reader) = pair();
        let value = |number: usize| format!("{number:<6}") + &" ".repeat(len - 6);
        (0..sent).for_each(|number| post(&mut a, &[&value(number)]));
        (0..10).for_each(|_| sync(&mut a, &mut b, ALL));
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
            let mut successor = kit::start(b"a", process(2, 2), Config::default());
            successor.set(b"key", b"new").expect("a short value");
            sync(&mut successor, b, ALL);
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
    others.iter_mut().for_each(|other| sync(&mut a, other, ALL));
    let readers = others.each_mut().map(|other| other.subscribe(b""));
    post(&mut a, &["last"]);
    let [c, d, e, f] = &mut others;
    sync(&mut a, f, ALL);
    a.leave().expect("a member");
    sync(&mut a, &mut b, ALL);
    assert_eq!(read(&mut b, reader), ["first", "last"]);

    sync(&mut b, c, ALL);
    assert_eq!(read(c, readers[0]), ["last"]);
    // A snapshot has only the departure.
    let mut relay = Host::restore(&b.snapshot(), process(2, 2), Config::default()).expect("a host");
    relay.rename(b"relay").expect("an id");
    sync(&mut relay, d, ALL);
    assert_eq!(read(d, readers[1]), ["gap a"]);
    sync(&mut relay, f, ALL);
    assert_eq!(read(f, readers[3]), ["last"]);
    wait(c, 0..40);
    sync(c, e, ALL);
    assert_eq!(read(e, readers[2]), ["gap a"]);
}

/// Returns a host that starts at a second of [`wait`], with a wrong clock, and its reader.
fn newcomer(id: &str, second: u64, skew: i64) -> (Host, ReaderId) {
    let mut host = kit::start(id, process(2 + second, 2), Config::default());
    host.tick(Duration::from_secs((1_000 + second).saturating_add_signed(skew)));
    let reader = host.subscribe(b"");
    (host, reader)
}

#[test]
fn only_a_pause_or_a_restart_hides_that_the_clock_of_a_sender_is_ahead() {
    let tick: fn(&mut Host) = |host| wait(host, 12..16);
    let pause: fn(&mut Host) = |host| wait(host, 15..16);
    let restart: fn(&mut Host) = |host| {
        *host = Host::restore(&host.snapshot(), process(2, 2), Config::default()).expect("a host");
        wait(host, 15..16);
    };
    for (step, expected) in [(tick, "gap a"), (pause, "old"), (restart, "old")] {
        let mut a = host("a");
        post(&mut a, &["old"]);
        wait(&mut a, 0..12);
        step(&mut a);
        let (mut new, reader) = newcomer("new", 16, -20);
        sync(&mut new, &mut a, ALL);
        assert_eq!(read(&mut new, reader)[0], expected);
    }
}

/// To the reader, this looks like an old message from a sender whose clock is 20 seconds ahead.
#[test]
fn a_new_message_arrives_although_its_relay_has_not_ticked_for_long() {
    let (mut a, mut relay, _) = pair();
    wait(&mut a, 0..20);
    let (mut new, reader) = newcomer("new", 20, 0);
    post(&mut a, &["new"]);
    sync(&mut relay, &mut a, ALL);
    wait(&mut relay, 19..20);
    sync(&mut new, &mut relay, ALL);
    assert_eq!(read(&mut new, reader), ["new"]);
}

#[test]
fn a_host_waits_briefly_for_the_messages_that_a_newcomer_has_skipped() {
    for (seconds, expected) in [(4, "oldold"), (5, "gap a")] {
        let (mut a, mut b, reader) = pair();
        post(&mut a, &[&"old".repeat(2000)]);
        sync(&mut a, &mut host("c"), ALL);
        [&mut a, &mut b].into_iter().for_each(|host| wait(host, 0..5));
        let (mut new, _) = newcomer("new", 5, 0);
        sync(&mut new, &mut a, ALL);
        sync(&mut b, &mut new, ALL);
        [&mut b, &mut new].into_iter().for_each(|host| wait(host, 5..5 + seconds));
        sync(&mut b, &mut new, ALL);
        sync(&mut b, &mut a, ALL);
        assert_eq!(read(&mut b, reader), [expected]);
        assert_eq!(a.generation(), 1, "a copy without messages is not corrupt");
    }
}

#[test]
fn a_newcomer_carries_the_messages_that_nobody_else_has() {
    let (mut a, mut b, reader) = pair();
    post(&mut a, &[&"old".repeat(2000)]);
    [&mut a, &mut b].into_iter().for_each(|host| wait(host, 0..5));
    let (mut hub, its_reader) = newcomer("hub", 5, 0);
    sync(&mut a, &mut hub, ALL);
    sync(&mut b, &mut hub, ALL);
    assert_eq!(read(&mut b, reader), ["oldold"]);
    assert_eq!(read(&mut hub, its_reader), [""; 0]);
}

#[test]
fn a_long_silence_is_a_gap_unless_the_host_was_alone() {
    for (seconds, has_left, gaps) in
        [(0..20, false, 0), (0..21, false, 1), (0..60, true, 0), (59..60, true, 1)]
    {
        let (mut a, mut b, reader) = pair();
        if has_left {
            a.leave().expect("a member");
            sync(&mut a, &mut b, ALL);
        }
        wait(&mut b, 0..1);
        wait(&mut b, seconds);
        sync(&mut host("c"), &mut b, ALL);
        assert_eq!(read(&mut b, reader), vec!["gap "; gaps]);
    }
}

#[test]
fn a_sender_and_its_carriers_keep_messages_for_the_time_that_it_has_set() {
    let (mut a, mut b, reader) = pair();
    let mut carrier = host("c");
    [&mut a, &mut b].into_iter().for_each(|host| host.keep_messages_for(Duration::from_secs(600)));
    post(&mut a, &["slow"]);
    wait(&mut a, 0..300);
    sync(&mut a, &mut carrier, ALL);
    wait(&mut carrier, 0..290);
    wait(&mut b, 0..590);
    sync(&mut carrier, &mut b, ALL);
    assert_eq!(read(&mut b, reader), ["slow"]);
}

#[test]
fn a_message_arrives_once_at_a_host_that_remembers_no_departure() {
    let (mut a, mut stale, mut config) = (host("a"), host("c"), Config::default());
    config.limits.departed = 0;
    let mut b = kit::host_with("b", config);
    let reader = b.subscribe(b"");
    post(&mut a, &["once"]);
    [&mut b, &mut stale].into_iter().for_each(|host| sync(&mut a, host, ALL));
    a.leave().expect("a member");
    [&mut a, &mut stale].into_iter().for_each(|host| sync(host, &mut b, ALL));
    assert_eq!(read(&mut b, reader), ["once"]);
}

#[test]
fn a_host_learns_of_a_sender_that_has_come_and_gone_behind_a_partition() {
    let (mut a, mut b, reader) = pair();
    let (mut witness, mut job) = (host("w"), host("job"));
    post(&mut job, &["lost"]);
    job.leave().expect("a member");
    sync(&mut job, &mut witness, ALL);
    job = kit::start(b"job", process(2, 2), Config::default());
    job.set(b"key", b"new").expect("a short value");
    sync(&mut job, &mut witness, ALL);
    for second in 0..100 {
        [&mut a, &mut b, &mut witness].into_iter().for_each(|it| wait(it, second..second + 1));
        sync(&mut a, &mut b, ALL);
    }
    // The first answer after the partition is lost.
    witness.receive(&b.initiate(ALL).expect("a valid budget"), ALL).expect("a valid Syn");
    sync(&mut b, &mut witness, ALL);
    assert_eq!(read(&mut b, reader), ["gap job"]);
}

#[test]
fn a_key_does_not_wait_for_expired_messages() {
    let (mut a, mut b, _) = pair();
    for second in 0..90 {
        post(&mut a, &[&"x".repeat(3_000)]);
        a.set(&[second as u8], b"on").expect("a short value");
        [&mut a, &mut b].into_iter().for_each(|host| wait(host, second..second + 1));
        gossip(&mut b, &mut a, 1_200);
        let copy = b.participant(b"a").expect("a copy");
        assert!(second < 25 || copy.get(&[second as u8 - 25]).is_some(), "{second}");
    }
}
