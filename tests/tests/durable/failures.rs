//! The errors after a disk failure, and the operations that still work.

use std::time::Duration;

use plasmid::{Config, Error, FileError, Limits};
use plasmid_tests::disk::{Faults, SimDisk};
use plasmid_tests::kit::process;

use crate::durable::common::{
    entries, file_number, in_memory, kill, meet, open, open_relaxed, open_with,
};

/// An arbitrary time.
const START: Duration = Duration::from_secs(500_000 * 3600);

/// Returns faults with which `after` syncs succeed, and later ones fail.
fn failing_sync(after: u64) -> Faults {
    Faults { sync: Some(after), ..Faults::default() }
}

/// The sync of a close fails, but the next process still reads the closing record from the page
/// cache. That record therefore does not prove that the data before it is durable.
#[test]
fn the_bytes_of_a_failed_close_are_written_again() {
    for (seed, is_relaxed) in (0..50).flat_map(|seed| [(seed, false), (seed, true)]) {
        let disk = SimDisk::default();
        let open = |nonce| if is_relaxed { open_relaxed(&disk, nonce) } else { open(&disk, nonce) };
        let host = open(1);
        let peer = in_memory("b", process(1, 50), Config::default());
        // The copy of the peer's map spans several pages of the file.
        for n in 0..200u8 {
            peer.set([n], [n; 100]).expect("within the limits");
        }
        host.set("k", "v").expect("within the limits");
        host.tick().expect("the disk works");
        meet(&host, &peer, 1 << 16);
        disk.set_faults(failing_sync(0));
        host.close().expect_err("the disk fails");
        disk.set_faults(Faults::default());

        let host = open(2);
        for n in 0..5u8 {
            host.set([n], "acknowledged").expect("within the limits");
            host.tick().expect("the disk works");
        }
        let before = entries(&host, b"a");
        assert_eq!(before.len(), 6);
        disk.cut_power(&mut fastrand::Rng::with_seed(seed));
        drop(host);
        assert_eq!(entries(&open(3), b"a"), before);
    }
}

/// Replacing the file fails after a write was stored. That write succeeds, and the next one returns
/// the error.
#[test]
fn the_next_write_returns_the_error_of_a_replacement() {
    let run = |fails_at: Option<usize>| {
        let disk = SimDisk::default();
        let host = open(&disk, 1);
        let before = file_number(&disk);
        for round in 0.. {
            if fails_at == Some(round) {
                // The first sync stores the change, and the second one the new file.
                disk.set_faults(failing_sync(1));
            }
            host.set("k", [1; 1000]).expect("the disk works");
            if fails_at == Some(round) || file_number(&disk) != before {
                return (round, host);
            }
        }
        unreachable!("the file is replaced")
    };
    let (round, _) = run(None);
    let (_, host) = run(Some(round));
    let error = host.set("k", "2").expect_err("the disk has failed");
    let Error::File { error: FileError::Io { doing, .. }, .. } = &error else {
        panic!("{error:?}")
    };
    assert_eq!(*doing, "sync");
    assert_eq!(host.tick(), Err(error));
}

/// After a failure, the host still answers reads and messages. After a close, it only answers
/// reads.
#[test]
fn a_failure_is_final() {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    host.set("k", "1").expect("the disk works");
    disk.set_faults(failing_sync(0));
    let error = host.set("k", "2").expect_err("the disk fails");
    assert!(matches!(error, Error::File { error: FileError::Io { .. }, .. }));
    disk.set_faults(Faults::default());
    assert_eq!(host.set("k", "3"), Err(error.clone()));
    assert_eq!(host.tick(), Err(error.clone()));
    assert_eq!(host.get("k"), Ok(Some(b"1".to_vec())));
    let peer = in_memory("b", process(1, 50), Config::default());
    meet(&host, &peer, 4096);
    assert_eq!(peer.get_from("a", "k"), Ok(Some(b"1".to_vec())));

    assert_eq!(host.close(), Err(error));
    assert_eq!(host.close(), Ok(()));
    assert_eq!(host.initiate(4096), Err(Error::Closed));
    assert_eq!(host.set("k", "4"), Err(Error::Closed));
    assert_eq!(host.get("k"), Ok(Some(b"1".to_vec())));
}

