//! Tests of fleets with many workers on a machine, in several zones. A hop takes 1 ms, or 30 ms
//! between zones.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::place::Place;
use crate::node::simulation::checks::{FOUNDING, MS, SECOND, has_converged, with_seeds};
use crate::node::simulation::network::Cut;
use crate::node::simulation::tcp::Cluster;

fn plan(machines: usize, workers: usize, zones: usize, seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(machines, workers, seed).seeded_by(&[0, 1]);
    cluster.network.delay = MS;
    cluster.network.zone_delay = 30 * MS;
    cluster.set_zones(zones);
    cluster
}

/// Starts the nodes in the order of their indices, which is then the order of their ranks.
fn start(cluster: Cluster) -> Cluster {
    let all = 0..cluster.nodes.len();
    cluster.settle_in_order(all)
}

/// Lets `nodes` write for two seconds, and checks that all of them get every write.
fn write(cluster: &mut Cluster, nodes: &[usize], rate: u32) {
    cluster.follow();
    cluster.schedule_writes(nodes, rate, 2);
    cluster.advance(2 * SECOND + SECOND / 2);
    assert_eq!(cluster.record.latencies.len(), 2 * rate as usize * (nodes.len() - 1));
}

fn write_all(cluster: &mut Cluster, rate: u32) {
    write(cluster, &cluster.running(), rate);
}

/// How often a write enters each other place.
fn copies(cluster: &Cluster, rate: u32, place: impl Fn(usize) -> usize) -> f64 {
    let mut entering = BTreeMap::<usize, usize>::new();
    for (&(from, to), count) in &cluster.record.copies_between {
        let [from, to] = [from, to].map(|at| place(cluster.nodes[at].machine));
        *entering.entry(to).or_default() += if from == to { 0 } else { *count };
    }
    let others = (entering.len() - 1).max(1) as f64;
    entering.values().sum::<usize>() as f64 / others / f64::from(2 * rate)
}

fn check_once(cluster: &mut Cluster, rate: u32, limit: Duration) {
    write_all(cluster, rate);
    let to_machines = copies(cluster, rate, |machine| machine);
    let to_zones = copies(cluster, rate, |machine| cluster.network.machines[machine].zone);
    let most = cluster.latency(99);
    let sent = cluster.record.copies_of.values().max();
    let text = format!("{to_machines:.2} and {to_zones:.2} copies, {most:?}, {sent:?} from one");
    println!("{} nodes: {text}", cluster.nodes.len());
    // A round repeats the changes that are on their way.
    assert!(to_machines < 1.2 && to_zones < 1.5 && most <= limit && sent <= Some(&64), "{text}");
}

#[test]
#[ignore = "a slow simulation"]
fn a_change_enters_each_machine_and_zone_once() {
    for (machines, workers, zones) in [(2, 1, 1), (4, 6, 1), (2, 40, 1), (6, 1, 3), (8, 4, 3)] {
        let mut cluster = start(plan(machines, workers, zones, 1));
        for rate in [20, 500] {
            check_once(&mut cluster, rate, if zones == 1 { 6 * MS } else { 35 * MS });
        }
    }
}

/// Checks the connections of each node, and the bytes that it sends in a second.
fn check_idle(cluster: &mut Cluster) {
    let stats =
        |it: &Cluster| Vec::from_iter(it.running().iter().map(|at| it.mailbox(*at).stats()));
    let before = stats(cluster);
    cluster.advance(10 * SECOND);
    let costs =
        before.iter().zip(stats(cluster)).map(|(a, b)| (b.peers, (b.bytes_out - a.bytes_out) / 10));
    let [peers, bytes] = <[Vec<u64>; 2]>::from(costs.unzip()).map(|mut all| {
        all.sort_unstable();
        (all[all.len() / 2], all[all.len() - 1])
    });
    println!("{} idle nodes, median and most: {peers:?} peers, {bytes:?} bytes", before.len());
    assert!(peers.0 <= 12 && peers.1 <= 100 && bytes.0 < 400 && bytes.1 < 4_000);
}

#[test]
#[ignore = "a slow simulation"]
fn an_idle_node_costs_about_the_same_at_any_size() {
    for machines in [1, 10] {
        check_idle(&mut start(plan(machines, 10, 3, 1).seeded_by(&[0])));
    }
}

