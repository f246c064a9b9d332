//! A simulated deployment: pods with workers, which an operator updates, reloads, scales and kills.
//!
//! The operator trusts the nodes. It stops an old process as soon as the new ones say that they are
//! ready, so a wrong answer loses the flags.

use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::engine::Purpose;
use crate::node::seeds::{FIRST_PORT, Seed};
use crate::node::simulation::checks::{MS, SECOND};
use crate::node::simulation::cluster::DISK_TIME;
use crate::node::simulation::process::Node;
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::FakeDisk;

pub(super) const MACHINES: usize = 6;

/// The most processes on each machine. The workers leave room for a reload and a script.
pub(super) const PER_MACHINE: usize = 4;

/// The longest time in which the workers of a pod must become ready, despite all faults.
pub(super) const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// The limit `value_bytes` of the workers. A script can have a higher one.
pub(super) const VALUE_BYTES: usize = 1000;

/// The number of deletes that the nodes remember.
pub(super) const REMEMBERED: usize = 8;

type Step = fn(&mut Deployment);

pub(super) struct Deployment {
    pub(super) cluster: Cluster,
    /// The number of workers in each pod.
    workers: usize,
    /// The shared keys that were confirmed to their writers.
    pub(super) flags: Vec<String>,
    /// The former flags whose deletes were confirmed.
    pub(super) deleted: Vec<String>,
    /// Whether the current step has a fault. Without one, no node may warn when it closes.
    pub(super) has_fault: bool,
    /// The number of steps and faults so far, which makes names unique.
    pub(super) steps: usize,
}

impl Deployment {
    /// Starts up to three pods at once.
    pub(super) fn new(seed: u64) -> Self {
        let mut cluster = Cluster::switched_off(MACHINES, PER_MACHINE, seed);
        cluster.nodes.iter_mut().for_each(|node| node.config.remembered = REMEMBERED);
        let workers = cluster.rng.usize(1..PER_MACHINE);
        let pods = cluster.rng.usize(1..=3);
        println!("{pods} pods with {workers} workers");
        let flags = Vec::new();
        let deleted = Vec::new();
        let mut deployment =
            Deployment { cluster, workers, flags, deleted, has_fault: false, steps: 1 };
        if deployment.cluster.rng.u8(..8) == 0 {
            // No other member can tell these processes of their conflict.
            deployment.run_twins();
        }
        let new: Vec<usize> = (0..pods).flat_map(|pod| deployment.start_pod(pod)).collect();
        deployment.wait_ready(&new);
        deployment.converge();
        deployment.set_flag();
        deployment.converge();
        deployment
    }

    /// Takes a random step, and checks that all nodes then agree and have all flags.
    pub(super) fn step(&mut self) {
        let steps: [(&str, Step); 14] = [
            ("rolling update", Self::roll),
            ("reload", Self::reload),
            ("scale out", Self::scale_out),
            ("kill", |this| this.scale_in(false)),
            ("vanish", |this| this.scale_in(true)),
            ("crash loop", Self::crash_loop),
            ("equal hostnames", Self::run_twins),
            ("set", Self::set_flag),
            ("delete", Self::delete_flag),
            ("write and close", Self::write_and_close),
            ("command", Self::run_command),
            ("join", Self::join_silent_seed),
            ("restart alone", Self::restart_alone),
            ("old state returns", Self::return_old_state),
        ];
        let (name, step) = steps[self.cluster.rng.usize(..steps.len())];
        self.steps += 1;
        println!("{name}");
        step(self);
        self.converge();
    }

    pub(super) fn converge(&mut self) {
        self.cluster.network.heal();
        for node in &mut self.cluster.nodes {
            node.disk_time = DISK_TIME;
            node.set_disk_full(false);
        }
        self.cluster.converge(120 * SECOND);
        for at in self.cluster.running() {
            self.cluster.check_flags(at, &self.flags, &self.deleted);
        }
        // Let the connections recover from the faults.
        self.cluster.advance(15 * SECOND);
        assert_eq!(self.cluster.problem(), None);
        self.has_fault = false;
    }

