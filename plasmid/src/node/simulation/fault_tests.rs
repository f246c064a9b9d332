//! Tests that clusters recover from random process and network faults.

use std::time::Duration;

use crate::node::card::Card;
use crate::node::simulation::checks::{
    MS, SECOND, converged_cluster, first_seed, has_converged, with_seeds,
};
use crate::node::simulation::tcp::Cluster;

/// Whether the card of any running node still reports a member.
fn has_reports(cluster: &Cluster) -> bool {
    cluster.running().into_iter().filter_map(|at| cluster.host(at)).any(|host| {
        let view = host.view().expect("an open host");
        let card = view.participant(view.id()).and_then(|own| own.card().map(Card::parse));
        card.is_some_and(|card| !card.liveness.reports.is_empty())
    })
}

/// Injects `faults` random faults into a cluster, each affecting at most `max_nodes` nodes.
/// Afterwards, every node must see all running nodes as alive, and the rest as failed or stopped.
fn survive(mut cluster: Cluster, max_nodes: usize, faults: usize) -> Cluster {
    let count = cluster.nodes.len();
    for _ in 0..faults {
        cluster.inject_fault(max_nodes);
        cluster.advance_randomly(0..30_000, MS);
        if cluster.rng.bool() {
            cluster.network.heal();
        }
    }
    cluster.network.heal();
    // Wait until all pauses have ended and all scheduled restarts have happened.
    cluster.advance(12 * SECOND);
    // Allow for the slowest case: a silent member fails after a minute plus a second per member.
    let time = Duration::from_secs(90 + count as u64);
    let is_done = cluster.run_until(time, |it| !has_reports(it) && has_converged(it));
    assert!(is_done, "{count} nodes: {:?}", cluster.problem());
    for _ in 0..10 {
        cluster.advance(SECOND);
        assert_eq!(cluster.problem(), None, "{count} nodes");
    }
    cluster
}

#[test]
#[ignore = "a slow simulation"]
fn ten_nodes_survive_all_faults() {
    with_seeds(8, |seed| survive(converged_cluster(10, seed), 5, 10));
}

#[test]
#[ignore = "a slow simulation"]
fn thirty_nodes_survive_all_faults() {
    with_seeds(1, |seed| survive(converged_cluster(30, seed), 15, 10));
}

#[test]
#[ignore = "a slow simulation"]
fn a_hundred_nodes_survive_all_faults() {
    survive(converged_cluster(100, first_seed()), 50, 5);
}

#[test]
#[ignore = "a slow simulation"]
fn nodes_that_share_machines_survive_all_faults() {
    with_seeds(2, |seed| survive(Cluster::new(12, 3, seed).settle(), 6, 10));
}

#[test]
#[ignore = "a slow simulation"]
fn nodes_survive_all_faults_without_pushes() {
    for (count, seeds) in [(10, 3), (40, 1)] {
        with_seeds(seeds, |seed| {
            let mut cluster = Cluster::new(count, 1, seed);
            cluster.network.drops_pushes = true;
            // The first cards exceed a light round, so each hop waits for a repair.
            cluster.advance(10 * SECOND);
            survive(cluster.settle(), count / 2, 10)
        });
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_seed_reproduces_a_run() {
    let run = |seed| survive(converged_cluster(12, seed), 6, 5).record.fingerprint;
    assert_eq!(run(1), run(1));
    assert_ne!(run(1), run(2));
}

#[test]
#[ignore = "a slow simulation"]
fn pauses_and_latency_never_mark_a_healthy_node_as_failed() {
    with_seeds(1, |seed| {
        let mut cluster = converged_cluster(30, seed);
        let sick = 20..30;
        cluster.follow();
        for _ in 0..10 {
            for at in 0..30 {
                cluster.network.machines[at].lag = Duration::from_millis(cluster.rng.u64(..400));
            }
            // All connection attempts of this node time out, so it alone reaches no other node.
            cluster.network.machines[29].lag = 4 * SECOND;
            let mut victims = Vec::new();
            for at in sick.clone() {
                if cluster.rng.bool() {
                    victims.push(at);
                }
            }
            cluster.pause_each(&victims);
            cluster.advance(10 * SECOND);
        }
        let reports = || cluster.record.accusations.iter().filter(|(_, by, _)| *by != 29);
        let has_failed = |at: &usize| reports().any(|(.., id)| *id == cluster.nodes[*at].id);
        let healthy: Vec<usize> = (0..sick.start).filter(has_failed).collect();
        assert!(healthy.is_empty(), "{healthy:?}");
    });
}

mod deep {
    use super::*;

    #[test]
    #[ignore = "simulates a very large cluster"]
    fn three_hundred_nodes_survive_all_faults() {
        survive(converged_cluster(300, first_seed()), 5, 2);
    }

    #[test]
    #[ignore = "simulates a very large cluster"]
    fn a_thousand_nodes_survive_all_faults() {
        survive(converged_cluster(1000, first_seed()), 3, 1);
    }
}
