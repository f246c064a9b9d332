//! Tests of `Host::wait_seen`.

use std::thread;
use std::time::Duration;

use plasmid::{Config, Error, Host, Mode, WaitSeen};

use crate::helpers::{Connection, TIMEOUT, datagram_round, host, is_seen};

fn text(waiting: &WaitSeen) -> String {
    waiting.timed_out().expect("a host").to_string()
}

/// Both datagrams and streams can confirm a version.
#[test]
fn other_hosts_confirm_a_version() {
    let (a, b) = (host("a"), host("b"));
    let version = a.set("k", "v").expect("within the limits");
    let waiting = a.begin_wait_seen(Some(version), None).expect("a pipe");
    assert!(!is_seen(&waiting));
    for _ in 0..2 {
        let syn = b.initiate(1200).expect("a message");
        let answer = a.receive(&syn, 1200).expect("an answer").message.expect("an answer");
        b.receive(&answer, 1200).expect("a message");
    }
    assert!(is_seen(&waiting));
    a.wait_seen(Some(version), None, Duration::ZERO).expect("b has it");
    a.wait_seen(Some(version), Some(2), Duration::ZERO).expect_err("b is alone");

    a.set("k", "w").expect("within the limits");
    let waiting = a.begin_wait_seen(Some(version + 1), None).expect("a pipe");
    Connection::new(&a, &b, Mode::PushPull).gossip();
    Connection::new(&b, &a, Mode::PushPull).gossip();
    assert!(is_seen(&waiting));
}

/// A wait must never succeed before the peer has the data, even if the bytes arrive in random
/// chunks and both hosts keep writing.
#[test]
fn a_peer_that_confirms_has_everything() {
    for (seed, mode) in (1..20u64).flat_map(|seed| [(seed, Mode::PushPull), (seed, Mode::Pull)]) {
        let (a, b, other) = (host("a"), host("b"), host("other"));
        other.set("k", vec![b'x'; 300_000]).expect("within the limits");
        Connection::new(&a, &other, Mode::Pull).gossip();
        // The waiting host `a` is the initiator for even seeds, and the responder for odd ones.
        let mut connection = match seed % 2 {
            0 => Connection::new(&a, &b, mode),
            _ => Connection::new(&b, &a, mode),
        };
        connection.stream.gossip();
        let (mut random, mut waits) = (seed, Vec::new());
        let mut confirmed = 0;
        for n in 0..400u64 {
            random = random * 48_271 % 2_147_483_647;
            match random % 7 {
                0 => assert!(a.set("k", n.to_string()).is_ok()),
                1 => assert!(a.shared().set("k", n.to_string()).is_ok()),
                2 => assert!(b.set(n.to_string(), "v").is_ok()),
                3 => {
                    let held = (a.get("k"), a.shared().get("k"));
                    waits.push((a.begin_wait_seen(None, Some(1)).expect("a pipe"), held));
                }
                4 => connection.stream.gossip(),
                _ => _ = connection.pass(random as usize % 100_000).expect("valid bytes"),
            }
            waits.retain(|(waiting, (own, shared))| {
                let is_seen = is_seen(waiting);
                if is_seen {
                    confirmed += 1;
                    let number = |value: &Result<Option<Vec<u8>>, Error>| -> Option<u64> {
                        let value = value.as_ref().expect("a host").as_ref()?;
                        String::from_utf8_lossy(value).parse().ok()
                    };
                    // The peer may already have a newer value.
                    assert!(number(&b.get_from("a", "k")) >= number(own), "{seed}, {mode:?}");
                    assert!(number(&b.shared().get("k")) >= number(shared), "{seed}, {mode:?}");
                    let copy = b.get_from("other", "k").expect("a host");
                    assert_eq!(copy.map(|value| value.len()), Some(300_000));
                }
                !is_seen
            });
        }
        let sends = seed % 2 == 1 || mode == Mode::PushPull;
        assert_eq!(confirmed > 20, sends, "{seed}, {mode:?}");
    }
}

