//! Tests of how a starting node finds the state of its cluster.

use std::time::Duration;

use crate::node::seeds::{FIRST_PORT, Seed};
use crate::node::simulation::checks::{FOUNDING, SECOND, with_seeds};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::FakeDisk;

/// Two machines for two nodes each. Node 0 runs, has the key `sale`, and is the seed.
fn with_old_node() -> Cluster {
    let mut cluster = Cluster::switched_off(2, 2, 1).seeded_by(&[0]);
    cluster.start(0);
    cluster.advance(FOUNDING);
    cluster.set_flag(0, "sale");
    cluster
}

/// Checks that the nodes neither join nor settle for `time`, and have the key a second later.
fn check_waits(cluster: &mut Cluster, nodes: &[usize], time: Duration) {
    cluster.advance(time);
    for at in nodes {
        let progress = cluster.progress(*at);
        assert!(!progress.is_settled && progress.waits_for.contains("seed"), "{progress:?}");
        assert!(!progress.is_joined || cluster.nodes[*at].seeds.is_empty());
    }
    cluster.advance(SECOND);
    for at in nodes {
        let progress = cluster.progress(*at);
        assert!(progress.is_joined && progress.is_settled && progress.has_state, "{progress:?}");
        assert!(cluster.has_flag(*at, "sale"));
    }
}

#[test]
fn a_node_without_seeds_waits_for_a_sibling_that_has_some() {
    let mut cluster = with_old_node();
    cluster.network.lookup_time = 3 * SECOND;
    cluster.nodes[3].seeds.clear();
    [2, 3].into_iter().for_each(|at| cluster.start(at));
    check_waits(&mut cluster, &[2, 3], 3 * SECOND - SECOND / 10);
}

#[test]
fn an_empty_sibling_without_seeds_is_not_the_cluster() {
    let mut cluster = with_old_node();
    cluster.network.lookup_time = 3 * SECOND;
    cluster.nodes[3].seeds.clear();
    cluster.start(3);
    cluster.advance(FOUNDING);
    assert!(cluster.progress(3).is_settled);
    cluster.start(2);
    check_waits(&mut cluster, &[2], 3 * SECOND - SECOND / 10);
}

#[test]
fn a_slow_lookup_delays_no_other_seed() {
    let mut cluster = with_old_node();
    cluster.network.lookup_time = 20 * SECOND;
    let address = (cluster.network.machines[0].ip, FIRST_PORT).into();
    cluster.nodes[2].seeds.push(Seed::Address(address));
    cluster.start(2);
    cluster.advance(SECOND / 100);
    assert!(cluster.progress(2).is_settled && cluster.has_flag(2, "sale"));
}

#[test]
fn siblings_keep_trying_a_seed_that_starts_later() {
    let mut cluster = Cluster::switched_off(2, 2, 1).seeded_by(&[0]);
    [2, 3].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(100 * SECOND);
    // The seed knows nobody, so only the siblings can make the contact.
    cluster.start(0);
    cluster.set_flag(0, "sale");
    cluster.advance(6 * SECOND);
    assert!(cluster.has_flag(2, "sale") && cluster.has_flag(3, "sale"));
}

#[test]
fn a_lone_node_founds_a_cluster_at_once_unless_other_machines_can_call() {
    for (machines, time) in [(1, SECOND / 100), (3, FOUNDING)] {
        let mut cluster =
            Cluster::switched_off(machines, 2, 1).seeded_by(&Vec::from_iter(0..machines));
        cluster.start(0);
        cluster.advance(time);
        let progress = cluster.progress(0);
        assert!(progress.is_settled && !progress.has_state && !progress.is_joined, "{progress:?}");
    }
}