    /// Makes something slow or unreliable until the end of the step.
    pub(super) fn add_fault(&mut self) {
        let running = self.cluster.running();
        let Cluster { network, rng, .. } = &mut self.cluster;
        let kind = rng.u8(..9);
        let time = Duration::from_millis(rng.u64(100..8_000));
        match kind {
            0 => network.lookup_time = time,
            1 => network.loss = rng.u8(1..15),
            2 => network.machines[rng.usize(..MACHINES)].lag = time / 20,
            3 => network.bandwidth = rng.u32(8_000..100_000),
            4 => running.into_iter().for_each(|at| self.cluster.pause(at, time)),
            5 => self.cluster.nodes.iter_mut().for_each(|node| node.disk_time = time),
            6 => self.cluster.nodes.iter_mut().for_each(|node| node.set_disk_full(true)),
            _ => return,
        }
        self.has_fault = true;
        self.steps += 1;
        println!("fault {kind} {time:?}");
    }

    fn pods(&self) -> Vec<usize> {
        (0..MACHINES).filter(|pod| !self.cluster.running_on(*pod).is_empty()).collect()
    }

    /// The machines without processes. Scaling always leaves one.
    pub(super) fn free_machines(&self) -> Vec<usize> {
        (0..MACHINES).filter(|pod| self.cluster.running_on(*pod).is_empty()).collect()
    }

    pub(super) fn random_pod(&mut self) -> usize {
        self.cluster.rng.choice(self.pods()).expect("a pod always runs")
    }

    /// Starts a process with a new id.
    pub(super) fn start_process(&mut self, pod: usize, listens: bool) -> usize {
        let has_dir = self.cluster.rng.u8(..3) == 0;
        self.start_as(pod, listens, |node| node.dir = has_dir.then(FakeDisk::default))
    }

    /// Starts a process on the first free port of a machine.
    pub(super) fn start_as(
        &mut self,
        pod: usize,
        listens: bool,
        prepare: impl FnOnce(&mut Node),
    ) -> usize {
        let is_free = |at: &usize| self.cluster.host(*at).is_none();
        let at = (pod * PER_MACHINE..(pod + 1) * PER_MACHINE).find(is_free).expect("a free port");
        let id = format!("process-{}", self.cluster.rng.u32(..));
        let node = &mut self.cluster.nodes[at];
        node.id = id.into();
        node.has_default_id = false;
        node.purpose = Purpose::Member;
        node.dir = None;
        node.config.limits.value_bytes = VALUE_BYTES as u64;
        node.seeds = vec![Seed::Name("seeds".into(), FIRST_PORT)];
        node.port = listens.then_some(FIRST_PORT + (at % PER_MACHINE) as u16);
        prepare(node);
        self.cluster.start(at);
        self.cluster.network.records = Some(self.pods());
        self.cluster.advance_randomly(0..3_000, MS / 1000);
        at
    }

    fn start_pod(&mut self, pod: usize) -> Vec<usize> {
        self.boot(pod);
        (0..self.workers).map(|_| self.start_process(pod, true)).collect()
    }

    pub(super) fn boot(&mut self, pod: usize) {
        self.cluster.network.renumber(pod);
        self.cluster.on_machine(pod).for_each(|at| self.cluster.nodes[at].is_powered_off = false);
    }

    /// Waits until `wait_ready` would return on all of `nodes`. Each must have all flags then.
    pub(super) fn wait_ready(&mut self, nodes: &[usize]) {
        let mut waiting = nodes.to_vec();
        let end = self.cluster.now + READY_TIMEOUT;
        let mut pause = Duration::from_micros(200);
        loop {
            waiting.retain(|at| {
                let is_ready = self.cluster.answer(*at).is_some();
                // The program also reads before it is ready, which pulls from the ring.
                let missing = self.flags.iter().find(|flag| !self.cluster.has_flag(*at, flag));
                assert!(!is_ready || missing.is_none(), "the ready node {at} lacks {missing:?}");
                !is_ready
            });
            let Some(at) = waiting.first() else { return };
            assert!(self.cluster.now <= end, "{at} is not ready: {:?}", self.cluster.progress(*at));
            self.cluster.advance(pause);
            pause = (2 * pause).min(SECOND / 50);
        }
    }

