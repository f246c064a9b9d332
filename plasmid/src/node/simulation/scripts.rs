//! The steps of a [deployment](super::deployment) in which short programs write, wait and close.
//!
//! Each confirmation is [checked](super::program) in the moment in which it arrives.

use plasmid_core::Host;

use crate::error::Error;
use crate::node::engine::Purpose;
use crate::node::simulation::checks::{MS, SECOND};
use crate::node::simulation::deployment::{Deployment, READY_TIMEOUT, REMEMBERED, VALUE_BYTES};
use crate::node::simulation::process::expect_write;
use crate::sys::fake_disk::FakeDisk;

impl Deployment {
    fn new_flag(&self) -> String {
        format!("flag-{}.", self.steps)
    }

    /// Boots a machine that has no processes.
    fn free_machine(&mut self) -> usize {
        let machine = self.free_machines()[0];
        self.boot(machine);
        machine
    }

    fn cut_off(&mut self, machine: usize) {
        self.cluster.network.cut_off(&[machine]);
        self.has_fault = true;
    }

    /// Starts a script, whose limit is higher than that of the workers.
    fn start_script(&mut self, machine: usize) -> usize {
        self.add_fault();
        let listens = self.cluster.rng.bool();
        self.start_as(machine, listens, |node| node.config.limits.value_bytes *= 10)
    }

    /// The size of a value, which the workers sometimes refuse.
    fn random_len(&mut self) -> usize {
        if self.cluster.rng.u8(..4) == 0 { 2 * VALUE_BYTES } else { 8 }
    }

    pub(super) fn set_flag(&mut self) {
        let flag = self.new_flag();
        let pod = self.random_pod();
        let at = self.start_script(pod);
        self.cluster.write_flag(at, &flag, 8);
        self.confirm_and_exit(at, &flag);
        self.flags.push(flag);
    }

    /// Deletes a flag from a script, which usually has not received it yet.
    pub(super) fn delete_flag(&mut self) {
        self.set_flag();
        self.converge();
        let flag = self.flags.remove(0);
        let pod = self.random_pod();
        let at = self.start_script(pod);
        expect_write(self.cluster.host(at).expect("a script").shared().delete(&flag));
        self.confirm_and_exit(at, &flag);
        self.deleted.push(flag);
    }

    /// Kills a script as soon as some peers confirm its write.
    fn confirm_and_exit(&mut self, at: usize, flag: &str) {
        let peers = self.cluster.rng.u64(1..self.cluster.running().len() as u64);
        let host = self.cluster.host(at).expect("a running script");
        let seen = host.begin_wait_seen(None, Some(peers)).expect("an open host");
        self.cluster.wait(at, flag, seen, READY_TIMEOUT).0.expect("a confirmation");
        self.cluster.exit(at);
    }

    /// Runs a script that writes and closes. Its machine can lose the network at any moment.
    pub(super) fn write_and_close(&mut self) {
        let flag = self.new_flag();
        let len = self.random_len();
        let machine = self.free_machine();
        let at = self.start_script(machine);
        if self.cluster.rng.bool() {
            self.wait_ready(&[at]);
        }
        self.has_fault |= len > VALUE_BYTES;
        self.cluster.write_flag(at, &flag, len);
        let start = self.cluster.now;
        self.cluster.stop(at);
        if self.cluster.rng.bool() {
            self.cluster.advance_randomly(0..2_000, MS / 1000);
            self.cut_off(machine);
        }
        let (time, warnings) = self.cluster.ending(at, start);
        assert!(time <= 10 * SECOND, "closing has taken {time:?}");
        assert!(self.has_fault || warnings.is_empty(), "{warnings:?}");
        // The machine is gone with the script, so nothing that it has sent arrives later.
        self.cluster.power_off(at);
        let is_held = self.cluster.running().into_iter().any(|at| self.cluster.has_flag(at, &flag));
        if warnings.is_empty() {
            assert!(is_held, "a write is lost without a warning");
            self.flags.push(flag);
        }
    }

