//! Forged rates, and the check that flow control recovers from them.

use fastrand::Rng;
use plasmid_tests::craft::{tag, varint};
use plasmid_tests::world::{Checker, World, pick};

use super::attacker::Forgery;
use super::recovery::run_period;

const MAX_RATE: u64 = 1 << 48;

/// Adds a section with boundary values. Some of them are invalid.
pub(super) fn forge(rng: &mut Rng, forgery: Forgery) -> Forgery {
    let mut rate = || varint(pick(rng, &[0, 1, 1 << 20, MAX_RATE, MAX_RATE, MAX_RATE + 1]));
    forgery.with(tag::RATES, [rate(), rate()].concat())
}

/// Checks that the hosts with flow control may write a few messages in a period, in all.
pub(super) struct Paces;

impl Checker for Paces {
    fn finish(&mut self, world: &mut World) {
        (0..40).for_each(|_| run_period(world, 1000));
        let paces = Vec::from_iter(world.hosts().filter_map(|host| host.write_pace()));
        let messages = paces.iter().sum::<u64>() as f64 / 1000.0 / world.random_budget() as f64;
        assert!((0.25..2.5).contains(&messages), "the rates have not recovered: {paces:?}");
    }
}
