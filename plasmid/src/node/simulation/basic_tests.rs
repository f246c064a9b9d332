//! Tests of round rates and traffic, with at most packet loss or a single crash.

use plasmid_core::MemberState;

use crate::node::simulation::checks::{SECOND, converged_cluster};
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
fn lost_packets_only_delay_changes() {
    let mut cluster = converged_cluster(20, 4);
    cluster.network.loss = 20;
    for _ in 0..10 {
        let writer = cluster.rng.usize(..20);
        cluster.write(writer);
        cluster.converge(30 * SECOND);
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
fn all_sent_bytes_are_counted() {
    let mut cluster = converged_cluster(2, 1);
    for _ in 0..20 {
        cluster.write(0);
        cluster.advance(SECOND / 10);
    }
    let received: u64 = (0..2).map(|at| cluster.mailbox(at).stats().bytes_in).sum();
    let sent = cluster.bytes_out(&[0, 1]);
    assert!(sent > 0 && sent == received, "{sent} bytes were sent, and {received} received");
}