/// The only seed restarts at random times, and new nodes start meanwhile.
#[test]
fn no_node_is_ready_without_the_state_while_a_member_has_it() {
    with_seeds(12, |seed| {
        let rng = &mut fastrand::Rng::with_seed(seed);
        let mut cluster = Cluster::switched_off(4, 1, seed).seeded_by(&[0]);
        [0, 1].into_iter().for_each(|at| cluster.start(at));
        cluster.advance(10 * SECOND);
        cluster.set_flag(1, "sale");
        for _ in 0..8 {
            let at = [0, 0, 2, 3][rng.usize(..4)];
            if cluster.host(at).is_some() {
                cluster.exit(at)
            } else {
                cluster.start(at)
            }
            for _ in 0..rng.usize(1..150) {
                cluster.advance(SECOND / 10);
                for at in (0..4).filter(|at| cluster.host(*at).is_some()) {
                    let is_settled = cluster.progress(at).is_settled;
                    assert!(!is_settled || cluster.has_flag(at, "sale"), "{at} is ready and empty");
                }
            }
        }
    });
}

/// Starts a node whose state file has a shared key.
fn start_with_stored_key(cluster: &mut Cluster, at: usize) {
    cluster.nodes[at].disk = Some(FakeDisk::default());
    cluster.start(at);
    cluster.set_flag(at, "saved");
    cluster.close_node(at);
    cluster.start(at);
}

#[test]
fn a_node_with_stored_keys_stops_waiting_for_a_silent_seed() {
    let mut cluster = with_old_node();
    cluster.power_off(0);
    start_with_stored_key(&mut cluster, 2);
    cluster.advance(10 * SECOND);
    assert!(cluster.progress(2).is_settled);
}

/// Three machines that are all seeds. The last one is off.
fn with_silent_seed() -> Cluster {
    let mut cluster = Cluster::switched_off(3, 2, 1).seeded_by(&[0, 1, 2]);
    [4, 5].into_iter().for_each(|at| cluster.power_off(at));
    cluster
}

#[test]
fn a_silent_seed_delays_a_node_by_at_most_ten_seconds_if_another_has_answered() {
    let mut cluster = with_silent_seed();
    [0, 1, 2].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(8 * SECOND);
    assert_eq!(cluster.answer(0), None);
    cluster.advance(2 * SECOND);
    for at in [0, 1, 2] {
        assert!(cluster.answer(at).is_some(), "{:?}", cluster.progress(at));
        let silent = cluster.network.machines[2].ip.to_string();
        assert!(cluster.mailbox(at).status(|it| it.problems.list()).concat().contains(&silent));
    }

    // The seed knows nobody. The others call a seed about every 30 seconds.
    cluster.nodes[4].seeds.clear();
    cluster.start(4);
    cluster.set_flag(4, "sale");
    assert!(cluster.run_until(60 * SECOND, |cluster| cluster.has_flag(0, "sale")));
}

#[test]
fn siblings_without_keys_are_no_answer_to_each_other() {
    let mut cluster = with_silent_seed();
    cluster.power_off(2);
    [0, 1].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(100 * SECOND);
    assert_eq!([cluster.answer(0), cluster.answer(1)], [None, None]);
}

#[test]
fn a_silent_seed_from_join_makes_no_ready_node_unready() {
    // Either the program has been told, or the node has served a peer for long.
    for is_told in [true, false] {
        let mut cluster = with_silent_seed().seeded_by(&[0]);
        cluster.start(0);
        cluster.advance(FOUNDING);
        if is_told {
            assert_eq!(cluster.answer(0), Some(false));
        } else {
            cluster.start(1);
            cluster.advance(10 * SECOND);
        }
        cluster.join(0, 2);
        cluster.start(2);
        cluster.advance(SECOND);
        assert_eq!([cluster.answer(0), cluster.answer(2)], [Some(false), Some(true)]);
    }
}

#[test]
fn a_new_node_waits_for_the_seeds_of_join() {
    let mut cluster = with_old_node();
    cluster.nodes[2].seeds.clear();
    cluster.start(2);
    cluster.advance(60 * SECOND);
    cluster.pause(0, SECOND);
    cluster.join(2, 0);
    assert_eq!(cluster.answer(2), None);
    cluster.advance(2 * SECOND);
    assert!(cluster.answer(2) == Some(true) && cluster.has_flag(2, "sale"));
}

