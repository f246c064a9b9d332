//! Tests of what changes cost on a [slow link](super::slow_link), and of what an idle node costs.

use std::time::Duration;

use crate::node::engine::Purpose;
use crate::node::simulation::bottleneck::Bottleneck;
use crate::node::simulation::checks::{MS, SECOND, has_converged, with_seeds};
use crate::node::simulation::network::Cut;
use crate::node::simulation::slow_link::{BRANCH, Kind, Life, Run};
use crate::node::simulation::tcp::Cluster;
use crate::receipts::quorum::Quorum;
use crate::sys::COMPRESSION;
use crate::sys::fake_disk::FakeDisk;

/// The bytes that each connection across the link may carry in a second, besides the changes.
const CHATTER: u64 = 500;

/// Checks that the link carries each change about once, that the burst leaves it in time, and that
/// the readers know how far they are behind.
fn check_burst(life: Life, seed: u64) {
    let mut run = Run::new(life, seed);
    let start = run.cluster.now;
    let before = run.carried();
    let warm_up = 3 * SECOND + MS * run.cluster.rng.u32(..1_000);
    run.work(warm_up);
    let writer = run.random_writer();
    run.write(writer, life.values_in(life.burst) as usize);

    run.work(life.burst.mul_f64(1.3 / (1.0 - life.load)) + SECOND);
    let time = run.time_flags();
    run.life.load = 0.0;
    run.work(5 * SECOND);
    let has_converged = run.cluster.run_until(SECOND, has_converged);

    let needed = run.needed() as f64;
    let connections = run.cluster.between_zones().len() as u64;
    let chatter = CHATTER * connections * (run.cluster.now - start).as_secs();
    let copies = (run.carried() - before).saturating_sub(chatter) as f64 / needed;
    let failed = run.cluster.record.failed.len();
    let result = format!("{copies:.2} copies, flags take {time:?}, {failed} failed in {life:?}");
    println!("{result}");
    assert!(has_converged, "{:?}", run.cluster.problem());
    assert!(copies <= 1.3, "{result}");
    assert!(time <= SECOND + life.queue + 2 * life.delay, "{result}");
    assert!(failed == 0, "{result}");
    assert!(run.understated <= 3 * SECOND, "behind by {:?} more: {result}", run.understated);
}

#[test]
fn a_burst_crosses_a_half_full_link_once() {
    for kind in [Kind::Shared, Kind::Own, Kind::Broadcast] {
        for has_zones in [false, true] {
            check_burst(Life { kind, has_zones, ..BRANCH }, 1);
        }
    }
}

#[test]
fn a_value_that_exceeds_a_push_crosses_the_link_once() {
    for kind in [Kind::Shared, Kind::Own] {
        check_burst(Life { kind, value_len: 300_000, per_machine: 2, load: 0.0, ..BRANCH }, 1);
    }
}

#[test]
#[ignore = "a slow simulation"]
fn any_link_carries_each_change_once_and_as_fast_as_it_can() {
    with_seeds(10, |seed| check_burst(Life::random(seed), seed));
}

/// A random life in which many connections share a slow link. Each socket holds seconds of pushes.
fn crowded(seed: u64) -> Life {
    let life = Life::random(seed);
    let rate = 100_000 + life.rate / 5;
    let is_upload = !seed.is_multiple_of(3);
    Life { centre: life.centre.max(4), has_zones: false, is_upload, rate, load: 0.5, ..life }
}

#[test]
#[ignore = "a slow simulation"]
fn any_crowded_link_carries_each_change_once() {
    with_seeds(4, |seed| check_burst(crowded(seed), seed));
}

#[test]
fn no_repair_fetches_the_pushes_that_wait_in_a_socket() {
    check_burst(crowded(1_141), 1_141);
}

#[test]
fn a_packet_that_ends_with_a_push_does_not_end_a_backlog() {
    for seed in [2_033, 2_105] {
        let life = crowded(seed);
        let rate = 90_000 + life.rate / 10;
        check_burst(
            Life { rate, kind: Kind::Shared, value_len: 300, burst: 12 * SECOND, ..life },
            seed,
        );
    }
}

