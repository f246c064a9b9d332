//! Tests of totals on nodes. `life_tests` has the rules that all kinds of data share.

use std::time::Duration;

use crate::features::totals::Totals;
use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::tcp::Cluster;

/// A total with this TTL outlasts each test.
const TTL: Duration = Duration::from_secs(3_000);

fn totals(cluster: &mut Cluster, at: usize) -> Totals {
    cluster.host(at).expect("a running node").totals("hits/")
}

fn add(cluster: &mut Cluster, at: usize, amount: i64) -> i64 {
    let total = totals(cluster, at).add("a", amount, TTL).expect("an open host");
    cluster.perform_actions(at);
    total
}

fn start_until_ready(cluster: &mut Cluster, at: usize) {
    cluster.start(at);
    cluster.wait_ready(at, MS / 10);
}

/// One machine with four workers, each of which has added 20.
fn workers(seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(1, 4, seed).settle_with(0..4);
    assert_eq!([0, 1, 2, 3].map(|at| add(&mut cluster, at, 20)), [20, 40, 60, 80]);
    cluster
}

#[test]
fn the_first_add_of_a_replacement_sees_all_adds_and_continues_a_share() {
    with_seeds(1, |seed| {
        let mut cluster = workers(seed);
        for step in 0..40 {
            let at = cluster.rng.usize(..4);
            if cluster.rng.bool() {
                cluster.close_node(at);
            }
            start_until_ready(&mut cluster, at);
            assert_eq!(add(&mut cluster, at, 1), 81 + step);
            let pause = MS * cluster.rng.u32(..300);
            cluster.advance(pause);
        }
        let rooms = cluster.host(0).expect("a node").read(plasmid_core::Host::room_of_totals);
        assert_eq!(rooms.expect("an open host").map(|room| room.used), [1, 4]);
    });
}

#[test]
fn workers_that_have_all_ended_lose_no_adds_that_only_a_cut_off_machine_has() {
    let mut cluster = Cluster::switched_off(3, 2, 1).seeded_by(&[0, 1, 2]).settle_with(0..6);
    let add_and_wait = |cluster: &mut Cluster, amount| {
        let total = add(cluster, 3, amount);
        cluster.advance(5 * SECOND);
        total
    };
    add_and_wait(&mut cluster, 1);
    cluster.network.cut_off(&[2]);
    // No old connection may deliver the next add later.
    (2..4).for_each(|at| start_until_ready(&mut cluster, at));
    add_and_wait(&mut cluster, 2);
    (2..4).for_each(|at| cluster.exit(at));
    cluster.network.machines[1].partition = 1;
    start_until_ready(&mut cluster, 2);
    for (amount, total) in [(4, 5), (8, 13)] {
        start_until_ready(&mut cluster, 3);
        assert_eq!(add_and_wait(&mut cluster, amount), total);
    }
    cluster.network.heal();
    cluster.advance(60 * SECOND);
    assert_eq!([0, 3, 4].map(|at| totals(&mut cluster, at).get("a")), [const { Ok(15) }; 3]);
}