#[test]
fn the_successor_of_a_killed_node_has_its_final_id_when_ready_and_logs_nothing() {
    let mut cluster = with_old_node();
    cluster.nodes[1].has_default_id = true;
    cluster.start(1);
    cluster.advance(SECOND);
    let first = cluster.id_of(1);
    cluster.start(1);
    cluster.wait_ready(1, SECOND / 10_000);
    let second = cluster.id_of(1);
    cluster.advance(20 * SECOND);
    assert!(second != first && second == cluster.id_of(1));
    assert_eq!(cluster.mailbox(1).wait_events(0, Duration::ZERO), []);
}

#[test]
fn a_node_joins_over_a_slow_link_and_gets_the_state_once() {
    let mut cluster = Cluster::switched_off(6, 1, 1).settle_with(0..5);
    for key in 0..400 {
        let value = Vec::from_iter((0..1000).map(|_| cluster.rng.u8(..)));
        cluster.host(4).expect("a node").set(format!("{key}"), value).expect("an open host");
    }
    cluster.perform_actions(4);
    cluster.advance(SECOND);
    cluster.network.bandwidth = 8_000;
    cluster.start(5);
    cluster.converge(70 * SECOND);
    cluster.advance(5 * SECOND);
    let stats = cluster.mailbox(5).stats();
    assert!((400_000..520_000).contains(&stats.bytes_in), "{} bytes", stats.bytes_in);
    assert!(cluster.progress(5).is_settled);
}

/// Two machines for three nodes each. Nodes 0 and 1 are the seed, and have a state of 2 MB that
/// takes four seconds to reach the other machine.
fn with_large_state(seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(2, 3, seed);
    cluster.network.bandwidth = 500_000;
    cluster.network.records = Some(vec![0]);
    for at in [0, 1] {
        // A node without seeds has another phase on its card.
        if seed.is_multiple_of(2) {
            cluster.nodes[at].seeds.clear();
        }
        cluster.start(at);
    }
    (0..500).for_each(|n| cluster.write_flag(0, &n.to_string(), 4_000));
    cluster.advance(FOUNDING);
    cluster
}

/// Checks that each node is loading in every millisecond until it has all of the large state, and
/// no longer once it is ready.
fn check_loads(cluster: &mut Cluster, nodes: &[usize]) {
    let has_all = |it: &Cluster, at| (0..500).all(|n| it.has_flag(at, &n.to_string()));
    for _ in 0..20_000 {
        for &at in nodes {
            let progress = cluster.progress(at);
            assert!(progress.is_loading || has_all(cluster, at), "node {at}: {progress:?}");
        }
        if nodes.iter().all(|at| cluster.answer(*at).is_some()) {
            return assert!(nodes.iter().all(|at| !cluster.progress(*at).is_loading));
        }
        cluster.advance(SECOND / 1000);
    }
    panic!("the nodes are not ready");
}

#[test]
fn workers_that_meet_each_other_first_are_loading_until_they_have_the_state() {
    with_seeds(6, |seed| {
        let mut cluster = with_large_state(seed);
        let workers = &[3, 4, 5][..1 + seed as usize % 3];
        cluster.network.lookup_time = SECOND;
        workers.iter().for_each(|at| cluster.start(*at));
        cluster.advance(SECOND * 9 / 10);
        for progress in workers.iter().map(|at| cluster.progress(*at)) {
            assert!(!progress.is_loading && progress.has_met_peer == (workers.len() > 1));
        }
        // The first bytes of the state arrive meanwhile.
        cluster.advance(SECOND * 3 / 10);
        check_loads(&mut cluster, workers);
    });
}

#[test]
fn a_worker_is_loading_from_its_start_if_a_sibling_is() {
    with_seeds(2, |seed| {
        let mut cluster = with_large_state(seed);
        cluster.start(3);
        cluster.advance(SECOND);
        cluster.start(4);
        cluster.advance(SECOND / 100);
        check_loads(&mut cluster, &[3, 4]);
    });
}

#[test]
fn a_worker_keeps_loading_when_its_source_is_replaced() {
    with_seeds(2, |seed| {
        // Node 0 sends the state, and node 3 fetches it for its machine.
        for (killed, workers) in [(0, &[3, 4][..]), (3, &[4])] {
            let mut cluster = with_large_state(seed);
            for at in [3, 4] {
                cluster.start(at);
                cluster.advance(SECOND);
            }
            cluster.exit(killed);
            check_loads(&mut cluster, workers);
        }
    });
}

