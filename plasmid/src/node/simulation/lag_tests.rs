//! Tests of `behind_seconds`, and of nodes that write or close while they load.

use std::time::Duration;

use plasmid_core::MemberState::Alive;

use crate::node::simulation::bottleneck::Bottleneck;
use crate::node::simulation::checks::{MS, SECOND, converged_cluster, with_seeds};
use crate::node::simulation::slow_link::{BRANCH, Life, Run, STEP};
use crate::node::simulation::tcp::Cluster;

/// The metric may be too low by this much.
const TOLERANCE: Duration = Duration::from_secs(3);

fn behind(cluster: &Cluster, at: usize) -> Duration {
    cluster.mailbox(at).stats().behind
}

#[test]
fn all_nodes_on_the_smaller_side_of_a_partition_are_behind() {
    for (machines, cut) in [(2, &[1][..]), (5, &[3, 4])] {
        let mut cluster = Cluster::switched_off(machines, 3, 1);
        let spare = 3 * machines - 1;
        cluster = cluster.settle_with(0..spare);
        cluster.network.cut_off(cut);
        cluster.advance(20 * SECOND);
        cluster.start(spare);
        cluster.advance(20 * SECOND);
        for at in 0..=spare {
            let time = behind(&cluster, at);
            if machines == 2 || cut.contains(&cluster.nodes[at].machine) {
                assert!((40 * SECOND - TOLERANCE..50 * SECOND).contains(&time), "{at}: {time:?}");
            } else {
                assert!(time < SECOND, "{at}: {time:?}");
            }
        }
        cluster.network.heal();
        cluster.advance(15 * SECOND);
        assert!((0..=spare).all(|at| behind(&cluster, at) < SECOND));
    }
}

#[test]
fn machines_that_fail_one_after_the_other_leave_nobody_behind() {
    let mut cluster = converged_cluster(6, 1);
    for at in 2..6 {
        cluster.power_off(at);
        cluster.advance(20 * SECOND);
        assert!((0..2).all(|at| behind(&cluster, at) < SECOND), "{at}");
    }
}

#[test]
fn large_socket_buffers_keep_no_old_values() {
    let mut run = Run::new(Life { centre: 1, rate: 20_000, load: 0.0, ..BRANCH }, 1);
    run.cluster.network.socket_buffer = 4 << 20;
    // The program rewrites one key with five times what the link carries.
    for step in 0..900 {
        run.cluster.write_flag(0, "hot", 10_000);
        run.cluster.set_flag(0, &format!("step {step}"));
        run.work(STEP);
        assert!(step < 60 || run.cluster.has_flag(1, &format!("step {}", step - 60)), "{step}");
    }
}

#[test]
fn the_changes_in_a_socket_count_when_their_link_slows_down() {
    let life = Life { centre: 1, has_zones: true, office: 2, rate: 1_000_000, load: 0.9, ..BRANCH };
    let mut run = Run::new(life, 1);
    run.cluster.network.socket_buffer = 4 << 20;
    run.work(5 * SECOND);
    run.cluster.network.bottlenecks[1] = Bottleneck::new(20_000, 200 * MS);
    run.work(40 * SECOND);
    assert!(run.behind(1) > 30 * SECOND && run.understated <= TOLERANCE, "{:?}", run.understated);
}

#[test]
fn a_backlog_keeps_its_age_when_a_gateway_is_killed() {
    with_seeds(4, |seed| {
        let is_upload = seed % 2 == 0;
        let life = Life { centre: 3, office: 3, has_zones: true, is_upload, load: 0.0, ..BRANCH };
        let mut run = Run::new(Life { rate: 100_000, ..life }, seed);
        let gateway = run.gateway(&run.readers);
        let writer = run.random_writer();
        run.write(writer, 800);
        run.work(15 * SECOND);
        run.cluster.exit(gateway);
        run.readers.retain(|at| *at != gateway);
        run.work(60 * SECOND);
        assert!(run.readers.iter().all(|at| run.cluster.has_flag(*at, "800")));
        assert!(run.understated <= TOLERANCE, "{:?}", run.understated);
    });
}

/// A seed has 6 MB. The nodes of the other machine need 24 seconds to load them.
fn before_a_download(workers: usize, seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(2, workers, seed).seeded_by(&[0]).settle_with([0]);
    cluster.network.delay = 10 * MS;
    cluster.network.machines[0].uplink = Some(Bottleneck::new(250_000, 100 * MS));
    cluster.network.machines[1].uplink = Some(Bottleneck::new(25_000, 100 * MS));
    (0..1_200).for_each(|key| cluster.write_flag(0, &key.to_string(), 5_000));
    cluster
}

