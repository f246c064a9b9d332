//! A model check of the shared map, which every host can write. No library code runs here.
//!
//! `host.rs` implements the rules, and `rules.rs` names them so that `necessity.rs` can disable
//! them one at a time. `state.rs` contains the actions and checks 1 to 3, and `converge.rs` check
//! 4. To change a rule, follow the steps in `main.rs`. The fingerprints are in `model.rs`.
//!
//! Messages are not modelled. Instead, every past write can arrive at any host, at any time and
//! repeatedly, which covers loss, delay and duplication. It also covers a restart from an outdated
//! file: that is equivalent to restarting empty and receiving the old writes again.

mod configs;
mod converge;
mod host;
mod model;
mod necessity;
mod rules;
mod state;
mod trace;
mod write;

use crate::search::explore_all;
use configs::QUICK;
use rules::Rules;
use state::{Config, State};

/// A lower bound on the number of visited states, which detects a search that ends too early.
const MIN_STATES: usize = 100_000;

/// Checks every state of these configurations, and returns the number of states.
fn check(configs: &[Config]) -> usize {
    explore_all(configs, |config| State::new(config, Rules::ALL))
}

#[test]
#[ignore = "visits many states"]
fn the_rules_for_shared_keys_hold_in_every_state() {
    let states = check(&QUICK);
    assert!(states >= MIN_STATES, "only {states} states");
}

mod deep {
    #[test]
    #[ignore = "takes minutes"]
    fn the_rules_hold_in_larger_configurations() {
        super::check(&super::configs::DEEP);
    }
}
