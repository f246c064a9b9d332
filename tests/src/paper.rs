//! The setting of the Scuttlebutt paper's experiments, with real hosts and real datagrams.
//!
//! Each host has 64 keys, and starts one round a period with a random peer, at a phase of its own.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::wire::Message;
use plasmid_core::{Config, Host, Process};

const KEYS: usize = 64;

/// A host looks at its clock, and can write, at this interval.
const TICK_MS: u64 = 200;

/// The sizes of values, from 4 bytes.
pub type Sizes = RangeInclusive<usize>;

/// The limit on a message.
#[derive(Clone, Copy, Debug)]
pub enum Mtu {
    /// A budget.
    Bytes(usize),
    /// The paper's limit. The budgets are tuned, so that full messages have this mean of updates.
    Updates(usize),
}

/// The share of the messages that meets each fault.
#[derive(Clone, Copy, Debug, Default)]
pub struct Faults {
    /// The message never arrives.
    pub lost: f64,
    /// It arrives up to five seconds later.
    pub late: f64,
    /// It arrives once more, up to five seconds later.
    pub repeated: f64,
}

/// A host and its program.
#[derive(Debug)]
pub struct Member {
    /// The host.
    pub host: Host,
    /// The writes a second that the program attempts. It follows the host's advice.
    pub rate: f64,
    /// The sizes of its values.
    pub sizes: Sizes,
    /// The bytes of all its values so far.
    pub written: usize,
    due: f64,
    phases_ms: [u64; 2],
    /// The times of the writes of each key. A value starts with their number.
    writes_ms: Vec<Vec<u64>>,
}

/// A datagram, with its receiver, its sender, and its number in the round.
#[derive(Clone, Debug)]
struct Datagram(usize, usize, usize, Vec<u8>);

/// A cluster in virtual time. Its public fields can change between two seconds.
#[derive(Debug)]
pub struct Experiment {
    /// The running members.
    pub members: Vec<Member>,
    /// The limit on a message.
    pub mtu: Mtu,
    /// The faults of the network.
    pub faults: Faults,
    /// The time between two rounds of a host. It starts as a second.
    pub period_ms: u64,
    /// Whether all other hosts start their rounds with the first one.
    pub is_star: bool,
    /// The bytes that a SynAck and an Ack need for an update, with all headers.
    update_bytes: [f64; 2],
    late: BTreeMap<u64, Vec<Datagram>>,
    config: Config,
    sizes: Sizes,
    now_ms: u64,
    rng: Rng,
}

impl Experiment {
    /// Creates hosts that have written nothing. Their values will have one of these `sizes`.
    pub fn new(hosts: usize, mut config: Config, sizes: Sizes, mtu: Mtu, seed: u64) -> Self {
        config.state.history = false;
        let mut all = Experiment {
            members: Vec::new(),
            mtu,
            faults: Faults::default(),
            period_ms: 1000,
            is_star: false,
            update_bytes: [*sizes.end() as f64 + 20.0; 2],
            late: BTreeMap::new(),
            config,
            sizes,
            now_ms: 0,
            rng: Rng::with_seed(seed),
        };
        all.members = (0..hosts).map(|at| all.member(at)).collect();
        all
    }

    /// Creates a new process for the member at this index.
    pub fn member(&mut self, at: usize) -> Member {
        let (seed, id) = (self.rng.u64(..), (at as u16).to_be_bytes());
        let process = Process { generation: 1 + self.now_ms, nonce: seed, seed };
        Member {
            host: Host::new(&id, process, self.config.clone()).expect("valid options"),
            rate: 0.0,
            sizes: self.sizes.clone(),
            written: 0,
            due: self.rng.f64(),
            phases_ms: [self.rng.u64(..TICK_MS), self.rng.u64(..1 << 32)],
            writes_ms: vec![Vec::new(); KEYS],
        }
    }

    /// Lets each member write each key.
    pub fn fill(&mut self) {
        for member in &mut self.members {
            (0..KEYS).for_each(|key| member.write(key, self.now_ms, &mut self.rng));
        }
    }

    /// Runs the cluster for a second.
    pub fn run_second(&mut self) {
        let (start_ms, count, mut events) = (self.now_ms, self.members.len(), Vec::new());
        for (at, Member { phases_ms: [tick, round], .. }) in self.members.iter().enumerate() {
            events.extend((*tick..1000).step_by(TICK_MS as usize).map(|ms| (ms, at, false)));
            let first = self.period_ms - 1 - (start_ms + round) % self.period_ms;
            events.extend((first..1000).step_by(self.period_ms as usize).map(|ms| (ms, at, true)));
        }
        events.sort_unstable();
        for (ms, at, is_round) in events {
            self.now_ms = start_ms + ms;
            while let Some(due) = self.late.first_entry().filter(|it| *it.key() <= self.now_ms) {
                due.remove().into_iter().for_each(|datagram| self.deliver(datagram));
            }
            if is_round {
                let (any, budget) = ((at + self.rng.usize(1..count)) % count, self.budget(0));
                let peer = if self.is_star && at > 0 { 0 } else { any };
                let syn = self.members[at].host.initiate(budget).expect("a valid budget");
                self.send(Datagram(peer, at, 0, syn));
            } else {
                self.members[at].tick(self.now_ms, &mut self.rng);
            }
        }
        self.now_ms = start_ms + 1000;
    }

