//! Enters and leaves the ring that the [layout](super::layout) asks for, and pushes through it.

use std::io;

use plasmid_core::Invitation;
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Memory, Now, RingStep};
use crate::node::engine::layout::routes::RING;
use crate::node::engine::ring_link::{Read, RingLink};

impl Engine {
    /// Takes the step that the layout asks for. Each tick repeats it, because a request for the
    /// memory can get lost.
    pub(super) fn take_ring_step(&mut self) {
        let Some(step) = self.layout.ring_step() else { return };
        if step == RingStep::Leave {
            self.set_ring(None);
        }
        self.actions.push_back(Action::Ring(step));
    }

    pub(super) fn on_ring_mapped(
        &mut self,
        memory: Memory,
        invitation: Invitation,
        now: Now,
    ) -> Result<(), Error> {
        self.set_ring(Some(RingLink::new(&self.host, memory, invitation)?));
        self.update_routes(now)
    }

    /// Gives shared memory up. The card says so, and the siblings then use their connections.
    pub(super) fn on_ring_failed(&mut self, error: &io::Error) {
        self.log(format!("this node pushes over TCP, because it cannot share memory: {error}"));
        self.place.shares_memory = false;
        self.roster.scan_now();
        self.set_ring(None);
        self.actions.push_back(Action::Ring(RingStep::Leave));
    }

    fn set_ring(&mut self, ring: Option<RingLink>) {
        self.layout.set_ring(ring.as_ref().map(RingLink::invitation));
        (self.status.has_ring, self.ring) = (ring.is_some(), ring);
    }

    pub(super) fn push_to_ring(&mut self, now: Now) {
        let (Some(ring), routes) = (&mut self.ring, self.layout.routes()) else { return };
        // After a panic, the engine stops at its next use of the host.
        let Ok(pushed) = ring.push(&self.host, |source| routes.carries(source, RING)) else {
            return;
        };
        self.stats.bytes_out += pushed.bytes as u64;
        self.actions.extend((pushed.bytes > 0).then_some(Action::WakeReaders));
        if pushed.has_more {
            self.pushes.on_truncated(RING, now.uptime);
        }
        if pushed.needs_rounds {
            Vec::from_iter(routes.readers()).into_iter().for_each(|it| self.repair_with(it, now));
        }
    }

    pub(super) fn read_ring(&mut self, now: Now) -> Result<(), Error> {
        let Some(ring) = &mut self.ring else { return Ok(()) };
        let read = ring.read(&self.host)?;
        self.stats.bytes_in += read.bytes as u64;
        self.after_reading(&read, now)
    }

    /// Applies the pushes that have waited for a round.
    pub(super) fn retry_ring(&mut self, now: Now) -> Result<(), Error> {
        let Some(ring) = &mut self.ring else { return Ok(()) };
        let read = ring.retry(&self.host)?;
        self.after_reading(&read, now)
    }

    fn after_reading(&mut self, read: &Read, now: Now) -> Result<(), Error> {
        let answers = |peer: &ShortId| {
            self.carriers
                .get(peer)
                .and_then(|id| self.links.get(id))
                .is_some_and(|it| !it.is_silent)
        };
        let helper = read.needs_round.then(|| self.layout.routes().readers().find(answers));
        if let Some(peer) = helper.flatten() {
            self.repair_with(peer, now);
        }
        if read.has_shared_change {
            self.notice_shared_changes(None)?;
        }
        if read.bytes > 0 {
            self.pass_on(Some(RING));
            self.check_members(now)?;
        }
        Ok(())
    }

    fn repair_with(&mut self, peer: ShortId, now: Now) {
        let Some(&id) = self.carriers.get(&peer) else { return };
        self.links.entry(id).and_modify(|link| link.ask_for_round());
        // The ping shows whether another peer must step in.
        self.ping(id, now);
    }
}