#[test]
fn a_node_is_loading_from_the_first_bytes_of_a_slow_seed() {
    let mut cluster = with_large_state(1);
    cluster.network.bandwidth = 20_000;
    cluster.start(3);
    while cluster.mailbox(3).stats().bytes_in == 0 {
        cluster.advance(SECOND / 1000);
    }
    assert!(cluster.progress(3).is_loading);
}

#[test]
fn a_node_is_loading_from_a_member_that_calls_it() {
    let mut cluster = with_large_state(1);
    cluster.network.lookup_time = 60 * SECOND;
    cluster.start(3);
    cluster.join(0, 1);
    cluster.advance(SECOND / 2);
    check_loads(&mut cluster, &[3]);
}

#[test]
fn a_node_stops_loading_when_no_source_is_left() {
    let mut cluster = with_large_state(1);
    cluster.start(3);
    cluster.advance(SECOND);
    [0, 1].into_iter().for_each(|at| cluster.exit(at));
    cluster.advance(4 * SECOND);
    assert!(cluster.answer(3).is_none() && !cluster.progress(3).is_loading);
}

#[test]
fn a_node_that_only_waits_for_a_seed_is_not_loading() {
    for is_frozen in [true, false] {
        let mut cluster = with_old_node();
        match is_frozen {
            true => cluster.pause(0, 60 * SECOND),
            false => cluster.power_off(0),
        }
        // This sibling is settled, and has nothing.
        cluster.nodes[3].seeds.clear();
        cluster.start(3);
        cluster.advance(SECOND);
        cluster.start(2);
        cluster.advance(SECOND / 5);
        assert!(!cluster.run_until(30 * SECOND, |it| it.progress(2).is_loading));
        assert_eq!(cluster.answer(2), None);
    }
}

#[test]
fn a_node_with_a_slow_disk_stores_its_new_id_before_it_is_ready() {
    let mut cluster = with_old_node();
    cluster.nodes[1].has_default_id = true;
    cluster.start(1);
    cluster.advance(SECOND);
    cluster.exit(1);
    cluster.nodes[1].disk = Some(FakeDisk::default());
    cluster.nodes[1].disk_time = 3 * SECOND;
    cluster.start(1);
    assert!(cluster.run_until(20 * SECOND, |cluster| cluster.answer(1).is_some()));
    assert!(cluster.id_of(1).starts_with(b"node-1-") && cluster.has_flag(1, "sale"));
    cluster.advance(10 * SECOND);
    assert_eq!(cluster.member_state(0, 1), Some(plasmid_core::MemberState::Failed));
}

#[test]
fn a_program_that_repeats_join_gets_ready() {
    let mut cluster = with_old_node();
    cluster.power_off(0);
    cluster.power_off(1);
    start_with_stored_key(&mut cluster, 2);
    for _ in 0..10 {
        cluster.join(2, 0);
        cluster.advance(SECOND);
    }
    // The engine has yet to see this call.
    let address = (cluster.network.machines[0].ip, FIRST_PORT).into();
    cluster.mailbox(2).join(vec![Seed::Address(address)]);
    assert!(cluster.answer(2).is_some(), "{:?}", cluster.progress(2));
}

#[test]
fn the_writes_of_new_nodes_do_not_end_their_wait_for_a_seed() {
    let mut cluster = with_old_node().settle_with([1]);
    cluster.network.cut_off(&[1]);
    for at in [2, 3] {
        cluster.start(at);
        cluster.set_flag(at, "early");
    }
    cluster.advance(60 * SECOND);
    assert_eq!([cluster.answer(2), cluster.answer(3)], [None, None]);
}

#[test]
fn a_seed_that_ends_before_it_is_ready_ends_no_wait() {
    let mut cluster = Cluster::switched_off(2, 1, 1).seeded_by(&[0]);
    [0, 1].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(SECOND);
    cluster.exit(0);
    cluster.advance(60 * SECOND);
    assert_eq!(cluster.answer(1), None);
}
