//! Promises with bounds on time and cost, among members whose links differ.

use std::collections::BTreeMap;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::GossiperConfig;
use plasmid_tests::datagrams::{CHANNEL, Member, name};
use plasmid_tests::search;

use super::{Cluster, cluster, fill, has_shared, join, seeds, set, share};

/// The link of one member, and what its program knows of it.
#[derive(Clone, Copy, Debug, Default)]
struct Line {
    /// The bytes per second in each direction.
    speed: Option<u64>,
    queue_ms: u64,
    /// The delay beyond that of the network.
    delay_ms: u64,
    loss: f64,
    /// Whether the program sets `bytes_per_second`.
    is_declared: bool,
}

impl Line {
    fn random(rng: &mut Rng) -> Line {
        let speed = [None, Some(2_000), Some(10_000), Some(100_000)][rng.usize(..4)];
        // A queue has room for at least four datagrams.
        let min_queue_ms = speed.map_or(0, |speed| 4_800_000 / speed);
        Line {
            speed,
            queue_ms: if rng.bool() { min_queue_ms } else { 5_000 },
            delay_ms: rng.u64(..2) * rng.u64(..150),
            loss: if rng.bool() { 0.0 } else { rng.f64() * 0.3 },
            is_declared: rng.bool(),
        }
    }

    fn connect(self, net: &mut Cluster, at: usize) {
        let link = net.link(at);
        link.upload = self.speed;
        link.download = self.speed;
        link.queue_ms = Some(self.queue_ms);
        link.delay_ms = self.delay_ms;
        let others = std::mem::replace(&mut net.loss, Box::new(|_, _| 0.0));
        net.loss = Box::new(
            move |from, to| {
                if from == at || to == at { self.loss } else { others(from, to) }
            },
        );
    }

    fn declare(self, options: &mut GossiperConfig) {
        if self.is_declared {
            options.bytes_per_second = self.speed.unwrap_or(0);
        }
    }
}

/// Returns the time and the bytes that a value needs between two members, over one line.
fn transfer(seed: u64, line: Line, len: usize, is_upload: bool) -> (u64, u64) {
    let net = &mut cluster(seed, 1);
    join(net, |it| line.declare(it));
    net.until(20_000, Member::is_ready).expect("readiness");
    line.connect(net, 1);
    net.run(5_000);
    net.sent.fill(0);
    let writer = usize::from(is_upload);
    set(net, writer, "large", &vec![7; len]);
    let ms = net.until(900_000, |it| it.get(writer, "large").is_some()).expect("the value");
    (ms, net.sent.iter().sum())
}

#[test]
fn large_values_travel_within_these_bounds() {
    let good = Line::default();
    let cases = [
        (good, 1_000_000, 500, 1_100_000),
        (Line { loss: 0.2, ..good }, 1_000_000, 5_000, 1_450_000),
        (Line { loss: 0.3, ..good }, 1_000_000, 8_000, 1_700_000),
        (Line { delay_ms: 90, ..good }, 1_000_000, 4_000, 1_100_000),
        (Line { delay_ms: 140, loss: 0.3, ..good }, 1_000_000, 40_000, 1_700_000),
        (Line { speed: Some(100_000), queue_ms: 50, ..good }, 1_000_000, 13_000, 1_300_000),
        (Line { speed: Some(2_000), queue_ms: 5_000, ..good }, 100_000, 70_000, 130_000),
    ];
    for (line, len, max_ms, max_bytes) in cases {
        let mut runs = Vec::from_iter((0..7).map(|seed| transfer(seed, line, len, true)));
        runs.sort_unstable();
        let (ms, bytes) = runs[runs.len() / 2];
        assert!(ms <= max_ms && bytes <= max_bytes, "{runs:?} on {line:?}");
    }
}

search!(a_transfer_takes_about_as_long_as_its_link_needs, quick: 20, long: 300);
fn a_transfer_takes_about_as_long_as_its_link_needs(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let line = Line::random(rng);
        let len = line.speed.map_or(1_000_000, |speed| (30 * speed).min(1_000_000));
        let (ms, bytes) = transfer(seed, line, len as usize, rng.bool());
        let needed_bytes = len as f64 / (1.0 - line.loss);
        let link_ms = line.speed.map_or(0.0, |speed| 1000.0 * needed_bytes / speed as f64);
        // Each loss can cost round trips, and the first ones a whole interval.
        let trip_ms = (20 + 2 * line.delay_ms) as f64;
        let lost_push_ms = if line.loss > 0.0 { 1_000.0 } else { 0.0 };
        let waits_ms = lost_push_ms + 25.0 * trip_ms + line.loss * (60_000.0 + 600.0 * trip_ms);
        // A loss shrinks the window. On a slow link that is small already, so the link then idles.
        let max_ms = (1.6 + 6.0 * line.loss) * link_ms + waits_ms;
        assert!(ms as f64 <= max_ms, "{ms} ms on {line:?}");
        // Meanwhile, the two members ping each other.
        assert!(
            bytes as f64 <= 1.4 * needed_bytes + 0.5 * ms as f64,
            "{bytes} bytes for {len} on {line:?}"
        );
    });
}