/// The last message of a round can be lost, so sending it is not enough.
#[test]
fn a_peer_confirms_the_last_message_with_its_next_one() {
    let (a, b) = (host("a"), host("b"));
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    assert_eq!((connection.stream.peer(), connection.exchange.peer()), (None, None));
    a.shared().set("k", "v").expect("within the limits");
    let waiting = a.begin_wait_seen(None, None).expect("a pipe");
    connection.gossip();
    assert_eq!(b.shared().get("k"), Ok(Some(b"v".to_vec())));
    assert!(!is_seen(&waiting));
    connection.gossip();
    assert!(is_seen(&waiting));
    assert_eq!(connection.stream.peer(), Some(&b"b"[..]));
    assert_eq!(connection.exchange.peer(), Some(&b"a"[..]));

    // The next call needs another round, even if nothing has changed.
    let waiting = a.begin_wait_seen(None, None).expect("a pipe");
    assert!(!is_seen(&waiting));
}

#[test]
fn three_hosts_are_enough_and_one_is_needed() {
    let a = host("a");
    let peers = ["b", "c", "d", "e"].map(host);
    let mut connections = peers.each_ref().map(|peer| Connection::new(peer, &a, Mode::PushPull));
    a.set("k", "v").expect("within the limits");

    let alone = a.begin_wait_seen(None, None).expect("a pipe");
    let none = a.begin_wait_seen(Some(1), Some(0)).expect("a pipe");
    assert!(!is_seen(&alone) && !is_seen(&none));
    assert_eq!(
        text(&none),
        "this host knows 0 other hosts, but 1 must have version 1: connect it to more hosts"
    );
    for peer in &peers {
        peer.set("k", "v").expect("within the limits");
    }
    connections.iter_mut().for_each(Connection::gossip);
    drop((alone, none));

    let default = a.begin_wait_seen(None, None).expect("a pipe");
    let all = a.begin_wait_seen(None, Some(4)).expect("a pipe");
    let held = "known to have everything that this host held";
    assert_eq!(text(&all), format!("'b' and 3 more are not {held}"));
    for (at, connection) in connections.iter_mut().enumerate() {
        // The second round confirms the first one.
        connection.gossip();
        connection.gossip();
        assert_eq!((is_seen(&default), is_seen(&all)), (at >= 2, at == 3));
        if at == 2 {
            assert_eq!(text(&all), format!("'e' is not {held}"));
        }
    }
}

#[test]
fn a_waiting_thread_wakes_up() {
    let (a, b) = (&host("a"), &host("b"));
    let version = a.set("k", "v").expect("within the limits");
    let news = a.news().expect("a pipe");
    assert_eq!(news.wait(Some(TIMEOUT)), Ok(true));
    thread::scope(|scope| {
        let waits = [None, Some(version)];
        let waits = waits.map(|version| scope.spawn(move || a.wait_seen(version, None, TIMEOUT)));
        // `wait_seen` signals `News`, so that a gossip thread can start rounds.
        assert_eq!(news.wait(Some(TIMEOUT)), Ok(true));
        let mut connection = Connection::new(a, b, Mode::PushPull);
        while !waits.iter().all(|wait| wait.is_finished()) {
            connection.gossip();
        }
        for wait in waits {
            assert_eq!(wait.join().expect("no panic"), Ok(()));
        }

        let wait = scope.spawn(|| a.wait_seen(None, None, TIMEOUT));
        assert_eq!(news.wait(Some(TIMEOUT)), Ok(true));
        a.close().expect("a host");
        assert_eq!(wait.join().expect("no panic"), Err(Error::Closed));
    });
}

#[test]
fn a_round_confirms_the_version_of_a_shared_write() {
    let (a, b) = (host("a"), host("b"));
    a.tick_at(Duration::from_secs(1_766_000_000)).expect("an open host");
    let version = a.shared().set("flag", "on").expect("within the limits");
    let waiting = a.begin_wait_seen(Some(version), None).expect("a pipe");
    let unwritten = a.begin_wait_seen(Some(5), None).expect("a pipe");
    assert!(!is_seen(&waiting));
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    (0..2).for_each(|_| connection.gossip());
    assert_eq!(b.shared().get("flag"), Ok(Some(b"on".to_vec())));
    assert!(is_seen(&waiting) && !is_seen(&unwritten));
}

#[test]
fn rewrites_do_not_hide_that_a_peer_refuses_a_key() {
    for is_initiator in [true, false] {
        let mut config = Config::default();
        config.limits.value_bytes = 100;
        let a = host("a");
        let b = Host::new("b", config).expect("a valid id");
        let write = |value: &[u8]| a.shared().set("k", value).expect("within the limits");
        let mut connection = match is_initiator {
            true => Connection::new(&a, &b, Mode::PushPull),
            false => Connection::new(&b, &a, Mode::PushPull),
        };
        write(&[0; 1_000]);
        let waiting = a.begin_wait_seen(None, None).expect("a pipe");
        for round in 1..5 {
            connection.gossip();
            write(&[round; 1_000]);
            assert!(!is_seen(&waiting), "after round {round}");
        }
        // The peer accepts these values, so it confirms although each round finds a newer one.
        for round in 0..4 {
            write(&[round]);
            connection.gossip();
        }
        assert!(is_seen(&waiting));
    }
}

