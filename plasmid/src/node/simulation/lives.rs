//! The *lives* of a service: the ordinary ways in which its processes start, end and lose time.
//! Every kind of data must hold in each of them.

use crate::node::simulation::checks::SECOND;
use crate::node::simulation::cluster::DISK_TIME;
use crate::node::simulation::oracle::{Oracle, REMEMBERED};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::{FakeDisk, Manners};

const MACHINES: usize = 3;

/// The most processes on each machine. The first ones are workers, and the others scripts.
const PER_MACHINE: usize = 5;
const WORKERS: usize = 2;

/// The workers of each machine, and of all.
const SEED: [usize; WORKERS] = [0, 1];
const MIDDLE: [usize; WORKERS] = [5, 6];
const LAST: [usize; WORKERS] = [10, 11];
const ALL: [usize; MACHINES * WORKERS] = [0, 1, 5, 6, 10, 11];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Storage {
    None,
    /// The processes of each machine share a data directory.
    Directory,
    /// Each worker has a state file.
    Files,
}

pub(super) const ANY: &[Storage] = &[Storage::None, Storage::Directory, Storage::Files];
const DURABLE: &[Storage] = &[Storage::Directory, Storage::Files];
const DIRECTORY: &[Storage] = &[Storage::Directory];

pub(super) struct Life {
    name: &'static str,
    /// The storages with which any data can survive this life.
    pub(super) storages: &'static [Storage],
    run: fn(&mut Service),
}

impl Life {
    const fn new(name: &'static str, storages: &'static [Storage], run: fn(&mut Service)) -> Life {
        Life { name, storages, run }
    }
}

/// A signal without a close is the same to a node.
pub(super) const ALL_ARE_KILLED: Life =
    Life::new("all are killed", DURABLE, |service| service.kill(&ALL));

pub(super) const LIVES: &[Life] = &[
    Life::new("the only seed restarts", ANY, |service| {
        service.end(&SEED);
        service.start(&SEED);
    }),
    Life::new("the seed is silent", ANY, |service| {
        SEED.iter().for_each(|at| service.cluster.pause(*at, 15 * SECOND));
        service.end(&LAST[1..]);
        service.start(&LAST[1..]);
        service.work(&ALL[WORKERS..], 15);
    }),
    Life::new("a start overlaps the last close", DURABLE, |service| {
        service.cluster.close_all(&ALL[1..]);
        service.work(&ALL[..1], 0);
        service.cluster.stop(0);
        service.start(&[1]);
        service.cluster.close_all(&[0]);
    }),
    Life::new("scripts start at once", ANY, |service| {
        let scripts = Vec::from_iter((0..MACHINES * PER_MACHINE).filter(|at| !ALL.contains(at)));
        service.start(&scripts);
        service.work(&scripts, 0);
        service.cluster.close_all(&scripts);
    }),
    Life::new("workers are recycled", ANY, |service| {
        for at in ALL.iter().cycle().take(20) {
            service.end(&[*at]);
            service.start(&[*at]);
            service.work(&[*at], 1);
        }
    }),
    Life::new("all close", DURABLE, |service| _ = service.cluster.close_all(&ALL)),
    ALL_ARE_KILLED,
    Life::new("the power fails", DURABLE, |service| {
        ALL.iter().for_each(|at| service.cluster.power_off(*at));
        for node in &service.cluster.nodes {
            node.disk.iter().chain(&node.dir).for_each(FakeDisk::cut_power);
        }
    }),
    Life::new("workers end behind a partition", DURABLE, |service| {
        service.cluster.network.cut_off(&[MACHINES - 1]);
        service.work(&ALL, 20);
        service.work(&LAST, 1);
        service.end(&LAST);
    }),
    Life::new("a long pause", ANY, |service| {
        service.cluster.pause(LAST[0], 70 * SECOND);
        service.work(&SEED, 70);
    }),
    Life::new("a long partition", ANY, |service| {
        service.cluster.network.cut_off(&[MACHINES - 1]);
        service.work(&ALL, 70);
    }),
    Life::new("a clock is wrong for a moment", ANY, |service| {
        let error = if service.cluster.rng.bool() { 7_200 } else { -7_200 };
        service.cluster.network.machines[2].clock_error = error;
        service.work(&SEED, 3);
    }),
    Life::new("a late machine takes over", ANY, |service| {
        // The last machine misses some writes, which then pass through the late one alone.
        service.cluster.network.cut_off(&[MACHINES - 1]);
        service.work(&SEED, 5);
        service.cluster.close_all(&MIDDLE);
        service.cluster.network.machines[1].clock_error = -30;
        service.start(&MIDDLE);
        service.cluster.advance(3 * SECOND);
        service.cluster.close_all(&SEED);
        service.start(&SEED);
        service.cluster.advance(10 * SECOND);
        service.cluster.close_all(&MIDDLE);
    }),
    Life::new("a live copy is restored", DIRECTORY, |service| {
        // A slow copy may get only one of the files.
        let dir = service.cluster.nodes[ALL[service.cluster.rng.usize(..ALL.len())]].dir.clone();
        let mut files = dir.expect("a directory").backup();
        files.retain(|file| file.path.extension().is_some_and(|it| it == "keys"));
        service.kill(&ALL);
        let disks = new_disks(service.cluster.rng.u64(..1000));
        disks[0].restore(service.cluster.rng.choice(&files).expect("a file"));
        for (at, node) in service.cluster.nodes.iter_mut().enumerate() {
            node.dir = Some(disks[at / PER_MACHINE].clone());
        }
    }),
    Life::new("a slow disk", ANY, |service| {
        LAST.iter().for_each(|at| service.cluster.nodes[*at].disk_time = 8 * SECOND);
        service.work(&ALL, 10);
        service.end(&LAST);
    }),
    Life::new("a full disk", DIRECTORY, |service| {
        LAST.iter().for_each(|at| service.cluster.nodes[*at].set_disk_full(true));
        service.work(&ALL, 5);
        service.end(&LAST);
    }),
    Life::new("a full link", ANY, |service| {
        service.cluster.network.bandwidth = 20_000;
        let bulk = Vec::from_iter((0..100_000).map(|_| service.cluster.rng.u8(..)));
        service.cluster.host(0).expect("a worker").set("bulk", bulk).expect("an open host");
        service.work(&ALL, 10);
    }),
];

