//! Tests of how soon the survivors know of dead members: at most 3 s for killed processes, and 15 s
//! for machines that vanish.

use std::time::Duration;

use plasmid_core::{MemberState, View};

use crate::node::simulation::checks::{SECOND, converged_cluster, with_seeds};
use crate::node::simulation::tcp::Cluster;

const KILLED: Duration = Duration::from_secs(3);
const VANISHED: Duration = Duration::from_secs(15);

/// Checks that all running nodes know of the end of `dead` within `limit`, and of no other end.
fn check_known(cluster: &mut Cluster, dead: &[usize], limit: Duration) {
    cluster.follow();
    cluster.run_until(limit, |cluster| cluster.ghost(dead).is_none());
    assert_eq!(cluster.ghost(dead), None, "{} nodes, {} dead", cluster.nodes.len(), dead.len());
    let is_dead = |id: &Vec<u8>| dead.iter().any(|at| cluster.nodes[*at].id == *id);
    assert!(cluster.record.failed.iter().all(is_dead), "{:?}", cluster.record.failed);
}

#[test]
#[ignore = "a slow simulation"]
fn a_thousand_dead_members_change_no_verdict_and_cost_as_much_traffic_as_fifty() {
    let mut cluster = Cluster::switched_off(1005, 1, 1).settle_with(0..3);
    let idle_bytes = |cluster: &mut Cluster| {
        // Sketches stay large for a while after many changes.
        cluster.advance(60 * SECOND);
        let before = cluster.bytes_out(&[0]);
        cluster.advance(30 * SECOND);
        cluster.bytes_out(&[0]) - before
    };
    let mut before = 0;
    for first in (3..1003).step_by(10) {
        if first == 53 {
            // From here on, the messages of a round have their full size.
            before = idle_bytes(&mut cluster);
        }
        let batch = Vec::from_iter(first..first + 10);
        batch.iter().for_each(|at| cluster.start(*at));
        cluster.advance(SECOND / 10);
        batch.iter().for_each(|at| cluster.exit(*at));
        check_known(&mut cluster, &batch, SECOND);
    }
    let after = idle_bytes(&mut cluster);
    assert!(after < before * 5 / 4, "{before} bytes, then {after}");

    [1003, 1004].into_iter().for_each(|at| cluster.start(at));
    cluster.wait_ready(1003, SECOND / 10_000);
    assert_eq!(cluster.host(1003).expect("a node").read(|it| it.others_alive() <= 4), Ok(true));
    cluster.advance(SECOND);
    cluster.power_off(1004);
    check_known(&mut cluster, &[1004], VANISHED);
}

#[test]
fn each_member_has_its_own_failure_timeout() {
    with_seeds(1, |seed| {
        let mut cluster = Cluster::switched_off(6, 1, seed);
        for (at, seconds) in [(3, 2), (4, 10), (5, 600)] {
            cluster.nodes[at].failure_timeout = Some(seconds * SECOND);
        }
        let mut cluster = cluster.settle_with(0..6);
        let start = cluster.now;
        (3..6).for_each(|at| cluster.pause(at, 610 * SECOND));
        for (at, seconds) in [(3, 2), (4, 10), (5, 600)] {
            let states = |cluster: &Cluster| [0, 1, 2].map(|by| cluster.member_state(by, at));
            cluster.advance(start + seconds * SECOND - SECOND / 100 - cluster.now);
            assert_eq!(states(&cluster), [Some(MemberState::Alive); 3], "{at}");
            // The last second is for a member whose watchers are frozen too.
            cluster.advance(5 * SECOND);
            assert_eq!(states(&cluster), [Some(MemberState::Failed); 3], "{at}");
        }
        cluster.advance(8 * SECOND);
        assert_eq!(cluster.problem(), None);
        let counts = cluster.mailbox(0).stats().judgements;
        assert_eq!(counts.verdicts, 3);
    });
}

