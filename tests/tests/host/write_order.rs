//! The order of the shared writes of nodes that have not heard of each other's writes yet.

use std::time::Duration;

use plasmid_core::{Config, Host};
use plasmid_tests::kit::{Clock, gossip, host, host_with};

const START_MS: u64 = 1_766_000_000_000;
const MICROSECOND: u64 = 1000;

fn set(host: &mut Host, value: &str) -> u64 {
    host.set_shared(b"flag", value.as_bytes(), None).expect("a small value")
}

/// Lets two hosts gossip, and returns the value on which they agree.
fn winner(a: &mut Host, b: &mut Host) -> Option<String> {
    gossip(a, b, 4096);
    gossip(b, a, 4096);
    assert_eq!(a.view().get_shared(b"flag"), b.view().get_shared(b"flag"));
    a.view().get_shared(b"flag").map(|value| String::from_utf8_lossy(value).into())
}

fn written_ms(host: &Host) -> u64 {
    host.view().shared_write(b"flag").expect("a write").time_ms
}

#[test]
fn a_write_that_is_one_microsecond_later_wins() {
    let time = Clock::at(START_MS);
    let (mut a, mut b) = (time.drive(host("a"), 0), time.drive(host("b"), 0));
    // The writes fall on every microsecond of a millisecond.
    for turn in 0..1000 {
        set(&mut a, &format!("earlier {turn}"));
        time.pass_ns(MICROSECOND);
        set(&mut b, &format!("later {turn}"));
        assert_eq!(winner(&mut a, &mut b), Some(format!("later {turn}")));
        time.pass_ns(2 * MICROSECOND);
    }
}

#[test]
fn a_burst_of_writes_does_not_beat_the_write_of_a_successor() {
    for pause_ns in [100, MICROSECOND, 20 * MICROSECOND] {
        let time = Clock::at(START_MS);
        let mut old = time.drive(host("a"), 0);
        let mut last = 0;
        for turn in 0..10_000 {
            let version = set(&mut old, &turn.to_string());
            assert!(version > std::mem::replace(&mut last, version));
            time.pass_ns(pause_ns);
        }
        time.pass_ns(2 * MICROSECOND);
        let mut new = time.drive(host("b"), 0);
        set(&mut new, "new");
        assert_eq!(winner(&mut old, &mut new).as_deref(), Some("new"), "every {pause_ns} ns");
    }
}

#[test]
fn writers_with_different_clocks_take_turns_without_outrunning_the_faster_clock() {
    let time = Clock::at(START_MS);
    let (mut slow, mut fast) = (time.drive(host("a"), 0), time.drive(host("b"), 5_000_000));
    for turn in 0..2000 {
        let writer = if turn % 2 == 0 { &mut fast } else { &mut slow };
        set(writer, &turn.to_string());
        assert_eq!(winner(&mut slow, &mut fast), Some(turn.to_string()));
        time.pass_ns(50 * MICROSECOND);
    }
    assert!(written_ms(&slow) <= time.now_ms() + 5);
}

/// A sketch does not tell equal versions apart, so these would be slow to converge.
#[test]
fn concurrent_writes_seldom_get_equal_versions() {
    // With a lead, both writers must raise their versions above the write that they have seen.
    for lead_ns in [0, 1_000_000] {
        let time = Clock::at(START_MS);
        let mut hosts = [time.drive(host("a"), 0), time.drive(host("b"), 0)];
        let mut third = time.drive(host("c"), lead_ns);
        let mut equal = 0;
        for turn in 0..500 {
            time.pass_ns(100 * MICROSECOND);
            set(&mut third, &turn.to_string());
            time.pass_ns(2 * MICROSECOND);
            let versions = hosts.each_mut().map(|host| {
                gossip(host, &mut third, 4096);
                set(host, &turn.to_string())
            });
            equal += u32::from(versions[0] == versions[1]);
        }
        assert!(equal <= if lead_ns == 0 { 8 } else { 1 }, "{equal} of 500");
    }
}

