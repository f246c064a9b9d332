//! Tests of the states of members when a fault ends, returns, or follows another one.

use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::simulation::checks::{MS, SECOND, converged_cluster, with_seeds};
use crate::node::simulation::network::Cut;
use crate::node::simulation::tcp::Cluster;

/// Starts `count` nodes with the given `failure_timeout`. Only the first `servers` listen.
fn star(count: usize, servers: usize, seconds: u32, seed: u64) -> Cluster {
    let mut cluster = Cluster::new(count, 1, seed);
    cluster.nodes[servers..].iter_mut().for_each(|node| node.port = None);
    cluster.nodes.iter_mut().for_each(|node| node.failure_timeout = Some(seconds * SECOND));
    let mut cluster = cluster.settle();
    cluster.follow();
    cluster
}

fn cut(cluster: &mut Cluster, a: usize, b: usize) {
    cluster.network.cuts.extend([((a, b), Cut::Drop), ((b, a), Cut::Drop)]);
}

#[test]
fn a_member_that_loses_too_many_packets_fails_once_and_returns_when_that_ends() {
    with_seeds(1, |seed| {
        let mut cluster = star(4, 1, 2, seed);
        cluster.network.machines[3].loss = 45;
        cluster.advance(270 * SECOND);
        cluster.set_flag(3, "flag");
        cluster.advance(30 * SECOND);
        for at in 0..3 {
            let reports = cluster.record.accusations.iter().filter(|(_, by, _)| *by == at);
            assert_eq!((reports.count(), cluster.has_flag(at, "flag")), (1, true), "node {at}");
        }
        cluster.network.heal();
        cluster.converge(15 * SECOND);
    });
}

#[test]
fn a_member_returns_over_a_path_that_is_good_enough_for_its_timeout() {
    for (loss, lag) in [(10, Duration::ZERO), (0, SECOND / 10)] {
        let mut cluster = star(3, 1, 10, 1);
        cluster.network.machines[2].loss = loss;
        cluster.network.machines[2].lag = lag;
        cluster.pause(2, 20 * SECOND);
        cluster.advance(20 * SECOND);
        assert_eq!(cluster.member_state(1, 2), Some(MemberState::Failed));
        cluster.converge(15 * SECOND);
    }
}

#[test]
fn a_process_that_restarts_from_its_file_is_alive_at_once() {
    let mut cluster = converged_cluster(4, 1);
    for wait in [1, 30] {
        cluster.exit(3);
        cluster.advance(wait * SECOND);
        cluster.start(3);
        cluster.advance(SECOND / 5);
        assert!((0..3).all(|at| cluster.member_state(at, 3) == Some(MemberState::Alive)), "{wait}");
    }
}

#[test]
fn nobody_reports_a_member_after_it_has_resumed() {
    with_seeds(8, |seed| {
        let mut cluster = star(6, 1, 10, seed);
        cluster.network.delay = SECOND / 50;
        let pause = Duration::from_millis(cluster.rng.u64(10_000..12_500));
        let end = cluster.now + pause;
        cluster.pause(4, pause);
        cluster.advance(20 * SECOND);
        let late = cluster.record.accusations.iter().find(|(time, ..)| *time > end + SECOND / 3);
        assert_eq!(late, None, "resumed at {end:?}");
    });
}

#[test]
fn the_late_bytes_of_a_killed_process_do_not_keep_it_alive() {
    with_seeds(50, kill_after_a_partition);
}

#[test]
fn a_kill_shows_in_time_although_a_probe_has_just_found_a_connection() {
    // The old connection closes just before the new ones do.
    kill_after_a_partition(1_073_513_741);
}

fn kill_after_a_partition(seed: u64) {
    let mut cluster = star(2, 2, 10, seed);
    cluster.network.delay = SECOND / 50;
    cut(&mut cluster, 0, 1);
    cluster.advance_randomly(1_000..6_000, MS);
    cluster.network.heal();
    let rounds = cluster.rounds();
    assert!(cluster.run_until(5 * SECOND, |it| it.rounds() > rounds + 1));
    cluster.exit(1);
    cluster.advance(SECOND);
    assert_eq!(cluster.ghost(&[1]), None);
}

