//! A world of honest hosts that gossip while an attacker sends them messages.

use plasmid_core::{Config, Host};
use plasmid_tests::world::{Spec, World};

/// Returns eight hosts that are in sync, with 20 keys each. The first host, `a`, is the victim.
pub(crate) fn new_fleet(config: Config) -> World {
    let mut world = World::new(1);
    for n in 0..8 {
        let at = world.add(Spec::new([b'a' + n], config.clone()));
        for key in 0..20 {
            world[at].set(&[key], &[n; 50]).expect("the value is small");
        }
    }
    world.gossip_for(20);
    world
}

/// Returns the number of other hosts whose readers see exactly the map of the host `at`.
pub(crate) fn correct_copies(world: &World, at: usize) -> usize {
    let id = world[at].id();
    let own = world[at].participant(id).expect("a host knows itself").entries();
    let is_correct = |host: &&Host| host.participant(id).is_some_and(|copy| copy.entries() == own);
    world.hosts().filter(is_correct).count() - 1
}