#[test]
#[ignore = "a slow simulation"]
fn the_connections_of_a_machine_do_not_grow_with_the_workers() {
    for workers in [2, 18] {
        let cluster = start(plan(4, workers, 1, 1));
        let most = (0..4).map(|machine| cluster.crossing(machine).len()).max();
        assert!(most <= Some(20), "{workers} workers: {most:?}");
    }
}

/// Kills or freezes each node in turn, while the others write.
fn check_any_loss(new: impl Fn() -> Cluster, victims: &[usize]) {
    for (victim, is_frozen) in victims.iter().flat_map(|at| [(*at, false), (*at, true)]) {
        let mut cluster = start(new());
        let others = Vec::from_iter(cluster.running().into_iter().filter(|at| *at != victim));
        if is_frozen {
            cluster.pause(victim, 3 * SECOND)
        } else {
            cluster.exit(victim)
        }
        write(&mut cluster, &others, 100);
        let longest = cluster.latency(100);
        let limit = if is_frozen { SECOND } else { 200 * MS };
        assert!(longest <= limit, "node {victim}, frozen: {is_frozen}: {longest:?}");
        cluster.advance(6 * SECOND);
        check_once(&mut cluster, 100, 36 * MS);
    }
}

#[test]
#[ignore = "a slow simulation"]
fn any_gateway_can_be_killed_or_frozen() {
    with_seeds(1, |seed| {
        check_any_loss(|| plan(3, 3, 1, seed), &[0, 1, 3, 6]);
        check_any_loss(|| plan(6, 3, 3, seed), &[0, 3, 6, 15]);
    });
}

fn behind_nat(machines: usize, workers: usize, seed: u64) -> Cluster {
    let mut cluster = plan(machines, workers, 1, seed);
    cluster.network.machines[2..].iter_mut().for_each(|machine| machine.is_behind_nat = true);
    cluster
}

#[test]
#[ignore = "a slow simulation"]
fn any_gateway_can_be_killed_or_frozen_behind_nat() {
    with_seeds(1, |seed| {
        check_any_loss(|| behind_nat(10, 1, seed), &[0, 1]);
        check_any_loss(|| behind_nat(6, 2, seed), &[0, 2, 4]);
    });
}

#[test]
fn servers_that_have_restarted_forward_for_older_nodes_behind_nat() {
    let mut cluster = start(behind_nat(12, 2, 1));
    for at in 0..4 {
        cluster.stop(at);
        cluster.advance(SECOND);
        cluster.start(at);
        cluster.advance(4 * SECOND);
    }
    check_once(&mut cluster, 100, 6 * MS);
}

#[test]
#[ignore = "a slow simulation"]
fn a_star_and_a_chain_of_sites_get_pushes() {
    let star: fn(usize, usize) -> bool = |a, b| a == 3 || b == 3;
    let chain = |a: usize, b: usize| (a * 2 % 5).abs_diff(b * 2 % 5) == 1;
    for (reaches, is_late) in [(star, false), (star, true), (chain, false), (chain, true)] {
        let mut cluster = plan(5, 3, 1, 1).seeded_by(&[0, 1, 2, 3, 4]);
        cluster = if is_late { start(cluster) } else { cluster };
        let pairs = (0..25).map(|n| (n / 5, n % 5)).filter(|(a, b)| a != b && !reaches(*a, *b));
        cluster.network.cuts.extend(pairs.map(|pair| (pair, Cut::Drop)));
        cluster = if is_late { cluster.settle() } else { start(cluster) };
        cluster.advance(10 * SECOND);
        check_once(&mut cluster, 100, 12 * MS);
    }
}

#[test]
fn a_zone_gets_pushes_through_its_only_machine_that_reaches_the_others() {
    let mut cluster = plan(6, 2, 2, 1).seeded_by(&[4, 5]);
    let pairs = (0..36).map(|n| (n / 6, n % 6)).filter(|(a, b)| a % 2 != b % 2 && a + b != 9);
    cluster.network.cuts.extend(pairs.map(|pair| (pair, Cut::Drop)));
    check_once(&mut start(cluster), 100, 40 * MS);
}

