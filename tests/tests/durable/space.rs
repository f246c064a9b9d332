//! The length of the file, and how often the host replaces it.

use std::time::Duration;

use plasmid::{Config, Host, LocalState};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::process;

use crate::durable::common::{file_number, in_memory, meet, open, open_with};

/// A thousand keys are overwritten repeatedly. The file never exceeds three times their size.
#[test]
fn endless_changes_do_not_fill_the_disk() {
    for history in [true, false] {
        let disk = SimDisk::default();
        let config = Config { state: LocalState { history }, ..Config::default() };
        let host = open_with(&disk, 1, config);
        let keys = 1000u64;
        let live = keys * (16 + 100);
        let mut max_len = 0;
        for round in 0..4 * keys {
            let write = |host: &mut plasmid_core::Host| {
                for n in 0..10 {
                    let key = format!("{:016}", (10 * round + n) % keys);
                    host.set(key.as_bytes(), &[7; 100]).expect("within the limits");
                }
            };
            host.change(write).expect("the disk works");
            max_len = max_len.max(disk.contents().map_or(0, |bytes| bytes.len() as u64));
        }
        println!("history {history}: {max_len} bytes for {live}");
        assert!(max_len <= 3 * live, "{max_len} bytes for {live}");
    }
}

/// Asserts that 200 small writes replace the file at most once, after `fill` has given the host a
/// large state.
fn assert_rarely_replaced(fill: impl Fn(&Host)) {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    let now = Duration::from_millis(1 << 40);
    host.tick_at(now).expect("the disk works");
    fill(&host);
    host.tick_at(now + Duration::from_secs(10)).expect("the disk works");
    let before = file_number(&disk);
    for round in 0..200u32 {
        host.set("k", round.to_le_bytes()).expect("within the limits");
    }
    let times = file_number(&disk) - before;
    assert!(times <= 1, "the file was replaced {times} times");
}

#[test]
fn many_deadlines_do_not_replace_the_file_often() {
    assert_rarely_replaced(|host| {
        let write = |host: &mut plasmid_core::Host| {
            for key in 0..20_000u32 {
                let ttl = Duration::from_secs(1 << 30);
                host.set_expiring(&key.to_le_bytes(), b"", ttl).expect("within the limits");
            }
        };
        host.change(write).expect("the disk works");
    });
}

#[test]
fn many_small_participants_do_not_replace_the_file_often() {
    let peer = |id: u32| {
        let peer = in_memory(id.to_le_bytes(), process(1 << 40, 2), Config::default());
        peer.set("k", "").expect("within the limits");
        peer
    };
    assert_rarely_replaced(|host| {
        // The host meets one participant of each group.
        for group in 0..64u32 {
            let hub = peer(64 * group);
            (1..64).for_each(|id| meet(&peer(64 * group + id), &hub, 1 << 16));
            meet(&hub, host, 1 << 16);
        }
        assert_eq!(host.view().expect("a usable host").participants().len(), 1 + 64 * 64);
    });
}
