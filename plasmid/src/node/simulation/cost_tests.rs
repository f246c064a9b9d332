//! Tests of what changes cost on a slow link, and of what an idle node costs. An *office* is a
//! group of machines behind that link. The other machines are in the *centre*.

use std::time::Duration;

use fastrand::Rng;

use crate::node::engine::Purpose;
use crate::node::simulation::bottleneck::Bottleneck;
use crate::node::simulation::checks::{MS, SECOND, has_converged, with_seeds};
use crate::node::simulation::network::Cut;
use crate::node::simulation::tcp::Cluster;
use crate::receipts::quorum::Quorum;
use crate::sys::fake_disk::FakeDisk;

/// The programs write at this interval.
const STEP: Duration = Duration::from_millis(100);

/// The most bytes that the wire format adds to a value, with its key.
const FRAMING: usize = 60;

/// The bytes that each connection across the link may carry in a second, besides the changes.
const CHATTER: u64 = 500;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Shared,
    Own,
    Broadcast,
}

/// Programs write steadily, and one of them adds a burst.
#[derive(Clone, Copy, Debug)]
struct Life {
    centre: usize,
    office: usize,
    per_machine: usize,
    has_zones: bool,
    /// Whether the office writes. Otherwise the centre does.
    is_upload: bool,
    /// The bytes that the link carries in a second.
    rate: u32,
    queue: Duration,
    delay: Duration,
    kind: Kind,
    value_len: usize,
    /// The share of the link that the steady writes take.
    load: f64,
    /// The time that an idle link would need for the burst.
    burst: Duration,
}

/// Five machines use half of a link of 4 Mbit/s, and a job adds 2 MB.
const BRANCH: Life = Life {
    centre: 5,
    office: 1,
    per_machine: 1,
    has_zones: false,
    is_upload: false,
    rate: 500_000,
    queue: Duration::from_millis(200),
    delay: Duration::from_millis(1),
    kind: Kind::Shared,
    value_len: 5_000,
    load: 0.5,
    burst: Duration::from_secs(4),
};

impl Life {
    fn random(seed: u64) -> Life {
        let mut rng = Rng::with_seed(seed);
        Life {
            centre: rng.usize(1..=8),
            office: rng.usize(1..=3),
            per_machine: rng.usize(1..=2),
            has_zones: rng.bool(),
            is_upload: rng.u8(..4) == 0,
            rate: rng.u32(100_000..=1_000_000),
            queue: MS * rng.u32(10..=500),
            delay: MS * rng.u32(1..=50),
            kind: [Kind::Shared, Kind::Shared, Kind::Own, Kind::Broadcast][rng.usize(..4)],
            value_len: [300, 2_000, 10_000][rng.usize(..3)],
            load: [0.0, 0.2, 0.5][rng.usize(..3)],
            burst: SECOND * rng.u32(2..=12),
        }
    }

    /// The number of machines or zones to which the link must carry each change.
    const fn copies(&self) -> usize {
        match (self.has_zones, self.is_upload) {
            (true, _) => 1,
            (false, true) => self.centre,
            (false, false) => self.office,
        }
    }

    /// The number of values that fill the link for `time`.
    fn values_in(&self, time: Duration) -> f64 {
        let bytes = f64::from(self.rate) * time.as_secs_f64();
        bytes / ((self.value_len + FRAMING) * self.copies()) as f64
    }
}

/// A cluster that lives a [`Life`].
struct Run {
    life: Life,
    cluster: Cluster,
    writers: Vec<usize>,
    readers: Vec<usize>,
    /// The number of values that the programs have written.
    written: usize,
    /// The steady writes that are due, with a fraction.
    due: f64,
}

impl Run {
    fn new(life: Life, seed: u64) -> Run {
        let mut cluster = Cluster::switched_off(life.centre + life.office, life.per_machine, seed);
        cluster.network.records = Some(vec![0]);
        cluster.network.zone_delay = life.delay;
        cluster.network.bottlenecks = vec![Bottleneck::new(life.rate, life.queue); 2];
        for node in &mut cluster.nodes {
            let zone = usize::from(node.machine >= life.centre);
            cluster.network.machines[node.machine].zone = zone;
            node.place.zone = life.has_zones.then(|| format!("zone-{zone}"));
        }
        let mut order = Vec::from_iter(0..cluster.nodes.len());
        cluster.rng.shuffle(&mut order[1..]);
        let mut cluster = cluster.settle_in_order(order);
        cluster.follow();
        let is_writer = |at: &usize| (cluster.nodes[*at].machine >= life.centre) == life.is_upload;
        let (writers, readers) = (0..cluster.nodes.len()).partition(is_writer);
        Run { life, cluster, writers, readers, written: 0, due: 0.0 }
    }

