//! An attacker invents participants until hosts reach their limit `participants`.

use plasmid_core::{Config, Limits};
use plasmid_tests::craft::{EVICTED, answering, set, updates};
use plasmid_tests::kit::inject;

use crate::hostile::fleet::{correct_copies, new_fleet};

/// The attacker evicts the honest hosts, and fills their slots with invented participants, which
/// differ from host to host.
#[test]
fn invented_participants_do_not_displace_honest_ones() {
    let limits = Limits { participants: 200, ..Limits::default() };
    let mut fleet = new_fleet(Config { limits, ..answering() });
    for at in 0..8 {
        let evicted =
            fleet.hosts().flat_map(|host| updates(host.id(), host.generation(), 0, EVICTED, b""));
        let evicted = evicted.collect::<Vec<u8>>();
        inject(&mut fleet[at], &evicted);
        let crowd = (0..400u16).flat_map(|number| {
            let id = [b"crowd", &[at as u8][..], &number.to_be_bytes()].concat();
            updates(&id, 1, 0, 1, &set(1, b"k", b"v"))
        });
        inject(&mut fleet[at], &crowd.collect::<Vec<u8>>());
        assert_eq!(fleet[at].view().participants().len(), 207);
    }
    fleet.gossip_for(100);
    for at in 0..8 {
        fleet[at].set(b"new", b"v").expect("the host can still write");
    }
    fleet.gossip_for(50);
    let readers: Vec<usize> = (0..8).map(|at| correct_copies(&fleet, at)).collect();
    assert_eq!(readers, [7; 8]);
}
