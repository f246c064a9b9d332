//! The end of traffic after the faults have stopped.

use plasmid_core::MIN_BUDGET;
use plasmid_core::wire::{Kind, Message};

use super::in_sync;
use crate::world::{Checker, Packet, World};

/// Checks that the hosts stop sending and requesting updates, and that they do not stop before
/// they are in sync. All pairs of hosts meet up to 100 times, with the minimum budget.
pub struct Quiescence;

impl Checker for Quiescence {
    fn finish(&mut self, world: &mut World) {
        let is_quiet = (0..100).any(|_| {
            // An evicted host returns only after a pause.
            world.advance(30_000);
            world.all_rounds(MIN_BUDGET).iter().all(is_idle)
        });
        assert!(is_quiet, "the hosts never stop sending updates");
        // Readers see evictions after a minute.
        world.advance(60_000);
        in_sync(world).expect("idle hosts are in sync");
    }
}

fn is_idle(packet: &Packet) -> bool {
    let message = packet.message();
    message.kind == Kind::Syn
        || matches!(message, Message { delta: None, want: None, digest: None, sketch: None, .. })
}
