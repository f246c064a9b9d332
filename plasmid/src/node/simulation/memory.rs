//! The shared memory of simulated machines. The engines run the real ring in it.

use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use plasmid_core::Invitation;

use crate::node::engine::io::{Event, Memory, RING_BYTES, RingStep};
use crate::node::simulation::cluster::Task;
use crate::node::simulation::process::SharedRing;
use crate::node::simulation::tcp::Cluster;

impl Cluster {
    pub(super) fn ring(&self, at: usize) -> Option<&SharedRing> {
        self.nodes[at].process.as_ref()?.ring.as_ref()
    }

    fn set_ring(&mut self, at: usize, ring: Option<SharedRing>) {
        self.nodes[at].process.as_mut().expect("a running node").ring = ring;
    }

    /// A simulated door has the index of its node as the name.
    pub(super) fn take_ring_step(&mut self, at: usize, step: RingStep) -> Option<Event<'static>> {
        match step {
            RingStep::Leave => self.set_ring(at, None),
            _ if self.nodes[at].is_confined => {
                return Some(Event::RingFailed(ErrorKind::PermissionDenied.into()));
            }
            RingStep::Create => {
                let memory = (0..RING_BYTES / 8).map(|_| AtomicU64::new(0)).collect();
                let number = self.next_number();
                return Some(self.enter_ring(at, (number, memory)));
            }
            RingStep::Join(Invitation { ring, door, .. }) => {
                if self.nodes[door as usize].machine == self.nodes[at].machine {
                    self.schedule_task(self.network.delay, door as usize, Task::Knock(at, ring));
                }
            }
        }
        None
    }

    pub(super) fn answer_knock(&mut self, at: usize, from: usize, number: u64) {
        if let Some(ring) = self.ring(at).filter(|ring| ring.0 == number).cloned() {
            self.schedule_task(self.network.delay, from, Task::Mapped(ring));
        }
    }

    pub(super) fn enter_ring(&mut self, at: usize, ring: SharedRing) -> Event<'static> {
        let (number, memory) = (ring.0, Arc::clone(&ring.1));
        self.set_ring(at, Some(ring));
        Event::RingMapped(Memory::Simulated(memory), Invitation::new(number, at as u64, 0))
    }

    pub(super) fn wake_readers(&mut self, writer: usize) {
        let (first, number) =
            (writer - writer % self.per_machine, self.ring(writer).map(|it| it.0));
        for at in (first..self.nodes.len()).take(self.per_machine).filter(|at| *at != writer) {
            if let Some(process) = &mut self.nodes[at].process
                && process.ring.as_ref().is_some_and(|ring| Some(ring.0) == number)
                && !std::mem::replace(&mut process.is_rung, true)
            {
                self.schedule_task(self.network.delay, at, Task::Bell);
            }
        }
    }
}
