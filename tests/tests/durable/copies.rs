//! The copies of other participants in a file. After a close, the next process has the same copies.
//! After a crash, it may have older ones, and receives the rest again.

use std::time::Duration;

use plasmid::{Config, Host, Limits, Status};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::process;

use crate::durable::common::{entries, in_memory, kill, meet, open_with, status};

/// A budget that is large enough for all updates of these tests.
const LARGE: usize = 1 << 16;

/// Opens a host that remembers at most `departed` departed participants.
fn open(disk: &SimDisk, nonce: u64, departed: u64) -> Host {
    let limits = Limits { departed, ..Limits::default() };
    open_with(disk, nonce, Config { auto_compact: false, limits, ..Config::default() })
}

fn peer(id: impl AsRef<[u8]>, generation: u64) -> Host {
    let config = Config { auto_compact: false, ..Config::default() };
    let peer = in_memory(id, process(generation, generation), config);
    peer.set("k", "v").expect("within the limits");
    peer
}

fn tick(host: &Host, ms: u64) {
    host.tick_at(Duration::from_millis(ms)).expect("the disk works");
}

fn acked(host: &Host, peer: &[u8]) -> Option<u64> {
    host.read(|host| host.acked_version(peer)).expect("a usable host")
}

/// One participant comes back and another one leaves, so there are never too many that have left.
/// The order of the copies in the file must not matter.
#[test]
fn no_remembered_participant_is_forgotten() {
    for n in 0..20u8 {
        let disk = SimDisk::default();
        let host = open(&disk, 1, 2);
        let ids = [[b'p', n], [b'q', n], [b'r', n]];
        let peers = [peer(ids[0], 10), peer(ids[1], 20), peer(ids[2], 5)];
        peers.iter().for_each(|peer| meet(peer, &host, LARGE));
        for peer in &peers[..2] {
            peer.leave().expect("within the limits");
            meet(peer, &host, LARGE);
        }
        tick(&host, 1 << 40);
        peers[0].change(|peer| peer.renew()).expect("a usable host").expect("a generation");
        peers[0].set("k", "again").expect("within the limits");
        peers[2].leave().expect("within the limits");
        for at in [0, 2] {
            meet(&peers[at], &host, LARGE);
        }
        let all = |host: &Host| ids.map(|id| status(host, &id));
        let before = all(&host);
        assert_eq!(before, [Some(Status::Present), Some(Status::Left), Some(Status::Left)]);
        host.close().expect("the disk works");
        assert_eq!(all(&open(&disk, 2, 2)), before);
    }
}

/// A full copy drops the values that its owner has removed, although it gets no new version.
#[test]
fn a_value_that_a_full_copy_has_dropped_stays_gone() {
    let disk = SimDisk::default();
    let limits = Limits { participant_bytes: 1500, ..Limits::default() };
    let config = Config { limits, ..Config::default() };
    let host = open_with(&disk, 1, config.clone());
    let owner = peer("o", 50);
    owner.set("kept", [0; 600]).expect("within the limits");
    owner.set("deleted", [0; 200]).expect("within the limits");
    meet(&host, &owner, LARGE);
    owner.set("too large", [0; 1200]).expect("within the limits");
    owner.delete("deleted").expect("within the limits");
    owner.change(|owner| owner.compact(None)).expect("a usable host").expect("a compaction");
    meet(&host, &owner, 512);
    tick(&host, 1 << 40);
    assert_eq!(entries(&host, b"o").len(), 3);
    (0..9).for_each(|_| meet(&host, &owner, 512));
    let before = entries(&host, b"o");
    assert_eq!(before.len(), 2);
    host.close().expect("the disk works");
    assert_eq!(entries(&open_with(&disk, 2, config), b"o"), before);
}

/// A process was killed before it stored a copy. The copy's owner must therefore discard the old
/// acknowledgement.
#[test]
fn a_lost_copy_voids_its_acknowledgement() {
    let disk = SimDisk::default();
    let host = open(&disk, 1, 9);
    let owner = peer("o", 50);
    host.set("k", "v").expect("within the limits");
    tick(&host, 1 << 40);
    for _ in 0..3 {
        meet(&owner, &host, LARGE);
        meet(&host, &owner, LARGE);
    }
    assert_eq!(acked(&owner, b"a"), Some(1));
    kill(&disk, host);
    let host = open(&disk, 2, 9);
    assert_eq!(status(&host, b"o"), None);
    let syn = host.initiate(LARGE).expect("a valid budget");
    owner.receive(&syn, LARGE).expect("a valid message");
    assert_ne!(acked(&owner, b"a"), Some(1));
    meet(&host, &owner, LARGE);
    meet(&owner, &host, LARGE);
    assert_eq!(acked(&owner, b"a"), Some(1));
}

#[test]
fn the_values_of_a_dead_participant_end_on_time_after_a_restart() {
    for is_closed in [true, false] {
        let disk = SimDisk::default();
        let (host, owner) = (open(&disk, 1, 9), peer("owner", 1));
        tick(&owner, 1_000);
        tick(&host, 1_000);
        // The first value is stored with its whole copy, and the second one as a growth of it.
        for (key, now_ms) in [("first", 11_000), ("second", 21_000)] {
            owner.set_expiring(key, "v", Duration::from_secs(60)).expect("within the limits");
            meet(&host, &owner, LARGE);
            tick(&owner, now_ms);
            tick(&host, now_ms);
        }
        if is_closed {
            host.close().expect("the disk works");
        } else {
            kill(&disk, host);
        }
        let host = open(&disk, 2, 9);
        for (now_ms, count) in [(60_999, 3), (61_000, 2), (70_999, 2), (71_000, 1)] {
            tick(&host, now_ms);
            let view = host.view().expect("a usable host");
            assert_eq!(view.participant(b"owner").map(|it| it.len()), Some(count), "at {now_ms}");
        }
    }
}
