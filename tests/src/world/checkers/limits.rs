//! The limits on the state of a host.

use plasmid_core::Status;

use crate::world::{Checker, Event, World};

/// Checks that the state of a host never exceeds its configured limits.
pub struct WithinLimits;

impl Checker for WithinLimits {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        if !event.may_change_state() {
            return;
        }
        let (view, limits) = (world.view(at), world.machines[at].spec.config.limits);
        let copies = view.participants();
        let present = copies.iter().filter(|copy| copy.status() == Status::Present).count();
        // With a clock, readers still see participants that were evicted recently.
        assert!(present as u64 <= limits.participants || view.now().is_some());
        for copy in copies {
            assert!(copy.len() as u64 <= limits.keys_per_participant);
            let mut bytes = 0;
            for update in copy.updates() {
                assert!(update.key.len() as u64 <= limits.key_bytes);
                // Tombstones are always accepted, but they cannot outnumber the keys.
                let Some(value) = update.value else { continue };
                assert!(value.len() as u64 <= limits.value_bytes);
                bytes += (update.key.len() + value.len()) as u64;
            }
            assert!(bytes <= limits.participant_bytes);
            assert!(bytes <= limits.state_bytes || copy.id() == view.id());
        }
    }
}