#[test]
fn a_write_does_not_wait_for_the_download_of_its_machine() {
    with_seeds(6, |seed| {
        let workers = 1 + seed as usize % 3;
        let mut cluster = before_a_download(workers, seed);
        cluster.on_machine(1).for_each(|at| cluster.start(at));
        for (step, pause) in [0, 20, 30, 100, 500, 5_000].into_iter().enumerate() {
            cluster.advance(pause * MS);
            for at in cluster.on_machine(1) {
                cluster.set_flag(at, &format!("{at} {step}"));
                cluster.write(at);
            }
        }
        cluster.advance(SECOND);
        for at in cluster.on_machine(1) {
            assert!(!cluster.progress(at).is_settled);
            assert!((0..6).all(|step| cluster.has_flag(0, &format!("{at} {step}"))), "{at}");
            let version = |on: usize| {
                let view = cluster.host(on).expect("a node").view().expect("an open host");
                view.participant(&cluster.nodes[at].id).map(|it| it.max_version())
            };
            assert_eq!(version(0), version(at));
        }
        cluster.converge(30 * SECOND);
        let echo = cluster.network.machines[1].uplink.as_ref().expect("a slow link").carried;
        assert!(echo < 300_000, "{echo}");
    });
}

#[test]
fn a_write_does_not_wait_for_the_download_that_follows_a_partition() {
    let mut run = Run::new(Life { centre: 2, rate: 250_000, load: 0.0, ..BRANCH }, 1);
    run.cluster.network.cut_off(&[2]);
    run.write(0, 2_000);
    run.cluster.advance(30 * SECOND);
    run.cluster.set_flag(2, "before");
    run.cluster.network.heal();
    run.cluster.advance(8 * SECOND);
    run.cluster.set_flag(2, "during");
    run.cluster.advance(SECOND);
    assert!((0..2).all(|at| ["before", "during"].iter().all(|it| run.cluster.has_flag(at, it))));
    assert!((1..=2_000).any(|key| !run.cluster.has_flag(2, &key.to_string())));
}

#[test]
fn a_close_does_not_wait_for_the_download_of_its_machine() {
    for (workers, after_ms) in [(1, 0), (1, 500), (1, 5_000), (2, 0), (2, 5_000)] {
        let mut cluster = before_a_download(workers, 1);
        cluster.on_machine(1).for_each(|at| cluster.start(at));
        cluster.advance(after_ms * MS);
        let at = 2 * workers - 1;
        cluster.set_flag(at, "flag");
        let (time, warnings) = cluster.close_node(at);
        assert!(time < 4 * SECOND && warnings.is_empty(), "{after_ms} {time:?} {warnings:?}");
        assert!(cluster.has_flag(0, "flag"));
    }
}

#[test]
fn a_close_does_not_wait_for_an_import() {
    for (writes, has_zones) in [(false, true), (true, true), (true, false)] {
        let life = Life { centre: 2, has_zones, rate: 250_000, load: 0.0, ..BRANCH };
        let mut run = Run::new(life, 1);
        run.write(0, 2_400);
        run.cluster.advance(3 * SECOND);
        if writes {
            run.cluster.set_flag(2, "flag");
        }
        let (time, warnings) = run.cluster.close_node(2);
        assert!(time < 3 * SECOND && warnings.is_empty(), "{writes} {time:?} {warnings:?}");
        run.cluster.advance(10 * SECOND);
        assert_eq!(run.cluster.has_flag(1, "flag"), writes);
        assert_eq!(run.cluster.record.accusations, []);
    }
}

#[test]
fn a_close_does_not_wait_for_a_slow_peer_once_another_machine_has_its_data() {
    let life = Life { centre: 3, has_zones: true, rate: 250_000, load: 0.0, ..BRANCH };
    let mut run = Run::new(life, 1);
    run.write(0, 1_600);
    run.cluster.advance(3 * SECOND);
    run.cluster.set_flag(2, "flag");
    run.cluster.host(2).expect("a node").broadcast("reload", "").expect("an open host");
    let (time, warnings) = run.cluster.close_node(2);
    assert!(time < SECOND && warnings.is_empty(), "{time:?} {warnings:?}");
}

#[test]
fn a_seed_that_ends_during_a_download_is_not_said_to_refuse() {
    let mut cluster = before_a_download(1, 1);
    cluster.start(1);
    cluster.advance(3 * SECOND);
    cluster.exit(0);
    cluster.advance(5 * SECOND);
    let events = format!("{:?}", cluster.mailbox(1).wait_events(0, Duration::ZERO));
    assert!(events.contains("refus") && !events.contains("secret"), "{events}");
}

#[test]
fn the_writes_of_a_partition_have_their_age_while_they_arrive() {
    with_seeds(6, |seed| {
        let life = Life { centre: 3, is_upload: true, rate: 250_000, load: 0.0, ..BRANCH };
        let mut run = Run::new(Life { has_zones: seed % 2 == 0, ..life }, seed);
        run.cluster.network.cut_off(&[3]);
        run.write(3, 1_500);
        run.cluster.advance(30 * SECOND);
        run.cluster.network.heal();
        let is_back = |it: &Cluster| (0..3).all(|at| it.member_state(at, 3) == Some(Alive));
        assert!(run.cluster.run_until(120 * SECOND, is_back));
        run.cluster.advance(2 * SECOND);
        while let Some(at) = (0..3).find(|at| !has_all(&run, *at)) {
            assert!(run.behind(at) >= 25 * SECOND, "{at}: {:?}", run.behind(at));
            run.cluster.advance(SECOND);
        }
    });
}

fn has_all(run: &Run, at: usize) -> bool {
    (1..=run.written).all(|key| run.cluster.has_flag(at, &key.to_string()))
}
