//! Every rule is needed. Without it, the search finds a violation. The shortest way there is kept
//! in `tests/counterexamples/`.

use super::configs::{QUICK, SMALL};
use super::model::Shared;
use super::rules::{Rule, Rules};
use super::transcript::{SIGNS, of_broken};
use super::world::{Config, Counts};
use crate::check::explore;
use crate::ways::compare;

/// Search without a rule. There must be a violation that begins with `why`. The way to it must be
/// the one in `tests/counterexamples/shared_<file>.txt`.
fn without(rule: Rule, file: &str, config: &Config, why: &str) {
    let model = Shared { config, rules: Rules::without(rule) };
    let found = explore(&model);
    let broken = found.broken.expect("there is a violation, because a rule is missing");
    let way = of_broken(&model, &broken);
    let head = "# The shortest way to a violation without this rule:";
    compare(&format!("shared_{file}"), &format!("{head}\n#   {}\n{SIGNS}\n{way}", rule.text()));
    println!("without {rule:?}: {} steps, {} states", broken.steps.len(), found.states);
    assert!(broken.why.starts_with(why), "{}", broken.why);
}

/// Two sets and a delete.
const FEW: Config = Config { counts: Counts { sets: 2, deletes: 1, ..NONE }, ..SMALL };

/// The same, with equal clocks.
const AT_ONCE: Config = Config { clocks: &[Some(1), Some(1)], ..FEW };

/// The same, with a host that is never told the time.
const UNTIMED: Config = Config { clocks: &[None, Some(3)], ..FEW };

/// The same, and hosts store their writes.
const FILES: Config = Config { files: true, ..FEW };

/// Two keys that are set and deleted.
const DELETES: Config = Config { counts: Counts { sets: 2, deletes: 2, ..NONE }, ..SMALL };

/// The same, but one key has an end.
const LEASES: Config =
    Config { counts: Counts { sets: 1, leases: 1, deletes: 2, ..NONE }, ..SMALL };

/// A clock that leaps ahead.
const LEAPS: Config = Config { counts: Counts { leaps: 1, ..FEW.counts }, ..FEW };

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
    without(Rule::WritesHavePlace, "writes_have_place", &DELETES, "check 1");
}

#[test]
fn two_writes_in_a_row_could_take_effect_in_the_wrong_order() {
    without(Rule::WaitingCounts, "waiting_counts", &FILES, "check 1");
}

#[test]
fn a_host_that_waits_for_its_disk_could_write_below_what_it_shows() {
    without(Rule::ShownCounts, "shown_counts", &FILES, "check 1");
}

#[test]
fn if_no_hash_decides_hosts_never_agree_on_writes_at_the_same_time() {
    without(Rule::HashesDecide, "hashes_decide", &AT_ONCE, "check 4");
}

#[test]
fn if_digests_do_not_show_the_hash_nobody_notices_the_difference() {
    without(Rule::DigestsShowHashes, "digests_show_hashes", &AT_ONCE, "check 4");
}

#[test]
fn if_deletes_leave_nothing_the_next_write_can_be_older() {
    without(Rule::DeletesStay, "deletes_stay", &FEW, "check 1");
}

#[test]
fn if_digests_leave_deletes_out_some_hosts_never_hear_of_them() {
    without(Rule::DeletesAreTold, "deletes_are_told", &FEW, "check 4");
}

#[test]
fn a_host_that_remembers_more_deletes_would_send_them_for_ever() {
    without(Rule::AllRememberTheSame, "all_remember_the_same", &DELETES, "check 4");
}

#[test]
fn a_host_without_a_clock_would_send_old_deletes_for_ever() {
    without(Rule::AgeDoesNotCount, "age_does_not_count", &UNTIMED, "check 4");
}

#[test]
fn keys_with_an_end_would_push_out_deletes() {
    without(Rule::EndsAreCountedApart, "ends_are_counted_apart", &LEASES, "check 2");
}

#[test]
fn deletes_of_keys_with_an_end_would_push_out_other_deletes() {
    without(Rule::DeletesKeepTheEnd, "deletes_keep_the_end", &LEASES, "check 2");
}

#[test]
fn a_host_whose_clock_is_ahead_would_delete_values_for_all() {
    without(Rule::EndedValuesAreHidden, "ended_values_are_hidden", &LEASES, "check 3");
}

#[test]
fn one_clock_that_leaps_would_make_a_key_unusable() {
    without(Rule::FutureIsRefused, "future_is_refused", &LEAPS, "check 1");
}

#[test]
fn a_write_from_a_clock_that_is_slightly_ahead_would_beat_a_later_write() {
    without(Rule::FutureIsMoreThanAYear, "future_is_more_than_a_year", &FEW, "check 1");
}

#[test]
fn a_host_whose_clock_was_corrected_would_keep_what_nobody_else_takes() {
    without(Rule::FutureIsDropped, "future_is_dropped", &LEAPS, "check 4");
}

#[test]
fn a_host_with_many_deletes_would_ignore_one_for_ever() {
    without(Rule::EqualsHavePlace, "equals_have_place", &DELETES, "check 4");
}

/// A host could also take such a write, and forget it at once.
#[test]
fn that_hosts_take_no_write_that_they_would_forget_only_saves_work() {
    let rules = Rules::without(Rule::ForgottenIsNotTaken);
    for config in &QUICK {
        assert!(explore(&Shared { config, rules }).broken.is_none(), "{}", config.name);
    }
}
