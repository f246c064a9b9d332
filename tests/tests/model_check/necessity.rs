//! Shows that each guard is needed, by disabling it and finding a violation. The counterexamples
//! are stored in `tests/counterexamples/`, and `UPDATE=1` rewrites them.

use crate::actions::{Action, Config, Counts, Discovery};
use crate::configs::SMALL;
use crate::guards::{Guard, Rules};
use crate::requests::Reading;
use crate::rules::Width;
use crate::search::explore;
use crate::state::State;
use crate::switches::assert_needed;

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

fn without(guards: &'static [Guard], config: &Config, why: &str) {
    assert_needed(guards, State::new(config, Rules::without(guards)), "", why);
}

#[test]
fn a_delta_that_starts_too_high_leaves_a_gap() {
    let config = Config { counts: Counts { forgets: 1, ..CATCHING_UP.counts }, ..CATCHING_UP };
    without(&[Guard::NoGap], &config, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn without_a_keep_list_deleted_keys_stay() {
    without(&[Guard::KeepListIsNeeded], &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn if_a_keep_list_does_not_cover_everything_deleted_keys_stay() {
    without(&[Guard::KeepListCoversAll], &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn a_host_that_missed_the_compaction_too_brings_deleted_keys_back() {
    without(&[Guard::MissedSendsNothing, Guard::MissedIsRefused], &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn a_late_delta_from_before_the_compaction_brings_deleted_keys_back() {
    without(&[Guard::MissedIsRefused], &CATCHING_UP, "invariant 5");
}

/// The receiver's half of rule 2 is enough. The sender's half only saves messages that would be
/// refused.
#[test]
#[ignore = "visits many states"]
fn the_senders_half_of_rule_2_is_only_an_optimization() {
    let config = Config { counts: Counts { sets: 2, ..CATCHING_UP.counts }, ..CATCHING_UP };
    let rules = Rules::without(&[Guard::MissedSendsNothing]);
    assert!(explore(State::new(&config, rules)).is_ok());
}

#[test]
#[ignore = "visits many states"]
fn a_copy_that_is_catching_up_would_spread_deleted_keys() {
    without(&[Guard::CatchingUpSendsNothing], &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn suspects_that_are_sent_come_back() {
    without(&[Guard::SuspectsAreNotSent], &CATCHING_UP, "invariant 5");
}

#[test]
fn suspects_that_are_dropped_at_once_look_deleted() {
    without(&[Guard::SuspectsWait], &CATCHING_UP, "invariant 9");
}

#[test]
#[ignore = "visits many states"]
fn if_horizons_are_not_forwarded_keys_look_deleted() {
    without(&[Guard::HorizonIsForwarded], &CATCHING_UP, "invariant 9");
}

#[test]
fn if_a_catch_up_ends_before_all_was_checked_deleted_keys_stay() {
    without(&[Guard::EndsWhenChecked], &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn if_a_catch_up_ends_before_the_compaction_deleted_keys_come_back() {
    let config = Config { misdelivery: true, widths: &[Width::Narrow], ..CATCHING_UP };
    without(&[Guard::EndsWhenReached], &config, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn if_a_catch_up_ends_without_compacting_deleted_keys_come_back() {
    without(&[Guard::EndCompacts], &CATCHING_UP, "invariant 5");
}

#[test]
fn without_generations_a_restart_goes_unnoticed() {
    without(&[Guard::Generations], &COMING_BACK, "invariant");
}

#[test]
#[ignore = "visits many states"]
fn a_generation_that_is_taken_twice_mixes_two_processes() {
    without(&[Guard::GenerationsAreNew], &COMING_BACK, "invariant 9");
}

/// Peers do not send an owner its own updates. So the owner must detect a newer generation of
/// itself in their digests and sketches.
#[test]
fn an_owner_that_ignores_digests_never_learns_of_its_newer_generation() {
    let counts = Counts { sets: 2, setbacks: 1, ..Counts::NONE };
    without(&[Guard::RequestsRevealConflicts], &Config { counts, ..CATCHING_UP }, "invariant 10");
}

#[test]
fn peers_could_overwrite_the_owners_map() {
    without(&[Guard::OwnStateIsRefused], &COMING_BACK, "invariant 7");
}

#[test]
fn without_its_rank_an_eviction_is_undone_by_the_next_message() {
    without(&[Guard::EvictionOutranks], &COMING_BACK, "invariant 4");
}

/// With one number undecoded, the owner infers a generation and version that never existed, and
/// mistakes them for a conflict.
#[test]
fn a_partly_decoded_sketch_would_cause_a_false_conflict() {
    let counts = Counts { sets: 3, restarts: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES_AFTER_RESTART };
    without(&[Guard::PartialReadingProvesNothing], &config, "invariant 9");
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
    assert!(explore(State::new(&config, Rules::ALL)).is_ok());
    without(&[Guard::EmptyDeltaProvesNothing], &config, "invariant 9");
}

#[test]
fn a_want_with_a_version_of_an_older_generation_skips_updates() {
    without(&[Guard::WantsNameOneGeneration], &SKETCHES_AFTER_RESTART, "invariant 10");
}

#[test]
fn a_host_that_wants_a_generation_without_updates_never_learns_of_it() {
    without(&[Guard::WantsGetNewGenerations], &SKETCHES_AFTER_RESTART, "invariant 10");
}

#[test]
fn a_host_that_sends_an_older_generation_and_is_not_corrected_keeps_it() {
    let counts = Counts { sets: 1, restarts: 1, deaths: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES_AFTER_RESTART };
    without(&[Guard::OlderIsCorrected], &config, "invariant 10");
}

#[test]
fn a_catch_up_that_is_not_described_never_ends() {
    without(&[Guard::CatchUpsAreDescribed], &SKETCHES, "invariant 10");
}

#[test]
fn a_catch_up_that_is_not_compared_never_ends() {
    without(&[Guard::UnfinishedIsCompared], &SKETCHES, "invariant 10");
}

#[test]
fn a_catch_up_for_which_nothing_is_wanted_never_ends() {
    without(&[Guard::CatchUpsAreWanted], &SKETCHES, "invariant 10");
}

#[test]
fn an_owner_would_not_learn_of_a_generation_that_only_an_unfinished_copy_has() {
    let counts = Counts { sets: 2, compacts: 1, setbacks: 1, ..Counts::NONE };
    without(&[Guard::OwnerIsTold], &Config { counts, ..SKETCHES }, "invariant 10");
}

#[test]
fn an_update_never_completes_if_its_fragment_is_not_reported() {
    let counts = Counts { sets: 1, ..Counts::NONE };
    let config = Config { widths: &[Width::Half], counts, ..SKETCHES };
    without(&[Guard::FragmentsAreDescribed], &config, "invariant 10");
}