#[test]
fn take_deletes_exactly_the_values_that_are_older_than_the_node() {
    for (turn, is_older) in (0..100).map(|turn| (turn, turn % 2 == 0)) {
        let (time, value) = (Clock::at(START_MS), turn.to_string());
        let mut writer = time.drive(host("a"), 0);
        set(&mut writer, &value);
        time.pass_ns(10 * MICROSECOND);
        let mut taker = time.drive(host("b"), 0);
        time.pass_ns(10 * MICROSECOND);
        if !is_older {
            set(&mut writer, &value);
        }
        time.pass_ns(10 * MICROSECOND);
        assert_eq!(taker.take_shared(b"flag"), Ok(None));
        assert_eq!(winner(&mut writer, &mut taker), (!is_older).then_some(value));
    }
}

#[test]
fn a_burst_of_a_host_without_a_node_stays_near_its_clock() {
    let time = Clock::at(START_MS);
    let mut plain = host("a");
    plain.tick(Duration::from_millis(time.now_ms()));
    let versions = Vec::from_iter((0..10_000).map(|turn| set(&mut plain, &turn.to_string())));
    assert!(versions.is_sorted_by(|earlier, later| earlier < later));
    time.pass_ns(12_000 * MICROSECOND);
    let mut node = time.drive(host("b"), 0);
    set(&mut node, "later");
    assert_eq!(winner(&mut plain, &mut node).as_deref(), Some("later"));
}

#[test]
fn take_spares_the_successor_of_the_value_that_it_returns() {
    let time = Clock::at(START_MS);
    let (mut writer, mut taker) = (time.drive(host("a"), 0), time.drive(host("b"), 0));
    for turn in 0..100 {
        time.pass_ns(2 * MICROSECOND);
        set(&mut writer, &format!("first {turn}"));
        winner(&mut writer, &mut taker);
        time.pass_ns(2 * MICROSECOND);
        let second = (turn % 2 == 0).then(|| format!("second {turn}"));
        second.iter().for_each(|value| _ = set(&mut writer, value));
        time.pass_ns(2 * MICROSECOND);
        assert!(taker.take_shared(b"flag").is_ok_and(|version| version.is_some()));
        assert_eq!(winner(&mut writer, &mut taker), second);
    }
}

#[test]
fn the_take_of_an_old_value_is_remembered_for_half_a_list_of_deletes() {
    for (earlier, ttl) in (1..12).flat_map(|count| [(count, None), (count, Some(Duration::MAX))]) {
        let time = Clock::at(START_MS);
        let config = Config { remembered: 8, ..Config::default() };
        let [mut writer, mut taker] =
            ["a", "b"].map(|id| time.drive(host_with(id, config.clone()), 0));
        writer.set_shared(b"flag", b"old", ttl).expect("a small value");
        winner(&mut writer, &mut taker);
        for key in 0..earlier + 4 {
            // The first delete is much older than the others.
            time.pass_ns(if key == 1 { 1_000_000 } else { 2000 } * MICROSECOND);
            if key == earlier {
                taker.take_shared(b"flag").expect("a short key");
            }
            taker.set_shared(&[key], b"", ttl).expect("a short key");
            taker.delete_shared(&[key]).expect("a short key");
        }
        assert!(taker.view().shared_write(b"flag").is_some(), "after {earlier} deletes");
        assert_eq!(winner(&mut writer, &mut taker), None, "after {earlier} deletes");
    }
}

#[test]
fn the_earliest_default_wins() {
    for value in 0..20 {
        let [mut old, mut new] = ["old", "new"].map(host);
        for (host, delay_ms) in [(&mut old, 0), (&mut new, 1)] {
            host.tick(Duration::from_millis(START_MS + delay_ms));
            host.shared_or_default(b"key", &[value, delay_ms as u8]).expect("a small value");
        }
        gossip(&mut old, &mut new, 1_400);
        assert_eq!(new.view().get_shared(b"key"), Some(&[value, 0][..]));
    }
}
