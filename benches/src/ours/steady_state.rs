//! W3, W4 and W11: rounds between two hosts that are in sync or differ by a few changes.

use std::time::{Duration, Instant};

use plasmid_core::{Error, Host};
use serde_json::{Value, json};

use super::hosts::{BUDGET, host, len_without_delta, participant, preload, preload_shared};
use crate::clock::{clocked, median};
use crate::input::{VALUE, Values, key};
use crate::rounds::{round, version};

/// The number of unmeasured rounds, in which the hosts adapt their sketch size to the change rate.
const WARM_UP: usize = 30;
const MEASURED: usize = 501;
/// The time after which a measurement starts no more rounds.
const TIME_LIMIT: Duration = Duration::from_secs(3);
/// The maximum number of distinct participants or shared keys that change.
const MAX_WRITERS: usize = 1_000;

/// Caches the hosts of the last request, for reuse by a request with the same numbers of
/// participants and shared keys.
#[derive(Default)]
pub(crate) struct PairCache(Option<Pair>);

impl PairCache {
    /// Measures rounds between two hosts that are in sync.
    pub(crate) fn idle(&mut self, participants: usize) -> Result<Value, Error> {
        self.changed(participants, 0, 0)
    }

    /// Measures rounds with `changed` writes before each. The writes go to shared keys, or to the
    /// maps of participants if `shared` is 0.
    pub(crate) fn changed(
        &mut self,
        participants: usize,
        shared: usize,
        changed: usize,
    ) -> Result<Value, Error> {
        let sizes = (participants, shared);
        let pair = match self.0.take().filter(|last| last.sizes == sizes) {
            Some(last) => last,
            None => Pair::new(participants, shared)?,
        };
        self.0.insert(pair).measure(changed)
    }
}

struct Pair {
    /// The numbers of participants and of shared keys.
    sizes: (usize, usize),
    hosts: [Host; 2],
    writers: Writers,
    /// Indices into `writers`. They are shuffled before each round, and the first `changed` write.
    /// Shuffling the writers themselves would flush the CPU caches.
    shuffled: Vec<usize>,
    values: Values,
    rng: fastrand::Rng,
}

impl Pair {
    fn new(participants: usize, shared: usize) -> Result<Self, Error> {
        let keys = if participants > 10_000 { 1 } else { 10 };
        let mut hosts = [host(participants)?, host(participants + 1)?];
        preload(&mut hosts, participants, keys, VALUE)?;
        preload_shared(&mut hosts, shared)?;
        let some = |count: usize| (0..count).step_by(count.div_ceil(MAX_WRITERS).max(1));
        let writers = if shared > 0 {
            Writers::Shared(some(shared).map(key).collect())
        } else {
            let writers = some(participants).map(|number| Writer::new(number, keys));
            Writers::Participants(writers.collect::<Result<_, Error>>()?)
        };
        let shuffled = (0..some(shared.max(participants)).count()).collect();
        let (values, rng) = (Values::of(participants), fastrand::Rng::with_seed(1));
        Ok(Pair { sizes: (participants, shared), hosts, writers, shuffled, values, rng })
    }

    fn measure(&mut self, changed: usize) -> Result<Value, Error> {
        let start = Instant::now();
        let mut all = Vec::new();
        for number in 0..WARM_UP + MEASURED {
            let is_late = start.elapsed() > TIME_LIMIT;
            if number < WARM_UP && is_late {
                continue;
            }
            // At least one round is measured, however long it takes.
            if is_late && !all.is_empty() {
                break;
            }
            let measured = self.round(number, changed)?;
            if number >= WARM_UP {
                all.push(measured);
            }
        }
        let of = |what: fn(&Measured) -> f64| median(all.iter().map(what));
        let is_one = |round: &&Measured| round.is_in_sync && round.messages <= 3;
        Ok(json!({
            "ns": of(|round| round.ns),
            "bytes": of(|round| round.bytes as f64),
            "reconciliation": of(|round| round.reconciliation as f64),
            "messages": of(|round| round.messages as f64),
            "one_round_trip": all.iter().filter(is_one).count() as f64 / all.len() as f64,
            "rounds": all.len(),
        }))
    }

    /// Gives each host half of `changed` new writes, and measures the next round.
    fn round(&mut self, number: usize, changed: usize) -> Result<Measured, Error> {
        self.rng.shuffle(&mut self.shuffled);
        for (at, writer) in self.shuffled[..changed].iter().enumerate() {
            self.writers.write(*writer, &self.values.next(VALUE), &mut self.hosts[at % 2])?;
        }
        // Alternate the initiator.
        let [a, b] = &mut self.hosts;
        let (a, b) = if number.is_multiple_of(2) { (a, b) } else { (b, a) };
        let (messages, ns) = clocked(|| round(a, b, BUDGET));
        let messages = messages?;
        let reconciliation = messages.iter().map(|message| len_without_delta(message));
        let measured = Measured {
            ns,
            messages: messages.len(),
            bytes: messages.iter().map(Vec::len).sum(),
            reconciliation: reconciliation.sum::<Result<_, Error>>()?,
            is_in_sync: self.is_in_sync(changed),
        };
        self.finish(changed)?;
        Ok(measured)
    }

    fn is_in_sync(&self, changed: usize) -> bool {
        self.shuffled[..changed].iter().all(|writer| self.writers.are_in_sync(*writer, &self.hosts))
    }

    /// Runs unmeasured rounds until the hosts are in sync.
    fn finish(&mut self, changed: usize) -> Result<(), Error> {
        let mut rounds = 0;
        while !self.is_in_sync(changed) {
            let [a, b] = &mut self.hosts;
            round(a, b, BUDGET)?;
            rounds += 1;
            assert!(rounds < 100, "the hosts do not converge");
        }
        Ok(())
    }
}

/// The measurements of one round.
struct Measured {
    ns: f64,
    messages: usize,
    /// The bytes of all messages.
    bytes: usize,
    /// The bytes of all messages without their deltas.
    reconciliation: usize,
    is_in_sync: bool,
}

/// The sources of the changes.
enum Writers {
    Participants(Vec<Writer>),
    /// Shared keys, which the hosts set themselves.
    Shared(Vec<Vec<u8>>),
}

impl Writers {
    /// Writes `value` as the writer with index `which`, and applies the write to `host`.
    fn write(&mut self, which: usize, value: &[u8], host: &mut Host) -> Result<(), Error> {
        match self {
            Writers::Participants(all) => host.receive(&all[which].write(value)?, 0).map(drop),
            Writers::Shared(keys) => host.set_shared(&keys[which], value, None).map(drop),
        }
    }

    fn are_in_sync(&self, which: usize, [a, b]: &[Host; 2]) -> bool {
        match self {
            Writers::Participants(all) => {
                let id = all[which].owner.id();
                version(a, id) == version(b, id)
            }
            Writers::Shared(keys) => {
                a.view().get_shared(&keys[which]) == b.view().get_shared(&keys[which])
            }
        }
    }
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
    fn new(number: usize, keys: usize) -> Result<Self, Error> {
        let (mut owner, mut courier) = (participant(number, keys, VALUE)?, host(999_999_999)?);
        round(&mut courier, &mut owner, BUDGET)?;
        Ok(Writer { owner, courier, key: key(number * keys) })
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
