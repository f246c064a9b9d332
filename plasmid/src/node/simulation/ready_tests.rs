//! Tests of how a starting node finds the state of its cluster.

use std::time::Duration;

use crate::node::seeds::{FIRST_PORT, Seed};
use crate::node::simulation::checks::{SECOND, has_converged, with_seeds};
use crate::node::simulation::tcp::Cluster;

/// Two machines for two nodes each. Node 0 runs, has the key `sale`, and is the seed.
fn with_old_node() -> Cluster {
    let mut cluster = Cluster::switched_off(2, 2, 1);
    cluster.network.records = Some(vec![0]);
    cluster.start(0);
    cluster.advance(SECOND);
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
        assert!(progress.is_joined && progress.is_settled && progress.has_synced, "{progress:?}");
        assert!(cluster.has_flag(*at, "sale"));
    }
}

#[test]
fn siblings_wait_for_a_slow_name_server_or_seed() {
    for is_dns in [true, false] {
        let mut cluster = with_old_node();
        match is_dns {
            true => cluster.network.lookup_time = 3 * SECOND,
            false => cluster.pause(0, 3 * SECOND),
        }
        [2, 3].into_iter().for_each(|at| cluster.start(at));
        check_waits(&mut cluster, &[2, 3], 3 * SECOND - SECOND / 10);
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
    cluster.advance(SECOND);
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
    let mut cluster = Cluster::switched_off(2, 2, 1);
    cluster.network.records = Some(vec![0]);
    [2, 3].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(100 * SECOND);
    // The seed knows nobody, so only the siblings can make the contact.
    cluster.start(0);
    cluster.set_flag(0, "sale");
    cluster.advance(6 * SECOND);
    assert!(cluster.has_flag(2, "sale") && cluster.has_flag(3, "sale"));
}

#[test]
fn a_lone_node_knows_at_once_that_nobody_has_any_state() {
    let mut cluster = Cluster::switched_off(3, 2, 1);
    cluster.network.records = Some(vec![0, 1, 2]);
    cluster.start(0);
    cluster.advance(SECOND / 100);
    let progress = cluster.progress(0);
    assert!(progress.is_settled && !progress.has_synced && !progress.is_joined, "{progress:?}");
}

#[test]
fn a_fleet_that_starts_at_once_does_not_deadlock() {
    with_seeds(20, |seed| {
        let (machines, per_machine) = (1 + seed as usize % 5, 1 + seed as usize % 4);
        let mut cluster = Cluster::switched_off(machines, per_machine, seed);
        cluster.network.records = Some((0..machines).collect());
        (0..cluster.nodes.len()).for_each(|at| cluster.start(at));
        cluster.advance(SECOND);
        for at in cluster.running() {
            assert!(cluster.progress(at).is_settled, "SEED={seed}: {:?}", cluster.progress(at));
        }
        assert!(has_converged(&cluster), "SEED={seed}: {:?}", cluster.problem());
    });
}

#[test]
fn only_a_node_with_shared_keys_stops_waiting_for_a_silent_seed() {
    let mut cluster = with_old_node();
    cluster.power_off(0);
    cluster.start(2);
    cluster.advance(100 * SECOND);
    assert!(!cluster.progress(2).is_settled);
    cluster.set_flag(2, "new");
    cluster.advance(2 * SECOND);
    assert!(cluster.progress(2).is_settled);
}

#[test]
fn a_node_joins_over_a_slow_link_and_gets_the_state_once() {
    let mut cluster = Cluster::switched_off(6, 1, 1);
    (0..5).for_each(|at| cluster.start(at));
    let mut cluster = cluster.settle();
    for key in 0..400 {
        let value = Vec::from_iter((0..1000).map(|_| cluster.rng.u8(..)));
        cluster.host(4).expect("a node").set(format!("{key}"), value).expect("an open host");
    }
    cluster.perform_actions(4);
    cluster.advance(SECOND);
    cluster.network.bandwidth = 8_000;
    cluster.start(5);
    assert!(cluster.run_until(70 * SECOND, has_converged), "{:?}", cluster.problem());
    cluster.advance(5 * SECOND);
    let stats = cluster.nodes[5].process.as_ref().expect("a node").control.stats();
    assert!((400_000..520_000).contains(&stats.bytes_in), "{} bytes", stats.bytes_in);
    assert!(cluster.progress(5).is_settled);
}