#[test]
fn a_link_that_is_full_of_the_newest_values_is_not_behind() {
    for backlog in [0, 200] {
        let mut run = Run::new(Life { centre: 1, rate: 250_000, ..BRANCH }, 1);
        run.write(0, backlog);
        // The program writes twice as much as the link carries.
        for step in 0..6_000 {
            run.cluster.write_flag(0, "hot", 1_000);
            run.cluster.perform_actions(0);
            run.cluster.advance(2 * MS);
            let can_be_behind = backlog > 0 && step < 5_000;
            // A value spends a second in the sockets.
            assert!(can_be_behind || run.behind(1) < 2 * SECOND, "{backlog}: {:?}", run.behind(1));
        }
        assert!(run.carried() > 2_800_000);
    }
}

#[test]
fn a_link_that_stays_too_slow_makes_its_nodes_say_how_far_they_are_behind() {
    let life = Life { office: 2, has_zones: true, rate: 100_000, load: 2.0, ..BRANCH };
    let mut run = Run::new(life, 1);
    run.work(70 * SECOND);
    for &at in &run.readers {
        assert!((34..=38).contains(&run.behind(at).as_secs()), "{:?}", run.behind(at));
    }
    assert!(run.writers.iter().all(|at| run.behind(*at) < 3 * SECOND));
    let problems = Vec::from_iter(run.readers.iter().flat_map(|at| run.problems(*at)));
    assert!(problems.len() == 1 && problems[0].contains("from 'node-0'"), "{problems:?}");

    run.life.load = 0.0;
    run.work(85 * SECOND);
    for &at in &run.readers {
        assert!(run.behind(at) < 3 * SECOND && run.problems(at).is_empty());
    }
}

#[test]
fn a_node_stays_behind_while_its_backlog_stalls() {
    let mut run = Run::new(Life { centre: 1, rate: 100_000, load: 0.0, ..BRANCH }, 1);
    run.write(0, 500);
    run.work(10 * SECOND);
    run.cluster.network.cuts.insert((0, 1), Cut::Drop);
    run.work(3 * SECOND);
    run.cluster.network.heal();
    run.work(SECOND);
    assert!(run.understated <= 3 * SECOND, "{:?}", run.understated);
}

#[test]
fn a_busy_node_is_not_behind() {
    let life = Life { centre: 1, rate: 1_000_000, delay: 50 * MS, value_len: 1, ..BRANCH };
    let mut run = Run::new(life, 1);
    for _ in 0..15 {
        run.work(SECOND);
        assert!(
            (0..2).all(|at| run.behind(at) < 3 * SECOND),
            "{:?}",
            [0, 1].map(|at| run.behind(at))
        );
    }
}

#[test]
fn a_wait_for_a_few_peers_leaves_a_backlog_alone() {
    with_seeds(8, |seed| {
        let mut run = Run::new(Life { delay: Duration::ZERO, ..BRANCH }, seed);
        let before = run.carried();
        run.write(0, 400);
        for at in 1..5 {
            run.cluster.advance(SECOND / 2);
            run.cluster.set_flag(at, "sale");
            let host = run.cluster.host(at).expect("a running node");
            let seen = host.begin_wait_stored_by(Quorum::default()).expect("an open host");
            assert!(run.cluster.wait(at, "sale", seen, SECOND).0.is_ok());
        }
        run.cluster.advance(20 * SECOND);
        assert!(run.carried() - before < 2_200_000, "{}", run.carried() - before);
    });
}

#[test]
fn the_sender_of_a_declined_round_is_not_behind() {
    with_seeds(2, |seed| {
        let life = Life { centre: 4, office: 3, has_zones: true, rate: 250_000, ..BRANCH };
        let mut run = Run::new(life, seed);
        let writer = run.random_writer();
        run.write(writer, 1_400);
        run.cluster.advance(2 * SECOND);
        let mut waits = Vec::new();
        for at in run.readers.clone() {
            run.cluster.write_flag(at, &at.to_string(), 8);
            let host = run.cluster.host(at).expect("a running node");
            waits.push(host.begin_wait_stored_by(Quorum::default().all_peers()));
            run.cluster.wake(at);
        }
        for _ in 0..30 {
            run.cluster.advance(SECOND);
            let behind = Vec::from_iter(run.writers.iter().map(|at| run.behind(*at)));
            assert!(behind.iter().all(|time| *time < 5 * SECOND), "{behind:?}");
        }
    });
}