    fn write(&mut self, at: usize, count: usize) {
        for _ in 0..count {
            self.written += 1;
            let key = (self.written % 60_000).to_string();
            let value = vec![0; self.life.value_len];
            let host = self.cluster.host(at).expect("a running node");
            match self.life.kind {
                Kind::Shared => host.shared().set(key, value).map(drop),
                Kind::Own => host.set(key, value).map(drop),
                Kind::Broadcast => host.broadcast("news", value).map(drop),
            }
            .expect("space for the value");
        }
        self.cluster.perform_actions(at);
    }

    fn random_writer(&mut self) -> usize {
        self.writers[self.cluster.rng.usize(..self.writers.len())]
    }

    /// Lets the programs write steadily for `time`.
    fn work(&mut self, time: Duration) {
        for _ in 0..time.div_duration_f64(STEP).ceil() as u32 {
            self.due += self.life.load * self.life.values_in(STEP);
            let count = self.due as usize;
            self.due -= count as f64;
            let at = self.random_writer();
            self.write(at, count);
            self.cluster.advance(STEP);
        }
    }

    /// Lets each writer set an own and a shared flag. Returns the time until all readers have them.
    fn time_flags(&mut self) -> Duration {
        let start = self.cluster.now;
        let flag = |at| format!("flag {at} {start:?}");
        for &at in &self.writers {
            self.cluster.host(at).expect("a node").set(flag(at), "on").expect("an open host");
            self.cluster.set_flag(at, &flag(at));
        }
        let has_flags = |cluster: &Cluster, reader: usize, at: usize| {
            let host = cluster.host(reader).expect("a running node");
            let own = host.get_from(&cluster.nodes[at].id, flag(at)).expect("an open host");
            own.is_some() && cluster.has_flag(reader, &flag(at))
        };
        for reader in self.readers.clone() {
            for at in self.writers.clone() {
                while !has_flags(&self.cluster, reader, at) {
                    assert!(self.cluster.now < start + 100 * SECOND, "{:?}", self.life);
                    self.work(STEP);
                }
            }
        }
        self.cluster.now - start
    }

    /// The bytes that the link has carried from the writers to the readers.
    fn carried(&self) -> u64 {
        self.cluster.network.bottlenecks[usize::from(!self.life.is_upload)].carried
    }

    /// The bytes that the link must carry for the values so far.
    fn needed(&self) -> u64 {
        (self.written * (self.life.value_len + FRAMING) * self.life.copies()) as u64
    }

    fn behind(&self, at: usize) -> Duration {
        self.cluster.mailbox(at).stats().behind
    }

    fn problems(&self, at: usize) -> Vec<String> {
        self.cluster.mailbox(at).status(|status| status.problems.list())
    }
}

/// Checks that the link carries each change about once, and that the burst leaves it in time.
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
fn any_link_carries_each_change_once_and_as_fast_as_it_can() {
    with_seeds(10, |seed| check_burst(Life::random(seed), seed));
}

