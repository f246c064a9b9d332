//! Random deployments, with partitions, outdated files, limits, late clocks and new members.
//!
//! Host 0, the *keeper*, never loses state: it restarts from its current disk, or hands over to a
//! new process. So no value that it has seen replaced may be live in the end. There is one
//! exception: a value that a later process with the id of its writer has overwritten. Only that
//! process enters it into its ledger, and can lose its state before the keeper has taken that.
//!
//! No live value may be set aside. That has an exception too: a process starts without a value of
//! its own id whose time is still ahead of its clock. The span of that process then covers it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Host, Limits};
use plasmid_tests::seeds::{Coverage, run_all};

use super::cluster::{Disk, Stored, Time, config, datagrams, overflow, rounds, set};

const HOSTS: usize = 4;
const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

/// A key, and the version of one of its writes.
type Write = (Vec<u8>, u64);

struct Run {
    rng: Rng,
    time: Time,
    hosts: Vec<Host>,
    disks: Vec<Disk>,
    /// How late the clock of each machine is.
    behind_ms: [u64; HOSTS],
    /// The side of the partition that each machine is on.
    sides: [bool; HOSTS],
    backups: Vec<Option<Stored>>,
    /// The highest version that each key has had.
    newest: BTreeMap<Vec<u8>, u64>,
    /// The keeper's permanent values, and those that it has seen replaced.
    kept: BTreeSet<Write>,
    dead: BTreeSet<Write>,
    set_aside: BTreeSet<Write>,
    /// The values that a process has loaded, and whose writer has had its id. Each has that id.
    inherited: BTreeMap<Write, Vec<u8>>,
    /// The values of its own id that a process has lacked at its start, and that were ahead of it.
    missed_ahead: BTreeSet<Write>,
}

#[test]
#[ignore = "a long search"]
fn no_deleted_key_returns_and_no_live_key_is_set_aside() {
    run_all(150, &[("values set aside", 0.5), ("live values", 1.0)], |seed| {
        let mut run = Run::new(seed);
        for _ in 0..run.rng.u32(50..250) {
            run.step();
            run.check();
        }
        run.finish()
    });
}

fn values(host: &Host) -> BTreeSet<Write> {
    let writes = host.view().shared_writes();
    let values = writes.filter(|write| write.value.is_some() && write.end_ms.is_none());
    values.map(|write| (write.key.to_vec(), write.version)).collect()
}

impl Run {
    fn new(seed: u64) -> Self {
        let (mut rng, time) = (Rng::with_seed(seed), Time::new());
        let behind_ms = [0, 0, rng.u64(..3) * 40_000, rng.u64(..2) * 7_200_000];
        let start = |at: usize| time.start_with(&format!("m{at}"), config(), behind_ms[at]);
        let mut hosts: Vec<Host> = (0..HOSTS).map(start).collect();
        let disks = hosts.iter_mut().map(Disk::new).collect();
        Run {
            rng,
            time,
            hosts,
            disks,
            behind_ms,
            sides: [false; HOSTS],
            backups: vec![None; HOSTS],
            newest: BTreeMap::new(),
            kept: BTreeSet::new(),
            dead: BTreeSet::new(),
            set_aside: BTreeSet::new(),
            inherited: BTreeMap::new(),
            missed_ahead: BTreeSet::new(),
        }
    }

    fn step(&mut self) {
        let Run { rng, time, hosts, .. } = self;
        time.pass(if rng.u8(..20) == 0 { 100_000 } else { rng.u64(..2000) });
        let (at, key) = (rng.usize(..HOSTS), KEYS[rng.usize(..KEYS.len())].as_bytes());
        let peer = (at + rng.usize(1..HOSTS)) % HOSTS;
        let [host, other] = hosts.get_disjoint_mut([at, peer]).expect("two hosts");
        let is_connected = self.sides[at] == self.sides[peer];
        let id = format!("m{at}/{}", if rng.bool() { 0 } else { rng.u32(..) });
        match rng.u8(..40) {
            // A host with a small limit can refuse these.
            0..6 => drop(host.set_shared(key, &vec![7; [2, 2, 300, 900][rng.usize(..4)]], None)),
            6..9 => drop(host.delete_shared(key)),
            9 => drop(host.set_shared(key, b"", Some(Duration::from_secs(rng.u64(1..100))))),
            10..13 => overflow(host),
            13..15 => {
                let mut visitor = time.start(&format!("plasmid-visitor:{}", rng.u64(..)));
                set(&mut visitor, KEYS[rng.usize(..KEYS.len())]);
                rounds(&mut visitor, host, 1);
            }
            15..24 if is_connected => _ = datagrams(host, other, 600, rng.usize(1..5)),
            24..32 if is_connected => rounds(host, other, 1),
            32 => self.sides = [false, rng.bool(), rng.bool(), rng.bool()],
            33..35 => self.backups[at] = rng.choice(self.disks[at].forms(host)),
            35..38 => {
                let stored = match &self.backups[at] {
                    Some(backup) if at > 0 => backup.clone(),
                    _ => rng.choice(self.disks[at].forms(host)).expect("three forms"),
                };
                *host = time.restore(&id, &stored, self.behind_ms[at]);
                self.disks[at] = Disk::new(host);
                self.note_restart(at);
            }
            38..40 => {
                let value_bytes = if at > 0 && rng.bool() { 100 } else { 1000 };
                let config =
                    Config { limits: Limits { value_bytes, ..config().limits }, ..config() };
                let id = format!("m{at}/{}", rng.u32(..));
                let mut next = time.start_with(&id, config, self.behind_ms[at]);
                rounds(&mut next, host, if at == 0 { 3 } else { rng.usize(..2) });
                self.disks[at] = Disk::new(&mut next);
                *host = next;
            }
            _ => {}
        }
        self.disks.iter_mut().zip(&mut self.hosts).for_each(|(disk, host)| disk.save(host));
    }

