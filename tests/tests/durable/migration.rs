//! A file of format 1 opens whole, whatever happens to the disk during its migration.

use std::io::ErrorKind;
use std::time::Duration;

use fastrand::Rng;
use plasmid::{Config, DurableState, Error, Host, Status};
use plasmid_tests::disk::{Faults, SimDisk};
use plasmid_tests::kit::process;

use crate::durable::common::{entries, kill, open, reached, status};

/// The first release wrote this file in two processes. The second one was killed in the middle of
/// writing the key `torn`. [`check_whole`] describes the contents.
const KILLED: &[u8] = include_bytes!("../../vectors/states/format_1_killed");

fn format(disk: &SimDisk) -> u32 {
    u32::from_le_bytes(*disk.contents().expect("a file")[16..].first_chunk().expect("a header"))
}

fn old_disk() -> SimDisk {
    let disk = SimDisk::default();
    disk.put(KILLED.to_vec());
    assert_eq!(format(&disk), 1);
    disk
}

fn values(host: &Host, id: &[u8]) -> String {
    let show = |(version, key, value): (u64, Vec<u8>, Option<Vec<u8>>)| {
        format!("{version}:{}={}", key.escape_ascii(), value.unwrap_or_default().escape_ascii())
    };
    entries(host, id).into_iter().map(show).collect::<Vec<_>>().join(" ")
}

fn history(host: &Host, id: &[u8], key: &[u8]) -> Vec<Option<String>> {
    let view = host.view().expect("a usable host");
    let updates = view.participant(id).expect("a known participant").history(key);
    updates.iter().map(|update| update.value.map(|text| text.escape_ascii().to_string())).collect()
}

/// Opens the file, and checks everything that [`KILLED`] contains.
fn check_whole(disk: &SimDisk) {
    let host = open(disk, 9);
    assert_eq!(format(disk), 2);
    assert_eq!(reached(&host, b"a"), (1, 9));
    assert_eq!(values(&host, b"a"), "4:color=blue 3:early=1 9:last=1 7:late=2 6:x=1 6:y=2");
    assert_eq!(history(&host, b"a", b"color"), [Some("blue".into()), Some("red".into())]);
    assert_eq!(history(&host, b"a", b"gone"), [None, Some("1".into())]);
    assert_eq!(history(&host, b"peer", b"shape"), [Some("square".into()), Some("round".into())]);
    assert_eq!(status(&host, b"left"), Some(Status::Left));
    assert_eq!(status(&host, b"evicted"), Some(Status::Evicted));
    for (key, deadline) in [("early", 1_060_000), ("late", 1_110_000)] {
        for (now, exists) in [(deadline - 1, true), (deadline, false)] {
            host.tick_at(Duration::from_millis(now)).expect("the disk works");
            assert_eq!(host.get(key).expect("a usable host").is_some(), exists, "{key} at {now}");
        }
    }
}

#[test]
fn a_file_of_format_1_opens_whole_before_and_after_its_migration() {
    check_whole(&old_disk());

    let disk = old_disk();
    kill(&disk, open(&disk, 3));
    assert_eq!(format(&disk), 2);
    check_whole(&disk);
}

/// Tries each step of the migration in turn, until the fault comes too late to stop it.
#[test]
fn a_migration_that_fails_at_any_step_loses_nothing() {
    let kinds: [fn(u64) -> Faults; 3] = [
        |step| Faults { stop: Some(step), ..Faults::default() },
        |step| Faults { write: Some((step, ErrorKind::StorageFull)), ..Faults::default() },
        |step| Faults { sync: Some(step), ..Faults::default() },
    ];
    for faults in kinds {
        let has_failed = |step: &u64| (0..20).all(|seed| fail_migration(faults(*step), seed));
        let steps = (0..).take_while(has_failed).count();
        assert!(steps >= 2, "only {steps} steps failed with {:?}", faults(0));
    }
}

/// Opens the old file on a faulty disk, and checks the file afterwards. Seed 0 only kills the
/// process, and all others cut the power. Returns whether the opening failed.
fn fail_migration(faults: Faults, seed: u64) -> bool {
    let disk = old_disk();
    disk.set_faults(faults);
    let state = DurableState::on(disk.clone()).with_process(process(1, 3));
    let opened = Host::open("a", Config::default(), state);
    disk.kill();
    let error = opened.err();
    assert!(matches!(error, None | Some(Error::File { .. })), "{error:?}");
    if seed == 0 {
        disk.set_faults(Faults::default());
    } else {
        disk.cut_power(&mut Rng::with_seed(seed));
    }
    check_whole(&disk);
    error.is_some()
}