    fn budget(&self, kind: usize) -> usize {
        match self.mtu {
            Mtu::Bytes(bytes) => bytes,
            Mtu::Updates(count) => (count as f64 * self.update_bytes[kind]) as usize,
        }
    }

    fn send(&mut self, datagram: Datagram) {
        let Faults { lost, late, repeated } = self.faults;
        let [is_lost, is_late, is_repeated] = [lost, late, repeated].map(|it| self.rng.f64() < it);
        if !is_lost && (is_late || is_repeated) {
            self.late
                .entry(self.now_ms + self.rng.u64(1..5000))
                .or_default()
                .push(datagram.clone());
        }
        if !is_lost && !is_late {
            self.deliver(datagram);
        }
    }

    fn deliver(&mut self, Datagram(to, from, number, bytes): Datagram) {
        let (kind, budget) = (number.min(1), self.budget(number.min(1)));
        let Some(member) = self.members.get_mut(to) else { return };
        let answer = member.host.receive(&bytes, budget).expect("a valid message");
        let Some(answer) = answer.message else { return };
        let max = if self.config.pad_datagrams { budget.min(3 * bytes.len()) } else { budget };
        assert!(answer.len() <= max, "an answer of {} bytes exceeds {max}", answer.len());
        if let (Mtu::Updates(goal), 0) = (self.mtu, self.rng.u8(..4))
            && let Ok(message @ Message { more: Some(_), .. }) = Message::decode(&answer)
        {
            let count: usize = message.updates().map(|it| it.entries.count()).sum();
            self.update_bytes[kind] *= (goal as f64 / count.max(1) as f64).powf(0.1);
        }
        self.send(Datagram(from, to, number + 1, answer));
    }

    /// Returns the staleness of each stale key that `observer` has of these owners: the seconds
    /// since the first write that it lacks.
    pub fn stale(&self, observer: usize, owners: impl IntoIterator<Item = usize>) -> Vec<f64> {
        let mut ages = Vec::new();
        for Member { host, writes_ms, .. } in owners.into_iter().map(|at| &self.members[at]) {
            let copy = self.members[observer].host.participant(host.id());
            let copy = copy.filter(|copy| copy.generation() == host.generation());
            for (key, times) in (0..).zip(writes_ms) {
                let held = copy.and_then(|copy| copy.get(&[key])?.first_chunk().copied());
                let lacked = times.get(held.map_or(0, u32::from_be_bytes) as usize);
                ages.extend(lacked.map(|at| (self.now_ms - at) as f64 / 1000.0));
            }
        }
        ages
    }
}

impl Member {
    /// Makes the program attempt `rate` writes a second, with flow control.
    pub fn desire(&mut self, rate: f64) {
        self.rate = rate;
        self.host.set_writes_per_minute((rate * 60.0).ceil() as u64);
    }

    /// The writes a second that the host advises, if all values have one size.
    pub fn advised_rate(&self) -> f64 {
        let entry_bytes = self.sizes.end() + 5;
        self.host.write_pace().map_or(self.rate, |pace| pace as f64 / 1000.0 / entry_bytes as f64)
    }

    fn tick(&mut self, now_ms: u64, rng: &mut Rng) {
        self.host.tick(Duration::from_millis(now_ms));
        self.due = self.due.min(1.0) + self.rate * TICK_MS as f64 / 1000.0;
        while self.due > 1.0 && self.host.write_delay().is_zero() {
            self.due -= 1.0;
            self.write(rng.usize(..KEYS), now_ms, rng);
        }
    }

    fn write(&mut self, key: usize, now_ms: u64, rng: &mut Rng) {
        self.writes_ms[key].push(now_ms);
        let mut value = (self.writes_ms[key].len() as u32).to_be_bytes().to_vec();
        value.resize(rng.usize(self.sizes.clone()), 0);
        self.written += value.len();
        self.host.set(&[key as u8], &value).expect("a small value");
    }
}

/// The arithmetic mean.
pub fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// The highest value, or 0.
pub fn max(values: &[f64]) -> f64 {
    values.iter().copied().fold(0.0, f64::max)
}

/// Jain's index of fairness. It is 1 if all values are equal.
pub fn jain(values: &[f64]) -> f64 {
    mean(values).powi(2) / mean(&Vec::from_iter(values.iter().map(|it| it * it)))
}