    /// Does what `plasmid set` does, beside a member that does not listen.
    pub(super) fn run_command(&mut self) {
        let flag = self.new_flag();
        let len = self.random_len();
        let pod = self.random_pod();
        let hidden = self.start_process(pod, false);
        self.wait_ready(&[hidden]);
        self.converge();
        self.add_fault();
        let machine = self.free_machine();
        let all = self.cluster.rng.bool();
        let at = self.start_as(machine, false, |node| {
            node.id = [Host::VISITOR_PREFIX, &node.id].concat();
            node.purpose = Purpose::Delivery;
            node.config.limits.value_bytes = 1 << 20;
        });
        self.wait_ready(&[at]);
        self.cluster.write_flag(at, &flag, len);
        let seen = self.cluster.host(at).expect("a visitor").begin_wait_stored(all);
        let (result, _) = self.cluster.wait(at, &flag, seen.expect("a host"), READY_TIMEOUT);
        self.cluster.exit(at);
        let members = self.cluster.running().len();
        let is_right = match &result {
            Ok(count) => self.has_fault || *count >= if all { members } else { members.min(3) },
            Err(Error::Refused { text, .. }) => {
                len > VALUE_BYTES || self.has_fault && text.contains("cannot store")
            }
            Err(_) => false,
        };
        assert!(is_right, "the command ends with {result:?}");
        self.flags.extend(result.is_ok().then_some(flag));
        self.stop(&[hidden]);
    }

    /// Gives the workers a seed that never answers. They stay ready, also for a newcomer.
    pub(super) fn join_silent_seed(&mut self) {
        let machine = self.free_machine();
        let workers = self.cluster.running();
        self.cluster.on_machine(machine).for_each(|at| self.cluster.power_off(at));
        workers.iter().for_each(|at| self.cluster.join(*at, machine));
        for pause in [SECOND / 10_000, SECOND] {
            self.cluster.advance(pause);
            let unready = workers.iter().find(|at| !self.cluster.progress(**at).is_settled);
            assert_eq!(unready, None, "a node is no longer ready");
        }
    }

    /// Cuts a member off, or stops it. It returns with a flag whose delete all have forgotten, and
    /// with a write that only it has.
    pub(super) fn return_old_state(&mut self) {
        let dead = self.new_flag();
        let machine = self.free_machine();
        let worker = self.cluster.running()[0];
        let offline = format!("offline-{dead}");
        self.cluster.set_flag(worker, &dead);
        self.converge();
        let at = self.start_as(machine, true, |node| node.dir = Some(FakeDisk::default()));
        self.wait_ready(&[at]);
        self.cut_off(machine);
        self.cluster.set_flag(at, &offline);
        if self.cluster.rng.bool() {
            self.cluster.close_node(at);
        }
        let others = Vec::from_iter(self.cluster.running().into_iter().filter(|it| *it != at));
        let deleter = self.cluster.rng.choice(others).expect("a worker");
        for key in [dead.clone()].into_iter().chain((0..=REMEMBERED).map(|n| format!("{dead}{n}")))
        {
            expect_write(self.cluster.host(deleter).expect("a worker").shared().delete(key));
            self.cluster.wake(deleter);
            self.cluster.advance(SECOND / 100);
        }
        self.cluster.advance(20 * SECOND);
        self.cluster.network.heal();
        if self.cluster.host(at).is_none() {
            self.add_fault();
            self.cluster.start(at);
        }
        self.deleted.push(dead.clone());
        self.converge();
        assert!(self.cluster.has_flag(worker, &offline), "a write is lost");
        let host = self.cluster.host(at).expect("a member");
        let problem = host.read(Host::set_aside_problem).expect("an open host");
        assert!(problem.is_some_and(|text| text.contains(&dead)), "{dead} is not set aside");
        self.flags.push(offline);
        self.stop(&[at]);
    }

    /// Restarts a member from its data directory while it is cut off. It is ready within ten
    /// seconds, and stays so when it overwrites its keys.
    pub(super) fn restart_alone(&mut self) {
        let machine = self.free_machine();
        let at = self.start_as(machine, true, |node| node.dir = Some(FakeDisk::default()));
        self.wait_ready(&[at]);
        self.stop(&[at]);
        self.cut_off(machine);
        self.cluster.start(at);
        self.cluster.advance(10 * SECOND);
        assert_eq!(self.cluster.answer(at), Some(true));
        for flag in self.flags.clone() {
            self.cluster.set_flag(at, &flag);
        }
        self.cluster.advance(SECOND);
        assert_eq!(self.cluster.answer(at), Some(true));
        self.converge();
        self.stop(&[at]);
    }
}
