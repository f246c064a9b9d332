//! Hosts free the values of expired shared keys, and a wrong clock destroys nothing.

use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Config, Filter, Host, Limits, persist};
use plasmid_tests::kit::{answer, host_with, sync};

const NOW: u64 = 1_766_000_000;
const BUDGET: usize = 60_000;
const HOUR: u64 = 3600;

/// Returns a host whose clock shows `seconds` after `NOW`.
fn host(id: u8, seconds: u64) -> Host {
    let limits = Limits { state_bytes: 25_000, ..Limits::default() };
    let config = Config { remembered: 8, limits, ..Config::default() };
    let mut host = host_with([id], config);
    tick(&mut host, seconds);
    host
}

fn tick(host: &mut Host, seconds: u64) {
    host.tick(Duration::from_secs(NOW + seconds));
}

fn cache(host: &mut Host, key: &str, ttl: u64) {
    let ttl = Some(Duration::from_secs(ttl));
    host.set_shared(key.as_bytes(), &[7; 10_000], ttl).expect("room for the value");
}

fn shows(host: &Host, key: &str) -> bool {
    host.view().get_shared(key.as_bytes()).is_some()
}

fn stores(host: &Host, key: &str) -> bool {
    host.view().shared_write(key.as_bytes()).is_some_and(|write| write.value.is_some())
}

#[test]
fn an_expired_value_is_freed_in_memory_in_snapshots_and_in_joins() {
    let mut a = host(b'a', 0);
    cache(&mut a, "page", 5);
    tick(&mut a, 4);
    assert!(a.snapshot().len() > 10_000);
    tick(&mut a, 7);
    assert!(!stores(&a, "page") && a.snapshot().len() < 200);
    let mut new = host(b'n', 7);
    sync(&mut new, &mut a, BUDGET);
    assert_eq!(new.view().shared_write(b"page"), a.view().shared_write(b"page"));
}

#[test]
fn expired_values_never_fill_the_state() {
    let (mut a, mut b) = (host(b'a', 0), host(b'b', 0));
    for second in 0..20 {
        [&mut a, &mut b].into_iter().for_each(|host| tick(host, second));
        cache(&mut a, &format!("page/{second}"), 1);
        sync(&mut a, &mut b, BUDGET);
        assert!(shows(&b, &format!("page/{second}")));
    }
}

#[test]
fn a_new_host_gets_a_live_key_however_many_have_expired_since() {
    let mut a = host(b'a', 0);
    cache(&mut a, "session", HOUR);
    for second in 1..40 {
        tick(&mut a, second);
        cache(&mut a, &format!("event/{second}"), 1);
    }
    let mut new = host(b'n', 40);
    sync(&mut new, &mut a, BUDGET);
    assert!(shows(&new, "session"));
    assert_eq!(a.take_warnings(), [""; 0]);
}

#[test]
fn a_new_host_trusts_its_clock_as_far_as_the_writes_of_others_confirm_it() {
    let mut a = host(b'a', 0);
    cache(&mut a, "session", 2 * HOUR);
    (1..=120).for_each(|step| tick(&mut a, 30 * step));
    a.set_shared(b"flag", b"on", None).expect("a small value");
    for (ahead, is_freed) in [(0, true), (HOUR / 2, false), (24 * HOUR, false)] {
        let mut new = host(b'n' + ahead as u8 / 16, HOUR + ahead);
        sync(&mut new, &mut a, BUDGET);
        // This is just after the expiry if the clock is right, and otherwise before it.
        let seconds = if ahead == 0 { HOUR + 30 } else { HOUR - 60 };
        (1..=seconds / 30).for_each(|step| tick(&mut new, HOUR + ahead + 30 * step));
        assert_eq!((shows(&new, "session"), stores(&new, "session")), (false, !is_freed));
    }
}

#[test]
fn a_value_is_freed_after_a_jump_when_its_ttl_has_passed_again() {
    let mut a = host(b'a', 0);
    cache(&mut a, "page", 30);
    tick(&mut a, HOUR);
    tick(&mut a, HOUR + 29);
    assert!(stores(&a, "page"));
    tick(&mut a, HOUR + 33);
    assert!(!stores(&a, "page"));
}

#[test]
fn a_host_whose_clock_is_ahead_keeps_a_value_from_nobody() {
    let (mut a, mut ahead, mut new) = (host(b'a', 0), host(b'b', 20), host(b'n', 0));
    cache(&mut a, "session", 30);
    sync(&mut a, &mut ahead, BUDGET);
    tick(&mut ahead, 40);
    assert!(!stores(&ahead, "session"));
    sync(&mut new, &mut ahead, BUDGET);
    sync(&mut a, &mut ahead, BUDGET);
    sync(&mut new, &mut a, BUDGET);
    assert!(shows(&a, "session") && shows(&new, "session"));
    tick(&mut ahead, 1);
    sync(&mut ahead, &mut a, BUDGET);
    assert!(shows(&ahead, "session"), "its clock is corrected");
}

#[test]
fn hosts_that_agree_about_an_expiry_do_not_repeat_its_stub() {
    let is_quiet = |from: &mut Host, to: &mut Host| {
        let answer = answer(from, to, BUDGET);
        let answer = Message::decode(&answer).expect("a SynAck");
        answer.delta.is_none() && answer.want.is_none()
    };
    // With few keys, a Syn has a digest. With many, it has a sketch.
    for others in [0, 40] {
        let (mut a, mut b, mut c) = (host(b'a', 100), host(b'b', 90), host(b'c', 80));
        for key in 0..others {
            a.set_shared(&[key], b"", None).expect("a small value");
        }
        cache(&mut a, "page", 10);
        tick(&mut a, 120);
        sync(&mut b, &mut a, BUDGET);
        sync(&mut c, &mut b, BUDGET);
        assert!(is_quiet(&mut b, &mut c));
        tick(&mut b, 110);
        assert!(is_quiet(&mut b, &mut a));
    }
}

#[test]
fn a_merge_that_brings_nothing_new_changes_nothing() {
    let mut a = host(b'a', 0);
    let (mut position, mut file) = (persist::SharedPosition::now(&mut a), Vec::new());
    cache(&mut a, "session", HOUR);
    for second in 1..40 {
        tick(&mut a, second);
        let key = format!("key/{second}");
        a.set_shared(key.as_bytes(), b"", (second % 2 == 0).then_some(Duration::from_secs(1)))
            .expect("a small value");
        file.extend(persist::shared_since(&mut a, &mut position).expect("few changes"));
        a.delete_shared(key.as_bytes()).expect("a valid key");
        file.extend(persist::shared_since(&mut a, &mut position).expect("few changes"));
    }
    let cursor = a.changes(None, usize::MAX, Filter::default()).cursor;
    let mut merge = persist::Merge::default();
    merge.survey(&file).and_then(|()| merge.apply(&mut a, &file, true)).expect("valid records");
    assert_eq!(a.changes(Some(&cursor), usize::MAX, Filter::default()).list, []);
    assert_eq!(persist::shared_since(&mut a, &mut position), Some(Vec::new()));
}