/// The office sees the job's connections close before it can read the news of its departure.
#[test]
fn a_job_that_ends_after_its_burst_does_not_make_a_zone_fetch_it_again() {
    for job in 1..6 {
        let mut run = Run::new(Life { centre: 6, has_zones: true, load: 0.0, ..BRANCH }, 1);
        let before = run.carried();
        run.write(job, 800);
        run.cluster.advance(300 * MS);
        run.cluster.close_node(job);
        run.cluster.advance(30 * SECOND);
        assert!((1..=800).all(|key| run.cluster.has_flag(6, &key.to_string())), "{job}");
        assert!(
            run.carried() - before < 13 * run.needed() / 10,
            "{job}: {}",
            run.carried() - before
        );
    }
}

#[test]
fn a_node_that_was_paused_blames_no_link() {
    let mut run = Run::new(Life { centre: 1, ..BRANCH }, 1);
    run.write(0, 400);
    run.cluster.advance(SECOND);
    (0..2).for_each(|at| run.cluster.pause(at, 40 * SECOND));
    for _ in 0..100 {
        run.cluster.advance(SECOND / 2);
        assert_eq!(run.problems(1), [""; 0]);
    }
}

#[test]
fn lost_pushes_are_repaired_in_time() {
    // A light round repairs the first loss, and a full one the others.
    for (count, seconds) in [(1, 2), (50, 5), (1_000, 8)] {
        let mut run = Run::new(Life { centre: 1, value_len: 1_000, rate: 10_000_000, ..BRANCH }, 1);
        run.cluster.network.drops_pushes = true;
        run.write(0, count);
        run.cluster.converge(seconds * SECOND);
    }
}

#[test]
fn a_repair_waits_five_minutes_for_a_backlog_that_never_ends() {
    let mut run = Run::new(Life { centre: 1, rate: 20_000, load: 1.1, ..BRANCH }, 1);
    run.cluster.network.drops_pushes = true;
    run.cluster.set_flag(0, "lost");
    run.cluster.network.drops_pushes = false;
    run.write(0, 200);
    run.work(290 * SECOND);
    assert!(!run.cluster.has_flag(1, "lost"), "a round has fetched the backlog");
    run.work(150 * SECOND);
    assert!(run.cluster.has_flag(1, "lost"));
}

#[test]
fn a_slow_member_does_not_keep_others_from_repairing_a_broken_connection() {
    with_seeds(9, |seed| {
        let (centre, load) = [(3, 0.2), (3, 1.5), (4, 1.5)][seed as usize % 3];
        let life = Life { centre, is_upload: true, value_len: 100_000, load, ..BRANCH };
        let mut run = Run::new(life, seed);
        run.work(10 * SECOND);
        run.cluster.network.cuts.extend([((1, 2), Cut::Drop), ((2, 1), Cut::Drop)]);
        (0..30).for_each(|key| run.cluster.write_flag(1, &format!("lost {key}"), 10_000));
        run.cluster.perform_actions(1);
        run.work(15 * SECOND);
        assert!((0..30).all(|key| run.cluster.has_flag(2, &format!("lost {key}"))), "{load}");
        assert_eq!(run.cluster.record.accusations, []);
    });
}

#[test]
fn a_new_node_is_behind_during_its_download() {
    with_seeds(4, |seed| {
        let mut cluster = Cluster::switched_off(2, 1, seed).seeded_by(&[0]).settle_with([0]);
        cluster.network.machines[0].uplink = Some(Bottleneck::new(100_000, 100 * MS));
        (0..400).for_each(|key| cluster.write_flag(0, &key.to_string(), 5_000));
        cluster.start(1);
        cluster.advance(5 * SECOND);
        assert!(cluster.mailbox(1).stats().behind > 3 * SECOND);
    });
}

#[test]
fn a_node_is_behind_until_a_long_round_has_ended() {
    let mut run = Run::new(Life { centre: 1, rate: 250_000, ..BRANCH }, 1);
    run.cluster.network.cut_off(&[1]);
    run.write(0, 3_000);
    run.cluster.advance(15 * SECOND);
    run.cluster.network.heal();
    run.cluster.advance(45 * SECOND);
    assert!(!has_converged(&run.cluster));
    assert!(run.behind(1) > 35 * SECOND, "{:?}", run.behind(1));
    assert!(run.problems(1).iter().any(|it| it.contains("too slow")), "{:?}", run.problems(1));
}

