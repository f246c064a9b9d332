//! Tests that clusters recover from random process and network faults.

use std::time::Duration;

use crate::node::simulation::basic_tests::converged_cluster;

const SECOND: Duration = Duration::from_secs(1);

/// Runs `test` with `count` random seeds. The environment variable `SEED` sets the first seed, and
/// `SIMULATION_SCALE` multiplies `count`.
fn with_seeds(count: u64, test: impl Fn(u64)) {
    let number = |name| std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(1);
    let first: u64 = number("SEED");
    (first..first + count * number("SIMULATION_SCALE")).for_each(test);
}

/// Injects `faults` random faults into `count` nodes, each affecting at most `max_nodes`.
/// Afterwards, every node must see all running nodes as alive, and the rest as failed or stopped.
fn survive(count: usize, max_nodes: usize, faults: usize, seed: u64) {
    let mut cluster = converged_cluster(count, seed);
    for _ in 0..faults {
        cluster.inject_fault(max_nodes);
        let time = Duration::from_millis(cluster.rng.u64(..30_000));
        cluster.advance(time);
        if cluster.rng.bool() {
            cluster.network.heal();
        }
    }
    cluster.network.heal();
    // Wait until all pauses have ended and all scheduled restarts have happened.
    cluster.advance(12 * SECOND);
    // Allow for the slowest case: a silent member fails after a minute plus a second per member.
    let time = Duration::from_secs(90 + count as u64);
    let has_converged = cluster.run_until(time, |cluster| cluster.problem().is_none());
    assert!(has_converged, "{count} nodes, SEED={seed}: {:?}", cluster.problem());
    for _ in 0..10 {
        cluster.advance(SECOND);
        assert_eq!(cluster.problem(), None, "{count} nodes, SEED={seed}");
    }
}

#[test]
fn ten_nodes_survive_all_faults() {
    with_seeds(30, |seed| survive(10, 5, 10, seed));
}

#[test]
fn thirty_nodes_survive_all_faults() {
    with_seeds(6, |seed| survive(30, 15, 10, seed));
}

#[test]
fn a_hundred_nodes_survive_all_faults() {
    with_seeds(1, |seed| survive(100, 50, 5, seed));
}

#[test]
fn three_hundred_nodes_survive_all_faults() {
    with_seeds(1, |seed| survive(300, 5, 2, seed));
}

#[test]
fn a_thousand_nodes_survive_all_faults() {
    with_seeds(1, |seed| survive(1000, 3, 1, seed));
}

#[test]
fn pauses_and_latency_never_mark_a_healthy_node_as_failed() {
    with_seeds(5, |seed| {
        let mut cluster = converged_cluster(30, seed);
        let sick = 20..30;
        cluster.failed.clear();
        for _ in 0..10 {
            for at in 0..30 {
                cluster.network.lags[at] = Duration::from_millis(cluster.rng.u64(..400));
            }
            // All connection attempts of this node time out, so it suspects every other node.
            cluster.network.lags[29] = 4 * SECOND;
            let victims: Vec<usize> = sick.clone().filter(|_| cluster.rng.bool()).collect();
            cluster.pause_each(&victims);
            cluster.advance(10 * SECOND);
        }
        let healthy: Vec<&usize> = cluster.failed.iter().filter(|at| !sick.contains(at)).collect();
        assert!(healthy.is_empty(), "SEED={seed}: {healthy:?}");
    });
}
