//! The clock of a host and the deadlines of its values, from one process to the next.

use std::time::Duration;

use plasmid::{Config, Host};
use plasmid_core::persist::{self, Checkpoint, Durability, Recovery, StoredCopies};
use plasmid_tests::disk::{Faults, SimDisk};
use plasmid_tests::kit::{self, process};
use plasmid_tests::reader::Reader;

use crate::durable::common::{kill, open};

const MS: Duration = Duration::from_millis(1);
const HOUR: Duration = Duration::from_secs(3600);
/// About 57 years after 1970.
const START: Duration = Duration::from_secs(500_000 * 3600);

fn tick(host: &Host, at: Duration) {
    host.tick_at(START + at).expect("the disk works");
}

fn now(host: &Host) -> Option<Duration> {
    host.view().expect("a usable host").now()
}

fn has(host: &Host, key: &str) -> bool {
    host.get(key).expect("a usable host").is_some()
}

fn restore(snapshot: &[u8]) -> Host {
    let restored = plasmid_core::Host::restore(snapshot, process(1, 99), Config::default());
    restored.expect("a snapshot").into()
}

/// The system clock is wrong for a while. When it is right again, the host's clock is about
/// right too, even if another process has started in between.
#[test]
fn a_corrected_clock_is_right() {
    // After the first tick, the clock of the first process shows these times.
    for wrong in [&[5 * HOUR][..], &[3 * HOUR, 4 * HOUR], &[]] {
        let disk = SimDisk::default();
        let host = open(&disk, 1);
        tick(&host, 10 * HOUR);
        host.set_expiring("lease", "mine", 4 * HOUR).expect("within the limits");
        wrong.iter().for_each(|at| tick(&host, *at));
        host.close().expect("the disk works");
        let host = open(&disk, 2);
        if wrong.is_empty() {
            // A device without a battery starts in 1970 until it gets the time from the network.
            let restored = restore(&host.snapshot().expect("a usable host"));
            for at in [1000 * MS, 2000 * MS, START + 11 * HOUR] {
                restored.tick_at(at).expect("a usable host");
                host.tick_at(at).expect("the disk works");
            }
            assert_eq!(now(&restored), Some(START + 11 * HOUR + 1000 * MS));
            assert!(has(&restored, "lease"));
        }
        tick(&host, 11 * HOUR);
        let now = now(&host).expect("a clock") - START;
        assert!((11 * HOUR..14 * HOUR).contains(&now), "{wrong:?}: {now:?}");
        assert!(has(&host, "lease"), "{wrong:?}");
    }
}

/// A process sets a value that expires, and ends before it sets the clock. The TTL starts to run
/// when a later process sets the clock.
#[test]
fn deadlines_wait_for_a_process_with_a_clock() {
    for is_closed in [false, true] {
        let disk = SimDisk::default();
        let host = open(&disk, 1);
        tick(&host, Duration::ZERO);
        kill(&disk, host);
        let host = open(&disk, 2);
        host.set_expiring("lease", "mine", HOUR).expect("within the limits");
        if is_closed {
            host.close().expect("the disk works");
        }
        kill(&disk, host);
        kill(&disk, open(&disk, 3));
        let host = open(&disk, 4);
        tick(&host, 2 * HOUR);
        kill(&disk, host);
        // The next process continues to count.
        let host = open(&disk, 5);
        tick(&host, 3 * HOUR - MS);
        assert!(has(&host, "lease"));
        tick(&host, 3 * HOUR);
        assert!(!has(&host, "lease"));
    }
}

/// The disk fails at the first tick. The TTL has therefore not started, not even in a snapshot of
/// the host.
#[test]
fn a_failed_first_tick_starts_no_deadline() {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    host.set_expiring("lease", "mine", HOUR).expect("within the limits");
    disk.set_faults(Faults { sync: Some(0), ..Faults::default() });
    host.tick_at(START).expect_err("the disk fails");
    let restored = restore(&host.snapshot().expect("a usable host"));
    restored.tick_at(START + MS).expect("a usable host");
    assert!(has(&restored, "lease"));
}

/// One thread closes a relaxed host while another ticks it for the first time. The file then has
/// the clock before the record of the first tick.
#[test]
fn the_clock_can_be_stored_before_the_first_tick() {
    let recovery = |nonce| {
        Recovery::new(b"a", process(1, nonce), Config::default(), Durability::Relaxed)
            .expect("a valid id")
    };
    let mut host = recovery(1).finish().expect("an empty store");
    host.set_expiring(b"lease", b"mine", HOUR).expect("within the limits");
    let checkpoint = Checkpoint::new(&mut host);
    let mut stored: Vec<Vec<u8>> = checkpoint.records().collect();
    host.tick(START);
    stored.push(StoredCopies::new(&checkpoint).update(host.view()));
    let first_tick = persist::unsaved(&mut host).expect("a record").bytes().to_vec();
    stored.push(first_tick.clone());

    let read = || {
        let mut recovery = recovery(2);
        stored.iter().for_each(|records| recovery.read(records).expect("valid records"));
        recovery
    };
    assert!(read().read(&first_tick).is_err(), "a host has only one first tick");
    let host = read().finish().expect("valid records").into();
    tick(&host, HOUR - MS);
    assert!(has(&host, "lease"));
    tick(&host, HOUR);
    assert!(!has(&host, "lease"));
}

#[test]
fn the_feed_of_a_restarted_host_omits_the_expired_values_of_others_before_its_first_tick() {
    let recovery = |nonce| {
        Recovery::new(b"a", process(1, nonce), Config::default(), Durability::Relaxed)
            .expect("a valid id")
    };
    let mut owner = kit::host("b");
    owner.tick(START);
    owner.set_expiring(b"lease", b"mine", HOUR).expect("within the limits");
    let mut host = recovery(1).finish().expect("an empty store");
    host.tick(START);
    kit::pull(&mut host, &mut owner, 1200);
    host.tick(START + HOUR);

    let mut next = recovery(2);
    for records in Checkpoint::new(&mut host).records() {
        next.read(&records).expect("valid records");
    }
    let mut host = next.finish().expect("valid records");
    assert!(host.participant(b"b").is_some_and(|copy| copy.is_empty()));
    Reader::default().catch_up(&mut host, 100);
}
