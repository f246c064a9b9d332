//! W10: the latency of `get` and `set` while another thread syncs the same host.

use std::error::Error;
use std::hint::black_box;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use plasmid::{Answer, Host, Mode, Rounds};
use plasmid_core::StreamTerms;
use serde_json::{Value, json};

use super::hosts::{host, preload};
use super::latencies::Latencies;
use crate::input::{VALUE, Values, key};

const PARTICIPANTS: usize = 1_000;
const KEYS: usize = 100;
/// The number of keys in each new host's own map.
const OWN_KEYS: usize = 1_000;
/// The number of cold syncs per run, each into a new host.
const SYNCS: usize = 12;
/// The duration of a run in the `alone` scenario.
const ALONE_DURATION: Duration = Duration::from_millis(400);
/// The pause after each call, which stands in for the application's other work.
const PAUSE: Duration = Duration::from_micros(50);

/// Measures call latency on `threads` threads. `operation` is `get` or `set` with a pause after
/// each call, or `flood` for `get` without pauses. `scenario` selects the concurrent work:
///
/// * `alone`: none.
/// * `elsewhere`: unrelated hosts sync, which competes only for the CPU.
/// * `shared`: the measured hosts sync, with the normal locking of `plasmid::Host`.
/// * `locked`: the measured hosts sync, and stay locked for each whole message.
pub(crate) fn calls(
    operation: &str,
    threads: usize,
    scenario: &str,
) -> Result<Value, Box<dyn Error>> {
    let mut source = host(PARTICIPANTS)?;
    preload(core::slice::from_mut(&mut source), PARTICIPANTS, KEYS, VALUE)?;
    let source = Host::from(source);
    let called = new_hosts()?;
    let others = if scenario == "elsewhere" { new_hosts()? } else { Vec::new() };
    let synced = if scenario == "elsewhere" { &others } else { &called };
    let sync = if scenario == "locked" { sync_locked } else { sync };
    let (at, is_over) = (AtomicUsize::new(0), AtomicBool::new(false));
    let is_running = || !is_over.load(Ordering::Relaxed);
    let current = || &called[at.load(Ordering::Relaxed)];
    let (all, elapsed, sync_time) = thread::scope(|scope| {
        let start = Instant::now();
        let callers: Vec<_> = (0..threads)
            .map(|number| match operation {
                "set" => scope.spawn(move || sets(&is_running, &current)),
                _ => scope.spawn(move || gets(number, operation == "get", &is_running, &current)),
            })
            .collect();
        let sync_time = if scenario == "alone" {
            thread::sleep(ALONE_DURATION);
            None
        } else {
            for (number, reader) in synced.iter().enumerate() {
                at.store(number, Ordering::Relaxed);
                sync(reader, &source).expect("the messages are valid");
            }
            Some(start.elapsed() / SYNCS as u32)
        };
        is_over.store(true, Ordering::Relaxed);
        let all: Vec<Latencies> =
            callers.into_iter().map(|caller| caller.join().expect("no panic")).collect();
        (all, start.elapsed(), sync_time)
    });
    let mut latencies = Latencies::default();
    all.iter().for_each(|caller| latencies.add(caller));
    Ok(json!({
        "p50": latencies.quantile(0.5),
        "p99": latencies.quantile(0.99),
        "p999": latencies.quantile(0.999),
        "max": latencies.max(),
        "each": elapsed.as_nanos() as f64 / latencies.count() as f64,
        "sync": sync_time.map_or(0.0, |time| time.as_nanos() as f64),
    }))
}

fn new_hosts() -> Result<Vec<Host>, plasmid::Error> {
    let new = |number: usize| {
        let (mut host, mut values) = (host(PARTICIPANTS + 1 + number)?, Values::of(number));
        for at in 0..OWN_KEYS {
            host.set(&key(at), &values.next(VALUE))?;
        }
        Ok(host.into())
    };
    (0..SYNCS).map(new).collect()
}

