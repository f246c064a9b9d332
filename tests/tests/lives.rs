//! Messages and totals keep their rules under random faults, in each life of their processes.

mod messages;
mod search;
mod totals;

use plasmid_core::Config;
use plasmid_tests::world::{Checker, Spec, World, lives};

const START_MS: u64 = 1_800_000_000_000;

/// Returns a world whose hosts all know each other.
fn cluster(checker: impl Checker + 'static, hosts: u8, change: impl Fn(&mut Spec)) -> World {
    let mut world = World::new(1);
    world.check(checker).now_ms = START_MS;
    for number in 0..hosts {
        let mut spec = Spec::new([b'a' + number], Config::default());
        spec.config.state.history = false;
        change(&mut spec);
        lives::start(&mut world, spec);
    }
    lives::settle(&mut world, 0);
    world
}
