//! Behaviour that shows only over a long time: repeated restarts, processes with the same id,
//! endless overwriting, lagging copies, and values far larger than a datagram.
//! The transcripts cover the same subjects with short examples.

mod again;
mod catching_up;
mod generations;
mod large_values;
mod long_lives;
mod twins;

use std::collections::BTreeMap;

use plasmid_core::{Answer, Config, Host};
use plasmid_tests::world::checkers::in_sync;
use plasmid_tests::world::{Source, Spec, World};

/// A budget that is large enough for all updates.
const LARGE: usize = 1 << 20;
/// The minimum budget.
const DATAGRAM: usize = 512;

/// Adds a host with the default options.
fn join(world: &mut World, id: &[u8], generation: u64) {
    world.add(Spec { generation, ..Spec::new(id, Config::default()) });
}

/// Gossips until the hosts are in sync. Panics after 100 rounds per host.
fn converge(world: &mut World) {
    let gossip = |_| {
        world.gossip(LARGE);
        in_sync(world).is_ok()
    };
    assert!((0..100).any(gossip), "{:?}", in_sync(world));
}

/// Creates a world with one host for each id. Returns it with the indices of the hosts.
fn world_of<const N: usize>(seed: u64, ids: [&str; N], config: Config) -> (World, [usize; N]) {
    let mut world = World::new(seed);
    let hosts = ids.map(|id| world.add(Spec::new(id, config.clone())));
    (world, hosts)
}

/// Restarts a host without its state, in this generation.
fn restart(world: &mut World, at: usize, generation: u64) {
    world.machines[at].spec.generation = generation;
    world.restart(at, Source::Empty);
}

fn receive(host: &mut Host, message: &[u8], budget: usize) -> Answer {
    host.receive(message, budget).expect("the message is valid")
}

/// Returns the generation and the version of a copy.
fn reached(host: &Host, id: &[u8]) -> Option<(u64, u64)> {
    host.participant(id).map(|copy| (copy.generation(), copy.max_version()))
}

/// Returns the version and the value of each key of a participant.
fn values(host: &Host, id: &[u8]) -> BTreeMap<Vec<u8>, (u64, Vec<u8>)> {
    let entries = host.participant(id).map(|copy| copy.entries()).unwrap_or_default();
    let entry = |update: plasmid_core::Update<'_>| {
        let value = update.value.expect("the key has a value").to_vec();
        (update.key.to_vec(), (update.version, value))
    };
    entries.into_iter().map(entry).collect()
}
