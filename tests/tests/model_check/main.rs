//! An exhaustive model check of the replication rules. It checks the design: no library code runs.
//!
//! The *model of copies* has one owner and a few hosts that copy its map through compactions,
//! restarts, departures and evictions. Messages are lost, delayed, duplicated and reordered.
//! A smaller model covers the shared map (`shared.rs`).
//!
//! * `rules.rs`, `requests.rs`, `replica.rs` and `round.rs` contain the rules.
//! * `state.rs` and `actions.rs` define the state machine, and `configs.rs` bounds it.
//! * `invariants.rs` checks safety after every step, and `converge.rs` checks liveness.
//! * `guards.rs` names the conditions in the rules, and `necessity.rs` shows that they are needed.
//! * `schedules.rs` shows results and limits of the rules that no invariant states.
//!
//! `cargo test -p plasmid-tests --test model_check -- --include-ignored` visits over ten million
//! states. With `--skip deep::`, it visits about two million.
//!
//! # Adding or changing a rule
//!
//! 1. Change the rule in the model. For a new condition, add a `Guard` with a description, and
//!    apply the condition only if `rules.has(guard)`.
//! 2. Print every new field in `trace.rs`. Add a field of `State` itself to the fingerprints in
//!    `copies.rs`. Otherwise the search treats different states as equal and silently skips them.
//! 3. Make sure that a configuration in `configs.rs` reaches the new case.
//! 4. Run the check, also the ignored tests. A violation prints a shortest counterexample.
//! 5. Add a case to `necessity.rs` that disables the guard. Run it with `UPDATE=1` to write its
//!    counterexample to `tests/counterexamples/`, and review that file.
//! 6. Make the same change in the core, and add a transcript for it. Nothing checks automatically
//!    that the model and the code agree.

mod actions;
mod configs;
mod converge;
mod copies;
mod fingerprint;
mod forgotten;
mod guards;
mod invariants;
mod necessity;
mod replica;
mod requests;
mod round;
mod rules;
mod schedules;
mod search;
mod shared;
mod state;
mod switches;
mod trace;

use actions::Config;
use configs::QUICK;
use guards::Rules;
use state::State;

/// A lower bound on the number of visited states, which detects a search that ends too early.
const MIN_STATES: usize = 300_000;

/// Checks the invariants on every transition, and convergence from every reachable state.
/// Returns the number of states.
///
/// Convergence is checked for only two opposite orders of rounds. That is enough because copies
/// only advance: every order terminates, and all orders reach the same result.
fn check(configs: &[Config]) -> usize {
    search::explore_all(configs, |config| State::new(config, Rules::ALL))
}

#[test]
#[ignore = "visits many states"]
fn the_rules_hold_in_every_state() {
    let states = check(&QUICK);
    assert!(states >= MIN_STATES, "only {states} states");
}

mod deep {
    use std::env;

    use crate::configs::{DEEP, DEEPEST};

    #[test]
    #[ignore = "takes minutes"]
    fn the_rules_hold_in_larger_configurations() {
        super::check(&DEEP);
        let search: u32 = env::var("SEARCH").map_or(1, |text| text.parse().expect("a number"));
        if search >= 100 {
            super::check(&DEEPEST);
        }
    }
}
