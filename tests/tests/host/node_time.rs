//! The host of a node, which reads the time between its ticks, with right and wrong clocks.

use std::time::Duration;

use plasmid_core::persist::{self, Checkpoint, Durability, Recovery};
use plasmid_core::{Config, Filter, Host, Process};
use plasmid_tests::kit::{self, Clock, sync};

const NOW: u64 = 1_766_000_000_000;
const HOUR: u64 = 3_600_000;
const YEAR: u64 = 365 * 24 * HOUR;

fn process(clock: &Clock, id: &[u8]) -> Process {
    let generation = clock.now_ms() << 16;
    Process { generation, nonce: generation + u64::from(id[0]), seed: 1 }
}

/// Does to a host what a node does when it starts.
fn launch(clock: &Clock, host: Host) -> Host {
    let mut host = clock.drive(host, 0);
    host.set_card(b"card").expect("a small card");
    host
}

fn node(clock: &Clock, id: &[u8]) -> Host {
    launch(clock, kit::start(id, process(clock, id), Config::default()))
}

/// Starts the node `a` from the records in `file`.
fn open(clock: &Clock, file: &mut Vec<u8>) -> Host {
    let recovery = Recovery::new(b"a", process(clock, b"a"), Config::default(), Durability::Full);
    let mut recovery = recovery.expect("a valid id");
    recovery.read(file).expect("valid records");
    let mut host = recovery.finish().expect("valid records");
    *file = Checkpoint::new(&mut host).records().flatten().collect();
    let mut host = launch(clock, host);
    save(&mut host, file);
    host
}

fn save(host: &mut Host, file: &mut Vec<u8>) {
    while let Some(unsaved) = persist::unsaved(host) {
        file.extend(unsaved.bytes());
        persist::saved(host, unsaved);
    }
}

fn set(host: &mut Host, value: &str, ttl_ms: Option<u64>) {
    let ttl = ttl_ms.map(Duration::from_millis);
    host.set_shared(b"flag", value.as_bytes(), ttl).expect("a small value");
}

fn flag(host: &Host) -> Option<&str> {
    host.view().get_shared(b"flag").map(|value| std::str::from_utf8(value).expect("text"))
}

#[track_caller]
fn assert_warns(host: &mut Host, part: &str) {
    let warnings = host.take_warnings();
    assert!(warnings.iter().any(|text| text.contains(part)), "{warnings:?}");
    assert_eq!(host.take_warnings(), [""; 0], "a warning is given once");
}

#[test]
fn a_shared_ttl_runs_between_two_ticks() {
    let clock = Clock::at(NOW);
    let mut a = node(&clock, b"a");
    clock.set(NOW + 700);
    set(&mut a, "on", Some(200));
    clock.set(NOW + 899);
    let cursor = a.changes(None, 100, Filter::default()).cursor;
    let snapshot = a.view().clone();
    assert_eq!((flag(&a), a.view().shared_len()), (Some("on"), 1));

    clock.set(NOW + 900);
    assert_eq!((flag(&a), a.view().shared_len(), a.view().shared_entries().len()), (None, 0, 0));
    assert!(snapshot.get_shared(b"flag").is_some(), "a snapshot does not change");
    let page = a.changes(Some(&cursor), 100, Filter::default());
    assert_eq!(Vec::from_iter(page.list.iter().map(|change| change.name())), ["delete"]);
    let cursor = page.cursor;
    a.tick(clock.now());
    assert!(a.changes(Some(&cursor), 100, Filter::default()).list.is_empty());
}

#[test]
fn an_own_ttl_runs_between_two_ticks() {
    let clock = Clock::at(NOW);
    let mut a = node(&clock, b"a");
    let shown = |host: &Host| {
        let own = host.participant(b"a").expect("a host knows itself");
        let found = [host.get(b"lease"), own.get(b"lease")].map(|value| value.iter().count());
        [found[0], found[1], own.len(), own.entries().len()]
    };
    clock.set(NOW + 700);
    a.set_expiring(b"lease", b"", Duration::from_millis(200)).expect("a small value");
    clock.set(NOW + 899);
    a.tick(clock.now());
    let cursor = a.changes(None, 100, Filter::default()).cursor;
    assert_eq!(shown(&a), [1; 4]);
    clock.set(NOW + 900);
    assert_eq!(shown(&a), [0; 4]);
    let page = a.changes(Some(&cursor), 100, Filter::default());
    assert_eq!(Vec::from_iter(page.list.iter().map(|change| change.name())), ["delete"]);
}

#[test]
fn keys_without_a_ttl_are_read_without_the_clock() {
    let clock = Clock::stepping(NOW, 1);
    let mut a = node(&clock, b"a");
    set(&mut a, "on", None);
    a.set_shared(b"lease", b"", Some(Duration::from_secs(1))).expect("a small value");
    a.set_expiring(b"lease", b"", Duration::from_secs(1)).expect("a small value");
    let before = clock.now();
    a.set(b"load", b"17").expect("a small value");
    assert!(flag(&a).is_some() && a.get(b"load").is_some());
    assert_eq!(clock.now(), before);
}

