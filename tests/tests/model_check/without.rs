//! Every guard is needed. Without it, the search finds a violation. The shortest way there is kept
//! in `tests/counterexamples/`. `UPDATE=1` writes these files again.

use crate::check::explore;
use crate::configs::SMALL;
use crate::copies::Copies;
use crate::events::{Action, Config, Counts, Way};
use crate::guards::{Guard, Rules};
use crate::requests::Reading;
use crate::rules::Width;
use crate::transcript;
use crate::ways::compare;

/// An owner that sets, deletes and compacts, and two copies.
const CATCHING_UP: Config = Config {
    name: "catching up",
    widths: &[Width::Narrow, Width::Wide],
    counts: Counts { sets: 3, deletes: 1, compacts: 1, ..Counts::NONE },
    ..SMALL
};

/// An owner that starts again and is evicted.
const COMING_BACK: Config = Config {
    name: "coming back",
    counts: Counts { sets: 2, restarts: 1, setbacks: 1, evictions: 1, ..Counts::NONE },
    ..CATCHING_UP
};

/// As the first, with sketches that are read completely or in part, and with wants.
const SKETCHES: Config = Config { readings: Reading::OF_SKETCHES, wants: true, ..CATCHING_UP };

/// The same, with an owner that starts again.
const SKETCHES_AFTER_RESTART: Config = Config {
    name: "coming back, with sketches",
    counts: Counts { sets: 2, restarts: 1, ..Counts::NONE },
    ..SKETCHES
};

/// Search without `guards`. There must be a violation that begins with `why`. The way to it must be
/// the one in `tests/counterexamples/<file>.txt`.
fn without(guards: &[Guard], file: &str, config: &Config, why: &str) {
    let rules = Rules::without(guards);
    let found = explore(&Copies { config, rules });
    let broken = found.broken.expect("there is a violation, because a guard is missing");
    assert!(broken.why.starts_with(why), "{}", broken.why);
    let mut text = String::from("# The shortest way to a violation without these guards:\n");
    for guard in guards {
        text += &format!("#   {}\n", guard.text());
    }
    text += "# -a@3 is the delete of a, and a@1? is a suspect. Late letters can arrive again.\n\n";
    text += &transcript::of_broken(config, rules, &broken);
    compare(file, &text);
    println!("without {guards:?}: {} steps, {} states", broken.steps.len(), found.states);
}

#[test]
fn a_delta_that_starts_too_high_leaves_a_gap() {
    let config = Config { counts: Counts { forgets: 1, ..CATCHING_UP.counts }, ..CATCHING_UP };
    without(&[Guard::NoGap], "no_gap", &config, "invariant 5");
}

#[test]
fn without_a_keep_list_deleted_keys_stay() {
    let guards = [Guard::KeepListIsNeeded];
    without(&guards, "keep_list_is_needed", &CATCHING_UP, "invariant 5");
}

#[test]
fn if_a_keep_list_does_not_cover_everything_deleted_keys_stay() {
    let guards = [Guard::KeepListCoversAll];
    without(&guards, "keep_list_covers_all", &CATCHING_UP, "invariant 5");
}

#[test]
fn a_host_that_missed_the_compaction_too_brings_deleted_keys_back() {
    let guards = [Guard::MissedSendsNothing, Guard::MissedIsRefused];
    without(&guards, "missed_sends_nothing", &CATCHING_UP, "invariant 5");
}

#[test]
fn a_late_message_of_such_a_host_brings_deleted_keys_back() {
    without(&[Guard::MissedIsRefused], "missed_is_refused", &CATCHING_UP, "invariant 5");
}

/// The receiver's half of rule 2 is enough. The sender's half only saves messages that would be
/// refused.
#[test]
fn that_such_a_host_sends_nothing_only_saves_messages() {
    let config = Config { counts: Counts { sets: 2, ..CATCHING_UP.counts }, ..CATCHING_UP };
    let rules = Rules::without(&[Guard::MissedSendsNothing]);
    let found = explore(&Copies { config: &config, rules });
    assert!(found.broken.is_none());
}

#[test]
fn a_copy_that_is_catching_up_would_spread_deleted_keys() {
    let guards = [Guard::CatchingUpSendsNothing];
    without(&guards, "catching_up_sends_nothing", &CATCHING_UP, "invariant 5");
}

#[test]
fn suspects_that_are_sent_come_back() {
    let guards = [Guard::SuspectsAreNotSent];
    without(&guards, "suspects_are_not_sent", &CATCHING_UP, "invariant 5");
}

#[test]
fn suspects_that_are_dropped_at_once_look_deleted() {
    without(&[Guard::SuspectsWait], "suspects_wait", &CATCHING_UP, "invariant 9");
}

#[test]
fn if_horizons_are_not_forwarded_keys_look_deleted() {
    let guards = [Guard::HorizonIsForwarded];
    without(&guards, "horizon_is_forwarded", &CATCHING_UP, "invariant 9");
}

