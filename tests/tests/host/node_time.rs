//! The host of a node, which reads the time between its ticks, with right and wrong clocks.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use plasmid_core::persist::{self, Checkpoint, Durability, Recovery};
use plasmid_core::{Config, Filter, Host, Process};

use crate::host::gossip;

const NOW: u64 = 1_766_000_000_000;
const HOUR: u64 = 3_600_000;
const YEAR: u64 = 365 * 24 * HOUR;

/// A clock that the test sets, and that counts how often it is read.
#[derive(Clone)]
struct Clock(Arc<(AtomicU64, AtomicU64)>);

impl Clock {
    fn at(now_ms: u64) -> Self {
        Clock(Arc::new((now_ms.into(), 0.into())))
    }

    fn set(&self, now_ms: u64) {
        self.0.0.store(now_ms, Relaxed);
    }

    fn read(&self) -> Duration {
        self.0.1.fetch_add(1, Relaxed);
        Duration::from_millis(self.0.0.load(Relaxed))
    }

    fn reads(&self) -> u64 {
        self.0.1.load(Relaxed)
    }

    fn process(&self, id: &[u8]) -> Process {
        let generation = (self.read().as_millis() as u64) << 16;
        Process { generation, nonce: generation + u64::from(id[0]), seed: 1 }
    }

    /// Does to a host what a node does when it starts.
    fn start(&self, mut host: Host) -> Host {
        host.tick(self.read());
        let clock = self.clone();
        host.follow_clock(Arc::new(move || clock.read()));
        host.set_card(b"card").expect("a small card");
        host
    }

    fn node(&self, id: &[u8]) -> Host {
        self.start(Host::new(id, self.process(id), Config::default()).expect("a valid id"))
    }

