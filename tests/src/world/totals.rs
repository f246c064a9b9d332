//! The steps that change totals. The [checker](super::checkers::Totals) reads them.
//!
//! The adds to one name have the amounts 1, 4, 16 and so on. So each digit of a total in base 4
//! tells how often it counts one add.

use std::time::Duration;

use super::{Call, World, pick};

/// The last name needs escapes in a pack.
pub const NAMES: [&str; 3] = ["alice", "bob", "\"c, d\" 100%"];

/// Further amounts would not fit into a total.
const MAX_ADDS: u32 = 31;

/// Adds to a random total, with a random TTL.
pub fn add(world: &mut World, at: usize) {
    let name = pick(&mut world.rng, &NAMES);
    let max_ms = world.workload.max_ttl_ms * pick(&mut world.rng, &[1, 4, 20]);
    let ttl_ms = world.rng.u64(1..max_ms);
    add_to(world, at, name, Duration::from_millis(ttl_ms));
}

/// Adds the next amount to a total. Does nothing after 31 adds to that name.
pub fn add_to(world: &mut World, at: usize, name: &'static str, ttl: Duration) {
    let count = world.adds.entry(name).or_default();
    if *count < MAX_ADDS {
        let amount = 4_u64.pow(*count);
        *count += 1;
        world.call(at, Call::Add(name, amount, ttl));
    }
}

/// Clears a random total, or all.
pub fn clear(world: &mut World, at: usize) {
    let name = pick(&mut world.rng, &NAMES);
    let name = (world.rng.u8(..4) > 0).then_some(name);
    world.call(at, Call::Clear(name));
}
