//! The *lives* of a service: the ordinary ways in which its processes start, end and lose time.
//! Every kind of data must hold in each of them.

use std::ops::Range;

use crate::node::simulation::checks::{SECOND, has_converged};
use crate::node::simulation::cluster::DISK_TIME;
use crate::node::simulation::oracle::{Oracle, REMEMBERED};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::{FakeDisk, Manners};

const MACHINES: usize = 3;

/// The most processes on each machine. The first ones are workers, and the others scripts.
const PER_MACHINE: usize = 5;
const WORKERS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Life {
    OnlySeedRestarts,
    SeedIsSilent,
    StartOverlapsLastClose,
    ScriptsStartAtOnce,
    WorkersAreRecycled,
    AllClose,
    /// A signal without a close is the same to a node.
    AllAreKilled,
    PowerFails,
    EndsBehindPartition,
    LongPause,
    LongPartition,
    ClockIsWrongForAMoment,
    LateMachineTakesOver,
    LiveCopyIsRestored,
    SlowDisk,
    FullDisk,
    FullLink,
}

impl Life {
    pub(super) const ALL: [Life; 17] = [
        Life::OnlySeedRestarts,
        Life::SeedIsSilent,
        Life::StartOverlapsLastClose,
        Life::ScriptsStartAtOnce,
        Life::WorkersAreRecycled,
        Life::AllClose,
        Life::AllAreKilled,
        Life::PowerFails,
        Life::EndsBehindPartition,
        Life::LongPause,
        Life::LongPartition,
        Life::ClockIsWrongForAMoment,
        Life::LateMachineTakesOver,
        Life::LiveCopyIsRestored,
        Life::SlowDisk,
        Life::FullDisk,
        Life::FullLink,
    ];

