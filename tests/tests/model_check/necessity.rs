//! Shows that each guard is needed, by disabling it and finding a violation. The counterexamples
//! are stored in `tests/counterexamples/`, and `UPDATE=1` rewrites them.

use crate::actions::{Action, Config, Counts, Discovery};
use crate::configs::SMALL;
use crate::copies::Copies;
use crate::counterexamples::compare;
use crate::guards::{Guard, Rules};
use crate::requests::Reading;
use crate::rules::Width;
use crate::search::explore;
use crate::trace;

/// An owner that sets, deletes and compacts, and two copies.
const CATCHING_UP: Config = Config {
    name: "catching up",
    widths: &[Width::Narrow, Width::Wide],
    counts: Counts { sets: 3, deletes: 1, compacts: 1, ..Counts::NONE },
    ..SMALL
};

/// An owner that restarts and is evicted.
const COMING_BACK: Config = Config {
    name: "coming back",
    counts: Counts { sets: 2, restarts: 1, setbacks: 1, evictions: 1, ..Counts::NONE },
    ..CATCHING_UP
};

/// `CATCHING_UP` with wants, and with sketches that are decoded completely or in part.
const SKETCHES: Config = Config { readings: Reading::OF_SKETCHES, wants: true, ..CATCHING_UP };

/// `SKETCHES` with an owner that restarts.
const SKETCHES_AFTER_RESTART: Config = Config {
    name: "coming back, with sketches",
    counts: Counts { sets: 2, restarts: 1, ..Counts::NONE },
    ..SKETCHES
};

/// Searches with `guards` disabled. Asserts that there is a violation whose message starts with
/// `why`, and that its trace matches `tests/counterexamples/<file>.txt`.
fn without(guards: &[Guard], file: &str, config: &Config, why: &str) {
    let model = Copies { config, rules: Rules::without(guards) };
    let violation = explore(&model).expect_err("disabling the guard should cause a violation");
    assert!(violation.why.starts_with(why), "{}", violation.why);
    let mut text = String::from("# A shortest counterexample without these guards:\n");
    for guard in guards {
        text += &format!("#   {}\n", guard.text());
    }
    text += "# README.md explains the notation.\n\n";
    text += &trace::of_violation(&model, &violation);
    compare(file, &text);
}