/// Writes 300 keys of a kilobyte, and removes their earlier values.
fn rewrite_and_compact(host: &Host) -> u64 {
    let write = |key: u32| host.set(key.to_string(), [7; 1_000]).expect("within the limits");
    let version = (0..300).map(write).max();
    let compact = |it: &mut plasmid_core::Host| {
        if it.config().state.history {
            it.compact(None).expect("a present host");
        }
    };
    host.change(compact).expect("an open host");
    version.unwrap_or_default()
}

fn key_count(host: &Host) -> usize {
    host.read(|it| it.participant(b"a").map_or(0, |a| a.len())).expect("an open host")
}

#[test]
fn a_peer_confirms_no_version_whose_keys_a_compaction_has_kept_from_it() {
    for history in [true, false] {
        let mut config = Config::default();
        config.state.history = history;
        let a = Host::new("a", config).expect("a valid id");
        let b = host("b");
        let version = rewrite_and_compact(&a);
        let waiting = a.begin_wait_seen(Some(version), None).expect("a pipe");
        rewrite_and_compact(&a);
        for _ in 0..20 {
            datagram_round(&b, &a, 60_000).expect("valid messages");
            assert!(!is_seen(&waiting) || key_count(&b) == 300, "{} keys", key_count(&b));
        }
        assert!(is_seen(&waiting));
    }
}

#[test]
fn a_stream_confirms_no_state_whose_keys_a_compaction_has_kept_from_its_peer() {
    let mut config = Config::default();
    config.limits.message_bytes = 20_000;
    let [a, b] = ["a", "b"].map(|id| Host::new(id, config.clone()).expect("a valid id"));
    rewrite_and_compact(&a);
    let waiting = a.begin_wait_seen(None, None).expect("a pipe");
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    for step in 0..200 {
        if step < 30 {
            rewrite_and_compact(&a);
        }
        connection.stream.gossip();
        connection.pass(usize::MAX).expect("valid bytes");
        assert!(!is_seen(&waiting) || key_count(&b) == 300, "{} keys", key_count(&b));
    }
    assert!(is_seen(&waiting));
}

#[test]
fn a_peer_confirms_no_version_of_which_a_relay_has_brought_only_a_part() {
    let [a, b, relay] = ["a", "b", "relay"].map(host);
    let version = rewrite_and_compact(&a);
    rewrite_and_compact(&a);
    Connection::new(&relay, &a, Mode::Pull).gossip();
    datagram_round(&b, &relay, 60_000).expect("valid messages");
    a.receive(&b.initiate(60_000).expect("a message"), 0).expect("a valid message");
    assert!((1..300).contains(&key_count(&b)));
    let acked = a.read(|it| it.acked_version(b"b")).expect("an open host");
    assert!(acked < Some(version), "{acked:?}");
}

/// The peer only pulls, so it never says whether its copy is complete.
#[test]
fn a_peer_confirms_the_version_of_a_host_that_compacts_between_all_rounds() {
    let (a, b) = (host("a"), host("b"));
    let waiting = a.begin_wait_seen(Some(rewrite_and_compact(&a)), None).expect("a pipe");
    for _ in 0..3 {
        rewrite_and_compact(&a);
        datagram_round(&b, &a, 1 << 20).expect("valid messages");
    }
    assert!(is_seen(&waiting));
}

#[test]
fn a_peer_that_refuses_the_key_of_another_host_confirms_one_that_is_always_rewritten() {
    let mut config = Config::default();
    config.limits.value_bytes = 100;
    let (a, other) = (host("a"), host("other"));
    let b = Host::new("b", config).expect("a valid id");
    other.shared().set("large", [0; 1_000]).expect("within the limits");
    Connection::new(&a, &other, Mode::Pull).gossip();
    let waiting = a.begin_wait_seen(None, None).expect("a pipe");
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    for round in 0..3 {
        a.shared().set("k", [round]).expect("within the limits");
        connection.gossip();
    }
    assert!(is_seen(&waiting));
}

