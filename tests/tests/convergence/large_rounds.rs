//! Rounds on streams between two hubs, which collect the maps of up to 79 owners. The state is too
//! large for one message, so the receiver must repeatedly request the rest.

use plasmid_core::{Config, Mode};
use plasmid_tests::search;
use plasmid_tests::seeds::run_all;
use plasmid_tests::world::checkers::CompleteRounds;
use plasmid_tests::world::{Call, Spec, Step, World, pick, pick_weighted, random_config, steps};

/// The hubs are the first hosts. All others are owners.
const HUBS: usize = 2;

fn a_round_delivers_everything_in_as_many_messages_as_it_needs(runs: u64) {
    run_all(runs, &[], |seed| {
        let mut world = World::new(seed);
        world.check(CompleteRounds::default());
        for n in 0..HUBS + world.rng.usize(1..80) {
            let config = Config { auto_compact: false, ..random_config(&mut world.rng) };
            let spec = Spec::new([b'o', n as u8], config);
            world.add(Spec {
                generation: (n as u64) << 20,
                generation_step: Some(1 << 30),
                ..spec
            });
        }
        world.all().skip(HUBS).for_each(|at| write_range(&mut world, at));
        (0..world.rng.usize(10..300)).for_each(|_| step(&mut world));
        for hubs in [[0, 1], [1, 0], [0, 1]] {
            let mode = pick(&mut world.rng, &[Mode::Pull, Mode::PushPull]);
            let between = if world.rng.bool() { step } else { |_: &mut World| () };
            world.stream_round(hubs, mode, usize::MAX, between);
            (0..world.rng.usize(..10)).for_each(|_| step(&mut world));
        }
        world.finish()
    });
}
search!(a_round_delivers_everything_in_as_many_messages_as_it_needs, quick: 20, long: 70);

/// Runs a random step at a random owner.
fn step(world: &mut World) {
    let steps: &[(u32, Step)] =
        &[(24, write_range), (8, steps::compact), (1, steps::wipe), (31, collect)];
    let owner = world.rng.usize(HUBS..world.machines.len());
    pick_weighted(&mut world.rng, steps)(world, owner);
}

/// Sets or deletes a range of up to 2,000 keys.
fn write_range(world: &mut World, at: usize) {
    let rng = &mut world.rng;
    let (first, max_count) = (rng.u16(..2000), pick(rng, &[50, 50, 50, 2000]));
    let (deletes, len) = (rng.u8(..4) == 0, rng.usize(..200));
    let keys = (first..first + rng.u16(..max_count)).map(|key| key.to_be_bytes().to_vec());
    let write = |key| if deletes { Call::Delete(key) } else { Call::Set(key, vec![1; len], None) };
    world.try_call(at, Call::Group(keys.map(write).collect())).expect("no limit is reached");
}

/// Runs a round from a hub to the owner or to the other hub. Its budget can be too small for all
/// updates.
fn collect(world: &mut World, owner: usize) {
    let budget = pick(&mut world.rng, &[600, 5_000, 50_000, 16 << 20]);
    let hub = world.rng.usize(..HUBS);
    let peer = if world.rng.u8(..8) == 0 { 1 - hub } else { owner };
    world.round(hub, peer, budget);
}
