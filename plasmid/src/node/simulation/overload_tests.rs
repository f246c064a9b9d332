//! Tests of machines whose processors cannot keep up.

use std::time::Duration;

use crate::node::simulation::checks::{SECOND, has_converged, with_seeds};
use crate::node::simulation::tcp::Cluster;

/// Starts `count` nodes on one machine, whose processor takes `micros` for each event.
fn crowd(count: usize, micros: u64, shares_memory: bool, seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(1, count, seed);
    cluster.network.delay = Duration::from_micros(20);
    cluster.network.machines[0].event_time = Duration::from_micros(micros);
    cluster.follow();
    for at in 0..count {
        cluster.nodes[at].seeds.clear();
        cluster.nodes[at].place.shares_memory = shares_memory;
        cluster.start(at);
        cluster.advance(SECOND / 1_000);
    }
    cluster
}

/// Checks that the machine calms down in time, and never has more than `limit` connections.
fn check_calm(mut cluster: Cluster, seconds: u32, limit: usize) {
    for _ in 0..seconds {
        cluster.advance(SECOND);
        assert!(cluster.connections.len() <= limit, "{}", cluster.connections.len());
    }
    let backlog = cluster.network.machines[0].busy_until.saturating_sub(cluster.now);
    assert!(backlog < SECOND / 10 && has_converged(&cluster), "{backlog:?}");
    assert_eq!(cluster.record.accusations, []);
}

#[test]
fn nodes_that_start_together_on_a_slow_machine_calm_down_and_report_nobody() {
    with_seeds(1, |seed| {
        check_calm(crowd(100, 400, true, seed), 20, 1_200);
        check_calm(crowd(60, 500, false, seed), 20, 1_200);
    });
}
