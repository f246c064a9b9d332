//! Restarts from an older copy of the file, as after restoring a backup.

use plasmid::{Config, DurableState, Host};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::process;

use crate::durable::common::{conflicts, in_memory, kill, meet, open_relaxed, reached, store};

/// Runs two rounds in each direction.
fn meet_often(host: &Host, peer: &Host) {
    for _ in 0..2 {
        meet(host, peer, 4096);
        meet(peer, host, 4096);
    }
}

/// A relaxed host has taken two generations and lost both. Each of them is known to one peer. If
/// the next process gets a greater generation from a clock, there is no conflict. Otherwise the
/// host discovers the lost generations one by one, and overtakes each of them.
#[test]
fn a_greater_generation_supersedes_lost_ones() {
    for is_growing in [true, false] {
        let disk = SimDisk::default();
        let peers = ["b", "c"].map(|id| in_memory(id, process(1, 50), Config::default()));
        let open = |nonce: u64| {
            if !is_growing {
                return open_relaxed(&disk, nonce);
            }
            let state = DurableState::on(disk.clone()).with_process(process(nonce << 16, nonce));
            Host::open("a", Config::default(), state.relaxed()).expect("the file opens")
        };
        let renew = |host: &Host| {
            host.change(|host| host.renew()).expect("the disk works").expect("a generation")
        };
        let host = open(1);
        let old = disk.contents().expect("a file");
        kill(&disk, host);
        for (peer, nonce) in peers.iter().zip(2..) {
            disk.put(old.clone());
            let host = open(nonce);
            host.set("k", "lost").expect("within the limits");
            // By itself, the host takes a generation that is only a little greater.
            while !is_growing && reached(&host, b"a").0 < nonce << 20 {
                renew(&host);
            }
            meet_often(&host, peer);
            assert_eq!(peer.get_from("a", "k"), Ok(Some(b"lost".to_vec())));
            kill(&disk, host);
        }

        disk.put(old);
        let host = open(4);
        host.set("k", "v").expect("within the limits");
        peers.iter().for_each(|peer| meet_often(&host, peer));
        assert_eq!(conflicts(&host) > 0, !is_growing);
        host.set("k", "v").expect("no other process is running");
        peers.iter().for_each(|peer| meet_often(&host, peer));
        store(&host);
        for peer in &peers {
            meet_often(&host, peer);
            assert_eq!(peer.get_from("a", "k"), Ok(Some(b"v".to_vec())));
            assert_eq!(reached(peer, b"a").0, reached(&host, b"a").0);
        }
    }
}
