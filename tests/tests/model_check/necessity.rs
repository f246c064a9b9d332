//! Shows that each guard is needed, by disabling it and finding a violation. The counterexamples
//! are stored in `tests/counterexamples/`, and `UPDATE=1` rewrites them.

use crate::actions::{Action, Config, Counts, Discovery};
use crate::configs::{CATCH_UP, GENERATIONS, WIDE};
use crate::guards::{Guard, Rules};
use crate::requests::Reading;
use crate::rules::Width;
use crate::search::explore;
use crate::state::State;
use crate::switches::assert_needed;

/// An owner that sets, deletes and compacts, and two copies.
const CATCHING_UP: Config = Config { counts: Counts { sets: 3, ..CATCH_UP }, ..WIDE };

/// An owner that restarts and is evicted.
const COMING_BACK: Config = Config { counts: Counts { evictions: 1, ..GENERATIONS }, ..WIDE };

/// `CATCHING_UP` with wants, and with sketches that are decoded completely or in part.
const SKETCHES: Config = Config { readings: Reading::OF_SKETCHES, wants: true, ..CATCHING_UP };

/// `SKETCHES` with an owner that restarts.
const SKETCHES_AFTER_RESTART: Config =
    Config { counts: Counts { sets: 2, restarts: 1, ..Counts::NONE }, ..SKETCHES };

fn without(guards: &'static [Guard], config: &Config, why: &str) {
    assert_needed(guards, State::new(config, Rules::without(guards)), "", why);
}

#[test]
fn the_rules_for_applying_a_delta_are_needed() {
    // A delta that starts too high would leave a gap.
    let counts = Counts { forgets: 1, ..CATCHING_UP.counts };
    without(&[Guard::NoGap], &Config { counts, ..WIDE }, "invariant 5");
    // Live keys would look deleted.
    without(&[Guard::SuspectsWait], &CATCHING_UP, "invariant 9");
    // Deleted keys would stay.
    without(&[Guard::EndsWhenChecked], &CATCHING_UP, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn the_rules_for_catching_up_are_needed() {
    // Deleted keys would stay.
    without(&[Guard::KeepListIsNeeded], &CATCHING_UP, "invariant 5");
    without(&[Guard::KeepListCoversAll], &CATCHING_UP, "invariant 5");
    // A late delta from before the compaction would bring deleted keys back.
    without(&[Guard::MissedIsRefused], &CATCHING_UP, "invariant 5");
    // Deleted keys would come back after the end of the catch-up.
    without(&[Guard::EndCompacts], &CATCHING_UP, "invariant 5");
    let config = Config { misdelivery: true, widths: &[Width::Narrow], ..CATCHING_UP };
    without(&[Guard::EndsWhenReached], &config, "invariant 5");
}

#[test]
#[ignore = "visits many states"]
fn the_rules_for_forwarding_a_copy_are_needed() {
    // A host that missed the compaction too would bring deleted keys back, as in
    // quickwit-oss/chitchat#110.
    without(&[Guard::MissedSendsNothing, Guard::MissedIsRefused], &CATCHING_UP, "invariant 5");
    // Deleted keys would spread.
    without(&[Guard::CatchingUpSendsNothing], &CATCHING_UP, "invariant 5");
    without(&[Guard::SuspectsAreNotSent], &CATCHING_UP, "invariant 5");
    // Live keys would look deleted.
    without(&[Guard::HorizonIsForwarded], &CATCHING_UP, "invariant 9");
}

/// The receiver's half of rule 2 is enough. The sender's half only saves messages that would be
/// refused.
#[test]
#[ignore = "visits many states"]
fn the_senders_half_of_rule_2_is_only_an_optimization() {
    let config = Config { counts: CATCH_UP, ..WIDE };
    let rules = Rules::without(&[Guard::MissedSendsNothing]);
    assert!(explore(State::new(&config, rules)).is_ok());
}

#[test]
fn the_rules_for_restarts_and_evictions_are_needed() {
    // A restart would go unnoticed.
    without(&[Guard::Generations], &COMING_BACK, "invariant");
    // Peers could overwrite the owner's map.
    without(&[Guard::OwnStateIsRefused], &COMING_BACK, "invariant 7");
    // The next message would undo an eviction, as in scylladb/scylladb#14991.
    without(&[Guard::EvictionOutranks], &COMING_BACK, "invariant 4");
}

#[test]
#[ignore = "visits many states"]
fn a_generation_that_is_taken_twice_mixes_two_processes() {
    without(&[Guard::GenerationsAreNew], &COMING_BACK, "invariant 9");
}

#[test]
fn the_rules_that_spread_a_newer_generation_are_needed() {
    // Peers do not send an owner its own updates. So the owner must detect a newer generation of
    // itself in their digests and sketches.
    let counts = Counts { sets: 2, setbacks: 1, ..Counts::NONE };
    without(&[Guard::RequestsRevealConflicts], &Config { counts, ..WIDE }, "invariant 10");
    // An owner would not learn of a generation that only an unfinished copy has.
    let counts = Counts { sets: 2, compacts: 1, setbacks: 1, ..Counts::NONE };
    without(&[Guard::OwnerIsTold], &Config { counts, ..SKETCHES }, "invariant 10");
    // A want with a version of an older generation would skip updates.
    without(&[Guard::WantsNameOneGeneration], &SKETCHES_AFTER_RESTART, "invariant 10");
    // A host would never learn of a generation without updates.
    without(&[Guard::WantsGetNewGenerations], &SKETCHES_AFTER_RESTART, "invariant 10");
    // A host that sends an older generation would keep it.
    let counts = Counts { sets: 1, restarts: 1, deaths: 1, ..Counts::NONE };
    without(&[Guard::OlderIsCorrected], &Config { counts, ..SKETCHES }, "invariant 10");
}

#[test]
fn the_rules_for_unfinished_copies_are_needed() {
    // A catch-up would never end.
    without(&[Guard::CatchUpsAreDescribed], &SKETCHES, "invariant 10");
    without(&[Guard::UnfinishedIsCompared], &SKETCHES, "invariant 10");
    without(&[Guard::CatchUpsAreWanted], &SKETCHES, "invariant 10");
    // An update in fragments would never be complete.
    let counts = Counts { sets: 1, ..Counts::NONE };
    let config = Config { widths: &[Width::Half], counts, ..SKETCHES };
    without(&[Guard::FragmentsAreDescribed], &config, "invariant 10");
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
