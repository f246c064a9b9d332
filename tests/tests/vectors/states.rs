//! Golden state files and snapshots. Every later version must be able to read them.
//!
//! They never change. A new format gets a new file.

use std::fs;
use std::time::Duration;

use plasmid::{Config, DurableState, Host, Status};
use plasmid_tests::disk::SimDisk;

use super::files::directory;
use super::hosts::process;
use crate::durable::common::meet;

fn open(disk: &SimDisk, nonce: u64) -> Host {
    let state = DurableState::on(disk.clone()).with_process(process(nonce));
    Host::open("a", Config::default(), state).expect("the file opens")
}

/// Returns the file and the snapshot of a host that has set, expired and deleted keys, stored a
/// copy, evicted a peer, left and renewed.
fn states() -> [Vec<u8>; 2] {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    let tick = |seconds| host.tick_at(Duration::from_secs(seconds)).expect("a working disk");
    tick(1_000);
    host.set("color", "red").expect("within the limits");
    host.set_expiring("lease", "mine", Duration::from_secs(5)).expect("within the limits");
    host.delete("color").expect("within the limits");
    let peer: Host = super::hosts::host(b"b", 50).into();
    peer.set("shape", "round").expect("within the limits");
    meet(&host, &peer, 4096);
    // The host stores its copies of other participants every five seconds.
    tick(1_006);
    peer.set("shape", "square").expect("within the limits");
    meet(&host, &peer, 4096);
    host.evict("b").expect("a known participant");
    host.leave().expect("within the limits");
    host.change(|host| host.renew()).expect("a working disk").expect("a generation");
    host.set("last", "1").expect("within the limits");
    let snapshot = host.snapshot().expect("a host");
    [disk.contents().expect("a file"), snapshot]
}

fn golden(name: &str) -> Vec<u8> {
    fs::read(directory().join("states").join(name)).expect("a golden file")
}

#[test]
fn the_current_formats_are_written_as_they_were_released() {
    for (name, bytes) in ["format_2", "snapshot_1"].into_iter().zip(states()) {
        assert!(golden(name) == bytes, "{name} is written differently now");
    }
}

/// Each of these files is the result of the calls in [`states`].
#[test]
fn every_format_is_read() {
    for name in ["format_1", "format_2", "snapshot_1", "snapshot_1_a18b765"] {
        let disk = SimDisk::default();
        disk.put(golden(name));
        let host = open(&disk, 2);
        let view = host.view().expect("a host");
        let own = view.participant(b"a").expect("the host itself");
        let entries: Vec<_> = own.entries().iter().map(|entry| (entry.key, entry.value)).collect();
        assert_eq!(entries, [(&b"last"[..], Some(&b"1"[..]))], "{name}");
        let evicted = view.participant(b"b").expect("it was evicted");
        assert_eq!(evicted.status(), Status::Evicted, "{name}");
    }
}
