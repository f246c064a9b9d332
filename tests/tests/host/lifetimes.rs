//! An own value with a TTL ends on time at every reader, also if its owner is frozen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Change, Config, Filter, Host, Mode, Ordering, Update};
use plasmid_tests::kit::{gossip, host, host_with, process, stream_round};
use plasmid_tests::reader::Reader;
use plasmid_tests::search;
use plasmid_tests::seeds::with_seeds;

const NOW: u64 = 1_766_000_000_000;
const OWNERS: usize = 2;
const HOSTS: usize = 5;

struct Fleet {
    rng: Rng,
    config: Config,
    hosts: Vec<Host>,
    readers: Vec<Reader>,
    /// How far the clock of each host is ahead.
    leads: Vec<u64>,
    now: u64,
    /// The true end of each value with a TTL, by owner and version.
    ends: BTreeMap<(usize, u64), u64>,
    frozen: BTreeSet<usize>,
}

impl Fleet {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let ordering = if rng.bool() { Ordering::Depth } else { Ordering::Breadth };
        let mut config = Config { ordering, ..Config::default() };
        config.state.history = rng.bool();
        Fleet {
            hosts: Vec::from_iter((0..HOSTS).map(|at| host_with([at as u8], config.clone()))),
            readers: vec![Reader::default(); HOSTS],
            leads: Vec::from_iter((0..HOSTS).map(|_| rng.u64(..100_000))),
            now: NOW,
            ends: BTreeMap::new(),
            frozen: BTreeSet::new(),
            rng,
            config,
        }
    }

    fn pass(&mut self, ms: u64) {
        self.now += ms;
        for at in (0..HOSTS).filter(|at| !self.frozen.contains(at)) {
            self.hosts[at].tick(Duration::from_millis(self.now + self.leads[at]));
        }
    }

    fn write(&mut self, owner: usize) {
        let Fleet { rng, hosts, .. } = self;
        let key = [rng.u8(..60)];
        let value = vec![1; if rng.u8(..50) == 0 { 1_500 } else { rng.usize(..9) }];
        let ttl = rng.u64(1..5_000);
        let host = &mut hosts[owner];
        let written = match rng.u8(..20) {
            0 => host.compact(None),
            1 | 2 => host.delete(&key),
            3..6 => host.set(&key, &value),
            _ => host.set_expiring(&key, &value, Duration::from_millis(ttl)).inspect(|version| {
                self.ends.insert((owner, *version), self.now + ttl);
            }),
        };
        written.expect("within the limits");
    }

    fn step(&mut self) {
        let [a, b] = [0; 2].map(|_| self.rng.usize(..HOSTS));
        let are_running = !self.frozen.contains(&a) && !self.frozen.contains(&b);
        match self.rng.u8(..40) {
            0 if a < OWNERS && !self.frozen.remove(&a) => _ = self.frozen.insert(a),
            1 if a >= OWNERS => {
                let snapshot = self.hosts[a].snapshot();
                let process = process(1, self.rng.u64(..));
                self.hosts[a] =
                    Host::restore(&snapshot, process, self.config.clone()).expect("a snapshot");
            }
            2..16 if a < OWNERS && are_running => (0..1 << b).for_each(|_| self.write(a)),
            16..30 if a != b && are_running => {
                let [a, b] = self.hosts.get_disjoint_mut([a, b]).expect("two hosts");
                match self.rng.u8(..4) {
                    0 => _ = stream_round(a, b, Mode::PushPull),
                    _ => gossip(a, b, self.rng.usize(512..1_400)),
                }
            }
            30..34 => _ = self.readers[a].page(&mut self.hosts[a], self.rng.usize(1..9)),
            34..38 => self.readers[a].catch_up(&mut self.hosts[a], self.rng.usize(1..9)),
            _ => {}
        }
        let ms = self.rng.u64(..100);
        self.pass(ms);
    }

    /// Checks that a host shows exactly those of an owner's values that it holds and that are live.
    fn check(&self, at: usize, owner: usize) {
        let Some(copy) = self.hosts[at].participant(&[owner as u8]) else { return };
        let own = self.hosts[owner].participant(copy.id()).expect("the own map");
        let is_replaced = |update: &Update<'_>| {
            own.history(update.key).first().is_none_or(|it| it.version > update.version)
        };
        let mut newest = BTreeMap::new();
        newest.extend(copy.updates().map(|update| (update.key, update)));
        newest.retain(|key, update| {
            let has_ended =
                self.ends.get(&(owner, update.version)).is_some_and(|it| *it <= self.now);
            // With a history, replaced values travel too, and their replacements come later.
            // Excuse: A dead owner.
            if self.config.state.history && is_replaced(update) {
                return copy.get(key).is_some();
            }
            let is_live = update.value.is_some() && !has_ended;
            assert_eq!(copy.get(key).is_some(), is_live, "{update:?} of {owner} at {at}");
            is_live
        });
        assert_eq!(copy.len(), newest.len());
        assert!(copy.entries().into_iter().eq(newest.into_values()));
    }
}

search!(own_values_end_on_time_at_every_reader, quick: 10, long: 100);
fn own_values_end_on_time_at_every_reader(runs: u64) {
    with_seeds(runs, |seed| {
        let mut fleet = Fleet::new(seed);
        fleet.pass(0);
        for _ in 0..600 {
            fleet.step();
            for at in (0..HOSTS).filter(|at| !fleet.frozen.contains(at)) {
                (0..OWNERS).for_each(|owner| fleet.check(at, owner));
            }
        }
    });
}

#[test]
fn the_feed_reports_either_the_end_of_a_value_or_its_delete() {
    for reads_in_between in [true, false] {
        let [mut owner, mut reader] = ["owner", "reader"].map(host);
        [&mut owner, &mut reader]
            .into_iter()
            .for_each(|host| host.tick(Duration::from_millis(NOW)));
        owner.set_expiring(b"ready", b"1", Duration::from_secs(2)).expect("a small value");
        gossip(&mut owner, &mut reader, 1_400);
        let mut cursor = reader.changes(None, 100, Filter::default()).cursor;
        let mut deletes = |reader: &mut Host| {
            let changes = reader.changes(Some(&cursor), 100, Filter::default());
            assert!(changes.list.iter().all(|it| matches!(it, Change::Delete { .. })));
            cursor = changes.cursor;
            changes.list.len()
        };
        [&mut owner, &mut reader]
            .into_iter()
            .for_each(|host| host.tick(Duration::from_millis(NOW + 2_000)));
        if reads_in_between {
            assert_eq!(deletes(&mut reader), 1);
        }
        gossip(&mut owner, &mut reader, 1_400);
        assert_eq!(deletes(&mut reader), usize::from(!reads_in_between));
    }
}
