//! Shows that each rule is needed, by disabling it and finding a violation. The counterexamples are
//! stored in `tests/counterexamples/`.

use super::configs::{QUICK, SMALL};
use super::rules::{Rule, Rules};
use super::state::{Config, Counts, State};
use crate::search::explore;
use crate::switches::assert_needed;

fn without(rules: &'static [Rule], config: &Config, why: &str) {
    assert_needed(rules, State::new(config, Rules::without(rules)), "shared", why);
}

/// Two sets and a delete.
const FEW: Config = Config { counts: Counts { sets: 2, deletes: 1, ..NONE }, ..SMALL };

/// `FEW` with equal clocks.
const EQUAL_CLOCKS: Config = Config { clocks: &[Some(1), Some(1)], ..FEW };

/// `FEW` with one host that has no clock.
const NO_CLOCK: Config = Config { clocks: &[None, Some(3)], ..FEW };

/// `FEW` with durable hosts.
const FILES: Config = Config { files: true, ..FEW };

/// Two keys that are set and deleted.
const DELETES: Config = Config { counts: Counts { sets: 2, deletes: 2, ..NONE }, ..SMALL };

/// Like `DELETES`, but one value has a TTL.
const LEASES: Config =
    Config { counts: Counts { sets: 1, leases: 1, deletes: 2, ..NONE }, ..SMALL };

/// `FEW` with a clock that jumps ahead.
const JUMPS: Config = Config { counts: Counts { jumps: 1, ..FEW.counts }, ..FEW };

/// A value that expires between the clocks of three hosts, one of which can jump.
const STUBS: Config = Config {
    clocks: &[Some(1), Some(3), Some(1)],
    keys: 1,
    counts: Counts { leases: 1, frees: 1, jumps: 1, ..NONE },
    ..SMALL
};

const NONE: Counts = SMALL.counts;

#[test]
fn late_messages_would_bring_older_values_back() {
    without(&[Rule::NewerWins], &FEW, "check 2");
}

#[test]
fn a_write_would_have_no_effect_if_the_last_writer_was_ahead() {
    without(&[Rule::WritesExceed], &FEW, "check 1");
}

#[test]
fn a_host_that_remembers_newer_deletes_would_forget_its_own_at_once() {
    without(&[Rule::WritesAreRemembered], &DELETES, "check 1");
}

#[test]
fn two_writes_in_a_row_could_take_effect_in_the_wrong_order() {
    without(&[Rule::WritesExceedPending], &FILES, "check 1");
}

#[test]
fn a_host_that_waits_for_its_disk_could_write_below_what_it_shows() {
    without(&[Rule::WritesExceedVisible], &FILES, "check 1");
}

#[test]
fn if_no_hash_decides_hosts_never_agree_on_writes_at_the_same_time() {
    without(&[Rule::HashesDecide], &EQUAL_CLOCKS, "check 4");
}

#[test]
fn without_hashes_in_digests_a_difference_goes_unnoticed() {
    without(&[Rule::DigestsShowHashes], &EQUAL_CLOCKS, "check 4");
}

#[test]
fn without_tombstones_the_next_write_can_be_older() {
    without(&[Rule::DeletesStay], &FEW, "check 1");
}

#[test]
fn if_digests_omit_deletes_some_hosts_never_receive_them() {
    without(&[Rule::DigestsListDeletes], &FEW, "check 4");
}

#[test]
fn a_host_that_remembers_more_deletes_would_send_them_forever() {
    without(&[Rule::AllRememberTheSame], &DELETES, "check 4");
}

#[test]
fn a_host_without_a_clock_would_send_old_deletes_forever() {
    without(&[Rule::AgeDoesNotCount], &NO_CLOCK, "check 4");
}

#[test]
fn keys_with_a_ttl_would_push_out_deletes() {
    without(&[Rule::TtlKeysHaveOwnList], &LEASES, "check 2");
}

#[test]
fn deletes_of_keys_with_a_ttl_would_push_out_other_deletes() {
    without(&[Rule::DeletesKeepExpiry], &LEASES, "check 2");
}

#[test]
fn a_host_whose_clock_is_ahead_would_delete_values_for_all() {
    without(&[Rule::ExpiredValuesAreHidden], &LEASES, "check 3");
}

#[test]
fn one_clock_jump_would_make_a_key_unusable() {
    without(&[Rule::FutureIsRefused], &JUMPS, "check 1");
}

#[test]
fn a_write_from_a_clock_that_is_slightly_ahead_would_beat_a_later_write() {
    without(&[Rule::FutureIsMoreThanAYear], &FEW, "check 1");
}

#[test]
fn a_host_whose_clock_was_corrected_would_keep_writes_that_peers_refuse() {
    without(&[Rule::FutureIsDropped], &JUMPS, "check 4");
}

#[test]
fn short_lived_keys_would_push_out_a_live_one() {
    let config = Config { counts: Counts { leases: 1, sessions: 1, ..NONE }, ..SMALL };
    without(&[Rule::LastingKeysStay], &config, "check 4");
}

#[test]
fn a_host_whose_clock_is_ahead_would_keep_a_live_value_from_others() {
    without(&[Rule::EarlyStubsYield], &STUBS, "check 4");
}

#[test]
fn a_stub_would_end_with_a_host_whose_clock_is_behind() {
    let config = Config { counts: Counts { restarts: 2, jumps: 0, ..STUBS.counts }, ..STUBS };
    without(&[Rule::EarlyStubsSpread], &config, "check 4");
}

#[test]
fn a_host_whose_clock_was_corrected_would_forget_a_write() {
    let config = Config { counts: Counts { sets: 1, ..STUBS.counts }, ..STUBS };
    without(&[Rule::EarlyStubsStay], &config, "check 1");
}

#[test]
fn one_clock_jump_would_destroy_the_last_copy_of_a_value() {
    let config = Config { counts: Counts { leases: 0, sessions: 1, ..STUBS.counts }, ..STUBS };
    without(&[Rule::JumpsAreDistrusted], &config, "check 3");
}

/// This rule is an optimization: accepting the write and then forgetting it is also correct.
#[test]
#[ignore = "visits many states"]
fn skipping_writes_that_would_be_forgotten_is_only_an_optimization() {
    let rules = Rules::without(&[Rule::ForgottenIsSkipped]);
    for config in &QUICK {
        assert!(explore(State::new(config, rules)).is_ok(), "{}", config.name);
    }
}
