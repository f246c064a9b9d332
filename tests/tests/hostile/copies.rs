//! Forged updates in the copies of a map. The owner must detect them and replace the copies.

use plasmid_core::Host;
use plasmid_tests::craft::{ParticipantDelta, answering, keep_list, leave, set, updates};
use plasmid_tests::kit::inject;
use plasmid_tests::world::World;

use crate::hostile::fleet::{correct_copies, new_fleet};

/// The maximum version.
const LAST: u64 = (1 << 60) - 1;

/// Returns the generation and version of the victim.
fn reached(fleet: &World) -> (u64, u64) {
    let own = fleet[0].participant(b"a").expect("a host knows itself");
    (own.generation(), own.max_version())
}

/// All hosts receive a forged value with the version of the owner's next write. So every copy has
/// the correct version but the wrong content.
#[test]
fn a_forged_next_update_is_replaced() {
    for keeps_writing in [false, true] {
        let mut fleet = new_fleet(answering());
        let (generation, version) = reached(&fleet);
        let forged = set(version + 1, b"forged", b"v");
        let forged = updates(b"a", generation, version, version + 1, &forged);
        (1..8).for_each(|at| inject(&mut fleet[at], &forged));
        fleet[0].set(b"honest", b"v").expect("the victim writes");
        for round in 0..40u8 {
            if keeps_writing {
                fleet[0].set(b"round", &[round]).expect("the victim can still write");
            }
            fleet.gossip_for(1);
        }
        fleet.gossip_for(10);
        assert_eq!(correct_copies(&fleet, 0), 7, "the victim keeps writing: {keeps_writing}");
        assert_eq!(fleet[0].conflicts(), 0);
    }
}

/// The forgery arrives before any update of the victim's new generation.
#[test]
fn a_false_compaction_does_not_block_empty_copies() {
    let mut fleet = new_fleet(answering());
    let generation = fleet[0].renew().expect("a greater generation");
    let list = keep_list((100, 0, 0), 0, &[]);
    let forged = ParticipantDelta::new(b"a", generation, 0, 0);
    let forged = forged.gc_version(100).horizon(100).keep(&list).finish();
    (1..8).for_each(|at| inject(&mut fleet[at], &forged));
    fleet.gossip_for(40);
    assert_eq!(correct_copies(&fleet, 0), 7);
}

/// A copy that has missed a compaction accepts updates only from hosts that have applied it. A
/// forged compaction, which no host has applied, must not block the copy forever.
#[test]
fn a_false_compaction_does_not_block_copies() {
    for ahead in [1, 2, 100, LAST] {
        let mut fleet = new_fleet(answering());
        let (generation, version) = reached(&fleet);
        let compacted_to = LAST.min(version + ahead);
        let list = keep_list((compacted_to, 0, version), 0, &[]);
        let forged = ParticipantDelta::new(b"a", generation, version, version);
        let forged = forged.gc_version(compacted_to).horizon(compacted_to).keep(&list).finish();
        for at in 1..8 {
            inject(&mut fleet[at], &forged);
        }
        for round in 0..3u8 {
            fleet[0].set(b"new", &[round]).expect("the victim can still write");
            fleet.gossip_for(40);
            assert_eq!(correct_copies(&fleet, 0), 7, "{compacted_to}");
        }
        assert_eq!(fleet[0].conflicts(), 0);
    }
}

/// A copy accepts no more updates in a generation that has left. So the live owner must replace a
/// copy that contains a forged departure.
#[test]
fn a_false_departure_is_undone() {
    let mut fleet = new_fleet(answering());
    let (generation, version) = reached(&fleet);
    fleet[0].set(b"new", b"v").expect("a small value");
    let forged = updates(b"a", generation, 0, version + 1, &leave(version + 1));
    inject(&mut fleet[1], &forged);
    fleet.gossip_for(40);
    assert_eq!(correct_copies(&fleet, 0), 7);
    assert_eq!(fleet[0].conflicts(), 0);
}

/// A copy keeps deleted keys until it reaches its horizon. The forged horizon is unreachable.
#[test]
fn a_false_horizon_brings_no_deleted_key_back() {
    let mut fleet = new_fleet(answering());
    let away = fleet.machines.pop().expect("there are eight hosts");
    let (generation, version) = reached(&fleet);
    let forged = ParticipantDelta::new(b"a", generation, version, version);
    let forged = forged.horizon(LAST).fragment(version + 1, 100, 0, b"x").finish();
    inject(&mut fleet[1], &forged);
    for key in 0..10u8 {
        fleet[0].delete(&[key]).expect("the victim can still write");
    }
    fleet[0].compact(None).expect("the victim can still write");
    fleet.gossip_for(20);
    fleet.machines.push(away);
    for round in 0..3u8 {
        fleet[0].set(b"new", &[round]).expect("the victim can still write");
        fleet.gossip_for(40);
    }
    assert_eq!(correct_copies(&fleet, 0), 7);
    assert!(fleet.hosts().all(|host: &Host| host.conflicts() == 0));
}
