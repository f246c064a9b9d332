//! Fault injection for the simulated nodes and their network.

use std::time::Duration;

use crate::node::simulation::cluster::{Happening, SEEDS, Task};
use crate::node::simulation::network::PARTITIONS;
use crate::node::simulation::tcp::Cluster;

/// The range of the duration of a process pause, in milliseconds.
const PAUSE_MS: std::ops::Range<u64> = 1_000..12_000;

impl Cluster {
    /// Suspends a node's process for `time`.
    pub(super) fn pause(&mut self, at: usize, time: Duration) {
        if let Some(process) = &mut self.nodes[at].process {
            process.paused_until = self.now + time;
        }
    }

    pub(super) fn pause_each(&mut self, nodes: &[usize]) {
        for at in nodes {
            let time = Duration::from_millis(self.rng.u64(PAUSE_MS));
            self.pause(*at, time);
        }
    }

    /// Picks random running nodes: up to three in half of the calls, and otherwise up to
    /// `max_nodes`.
    fn pick_running(&mut self, max_nodes: usize) -> Vec<usize> {
        let mut running = self.running();
        self.rng.shuffle(&mut running);
        let max_nodes = if self.rng.bool() { 3 } else { max_nodes };
        running.truncate(self.rng.usize(1..=max_nodes));
        running
    }

    /// Injects a random fault into the network, or into at most `max_nodes` nodes. Around that
    /// time, some nodes write.
    pub(super) fn inject_fault(&mut self, max_nodes: usize) {
        for at in self.pick_running(3) {
            let time = Duration::from_millis(self.rng.u64(..500));
            let is_shared = self.rng.bool();
            self.schedule_task(time, at, Task::Write { is_shared });
        }
        let victims = self.pick_running(max_nodes);
        match self.rng.u8(..15) {
            0..=1 => self.pause_each(&victims),
            2..=3 => {
                for at in victims {
                    let time = Duration::from_millis(self.rng.u64(3_000..10_000));
                    if self.rng.bool() {
                        self.stop(at)
                    } else {
                        self.exit(at)
                    }
                    self.schedule(time, at, Happening::Start);
                }
            }
            4 => {
                for at in victims.into_iter().filter(|at| *at >= SEEDS).take(3) {
                    match self.rng.u8(..3) {
                        0 => self.stop(at),
                        1 => self.exit(at),
                        _ => self.power_off(at),
                    }
                }
            }
            _ => {
                let machines = Vec::from_iter(victims.iter().map(|at| self.nodes[*at].machine));
                self.inject_network_fault(&machines);
            }
        }
    }

    /// Injects a random fault into the network, or into the machines `victims`.
    fn inject_network_fault(&mut self, victims: &[usize]) {
        let Cluster { network, rng, .. } = self;
        match rng.u8(..10) {
            kind @ 0..=1 => {
                network.machines.iter_mut().for_each(|machine| machine.partition = 0);
                for at in victims {
                    network.machines[*at].partition = rng.usize(1..PARTITIONS);
                }
                for (from, to) in (0..PARTITIONS).flat_map(|a| (0..a).map(move |b| (a, b))) {
                    network.is_blocked[from][to] = kind == 0 || rng.bool();
                    network.is_blocked[to][from] = kind == 0;
                }
            }
            2 => network.loss = rng.u8(5..40),
            3 => victims.iter().for_each(|at| {
                network.machines[*at].lag = Duration::from_millis(rng.u64(..3_000));
            }),
            4 => victims.iter().for_each(|at| network.machines[*at].has_firewall = true),
            5 => victims.iter().for_each(|at| network.renumber(*at)),
            6 if victims.is_empty() => {}
            6 => network.swap(victims[0], victims[victims.len() - 1]),
            7 => network.bandwidth = rng.u32(1_000..100_000),
            8 => network.lookup_time = Duration::from_secs(rng.u64(1..30)),
            _ => {
                victims.iter().for_each(|at| network.machines[*at].clock_error = rng.i64(-600..600))
            }
        }
    }
}
