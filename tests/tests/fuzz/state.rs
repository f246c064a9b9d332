//! Runs the `calls` fuzz target with seeded random choices.

use plasmid_tests::fuzz::calls;
use plasmid_tests::fuzz::choices::Choices;

use crate::scaled;

const HOSTS: u64 = 100;
const CALLS: usize = 500;

#[test]
fn versions_never_decrease_and_readers_match_the_host() {
    for seed in 0..scaled(HOSTS) {
        let run = || calls::run(&mut Choices::random(seed), CALLS);
        assert!(std::panic::catch_unwind(run).is_ok(), "seed {seed}");
    }
}