#[test]
fn if_a_catch_up_ends_before_all_was_checked_deleted_keys_stay() {
    without(&[Guard::EndsWhenChecked], "ends_when_checked", &CATCHING_UP, "invariant 5");
}

#[test]
fn if_a_catch_up_ends_before_the_compaction_deleted_keys_come_back() {
    let config = Config { astray: true, widths: &[Width::Narrow], ..CATCHING_UP };
    without(&[Guard::EndsWhenReached], "ends_when_reached", &config, "invariant 5");
}

#[test]
fn if_a_catch_up_ends_without_compacting_deleted_keys_come_back() {
    without(&[Guard::EndCompacts], "end_compacts", &CATCHING_UP, "invariant 5");
}

#[test]
fn without_generations_nobody_hears_of_a_restart() {
    without(&[Guard::Generations], "generations", &COMING_BACK, "invariant");
}

#[test]
fn a_generation_that_is_taken_twice_mixes_two_processes() {
    without(&[Guard::GenerationsAreNew], "generations_are_new", &COMING_BACK, "invariant 9");
}

/// Nobody sends an owner its own state. So it must read in digests and sketches that there is a
/// newer generation.
#[test]
fn an_owner_that_ignores_digests_never_hears_of_its_newer_generation() {
    let counts = Counts { sets: 2, setbacks: 1, ..Counts::NONE };
    let config = Config { counts, ..CATCHING_UP };
    without(&[Guard::RequestsAreHeard], "requests_are_heard", &config, "invariant 10");
}

#[test]
fn updates_of_a_host_itself_would_overwrite_its_state() {
    without(&[Guard::OwnStateIsRefused], "own_state_is_refused", &COMING_BACK, "invariant 7");
}

#[test]
fn without_its_rank_an_eviction_is_undone_by_the_next_message() {
    without(&[Guard::EvictionOutranks], "eviction_outranks", &COMING_BACK, "invariant 4");
}

/// A number of the sketch is missing, and the owner takes that for the state of another process.
#[test]
fn a_sketch_that_was_read_in_part_would_prove_something_that_never_was() {
    let counts = Counts { sets: 3, restarts: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES_AFTER_RESTART };
    let guards = [Guard::PartialReadingProvesNothing];
    without(&guards, "partial_reading_proves_nothing", &config, "invariant 9");
}

/// A is catching up, and has passed the version at which its check ends when it sends a want. Then
/// W starts again, and compacts up to the same version with fewer updates. B knows that.
const WANTED_FROM_AN_EARLIER_GENERATION: [Action; 16] = [
    Action::Set(0),
    Action::Set(1),
    Action::Update(0, 1, Way::DIGEST, Width::Wide),
    Action::Set(0),
    Action::Set(0),
    Action::Set(0),
    Action::Compact(3),
    Action::Update(0, 1, Way::DIGEST, Width::Narrow),
    Action::Update(0, 2, Way::DIGEST, Width::Wide),
    Action::WantFrom(1, 2, Reading::Exact),
    Action::Restart,
    Action::Set(0),
    Action::Set(1),
    Action::Set(0),
    Action::Compact(3),
    Action::Update(0, 2, Way::DIGEST, Width::Wide),
];

#[test]
fn a_keep_list_for_an_earlier_generation_would_prove_something_that_never_was() {
    let counts = Counts { sets: 8, compacts: 2, restarts: 1, ..Counts::NONE };
    let prelude = &WANTED_FROM_AN_EARLIER_GENERATION;
    let config = Config { astray: true, counts, prelude, ..SKETCHES };
    assert!(explore(&Copies { config: &config, rules: Rules::ALL }).broken.is_none());
    let guards = [Guard::EmptyDeltaProvesNothing];
    without(&guards, "empty_delta_proves_nothing", &config, "invariant 9");
}

#[test]
fn a_want_with_a_version_of_an_older_generation_is_answered_from_too_high() {
    let guards = [Guard::WantsNameOneGeneration];
    let config = SKETCHES_AFTER_RESTART;
    without(&guards, "wants_name_one_generation", &config, "invariant 10");
}

#[test]
fn a_host_that_wants_a_generation_without_updates_never_hears_of_it() {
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
fn an_owner_would_not_hear_of_a_generation_that_only_an_unfinished_copy_has() {
    let counts = Counts { sets: 2, compacts: 1, setbacks: 1, ..Counts::NONE };
    let config = Config { counts, ..SKETCHES };
    without(&[Guard::OwnerIsTold], "owner_is_told", &config, "invariant 10");
}

#[test]
fn an_update_of_which_nobody_knows_that_it_is_half_there_never_becomes_whole() {
    let counts = Counts { sets: 1, ..Counts::NONE };
    let config = Config { widths: &[Width::Half], counts, ..SKETCHES };
    let guards = [Guard::FragmentsAreDescribed];
    without(&guards, "fragments_are_described", &config, "invariant 10");
}
