//! The shared map, compared with a naive list of all writes. There are random schedules: hosts
//! write and delete keys, with and without an end. Messages are lost, repeated and overtaken. Hosts
//! stop, and start again with their file or without one. Clocks are wrong, jump, or are never set.
//!
//! When the faults stop, all hosts show the same, and of each key the newest write. An older write
//! comes back only if hosts may have forgotten the newer one. To try others:
//! `SHARED=1000000 SEED=50000 cargo test -p plasmid-tests --test shared`.

mod world;
mod writes;

use std::io::Write as _;
use std::sync::Mutex;
use std::time::Duration;

use plasmid::DurableState;
use plasmid_core::persist::{self, Durability, Recovery};
use plasmid_core::{Config, Host, Process};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::seeds;

use crate::world::{Counts, World};

/// The number of schedules. `make test-deep` makes more.
const SCHEDULES: u64 = 1_000;

#[test]
fn the_newest_write_wins_at_every_host() {
    let sum = Mutex::new(Counts::default());
    seeds::run_all(SCHEDULES, &[], |seed| {
        let counts = World::new(seed).run();
        let mut sum = sum.lock().expect("no run panics here");
        sum.ties += counts.ties;
        sum.forgotten += counts.forgotten;
        seeds::Coverage::new()
    });
    let Counts { ties, forgotten } = *sum.lock().expect("no run panics here");
    // The test runner would hide what `eprintln!` prints.
    let _ = writeln!(
        std::io::stderr(),
        "equal versions: {ties}, older writes that came back: {forgotten}"
    );
    let is_long = seeds::number("RUNS", SCHEDULES) >= SCHEDULES;
    assert!(!is_long || (ties > 0 && forgotten > 0), "the schedules are too harmless");
}

fn process(nonce: u64) -> Process {
    Process { generation: 1, nonce, seed: 1 }
}

#[test]
fn a_value_outlives_its_writer() {
    let host = |id: &[u8]| Host::new(id, process(u64::from(id[0])), Config::default());
    let (mut a, mut b) = (host(b"a").expect("a good id"), host(b"b").expect("a good id"));
    a.set(b"load", b"17").expect("a small value");
    a.set_shared(b"flag", b"on", None).expect("a small value");
    let syn = b.initiate(1200).expect("a good budget");
    let answer = a.receive(&syn, 1200).expect("a sound message").message.expect("an answer");
    b.receive(&answer, 1200).expect("a sound message");
    b.evict(b"a").expect("b knows a");
    assert_eq!(b.view().get_shared(b"flag"), Some(&b"on"[..]));
}

#[test]
fn the_map_survives_a_stop_of_the_whole_fleet() {
    let disks = [SimDisk::default(), SimDisk::default()];
    let start = |at: usize, nonce| {
        let state = DurableState::on(disks[at].clone()).with_process(process(nonce));
        plasmid::Host::open([b'a' + at as u8], Config::default(), state).expect("a sound file")
    };
    let hosts = [start(0, 1), start(1, 2)];
    hosts[0].tick_at(Duration::from_secs(1_766_000_000)).expect("the disk is sound");
    hosts[0].shared().set("flag", "on").expect("the disk is sound");
    hosts[1].shared().set("mode", "new").expect("the disk is sound");
    // The writes were durable when the calls returned.
    disks.iter().for_each(|disk| disk.cut_power(&mut fastrand::Rng::with_seed(1)));
    let hosts = [start(0, 3), start(1, 4)];
    let syn = hosts[0].initiate(1200).expect("a good budget");
    let answer = hosts[1].receive(&syn, 1200).expect("a sound message").message;
    let answer = hosts[0].receive(&answer.expect("an answer"), 1200).expect("a sound message");
    hosts[1].receive(&answer.message.expect("b lacks a key"), 1200).expect("a sound message");
    for host in &hosts {
        let entries = host.shared().entries().expect("the host is sound");
        let expected = [("flag", "on"), ("mode", "new")];
        assert!(
            entries
                .iter()
                .map(|(key, value)| (&key[..], &value[..]))
                .eq(expected.map(|(key, value)| (key.as_bytes(), value.as_bytes())))
        );
    }
}

/// A write waits for the disk while a newer one arrives from a host whose clock is ahead.
#[test]
fn the_next_write_replaces_both_the_one_that_waits_and_the_one_that_readers_see() {
    let recovery = Recovery::new(b"a", process(1), Config::default(), Durability::Full);
    let mut a = recovery.and_then(Recovery::finish).expect("a good id");
    let mut b = Host::new(b"b", process(2), Config::default()).expect("a good id");
    a.tick(Duration::from_secs(1_766_000_000));
    b.tick(Duration::from_secs(1_766_000_060));
    a.set_shared(b"flag", b"first", None).expect("a small value");
    b.set_shared(b"flag", b"second", None).expect("a small value");
    let syn = a.initiate(1200).expect("a good budget");
    let answer = b.receive(&syn, 1200).expect("a sound message").message.expect("an answer");
    a.receive(&answer, 1200).expect("a sound message");
    assert_eq!(a.view().get_shared(b"flag"), Some(&b"second"[..]));
    a.set_shared(b"flag", b"third", None).expect("a small value");
    while let Some(unsaved) = persist::unsaved(&mut a) {
        persist::saved(&mut a, unsaved);
    }
    assert_eq!(a.view().get_shared(b"flag"), Some(&b"third"[..]));
}