#[test]
fn a_write_right_after_the_clock_is_set_is_gossiped() {
    let (clock, file) = (Clock::at(1000), &mut Vec::new());
    let (mut a, mut b) = (open(&clock, file), node(&Clock::at(NOW), b"b"));
    clock.set(NOW);
    set(&mut a, "on", None);
    save(&mut a, file);
    sync(&mut a, &mut b, 4096);
    assert_eq!(flag(&b), Some("on"));
}

#[test]
fn a_start_in_the_past_erases_no_key() {
    let (clock, file) = (Clock::at(NOW), &mut Vec::new());
    let mut a = open(&clock, file);
    set(&mut a, "on", None);
    save(&mut a, file);
    clock.set(NOW - 2 * YEAR);
    for _ in 0..3 {
        a = open(&clock, file);
        assert_eq!(flag(&a), Some("on"));
        assert_warns(&mut a, "1 shared keys were written far ahead");
    }

    // A peer with a right clock has missed the write. Its value is so old that `a` would accept it.
    let mut b = node(&Clock::at(NOW), b"b");
    let mut former = node(&Clock::at(NOW - 3 * YEAR), b"c");
    set(&mut former, "outdated", None);
    sync(&mut b, &mut former, 4096);
    sync(&mut a, &mut b, 4096);
    assert_eq!((flag(&a), flag(&b)), (Some("on"), Some("outdated")));

    clock.set(NOW);
    a.tick(clock.now());
    sync(&mut a, &mut b, 4096);
    assert_eq!((flag(&a), flag(&b)), (Some("on"), Some("on")));
    save(&mut a, file);
    assert_eq!(flag(&open(&clock, file)), Some("on"));
}

#[test]
fn a_write_from_the_future_can_be_replaced_for_good() {
    let (clock, file) = (Clock::at(NOW), &mut Vec::new());
    let mut a = open(&clock, file);
    for now in [NOW + 3 * YEAR, NOW] {
        clock.set(now);
        a.tick(clock.now());
        set(&mut a, if now == NOW { "right" } else { "wrong" }, None);
        save(&mut a, file);
    }
    assert_eq!(flag(&a), Some("right"));
    clock.set(NOW + 4 * YEAR);
    assert_eq!(flag(&open(&clock, file)), Some("right"));
}

/// The value of the cluster is large, so that it arrives in fragments.
#[test]
fn a_node_whose_clock_was_ahead_returns_to_the_value_of_the_cluster() {
    let (clock, large) = (Clock::at(NOW), "x".repeat(5000));
    let (mut a, mut b) = (node(&clock, b"a"), node(&Clock::at(NOW), b"b"));
    set(&mut b, &large, None);
    clock.set(NOW + 3 * YEAR);
    a.tick(clock.now());
    set(&mut a, "wrong", None);
    sync(&mut a, &mut b, 4096);
    assert_warns(&mut a, "b has refused a shared key that a wrote");
    clock.set(NOW);
    a.tick(clock.now());
    sync(&mut a, &mut b, 4096);
    assert_eq!((flag(&a), flag(&b)), (Some(&*large), Some(&*large)));
}

#[test]
fn a_write_that_loses_to_a_clock_that_is_ahead_causes_a_warning() {
    for is_saved_first in [true, false] {
        let (mut ahead, file) = (node(&Clock::at(NOW + HOUR), b"b"), &mut Vec::new());
        set(&mut ahead, "on", None);
        let mut a = open(&Clock::at(NOW), file);
        set(&mut a, "off", None);
        if is_saved_first {
            save(&mut a, file);
        }
        sync(&mut a, &mut ahead, 4096);
        save(&mut a, file);
        assert_eq!(flag(&a), Some("on"));
        assert_warns(&mut a, "'flag' has lost to a write of b whose time is 3600 s ahead");

        // The advice works.
        set(&mut a, "off", None);
        save(&mut a, file);
        sync(&mut a, &mut ahead, 4096);
        assert_eq!((flag(&ahead), a.shared_write_count()), (Some("off"), 2));
        assert_eq!([a.take_warnings(), ahead.take_warnings()].concat(), [""; 0]);
    }
}

#[test]
fn a_delete_works_before_the_key_has_arrived() {
    for ttl_ms in [None, Some(HOUR)] {
        for delete in [Host::delete_shared, Host::take_shared] {
            let clock = Clock::at(NOW);
            let mut a = node(&clock, b"a");
            set(&mut a, "on", ttl_ms);
            clock.set(NOW + 1);
            let mut script = node(&clock, b"s");
            assert_eq!(delete(&mut script, b"flag"), Ok(None));
            assert_eq!(delete(&mut script, b""), Ok(None), "no such key can exist");
            assert_eq!(script.shared_write_count(), 1);
            sync(&mut script, &mut a, 4096);
            assert_eq!(flag(&a), None);
        }
    }
}