/// Returns a disk for each machine. They differ in their platforms and their random numbers.
fn new_disks(seed: u64) -> [FakeDisk; MACHINES] {
    let manners = |machine| Manners::ALL[(seed as usize + machine) % Manners::ALL.len()];
    std::array::from_fn(|machine| FakeDisk::new(manners(machine), seed << 8 | machine as u64))
}

/// Three machines with workers. The first machine is the only seed.
pub(super) struct Service {
    cluster: Cluster,
    oracle: Box<dyn Oracle>,
}

impl Service {
    pub(super) fn new<O: Oracle + Default + 'static>(storage: Storage, seed: u64) -> Self {
        let mut cluster = Cluster::switched_off(MACHINES, PER_MACHINE, seed).seeded_by(&[0]);
        let disks = new_disks(seed);
        let has_ring = cluster.rng.u8(..4) > 0;
        for (at, node) in cluster.nodes.iter_mut().enumerate() {
            node.config.remembered = REMEMBERED;
            node.place.shares_memory = has_ring;
            node.place.directory = (storage == Storage::Directory && has_ring).then_some(1);
            node.dir = (storage == Storage::Directory).then(|| disks[at / PER_MACHINE].clone());
            node.disk =
                (storage == Storage::Files && at % PER_MACHINE < WORKERS).then(FakeDisk::default);
        }
        let mut service = Service { cluster, oracle: Box::new(O::default()) };
        service.recover();
        service
    }

    /// Lets all workers write before, during and after a life, and checks the data.
    pub(super) fn live(&mut self, life: &Life) {
        println!("{}", life.name);
        self.work(&ALL, 3);
        (life.run)(self);
        self.recover();
        self.work(&ALL, 3);
        self.check();
    }

    /// Ends all faults, replaces the ended workers, and checks the data.
    fn recover(&mut self) {
        self.cluster.network.heal();
        self.cluster.network.machines.iter_mut().for_each(|machine| machine.clock_error = 0);
        self.cluster.nodes.iter_mut().for_each(|node| node.disk_time = DISK_TIME);
        let mut ended = ALL.to_vec();
        ended.retain(|at| self.cluster.host(*at).is_none());
        self.start(&ended);
        self.cluster.advance(5 * SECOND);
        self.check();
    }

    fn check(&mut self) {
        self.cluster.converge(60 * SECOND);
        for at in self.cluster.running() {
            assert_eq!(self.oracle.problem(&self.cluster, at), None, "node {at}");
        }
    }

    /// Lets each of `nodes` write once, and then lets `seconds` pass.
    fn work(&mut self, nodes: &[usize], seconds: u32) {
        for at in nodes {
            self.oracle.write(&mut self.cluster, *at);
            self.cluster.perform_actions(*at);
            self.cluster.advance(SECOND / 100);
        }
        self.cluster.advance(seconds * SECOND);
    }

    /// Starts processes at once, and waits until they are ready.
    fn start(&mut self, nodes: &[usize]) {
        for &at in nodes {
            self.cluster.start(at);
            self.oracle.on_start(&self.cluster, at);
        }
        let are_ready = |cluster: &Cluster| nodes.iter().all(|at| cluster.answer(*at).is_some());
        assert!(self.cluster.run_until(60 * SECOND, are_ready), "{nodes:?} are not ready");
    }

    fn kill(&mut self, nodes: &[usize]) {
        nodes.iter().for_each(|at| self.cluster.exit(*at));
    }

    /// Closes or kills processes.
    fn end(&mut self, nodes: &[usize]) {
        if self.cluster.rng.bool() { _ = self.cluster.close_all(nodes) } else { self.kill(nodes) }
    }
}