#[test]
fn machines_that_look_like_one_still_get_pushes() {
    let mut cluster = behind_nat(5, 2, 1);
    cluster.nodes.iter_mut().for_each(|node| node.place = Place::on(b"a clone"));
    let mut cluster = start(cluster);
    write_all(&mut cluster, 100);
    assert!(cluster.latency(100) < 6 * MS, "{:?}", cluster.latency(100));
}

#[test]
fn a_preferred_node_is_the_gateway_of_its_machine() {
    let mut cluster = plan(2, 4, 1, 1);
    [2, 7].into_iter().for_each(|at| cluster.nodes[at].place.is_preferred = true);
    let mut cluster = start(cluster);
    write_all(&mut cluster, 100);
    let between = |pair| cluster.record.copies_between.get(&pair).copied().unwrap_or(0);
    assert!(between((2, 7)) + between((7, 2)) >= 198, "{:?}", cluster.record.copies_between);
}

#[test]
fn a_new_node_takes_the_state_from_its_nearest_peer() {
    let mut cluster = plan(4, 2, 2, 1).settle_with(0..5);
    write_all(&mut cluster, 100);
    for (new, nearest) in [(5, 4), (6, 2)] {
        cluster.follow();
        cluster.start(new);
        cluster.advance(SECOND);
        let copies = cluster.record.copies_between.iter();
        assert_eq!(Vec::from_iter(copies), [(&(nearest, new), &200)]);
    }
}

#[test]
fn workers_that_start_together_fetch_a_large_state_once() {
    for (is_killed, is_behind_nat) in [(false, false), (false, true), (true, false)] {
        let mut cluster = plan(2, 6, 2, 1);
        cluster.network.machines[1].is_behind_nat = is_behind_nat;
        cluster.network.bandwidth = 500_000;
        cluster.network.records = Some(vec![0]);
        (0..2).for_each(|at| cluster.start(at));
        (0..2_000).for_each(|n| cluster.write_flag(0, &n.to_string(), 4_000));
        cluster.advance(FOUNDING);
        let before = cluster.bytes_out(&[0, 1]);
        cluster.follow();
        for at in 6..12 {
            cluster.start(at);
            cluster.advance(5 * MS);
        }
        cluster.advance(10 * SECOND);
        is_killed.then(|| cluster.exit(6));
        let are_ready = |it: &Cluster| it.running().iter().all(|at| it.answer(*at).is_some());
        assert!(cluster.run_until(60 * SECOND, are_ready), "killed: {is_killed}");
        let has_all = |at| (0..2_000).all(|n| cluster.has_flag(at, &n.to_string()));
        assert!(cluster.running().into_iter().all(has_all));
        let failed = &cluster.record.failed;
        assert!(failed.iter().all(|id| is_killed && id == b"node-6"), "{failed:?}");
        let sent = cluster.bytes_out(&[0, 1]) - before;
        let limit = if is_killed { 16_000_000 } else { 11_000_000 };
        assert!(sent < limit, "killed: {is_killed}: {sent}");
    }
}

#[test]
fn a_part_of_a_large_state_makes_no_node_ready() {
    let mut cluster = plan(2, 1, 1, 1);
    cluster.network.bandwidth = 200_000;
    cluster.start(0);
    (0..1_000).for_each(|n| cluster.write_flag(0, &n.to_string(), 4_000));
    cluster.start(1);
    cluster.advance(5 * SECOND);
    cluster.network.cuts.extend([(0, 1), (1, 0)].map(|pair| (pair, Cut::Drop)));
    cluster.advance(40 * SECOND);
    assert_eq!(cluster.answer(1), None);
    cluster.network.heal();
    assert!(cluster.run_until(5 * SECOND, |it| it.answer(1).is_some() && has_converged(it)));
}

#[test]
fn a_node_whose_only_source_is_killed_waits_two_minutes_for_the_rest() {
    let mut cluster = plan(2, 1, 1, 1);
    cluster.network.bandwidth = 200_000;
    cluster.start(0);
    (0..1_000).for_each(|n| cluster.write_flag(0, &n.to_string(), 4_000));
    cluster.start(1);
    cluster.advance(5 * SECOND);
    cluster.exit(0);
    cluster.advance(110 * SECOND);
    assert_eq!(cluster.answer(1), None);
    assert!(cluster.run_until(20 * SECOND, |it| it.answer(1) == Some(true)));
}

