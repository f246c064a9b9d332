//! The measurements. A time is infinite if its limit has passed.

use fastrand::Rng;
use rustix::time::{ClockId, clock_gettime};

use crate::library::{Case, Library, Line, NEWS, Store};
use crate::ours::Plasmid;
use crate::simulated::datagrams::{Network, Process};

const WRITES: usize = 7;
const IDLE_S: u64 = 30;
const STEADY_MS: u64 = 15_000;

/// The figures of one run. Bytes and processor times are those of one host.
pub(crate) struct Run {
    pub(crate) join_s: f64,
    pub(crate) join_bytes: f64,
    pub(crate) join_processor_s: f64,
    /// For each second.
    pub(crate) idle_bytes: f64,
    /// For each second.
    pub(crate) idle_processor_s: f64,
    pub(crate) false_failures: usize,
    pub(crate) writes_s: Vec<f64>,
    pub(crate) write_bytes: f64,
    pub(crate) death_s: f64,
}

/// What a cluster has used so far: virtual time, and the bytes and processor time of one host.
struct Usage {
    seconds: f64,
    bytes: f64,
    processor_s: f64,
}

impl Usage {
    fn of<L>(network: &Network<L>, hosts: usize) -> Usage {
        Usage {
            seconds: seconds(Some(network.now_ms)),
            bytes: network.sent.iter().sum::<u64>() as f64 / hosts as f64,
            processor_s: processor_s() / hosts as f64,
        }
    }
}

