//! The detection of twins: processes that run with the same id.

use std::collections::BTreeMap;

use crate::world::{Call, Checker, Event, World};

/// Checks that a host reports a conflict if and only if it has met a twin. Also checks that no
/// datagram causes a new generation before the first twin or eviction of the run.
#[derive(Default)]
pub struct Conflicts {
    /// The number of conflicts and the generation of each host at its previous event.
    previous: BTreeMap<usize, (u64, u64)>,
    expects_new_generations: bool,
    allows_equal_generations: bool,
}

impl Conflicts {
    /// Creates a checker that also accepts new generations once a host has started in the same
    /// generation as a peer.
    ///
    /// An acknowledgement identifies its receiver only by the generation. A host can therefore
    /// mistake a misdirected one for proof of a corrupted copy, and renew itself to replace it.
    pub fn allowing_equal_generations() -> Conflicts {
        Conflicts { allows_equal_generations: true, ..Conflicts::default() }
    }
}

impl Checker for Conflicts {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        let machine = &world.machines[at];
        let (conflicts, generation) =
            machine.host.read(|host| (host.conflicts(), host.generation()));
        let before = self.previous.insert(at, (conflicts, generation)).unwrap_or_default();
        assert!(conflicts == 0 || machine.has_met_twin, "a conflict without a twin");
        match event {
            Event::Started(..) if self.allows_equal_generations => {
                let mut peers = world.all().filter(|peer| *peer != at);
                self.expects_new_generations |=
                    peers.any(|peer| world.view(peer).generation() == generation);
            }
            Event::MetTwin => {
                assert!(conflicts > before.0, "the host does not report its twin");
                self.expects_new_generations = true;
            }
            Event::Called(Call::Evict(_), Ok(_)) => self.expects_new_generations = true,
            // A durable host shows a new generation only after the flush that follows the datagram.
            Event::Received(..) | Event::Called(Call::Flush, _)
                if !self.expects_new_generations =>
            {
                assert_eq!(generation, before.1, "a new generation without a reason");
            }
            _ => {}
        }
    }
}
