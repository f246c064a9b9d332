//! Shows that each rule is needed, by disabling it and finding a violation. The counterexamples are
//! stored in `tests/counterexamples/`.

use super::configs::{EQUAL_CLOCKS, FILES, NO_CLOCK, NONE, QUICK, SMALL, STUBS};
use super::rules::{Rule, Rules};
use super::state::{Config, Counts, State};
use crate::search::explore_all;
use crate::switches::assert_needed;

fn without(rules: &'static [Rule], config: &Config, why: &str) {
    assert_needed(rules, State::new(config, Rules::without(rules)), "shared", why);
}

/// Two keys that are set and deleted.
const DELETES: Config = Config { counts: Counts { sets: 2, deletes: 2, ..NONE }, ..SMALL };

/// Like `DELETES`, but one value has a TTL.
const LEASES: Config =
    Config { counts: Counts { sets: 1, leases: 1, deletes: 2, ..NONE }, ..SMALL };

/// `SMALL` with a clock that jumps ahead.
const JUMPS: Config = Config { counts: Counts { jumps: 1, ..SMALL.counts }, ..SMALL };

#[test]
fn the_rules_for_the_order_of_writes_are_needed() {
    // Late messages would bring older values back.
    without(&[Rule::NewerWins], &SMALL, "check 2");
    // A write would have no effect if the last writer was ahead.
    without(&[Rule::WritesExceed], &SMALL, "check 1");
    // Two writes in a row could take effect in the wrong order.
    without(&[Rule::WritesExceedPending], &FILES, "check 1");
    // A host that waits for its disk could write below what it shows.
    without(&[Rule::WritesExceedVisible], &FILES, "check 1");
    // Hosts would never agree on writes at the same time, or never notice the difference.
    without(&[Rule::HashesDecide], &EQUAL_CLOCKS, "check 4");
    without(&[Rule::DigestsShowHashes], &EQUAL_CLOCKS, "check 4");
}

#[test]
fn the_rules_for_deletes_are_needed() {
    // The next write could be older than the delete.
    without(&[Rule::DeletesStay], &SMALL, "check 1");
    // A host that remembers newer deletes would forget its own at once.
    without(&[Rule::WritesAreRemembered], &DELETES, "check 1");
    // Some hosts would never receive a delete.
    without(&[Rule::DigestsListDeletes], &SMALL, "check 4");
    // A host that remembers more deletes, or has no clock, would send old deletes forever.
    without(&[Rule::AllRememberTheSame], &DELETES, "check 4");
    without(&[Rule::AgeDoesNotCount], &NO_CLOCK, "check 4");
}

#[test]
fn the_rules_for_keys_with_a_ttl_are_needed() {
    // Such keys, or their deletes, would push out other deletes.
    without(&[Rule::TtlKeysHaveOwnList], &LEASES, "check 2");
    without(&[Rule::DeletesKeepExpiry], &LEASES, "check 2");
    // A host whose clock is ahead would delete values for all.
    without(&[Rule::ExpiredValuesAreHidden], &LEASES, "check 3");
    // Short-lived keys would push out a live one.
    let counts = Counts { leases: 1, sessions: 1, ..NONE };
    without(&[Rule::LastingKeysStay], &Config { counts, ..SMALL }, "check 4");
}

#[test]
fn the_rules_for_wrong_clocks_are_needed() {
    // One clock jump would make a key unusable.
    without(&[Rule::FutureIsRefused], &JUMPS, "check 1");
    // A write from a clock that is slightly ahead would beat a later write.
    without(&[Rule::FutureIsMoreThanAYear], &SMALL, "check 1");
    // A host whose clock was corrected would keep writes that peers refuse.
    without(&[Rule::FutureIsDropped], &JUMPS, "check 4");
}

#[test]
fn the_rules_for_stubs_are_needed() {
    // A host whose clock is ahead would keep a live value from others.
    without(&[Rule::EarlyStubsYield], &STUBS, "check 4");
    // A stub would end with a host whose clock is behind.
    let counts = Counts { restarts: 2, jumps: 0, ..STUBS.counts };
    without(&[Rule::EarlyStubsSpread], &Config { counts, ..STUBS }, "check 4");
    // A host whose clock was corrected would forget a write.
    let counts = Counts { sets: 1, ..STUBS.counts };
    without(&[Rule::EarlyStubsStay], &Config { counts, ..STUBS }, "check 1");
    // One clock jump would destroy the last copy of a value.
    let counts = Counts { leases: 0, sessions: 1, ..STUBS.counts };
    without(&[Rule::JumpsAreDistrusted], &Config { counts, ..STUBS }, "check 3");
}

/// This rule is an optimization: accepting the write and then forgetting it is also correct.
#[test]
#[ignore = "visits many states"]
fn skipping_writes_that_would_be_forgotten_is_only_an_optimization() {
    let rules = Rules::without(&[Rule::ForgottenIsSkipped]);
    explore_all(&QUICK, |config| State::new(config, rules));
}
