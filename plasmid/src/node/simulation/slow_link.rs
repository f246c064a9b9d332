//! A cluster with a slow link, and programs that write across it. An *office* is a group of
//! machines behind that link. The other machines are in the *centre*.

use std::collections::VecDeque;
use std::time::Duration;

use fastrand::Rng;

use crate::node::simulation::bottleneck::Bottleneck;
use crate::node::simulation::checks::{MS, SECOND};
use crate::node::simulation::tcp::Cluster;

/// The programs write at this interval.
pub(super) const STEP: Duration = Duration::from_millis(100);

/// The most bytes that the wire format adds to a value, with its key.
const FRAMING: usize = 60;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Shared,
    Own,
    Broadcast,
}

/// Programs write steadily, and one of them adds a burst.
#[derive(Clone, Copy, Debug)]
pub(super) struct Life {
    pub(super) centre: usize,
    pub(super) office: usize,
    pub(super) per_machine: usize,
    pub(super) has_zones: bool,
    /// Whether the office writes. Otherwise the centre does.
    pub(super) is_upload: bool,
    /// The bytes that the link carries in a second.
    pub(super) rate: u32,
    pub(super) queue: Duration,
    pub(super) delay: Duration,
    pub(super) kind: Kind,
    pub(super) value_len: usize,
    /// The share of the link that the steady writes take.
    pub(super) load: f64,
    /// The time that an idle link would need for the burst.
    pub(super) burst: Duration,
}

/// Five machines use half of a link of 4 Mbit/s, and a job adds 2 MB.
pub(super) const BRANCH: Life = Life {
    centre: 5,
    office: 1,
    per_machine: 1,
    has_zones: false,
    is_upload: false,
    rate: 500_000,
    queue: Duration::from_millis(200),
    delay: Duration::from_millis(1),
    kind: Kind::Shared,
    value_len: 5_000,
    load: 0.5,
    burst: Duration::from_secs(4),
};

impl Life {
    pub(super) fn random(seed: u64) -> Life {
        let mut rng = Rng::with_seed(seed);
        Life {
            centre: rng.usize(1..=8),
            office: rng.usize(1..=3),
            per_machine: rng.usize(1..=2),
            has_zones: rng.bool(),
            is_upload: rng.u8(..4) == 0,
            rate: rng.u32(100_000..=1_000_000),
            queue: MS * rng.u32(10..=500),
            delay: MS * rng.u32(1..=50),
            kind: [Kind::Shared, Kind::Shared, Kind::Own, Kind::Broadcast][rng.usize(..4)],
            value_len: [300, 2_000, 10_000][rng.usize(..3)],
            load: [0.0, 0.2, 0.5][rng.usize(..3)],
            burst: SECOND * rng.u32(2..=12),
        }
    }

    /// The number of machines or zones to which the link must carry each change.
    pub(super) const fn copies(&self) -> usize {
        match (self.has_zones, self.is_upload) {
            (true, _) => 1,
            (false, true) => self.centre,
            (false, false) => self.office,
        }
    }

    /// The number of values that fill the link for `time`.
    pub(super) fn values_in(&self, time: Duration) -> f64 {
        let bytes = f64::from(self.rate) * time.as_secs_f64();
        bytes / ((self.value_len + FRAMING) * self.copies()) as f64
    }
}

/// A cluster that lives a [`Life`].
pub(super) struct Run {
    pub(super) life: Life,
    pub(super) cluster: Cluster,
    pub(super) writers: Vec<usize>,
    pub(super) readers: Vec<usize>,
    /// The number of values that the programs have written.
    pub(super) written: usize,
    /// The keys that some reader may lack, oldest first, each with its writer and its time.
    in_transit: VecDeque<(String, usize, Duration)>,
    /// The longest time by which a reader has understated how far it is behind.
    pub(super) understated: Duration,
    /// The steady writes that are due, with a fraction.
    due: f64,
}

impl Run {
    pub(super) fn new(life: Life, seed: u64) -> Run {
        let mut cluster = Cluster::switched_off(life.centre + life.office, life.per_machine, seed);
        cluster.network.records = Some(vec![0]);
        cluster.network.zone_delay = life.delay;
        cluster.network.bottlenecks = vec![Bottleneck::new(life.rate, life.queue); 2];
        for node in &mut cluster.nodes {
            let zone = usize::from(node.machine >= life.centre);
            cluster.network.machines[node.machine].zone = zone;
            node.place.zone = life.has_zones.then(|| format!("zone-{zone}"));
        }
        let mut order = Vec::from_iter(0..cluster.nodes.len());
        cluster.rng.shuffle(&mut order[1..]);
        let mut cluster = cluster.settle_in_order(order);
        cluster.follow();
        let is_writer = |at: &usize| (cluster.nodes[*at].machine >= life.centre) == life.is_upload;
        let (writers, readers) = (0..cluster.nodes.len()).partition(is_writer);
        Run {
            life,
            cluster,
            writers,
            readers,
            written: 0,
            in_transit: VecDeque::new(),
            understated: Duration::ZERO,
            due: 0.0,
        }
    }