pub(crate) fn processor_s() -> f64 {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// Runs `work`, and returns its result and what it has used.
fn metered<L, T>(
    network: &mut Network<L>,
    case: Case,
    work: impl FnOnce(&mut Network<L>) -> T,
) -> (T, Usage) {
    let before = Usage::of(network, case.hosts);
    let result = work(network);
    let mut used = Usage::of(network, case.hosts);
    used.seconds -= before.seconds;
    used.bytes -= before.bytes;
    used.processor_s -= before.processor_s;
    (result, used)
}

pub(crate) fn seconds(ms: Option<u64>) -> f64 {
    ms.map_or(f64::INFINITY, |ms| ms as f64 / 1000.0)
}

pub(crate) fn network<L: Process>(case: Case, seed: u64) -> Network<L> {
    let mut network = Network::new(seed);
    network.delay_ms = (case.delay_ms, case.delay_ms);
    network.loss = Box::new(move |_, _| f64::from(case.loss_percent) / 100.0);
    network
}

fn connect<L: Library>(network: &mut Network<L>, at: usize, line: Line) {
    let link = network.link(at);
    link.upload = line.speed;
    link.download = line.speed;
    link.queue_ms = line.queue_ms;
    link.delay_ms = line.delay_ms;
}

/// Starts the hosts within a second, so that their timers are not in step.
fn join<L: Library>(network: &mut Network<L>, case: Case) -> f64 {
    for at in 0..case.hosts {
        network.run(1000 / case.hosts as u64);
        network.add(L::start(at, case, network.now_ms));
    }
    seconds(network.until(120_000, |host| host.knows(case.hosts)))
}

pub(crate) fn cluster<L: Library>(case: Case, seed: u64) -> Run {
    let (network, mut rng) = (&mut network::<L>(case, seed), Rng::with_seed(seed));
    let (join_s, joining) = metered(network, case, |network| join(network, case));
    network.run(30_000);

    let mut live = Vec::from_iter(network.processes.iter().map(L::live_count));
    let mut false_failures = 0;
    let ((), idle) = metered(network, case, |network| {
        network.watch(IDLE_S * 1000, |at, host| {
            let count = host.live_count();
            false_failures += live[at].saturating_sub(count);
            live[at] = count;
        });
    });
    let idle_bytes = idle.bytes / idle.seconds;

    let (writes_s, writing) = metered(network, case, |network| {
        Vec::from_iter(rng.choose_multiple(0..case.hosts, WRITES).into_iter().map(|writer| {
            network.processes[writer].write_news();
            network.pump(writer);
            let ms = network.until(20_000, |host| host.has_news(writer));
            network.run(rng.u64(2000..3000));
            seconds(ms)
        }))
    });

    let victim = rng.usize(1..case.hosts);
    network.stop(victim);
    Run {
        join_s,
        join_bytes: joining.bytes,
        join_processor_s: joining.processor_s,
        idle_bytes,
        idle_processor_s: idle.processor_s / idle.seconds,
        false_failures,
        writes_s,
        write_bytes: (writing.bytes - idle_bytes * writing.seconds) / WRITES as f64,
        death_s: seconds(network.until(60_000, |host| host.shows_failed(victim))),
    }
}

/// The cost of a transfer. The bytes are those of both hosts.
pub(crate) struct Transfer {
    pub(crate) seconds: f64,
    pub(crate) bytes: f64,
}

/// Sends `total` bytes to a peer behind `line`, in as few values as the library allows.
pub(crate) fn large<L: Store>(case: Case, seed: u64, line: Line, total: usize) -> Transfer {
    let len = L::MAX_VALUE_BYTES.min(total);
    transfer::<L>(case, seed, line, total / len, len, false)
}

pub(crate) fn many_keys<L: Store>(case: Case, seed: u64, is_shared: bool) -> f64 {
    transfer::<L>(case, seed, Line::default(), 10_000, 2, is_shared).seconds
}

/// Runs until a single peer has `count` new values of `len` bytes.
fn transfer<L: Store>(
    case: Case,
    seed: u64,
    line: Line,
    count: usize,
    len: usize,
    is_shared: bool,
) -> Transfer {
    let (network, mut rng) = (&mut network::<L>(case, seed), Rng::with_seed(seed));
    join(network, Case { hosts: 2, ..case });
    connect(network, 1, line);
    network.run(rng.u64(5000..6000));
    network.sent.fill(0);
    let keys = Vec::from_iter((0..count).map(|number| format!("flag/{number}")));
    for key in &keys {
        let value = String::from_iter((0..len).map(|_| rng.alphanumeric()));
        network.processes[0].set(key, &value, is_shared);
    }
    network.pump(0);
    let ms = network.until(900_000, |host| keys.iter().rev().all(|key| host.has(key, is_shared)));
    Transfer { seconds: seconds(ms), bytes: network.sent.iter().sum::<u64>() as f64 }
}

/// Steady writes of random keys. Each key has one writer.
#[derive(Clone, Copy)]
pub(crate) struct Load {
    pub(crate) keys: usize,
    pub(crate) per_second: u64,
    /// At least 5, and at most the length of [`NEWS`].
    pub(crate) value_len: usize,
}

/// A further member beside those that write steadily.
#[derive(Clone, Copy)]
pub(crate) struct Guest {
    pub(crate) line: Line,
    /// The length of the shared value that it writes when the others begin.
    pub(crate) upload: Option<usize>,
}

/// Returns the delays of some of the writes, and the bytes that a host sends in a second. A write
/// need not reach the guest.
pub(crate) fn steady(
    case: Case,
    load: Load,
    is_shared: bool,
    guest: Option<Guest>,
) -> (Vec<f64>, f64) {
    let (network, mut rng) = (&mut network::<Plasmid>(case, 1), Rng::with_seed(1));
    let value = |ms: u64| format!("{ms:05}{}", &NEWS[5..load.value_len]);
    let has = |Plasmid { member, .. }: &Plasmid, key: usize, ms| {
        let name = format!("flag/{key}");
        let found = match is_shared {
            true => member.host.view().get_shared(name.as_bytes()),
            false => member.get(key % case.hosts, &name),
        };
        found >= Some(value(ms).as_bytes())
    };
    join(network, case);
    for key in 0..load.keys {
        network.processes[key % case.hosts].set(&format!("flag/{key}"), &value(0), is_shared);
    }
    if let Some(Guest { line, .. }) = guest {
        connect(network, case.hosts, line);
        let speed = line.speed.unwrap_or(0);
        network.add(Plasmid::start_with(case.hosts, case, speed, network.now_ms));
    }
    network.run(120_000);
    if let Some(Guest { upload: Some(len), .. }) = guest {
        network.processes[case.hosts].set("report", &"x".repeat(len), true);
        network.pump(case.hosts);
    }

    let (mut open, mut delays_s, mut written) = (Vec::new(), Vec::new(), 0);
    let ((), used) = metered(network, case, |network| {
        for ms in 1..=STEADY_MS {
            while written < ms * load.per_second / 1000 {
                let key = rng.usize(..load.keys);
                network.processes[key % case.hosts].set(
                    &format!("flag/{key}"),
                    &value(ms),
                    is_shared,
                );
                network.pump(key % case.hosts);
                written += 1;
                if ms % 30 == 0 && (STEADY_MS / 3..STEADY_MS * 2 / 3).contains(&ms) {
                    open.push((key, ms));
                }
            }
            network.run(1);
            let has_arrived = |(key, at): &mut _| {
                network.processes[..case.hosts].iter().all(|it| has(it, *key, *at))
            };
            delays_s
                .extend(open.extract_if(.., has_arrived).map(|(_, at)| seconds(Some(ms + 1 - at))));
        }
    });
    delays_s.extend(open.iter().map(|_| seconds(None)));
    (delays_s, used.bytes / used.seconds)
}