    /// Whether any data can survive this life with this storage.
    pub(super) fn suits(self, storage: Storage) -> bool {
        match self {
            Life::LiveCopyIsRestored | Life::FullDisk => storage == Storage::Directory,
            Life::StartOverlapsLastClose
            | Life::AllClose
            | Life::AllAreKilled
            | Life::PowerFails
            | Life::EndsBehindPartition => storage != Storage::None,
            _ => true,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Storage {
    None,
    /// The processes of each machine share a data directory.
    Directory,
    /// Each worker has a state file.
    Files,
}

fn workers(machines: Range<usize>) -> Vec<usize> {
    machines.flat_map(|machine| machine * PER_MACHINE..machine * PER_MACHINE + WORKERS).collect()
}

/// Returns a disk for each machine. They differ in their platforms and their random numbers.
fn new_disks(seed: u64) -> [FakeDisk; MACHINES] {
    let manners = |machine| Manners::ALL[(seed as usize + machine) % Manners::ALL.len()];
    std::array::from_fn(|machine| FakeDisk::new(manners(machine), seed << 8 | machine as u64))
}

/// Three machines with workers. The first machine is the only seed.
pub(super) struct Service<O> {
    cluster: Cluster,
    oracle: O,
}

impl<O: Oracle + Default> Service<O> {
    pub(super) fn new(storage: Storage, seed: u64) -> Self {
        let mut cluster = Cluster::switched_off(MACHINES, PER_MACHINE, seed);
        cluster.network.records = Some(vec![0]);
        let disks = new_disks(seed);
        let has_ring = cluster.rng.u8(..4) > 0;
        for (at, node) in cluster.nodes.iter_mut().enumerate() {
            (node.config.remembered, node.place.shares_memory) = (REMEMBERED, has_ring);
            node.place.directory = (storage == Storage::Directory && has_ring).then_some(1);
            node.dir = (storage == Storage::Directory).then(|| disks[at / PER_MACHINE].clone());
            node.disk =
                (storage == Storage::Files && at % PER_MACHINE < WORKERS).then(FakeDisk::default);
        }
        let mut service = Service { cluster, oracle: O::default() };
        service.recover().expect("a new service has no problem");
        service
    }

    /// Lets all workers write before, during and after a life. Describes the first wrong result.
    pub(super) fn live(&mut self, life: Life) -> Result<(), String> {
        let (all, seed, last) = (workers(0..MACHINES), workers(0..1), workers(2..3));
        self.work(&all, 3);
        match life {
            Life::OnlySeedRestarts => {
                self.end(&seed);
                self.start(&seed);
            }
            Life::SeedIsSilent => {
                seed.iter().for_each(|at| self.cluster.pause(*at, 15 * SECOND));
                self.end(&last[1..]);
                self.start(&last[1..]);
                self.work(&workers(1..MACHINES), 15);
            }
            Life::StartOverlapsLastClose => {
                self.close(&all[1..]);
                self.work(&all[..1], 0);
                self.cluster.stop(0);
                self.start(&[1]);
                self.close(&[0]);
            }
            Life::ScriptsStartAtOnce => {
                let scripts =
                    Vec::from_iter((0..MACHINES * PER_MACHINE).filter(|at| !all.contains(at)));
                self.start(&scripts);
                self.work(&scripts, 0);
                self.close(&scripts);
            }
            Life::WorkersAreRecycled => {
                for at in all.iter().cycle().take(20) {
                    self.end(&[*at]);
                    self.start(&[*at]);
                    self.work(&[*at], 1);
                }
            }
            Life::AllClose => self.close(&all),
            Life::AllAreKilled => all.iter().for_each(|at| self.cluster.exit(*at)),
            Life::EndsBehindPartition => {
                self.cluster.network.cut_off(&[MACHINES - 1]);
                self.work(&all, 20);
                self.work(&last, 1);
                self.end(&last);
            }
            Life::LongPause => {
                self.cluster.pause(last[0], 70 * SECOND);
                self.work(&seed, 70);
            }
            Life::LongPartition => {
                self.cluster.network.cut_off(&[MACHINES - 1]);
                self.work(&all, 70);
            }
            Life::ClockIsWrongForAMoment => {
                let error = if self.cluster.rng.bool() { 7_200 } else { -7_200 };
                self.cluster.network.machines[2].clock_error = error;
                self.work(&seed, 3);
            }
            Life::LateMachineTakesOver => {
                // The last machine misses some writes, which then pass through the late one alone.
                self.cluster.network.cut_off(&[MACHINES - 1]);
                self.work(&seed, 5);
                self.close(&workers(1..2));
                self.cluster.network.machines[1].clock_error = -30;
                self.start(&workers(1..2));
                self.cluster.advance(3 * SECOND);
                self.close(&seed);
                self.start(&seed);
                self.cluster.advance(10 * SECOND);
                self.close(&workers(1..2));
            }
            Life::LiveCopyIsRestored => {
                // A slow copy may get only one of the files.
                let dir = self.cluster.nodes[all[self.cluster.rng.usize(..all.len())]].dir.clone();
                let mut files = dir.expect("a directory").backup();
                files.retain(|file| file.path.extension().is_some_and(|it| it == "keys"));
                all.iter().for_each(|at| self.cluster.exit(*at));
                let disks = new_disks(self.cluster.rng.u64(..1000));
                disks[0].restore(self.cluster.rng.choice(&files).expect("a file"));
                for (at, node) in self.cluster.nodes.iter_mut().enumerate() {
                    node.dir = Some(disks[at / PER_MACHINE].clone());
                }
            }
            Life::PowerFails => {
                all.iter().for_each(|at| self.cluster.power_off(*at));
                for node in &self.cluster.nodes {
                    node.disk.iter().chain(&node.dir).for_each(FakeDisk::cut_power);
                }
            }
            Life::SlowDisk => {
                last.iter().for_each(|at| self.cluster.nodes[*at].disk_time = 8 * SECOND);
                self.work(&all, 10);
                self.end(&last);
            }
            Life::FullDisk => {
                last.iter().for_each(|at| self.cluster.nodes[*at].set_disk_full(true));
                self.work(&all, 5);
                self.end(&last);
            }
            Life::FullLink => {
                self.cluster.network.bandwidth = 20_000;
                let bulk = Vec::from_iter((0..100_000).map(|_| self.cluster.rng.u8(..)));
                self.cluster.host(0).expect("a worker").set("bulk", bulk).expect("an open host");
                self.work(&all, 10);
            }
        }
        self.recover()?;
        self.work(&all, 3);
        self.check()
    }

    /// Ends all faults, replaces the ended workers, and checks the data.
    fn recover(&mut self) -> Result<(), String> {
        self.cluster.network.heal();
        self.cluster.network.machines.iter_mut().for_each(|machine| machine.clock_error = 0);
        self.cluster.nodes.iter_mut().for_each(|node| node.disk_time = DISK_TIME);
        let mut ended = workers(0..MACHINES);
        ended.retain(|at| self.cluster.host(*at).is_none());
        self.start(&ended);
        self.cluster.advance(5 * SECOND);
        self.check()
    }

    fn check(&mut self) -> Result<(), String> {
        self.cluster.run_until(60 * SECOND, has_converged);
        let wrong = |at| Some(format!("node {at}: {}", self.oracle.problem(&self.cluster, at)?));
        let problem = self.cluster.running().into_iter().find_map(wrong);
        problem.or_else(|| self.cluster.problem()).map_or(Ok(()), Err)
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

    fn close(&mut self, nodes: &[usize]) {
        nodes.iter().for_each(|at| self.cluster.stop(*at));
        let are_gone = |cluster: &Cluster| nodes.iter().all(|at| cluster.host(*at).is_none());
        assert!(self.cluster.run_until(60 * SECOND, are_gone), "{nodes:?} do not close");
    }

    /// Closes or kills processes.
    fn end(&mut self, nodes: &[usize]) {
        match self.cluster.rng.bool() {
            true => self.close(nodes),
            false => nodes.iter().for_each(|at| self.cluster.exit(*at)),
        }
    }
}
