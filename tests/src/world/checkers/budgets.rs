//! The sizes of messages.

use crate::world::{Checker, Event, World};

/// Checks that a host never sends more bytes than its budget and its limits allow.
pub struct Budgets;

impl Checker for Budgets {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        let limit = world.machines[at].spec.config.limits.message_bytes as usize;
        let (len, max) = match event {
            Event::Sent(packet, budget) => (packet.bytes.len(), budget.min(limit)),
            Event::Streamed(bytes, max) => (bytes.len(), max),
            _ => return,
        };
        assert!(len <= max, "{len} bytes with a budget of {max}");
    }
}
