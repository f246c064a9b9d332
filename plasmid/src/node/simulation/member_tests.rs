//! Tests of how soon the survivors know of dead members: 3 s for killed processes, and 15 s for
//! machines that vanish.

use std::time::Duration;

use plasmid_core::{MemberState, View};

use crate::node::simulation::checks::{SECOND, converged_cluster, with_seeds};
use crate::node::simulation::cluster::SEEDS;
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
fn any_number_of_killed_processes_is_noticed() {
    for (count, survivors) in [(2, 1), (12, 1), (42, 2), (50, 25)] {
        let (mut cluster, dead) = (converged_cluster(count, 1), Vec::from_iter(survivors..count));
        dead.iter().for_each(|at| cluster.exit(*at));
        check_known(&mut cluster, &dead, KILLED);
    }
}

#[test]
fn any_number_of_vanished_machines_is_noticed() {
    for (count, survivors) in [(2, 1), (10, 1), (50, 49), (42, 2), (30, 15)] {
        let (mut cluster, dead) = (converged_cluster(count, 1), Vec::from_iter(survivors..count));
        dead.iter().for_each(|at| cluster.power_off(*at));
        check_known(&mut cluster, &dead, VANISHED);
    }
}

#[test]
fn members_that_cannot_be_connected_to_are_noticed_too() {
    with_seeds(8, |seed| {
        let mut cluster = Cluster::new(12, 1, seed);
        for at in SEEDS..12 {
            match seed % 2 {
                0 => cluster.network.machines[at].is_behind_nat = true,
                _ => cluster.nodes[at].port = None,
            }
        }
        let mut cluster = cluster.settle();
        (3..6).for_each(|at| cluster.exit(at));
        check_known(&mut cluster, &[3, 4, 5], KILLED);
        [7, 8].into_iter().for_each(|at| cluster.power_off(at));
        check_known(&mut cluster, &[7, 8], VANISHED);
    });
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
fn a_new_node_knows_the_failed_members_when_it_has_joined() {
    let mut cluster = converged_cluster(6, 1);
    cluster.stop(4);
    cluster.exit(5);
    cluster.advance(KILLED);
    cluster.start(4);
    while !cluster.progress(4).is_joined {
        cluster.advance(Duration::from_micros(100));
    }
    assert_eq!(cluster.member_state(4, 5), Some(MemberState::Failed));
}

#[test]
fn a_failed_member_stays_failed_when_its_witnesses_leave() {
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
    assert_eq!(cluster.member_state(1, 4), Some(MemberState::Alive));
    check_known(&mut cluster, &[0, 2, 4, 5], VANISHED);
}

/// The id that a running node has now.
fn id_of(cluster: &Cluster, at: usize) -> Vec<u8> {
    cluster.host(at).expect("a running node").read(|host| host.id().to_vec()).expect("a host")
}

#[test]
fn nodes_with_equal_default_ids_become_distinct_members() {
    with_seeds(12, |seed| {
        let mut cluster = Cluster::switched_off(5, 1, seed);
        cluster.network.records = Some(vec![0]);
        for at in 0..5 {
            (cluster.nodes[at].id, cluster.nodes[at].has_default_id) = (b"app:7527".into(), true);
            cluster.network.machines[at].is_behind_nat = at > 0 && seed % 3 == 0;
            cluster.start(at);
            let pause = Duration::from_millis(cluster.rng.u64(..1 << (seed % 4 * 4)));
            cluster.advance(pause);
        }
        cluster.advance(20 * SECOND);
        (0..5).for_each(|at| cluster.nodes[at].id = id_of(&cluster, at));
        assert_eq!(cluster.problem(), None, "SEED={seed}");
    });
}

#[test]
fn a_new_node_with_the_default_id_of_its_seed_is_the_one_that_changes_it() {
    let mut cluster = Cluster::switched_off(3, 1, 1);
    cluster.network.records = Some(vec![0]);
    for at in [0, 2] {
        (cluster.nodes[at].id, cluster.nodes[at].has_default_id) = (b"app:7527".into(), true);
    }
    for at in 0..3 {
        cluster.start(at);
        cluster.advance(3 * SECOND);
    }
    assert_eq!(id_of(&cluster, 0), b"app:7527");
    cluster.nodes[2].id = id_of(&cluster, 2);
    assert_eq!(cluster.problem(), None);
}

#[test]
fn a_new_node_confirms_the_report_of_a_lone_survivor_at_once() {
    let mut cluster = Cluster::switched_off(3, 1, 1);
    (0..2).for_each(|at| cluster.start(at));
    cluster.advance(KILLED);
    cluster.exit(1);
    cluster.advance(KILLED);
    cluster.start(2);
    cluster.advance(SECOND / 2);
    assert_eq!(cluster.member_state(2, 1), Some(MemberState::Failed));
}

#[test]
fn a_new_process_takes_a_default_id_only_from_one_that_has_left() {
    // Node 3 has a file, and node 2 has none.
    let ends = [
        (3, true, Some(MemberState::Stopped)),
        (2, false, Some(MemberState::Failed)),
        (2, true, None),
    ];
    for (at, closes, state) in ends {
        let mut cluster = converged_cluster(4, 1);
        cluster.write(at);
        cluster.advance(SECOND);
        if closes {
            cluster.stop(at)
        } else {
            cluster.exit(at)
        }
        cluster.advance(KILLED);
        let before = cluster.host(0).expect("a running node").view().expect("an open host");
        (cluster.nodes[at].has_default_id, cluster.nodes[at].disk) = (true, None);
        cluster.start(at);
        cluster.advance(KILLED);

        let (old, new) = (cluster.nodes[at].id.clone(), id_of(&cluster, at));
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
fn a_new_process_with_the_default_id_of_a_failed_member_does_not_revive_it() {
    with_seeds(8, |seed| {
        let count = 2 + seed as usize % 4;
        let (mut cluster, at) = (converged_cluster(count, seed), count - 1);
        cluster.exit(at);
        cluster.advance(KILLED);
        (cluster.nodes[at].has_default_id, cluster.nodes[at].disk) = (true, None);
        cluster.start(at);
        for _ in 0..300 {
            cluster.advance(SECOND / 100);
            for survivor in 0..at {
                let state = cluster.member_state(survivor, at);
                assert_eq!(state, Some(MemberState::Failed), "SEED={seed}");
            }
        }
    });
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
    assert_eq!((id_of(&cluster, 3), cluster.problem()), (cluster.nodes[3].id.clone(), None));
}