/// Makes a call that does not block, and returns whether it has succeeded.
fn has_peer_all(host: &Host) -> bool {
    match host.wait_seen(None, None, Duration::ZERO) {
        Ok(()) => true,
        Err(Error::TimedOut(_)) => false,
        Err(error) => panic!("{error}"),
    }
}

/// Runs the two rounds that confirm a host's whole state.
fn confirm(connection: &mut Connection) {
    connection.gossip();
    connection.gossip();
}

#[test]
fn repeated_short_waits_end_as_one_long_wait_does() {
    let a = host("a");
    let b = host("b");
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    a.shared().set("k", "v").expect("within the limits");
    assert!(!has_peer_all(&a));
    // The writes of other hosts do not start the wait anew.
    b.set("load", "17").expect("within the limits");
    connection.gossip();
    assert!(!has_peer_all(&a));
    connection.gossip();
    assert!(has_peer_all(&a));
    assert!(!has_peer_all(&a), "a wait that has succeeded is not continued");
}

#[test]
fn a_cancelled_wait_is_continued_too() {
    let a = host("a");
    let b = host("b");
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    a.shared().set("k", "v").expect("within the limits");
    drop(a.begin_wait_seen(None, None).expect("an open host"));
    confirm(&mut connection);
    assert!(has_peer_all(&a));
}

#[test]
fn a_repeated_wait_covers_the_writes_since_the_last_call() {
    let a = host("a");
    let b = host("b");
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    type Write = fn(&Host) -> Result<(), Error>;
    let writes: [Write; 4] = [
        |host| host.set("k", "v").map(drop),
        |host| host.shared().set("k", "v").map(drop),
        |host| host.broadcast("topic", "v"),
        |host| host.add_to_total(b"hits/", b"ada", 1, TIMEOUT).map(drop),
    ];
    a.tick().expect("a host");
    b.tick().expect("a host");
    for write in writes.into_iter().cycle().take(2 * writes.len()) {
        assert!(!has_peer_all(&a));
        confirm(&mut connection);
        write(&a).expect("within the limits");
        assert!(!has_peer_all(&a), "b lacks the write");
        confirm(&mut connection);
        assert!(has_peer_all(&a));
    }
}

#[test]
fn a_repeated_wait_covers_a_delete_that_the_host_had_already_received() {
    let a = host("a");
    let b = host("b");
    let c = host("c");
    let mut to_b = Connection::new(&a, &b, Mode::PushPull);
    let mut to_c = Connection::new(&a, &c, Mode::PushPull);
    let have_both_all = || a.wait_seen(None, Some(2), Duration::ZERO).is_ok();
    a.shared().set("k", "v").expect("within the limits");
    assert!(!have_both_all());
    confirm(&mut to_b);
    confirm(&mut to_c);
    c.shared().delete("k").expect("an open host");
    to_c.gossip();
    a.shared().delete("k").expect("an open host");
    assert!(!have_both_all(), "b still has the key");
}

#[test]
fn a_key_that_expires_does_not_start_a_repeated_wait_anew() {
    let a = host("a");
    let b = host("b");
    let mut connection = Connection::new(&a, &b, Mode::PushPull);
    let start = Duration::from_secs(1_766_000_000);
    a.tick_at(start).expect("a host");
    b.tick_at(start).expect("a host");
    b.shared().set_expiring("lease", "mine", Duration::from_secs(1)).expect("within the limits");
    connection.gossip();
    assert!(!has_peer_all(&a));
    confirm(&mut connection);
    a.tick_at(start + Duration::from_secs(2)).expect("a host");
    assert!(has_peer_all(&a));
}

#[test]
fn repeated_waits_signal_an_event_loop_only_when_they_begin_and_expire() {
    let a = host("a");
    let tick = |second: u64| a.tick_at(Duration::from_secs(1_766_000_000 + second));
    tick(0).expect("a host");
    let version = a.set("k", "v").expect("within the limits");
    let news = a.news().expect("a notifier");
    let is_signalled = || news.wait(Some(Duration::ZERO)).expect("an open host");
    let ask = || {
        for version in [None, Some(version)] {
            a.wait_seen(version, None, Duration::ZERO).expect_err("the host is alone");
        }
    };
    ask();
    assert!(is_signalled());
    ask();
    assert!(!is_signalled());

    tick(1).expect("a host");
    tick(10).expect("a host");
    assert!(!is_signalled());
    tick(11).expect("a host");
    assert!(is_signalled());
    ask();
    assert!(is_signalled(), "new waits have begun");
}
