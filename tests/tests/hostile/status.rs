//! Forged acknowledgements and signs of life. A receiver cannot verify them, so these tests bound
//! the damage.

use std::time::Duration;

use plasmid_core::{Config, Host, Status};
use plasmid_tests::craft::{Craft, acked, answering, heard_line, tag};
use plasmid_tests::kit::{answering_host, cluster, from, gossip, short};

use crate::hostile::fleet::new_fleet;

/// A host accepts a forged acknowledgement, but never one above its own version.
#[test]
fn a_forged_acknowledgement_does_not_prevent_convergence() {
    let (mut victim, mut peer) = (answering_host("a"), answering_host("b"));
    peer.set(b"k", b"v").expect("a small value");
    for key in 0..100u8 {
        victim.set(&[key], b"v").expect("a small value");
    }
    for version in [100, 101, 1 << 59] {
        let forged = from(b"b", 3).section(tag::ACKED, &acked(1, version, 0)).finish();
        victim.receive(&forged, 0).expect("a valid message");
        assert!(victim.acked_version(b"b") <= Some(100));
    }
    // The host may then remove tombstones that the peer has not received. A catch-up repairs that.
    victim.delete(&[7]).expect("the victim can still write");
    victim.compact(None).expect("the victim can still write");
    for _ in 0..3 {
        gossip(&mut victim, &mut peer, 1 << 16);
        gossip(&mut peer, &mut victim, 1 << 16);
    }
    let copy = peer.participant(b"a").expect("the peer has received it");
    assert_eq!(copy.entries(), victim.participant(b"a").expect("its own map").entries());
}

#[test]
fn forged_signs_of_life_delay_an_eviction_only_while_they_come() {
    let evict_after = Some(Duration::from_secs(20));
    let mut fleet = new_fleet(Config { evict_after, ..answering() });
    let dead = fleet.view(0);
    fleet.machines.remove(0);
    let version = dead.participant(b"a").expect("its own map").max_version();
    let line = heard_line(short(b"a"), dead.generation() as u16, 0, version);
    let forged = Craft::new(3, cluster()).section(tag::HEARD, &line).finish();
    let is_evicted =
        |host: &Host| host.participant(b"a").is_some_and(|copy| copy.status() == Status::Evicted);
    for _ in 0..200 {
        fleet[0].receive(&forged, 0).expect("a valid message");
        fleet.gossip_for(1);
    }
    assert!(!fleet.hosts().any(is_evicted));
    fleet.gossip_for(200);
    assert!(fleet.hosts().all(is_evicted));
}