#[test]
fn workers_that_do_not_listen_use_the_listener_of_their_machine() {
    let mut cluster = plan(4, 3, 1, 1);
    cluster.nodes.iter_mut().for_each(|node| node.port = node.port.filter(|it| *it == 7527));
    check_once(&mut start(cluster), 100, 4 * MS);
}

#[test]
fn distance_does_not_limit_the_throughput() {
    let mut cluster = plan(2, 1, 2, 1);
    cluster.network.zone_delay = 100 * MS;
    cluster.start(0);
    (0..5_000).for_each(|n| cluster.write_flag(0, &n.to_string(), 4_000));
    cluster.advance(SECOND);
    cluster.start(1);
    cluster.converge(3 * SECOND);
}

fn with_capacity(clients: usize, servers: usize, seed: u64) -> Cluster {
    let mut cluster = plan(servers + clients, 1, 1, seed);
    cluster.nodes[servers..].iter_mut().for_each(|node| node.port = None);
    cluster.nodes.iter_mut().for_each(|node| node.max_inbound = 12);
    (0..servers + clients).for_each(|at| cluster.start(at));
    cluster.advance(60 * SECOND);
    cluster
}

#[test]
fn each_listener_adds_capacity_and_nobody_keeps_calling() {
    for (clients, servers) in [(20, 2), (28, 3)] {
        with_seeds(1, |seed| {
            let mut cluster = with_capacity(clients, servers, seed);
            let dismissed = |it: &Cluster| -> u64 {
                (0..servers).map(|at| it.mailbox(at).stats().dismissed).sum()
            };
            let before = dismissed(&cluster);
            check_once(&mut cluster, 100, 4 * MS);
            cluster.advance(60 * SECOND);
            assert!(before > 0);
            assert_eq!(dismissed(&cluster), before);
            assert_eq!((cluster.problem(), cluster.record.accusations.len()), (None, 0));
        });
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_full_listener_makes_room_for_a_new_one_so_that_no_change_takes_a_detour() {
    with_seeds(2, |seed| {
        let mut cluster = plan(3 + 23, 1, 1, seed);
        cluster.nodes[3..].iter_mut().for_each(|node| node.port = None);
        cluster.nodes.iter_mut().for_each(|node| node.max_inbound = 12);
        (0..26).filter(|at| *at != 2).for_each(|at| cluster.start(at));
        cluster.advance(60 * SECOND);
        cluster.start(2);
        cluster.advance(60 * SECOND);
        // A write of a listener reaches the other two at once, and their clients with a second hop.
        for listener in 0..3 {
            cluster.follow();
            cluster.write(listener);
            cluster.advance(SECOND / 10);
            assert_eq!(cluster.record.latencies.len(), 25);
            assert!(cluster.latency(100) < 3 * MS, "listener {listener}");
        }
    });
}

#[test]
fn clients_beyond_the_capacity_name_the_problem_and_back_off() {
    let mut cluster = with_capacity(15, 1, 1);
    let before = cluster.mailbox(0).stats().dismissed;
    cluster.advance(60 * SECOND);
    let calls = cluster.mailbox(0).stats().dismissed - before;
    let names =
        |at, subject| cluster.mailbox(at).status(|it| it.problems.incidents.contains_key(subject));
    assert!(names(0, "full") && (3..=18).contains(&calls), "{calls}");
    assert_eq!((1..16).filter(|at| names(*at, "dismissed")).count(), 3);
}

mod deep {
    use super::*;

    #[test]
    #[ignore = "simulates a very large cluster"]
    fn a_thousand_nodes_in_three_zones_all_write() {
        let mut cluster = start(plan(100, 10, 3, 1));
        check_idle(&mut cluster);
        check_once(&mut cluster, 1000, 50 * MS);
    }

    #[test]
    #[ignore = "simulates a very large cluster"]
    fn five_hundred_nodes_that_do_not_listen_stay_with_one_server() {
        let mut cluster = plan(501, 1, 1, 1);
        cluster.nodes[1..].iter_mut().for_each(|node| node.port = None);
        let mut cluster = start(cluster);
        let connections = cluster.crossing(0);
        cluster.follow();
        cluster.advance(60 * SECOND);
        assert_eq!((cluster.crossing(0), cluster.record.accusations.len()), (connections, 0));
        cluster.exit(7);
        cluster.advance(3 * SECOND);
        assert_eq!(cluster.problem(), None);
    }
}