#[test]
fn the_side_that_returns_soon_knows_who_has_died_on_the_other() {
    let mut cluster = Cluster::switched_off(7, 1, 1).settle_with(0..6);
    cluster.network.cut_off(&[3, 4, 5]);
    cluster.start(6);
    cluster.advance(5 * SECOND);
    cluster.power_off(6);
    cluster.advance(30 * SECOND);
    cluster.network.heal();
    assert!(cluster.run_until(VANISHED, |it| (3..6).all(|at| it.member_state(at, 6).is_some())));
    cluster.advance(2 * SECOND + SECOND / 5);
    assert_eq!(cluster.ghost(&[6]), None);
}

#[test]
fn a_card_that_is_stuck_on_a_full_disk_keeps_no_dead_member_alive() {
    for (end, limit) in [(Cluster::exit as fn(&mut _, _), SECOND), (Cluster::power_off, VANISHED)] {
        let mut cluster = converged_cluster(3, 1);
        cluster.nodes[1].set_disk_full(true);
        end(&mut cluster, 2);
        check_known(&mut cluster, &[2], limit);
        cluster.advance(60 * SECOND);
        assert_eq!(cluster.ghost(&[2]), None);
    }
}

#[test]
fn a_member_that_takes_calls_keeps_its_timeout_after_its_connections_were_reset() {
    let mut cluster = converged_cluster(4, 1);
    cluster.follow();
    cluster.pause(3, 6 * SECOND);
    cluster.reset_connections(3);
    cluster.advance(20 * SECOND);
    assert_eq!(cluster.record.accusations, []);
}

#[test]
fn a_node_counts_its_refutations_and_its_time_without_a_round() {
    let mut cluster = converged_cluster(4, 1);
    assert_eq!(cluster.mailbox(3).stats().judgements.refuted, 0);
    cluster.follow();
    cluster.pause(3, 8 * SECOND);
    cluster.advance(15 * SECOND);
    assert_eq!(cluster.record.accusations, []);
    assert!((0..3).all(|at| cluster.mailbox(at).stats().judgements.refuted > 0));
    assert!(cluster.mailbox(3).stats().behind < 2 * SECOND);
    (0..3).for_each(|at| cluster.power_off(at));
    cluster.advance(20 * SECOND);
    assert!(cluster.mailbox(3).stats().behind > 18 * SECOND);
}

#[test]
fn a_killed_process_is_noticed_whatever_happens_to_its_address() {
    let mut cluster = converged_cluster(8, 1);
    // The address of 7 stops answering, and that of 6 goes to a new member.
    cluster.exit(7);
    cluster.nodes[7].is_powered_off = true;
    cluster.exit(5);
    cluster.exit(6);
    cluster.advance(SECOND / 1000);
    cluster.network.swap(5, 6);
    cluster.start(5);
    cluster.run_until(KILLED, |cluster| cluster.ghost(&[6, 7]).is_none());
    assert_eq!(cluster.ghost(&[6, 7]), None);
}

#[test]
fn every_crash_of_a_crash_loop_is_noticed() {
    // Node 3 has a file, and node 4 has none.
    for (at, uptime_ms) in [(3, 20), (3, 300), (4, 20), (4, 300)] {
        let mut cluster = converged_cluster(5, 1);
        for _ in 0..8 {
            cluster.start(at);
            cluster.advance(Duration::from_millis(uptime_ms));
            cluster.exit(at);
            check_known(&mut cluster, &[at], KILLED);
        }
    }
}

#[test]
fn a_failed_member_stays_failed_when_its_reporters_leave() {
    let mut cluster = converged_cluster(8, 1);
    cluster.exit(7);
    cluster.advance(KILLED);
    for at in 1..7 {
        cluster.stop(at);
        for _ in 0..300 {
            cluster.advance(SECOND / 100);
            assert_eq!(cluster.member_state(0, 7), Some(MemberState::Failed), "after {at} left");
        }
    }
}