#[test]
#[ignore = "a slow simulation"]
fn both_sites_are_behind_while_they_exchange_the_writes_of_a_partition() {
    with_seeds(4, |seed| {
        let life = Life { centre: 3, office: 2, has_zones: true, rate: 250_000, ..BRANCH };
        let mut run = Run::new(life, seed);
        run.cluster.network.cut_off(&[3, 4]);
        run.cluster.advance(9 * SECOND);
        run.write(1, 2_000);
        run.write(4, 2_000);
        run.cluster.network.heal();
        run.cluster.advance(20 * SECOND);
        let mut least = Duration::MAX;
        for _ in 0..15 {
            run.cluster.advance(SECOND);
            least = (0..5).map(|at| run.behind(at)).fold(least, Duration::min);
        }
        assert!(!has_converged(&run.cluster));
        assert!(least >= 10 * SECOND, "{least:?}");
    });
}

#[test]
fn the_parts_of_a_round_grow_on_a_far_link_with_and_without_compression() {
    for compression in [None, COMPRESSION] {
        let mut cluster = Cluster::switched_off(2, 1, 1);
        cluster.nodes.iter_mut().for_each(|node| node.config.compression = compression);
        cluster.network.delay = 100 * MS;
        let mut cluster = cluster.settle_with([0]);
        let host = cluster.host(0).expect("a running node");
        for key in 0..2_000 {
            host.shared().set(key.to_string(), vec![0; 5_000]).expect("space for the value");
        }
        cluster.start(1);
        // That is time for about fifteen parts. Of 256 KiB each, it would need forty.
        cluster.advance(4 * SECOND);
        assert!((0..2_000).all(|key| cluster.has_flag(1, &key.to_string())), "{compression:?}");
    }
}

#[test]
fn each_machine_gets_an_import_once() {
    for bandwidth in [100_000_000, 1_000_000] {
        let mut cluster = Cluster::switched_off(6, 2, 1).settle_in_order((0..12).step_by(2));
        cluster.network.bandwidth = bandwidth;
        cluster.start_visitor(1, "import", Purpose::Delivery);
        cluster.wait_ready(1, MS);
        (0..300).for_each(|key| cluster.write_flag(1, &key.to_string(), 10_000));
        cluster.perform_actions(1);
        let host = cluster.host(1).expect("a visitor");
        let seen = host.begin_wait_stored_by(Quorum::default().machines(1)).expect("a host");
        let (confirmed, _) = cluster.wait(1, "299", seen, 20 * SECOND);
        assert!(confirmed.is_ok_and(|peers| peers >= 3));
        cluster.advance(10 * SECOND);
        for at in (0..12).step_by(2) {
            let bytes = cluster.mailbox(at).stats().bytes_in;
            assert!((3_000_000..3_900_000).contains(&bytes), "{bytes} bytes at {bandwidth} B/s");
        }
    }
}

#[test]
fn an_idle_node_writes_nothing_to_its_disk() {
    let mut cluster = Cluster::switched_off(1, 3, 1);
    let disks = [FakeDisk::default(), FakeDisk::default()];
    cluster.nodes[0].disk = Some(disks[0].clone());
    cluster.nodes[1..].iter_mut().for_each(|node| node.dir = Some(disks[1].clone()));
    let mut cluster = cluster.settle_with(0..3);
    for at in 0..3 {
        cluster.write(at);
        cluster.set_flag(at, &at.to_string());
    }
    cluster.advance(20 * SECOND);
    let contents = |disk: &FakeDisk| Vec::from_iter(disk.backup().into_iter().map(|it| it.bytes));
    let before = disks.each_ref().map(contents);
    cluster.advance(120 * SECOND);
    assert!(disks.each_ref().map(contents) == before);
}

#[test]
fn a_long_round_shares_its_link_with_steady_writes() {
    for (has_zones, value_len) in [(true, 5_000), (false, 5_000), (true, 300)] {
        let life = Life { centre: 2, has_zones, value_len, rate: 250_000, ..BRANCH };
        let mut run = Run::new(life, 1);
        run.cluster.network.cut_off(&[2]);
        let missed = life.values_in(20 * SECOND) as usize;
        run.write(0, missed);
        run.cluster.advance(15 * SECOND);
        run.cluster.network.heal();
        let start = run.cluster.now;
        while !(1..=missed).all(|key| run.cluster.has_flag(2, &key.to_string())) {
            run.work(SECOND);
            // Half of the link needs 40 seconds. Many small keys also need long digests.
            let limit = if value_len < 1_000 { 90 } else { 55 };
            assert!(run.cluster.now < start + limit * SECOND, "{life:?}");
        }
    }
}
