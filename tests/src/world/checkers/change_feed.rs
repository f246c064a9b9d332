//! The completeness of the change feed.

use crate::reader::Reader;
use crate::world::{Checker, Event, Machine, World};

/// Checks that a reader of the change feed arrives at exactly the state of its host.
pub struct ChangeFeed;

impl Checker for ChangeFeed {
    fn observe(&mut self, World { machines, rng, .. }: &mut World, at: usize, event: Event<'_>) {
        let Machine { host, reader, .. } = &mut machines[at];
        match event {
            // Catch up only half of the time, so that the state also changes between pages.
            Event::PageRead if rng.bool() => {
                host.change(|host| reader.catch_up(host, rng.usize(1..8)))
            }
            // Half of the readers keep their old cursor, which the new process must reset.
            Event::Started(..) if rng.bool() => *reader = Reader::default(),
            _ => {}
        }
    }

    fn finish(&mut self, world: &mut World) {
        for Machine { host, reader, .. } in &mut world.machines {
            host.change(|host| reader.catch_up(host, 3));
            host.change(|host| Reader::default().catch_up(host, 100));
        }
    }
}
