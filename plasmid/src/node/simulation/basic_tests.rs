//! Tests of round rates and latencies, with at most packet loss or a single crash.

use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::simulation::checks::{SECOND, converged_cluster, has_converged};
use crate::node::simulation::cluster::Task;
use crate::node::simulation::tcp::Cluster;

#[test]
#[ignore = "a slow simulation"]
fn idle_nodes_start_about_one_round_per_second() {
    for count in [2, 10, 100] {
        let mut cluster = converged_cluster(count, 1);
        let before = cluster.rounds();
        cluster.advance(60 * SECOND);
        let rounds = (cluster.rounds() - before) as f64 / 60.0 / count as f64;
        assert!((0.7..1.3).contains(&rounds), "{count} nodes: {rounds} rounds a second");
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_change_is_known_everywhere_within_two_seconds() {
    for count in [2, 10, 100] {
        let mut cluster = converged_cluster(count, 2);
        for _ in 0..20 {
            let writer = cluster.rng.usize(..count);
            cluster.write(writer);
            assert!(
                cluster.run_until(2 * SECOND, has_converged),
                "{count} nodes: {:?}",
                cluster.problem()
            );
            cluster.advance(SECOND);
        }
    }
}

#[test]
fn changes_spread_fast_despite_the_rate_limit() {
    let mut cluster = converged_cluster(50, 3);
    cluster.follow();
    for at in 0..50 {
        let start = Duration::from_millis(cluster.rng.u64(..1000));
        for second in 0..6 {
            cluster.schedule_task(start + second * SECOND, at, Task::Write { is_shared: false });
        }
    }
    cluster.advance(2 * SECOND);
    let before = cluster.rounds();
    cluster.advance(4 * SECOND);
    let rounds = (cluster.rounds() - before) as f64 / 4.0 / 50.0;
    assert!(rounds < 51.0, "{rounds} rounds a second");
    let median = cluster.latency(50);
    assert!(median < Duration::from_millis(50), "{median:?}");
}

#[test]
fn lost_packets_only_delay_changes() {
    let mut cluster = converged_cluster(20, 4);
    cluster.network.loss = 20;
    for _ in 0..10 {
        let writer = cluster.rng.usize(..20);
        cluster.write(writer);
        assert!(cluster.run_until(30 * SECOND, has_converged), "{:?}", cluster.problem());
    }
}

#[test]
#[ignore = "a slow simulation"]
fn all_nodes_detect_a_crash_within_a_second() {
    for (count, seed) in (0..20).map(|seed| (12, seed)).chain([(50, 1), (100, 1)]) {
        let mut cluster = converged_cluster(count, seed);
        cluster.exit(count - 1);
        let has_failed = |cluster: &Cluster, at| {
            cluster.member_state(at, count - 1) == Some(MemberState::Failed)
        };
        let is_known =
            cluster.run_until(SECOND, |cluster| (0..count - 1).all(|at| has_failed(cluster, at)));
        assert!(is_known, "{count} nodes, seed {seed}");
    }
}

#[test]
fn a_kill_is_noticed_at_once_even_if_the_first_two_rounds_have_ended_in_one_read() {
    for (seed, victim) in (0..10).flat_map(|seed| [(seed, 0), (seed, 1)]) {
        let mut cluster = Cluster::new(2, 2, seed);
        cluster.network.read_span = SECOND / 100;
        cluster.nodes.iter_mut().for_each(|node| (node.disk, node.seeds) = (None, Vec::new()));
        let mut cluster = cluster.settle();
        cluster.exit(victim);
        let is_known = cluster.run_until(SECOND, |cluster| {
            cluster.member_state(1 - victim, victim) == Some(MemberState::Failed)
        });
        assert!(is_known, "seed {seed}, node {victim}");
    }
}

#[test]
#[ignore = "a slow simulation"]
fn most_changes_reach_all_nodes_within_200_ms() {
    for count in [20, 50, 100] {
        let (mut cluster, mut late) = (converged_cluster(count, 2), 0);
        for _ in 0..50 {
            let writer = cluster.rng.usize(..count);
            cluster.write(writer);
            late += u32::from(!cluster.run_until(SECOND / 5, has_converged));
            cluster.advance(SECOND);
        }
        assert!(late < 25, "{count} nodes: {late} of 50 changes were late");
    }
}

#[test]
fn all_sent_bytes_are_counted() {
    let mut cluster = converged_cluster(2, 1);
    for _ in 0..20 {
        cluster.write(0);
        cluster.advance(SECOND / 10);
    }
    let stats =
        |at: usize| cluster.nodes[at].process.as_ref().expect("running").mailbox.stats().network;
    let [sent, received] =
        [stats(0).bytes_out + stats(1).bytes_out, stats(0).bytes_in + stats(1).bytes_in];
    assert!(sent > 0 && sent == received, "{sent} bytes were sent, and {received} received");
}
