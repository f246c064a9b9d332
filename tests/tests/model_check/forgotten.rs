//! A model check of the ledger, which keeps deleted shared keys from returning. No library code
//! runs here.
//!
//! A host may forget a delete at any time. That covers lists of every size, and keys with a TTL.
//! Writes travel one by one, which covers partial downloads, partitions and limits. A host that
//! does nothing for a while stands for a frozen node, a file or a snapshot.

mod host;
mod model;

use crate::search::{explore, explore_all};
use model::{Forgotten, Rule};

fn model(name: &'static str, hosts: u8, writers: u8, writes: u8) -> Forgotten {
    Forgotten { name, hosts, writers, writes, rule: Rule::Ledger, state: host::State::default() }
}

fn two() -> Forgotten {
    model("two writers", 2, 2, 4)
}

fn three() -> Forgotten {
    model("a writer and two readers", 3, 1, 3)
}

fn counterexample(model: Forgotten, rule: Rule) -> String {
    let trace = explore(Forgotten { rule, ..model }).expect_err("the rule is wrong");
    trace.replace("\nviolation", "").replace('\n', ", ")
}

#[test]
#[ignore = "visits many states"]
fn no_deleted_key_returns_and_no_live_key_is_set_aside() {
    let states = explore_all([two(), three()]);
    assert!(states >= 170_000, "only {states} states");
}

#[test]
fn without_a_ledger_a_deleted_key_returns() {
    assert_eq!(
        counterexample(two(), Rule::AcceptAll),
        "A sets x, A sends x to B, A deletes x, A forgets x, B sends x to A: x@1 returns at A"
    );
}

#[test]
fn the_age_of_a_value_does_not_show_that_it_is_dead() {
    assert_eq!(
        counterexample(two(), Rule::RefuseOld),
        "A sets x, B sets y, A deletes x, A forgets x, B sends y to A: the live y@2 is set aside"
    );
}

#[test]
fn a_host_that_lacks_a_value_must_not_take_a_ledger() {
    assert_eq!(
        counterexample(two(), Rule::AlwaysInherit),
        "A sets x, A sets y, A deletes y, A forgets y, A offers its ledger to B, A sends x to B: \
         the live x@1 is set aside"
    );
}

#[test]
fn a_newcomer_needs_the_ledger() {
    assert_eq!(
        counterexample(three(), Rule::NeverInherit),
        "A sets x, A sends x to B, A deletes x, A forgets x, A offers its ledger to C, \
         B sends x to C: x@1 returns at C"
    );
}

#[test]
fn only_the_writer_may_join_two_dead_values_into_a_span() {
    assert_eq!(
        counterexample(Forgotten { writers: 1, ..two() }, Rule::AnyoneJoins),
        "A sets x, A sets y, A sends y to B, A deletes y, A sends y to B, B forgets y, \
         A sends x to B: the live x@1 is set aside"
    );
}

mod deep {
    use super::{explore_all, model};

    #[test]
    #[ignore = "takes minutes"]
    fn the_rules_hold_in_larger_configurations() {
        explore_all([model("three writers", 3, 3, 3), model("four writes", 3, 1, 4)]);
    }
}
