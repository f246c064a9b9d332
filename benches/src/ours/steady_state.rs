//! Rounds between two hosts that are in sync or differ by a few changes.

use plasmid_core::{Error, Host};
use serde_json::{Value, json};

use super::hosts::{BUDGET, host, participant, preload};
use crate::clock::{clocked, median};
use crate::input::{VALUE, Values, key};
use crate::rounds::{round, version};

/// The number of unmeasured rounds, in which the hosts adapt their sketch size to the change rate.
const WARM_UP: usize = 30;
const MEASURED: usize = 501;
const KEYS: usize = 10;
/// The maximum number of distinct participants that change.
const MAX_WRITERS: usize = 1_000;

/// Measures rounds between two hosts that hold the maps of `participants`. Before each round,
/// `changed` participants change a key, and each host gets half of those changes.
pub(crate) fn rounds(participants: usize, changed: usize) -> Result<Value, Error> {
    let mut hosts = [host(participants)?, host(participants + 1)?];
    preload(&mut hosts, participants, KEYS, VALUE)?;
    let numbers = (0..participants).step_by(participants.div_ceil(MAX_WRITERS).max(1));
    let mut writers = numbers.map(Writer::new).collect::<Result<Vec<_>, _>>()?;
    // Shuffling the writers themselves would flush the CPU caches.
    let mut shuffled: Vec<usize> = (0..writers.len()).collect();
    let (mut values, mut rng) = (Values::of(participants), fastrand::Rng::with_seed(1));
    let (mut times, mut bytes) = (Vec::new(), Vec::new());
    for number in 0..WARM_UP + MEASURED {
        rng.shuffle(&mut shuffled);
        let chosen = &shuffled[..changed];
        for (at, &writer) in chosen.iter().enumerate() {
            hosts[at % 2].receive(&writers[writer].write(&values.next(VALUE))?, 0)?;
        }
        // Alternate the initiator.
        let [a, b] = &mut hosts;
        let (a, b) = if number.is_multiple_of(2) { (a, b) } else { (b, a) };
        let (messages, ns) = clocked(|| round(a, b, BUDGET));
        let sent: usize = messages?.iter().map(Vec::len).sum();
        if number >= WARM_UP {
            times.push(ns);
            bytes.push(sent as f64);
        }
        for &writer in chosen {
            converge(a, b, writers[writer].owner.id())?;
        }
    }
    Ok(json!({ "ns": median(times), "bytes": median(bytes) }))
}

/// Runs unmeasured rounds until the hosts have the same version of `participant`.
fn converge(a: &mut Host, b: &mut Host, participant: &[u8]) -> Result<(), Error> {
    let mut rounds = 0;
    while version(a, participant) != version(b, participant) {
        round(a, b, BUDGET)?;
        rounds += 1;
        assert!(rounds < 100, "the hosts do not converge");
    }
    Ok(())
}

/// Produces messages with one participant's updates, by gossiping from `owner` to `courier`.
///
/// The messages are Acks, because replaying a SynAck would disturb the measured hosts' estimate of
/// the sketch size.
struct Writer {
    owner: Host,
    courier: Host,
    key: Vec<u8>,
}

impl Writer {
    fn new(number: usize) -> Result<Self, Error> {
        let (mut owner, mut courier) = (participant(number, KEYS, VALUE)?, host(999_999_999)?);
        round(&mut courier, &mut owner, BUDGET)?;
        Ok(Writer { owner, courier, key: key(number * KEYS) })
    }

    /// Sets the key, and returns an Ack that contains the update.
    fn write(&mut self, value: &[u8]) -> Result<Vec<u8>, Error> {
        self.owner.set(&self.key, value)?;
        let syn = self.owner.initiate(BUDGET)?;
        let syn_ack = self.courier.receive(&syn, BUDGET)?.message.expect("every Syn is answered");
        let ack = self.owner.receive(&syn_ack, BUDGET)?.message.expect("the courier asks");
        self.courier.receive(&ack, 0)?;
        Ok(ack)
    }
}
