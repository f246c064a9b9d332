//! A simulated deployment: pods with workers, which an operator updates, reloads, scales and kills.
//!
//! The operator trusts the nodes. It stops an old process as soon as the new ones say that they are
//! ready, so a wrong answer loses the flags.

use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::engine::io::Event;
use crate::node::seeds::FIRST_PORT;
use crate::node::simulation::checks::{SECOND, has_converged};
use crate::node::simulation::tcp::Cluster;

const MACHINES: usize = 6;

/// The places for processes on each machine. The workers leave room for a reload and a script.
const SLOTS: usize = 4;

/// The longest time in which the workers of a pod must become ready, despite all faults.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

type Step = fn(&mut Deployment);

pub(super) struct Deployment {
    cluster: Cluster,
    /// The number of workers in each pod.
    workers: usize,
    /// The shared keys that were confirmed to their writers.
    flags: Vec<String>,
    /// The former flags whose deletes were confirmed.
    deleted: Vec<String>,
    /// The steps so far, for the message of a failure.
    steps: Vec<String>,
}

impl Deployment {
    /// Starts up to three pods at once.
    pub(super) fn new(seed: u64) -> Self {
        let mut cluster = Cluster::switched_off(MACHINES, SLOTS, seed);
        let (workers, pods) = (cluster.rng.usize(1..SLOTS), cluster.rng.usize(1..=3));
        let steps = vec![format!("SEED={seed}, {pods} pods with {workers} workers")];
        let (flags, deleted) = (Vec::new(), Vec::new());
        let mut deployment = Deployment { cluster, workers, flags, deleted, steps };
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

    fn check(&self, problem: Option<String>) {
        assert!(problem.is_none(), "{}: {problem:?}", self.steps.join("; "));
    }

    /// Takes a random step, and checks that all nodes then agree and have all flags.
    pub(super) fn step(&mut self) {
        let steps: [(&str, Step); 9] = [
            ("rolling update", Self::roll),
            ("reload", Self::reload),
            ("scale out", Self::scale_out),
            ("kill", |this| this.scale_in(false)),
            ("vanish", |this| this.scale_in(true)),
            ("crash loop", Self::crash_loop),
            ("equal hostnames", Self::run_twins),
            ("set", Self::set_flag),
            ("delete", Self::delete_flag),
        ];
        let (name, step) = steps[self.cluster.rng.usize(..steps.len())];
        self.steps.push(name.into());
        step(self);
        self.converge();
    }

    fn converge(&mut self) {
        self.cluster.network.heal();
        self.cluster.run_until(120 * SECOND, has_converged);
        self.check(self.cluster.problem());
        self.cluster.running().into_iter().for_each(|at| self.check(self.missing_flag(at)));
        let witness = self.cluster.running()[0];
        let undead = self.deleted.iter().find(|flag| self.cluster.has_flag(witness, flag));
        self.check(undead.map(|flag| format!("{flag} exists after its delete")));
        // Let the connections recover from the faults.
        self.cluster.advance(15 * SECOND);
        self.check(self.cluster.problem());
    }

    fn missing_flag(&self, at: usize) -> Option<String> {
        let missing = self.flags.iter().find(|flag| !self.cluster.has_flag(at, flag))?;
        Some(format!("node {at} lacks {missing}"))
    }

    /// Makes something slow or unreliable until the end of the step.
    fn add_fault(&mut self) {
        let running = self.cluster.running();
        let Cluster { network, rng, .. } = &mut self.cluster;
        let (kind, time) = (rng.u8(..6), Duration::from_millis(rng.u64(100..8_000)));
        match kind {
            0 => network.lookup_time = time,
            1 => network.loss = rng.u8(1..15),
            2 => network.machines[rng.usize(..MACHINES)].lag = time / 20,
            3 => network.bandwidth = rng.u32(8_000..100_000),
            4 => running.into_iter().for_each(|at| self.cluster.pause(at, time)),
            _ => return,
        }
        self.steps.push(format!("fault {kind} {time:?}"));
    }

    fn processes(&self, pod: usize) -> Vec<usize> {
        self.cluster.running().into_iter().filter(|at| at / SLOTS == pod).collect()
    }

    fn pods(&self) -> Vec<usize> {
        (0..MACHINES).filter(|pod| !self.processes(*pod).is_empty()).collect()
    }

    fn random_pod(&mut self) -> usize {
        let pods = self.pods();
        self.cluster.rng.choice(pods).expect("a pod always runs")
    }

    /// Starts a process with a new id.
    fn start_process(&mut self, pod: usize, listens: bool) -> usize {
        self.start_as(pod, listens, None)
    }

    /// Starts a process on the first free port of a machine.
    fn start_as(&mut self, pod: usize, listens: bool, default_id: Option<&str>) -> usize {
        let is_free = |at: &usize| self.cluster.host(*at).is_none();
        let at = (pod * SLOTS..(pod + 1) * SLOTS).find(is_free).expect("a free slot");
        let new_id = || format!("process-{}", self.cluster.rng.u32(..));
        let id = default_id.map_or_else(new_id, str::to_owned);
        let node = &mut self.cluster.nodes[at];
        (node.id, node.former, node.has_default_id) = (id.into(), Vec::new(), default_id.is_some());
        node.port = listens.then_some(FIRST_PORT + (at % SLOTS) as u16);
        self.cluster.start(at);
        self.cluster.network.records = Some(self.pods());
        let pause = Duration::from_micros(self.cluster.rng.u64(..3_000));
        self.cluster.advance(pause);
        at
    }

    fn start_pod(&mut self, pod: usize) -> Vec<usize> {
        self.boot(pod);
        (0..self.workers).map(|_| self.start_process(pod, true)).collect()
    }

    fn boot(&mut self, pod: usize) {
        self.cluster.network.renumber(pod);
        self.cluster.nodes[pod * SLOTS..][..SLOTS]
            .iter_mut()
            .for_each(|one| one.is_powered_off = false);
    }

    /// Waits until `wait_ready` would return on all of `nodes`. Each must have all flags then.
    fn wait_ready(&mut self, nodes: &[usize]) {
        let (mut waiting, end) = (nodes.to_vec(), self.cluster.now + READY_TIMEOUT);
        let mut pause = Duration::from_micros(200);
        loop {
            waiting.retain(|at| {
                let is_ready = self.cluster.progress(*at).is_settled;
                self.check(self.missing_flag(*at).filter(|_| is_ready));
                !is_ready
            });
            let Some(at) = waiting.first() else { return };
            let reason = || format!("node {at} is not ready: {:?}", self.cluster.progress(*at));
            self.check((self.cluster.now > end).then(reason));
            self.cluster.advance(pause);
            pause = (2 * pause).min(SECOND / 50);
        }
    }

    /// Closes the processes, and waits until they have exited.
    fn stop(&mut self, nodes: &[usize]) {
        nodes.iter().for_each(|at| self.cluster.stop(*at));
        self.cluster.advance(2 * SECOND);
        self.cluster.network.records = Some(self.pods());
    }

    fn roll(&mut self) {
        self.add_fault();
        for old in self.pods() {
            let free = (0..MACHINES).find(|pod| self.processes(*pod).is_empty());
            let new = self.start_pod(free.expect("scaling leaves one machine free"));
            self.wait_ready(&new);
            self.stop(&self.processes(old));
        }
    }

    /// Replaces the workers of one pod, one by one.
    fn reload(&mut self) {
        self.add_fault();
        let pod = self.random_pod();
        let old = self.processes(pod);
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
        let free = (0..MACHINES).filter(|pod| self.processes(*pod).is_empty()).skip(1);
        let free: Vec<usize> = free.take(2).collect();
        let new: Vec<usize> = free.into_iter().flat_map(|pod| self.start_pod(pod)).collect();
        self.wait_ready(&new);
    }

    /// Ends all pods but one, or only some, without a warning.
    fn scale_in(&mut self, vanishes: bool) {
        let mut pods = self.pods();
        self.cluster.rng.shuffle(&mut pods);
        pods.truncate(self.cluster.rng.usize(..pods.len()));
        let dead: Vec<usize> = pods.into_iter().flat_map(|pod| self.processes(pod)).collect();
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
            let uptime = Duration::from_millis(self.cluster.rng.u64(50..600));
            self.cluster.advance(uptime);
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
        self.check(self.cluster.ghost(dead));
        let has_failed =
            |at: &usize| self.cluster.record.failed.contains(&self.cluster.nodes[*at].id);
        let healthy = self.cluster.running().into_iter().find(has_failed);
        self.check(healthy.map(|at| format!("the healthy node {at} was reported as failed")));
        self.cluster.record.is_following = false;
    }

    /// Runs a process with the same default id on each free machine. All must soon be members.
    fn run_twins(&mut self) {
        let id = format!("app-{}:{FIRST_PORT}", self.steps.len());
        let free: Vec<usize> = (0..MACHINES).filter(|at| self.processes(*at).is_empty()).collect();
        let start = |pod| {
            self.boot(pod);
            self.start_as(pod, true, Some(&id))
        };
        let twins: Vec<usize> = free.into_iter().map(start).collect();
        self.cluster.advance(5 * SECOND);
        for at in &twins {
            let view = self.cluster.host(*at).expect("a running twin").view();
            self.cluster.nodes[*at].id = view.expect("an open host").id().to_vec();
        }
        self.check(self.cluster.problem());
        self.wait_ready(&twins);
        self.take_id_of_killed(twins[0]);
        self.stop(&twins);
    }

    /// Kills a process, and starts one with its id as the default. That must not hide the failure.
    fn take_id_of_killed(&mut self, at: usize) {
        let id = self.cluster.nodes[at].id.clone();
        self.cluster.exit(at);
        self.cluster.advance(15 * SECOND);
        let witness = self.cluster.running()[0];
        self.cluster.start(at);
        self.cluster.advance(5 * SECOND);
        let state = self.cluster.member_state(witness, at);
        let is_hidden = state != Some(MemberState::Failed);
        self.check(is_hidden.then(|| format!("the killed {} is {state:?}", id.escape_ascii())));
    }

    fn set_flag(&mut self) {
        let flag = format!("flag-{}", self.steps.len());
        self.run_script(|cluster, at| cluster.set_flag(at, &flag));
        self.flags.push(flag);
    }

    /// Deletes a flag from a script, which usually has not received it yet.
    fn delete_flag(&mut self) {
        self.set_flag();
        self.converge();
        let flag = self.flags.remove(0);
        self.run_script(|cluster, at| {
            let host = cluster.host(at).expect("a running script");
            host.shared().delete(&flag).expect("an open host");
        });
        self.deleted.push(flag);
    }

    /// Runs a script that writes at once, and is killed as soon as a peer confirms the write.
    fn run_script(&mut self, write: impl FnOnce(&mut Cluster, usize)) {
        self.add_fault();
        let (pod, listens) = (self.random_pod(), self.cluster.rng.bool());
        let at = self.start_process(pod, listens);
        write(&mut self.cluster, at);
        let host = self.cluster.host(at).expect("a running script");
        let seen = host.begin_wait_seen(None, Some(1)).expect("an open host");
        self.cluster.handle(at, Event::Woken);
        self.cluster.perform_actions(at);
        let is_seen = |_: &Cluster| seen.wait(Some(Duration::ZERO), false).expect("an open host");
        let is_seen = self.cluster.run_until(READY_TIMEOUT, is_seen);
        self.check((!is_seen).then(|| "the write was not confirmed".into()));
        self.cluster.exit(at);
    }
}
