//! The runs of the experiments. Each returns the view of the first host in each second.

use std::thread;

use plasmid_core::{Config, Digests, Ordering};
use plasmid_tests::paper::{Experiment, Mtu, max};

const HOSTS: usize = 128;
const SEEDS: u64 = 10;

/// The sizes of values. Flow control counts bytes, so its runs need values that outweigh their
/// headers. Small values make the other runs faster.
const SMALL: usize = 20;
const LARGE: usize = 100;

/// A desire that no cluster here can meet, in writes a second.
const GREEDY: f64 = 1000.0;

/// Two figures of one run, for each second.
pub(super) type Run = [Vec<f64>; 2];

/// Makes a run for each seed, on all processors.
pub(super) fn with_seeds(run: impl Fn(u64) -> Run + Sync) -> Vec<Run> {
    let (threads, run) = (thread::available_parallelism().map_or(1, usize::from), &run);
    thread::scope(|scope| {
        let part = |first| move || Vec::from_iter((first..=SEEDS).step_by(threads).map(run));
        let all = Vec::from_iter((1..=threads as u64).map(|first| scope.spawn(part(first))));
        all.into_iter().flat_map(|thread| thread.join().expect("no panic")).collect()
    })
}

/// The paper has complete digests, and 100 updates in a message.
fn cluster(hosts: usize, ordering: Ordering, value_bytes: usize, seed: u64) -> Experiment {
    let (digests, pad_datagrams) = (Digests::Plain, false);
    let config = Config { ordering, digests, pad_datagrams, ..Config::default() };
    Experiment::new(hosts, config, value_bytes..=value_bytes, Mtu::Updates(100), seed)
}

fn record(
    mut all: Experiment,
    seconds: usize,
    prepare: impl Fn(&mut Experiment, usize),
    observe: impl Fn(&Experiment) -> (f64, f64),
) -> Run {
    let samples = (0..seconds).map(|second| {
        prepare(&mut all, second);
        all.run_second();
        observe(&all)
    });
    samples.unzip().into()
}

fn stale_keys(all: &Experiment) -> (f64, f64) {
    let ages = all.stale(0, 0..all.members.len());
    (ages.len() as f64, max(&ages))
}

/// R1, or Figure 2: the stale keys and the highest staleness, around an overload.
pub(super) fn overload(ordering: Ordering, seed: u64) -> Run {
    let mut all = cluster(HOSTS, ordering, SMALL, seed);
    all.fill();
    let prepare = |all: &mut Experiment, second| {
        all.mtu = if second < 15 { Mtu::Bytes(1 << 24) } else { Mtu::Updates(100) };
        let rate = u8::from(second < 120) + u8::from((25..75).contains(&second));
        all.members.iter_mut().for_each(|member| member.rate = rate.into());
    };
    record(all, 140, prepare, stale_keys)
}

/// R2, or Figure 3: the advised rate and the highest staleness, when messages shrink by half.
pub(super) fn flow(hosts: usize, seed: u64) -> Run {
    let mut all = cluster(hosts, Ordering::Depth, LARGE, seed);
    all.fill();
    let prepare = |all: &mut Experiment, second| match second {
        0 => all.mtu = Mtu::Bytes(1 << 24),
        // A host learns in its first round how large messages are.
        14 => {
            all.mtu = Mtu::Updates(100);
            all.members.iter_mut().for_each(|member| member.host.set_writes_per_minute(1));
        }
        15 => all.members.iter_mut().for_each(|member| member.desire(GREEDY)),
        90 => all.mtu = Mtu::Updates(50),
        _ => {}
    };
    record(all, 180, prepare, |all| (all.members[0].advised_rate(), stale_keys(all).1))
}

/// R8: the overload of R1 comes from a tenth of the hosts. The figures are the highest staleness of
/// the quiet hosts' keys, and of the busy ones'.
pub(super) fn skewed(ordering: Ordering, seed: u64) -> Run {
    let quiet = HOSTS - HOSTS.div_ceil(10);
    let prepare = |all: &mut Experiment, second| {
        for (at, member) in all.members.iter_mut().enumerate() {
            member.rate = if at >= quiet && (25..75).contains(&second) { 11.0 } else { 1.0 };
        }
    };
    let observe =
        |all: &Experiment| (max(&all.stale(0, 0..quiet)), max(&all.stale(0, quiet..HOSTS)));
    record(cluster(HOSTS, ordering, SMALL, seed), 90, prepare, observe)
}