    /// Records the values of a restarted process's id for which the two exceptions hold.
    fn note_restart(&mut self, at: usize) {
        let host = &self.hosts[at];
        let loaded = values(host);
        let now_ms = self.time.pass(0) - self.behind_ms[at];
        for write in self.hosts.iter().flat_map(|it| it.view().shared_writes()) {
            if write.writer != host.id() {
                continue;
            }
            let value = (write.key.to_vec(), write.version);
            if loaded.contains(&value) {
                self.inherited.insert(value, host.id().into());
            } else if write.time_ms > now_ms {
                self.missed_ahead.insert(value);
            }
        }
    }

    fn check(&mut self) {
        for write in self.hosts.iter().flat_map(|host| host.view().shared_writes()) {
            let newest = self.newest.entry(write.key.to_vec()).or_default();
            *newest = write.version.max(*newest);
        }
        for write in self.hosts.iter().flat_map(|host| host.view().set_aside_writes()) {
            let value = (write.key.to_vec(), write.version);
            let is_replaced = write.version < self.newest[write.key];
            // Excuse: Forgotten deletes.
            assert!(is_replaced || self.missed_ahead.contains(&value), "{write:?} is set aside");
            self.set_aside.insert(value);
        }
        let keeper = self.hosts[0].view();
        let is_replaced = |old: &&Write| {
            let Some(new) = keeper.shared_write(&old.0) else { return false };
            // Excuse: Forgotten deletes.
            let is_by_successor = self.inherited.get(old).is_some_and(|id| id == new.writer);
            let is_overwrite = new.value.is_some() && new.end_ms.is_none();
            new.version > old.1 && !(is_by_successor && is_overwrite)
        };
        self.dead.extend(self.kept.iter().filter(is_replaced).cloned());
        self.kept = values(&self.hosts[0]);
        assert_eq!(self.kept.intersection(&self.dead).next(), None, "a value is back");
    }

    fn finish(mut self) -> Coverage {
        let mut live: BTreeSet<Write> = self.hosts.iter().flat_map(values).collect();
        live.retain(|(key, version)| self.newest[key] == *version);
        live.retain(|value| !self.missed_ahead.contains(value));
        // This lifts the limits.
        for (at, host) in self.hosts.iter_mut().enumerate() {
            *host = self.time.restore("", &Stored::Snapshot(host.snapshot()), self.behind_ms[at]);
        }
        // A late host is sent the stubs of expired values until its own clock agrees.
        self.time.pass(100_000 + self.behind_ms.iter().max().expect("four hosts"));
        self.hosts.iter_mut().for_each(|host| host.tick(host.view().now().expect("a clock")));
        assert!((0..20).any(|_| self.all_rounds() == 0), "the hosts never stop sending");
        let end = values(&self.hosts[0]);
        assert!(self.hosts.iter().all(|host| values(host) == end), "the hosts differ");
        assert_eq!(live.difference(&end).next(), None, "a live value is lost");
        let counts = [("values set aside", self.set_aside.len()), ("live values", live.len())];
        counts.map(|(name, count)| (name, count as u64)).into()
    }

    /// Returns the number of shared writes that were sent.
    fn all_rounds(&mut self) -> usize {
        let pairs = (0..HOSTS).flat_map(|a| (0..HOSTS).map(move |b| [a, b]));
        let round = |pair| {
            let Ok([a, b]) = self.hosts.get_disjoint_mut(pair) else { return 0 };
            let writes = datagrams(a, b, 60_000, 4);
            self.check();
            writes
        };
        pairs.map(round).sum()
    }
}