#[test]
fn members_in_a_file_that_do_not_return_are_noticed() {
    let mut cluster = converged_cluster(6, 1);
    cluster.advance(60 * SECOND);
    (0..6).for_each(|at| cluster.exit(at));
    [1, 3].into_iter().for_each(|at| cluster.start(at));
    assert_eq!(cluster.member_state(1, 3), Some(MemberState::Suspect));
    for _ in 0..30 {
        cluster.advance(SECOND / 10);
        assert_ne!(cluster.member_state(1, 4), Some(MemberState::Alive), "nobody has heard it");
    }
    assert_eq!(cluster.member_state(1, 3), Some(MemberState::Alive));
    check_known(&mut cluster, &[0, 2, 4, 5], VANISHED - 3 * SECOND);
}

#[test]
fn a_new_node_with_the_default_id_of_its_seed_is_the_one_that_changes_it() {
    let mut cluster = Cluster::switched_off(3, 1, 1).seeded_by(&[0]);
    for at in [0, 2] {
        cluster.nodes[at].id = b"app:7527".into();
        cluster.nodes[at].has_default_id = true;
    }
    for at in 0..3 {
        cluster.start(at);
        cluster.advance(3 * SECOND);
    }
    assert_eq!(cluster.id_of(0), b"app:7527");
    cluster.nodes[2].id = cluster.id_of(2);
    assert_eq!(cluster.problem(), None);
}

#[test]
fn a_new_process_takes_a_default_id_only_from_one_that_has_left() {
    // Node 3 has a file, and node 2 has none.
    for (at, end, state) in [
        (3, Cluster::stop as fn(&mut _, _), Some(MemberState::Stopped)),
        (2, Cluster::exit, Some(MemberState::Failed)),
        (2, Cluster::stop, None),
    ] {
        let mut cluster = converged_cluster(4, 1);
        cluster.write(at);
        cluster.advance(SECOND);
        end(&mut cluster, at);
        cluster.advance(KILLED);
        let before = cluster.host(0).expect("a running node").view().expect("an open host");
        cluster.nodes[at].has_default_id = true;
        cluster.nodes[at].disk = None;
        cluster.start(at);
        cluster.advance(KILLED);

        let old = cluster.nodes[at].id.clone();
        let new = cluster.id_of(at);
        let after = cluster.host(0).expect("a running node").view().expect("an open host");
        assert_eq!(after.participant(&new).map(|new| new.member_state()), Some(MemberState::Alive));
        assert_eq!(new == old, state.is_none(), "{state:?}");
        if state.is_some() {
            let keys = |view: &View| {
                view.participant(&old).map(|old| (old.generation(), old.max_version()))
            };
            assert_eq!((cluster.member_state(0, at), keys(&after)), (state, keys(&before)));
        }
    }
}

#[test]
fn a_node_that_reopens_its_file_keeps_its_default_id() {
    let mut cluster = converged_cluster(4, 1);
    cluster.nodes[3].has_default_id = true;
    cluster.host(3).expect("a running node").leave().expect("an open host");
    // The cluster does not hear of the departure, and the node returns in a new generation.
    cluster.exit(3);
    cluster.advance(KILLED);
    cluster.start(3);
    cluster.advance(KILLED);
    assert_eq!((cluster.id_of(3), cluster.problem()), (cluster.nodes[3].id.clone(), None));
}

#[test]
fn the_key_of_a_frozen_node_ends_with_its_ttl_at_siblings_and_on_other_machines() {
    for owner in 0..3 {
        let mut cluster = Cluster::switched_off(3, 3, 1).settle_with(0..8);
        let host = cluster.host(owner).expect("a node").clone();
        host.set_expiring("ready", "1", 3 * SECOND).expect("an open host");
        cluster.perform_actions(owner);
        cluster.advance(SECOND / 10);
        cluster.pause(owner, 60 * SECOND);
        cluster.start(8);
        for (time, count) in [(SECOND * 28 / 10, 8), (SECOND / 5, 0)] {
            cluster.advance(time);
            let shows = |at: &usize| {
                let host = cluster.host(*at).expect("a node");
                host.get_from(&cluster.nodes[owner].id, "ready").expect("an open host").is_some()
            };
            let readers = Vec::from_iter((0..9).filter(|at| *at != owner).filter(shows));
            assert_eq!(readers.len(), count, "{readers:?} show the key of {owner}");
        }
    }
}
