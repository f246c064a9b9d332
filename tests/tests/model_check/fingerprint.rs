//! Computes the [fingerprints](crate::fingerprint_set) of states in the model of copies.

use crate::actions::{Config, Counts};
use crate::fingerprint_set::mix;
use crate::replica::{CatchUp, Log, Replica};
use crate::requests::{Form, Request};
use crate::rules::{Delta, Half, KeepList};
use crate::state::{Message, State};

/// Packs small numbers into one word.
struct Bits(u64);

impl Bits {
    fn add(self, width: u32, value: impl Into<u64>) -> Bits {
        let value = value.into();
        assert!(value < 1 << width, "{value} in {width} bits");
        Bits(self.0 << width | value)
    }

    fn log(self, log: &Log) -> Bits {
        let bits = log
            .keys
            .iter()
            .fold(self, |bits, entry| bits.add(3, entry.version).add(1, entry.deleted));
        bits.add(3, log.compaction.version).add(3, log.compaction.up_to)
    }

    fn catch_up(self, catch_up: Option<CatchUp>) -> Bits {
        let CatchUp { compacted_to, checked_to, check_until } = catch_up.unwrap_or_default();
        let bits = self.add(1, catch_up.is_some()).add(3, compacted_to);
        bits.add(3, checked_to).add(3, check_until)
    }
}

fn copy(copy: &Replica) -> Bits {
    Bits(0)
        .add(3, copy.generation)
        .add(1, copy.evicted)
        .add(1, copy.left)
        .add(3, copy.max_version)
        .add(3, copy.gc_version)
        .log(&copy.log)
        .add(2, copy.suspects)
        .catch_up(copy.catch_up)
        .add(3, copy.horizon)
        .add(3, copy.fragment)
}

fn delta(delta: &Delta) -> u64 {
    let KeepList { catch_up, end, versions } = delta.keep.unwrap_or_default();
    let half = delta.half.map_or(0u8, |half| if half == Half::First { 1 } else { 2 });
    let bits = Bits(0)
        .add(2, half)
        .add(3, delta.generation)
        .add(1, delta.evicted)
        .add(1, delta.left)
        .add(3, delta.from)
        .add(3, delta.to)
        .add(3, delta.gc_version)
        .add(3, delta.horizon)
        .log(&delta.entries)
        .catch_up(delta.keep.map(|_| catch_up))
        .add(3, end)
        .add(8, versions);
    bits.0
}

fn request(request: &Request) -> u64 {
    let form: u8 = match request.form {
        Form::Digest => 0,
        Form::Sketch => 1,
        Form::Want => 2,
    };
    let bits = Bits(0).add(2, form).add(3, request.reached.0).add(4, request.reached.1);
    bits.catch_up(request.catch_up).add(3, request.fragment).add(3, request.owner).0
}

fn counts(counts: &Counts) -> u64 {
    let Counts { sets, deletes, compacts, restarts, setbacks, leaves, deaths, evictions, forgets } =
        *counts;
    let all = [sets, deletes, compacts, restarts, setbacks, leaves, deaths, evictions, forgets];
    all.iter().fold(Bits(0), |bits, count| bits.add(4, *count)).0
}

/// Returns the fingerprint of the whole state. States that differ only by swapping hosts of the
/// same role have the same fingerprint (symmetry reduction).
pub(crate) fn of_state(state: &State, config: &Config) -> u64 {
    let mut hash = mix(copies(state, config, true), counts(&state.counts));
    for word in state.history.words() {
        hash = mix(hash, word);
    }
    hash
}

/// Returns the fingerprint of the part of the state that affects convergence.
pub(crate) fn of_copies(state: &State, config: &Config) -> u64 {
    copies(state, config, false)
}

fn copies(state: &State, config: &Config, whole: bool) -> u64 {
    let mut sum = 0u64;
    for host in 0..config.hosts {
        // The owner and the evicting host are not interchangeable with other hosts.
        let role: u8 = match host {
            0 => 0,
            1 if config.counts.evictions > 0 => 1,
            _ => 2,
        };
        let mut bits =
            copy(&state.copies[host]).add(2, state.evictions_received[host]).add(2, role);
        if whole {
            bits = state.disappeared[host]
                .iter()
                .fold(bits, |bits, disappeared| bits.add(3, *disappeared));
        }
        let messages = if whole { messages_of(state, host) } else { 0 };
        sum = sum.wrapping_add(mix(mix(1, bits.0), messages));
    }
    let evictions = state.evictions.iter().fold(Bits(0), |bits, it| bits.add(4, *it));
    mix(sum, evictions.add(1, state.alive).0)
}

/// Returns an order-independent hash of the in-flight requests from `host` and updates for it.
fn messages_of(state: &State, host: usize) -> u64 {
    let mut sum = 0u64;
    for message in &state.in_flight {
        let (to, kind, word) = match message {
            Message::None => continue,
            Message::Request(of, it) => (*of, 1, request(it)),
            Message::Delta(to, it) => (*to, 2, delta(it)),
            Message::Eviction(to, number) => (*to, 3, u64::from(*number)),
        };
        if to as usize == host {
            sum = sum.wrapping_add(mix(mix(kind, word), 1));
        }
    }
    sum
}
