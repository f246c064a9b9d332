//! Tests of how fast pushes deliver changes, and how often. Every hop takes a millisecond.

use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::simulation::checks::SECOND;
use crate::node::simulation::cluster::{Happening, SEEDS};
use crate::node::simulation::tcp::Cluster;

const HOP: Duration = Duration::from_millis(1);

/// An allowance for the time that the bytes take on the wire.
const SLACK: Duration = Duration::from_micros(500);

fn new_cluster(count: usize, change: impl FnOnce(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::new(count, 1, 1);
    cluster.network.delay = HOP;
    change(&mut cluster);
    cluster.settle()
}

/// Lets random ones of `writers` write own and shared keys for `seconds`, `rate` times a second in
/// all. Returns how often each change was sent, divided by the number of nodes that need it.
fn write(cluster: &mut Cluster, writers: &[usize], rate: u32, seconds: u32) -> f64 {
    cluster.follow();
    cluster.schedule_writes(writers, rate, seconds);
    cluster.advance(SECOND * seconds + SECOND / 10);
    cluster.record.copies as f64 / f64::from(rate * seconds) / (cluster.nodes.len() - 1) as f64
}

/// Lets all nodes write. Checks that 99 % of the changes take at most `hops`, and that each node
/// gets every change in at most `copies` copies on average.
fn check(cluster: &mut Cluster, rate: u32, seconds: u32, hops: u32, copies: f64) {
    let count = cluster.nodes.len();
    let sent = write(cluster, &Vec::from_iter(0..count), rate, seconds);
    cluster.converge(SECOND);
    assert_eq!(cluster.record.latencies.len(), (rate * seconds) as usize * (count - 1));
    let median = cluster.latency(50);
    let most = cluster.latency(99);
    let result = format!("{count} nodes, {rate}/s: {median:?}, 99 % {most:?}, {sent:.2} copies");
    println!("{result}");
    assert!(most <= hops * HOP + SLACK && sent <= copies, "{result}");
}

#[test]
#[ignore = "a slow simulation"]
fn a_small_cluster_delivers_in_one_hop_at_any_rate() {
    for count in [2, 10, 32] {
        let mut cluster = new_cluster(count, |_| {});
        for (rate, seconds) in [(3, 10), (100, 3), (3000, 1)] {
            check(&mut cluster, rate, seconds, 1, 1.05);
        }
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_large_cluster_delivers_in_three_hops() {
    for count in [33, 100] {
        let mut cluster = new_cluster(count, |_| {});
        for (rate, seconds) in [(3, 20), (100, 3), (1000, 1)] {
            check(&mut cluster, rate, seconds, 3, 1.05);
        }
    }
}

#[test]
#[ignore = "a slow simulation"]
fn nodes_that_cannot_be_connected_to_get_pushes_too() {
    for (count, hops) in [(10, 3), (70, 5)] {
        let mut cluster = new_cluster(count, |cluster| {
            cluster.nodes[SEEDS..].iter_mut().step_by(2).for_each(|node| node.port = None);
        });
        check(&mut cluster, 100, 3, hops, 1.05);
    }
    let mut cluster = new_cluster(10, |cluster| {
        cluster.network.machines[SEEDS..].iter_mut().for_each(|one| one.is_behind_nat = true);
    });
    check(&mut cluster, 100, 3, 3, 1.05);
}

#[test]
#[ignore = "a slow simulation"]
fn a_frozen_node_delays_nobody_in_a_small_cluster() {
    let mut cluster = new_cluster(10, |_| {});
    cluster.pause(9, 20 * SECOND);
    write(&mut cluster, &[0, 1, 2], 1000, 15);
    assert!(cluster.latency(100) <= HOP + SLACK, "{:?}", cluster.latency(100));
    assert_eq!(cluster.record.latencies.len(), 15_000 * 8);
    assert!(cluster.record.failed.iter().all(|id| id == b"node-9"), "{:?}", cluster.record.failed);
    cluster.converge(20 * SECOND);
}

#[test]
#[ignore = "a slow simulation"]
fn all_nodes_soon_know_a_new_process_that_writes_at_once() {
    let mut cluster = new_cluster(50, |_| {});
    for at in (10..50).step_by(2) {
        cluster.exit(at);
        cluster.advance(3 * SECOND);
        cluster.schedule(Duration::ZERO, at, Happening::Start);
        for _ in 0..10 {
            cluster.advance(2 * HOP);
            cluster.write(at);
        }
        let id = cluster.nodes[at].id.clone();
        cluster.advance(100 * HOP);
        for reader in cluster.running() {
            let view = cluster.host(reader).expect("a node").view().expect("a host");
            let seen = view.participant(&id).map(|new| (new.len(), new.member_state()));
            assert_eq!(seen, Some((10, MemberState::Alive)), "{at}");
        }
    }
}

#[test]
fn a_slow_link_gets_only_the_newest_values() {
    let mut cluster = new_cluster(2, |_| {});
    cluster.network.bandwidth = 1_000_000;
    let before = cluster.bytes_out(&[0]);
    // The node writes ten times as much as the link carries.
    for n in 0..5000_u32 {
        let value = [n as u8; 10_000];
        cluster.host(0).expect("a running node").set([n as u8 % 4], value).expect("an open host");
        cluster.perform_actions(0);
        cluster.advance(HOP);
    }
    let sent = cluster.bytes_out(&[0]) - before;
    assert!(sent < 5_500_000, "{sent} bytes");
    cluster.converge(SECOND / 2);
}

/// Lets node 0 write 4,000 shared keys a second, in bursts.
fn flood(cluster: &mut Cluster, seconds: u32) {
    cluster.follow();
    for _ in 0..4 * seconds {
        let time = (cluster.now.as_nanos() as u64).to_be_bytes();
        let shared = cluster.host(0).expect("a running node").shared();
        for key in 0..1000_u32 {
            shared.set(key.to_le_bytes(), time).expect("an open host");
        }
        cluster.perform_actions(0);
        cluster.advance(SECOND / 4);
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_flood_keeps_the_connections_open() {
    let mut cluster = new_cluster(3, |_| {});
    cluster.advance(80 * SECOND);
    let connections = Vec::from_iter(cluster.connections.keys().copied());
    flood(&mut cluster, 80);
    assert_eq!(Vec::from_iter(cluster.connections.keys().copied()), connections);
    assert!(cluster.record.failed.is_empty(), "{:?}", cluster.record.failed);
    cluster.converge(SECOND);
}

#[test]
#[ignore = "a slow simulation"]
fn the_traffic_of_a_flood_does_not_grow_with_the_keys_that_it_leaves_alone() {
    let bytes = |idle_keys: u32, rate: u32| {
        let mut cluster = new_cluster(2, |it| it.network.delay = 15 * HOP);
        let shared = cluster.host(0).expect("a running node").shared();
        (0..idle_keys).for_each(|key| _ = shared.set(format!("idle/{key}"), "").expect("space"));
        cluster.perform_actions(0);
        cluster.advance(10 * SECOND);
        let before = cluster.bytes_out(&[0, 1]);
        for step in 0..4_000 {
            let shared = cluster.host(step as usize % 2).expect("a running node").shared();
            for write in step * rate / 100..(step + 1) * rate / 100 {
                shared.set((write % 2_000).to_le_bytes(), "on").expect("an open host");
            }
            cluster.perform_actions(step as usize % 2);
            cluster.advance(10 * HOP);
        }
        cluster.bytes_out(&[0, 1]) - before
    };
    for rate in [200, 2_000, 10_000] {
        let few = bytes(0, rate);
        let many = bytes(20_000, rate);
        // A digest of the idle keys has 400 KB.
        assert!(many < few + 200_000, "{few} and {many} bytes at {rate} writes a second");
    }
}

#[test]
fn a_frozen_node_is_noticed_in_a_flood() {
    let mut cluster = new_cluster(4, |_| {});
    flood(&mut cluster, 2);
    cluster.pause(3, 60 * SECOND);
    flood(&mut cluster, 15);
    assert_eq!(Vec::from_iter(&cluster.record.failed), [b"node-3"]);
}
