//! The measurements, which are the same for both libraries.

use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use fastrand::Rng;
use plasmid_peers::{clocked, median};

use crate::input::{VALUE, Values, key};
use crate::library::{Library, Variant, WRITER_KEYS};

const RUNS: usize = 5;
/// The length of a value in the cases that count only bytes.
const SMALL_VALUE: usize = 16;

#[derive(Default)]
pub(crate) struct Cost {
    ns: f64,
    bytes: f64,
}

impl Cost {
    fn of_round<L: Library>(initiator: &mut L, responder: &mut L) -> Result<Cost> {
        let (bytes, ns) = clocked(|| initiator.round(responder));
        Ok(Cost { ns, bytes: bytes? as f64 })
    }

    fn median(all: &[Cost]) -> Cost {
        let ns = median(all.iter().map(|one| one.ns));
        Cost { ns, bytes: median(all.iter().map(|one| one.bytes)) }
    }
}

/// Describes the median of several runs. An extra run first warms up the caches.
pub(crate) fn repeat(run: fn() -> Result<Cost>) -> Result<String> {
    run()?;
    let runs = (0..RUNS).map(|_| run()).collect::<Result<Vec<_>>>()?;
    let Cost { ns, bytes } = Cost::median(&runs);
    Ok(format!("{:.1?} and {bytes:.0} bytes", Duration::from_nanos(ns as u64)))
}

pub(crate) fn sets<L: Library>() -> Result<Cost> {
    let [mut host] = L::start(0, Variant::NoHistory);
    let (keys, mut values) = (Vec::from_iter((0..10_000).map(key)), Values::of(0));
    let values = Vec::from_iter((0..100_000).map(|_| values.next(VALUE)));
    let ((), ns) = clocked(|| host.set(keys.iter().cycle().zip(&values)));
    assert_eq!(host.entry_count(), keys.len());
    Ok(Cost { ns: ns / values.len() as f64, bytes: 0.0 })
}

/// Returns the cost of one entry, when an empty host receives the full state.
pub(crate) fn cold_sync<L: Library>(variant: Variant) -> Result<Cost> {
    let (participants, keys) = (1_000, 100);
    let mut hosts = L::start(participants, variant);
    L::preload(&mut hosts[..1], participants, keys, VALUE)?;
    let [source, reader] = &mut hosts;
    let (entries, mut cost) = (participants * keys, Cost::default());
    while reader.entry_count() < entries {
        let round = Cost::of_round(reader, source)?;
        cost.ns += round.ns / entries as f64;
        cost.bytes += round.bytes / entries as f64;
    }
    Ok(cost)
}

/// Measures rounds between two hosts that hold the maps of `participants`. Before each round,
/// `changed` of the first 1,000 change a key, and each host gets half of those changes.
pub(crate) fn rounds<L: Library>(participants: usize, changed: usize) -> Result<Cost> {
    let mut hosts = L::start(participants, Variant::Plain);
    L::preload(&mut hosts, participants, WRITER_KEYS, VALUE)?;
    let mut writers = (0..participants.min(1_000)).map(L::writer).collect::<Result<Vec<_>>>()?;
    // Shuffling the writers themselves would flush the CPU caches.
    let mut shuffled = Vec::from_iter(0..writers.len());
    let (mut values, mut rng) = (Values::of(participants), Rng::with_seed(1));
    let mut costs = Vec::new();
    for number in 0..L::WARM_UP + L::MEASURED {
        rng.shuffle(&mut shuffled);
        let chosen = &shuffled[..changed];
        for (at, &writer) in chosen.iter().enumerate() {
            hosts[at % 2].learn(&mut writers[writer], values.next(VALUE))?;
        }
        // Alternate the initiator.
        let [a, b] = &mut hosts;
        let (a, b) = if number.is_multiple_of(2) { (a, b) } else { (b, a) };
        costs.push(Cost::of_round(a, b)?);
        for &writer in chosen {
            converge(a, b, writer)?;
        }
    }
    Ok(Cost::median(&costs[L::WARM_UP..]))
}

/// Runs unmeasured rounds until the hosts have the same version of `participant`.
fn converge<L: Library>(a: &mut L, b: &mut L, participant: usize) -> Result<()> {
    for _ in 0..100 {
        if a.version(participant) == b.version(participant) {
            return Ok(());
        }
        a.round(b)?;
    }
    bail!("the hosts do not converge")
}

/// Measures rounds in which a host lacks only the ten keys that another has set last.
pub(crate) fn newest<L: Library>() -> Result<Cost> {
    const KEYS: usize = 100_000;
    let [mut source, mut reader] = L::start(0, Variant::Plain);
    let mut values = Values::of(0);
    for number in 0..KEYS {
        source.set([(&key(number), &values.next(VALUE))]);
    }
    while reader.version(0) != source.version(0) {
        reader.round(&mut source)?;
    }
    let mut costs = Vec::new();
    for round in 0..101 {
        for number in 0..10 {
            source.set([(&key((round * 10 + number) * 89 % KEYS), &values.next(VALUE))]);
        }
        costs.push(Cost::of_round(&mut reader, &mut source)?);
        assert_eq!(reader.version(0), source.version(0));
    }
    Ok(Cost::median(&costs))
}

/// Describes the memory of an entry. A second run would reuse the memory that the first has freed.
pub(crate) fn memory<L: Library>() -> Result<String> {
    let (participants, keys) = (1_000, 1_000);
    let mut hosts = L::start::<1>(participants, Variant::Plain);
    let before = resident()?;
    L::preload(&mut hosts, participants, keys, SMALL_VALUE)?;
    let growth = resident()? - before;
    assert_eq!(hosts[0].entry_count(), participants * keys);
    Ok(format!("{:.0} bytes", growth / (participants * keys) as f64))
}

/// Returns the resident memory without program code, in bytes.
fn resident() -> Result<f64> {
    let status = fs::read_to_string("/proc/self/status")?;
    let kib = status.split_whitespace().skip_while(|word| *word != "RssAnon:").nth(1);
    Ok(kib.context("the status has no RssAnon")?.parse::<f64>()? * 1024.0)
}

/// Lets each host write one key, and describes the periods and the bytes until all have all keys.
/// Each host initiates one round with a random peer at the same phase of every period.
pub(crate) fn spread<L: Library>() -> Result<String> {
    const HOSTS: usize = 128;
    let mut hosts = L::start::<HOSTS>(0, Variant::LikeChitchat);
    for (number, host) in hosts.iter_mut().enumerate() {
        host.set([(&key(number), &Values::of(number).next(SMALL_VALUE))]);
    }
    let (mut rng, mut turns) = (Rng::with_seed(1), Vec::from_iter(0..HOSTS));
    rng.shuffle(&mut turns);
    let mut phases = Vec::from_iter((0..HOSTS).map(|_| rng.f64()));
    phases.sort_by(f64::total_cmp);

    let (mut rounds, mut periods, mut bytes) = (0, 0.0, 0.0);
    while hosts.iter().any(|host| host.entry_count() < HOSTS) {
        let initiator = turns[rounds % HOSTS];
        let responder = (initiator + rng.usize(1..HOSTS)) % HOSTS;
        let [a, b] = hosts.get_disjoint_mut([initiator, responder])?;
        bytes += a.round(b)? as f64 / HOSTS as f64;
        periods = (rounds / HOSTS) as f64 + phases[rounds % HOSTS];
        rounds += 1;
    }
    Ok(format!("{periods:.1} periods and {bytes:.0} bytes each"))
}