    pub(super) fn write(&mut self, at: usize, count: usize) {
        for _ in 0..count {
            self.written += 1;
            let key = (self.written % 60_000).to_string();
            let value = vec![0; self.life.value_len];
            if self.life.kind != Kind::Broadcast {
                self.in_transit.push_back((key.clone(), at, self.cluster.now));
            }
            let host = self.cluster.host(at).expect("a running node");
            match self.life.kind {
                Kind::Shared => host.shared().set(key, value).map(drop),
                Kind::Own => host.set(key, value).map(drop),
                Kind::Broadcast => host.broadcast("news", value).map(drop),
            }
            .expect("space for the value");
        }
        self.cluster.perform_actions(at);
    }

    pub(super) fn random_writer(&mut self) -> usize {
        self.writers[self.cluster.rng.usize(..self.writers.len())]
    }

    /// The oldest of these nodes.
    pub(super) fn gateway(&self, nodes: &[usize]) -> usize {
        let started_at =
            |at: &&usize| self.cluster.nodes[**at].process.as_ref().map(|it| it.started_at);
        *nodes.iter().min_by_key(started_at).expect("a node")
    }

    /// Lets the programs write steadily for `time`.
    pub(super) fn work(&mut self, time: Duration) {
        for _ in 0..time.div_duration_f64(STEP).ceil() as u32 {
            self.due += self.life.load * self.life.values_in(STEP);
            let count = self.due as usize;
            self.due -= count as f64;
            let at = self.random_writer();
            self.write(at, count);
            self.cluster.advance(STEP);
            self.compare_lags();
        }
    }

    /// Compares the age of the oldest key in transit with what the readers that lack it report.
    fn compare_lags(&mut self) {
        while let Some((key, writer, written_at)) = self.in_transit.front() {
            let mut lacking = self.readers.clone();
            lacking.retain(|at| !self.has_key(*at, key, *writer));
            let age = self.cluster.now - *written_at;
            if let Some(behind) = lacking.iter().map(|at| self.behind(*at)).min() {
                self.understated = self.understated.max(age.saturating_sub(behind));
                return;
            }
            self.in_transit.pop_front();
        }
    }

    fn has_key(&self, at: usize, key: &str, writer: usize) -> bool {
        if self.life.kind == Kind::Shared {
            return self.cluster.has_flag(at, key);
        }
        let host = self.cluster.host(at).expect("a running node");
        host.get_from(&self.cluster.nodes[writer].id, key).expect("an open host").is_some()
    }

    /// Lets each writer set an own and a shared flag. Returns the time until all readers have them.
    pub(super) fn time_flags(&mut self) -> Duration {
        let start = self.cluster.now;
        let flag = |at| format!("flag {at} {start:?}");
        for &at in &self.writers {
            self.cluster.host(at).expect("a node").set(flag(at), "on").expect("an open host");
            self.cluster.set_flag(at, &flag(at));
        }
        let has_flags = |cluster: &Cluster, reader: usize, at: usize| {
            let host = cluster.host(reader).expect("a running node");
            let own = host.get_from(&cluster.nodes[at].id, flag(at)).expect("an open host");
            own.is_some() && cluster.has_flag(reader, &flag(at))
        };
        for reader in self.readers.clone() {
            for at in self.writers.clone() {
                while !has_flags(&self.cluster, reader, at) {
                    assert!(self.cluster.now < start + 100 * SECOND, "{:?}", self.life);
                    self.work(STEP);
                }
            }
        }
        self.cluster.now - start
    }

    /// The bytes that the link has carried from the writers to the readers.
    pub(super) fn carried(&self) -> u64 {
        self.cluster.network.bottlenecks[usize::from(!self.life.is_upload)].carried
    }

    /// The bytes that the link must carry for the values so far.
    pub(super) fn needed(&self) -> u64 {
        (self.written * (self.life.value_len + FRAMING) * self.life.copies()) as u64
    }

    pub(super) fn behind(&self, at: usize) -> Duration {
        self.cluster.mailbox(at).stats().behind
    }

    pub(super) fn problems(&self, at: usize) -> Vec<String> {
        self.cluster.mailbox(at).status(|status| status.problems.list())
    }
}
