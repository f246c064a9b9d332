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

/// The name of a service. Each datagram to it reaches a random running process.
pub const SERVICE: usize = 9_000;

/// NAT admits the datagrams of an address for this long after the last datagram to it.
const NAT_MS: u64 = 30_000;

/// What connects one process with the network. By default, it has no limits.
#[derive(Clone, Debug, Default)]
pub struct Link {
    /// The bytes that leave in a second. The rest waits in a queue.
    pub upload: Option<u64>,
    /// Likewise, the bytes that arrive.
    pub download: Option<u64>,
    /// A datagram that would wait longer in a queue is lost.
    pub queue_ms: Option<u64>,
    /// The further time that each datagram takes, in both directions.
    pub delay_ms: u64,
    /// Longer datagrams are lost in both directions.
    pub mtu: Option<usize>,
    /// Whether only the addresses to which the process has recently sent can reach it.
    pub has_nat: bool,
    /// The processes of one site reach each other despite NAT.
    pub site: Option<u8>,
    /// The times at which the two queues are empty.
    uploads_until: u64,
    downloads_until: u64,
    /// Behind NAT, the time of the last datagram to each address.
    sent_at: BTreeMap<usize, u64>,
}

impl Link {
    /// Returns the time at which a datagram has left, unless it is lost.
    fn send(&mut self, datagram: &Datagram, now_ms: u64) -> Option<u64> {
        if self.has_nat {
            self.sent_at.insert(datagram.to, now_ms);
        }
        self.uploads_until = self.pass(datagram, self.upload, self.uploads_until, now_ms)?;
        Some(self.uploads_until)
    }

    /// Returns the time at which a datagram from `site` has arrived, unless it is lost.
    fn receive(&mut self, datagram: &Datagram, site: Option<u8>, now_ms: u64) -> Option<u64> {
        let is_local = site.is_some() && site == self.site;
        if self.has_nat && !is_local && self.sent_at.get(&datagram.from)? + NAT_MS < now_ms {
            return None;
        }
        self.downloads_until = self.pass(datagram, self.download, self.downloads_until, now_ms)?;
        Some(self.downloads_until)
    }

    /// Returns the time at which a datagram has passed a queue that is busy until `busy_ms`.
    fn pass(
        &self,
        datagram: &Datagram,
        speed: Option<u64>,
        busy_ms: u64,
        now_ms: u64,
    ) -> Option<u64> {
        let len = datagram.bytes.len();
        let is_too_long = self.mtu.is_some_and(|mtu| len > mtu);
        if is_too_long || self.queue_ms.is_some_and(|max_ms| busy_ms > now_ms + max_ms) {
            return None;
        }
        Some(busy_ms.max(now_ms) + speed.map_or(0, |speed| len as u64 * 1000 / speed))
    }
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
    /// If set, this collects all datagrams.
    pub log: Option<Vec<Datagram>>,
    rng: Rng,
    links: BTreeMap<usize, Link>,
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
            now_ms: 1_800_000_000_000 + seed % 100_000 * 77_777,
            delay_ms: (10, 10),
            loss: Box::new(|_, _| 0.0),
            sent: Vec::new(),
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

    /// The link at an address.
    pub fn link(&mut self, at: usize) -> &mut Link {
        self.links.entry(at).or_default()
    }

    /// Puts a datagram on its way.
    pub fn send(&mut self, mut datagram: Datagram) {
        self.log.iter_mut().for_each(|log| log.push(datagram.clone()));
        if datagram.to == SERVICE {
            datagram.to = self.rng.choice(self.due.keys()).copied().unwrap_or(datagram.from);
        }
        let now_ms = self.now_ms;
        let site = self.link(datagram.from).site;
        if self.rng.f64() >= (self.loss)(datagram.from, datagram.to)
            && let Some(sent_at) = self.link(datagram.from).send(&datagram, now_ms)
            && let Some(received_at) = self.link(datagram.to).receive(&datagram, site, now_ms)
        {
            self.serial += 1;
            let far_ms = self.link(datagram.from).delay_ms + self.link(datagram.to).delay_ms;
            let delay_ms = far_ms + self.rng.u64(self.delay_ms.0..=self.delay_ms.1);
            let at = sent_at.max(received_at) + delay_ms;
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