/// Syncs `reader` and `source` in one stream round.
fn sync(reader: &Host, source: &Host) -> Result<(), plasmid::Error> {
    let mut stream = reader.create_stream(Rounds::One, Mode::PushPull)?;
    let mut exchange = source.exchange(Rounds::One)?;
    while !stream.is_finished() {
        exchange.receive(&stream.transmit(usize::MAX)?)?;
        stream.receive(&exchange.transmit(usize::MAX)?)?;
    }
    Ok(())
}

/// Like [`sync`], but holds a host's lock while it handles a whole message.
fn sync_locked(reader: &Host, source: &Host) -> Result<(), plasmid::Error> {
    let mut stream = reader.read(|host| host.create_stream(Rounds::One, Mode::PushPull))?;
    let mut exchange = source.read(|host| host.exchange(Rounds::One))?;
    while !stream.is_finished() {
        let bytes = reader.change(|host| stream.transmit(host, usize::MAX))?;
        source.change(|host| exchange.receive(host, &bytes))??;
        let bytes = exchange.transmit(usize::MAX);
        reader.change(|host| stream.receive(host, &bytes))??;
    }
    Ok(())
}

fn gets<'h>(
    number: usize,
    has_pauses: bool,
    is_running: &impl Fn() -> bool,
    host: &impl Fn() -> &'h Host,
) -> Latencies {
    let keys: Vec<_> = (0..OWN_KEYS).map(key).collect();
    let mut latencies = Latencies::default();
    let mut at = number * OWN_KEYS / 4;
    while is_running() {
        let (key, host) = (&keys[at % OWN_KEYS], host());
        at += 1;
        let value = latencies.time(|| black_box(host.get(key)));
        assert!(value.is_ok_and(|value| value.is_some()));
        if has_pauses {
            thread::sleep(PAUSE);
        }
    }
    latencies
}

fn sets<'h>(is_running: &impl Fn() -> bool, host: &impl Fn() -> &'h Host) -> Latencies {
    let keys: Vec<_> = (0..OWN_KEYS).map(key).collect();
    let mut latencies = Latencies::default();
    let mut at = 0;
    while is_running() {
        let (key, host) = (&keys[at % OWN_KEYS], host());
        at += 1;
        let version = latencies.time(|| black_box(host.set(key, [7; VALUE])));
        assert!(version.is_ok());
        thread::sleep(PAUSE);
    }
    latencies
}

/// Measures the critical sections of one cold sync, without contention.
pub(crate) fn locks() -> Result<Value, Box<dyn Error>> {
    let (mut source, mut reader) = (host(PARTICIPANTS)?, host(PARTICIPANTS + 1)?);
    preload(core::slice::from_mut(&mut source), PARTICIPANTS, KEYS, VALUE)?;
    let mut latencies = Latencies::default();
    let mut stream = reader.create_stream(Rounds::One, Mode::PushPull);
    let mut exchange = source.exchange(Rounds::One);
    while !stream.is_finished() {
        let bytes = stream.transmit(&mut reader, usize::MAX);
        exchange.receive_with(&bytes, |bytes, terms| {
            respond(&mut source, bytes, terms, &mut latencies)
        })?;
        let bytes = exchange.transmit(usize::MAX);
        stream.receive_with(&bytes, |bytes, terms| {
            respond(&mut reader, bytes, terms, &mut latencies)
        })?;
    }
    let (p50, p99) = (latencies.quantile(0.5), latencies.quantile(0.99));
    Ok(json!({ "p50": p50, "p99": p99, "max": latencies.max() }))
}

/// Handles one message, and times the two steps that need the lock: apply and learn.
fn respond(
    host: &mut plasmid_core::Host,
    bytes: &[u8],
    terms: StreamTerms,
    latencies: &mut Latencies,
) -> Result<Answer, plasmid_core::Error> {
    let terms = host.view().stream_terms(terms);
    let message = terms.decode(bytes)?;
    let (applied, view) = latencies.time(|| (host.apply(&message), host.view().clone()));
    let answer = view.answer(&message, applied, &terms);
    drop(view);
    latencies.time(|| host.learn(&message, &answer));
    Ok(answer)
}
