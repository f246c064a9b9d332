//! A network of datagrams in virtual time. It knows no library, so benchmarks run others on it too.

use std::collections::{BTreeMap, BTreeSet};

use fastrand::Rng;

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
    /// The speed of the link of each process, whose queue has no limit. 0 is no limit.
    pub bytes_per_second: u64,
    /// The bytes that each process has sent.
    pub sent: Vec<u64>,
    /// If set, this collects all datagrams.
    pub log: Option<Vec<Datagram>>,
    rng: Rng,
    /// The time at which the queue of each link is empty.
    busy_until: BTreeMap<usize, u64>,
    /// The datagrams under way, by their time of arrival and a serial number.
    flying: BTreeMap<(u64, u64), Datagram>,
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
            now_ms: 1_800_000_000_000 + seed * 77_777,
            delay_ms: (10, 10),
            loss: Box::new(|_, _| 0.0),
            sent: Vec::new(),
            log: None,
            bytes_per_second: 0,
            busy_until: BTreeMap::new(),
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
            self.sent[from] += bytes.len() as u64;
            self.send(Datagram { from, to, bytes });
        }
        self.stop(from);
        let due = self.now_ms + self.processes[from].timeout_ms().max(1);
        self.due.insert(from, due);
        self.timers.insert((due, from));
    }

    /// Puts a datagram on its way.
    pub fn send(&mut self, datagram: Datagram) {
        self.log.iter_mut().for_each(|log| log.push(datagram.clone()));
        if self.rng.f64() >= (self.loss)(datagram.from, datagram.to) {
            self.serial += 1;
            let busy_ms = (datagram.bytes.len() as u64 * 1000).checked_div(self.bytes_per_second);
            let sent_at = self.busy_until.entry(datagram.from).or_default();
            *sent_at = self.now_ms.max(*sent_at) + busy_ms.unwrap_or(0);
            let at = *sent_at + self.rng.u64(self.delay_ms.0..=self.delay_ms.1);
            self.flying.insert((at, self.serial), datagram);
        }
    }

    /// Runs the next event up to `end_ms`, and returns its process.
    fn step(&mut self, end_ms: u64) -> Option<usize> {
        let (due, sleeper) = self.timers.first().copied().unwrap_or((u64::MAX, 0));
        while let Some(first) = self.flying.first_entry().filter(|it| it.key().0 <= due.min(end_ms))
        {
            let ((at, _), Datagram { from, to, bytes }) = first.remove_entry();
            if self.due.contains_key(&to) {
                self.now_ms = at;
                self.processes[to].receive(&bytes, from, at);
                self.pump(to);
                return Some(to);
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
