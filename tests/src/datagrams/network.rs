//! A network of datagrams in virtual time. It knows no library, so benchmarks run others on it too.

use std::collections::{BTreeMap, BTreeSet};

use fastrand::Rng;

use super::link::Link;
use super::tcp::{Feedback, SEGMENT_BYTES, TcpFlow};

/// A process on the network. Its address is its index.
pub trait Process {
    /// Handles a datagram.
    fn receive(&mut self, datagram: &[u8], from: usize, now_ms: u64);

    /// Returns the datagrams to send, each after its address.
    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)>;

    /// The time until the next `transmit`.
    fn timeout_ms(&self) -> u64;
}

/// A datagram with its two addresses.
#[derive(Clone, Debug)]
pub struct Datagram {
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// The contents.
    pub bytes: Vec<u8>,
}

/// The name of a service. Each datagram to it reaches a random running process.
pub const SERVICE: usize = 9_000;

enum Arrival {
    Datagram(Datagram),
    /// For the sender of the flow at this position.
    Feedback(usize, Feedback),
}

/// Processes, and the datagrams between them. The same seed gives the same run.
pub struct Network<P> {
    /// Call [`pump`](Network::pump) after a change of one.
    pub processes: Vec<P>,
    /// The time, in milliseconds since 1970.
    pub now_ms: u64,
    /// The bounds of the time that a datagram takes.
    pub delay_ms: (u64, u64),
    /// The probability that a datagram from one address to another is lost.
    pub loss: Box<dyn Fn(usize, usize) -> f64>,
    /// The bytes that each process has sent.
    pub sent: Vec<u64>,
    /// The bytes of each process that were lost.
    pub lost: Vec<u64>,
    /// The downloads of other programs, which share the links.
    pub flows: Vec<TcpFlow>,
    /// If set, this collects all datagrams.
    pub log: Option<Vec<Datagram>>,
    rng: Rng,
    links: BTreeMap<usize, Link>,
    /// What is under way, by its time of arrival and a serial number.
    flying: BTreeMap<(u64, u64), Arrival>,
    serial: u64,
    /// The timeouts of the running processes, by address and by time.
    due: BTreeMap<usize, u64>,
    timers: BTreeSet<(u64, usize)>,
}

impl<P: Process> Network<P> {
    /// Creates a network without processes and without loss, in which a datagram takes 10 ms.
    pub fn new(seed: u64) -> Self {
        Network {
            processes: Vec::new(),
            now_ms: 1_800_000_000_000 + seed % 100_000 * 77_777,
            delay_ms: (10, 10),
            loss: Box::new(|_, _| 0.0),
            sent: Vec::new(),
            lost: Vec::new(),
            flows: Vec::new(),
            log: None,
            links: BTreeMap::new(),
            rng: Rng::with_seed(seed),
            flying: BTreeMap::new(),
            serial: 0,
            due: BTreeMap::new(),
            timers: BTreeSet::new(),
        }
    }

    /// Starts a process at the next address.
    pub fn add(&mut self, process: P) {
        self.processes.push(process);
        self.sent.push(0);
        self.lost.push(0);
        self.pump(self.processes.len() - 1);
    }

    /// Stops a process. It gets no datagram and no time until the next [`pump`](Network::pump).
    pub fn stop(&mut self, at: usize) {
        if let Some(due) = self.due.remove(&at) {
            self.timers.remove(&(due, at));
        }
    }

    /// The addresses of the processes that are not stopped.
    pub fn running(&self) -> impl Iterator<Item = usize> {
        self.due.keys().copied()
    }

    /// Sends what a process has to send, and sets its timer.
    pub fn pump(&mut self, from: usize) {
        for (to, bytes) in self.processes[from].transmit(self.now_ms) {
            let len = bytes.len() as u64;
            self.sent[from] += len;
            if !self.try_send(Datagram { from, to, bytes }) {
                self.lost[from] += len;
            }
        }
        self.stop(from);
        let due = self.now_ms + self.processes[from].timeout_ms().max(1);
        self.due.insert(from, due);
        self.timers.insert((due, from));
    }

    /// The link at an address.
    pub fn link(&mut self, at: usize) -> &mut Link {
        self.links.entry(at).or_default()
    }

    /// Puts a datagram on its way.
    pub fn send(&mut self, datagram: Datagram) {
        self.try_send(datagram);
    }

