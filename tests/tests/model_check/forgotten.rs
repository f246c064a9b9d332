//! A model check of the ledger, which keeps deleted shared keys from returning. No library code
//! runs here.
//!
//! A host may forget a delete at any time. That covers lists of every size, and keys with a TTL.
//! Writes travel one by one, which covers partial downloads, partitions and limits. A host that
//! does nothing for a while stands for a frozen node, a file or a snapshot.

mod host;
mod model;

use crate::search::explore_all;
use crate::switches::{Switches, assert_needed};
use model::{Config, Forgotten, Rule};

const TWO: Config = Config { hosts: 2, writers: 2, writes: 4 };
const THREE: Config = Config { hosts: 3, writers: 1, writes: 3 };

fn check(configs: &[Config]) -> usize {
    explore_all(configs, |config| Forgotten::new(config, Switches::ALL))
}

fn without(rules: &'static [Rule], config: &Config, why: &str) {
    assert_needed(rules, Forgotten::new(config, Switches::without(rules)), "forgotten", why);
}

#[test]
#[ignore = "visits many states"]
fn no_deleted_key_returns_and_no_live_key_is_set_aside() {
    let states = check(&[TWO, THREE]);
    assert!(states >= 170_000, "only {states} states");
}

#[test]
fn the_rules_of_the_ledger_are_needed() {
    without(&[Rule::CoveredIsRefused], &TWO, "x@1 returns at A");
    without(&[Rule::AgeProvesNothing], &TWO, "the live y@2 is set aside");
    without(&[Rule::LedgersSpread], &THREE, "x@1 returns at C");
    without(&[Rule::ValuesComeFirst], &TWO, "the live x@1 is set aside");
    without(&[Rule::OnlyWritersJoin], &Config { writers: 1, ..TWO }, "the live x@1 is set aside");
}

mod deep {
    use super::{Config, THREE, check};

    #[test]
    #[ignore = "takes minutes"]
    fn the_rules_hold_in_larger_configurations() {
        check(&[Config { writers: 3, ..THREE }, Config { writes: 4, ..THREE }]);
    }
}