#[test]
fn a_host_starts_no_round_beside_its_transfer_from_the_same_peer() {
    for seed in 0..20 {
        let net = &mut cluster(seed, 2);
        Line { speed: Some(10_000), queue_ms: 5_000, ..Line::default() }.connect(net, 1);
        // Only pings pass at first. So a pull is still open, and the seed counts as lost.
        net.link(1).mtu = Some(100);
        set(net, 0, "large", &vec![7; 200_000]);
        net.run(8_000 + 100 * seed);
        net.link(1).mtu = None;
        net.log = Some(Vec::new());
        net.until(60_000, |it| it.get(0, "large").is_some()).expect("the value");
        let log = net.log.take().expect("a log");
        let transfer = log.iter().skip_while(|it| it.bytes[0] != CHANNEL);
        let calls = transfer.filter(|it| it.from == 1 && it.bytes[0] != CHANNEL);
        let rounds = calls.filter(|it| it.bytes.len() > 100).count();
        // In its first interval, a transfer holds back neither the regular round nor the seed's.
        assert!(rounds <= 2, "{rounds} rounds");
    }
}

const SERVERS: usize = 6;
const STEP_MS: u64 = 50;
const STEPS: u64 = 300;

/// Lets the servers write steadily. Returns the time in which nine in ten writes reach them all.
fn write_steadily(net: &mut Cluster, seed: u64, keys: usize, per_step: usize) -> u64 {
    let rng = &mut Rng::with_seed(seed);
    let mut pending = BTreeMap::new();
    let mut times_ms = Vec::new();
    for step in 0..STEPS {
        for _ in 0..per_step {
            let value = [rng.u8(..); 40];
            share(net, rng.usize(..SERVERS), &format!("h{}", rng.usize(..keys)), &value);
        }
        if step % 3 == 0 {
            share(net, rng.usize(..SERVERS), &format!("probe{step}"), b"");
            pending.insert(format!("probe{step}"), net.now_ms);
        }
        net.run(STEP_MS);
        pending.retain(|key, written_ms| {
            let has_arrived = net.processes[..SERVERS].iter().all(has_shared(key));
            times_ms.extend(has_arrived.then_some(net.now_ms - *written_ms));
            !has_arrived
        });
    }
    times_ms.extend(pending.values().map(|written_ms| net.now_ms - written_ms));
    times_ms.sort_unstable();
    times_ms[times_ms.len() * 9 / 10]
}

fn servers(seed: u64, keys: usize) -> Cluster {
    let mut net = cluster(seed, SERVERS);
    net.delay_ms = (5, 5);
    fill(&mut net, 0, 0..keys);
    net.run(5_000);
    net
}

search!(other_members_do_not_delay_the_writes_between_good_links, quick: 2, long: 20);
fn other_members_do_not_delay_the_writes_between_good_links(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let keys = [500, 3_000][rng.usize(..2)];
        let per_step = [5, 20][rng.usize(..2)];
        let alone_ms = write_steadily(&mut servers(seed, keys), seed, keys, per_step);

        let net = &mut servers(seed, keys);
        let lines = Vec::from_iter((0..rng.usize(1..=3)).map(|_| Line::random(rng)));
        for (at, line) in (SERVERS..).zip(&lines) {
            line.connect(net, at);
            join(net, |it| {
                it.interval = Duration::from_millis([200, 1_000, 5_000][rng.usize(..3)]);
                line.declare(it);
            });
        }
        net.run(20_000);
        for at in SERVERS..net.processes.len() {
            let key = String::from_utf8(name(1_000_000 + at)).expect("text");
            share(net, at, &key, &vec![7; [10, 100_000, 1_000_000][rng.usize(..3)]]);
        }
        net.sent.fill(0);
        let beside_ms = write_steadily(net, seed, keys, per_step);
        assert!(beside_ms <= alone_ms * 3 / 2 + 500, "{beside_ms} ms, not {alone_ms}: {lines:?}");
        for (sent, line) in net.sent[SERVERS..].iter().zip(&lines) {
            if let Some(speed) = line.speed.filter(|_| line.is_declared) {
                // A member can send half of its longest interval in advance, and one datagram.
                let max = speed * (STEPS * STEP_MS + 2_500) / 1000 + 1_200;
                assert!(*sent <= max, "{sent} bytes on {line:?}");
            }
        }
    });
}