    /// Closes the processes, and waits until they have exited. Only a fault may cause a warning.
    pub(super) fn stop(&mut self, nodes: &[usize]) {
        let warnings = self.cluster.close_all(nodes);
        assert!(self.has_fault || warnings.is_empty(), "{warnings:?}");
        self.cluster.network.records = Some(self.pods());
    }

    fn roll(&mut self) {
        self.add_fault();
        for old in self.pods() {
            let new = self.start_pod(self.free_machines()[0]);
            self.wait_ready(&new);
            self.stop(&self.cluster.running_on(old));
        }
    }

    /// Replaces the workers of one pod, one by one.
    fn reload(&mut self) {
        self.add_fault();
        let pod = self.random_pod();
        let old = self.cluster.running_on(pod);
        let spare = self.start_process(pod, true);
        self.wait_ready(&[spare]);
        for at in old {
            self.stop(&[at]);
            let new = self.start_process(pod, true);
            self.wait_ready(&[new]);
        }
        self.stop(&[spare]);
    }

    fn scale_out(&mut self) {
        self.add_fault();
        let free = self.free_machines().into_iter().skip(1).take(2);
        let new: Vec<usize> = free.flat_map(|pod| self.start_pod(pod)).collect();
        self.wait_ready(&new);
    }

    /// Ends all pods but one, or only some, without a warning.
    fn scale_in(&mut self, vanishes: bool) {
        let mut pods = self.pods();
        self.cluster.rng.shuffle(&mut pods);
        pods.truncate(self.cluster.rng.usize(..pods.len()));
        let dead = Vec::from_iter(pods.iter().flat_map(|pod| self.cluster.running_on(*pod)));
        for at in &dead {
            if vanishes { self.cluster.power_off(*at) } else { self.cluster.exit(*at) }
        }
        self.cluster.network.records = Some(self.pods());
        self.check_known(&dead, if vanishes { 15 * SECOND } else { 3 * SECOND });
    }

    fn crash_loop(&mut self) {
        let pod = self.random_pod();
        let at = self.start_process(pod, true);
        for _ in 0..self.cluster.rng.usize(1..6) {
            self.cluster.advance_randomly(50..600, MS);
            self.cluster.exit(at);
            self.check_known(&[at], 3 * SECOND);
            self.cluster.start(at);
        }
        self.stop(&[at]);
    }

    /// Checks that all survivors know of the end of `dead` within `limit`, and of no other end.
    fn check_known(&mut self, dead: &[usize], limit: Duration) {
        self.cluster.follow();
        self.cluster.run_until(limit, |cluster| cluster.ghost(dead).is_none());
        assert_eq!(self.cluster.ghost(dead), None);
        for at in self.cluster.running() {
            assert!(!self.cluster.record.failed.contains(&self.cluster.nodes[at].id), "node {at}");
        }
        self.cluster.record.is_following = false;
    }

    /// Runs a process with the same default id on each free machine. All must soon be members.
    fn run_twins(&mut self) {
        let id = format!("app-{}:{FIRST_PORT}", self.steps);
        let mut twins = Vec::new();
        for pod in self.free_machines() {
            self.boot(pod);
            twins.push(self.start_as(pod, true, |node| {
                node.id = id.clone().into();
                node.has_default_id = true;
            }));
        }
        self.cluster.advance(5 * SECOND);
        for at in &twins {
            self.cluster.nodes[*at].id = self.cluster.id_of(*at);
        }
        assert_eq!(self.cluster.problem(), None);
        self.wait_ready(&twins);
        self.take_id_of_killed(twins[0]);
        self.stop(&twins);
    }

    /// Kills a process, and starts one with its id as the default. That must not hide the failure.
    fn take_id_of_killed(&mut self, at: usize) {
        self.cluster.exit(at);
        self.cluster.advance(15 * SECOND);
        let observer = self.cluster.running()[0];
        self.cluster.start(at);
        self.cluster.advance(5 * SECOND);
        assert_eq!(self.cluster.member_state(observer, at), Some(MemberState::Failed));
    }
}
