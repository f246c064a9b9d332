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
#[ignore = "a slow simulation"]
fn nodes_that_start_together_on_a_slow_machine_calm_down_and_report_nobody() {
    with_seeds(1, |seed| {
        check_calm(crowd(100, 400, true, seed), 20, 1_200);
        check_calm(crowd(60, 500, false, seed), 20, 1_200);
    });
}

#[test]
fn nodes_that_leave_the_scan_to_a_sibling_find_a_high_port_even_if_it_ends() {
    for (millis, is_killed) in (0..30).flat_map(|millis| [(millis, false), (millis, true)]) {
        let mut cluster = Cluster::switched_off(1, 60, 1);
        cluster.network.delay = SECOND / 1_000;
        cluster.nodes.iter_mut().for_each(|node| node.seeds.clear());
        cluster.start(59);
        cluster.set_flag(59, "sale");
        cluster.advance(SECOND / 10);
        (0..3).for_each(|at| cluster.start(at));
        cluster.advance(Duration::from_millis(millis));
        if is_killed {
            cluster.exit(0)
        } else {
            cluster.stop(0)
        }
        let is_ready = |it: &Cluster, at| it.progress(at).is_settled;
        for _ in 0..300 {
            cluster.advance(SECOND / 1_000);
            assert!((1..3).all(|at| !is_ready(&cluster, at) || cluster.has_flag(at, "sale")));
        }
        assert!((1..3).all(|at| is_ready(&cluster, at)), "{millis} ms, killed: {is_killed}");
    }
}