/// The host still gossips, so its clock must advance. Otherwise it would keep reporting that a
/// silent participant was alive a moment ago.
#[test]
fn the_clock_advances_after_a_failure() {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    let peer = in_memory("b", process(1, 50), Config::default());
    peer.set("k", "v").expect("within the limits");
    host.tick_at(START).expect("the disk works");
    meet(&host, &peer, 4096);
    disk.set_faults(failing_sync(0));
    let error = host.set("k", "v").expect_err("the disk fails");
    let silence = Duration::from_secs(3600);
    assert_eq!(host.tick_at(START + silence), Err(error));
    let heard = host.read(|host| host.participant(b"b")?.last_heard()).expect("a usable host");
    assert_eq!(heard, Some(silence));
}

/// Pending changes count towards the limits, although they are not visible yet.
#[test]
fn limits_count_changes_that_are_not_stored_yet() {
    let limits = Limits { keys_per_participant: 3, ..Limits::default() };
    let host = open_with(&SimDisk::default(), 1, Config { limits, ..Config::default() });
    let keys = |host: &plasmid_core::Host| host.participant(b"a").map_or(0, |own| own.len());
    let write = |host: &mut plasmid_core::Host| {
        for key in [b"1", b"2", b"3"] {
            host.set(key, b"v").expect("within the limits");
        }
        assert!(matches!(host.set(b"4", b"v"), Err(plasmid_core::Error::Limit { .. })));
        // Deleting a written key is a change. Deleting a missing key is not.
        assert_eq!(host.delete(b"1"), Ok(4));
        assert_eq!(host.delete(b"1"), Ok(4));
        assert_eq!(host.delete(b"5"), Ok(4));
        assert_eq!(host.set(b"4", b"v"), Ok(5));
        assert_eq!(keys(host), 0);
    };
    host.change(write).expect("the disk works");
    assert_eq!(host.read(keys), Ok(3));
}

/// A relaxed host writes to the disk at a tick, or when many changes are pending. It syncs only at
/// a tick.
#[test]
fn a_relaxed_host_waits_for_the_next_tick() {
    let disk = SimDisk::default();
    let host = open_relaxed(&disk, 1);
    let before = disk.writes_and_syncs();
    host.set("k", "1").expect("within the limits");
    assert_eq!((disk.writes_and_syncs(), host.get("k")), (before, Ok(Some(b"1".to_vec()))));
    host.set("k", vec![2; 100_000]).expect("within the limits");
    assert!(disk.writes_and_syncs().0 > before.0 && disk.writes_and_syncs().1 == before.1);
    host.tick().expect("the disk works");
    assert!(disk.writes_and_syncs().1 > before.1);

    // The changes before the tick are durable. A later one is lost, so there is a new generation.
    host.set("late", "3").expect("within the limits");
    let generation = host.view().expect("a usable host").generation();
    disk.cut_power(&mut fastrand::Rng::with_seed(1));
    kill(&disk, host);
    let host = open_relaxed(&disk, 2);
    assert_eq!(host.get("k"), Ok(Some(vec![2; 100_000])));
    assert_eq!(host.get("late"), Ok(None));
    assert!(host.view().expect("a usable host").generation() > generation);

    // After a close, the generation stays the same.
    let generation = host.view().expect("a usable host").generation();
    host.set("late", "4").expect("within the limits");
    host.close().expect("the disk works");
    let host = open_relaxed(&disk, 3);
    assert_eq!(host.get("late"), Ok(Some(b"4".to_vec())));
    assert_eq!(host.view().expect("a usable host").generation(), generation);
}