#[test]
fn a_link_that_stays_too_slow_makes_its_nodes_say_how_far_they_are_behind() {
    let life = Life { office: 2, has_zones: true, rate: 100_000, load: 2.0, ..BRANCH };
    let mut run = Run::new(life, 1);
    run.work(40 * SECOND);
    for &at in &run.readers {
        assert!((20..=40).contains(&run.behind(at).as_secs()), "{:?}", run.behind(at));
    }
    assert!(run.writers.iter().all(|at| run.behind(*at) < 3 * SECOND));
    let problems = Vec::from_iter(run.readers.iter().flat_map(|at| run.problems(*at)));
    assert!(problems.len() == 1 && problems[0].contains("from 'node-0'"), "{problems:?}");

    run.life.load = 0.0;
    run.work(55 * SECOND);
    for &at in &run.readers {
        assert!(run.behind(at) < 3 * SECOND && run.problems(at).is_empty());
    }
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

/// An office with a zone of its own writes behind an uplink of 800 kbit/s.
const UPLINK: Life = Life { has_zones: true, is_upload: true, rate: 100_000, ..BRANCH };

/// What a further connection may carry besides its digests: a push, and the first parts of a round.
const FIRST_MESSAGES: u64 = 600_000;

/// The bytes for each key in the digests of a round that finds thousands of differences.
const DIGESTS: u64 = 32;

#[test]
fn nodes_that_close_beside_their_backlog_deliver_it_at_a_bounded_cost() {
    with_seeds(8, close_beside_a_backlog);
}

#[test]
fn a_close_beside_a_backlog_adds_about_half_a_copy_on_average() {
    let copies = (1..=12).map(close_beside_a_backlog).sum::<f64>() / 12.0;
    assert!(copies <= 1.5, "{copies}");
}

#[test]
fn a_closing_node_does_not_give_up_its_upload_because_a_download_begins() {
    // Six nodes close together. Each starts to receive a large state during its upload.
    close_beside_a_backlog(1_802_705_890);
}

#[test]
fn paused_connections_do_not_time_out_on_a_crowded_link() {
    // Sixty connections list 23,000 keys. Each timeout would start that again.
    assert!(close_beside_a_backlog(5_059) < 8.0);
}

/// Returns the number of copies that the link has carried.
fn close_beside_a_backlog(seed: u64) -> f64 {
    let life = Life { is_upload: true, kind: Kind::Shared, ..Life::random(seed) };
    let mut run = Run::new(life, seed);
    let before = run.carried();
    let writer = run.random_writer();
    run.write(writer, life.values_in(life.burst) as usize);
    run.cluster.advance_randomly(0..1_000, MS);

    let closing = if run.cluster.rng.bool() { vec![writer] } else { run.writers.clone() };
    // Two rounds can go on side by side, and each pair of nodes can begin another one.
    let needed = run.needed();
    let pairs = (closing.len() * run.readers.len()) as u64;
    let max_bytes = 5 * needed / 2 + pairs * (FIRST_MESSAGES + DIGESTS * run.written as u64);
    let max_time = 15 * SECOND + SECOND * max_bytes as u32 / life.rate;
    let start = run.cluster.now;
    closing.iter().for_each(|at| run.cluster.stop(*at));
    let are_gone = |cluster: &Cluster| closing.iter().all(|at| cluster.host(*at).is_none());
    assert!(run.cluster.run_until(max_time.min(299 * SECOND), are_gone), "{life:?}");
    let warnings = run.cluster.wait_closed(&closing);
    for key in 1..=run.written {
        let has_key = |cluster: &Cluster| cluster.has_flag(0, &key.to_string());
        let time = (start + max_time).saturating_sub(run.cluster.now);
        assert!(run.cluster.run_until(time, has_key), "{key} {warnings:?} {life:?}");
    }
    let carried = run.carried() - before;
    assert!(carried <= max_bytes, "{carried} bytes for {needed} in {life:?}");
    carried as f64 / needed as f64
}

#[test]
fn a_writer_that_closes_or_waits_sends_its_backlog_over_its_uplink_once() {
    for kind in [Kind::Shared, Kind::Broadcast] {
        for closes in [true, false] {
            let mut run = Run::new(Life { kind, rate: 500_000, ..UPLINK }, 1);
            let before = run.carried();
            run.write(5, 2_000);
            if closes {
                assert_eq!(run.cluster.close_node(5).1, [""; 0], "{kind:?}");
            } else {
                run.cluster.set_flag(5, "done");
                let host = run.cluster.host(5).expect("a running node");
                let seen = host.begin_wait_stored_by(Quorum::default()).expect("an open host");
                assert!(run.cluster.wait(5, "done", seen, 27 * SECOND).0.is_ok(), "{kind:?}");
            }
            run.cluster.advance(10 * SECOND);
            let copies = (run.carried() - before) as f64 / run.needed() as f64;
            assert!((1.0..=1.3).contains(&copies), "{copies} {kind:?} {closes}");
        }
    }
}

#[test]
fn a_node_that_departs_keeps_pushing_its_backlog_to_its_relay() {
    for centre in 3..=7 {
        let mut run = Run::new(Life { centre, rate: 500_000, ..UPLINK }, 1);
        let echo = |run: &Run| run.cluster.network.bottlenecks[1].carried;
        let before = echo(&run);
        run.write(centre, 800);
        run.cluster.advance(600 * MS);
        assert_eq!(run.cluster.close_node(centre).1, [""; 0], "{centre}");
        // A new relay would send the node its own backlog, as that arrives from the old one.
        assert!(echo(&run) - before < run.needed() / 10, "{centre} {}", echo(&run) - before);
    }
}

#[test]
fn a_close_goes_around_a_slow_relay_at_the_speed_of_the_other_peers() {
    let mut cluster = Cluster::switched_off(4, 1, 1);
    cluster.nodes[3].port = None;
    cluster.nodes[3].place.zone = Some("office".into());
    let mut cluster = cluster.settle_in_order(0..4);
    // The relay gets 50 KB a second, and each other peer twenty times as much.
    cluster.network.bandwidth = 1_000_000;
    cluster.network.bottlenecks = vec![Bottleneck::new(50_000, 200 * MS); 2];
    cluster.network.machines[0].zone = 1;
    (0..600).for_each(|key| cluster.write_flag(3, &key.to_string(), 5_000));
    cluster.perform_actions(3);
    cluster.advance(6 * SECOND);
    let (time, warnings) = cluster.close_node(3);
    assert!(time < 5 * SECOND && warnings.is_empty(), "{time:?} {warnings:?}");
    assert!(cluster.has_flag(1, "599") || cluster.has_flag(2, "599"));
}

#[test]
fn jobs_with_their_own_uplinks_do_not_wait_for_each_other() {
    let jobs = [1, 2, 3, 4];
    let mut cluster = Cluster::switched_off(5, 1, 1).seeded_by(&[0]).settle_in_order([0]);
    cluster.network.bottlenecks = vec![Bottleneck::new(250_000, 100 * MS); 5];
    cluster.network.bottlenecks[0] = Bottleneck::new(10_000_000, MS);
    for job in jobs {
        cluster.network.machines[job].zone = job;
        cluster.nodes[job].port = None;
        cluster.start(job);
        (0..200).for_each(|key| cluster.write_flag(job, &format!("{job}/{key}"), 5_000));
        cluster.stop(job);
    }
    // Each uplink needs four seconds.
    cluster.advance(6 * SECOND);
    for job in jobs {
        assert!((0..200).all(|key| cluster.has_flag(0, &format!("{job}/{key}"))), "{job}");
    }
    assert_eq!(cluster.wait_closed(&jobs), [""; 0]);
}

#[test]
fn the_direct_peers_of_a_closing_node_get_the_rest_of_their_pushes() {
    let mut run = Run::new(Life { has_zones: false, rate: 1_000_000, ..UPLINK }, 1);
    run.write(5, 400);
    run.cluster.advance(3 * SECOND);
    assert_eq!(run.cluster.close_node(5).1, [""; 0]);
    run.cluster.advance(SECOND);
    assert!((0..5).all(|at| run.cluster.has_flag(at, "400")));
    assert_eq!(run.cluster.record.failed.len(), 0);
}

#[test]
fn a_closing_writer_waits_until_its_slow_uplink_has_carried_its_last_byte() {
    for centre in 1..=5 {
        let mut run = Run::new(Life { centre, rate: 40_000, ..UPLINK }, 1);
        run.write(centre, 80);
        let (time, warnings) = run.cluster.close_node(centre);
        assert!(time > 10 * SECOND && warnings.is_empty(), "{centre} {time:?} {warnings:?}");
        assert!((0..centre).any(|at| run.cluster.has_flag(at, "80")), "{centre}");
    }
}

#[test]
fn a_close_outlasts_a_stall_or_a_reset_during_its_upload() {
    for is_reset in [false, true] {
        for after_ms in [1_999, 3_000, 11_999, 13_000] {
            let mut run = Run::new(Life { centre: 1, rate: 50_000, ..UPLINK }, 1);
            run.write(1, 250);
            run.cluster.stop(1);
            run.cluster.advance(after_ms * MS);
            if is_reset {
                run.cluster.reset_connections(1);
            } else {
                run.cluster.pause(0, 4 * SECOND);
            }
            assert_eq!(run.cluster.wait_closed(&[1]), [""; 0], "{is_reset} {after_ms}");
            assert!(run.cluster.has_flag(0, "250"), "{is_reset} {after_ms}");
        }
    }
}

#[test]
fn a_script_that_closes_before_its_first_round_delivers_its_backlog() {
    for count in [10, 40, 100] {
        let mut run = Run::new(Life { centre: 1, rate: 10_000, ..UPLINK }, 1);
        run.cluster.close_node(1);
        run.cluster.advance(5 * SECOND);
        run.cluster.start(1);
        run.write(1, count);
        assert_eq!(run.cluster.close_node(1).1, [""; 0], "{count}");
        assert!((1..=count).all(|key| run.cluster.has_flag(0, &key.to_string())), "{count}");
    }
}

#[test]
fn a_close_waits_for_the_round_that_follows_a_partition() {
    for kind in [Kind::Shared, Kind::Broadcast] {
        let mut run = Run::new(Life { centre: 2, kind, ..UPLINK }, 1);
        run.cluster.network.cut_off(&[2]);
        run.cluster.advance(30 * SECOND);
        run.write(2, 200);
        run.cluster.network.heal();
        let before = run.carried();
        while run.carried() < before + 100_000 {
            run.cluster.advance(STEP);
        }
        // The node still shows its peers as failed.
        assert_eq!(run.cluster.close_node(2).1, [""; 0], "{kind:?}");
        assert!(run.carried() - before > run.needed() * 9 / 10, "{kind:?}");
    }
}

#[test]
fn a_close_waits_for_a_receipt_that_is_behind_a_backlog() {
    for centre in 1..=3 {
        let mut run = Run::new(Life { centre, rate: 50_000, ..BRANCH }, 1);
        run.write(0, 1_000);
        run.cluster.advance(5 * SECOND);
        run.cluster.set_flag(centre, "flag");
        run.cluster.stop(centre);
        let has_ended = run.cluster.run_until(299 * SECOND, |it| it.host(centre).is_none());
        assert!(has_ended, "{centre}");
        assert_eq!(run.cluster.wait_closed(&[centre]), [""; 0], "{centre}");
        assert!(run.cluster.has_flag(0, "flag"), "{centre}");
    }
}

#[test]
fn a_close_ends_after_ten_seconds_if_another_node_stays_and_has_the_backlog() {
    let mut run = Run::new(Life { centre: 1, per_machine: 2, ..UPLINK }, 1);
    let writer = run.random_writer();
    run.write(writer, 600);
    let (time, warnings) = run.cluster.close_node(writer);
    assert_eq!((time.as_secs(), warnings.len()), (10, 0));
}

#[test]
fn a_close_that_outlasts_ten_seconds_says_why_and_ends_after_five_minutes() {
    let mut run = Run::new(Life { centre: 1, rate: 20_000, ..UPLINK }, 1);
    run.write(1, 1_500);
    let start = run.cluster.now;
    run.cluster.stop(1);
    run.cluster.advance(11 * SECOND);
    let events = format!("{:?}", run.cluster.mailbox(1).wait_events(0, Duration::ZERO));
    assert!(events.contains("the close goes on"), "{events}");
    run.cluster.advance(280 * SECOND);
    let (time, warnings) = run.cluster.ending(1, start);
    assert_eq!((time.as_secs(), warnings.len()), (300, 1));
}

#[test]
fn a_closing_writer_gets_its_backlog_past_a_frozen_or_slow_relay() {
    for is_frozen in [true, false] {
        let mut cluster = Cluster::switched_off(4, 1, 1);
        cluster.nodes[3].port = None;
        cluster.nodes[3].place.zone = Some("office".into());
        let mut cluster = cluster.settle_in_order(0..4);
        if is_frozen {
            cluster.pause(0, 60 * SECOND);
        } else {
            cluster.network.bottlenecks = vec![Bottleneck::new(50_000, 200 * MS); 2];
            cluster.network.machines[0].zone = 1;
        }
        (0..300).for_each(|key| cluster.write_flag(3, &key.to_string(), 5_000));
        cluster.perform_actions(3);
        cluster.stop(3);
        cluster.advance(SECOND);
        assert!(cluster.has_flag(1, "299") || cluster.has_flag(2, "299"), "{is_frozen}");
        assert_eq!(cluster.wait_closed(&[3]), [""; 0]);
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
    // Each weight of a round has its size of loss.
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
    for (centre, load) in [(3, 0.2), (3, 1.5), (4, 1.5)] {
        let life = Life { centre, is_upload: true, value_len: 100_000, load, ..BRANCH };
        let mut run = Run::new(life, 1);
        run.work(10 * SECOND);
        run.cluster.network.cuts.extend([((1, 2), Cut::Drop), ((2, 1), Cut::Drop)]);
        (0..30).for_each(|key| run.cluster.write_flag(1, &format!("lost {key}"), 10_000));
        run.cluster.perform_actions(1);
        run.work(15 * SECOND);
        assert!((0..30).all(|key| run.cluster.has_flag(2, &format!("lost {key}"))), "{load}");
        assert_eq!(run.cluster.record.accusations, []);
    }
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
            let bytes = cluster.mailbox(at).stats().network.bytes_in;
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
