//! Tests of the addresses that nodes call and publish.

use std::net::SocketAddr;

use crate::node::seeds::FIRST_PORT;
use crate::node::simulation::checks::{SECOND, converged_cluster};
use crate::node::simulation::tcp::Cluster;

/// Lets a stranger with the same cluster name take the address of node 2, after `end` has ended it.
/// Returns whether the two installations merge.
fn merges(has_file: bool, count: usize, end: fn(&mut Cluster, usize)) -> bool {
    let mut cluster = Cluster::switched_off(3, 1, 1).seeded_by(&[0]);
    cluster.nodes[2].disk = has_file.then(Default::default);
    let mut cluster = cluster.settle_with([0, 2, 1].into_iter().take(count));
    end(&mut cluster, 2);
    cluster.advance(30 * SECOND);
    let stranger = &mut cluster.nodes[2];
    stranger.id = b"stranger".into();
    stranger.seeds = Vec::new();
    stranger.disk = None;
    stranger.former.clear();
    cluster.start(2);
    cluster.set_flag(2, "staging");
    cluster.run_until(120 * SECOND, |cluster| cluster.has_flag(0, "staging"))
}

#[test]
fn nodes_call_the_address_of_a_failed_member_but_not_of_one_that_has_closed() {
    for (has_file, count) in [(false, 2), (false, 3), (true, 2), (true, 3)] {
        assert!(!merges(has_file, count, Cluster::stop), "{has_file}, {count}");
        assert!(merges(has_file, count, Cluster::exit), "{has_file}, {count}");
    }
}

#[test]
fn a_partition_heals_although_its_members_were_evicted_and_no_seed_runs() {
    let mut cluster = Cluster::switched_off(5, 1, 1).seeded_by(&[0]);
    cluster.nodes.iter_mut().for_each(|node| node.config.evict_after = Some(20 * SECOND));
    let mut cluster = cluster.settle_with(0..5);
    cluster.stop(0);
    cluster.network.cut_off(&[3, 4]);
    cluster.advance(300 * SECOND);
    let view = cluster.host(1).expect("a node").view().expect("a host");
    assert_eq!(view.participant(b"node-3").map(|it| it.status().name()), Some("evicted"));
    cluster.network.heal();
    cluster.converge(60 * SECOND);
}

#[test]
fn a_node_publishes_only_the_address_that_its_machine_has() {
    let mut cluster = converged_cluster(4, 1);
    for _ in 0..3 {
        cluster.network.renumber(3);
        cluster.advance(6 * SECOND);
        let address = SocketAddr::from((cluster.network.machines[3].ip, FIRST_PORT));
        assert_eq!(cluster.mailbox(3).status(|it| it.addresses.clone()), [address]);
    }
}

#[test]
fn no_worker_borrows_a_named_port_even_if_it_starts_while_that_node_is_down() {
    for (is_named, end) in
        [(true, Cluster::stop as fn(&mut _, _)), (true, Cluster::exit), (false, Cluster::stop)]
    {
        let mut cluster = Cluster::switched_off(1, 3, 1);
        (0..3).for_each(|at| cluster.nodes[at].can_borrow = at > 0 || !is_named);
        let mut cluster = cluster.settle_with(0..2);
        end(&mut cluster, 0);
        cluster.advance(60 * SECOND);
        assert_eq!(cluster.nodes[1].listens_on(FIRST_PORT), !is_named);
        cluster.start(2);
        cluster.advance(SECOND);
        cluster.stop(1);
        cluster.advance(5 * SECOND);
        assert!(cluster.nodes[2].listens_on(FIRST_PORT + u16::from(is_named)));
    }
}
