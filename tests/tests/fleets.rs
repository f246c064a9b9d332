//! Measurements of simulated fleets: how fast an update spreads, what that costs, and how old
//! copies are under load. The benchmark W5 has larger fleets.

use std::sync::LazyLock;

use plasmid_core::Digests;
use plasmid_tests::fleet::estimate::Estimate;
use plasmid_tests::fleet::hosts::Hosts;
use plasmid_tests::fleet::ideal::one_update;
use plasmid_tests::fleet::{Fleet, Load, Spread, Traffic, load, spread};

// The measurements of real hosts are slow, so the tests share them.
static REAL_SPREAD: LazyLock<Spread> =
    LazyLock::new(|| spreads(|| Hosts::new(128, Digests::Smallest), 6));
static REAL_LOAD: LazyLock<Load> = LazyLock::new(|| loaded(Hosts::in_sync(300, Digests::Smallest)));

/// Asserts that `value` is within `percent` percent of `reference`.
#[track_caller]
fn assert_near(what: &str, value: f64, reference: f64, percent: f64) {
    let off = (value / reference - 1.0).abs() * 100.0;
    assert!(off <= percent, "{what}: {value} is {off:.2} % off {reference}");
}

/// Returns the mean times and the total traffic over `seeds` runs.
fn spreads<F: Fleet>(fleet: impl Fn() -> F, seeds: u64) -> Spread {
    let mut sum = Spread::default();
    for seed in 0..seeds {
        let one = spread(&mut fleet(), seed);
        sum.last += one.last / seeds as f64;
        sum.mean += one.mean / seeds as f64;
        sum.all += one.all / seeds as f64;
        sum.traffic.add(one.traffic);
    }
    sum
}

/// The references come from 2,000 runs of an independent simulation: push-pull, with random phases.
#[test]
fn one_update_without_a_protocol_spreads_as_in_other_simulations() {
    for (count, last, mean) in [(128, 4.59, 2.81), (1_024, 6.27, 4.09), (4_096, 7.29, 4.89)] {
        let periods = one_update(count, if count > 2_000 { 500 } else { 2_000 });
        assert_near("periods until the last host has it", periods.last, last, 1.0);
        assert_near("periods until a host has it", periods.mean, mean, 1.0);
    }
}

#[test]
fn an_update_spreads_as_fast_as_possible() {
    let hosts = *REAL_SPREAD;
    let best = one_update(128, 2_000);
    assert_near("periods until the last of 128 has it", hosts.last, best.last, 2.0);
    assert_near("periods until one of 128 has it", hosts.mean, best.mean, 2.0);
    let estimate = spreads(|| Estimate::new(2_000, Digests::Smallest), 1);
    let best = one_update(2_000, 500);
    assert_near("periods until the last of 2,000 has it", estimate.last, best.last, 5.0);
    assert_near("periods until one of 2,000 has it", estimate.mean, best.mean, 2.0);
}

#[test]
fn the_estimate_behaves_like_real_hosts() {
    let near = |what: &str, hosts: Traffic, estimate: Traffic| {
        assert_eq!(hosts.rounds, estimate.rounds, "{what}");
        assert_near(what, estimate.bytes as f64, hosts.bytes as f64, 1.0);
        assert_near(what, estimate.delta as f64, hosts.delta as f64, 0.1);
    };
    let hosts = *REAL_SPREAD;
    let estimate = spreads(|| Estimate::new(128, Digests::Smallest), 6);
    near("spreading", hosts.traffic, estimate.traffic);
    assert_near("periods", estimate.last, hosts.last, 0.1);

    let hosts = *REAL_LOAD;
    let estimate = loaded(Estimate::in_sync(300, Digests::Smallest));
    near("under load", hosts.traffic, estimate.traffic);
    assert_near("age of copies", estimate.stale, hosts.stale, 0.5);
}

/// Measures a fleet with ten writes per period in total.
fn loaded(mut fleet: impl Fleet) -> Load {
    load(&mut fleet, 1, 10, (20, 30))
}

/// The maximum mean size of a round under load, excluding updates, for any number of hosts.
const MAX_OVERHEAD: f64 = 900.0;

/// Asserts that sketches keep copies as fresh as exact digests do, within `MAX_OVERHEAD`. `periods`
/// are the numbers of warm-up and measured periods.
#[track_caller]
fn assert_costs(count: usize, periods: (usize, usize)) {
    let [sketches, exact] = [Digests::Smallest, Digests::Plain]
        .map(|digests| load(&mut Estimate::in_sync(count, digests), 1, 10, periods));
    assert_near("age of copies", sketches.stale, exact.stale, 2.0);
    let bytes = sketches.traffic.reconciliation();
    assert!(bytes <= MAX_OVERHEAD, "{count} hosts: {bytes} bytes");
}

#[test]
fn hosts_are_in_sync_when_the_simulation_says_so() {
    let mut hosts = Hosts::new(40, Digests::Smallest);
    spread(&mut hosts, 1);
    assert!(hosts.is_in_sync());
}

#[test]
fn with_sketches_copies_are_as_new_as_with_exact_digests() {
    let hosts = *REAL_LOAD;
    let exact = loaded(Hosts::in_sync(300, Digests::Plain));
    assert_near("age of 300 copies", hosts.stale, exact.stale, 2.0);
    // The estimate matches, so larger fleets with exact digests need no real hosts.
    let estimate = loaded(Estimate::in_sync(300, Digests::Plain));
    assert_near("age of 300 copies in the estimate", estimate.stale, exact.stale, 0.5);
    assert!(
        hosts.traffic.reconciliation() <= MAX_OVERHEAD,
        "{} bytes",
        hosts.traffic.reconciliation()
    );
}

#[test]
fn a_round_costs_the_same_in_a_larger_fleet() {
    assert_costs(2_000, (20, 30));
    if std::env::var_os("DEEP").is_some() {
        assert_costs(10_000, (10, 3));
    }
}
