//! The comparison of each host's own map with a plain map.

use std::collections::BTreeMap;

use crate::world::{Checker, Event, Map, World, map_of};

/// Checks that a host's own map contains exactly the successful writes of its program, whatever
/// the host receives. Unlike [`Copies`](super::Copies), this supports files, but not TTLs.
#[derive(Default)]
pub struct OwnMaps(BTreeMap<usize, Map>);

impl Checker for OwnMaps {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        match event {
            Event::Started(..) => drop(self.0.insert(at, own_map(world, at))),
            Event::Called(call, Ok(_)) => {
                call.apply_to_map(self.0.entry(at).or_default());
                self.compare(world, at);
            }
            _ => {}
        }
    }

    fn finish(&mut self, world: &mut World) {
        world.all().for_each(|at| self.compare(world, at));
    }
}

impl OwnMaps {
    fn compare(&self, world: &World, at: usize) {
        assert_eq!(own_map(world, at), self.0[&at], "the map of host {at} differs from its writes");
    }
}

fn own_map(world: &World, at: usize) -> Map {
    world.machines[at].host.read(|host| map_of(host.view(), host.id()))
}