search!(a_newcomer_loads_the_state_about_once, quick: 10, long: 150);
fn a_newcomer_loads_the_state_about_once(runs: u64) {
    seeds(runs, |seed| {
        let line = Line::random(&mut Rng::with_seed(seed));
        let len = line.speed.map_or(1_000_000, |speed| (30 * speed).min(1_000_000));
        let net = &mut servers(seed, 0);
        for key in 0..len / 1_000 {
            share(net, 0, &format!("k{key}"), &[7; 1_000]);
        }
        net.run(10_000);
        line.connect(net, SERVERS);
        net.log = Some(Vec::new());
        join(net, |it| line.declare(it));
        let ms = net.until(900_000, Member::is_ready).expect("readiness");
        let log = net.log.take().expect("a log");
        let bytes: usize = log.iter().filter(|it| it.to == SERVERS).map(|it| it.bytes.len()).sum();
        let needed_bytes = len as f64 / (1.0 - line.loss);
        // Meanwhile, the servers ping the newcomer.
        let max_bytes = 1.5 * needed_bytes + ms as f64;
        assert!(bytes as f64 <= max_bytes, "{bytes} bytes for {len} on {line:?}");
    });
}

/// The newcomer starts a second pull during the pause.
#[test]
#[ignore = "a slow simulation"]
fn a_newcomer_loads_the_state_once_although_its_source_pauses() {
    seeds(12, |seed| {
        let net = &mut servers(seed, 0);
        (0..2_000).for_each(|key| share(net, 0, &format!("k{key}"), &[7; 1_000]));
        net.run(10_000);
        net.link(SERVERS).download = Some(100_000);
        net.log = Some(Vec::new());
        join(net, |_| {});
        net.run(1_000);
        net.stop(0);
        net.run(4_000);
        net.pump(0);
        net.until(60_000, Member::is_ready).expect("readiness");
        let log = net.log.take().expect("a log");
        let bytes: usize = log.iter().filter(|it| it.to == SERVERS).map(|it| it.bytes.len()).sum();
        assert!(bytes <= 2_800_000, "{bytes} bytes");
    });
}

/// Its link is too fast to look slow by its round trips, and needs ten seconds for the value.
#[test]
#[ignore = "a slow simulation"]
fn a_long_upload_does_not_keep_its_receiver_from_other_writes() {
    let line = Line { speed: Some(100_000), queue_ms: 50, is_declared: true, ..Line::default() };
    for seed in 0..4 {
        let net = &mut servers(seed, 500);
        line.connect(net, SERVERS);
        join(net, |it| line.declare(it));
        net.run(20_000);
        share(net, SERVERS, "log", &vec![7; 1_000_000]);
        let ms = write_steadily(net, seed, 500, 20);
        assert!(ms <= 900, "{ms} ms");
    }
}

#[test]
fn a_member_with_a_slow_link_uploads_a_value_about_once() {
    seeds(4, |seed| {
        let net = &mut servers(seed, 0);
        let line =
            Line { speed: Some(2_000), queue_ms: 5_000, is_declared: true, ..Line::default() };
        line.connect(net, SERVERS);
        join(net, |it| line.declare(it));
        net.run(30_000);
        share(net, SERVERS, "log", &vec![7; 100_000]);
        net.until(100_000, has_shared("log")).expect("the value");
    });
}

search!(a_slow_member_uploads_and_loads_large_values_at_the_same_time, quick: 8, long: 100);
fn a_slow_member_uploads_and_loads_large_values_at_the_same_time(runs: u64) {
    seeds(runs, upload_and_load);
}

/// With this seed, the pull that has most of the upload gives way to news, and then goes on.
#[test]
fn a_paused_pull_keeps_its_turn_at_a_slow_member() {
    upload_and_load(225_347_677);
}

fn upload_and_load(seed: u64) {
    let rng = &mut Rng::with_seed(seed);
    let net = &mut servers(seed, 0);
    let line = Line { speed: Some(2_000), queue_ms: 5_000, is_declared: true, ..Line::default() };
    line.connect(net, SERVERS);
    join(net, |it| line.declare(it));
    net.run(30_000);
    let start_ms = net.now_ms;
    share(net, SERVERS, "log", &vec![7; 100_000]);
    net.run(3_000);
    for server in 0..3 {
        share(net, server, "config", &vec![server as u8; 50_000]);
        net.run(rng.u64(300..2_000));
    }
    net.log = Some(Vec::new());
    net.until(300_000, has_shared("log")).expect("the upload");
    let ms = net.now_ms - start_ms;
    let log = net.log.take().expect("a log");
    let bytes: usize = log.iter().filter(|it| it.to == SERVERS).map(|it| it.bytes.len()).sum();
    // The link needs 50 s for the upload, and a third of it carries pings and rounds.
    assert!(ms <= 130_000, "{ms} ms");
    assert!(bytes <= 200_000, "{bytes} bytes for the member");
}
