//! Shows that each rule is needed, by disabling it and finding a violation. The counterexamples are
//! stored in `tests/counterexamples/`.

use super::configs::{QUICK, SMALL};
use super::model::Shared;
use super::rules::{Rule, Rules};
use super::state::{Config, Counts};
use super::trace::{LEGEND, of_violation};
use crate::counterexamples::compare;
use crate::search::explore;

/// Searches with `rule` disabled. Asserts that there is a violation whose message starts with
/// `why`, and that its trace matches `tests/counterexamples/shared_<file>.txt`.
fn without(rule: Rule, file: &str, config: &Config, why: &str) {
    let model = Shared { config, rules: Rules::without(rule) };
    let violation = explore(&model).expect_err("disabling the rule should cause a violation");
    let trace = of_violation(&model, &violation);
    let head = "# A shortest counterexample without this rule:";
    compare(&format!("shared_{file}"), &format!("{head}\n#   {}\n{LEGEND}\n{trace}", rule.text()));
    assert!(violation.why.starts_with(why), "{}", violation.why);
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
    without(Rule::NewerWins, "newer_wins", &FEW, "check 2");
}

#[test]
fn a_write_would_have_no_effect_if_the_last_writer_was_ahead() {
    without(Rule::WritesExceed, "writes_exceed", &FEW, "check 1");
}

#[test]
fn a_host_that_remembers_newer_deletes_would_forget_its_own_at_once() {
    without(Rule::WritesAreRemembered, "writes_are_remembered", &DELETES, "check 1");
}

#[test]
fn two_writes_in_a_row_could_take_effect_in_the_wrong_order() {
    without(Rule::WritesExceedPending, "writes_exceed_pending", &FILES, "check 1");
}

#[test]
fn a_host_that_waits_for_its_disk_could_write_below_what_it_shows() {
    without(Rule::WritesExceedVisible, "writes_exceed_visible", &FILES, "check 1");
}

#[test]
fn if_no_hash_decides_hosts_never_agree_on_writes_at_the_same_time() {
    without(Rule::HashesDecide, "hashes_decide", &EQUAL_CLOCKS, "check 4");
}

#[test]
fn without_hashes_in_digests_a_difference_goes_unnoticed() {
    without(Rule::DigestsShowHashes, "digests_show_hashes", &EQUAL_CLOCKS, "check 4");
}

#[test]
fn without_tombstones_the_next_write_can_be_older() {
    without(Rule::DeletesStay, "deletes_stay", &FEW, "check 1");
}

#[test]
fn if_digests_omit_deletes_some_hosts_never_receive_them() {
    without(Rule::DigestsListDeletes, "digests_list_deletes", &FEW, "check 4");
}

#[test]
fn a_host_that_remembers_more_deletes_would_send_them_forever() {
    without(Rule::AllRememberTheSame, "all_remember_the_same", &DELETES, "check 4");
}

#[test]
fn a_host_without_a_clock_would_send_old_deletes_forever() {
    without(Rule::AgeDoesNotCount, "age_does_not_count", &NO_CLOCK, "check 4");
}

#[test]
fn keys_with_a_ttl_would_push_out_deletes() {
    without(Rule::TtlKeysHaveOwnList, "ttl_keys_have_own_list", &LEASES, "check 2");
}

#[test]
fn deletes_of_keys_with_a_ttl_would_push_out_other_deletes() {
    without(Rule::DeletesKeepExpiry, "deletes_keep_expiry", &LEASES, "check 2");
}

#[test]
fn a_host_whose_clock_is_ahead_would_delete_values_for_all() {
    without(Rule::ExpiredValuesAreHidden, "expired_values_are_hidden", &LEASES, "check 3");
}

#[test]
fn one_clock_jump_would_make_a_key_unusable() {
    without(Rule::FutureIsRefused, "future_is_refused", &JUMPS, "check 1");
}

#[test]
fn a_write_from_a_clock_that_is_slightly_ahead_would_beat_a_later_write() {
    without(Rule::FutureIsMoreThanAYear, "future_is_more_than_a_year", &FEW, "check 1");
}

#[test]
fn a_host_whose_clock_was_corrected_would_keep_writes_that_peers_refuse() {
    without(Rule::FutureIsDropped, "future_is_dropped", &JUMPS, "check 4");
}

#[test]
fn short_lived_keys_would_push_out_a_live_one() {
    let config = Config { counts: Counts { leases: 1, sessions: 1, ..NONE }, ..SMALL };
    without(Rule::LastingKeysStay, "lasting_keys_stay", &config, "check 4");
}

#[test]
fn a_host_whose_clock_is_ahead_would_keep_a_live_value_from_others() {
    without(Rule::EarlyStubsYield, "early_stubs_yield", &STUBS, "check 4");
}

#[test]
fn a_stub_would_end_with_a_host_whose_clock_is_behind() {
    let config = Config { counts: Counts { restarts: 2, jumps: 0, ..STUBS.counts }, ..STUBS };
    without(Rule::EarlyStubsSpread, "early_stubs_spread", &config, "check 4");
}

#[test]
fn a_host_whose_clock_was_corrected_would_forget_a_write() {
    let config = Config { counts: Counts { sets: 1, ..STUBS.counts }, ..STUBS };
    without(Rule::EarlyStubsStay, "early_stubs_stay", &config, "check 1");
}

#[test]
fn one_clock_jump_would_destroy_the_last_copy_of_a_value() {
    let config = Config { counts: Counts { leases: 0, sessions: 1, ..STUBS.counts }, ..STUBS };
    without(Rule::JumpsAreDistrusted, "jumps_are_distrusted", &config, "check 3");
}

/// This rule is an optimization: accepting the write and then forgetting it is also correct.
#[test]
#[ignore = "visits many states"]
fn skipping_writes_that_would_be_forgotten_is_only_an_optimization() {
    let rules = Rules::without(Rule::ForgottenIsSkipped);
    for config in &QUICK {
        assert!(explore(&Shared { config, rules }).is_ok(), "{}", config.name);
    }
}