#[test]
fn a_delta_that_starts_too_high_leaves_a_gap() {
    let config = Config { counts: Counts { forgets: 1, ..CATCHING_UP.counts }, ..CATCHING_UP };
    without(&[Guard::NoGap], "no_gap", &config, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn without_a_keep_list_deleted_keys_stay() {
    let guards = [Guard::KeepListIsNeeded];
    without(&guards, "keep_list_is_needed", &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn if_a_keep_list_does_not_cover_everything_deleted_keys_stay() {
    let guards = [Guard::KeepListCoversAll];
    without(&guards, "keep_list_covers_all", &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn a_host_that_missed_the_compaction_too_brings_deleted_keys_back() {
    let guards = [Guard::MissedSendsNothing, Guard::MissedIsRefused];
    without(&guards, "missed_sends_nothing", &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn a_late_delta_from_before_the_compaction_brings_deleted_keys_back() {
    without(&[Guard::MissedIsRefused], "missed_is_refused", &CATCHING_UP, "invariant 5");
}

/// The receiver's half of rule 2 is enough. The sender's half only saves messages that would be
/// refused.
#[test]
#[ignore = "visits many states"]
fn the_senders_half_of_rule_2_is_only_an_optimization() {
    let config = Config { counts: Counts { sets: 2, ..CATCHING_UP.counts }, ..CATCHING_UP };
    let rules = Rules::without(&[Guard::MissedSendsNothing]);
    assert!(explore(&Copies { config: &config, rules }).is_ok());
}

#[test]
#[ignore = "visits many states"]
fn a_copy_that_is_catching_up_would_spread_deleted_keys() {
    let guards = [Guard::CatchingUpSendsNothing];
    without(&guards, "catching_up_sends_nothing", &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn suspects_that_are_sent_come_back() {
    let guards = [Guard::SuspectsAreNotSent];
    without(&guards, "suspects_are_not_sent", &CATCHING_UP, "invariant 5");
}

#[test]
fn suspects_that_are_dropped_at_once_look_deleted() {
    without(&[Guard::SuspectsWait], "suspects_wait", &CATCHING_UP, "invariant 9");
}

#[test]
#[ignore = "visits many states"]
fn if_horizons_are_not_forwarded_keys_look_deleted() {
    let guards = [Guard::HorizonIsForwarded];
    without(&guards, "horizon_is_forwarded", &CATCHING_UP, "invariant 9");
}

#[test]
fn if_a_catch_up_ends_before_all_was_checked_deleted_keys_stay() {
    without(&[Guard::EndsWhenChecked], "ends_when_checked", &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn if_a_catch_up_ends_before_the_compaction_deleted_keys_come_back() {
    let config = Config { misdelivery: true, widths: &[Width::Narrow], ..CATCHING_UP };
    without(&[Guard::EndsWhenReached], "ends_when_reached", &config, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn if_a_catch_up_ends_without_compacting_deleted_keys_come_back() {
    without(&[Guard::EndCompacts], "end_compacts", &CATCHING_UP, "invariant 5");
}

#[test]
fn without_generations_a_restart_goes_unnoticed() {
    without(&[Guard::Generations], "generations", &COMING_BACK, "invariant");
}

#[test]
#[ignore = "visits many states"]
fn a_generation_that_is_taken_twice_mixes_two_processes() {
    without(&[Guard::GenerationsAreNew], "generations_are_new", &COMING_BACK, "invariant 9");
}

/// Peers do not send an owner its own updates. So the owner must detect a newer generation of
/// itself in their digests and sketches.
#[test]
fn an_owner_that_ignores_digests_never_learns_of_its_newer_generation() {
    let counts = Counts { sets: 2, setbacks: 1, ..Counts::NONE };
    let config = Config { counts, ..CATCHING_UP };
    without(
        &[Guard::RequestsRevealConflicts],
        "requests_reveal_conflicts",
        &config,
        "invariant 10",
    );
}

#[test]
fn peers_could_overwrite_the_owners_map() {
    without(&[Guard::OwnStateIsRefused], "own_state_is_refused", &COMING_BACK, "invariant 7");
}

#[test]
fn without_its_rank_an_eviction_is_undone_by_the_next_message() {
    without(&[Guard::EvictionOutranks], "eviction_outranks", &COMING_BACK, "invariant 4");
}

/// With one number undecoded, the owner infers a generation and version that never existed, and
/// mistakes them for a conflict.
#[test]
fn a_partly_decoded_sketch_would_cause_a_false_conflict() {
    let counts = Counts { sets: 3, restarts: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES_AFTER_RESTART };
    let guards = [Guard::PartialReadingProvesNothing];
    without(&guards, "partial_reading_proves_nothing", &config, "invariant 9");
}

/// A sends a want during a catch-up, when its version is already above `check_until`. While the
/// want is in flight, W restarts and compacts up to the same version with fewer updates. B copies
/// this new generation.
const WANTED_FROM_AN_EARLIER_GENERATION: [Action; 16] = [
    Action::Set(0),
    Action::Set(1),
    Action::Update(0, 1, Discovery::DIGEST, Width::Wide),
    Action::Set(0),
    Action::Set(0),
    Action::Set(0),
    Action::Compact(3),
    Action::Update(0, 1, Discovery::DIGEST, Width::Narrow),
    Action::Update(0, 2, Discovery::DIGEST, Width::Wide),
    Action::WantFrom(1, 2, Reading::Exact),
    Action::Restart,
    Action::Set(0),
    Action::Set(1),
    Action::Set(0),
    Action::Compact(3),
    Action::Update(0, 2, Discovery::DIGEST, Width::Wide),
];

#[test]
fn a_keep_list_for_an_earlier_generation_would_cause_a_false_conflict() {
    let counts = Counts { sets: 8, compacts: 2, restarts: 1, ..Counts::NONE };
    let prelude = &WANTED_FROM_AN_EARLIER_GENERATION;
    let config = Config { misdelivery: true, counts, prelude, ..SKETCHES };
    assert!(explore(&Copies { config: &config, rules: Rules::ALL }).is_ok());
    let guards = [Guard::EmptyDeltaProvesNothing];
    without(&guards, "empty_delta_proves_nothing", &config, "invariant 9");
}

#[test]
fn a_want_with_a_version_of_an_older_generation_skips_updates() {
    let guards = [Guard::WantsNameOneGeneration];
    let config = SKETCHES_AFTER_RESTART;
    without(&guards, "wants_name_one_generation", &config, "invariant 10");
}

#[test]
fn a_host_that_wants_a_generation_without_updates_never_learns_of_it() {
    let guards = [Guard::WantsGetNewGenerations];
    let config = SKETCHES_AFTER_RESTART;
    without(&guards, "wants_get_new_generations", &config, "invariant 10");
}

#[test]
fn a_host_that_sends_an_older_generation_and_is_not_corrected_keeps_it() {
    let counts = Counts { sets: 1, restarts: 1, deaths: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES_AFTER_RESTART };
    without(&[Guard::OlderIsCorrected], "older_is_corrected", &config, "invariant 10");
}

#[test]
fn a_catch_up_that_is_not_described_never_ends() {
    let guards = [Guard::CatchUpsAreDescribed];
    without(&guards, "catch_ups_are_described", &SKETCHES, "invariant 10");
}

#[test]
fn a_catch_up_that_is_not_compared_never_ends() {
    let guards = [Guard::UnfinishedIsCompared];
    without(&guards, "unfinished_is_compared", &SKETCHES, "invariant 10");
}

#[test]
fn a_catch_up_for_which_nothing_is_wanted_never_ends() {
    without(&[Guard::CatchUpsAreWanted], "catch_ups_are_wanted", &SKETCHES, "invariant 10");
}

#[test]
fn an_owner_would_not_learn_of_a_generation_that_only_an_unfinished_copy_has() {
    let counts = Counts { sets: 2, compacts: 1, setbacks: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES };
    without(&[Guard::OwnerIsTold], "owner_is_told", &config, "invariant 10");
}

#[test]
fn an_update_never_completes_if_its_fragment_is_not_reported() {
    let counts = Counts { sets: 1, ..Counts::NONE };
    let config = Config { widths: &[Width::Half], counts, ..SKETCHES };
    let guards = [Guard::FragmentsAreDescribed];
    without(&guards, "fragments_are_described", &config, "invariant 10");
}
