//! Tests of clusters whose nodes are not all alike: behind NAT, or with slow DNS and wrong
//! clocks.

use crate::node::simulation::checks::{SECOND, converged_cluster};
use crate::node::simulation::cluster::SEEDS;
use crate::node::simulation::tcp::Cluster;

/// Lets each node write, and checks that all nodes get all writes and stay alive.
fn check_healthy(cluster: &mut Cluster) {
    cluster.follow();
    for at in 0..cluster.nodes.len() {
        cluster.write(at);
        cluster.advance(SECOND);
    }
    cluster.converge(5 * SECOND);
    assert!(cluster.record.failed.is_empty(), "{:?}", cluster.record.failed);
}

#[test]
#[ignore = "a slow simulation"]
fn nodes_behind_nat_are_full_members() {
    for count in [6, 40] {
        let mut cluster = Cluster::new(count, 1, 1);
        for at in (SEEDS..count).step_by(2) {
            cluster.network.machines[at].is_behind_nat = true;
        }
        check_healthy(&mut cluster.settle());
    }
}

#[test]
fn a_full_listener_names_the_problem_and_its_clients_stay_members() {
    let mut cluster = Cluster::new(22, 1, 1);
    cluster.nodes[2..].iter_mut().for_each(|node| node.port = None);
    cluster.nodes[0].max_inbound = 10;
    let mut cluster = cluster.settle();
    check_healthy(&mut cluster);
    let is_full = |at| cluster.mailbox(at).status(|it| it.problems.incidents.contains_key("full"));
    assert_eq!([0, 1].map(is_full), [true, false]);
}

#[test]
fn slow_dns_only_delays_the_start() {
    let mut cluster = Cluster::new(10, 1, 1);
    cluster.network.lookup_time = 20 * SECOND;
    cluster.advance(19 * SECOND);
    assert_eq!(cluster.rounds(), 0);
    check_healthy(&mut cluster.settle());
}

#[test]
fn a_clock_that_jumps_makes_no_member_fail() {
    let mut cluster = converged_cluster(10, 1);
    for error in [600, -600, 0] {
        cluster.network.machines[4].clock_error = error;
        cluster.network.machines[5].clock_error = -error;
        check_healthy(&mut cluster);
    }
}

#[test]
fn a_node_that_has_left_keeps_running_without_a_new_card() {
    let mut cluster = converged_cluster(4, 1);
    cluster.host(0).expect("a running node").leave().expect("an open host");
    // The node learns a new address, which it cannot publish any more.
    cluster.network.renumber(0);
    cluster.advance(30 * SECOND);
    let view = cluster.host(2).expect("a running node").view().expect("an open host");
    assert_eq!(view.participant(b"node-0").map(|node| node.status().name()), Some("left"));
}