#[test]
fn a_member_that_is_killed_with_its_only_peer_is_noticed() {
    let mut cluster = star(3, 2, 10, 1);
    cut(&mut cluster, 0, 2);
    cluster.advance(30 * SECOND);
    [1, 2].into_iter().for_each(|at| cluster.exit(at));
    cluster.advance(3 * SECOND);
    assert_eq!(cluster.ghost(&[1, 2]), None);
}

#[test]
fn a_client_that_loses_its_server_calls_one_that_it_could_not_reach_before() {
    with_seeds(3, |seed| {
        let mut cluster = Cluster::new(3, 1, seed);
        cluster.nodes[2].port = None;
        cluster.nodes[2].failure_timeout = Some(2 * SECOND);
        let mut cluster = cluster.settle();
        cluster.follow();
        cut(&mut cluster, 0, 2);
        cluster.advance_randomly(20_000..30_000, MS);
        cluster.network.heal();
        cluster.advance(2 * SECOND);
        cut(&mut cluster, 1, 2);
        cluster.advance(20 * SECOND);
        assert_eq!(cluster.record.accusations, []);
    });
}

#[test]
fn a_frozen_watcher_does_not_hide_a_kill() {
    with_seeds(8, kill_beside_a_frozen_watcher);
}

#[test]
fn a_watcher_reports_a_killed_member_that_it_is_about_to_let_go() {
    kill_beside_a_frozen_watcher(158_180_100);
}

fn kill_beside_a_frozen_watcher(seed: u64) {
    let mut cluster = star(10, 3, 10, seed);
    cluster.pause(1, 20 * SECOND);
    cluster.exit(3);
    cluster.advance(3 * SECOND);
    assert_eq!([0, 2].map(|at| cluster.member_state(at, 3)), [Some(MemberState::Failed); 2]);
}

#[test]
fn a_watcher_vouches_for_a_member_that_cannot_answer_a_report() {
    for has_failed in [false, true] {
        let mut cluster = converged_cluster(3, 1);
        cluster.follow();
        cluster.nodes[1].set_disk_full(true);
        cut(&mut cluster, 1, 2);
        cluster.pause(1, u32::from(has_failed) * 14 * SECOND);
        cluster.advance(90 * SECOND);
        assert_eq!(cluster.member_state(2, 1), Some(MemberState::Alive));
        assert_eq!(cluster.record.failed.contains(&b"node-1"[..]), has_failed);
    }
}

#[test]
fn a_node_that_starts_as_a_partition_heals_does_not_add_up_the_verdicts_of_both_sides() {
    with_seeds(3, |seed| {
        let mut cluster = Cluster::switched_off(7, 1, seed).settle_with(0..6);
        cluster.network.cut_off(&[1, 3, 5]);
        cluster.advance(30 * SECOND);
        cluster.follow();
        cluster.network.heal();
        cluster.start(6);
        cluster.read_changes(6);
        cluster.advance(15 * SECOND);
        let has_failed = |at: usize| cluster.record.failed.contains(&cluster.nodes[at].id);
        assert_ne!([[0, 2, 4], [1, 3, 5]].map(|side| side.into_iter().any(has_failed)), [true; 2]);
        assert_eq!(cluster.problem(), None);
    });
}

#[test]
fn a_connection_that_a_partition_has_broken_hides_no_kill() {
    with_seeds(25, |seed| {
        let mut cluster = star(3, 3, 10, seed);
        cluster.network.cuts.extend([0, 1].map(|to| ((2, to), Cut::Drop)));
        cluster.advance_randomly(13_000..25_000, MS);
        cluster.network.heal();
        cluster.converge(15 * SECOND);
        cluster.exit(2);
        cluster.advance(SECOND);
        assert_eq!(cluster.ghost(&[2]), None);
    });
}

#[test]
fn a_node_that_resumes_replaces_the_connections_that_a_firewall_has_forgotten() {
    let mut cluster = star(3, 1, 30, 1);
    cluster.pause(2, 40 * SECOND);
    cluster.forget_connections(2);
    cluster.advance(42 * SECOND);
    assert_eq!(cluster.problem(), None);
}

#[test]
fn a_node_that_resumes_takes_over_the_time_that_a_member_has_left() {
    for pause in [25 * SECOND, 40 * SECOND] {
        let mut cluster = star(3, 1, 30, 1);
        cluster.pause(2, pause);
        cluster.advance(pause - 20 * SECOND);
        cluster.power_off(1);
        cluster.advance(35 * SECOND);
        assert_eq!(cluster.ghost(&[1]), None);
    }
}
