//! A few machines with workers as Gunicorn runs them: on default ports, with seeds that have none.
//!
//! A reload starts all new workers, and ends the old ones a moment later.

use std::time::Duration;

use plasmid_core::Config;

use crate::node::seeds::{ANY_PORT, FIRST_PORT, Seed};
use crate::node::simulation::checks::{MS, SECOND};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::FakeDisk;

pub(super) const WORKERS: usize = 4;

/// The number of deletes, and of keys with a TTL, that the nodes remember.
pub(super) const REMEMBERED: usize = 8;

/// The machines that the seed names. The next one is for a newcomer.
pub(super) const SEEDS: [usize; 2] = [0, 1];
pub(super) const SPARE: usize = 2;

pub(super) struct Site {
    pub(super) cluster: Cluster,
    /// The options and the data directory of the workers that start from now on.
    pub(super) config: Config,
    pub(super) dir: Option<FakeDisk>,
    /// The keys that all workers must have, and those that none may have.
    pub(super) live: Vec<String>,
    pub(super) dead: Vec<String>,
}

impl Site {
    /// Starts the workers of the seed machines, and sets a flag.
    pub(super) fn new(seed: u64) -> Self {
        let cluster = Cluster::switched_off(SPARE + 1, 2 * WORKERS, seed).seeded_by(&SEEDS);
        let config = Config { remembered: REMEMBERED, ..cluster.nodes[0].config.clone() };
        let mut site = Site { cluster, config, dir: None, live: Vec::new(), dead: Vec::new() };
        SEEDS.into_iter().for_each(|machine| drop(site.start(machine, WORKERS)));
        site.check("the start");
        site.set("flag", 8, None);
        site.check("the first write");
        site
    }

    /// Starts workers on the first free ports of a machine.
    pub(super) fn start(&mut self, machine: usize, count: usize) -> Vec<usize> {
        let start = |_| {
            let cluster = &mut self.cluster;
            let at = cluster.on_machine(machine).find(|at| cluster.host(*at).is_none());
            let at = at.expect("a free port");
            let node = &mut cluster.nodes[at];
            node.id = format!("worker-{}", cluster.rng.u32(..)).into();
            node.port = Some(FIRST_PORT + (at % cluster.per_machine) as u16);
            node.config = self.config.clone();
            node.dir = self.dir.clone();
            node.seeds = vec![Seed::Name("seeds".into(), ANY_PORT)];
            node.can_borrow = true;
            cluster.start(at);
            cluster.advance_randomly(0..50, MS);
            at
        };
        (0..count).map(start).collect()
    }

    pub(super) fn stop(&mut self, workers: &[usize]) {
        assert_eq!(self.cluster.close_all(workers), [""; 0]);
    }

    pub(super) fn reload(&mut self, machine: usize) {
        let old = self.cluster.running_on(machine);
        let new = self.start(machine, WORKERS);
        self.cluster.advance(SECOND / 20);
        new.into_iter().for_each(|at| self.cluster.check_flags(at, &self.live, &self.dead));
        self.stop(&old);
    }

    /// Reloads one machine after the other, with the current options.
    pub(super) fn roll_out(&mut self, step: &str, order: [usize; 2]) {
        for machine in order {
            self.reload(machine);
            self.check(&format!("{step} on machine {machine}"));
        }
    }

    /// Writes a key on a random worker. It is live unless its TTL is short.
    pub(super) fn set(&mut self, key: &str, len: usize, ttl: Option<Duration>) {
        let at = self.cluster.random_running();
        let shared = self.cluster.host(at).expect("a worker").shared();
        let value = vec![7; len];
        let written = match ttl {
            Some(ttl) => shared.set_expiring(key, value, ttl),
            None => shared.set(key, value),
        };
        written.unwrap_or_else(|error| panic!("{key}: {error}"));
        self.live.extend(ttl.is_none_or(|ttl| ttl > 60 * SECOND).then(|| key.into()));
        self.deliver(at);
    }

    pub(super) fn delete(&mut self, key: &str) {
        let at = self.cluster.random_running();
        self.cluster.host(at).expect("a worker").shared().delete(key).expect("an open host");
        self.live.retain(|live| live != key);
        self.dead.push(key.into());
        self.deliver(at);
    }

    fn deliver(&mut self, at: usize) {
        self.cluster.wake(at);
        self.cluster.advance(SECOND / 10);
    }

    /// Checks that all workers are one cluster within seconds, and have the right keys.
    pub(super) fn check(&mut self, step: &str) {
        println!("after {step}");
        self.cluster.converge(5 * SECOND);
        for at in self.cluster.running() {
            self.cluster.check_flags(at, &self.live, &self.dead);
        }
    }

    /// Checks that a worker on a new machine finds the cluster, and has all keys when it is ready.
    pub(super) fn check_newcomer(&mut self) {
        let new = self.start(SPARE, 1);
        self.cluster.run_until(5 * SECOND, |cluster| cluster.answer(new[0]).is_some());
        assert_eq!(self.cluster.answer(new[0]), Some(true), "a newcomer");
        self.cluster.check_flags(new[0], &self.live, &self.dead);
        self.stop(&new);
    }
}
