//! The comparison of each host's own map with a plain map.

use std::collections::BTreeMap;

use crate::disk::is_disk_full;
use crate::world::{Checker, Event, Map, World, map_of};

/// Checks that a host's own map contains exactly the successful writes of its program, whatever
/// the host receives. Unlike [`Copies`](super::Copies), this supports files, but not TTLs.
#[derive(Default)]
pub struct OwnMaps {
    maps: BTreeMap<usize, Map>,
    /// Each host's map with the first call that met a full disk. The host may store it later.
    delayed: BTreeMap<usize, Map>,
}

impl Checker for OwnMaps {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        match event {
            Event::Started(..) => {
                self.maps.insert(at, own_map(world, at));
                self.delayed.remove(&at);
            }
            Event::Called(call, Err(error)) if is_disk_full(error) => {
                let mut map = self.maps[&at].clone();
                call.apply_to_map(&mut map);
                self.delayed.entry(at).or_insert(map);
            }
            Event::Called(call, Ok(_)) => {
                call.apply_to_map(self.maps.entry(at).or_default());
                if let Some(mut map) = self.delayed.remove(&at) {
                    call.apply_to_map(&mut map);
                    if map == own_map(world, at) {
                        self.maps.insert(at, map);
                    }
                }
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
        assert_eq!(
            own_map(world, at),
            self.maps[&at],
            "the map of host {at} differs from its writes"
        );
    }
}

fn own_map(world: &World, at: usize) -> Map {
    world.machines[at].host.read(|host| map_of(host.view(), host.id()))
}