    /// Returns whether the datagram will arrive.
    fn try_send(&mut self, mut datagram: Datagram) -> bool {
        self.log.iter_mut().for_each(|log| log.push(datagram.clone()));
        if datagram.to == SERVICE {
            datagram.to = self.rng.choice(self.due.keys()).copied().unwrap_or(datagram.from);
        }
        let (from, to, now_ms) = (datagram.from, datagram.to, self.now_ms);
        let site = self.link(from).site;
        if self.rng.f64() < (self.loss)(from, to) {
            return false;
        }
        self.link(from).open_nat(to, now_ms);
        let len = datagram.bytes.len();
        let is_admitted = self.link(to).admits(from, site, now_ms);
        let Some(at) = self.carry(from, to, len, is_admitted) else { return false };
        self.schedule(at, Arrival::Datagram(datagram));
        true
    }

    /// Starts an endless download over the links of two addresses. Only these links lose its bytes.
    pub fn start_tcp(&mut self, from: usize, to: usize) {
        self.flows.push(TcpFlow::new(from, to));
        self.pump_tcp(self.flows.len() - 1);
    }

    /// Ends the downloads to an address.
    pub fn stop_tcp(&mut self, to: usize) {
        self.flows.iter_mut().filter(|flow| flow.to == to).for_each(|flow| flow.has_ended = true);
    }

    fn pump_tcp(&mut self, flow: usize) {
        let TcpFlow { from, to, .. } = self.flows[flow];
        let way_ms = self.link(from).delay_ms + self.link(to).delay_ms + self.delay_ms.0;
        while self.flows[flow].may_send() {
            let arrives_at = self.carry(from, to, SEGMENT_BYTES, true);
            let (at, feedback) = self.flows[flow].on_sent(arrives_at, way_ms, self.now_ms);
            self.schedule(at, Arrival::Feedback(flow, feedback));
        }
    }

    /// Returns the time at which `len` bytes have passed two links, unless they are lost. They load
    /// the first link even if NAT has not admitted them to the second.
    fn carry(&mut self, from: usize, to: usize, len: usize, is_admitted: bool) -> Option<u64> {
        let now_ms = self.now_ms;
        let sent_at = self.link(from).send(len, now_ms)?;
        if !is_admitted {
            return None;
        }
        let received_at = self.link(to).receive(len, now_ms)?;
        let far_ms = self.link(from).delay_ms + self.link(to).delay_ms;
        Some(sent_at.max(received_at) + far_ms + self.rng.u64(self.delay_ms.0..=self.delay_ms.1))
    }

    fn schedule(&mut self, at: u64, arrival: Arrival) {
        self.serial += 1;
        self.flying.insert((at, self.serial), arrival);
    }

    /// Runs the next event up to `end_ms`, and returns its process.
    fn step(&mut self, end_ms: u64) -> Option<usize> {
        let (due, sleeper) = self.timers.first().copied().unwrap_or((u64::MAX, 0));
        while let Some(first) = self.flying.first_entry().filter(|it| it.key().0 <= due.min(end_ms))
        {
            let ((at, _), arrival) = first.remove_entry();
            self.now_ms = at;
            match arrival {
                Arrival::Datagram(Datagram { from, to, bytes }) if self.due.contains_key(&to) => {
                    self.processes[to].receive(&bytes, from, at);
                    self.pump(to);
                    return Some(to);
                }
                Arrival::Datagram(_) => {}
                Arrival::Feedback(flow, feedback) => {
                    self.flows[flow].on_feedback(feedback, at);
                    self.pump_tcp(flow);
                }
            }
        }
        self.now_ms = due.min(end_ms);
        (due <= end_ms).then(|| self.pump(sleeper)).map(|()| sleeper)
    }

    /// Runs for some time, and shows `watch` each process after each of its events.
    pub fn watch(&mut self, ms: u64, mut watch: impl FnMut(usize, &P)) {
        let end_ms = self.now_ms + ms;
        while let Some(at) = self.step(end_ms) {
            watch(at, &self.processes[at]);
        }
    }

    /// Runs for some time. Returns the mean number of bytes that a running process has sent.
    pub fn run(&mut self, ms: u64) -> u64 {
        let before: u64 = self.sent.iter().sum();
        self.watch(ms, |_, _| {});
        (self.sent.iter().sum::<u64>() - before) / self.due.len().max(1) as u64
    }

    /// Returns the time until `holds` has been true for each running process, if that is in time.
    pub fn until(&mut self, max_ms: u64, holds: impl Fn(&P) -> bool) -> Option<u64> {
        let start_ms = self.now_ms;
        let mut open =
            BTreeSet::from_iter(self.running().filter(|at| !holds(&self.processes[*at])));
        while !open.is_empty() {
            let at = self.step(start_ms + max_ms)?;
            if open.contains(&at) && holds(&self.processes[at]) {
                open.remove(&at);
            }
        }
        Some(self.now_ms - start_ms)
    }
}
