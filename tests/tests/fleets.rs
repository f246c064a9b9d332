//! Measurements of simulated fleets: how fast an update spreads, what that costs, and how old
//! copies are under load.

use plasmid_core::Digests;
use plasmid_tests::fleet::hosts::Hosts;
use plasmid_tests::fleet::ideal::one_update;
use plasmid_tests::fleet::{Load, load, spread};

/// Asserts that `value` is within `percent` percent of `reference`.
#[track_caller]
fn assert_near(what: &str, value: f64, reference: f64, percent: f64) {
    let off = (value / reference - 1.0).abs() * 100.0;
    assert!(off <= percent, "{what}: {value} is {off:.2} % off {reference}");
}

/// The references come from 2,000 runs of an independent simulation: push-pull, with random phases.
#[test]
#[ignore = "simulates large fleets"]
fn one_update_without_a_protocol_spreads_as_in_other_simulations() {
    for (count, last, mean) in [(128, 4.59, 2.81), (1_024, 6.27, 4.09), (4_096, 7.29, 4.89)] {
        let periods = one_update(count, if count > 2_000 { 500 } else { 2_000 });
        assert_near("periods until the last host has it", periods.last, last, 1.0);
        assert_near("periods until a host has it", periods.mean, mean, 1.0);
    }
}

#[test]
#[ignore = "simulates large fleets"]
fn an_update_spreads_as_fast_as_possible() {
    const SEEDS: u64 = 6;
    let (mut last, mut mean) = (0.0, 0.0);
    for seed in 0..SEEDS {
        let one = spread(&mut Hosts::new(128, Digests::Smallest), seed);
        last += one.last / SEEDS as f64;
        mean += one.mean / SEEDS as f64;
    }
    let best = one_update(128, 2_000);
    assert_near("periods until the last of 128 has it", last, best.last, 2.0);
    assert_near("periods until one of 128 has it", mean, best.mean, 2.0);
}

#[test]
fn hosts_are_in_sync_when_the_simulation_says_so() {
    let mut hosts = Hosts::new(40, Digests::Smallest);
    spread(&mut hosts, 1);
    assert!(hosts.is_in_sync());
}

/// The maximum mean size of a round under load, excluding updates, for any number of hosts.
const MAX_OVERHEAD: f64 = 900.0;

/// Measures a fleet with ten writes per period in total.
fn loaded(count: usize, digests: Digests) -> Load {
    load(&mut Hosts::in_sync(count, digests), 1, 10, (20, 30))
}

#[test]
#[ignore = "simulates large fleets"]
fn with_sketches_rounds_are_small_and_copies_as_new_as_with_exact_digests() {
    let (sketches, exact) = (loaded(300, Digests::Smallest), loaded(300, Digests::Plain));
    assert_near("age of 300 copies", sketches.stale, exact.stale, 2.0);
    let [bytes, exact_bytes] = [sketches, exact].map(|load| load.traffic.reconciliation());
    assert!(bytes <= MAX_OVERHEAD && MAX_OVERHEAD < exact_bytes, "{bytes} and {exact_bytes} bytes");
}

#[test]
#[ignore = "simulates large fleets"]
fn rounds_stay_small_with_a_thousand_hosts() {
    let bytes = loaded(1_000, Digests::Smallest).traffic.reconciliation();
    assert!(bytes <= MAX_OVERHEAD, "{bytes} bytes");
}