    /// Starts the node `a` from the records in `file`.
    fn open(&self, file: &mut Vec<u8>) -> Host {
        let recovery = Recovery::new(b"a", self.process(b"a"), Config::default(), Durability::Full);
        let mut recovery = recovery.expect("a valid id");
        recovery.read(file).expect("valid records");
        let mut host = recovery.finish().expect("valid records");
        *file = Checkpoint::new(&mut host).records().flatten().collect();
        let mut host = self.start(host);
        save(&mut host, file);
        host
    }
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

fn sync(a: &mut Host, b: &mut Host) {
    for _ in 0..3 {
        gossip(a, b, 4096);
    }
}

#[track_caller]
fn assert_warns(host: &mut Host, part: &str) {
    let warnings = host.take_warnings();
    assert!(warnings.iter().any(|text| text.contains(part)), "{warnings:?}");
    assert_eq!(host.take_warnings(), [""; 0], "a warning is given once");
}

#[test]
fn the_later_write_wins_between_two_ticks() {
    let clock = Clock::at(NOW);
    let mut b = clock.node(b"b");
    clock.set(NOW + 500);
    let mut a = clock.node(b"a");
    set(&mut a, "earlier", None);
    clock.set(NOW + 501);
    set(&mut b, "later", None);
    sync(&mut a, &mut b);
    assert_eq!((flag(&a), flag(&b)), (Some("later"), Some("later")));
    assert_eq!(a.take_warnings(), [""; 0]);
}

#[test]
fn a_shared_ttl_runs_between_two_ticks() {
    let clock = Clock::at(NOW);
    let mut a = clock.node(b"a");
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
    a.tick(clock.read());
    assert!(a.changes(Some(&cursor), 100, Filter::default()).list.is_empty());
}

#[test]
fn an_own_ttl_runs_between_two_ticks() {
    let clock = Clock::at(NOW);
    let mut a = clock.node(b"a");
    let shown = |host: &Host| {
        let own = host.participant(b"a").expect("a host knows itself");
        let found = [host.get(b"lease"), own.get(b"lease")].map(|value| value.iter().count());
        [found[0], found[1], own.len(), own.entries().len()]
    };
    clock.set(NOW + 700);
    a.set_expiring(b"lease", b"", Duration::from_millis(200)).expect("a small value");
    clock.set(NOW + 899);
    a.tick(clock.read());
    let cursor = a.changes(None, 100, Filter::default()).cursor;
    assert_eq!(shown(&a), [1; 4]);
    clock.set(NOW + 900);
    assert_eq!(shown(&a), [0; 4]);
    let page = a.changes(Some(&cursor), 100, Filter::default());
    assert_eq!(Vec::from_iter(page.list.iter().map(|change| change.name())), ["delete"]);
}

#[test]
fn keys_without_a_ttl_are_read_without_the_clock() {
    let clock = Clock::at(NOW);
    let mut a = clock.node(b"a");
    set(&mut a, "on", None);
    a.set_shared(b"lease", b"", Some(Duration::from_secs(1))).expect("a small value");
    a.set_expiring(b"lease", b"", Duration::from_secs(1)).expect("a small value");
    let before = clock.reads();
    a.set(b"load", b"17").expect("a small value");
    assert!(flag(&a).is_some() && a.get(b"load").is_some());
    assert_eq!(clock.reads(), before);
}

#[test]
fn a_write_right_after_the_clock_is_set_is_gossiped() {
    let (clock, file) = (Clock::at(1000), &mut Vec::new());
    let (mut a, mut b) = (clock.open(file), Clock::at(NOW).node(b"b"));
    clock.set(NOW);
    set(&mut a, "on", None);
    save(&mut a, file);
    sync(&mut a, &mut b);
    assert_eq!(flag(&b), Some("on"));
}

#[test]
fn a_start_in_the_past_erases_no_key() {
    let (clock, file) = (Clock::at(NOW), &mut Vec::new());
    let mut a = clock.open(file);
    set(&mut a, "on", None);
    save(&mut a, file);
    clock.set(NOW - 2 * YEAR);
    for _ in 0..3 {
        a = clock.open(file);
        assert_eq!(flag(&a), Some("on"));
        assert_warns(&mut a, "1 shared keys were written far ahead");
    }

    // A peer with a right clock has missed the write. Its value is so old that `a` would accept it.
    let mut b = Clock::at(NOW).node(b"b");
    let mut former = Clock::at(NOW - 3 * YEAR).node(b"c");
    set(&mut former, "outdated", None);
    sync(&mut b, &mut former);
    sync(&mut a, &mut b);
    assert_eq!((flag(&a), flag(&b)), (Some("on"), Some("outdated")));

    clock.set(NOW);
    a.tick(clock.read());
    sync(&mut a, &mut b);
    assert_eq!((flag(&a), flag(&b)), (Some("on"), Some("on")));
    save(&mut a, file);
    assert_eq!(flag(&clock.open(file)), Some("on"));
}

#[test]
fn a_write_from_the_future_can_be_replaced_for_good() {
    let (clock, file) = (Clock::at(NOW), &mut Vec::new());
    let mut a = clock.open(file);
    for now in [NOW + 3 * YEAR, NOW] {
        clock.set(now);
        a.tick(clock.read());
        set(&mut a, if now == NOW { "right" } else { "wrong" }, None);
        save(&mut a, file);
    }
    assert_eq!(flag(&a), Some("right"));
    clock.set(NOW + 4 * YEAR);
    assert_eq!(flag(&clock.open(file)), Some("right"));
}

/// The value of the cluster is large, so that it arrives in fragments.
#[test]
fn a_node_whose_clock_was_ahead_returns_to_the_value_of_the_cluster() {
    let (clock, large) = (Clock::at(NOW), "x".repeat(5000));
    let (mut a, mut b) = (clock.node(b"a"), Clock::at(NOW).node(b"b"));
    set(&mut b, &large, None);
    clock.set(NOW + 3 * YEAR);
    a.tick(clock.read());
    set(&mut a, "wrong", None);
    sync(&mut a, &mut b);
    assert_warns(&mut a, "b has refused a shared key that a wrote");
    clock.set(NOW);
    a.tick(clock.read());
    sync(&mut a, &mut b);
    assert_eq!((flag(&a), flag(&b)), (Some(&*large), Some(&*large)));
}

#[test]
fn a_write_that_loses_to_a_clock_that_is_ahead_causes_a_warning() {
    for is_saved_first in [true, false] {
        let (mut ahead, file) = (Clock::at(NOW + HOUR).node(b"b"), &mut Vec::new());
        set(&mut ahead, "on", None);
        let mut a = Clock::at(NOW).open(file);
        set(&mut a, "off", None);
        if is_saved_first {
            save(&mut a, file);
        }
        sync(&mut a, &mut ahead);
        save(&mut a, file);
        assert_eq!(flag(&a), Some("on"));
        assert_warns(&mut a, "'flag' has lost to a write of b whose time is 3600 s ahead");

        // The advice works.
        set(&mut a, "off", None);
        save(&mut a, file);
        sync(&mut a, &mut ahead);
        assert_eq!((flag(&ahead), a.shared_write_count()), (Some("off"), 2));
        assert_eq!([a.take_warnings(), ahead.take_warnings()].concat(), [""; 0]);
    }
}

#[test]
fn a_delete_works_before_the_key_has_arrived() {
    for ttl_ms in [None, Some(HOUR)] {
        for delete in [Host::delete_shared, Host::take_shared] {
            let clock = Clock::at(NOW);
            let mut a = clock.node(b"a");
            set(&mut a, "on", ttl_ms);
            clock.set(NOW + 1);
            let mut script = clock.node(b"s");
            assert_eq!(delete(&mut script, b"flag"), Ok(None));
            assert_eq!(delete(&mut script, b""), Ok(None), "no such key can exist");
            assert_eq!(script.shared_write_count(), 1);
            sync(&mut script, &mut a);
            assert_eq!(flag(&a), None);
        }
    }
}

#[test]
fn polling_with_take_destroys_no_value_that_is_on_its_way() {
    let clock = Clock::at(NOW);
    let (mut a, mut b) = (clock.node(b"a"), clock.node(b"b"));
    clock.set(NOW + 1);
    set(&mut a, "on", None);
    for now in NOW + 2..NOW + 5 {
        clock.set(now);
        assert_eq!(b.take_shared(b"flag"), Ok(None));
    }
    assert_eq!(b.shared_write_count(), 1);
    sync(&mut a, &mut b);
    assert_eq!(flag(&b), Some("on"));
}
