//! The shared memory of simulated machines. The engines run the real ring in it.

use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use plasmid_core::internal::Invitation;

use crate::node::engine::io::{EngineEvent, RingStep, Setback};
use crate::node::memory::{Memory, RING_BYTES};
use crate::node::simulation::cluster::Task;
use crate::node::simulation::process::SharedRing;
use crate::node::simulation::tcp::Cluster;
use crate::sys::Bell;

impl Cluster {
    pub(super) fn ring(&self, at: usize) -> Option<&SharedRing> {
        self.nodes[at].process.as_ref()?.ring.as_ref()
    }

    fn set_ring(&mut self, at: usize, ring: Option<SharedRing>) {
        self.nodes[at].process.as_mut().expect("a running node").ring = ring;
    }

    /// A simulated door has the index of its node as the name.
    pub(super) fn take_ring_step(
        &mut self,
        at: usize,
        step: RingStep,
    ) -> Option<EngineEvent<'static>> {
        match step {
            RingStep::Leave => self.set_ring(at, None),
            _ if self.nodes[at].is_confined => {
                let error = ErrorKind::PermissionDenied.into();
                return Some(EngineEvent::RingFailed(Setback::Refusal, error));
            }
            _ if !self.nodes[at].setbacks.is_empty() => {
                let setback = self.nodes[at].setbacks.pop()?;
                return Some(EngineEvent::RingFailed(setback, ErrorKind::QuotaExceeded.into()));
            }
            RingStep::Create { is_forced: false }
                if self.on_machine(self.nodes[at].machine).any(|it| self.ring(it).is_some()) => {}
            RingStep::Create { .. } => {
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

    pub(super) fn enter_ring(&mut self, at: usize, ring: SharedRing) -> EngineEvent<'static> {
        let number = ring.0;
        let memory = Arc::clone(&ring.1);
        self.set_ring(at, Some(ring));
        let bells = self.nodes[at].process.as_ref().expect("a running node").bells.0.clone();
        EngineEvent::RingMapped(
            Memory::Simulated(memory, bells),
            Invitation::new(number, at as u64, 0),
        )
    }

    /// Whether the node's engine or its program waits for the writes of its siblings.
    fn is_listening(&self, at: usize) -> bool {
        let process = self.nodes[at].process.as_ref();
        process.is_some_and(|it| self.record.is_following || it.engine.awaits_siblings())
    }

    /// Delivers the bells that a node has rung, and lets it ask for its own next wakeup.
    pub(super) fn ring_bells(&mut self, writer: usize) {
        let Some(process) = &self.nodes[writer].process else { return };
        let bells = Vec::from_iter(process.bells.1.try_iter());
        let siblings = process.host.lock().siblings().expect("a host");
        if self.is_listening(writer) && siblings.is_some_and(|it| it.request_wakeup()) {
            self.rouse(writer);
        }
        let number = self.ring(writer).map(|it| it.0);
        if bells.is_empty() || number.is_none() {
            return;
        }
        for at in self.on_machine(self.nodes[writer].machine) {
            let hears = bells.contains(&Bell::Alarm) || at != writer && self.is_listening(at);
            if hears && self.ring(at).map(|it| it.0) == number {
                self.rouse(at);
            }
        }
    }

    fn rouse(&mut self, at: usize) {
        let process = self.nodes[at].process.as_mut().expect("a running node");
        if !std::mem::replace(&mut process.is_rung, true) {
            self.schedule_task(self.network.delay, at, Task::Bell);
        }
    }
}
