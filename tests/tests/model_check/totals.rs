//! A model check of one total. No library code runs here.
//!
//! Maps and packs travel one by one, in any order or never, which covers partitions. Each host has
//! its own clock. A process can be killed, close, or start from an old file. From every state, the
//! hosts must come to agree with each other and with a newcomer, at all later times.

mod host;
mod model;

use crate::depth;
use crate::search::{Violation, explore, explore_all};
use host::Rule;
use model::{Budget, Totals};

const fn model(name: &'static str, hosts: u8, counts: [u8; 5]) -> Totals {
    let [adds, clears, ticks, saves, restarts] = counts;
    Totals {
        name,
        hosts,
        budget: Budget { adds, clears, ticks, saves, restarts },
        rule: Rule::Totals,
    }
}

const KILLS: Totals = model("kills and closes", 2, [2, 0, 0, 0, 2]);
const FILES: Totals = model("old files", 2, [2, 0, 0, 1, 1]);
const CLOCKS: Totals = model("wrong clocks", 2, [2, 0, 2, 0, 1]);
const CLEARS: Totals = model("clears", 2, [2, 1, 0, 0, 1]);
const DEEP: [Totals; 5] = [
    model("more adds and kills", 2, [3, 0, 0, 1, 2]),
    model("more adds and clocks", 2, [3, 0, 3, 0, 1]),
    model("clears and clocks", 2, [2, 1, 3, 0, 1]),
    model("old files and clocks", 2, [2, 0, 2, 1, 1]),
    model("three hosts", 3, [2, 0, 0, 0, 1]),
];

fn trace(_: &Totals, violation: &Violation<Totals>) -> String {
    format!("{:?}: {}", violation.steps, violation.why)
}

fn counterexample(model: Totals, rule: Rule) -> String {
    let model = Totals { rule, ..model };
    trace(&model, &explore(&model).violation.expect("the rule is wrong"))
}

#[test]
fn each_add_counts_once_and_a_total_has_one_end() {
    let deep = DEEP.into_iter().filter(|_| depth() >= 1);
    let states = explore_all([KILLS, FILES, CLOCKS, CLEARS].into_iter().chain(deep), trace);
    assert!(states >= 20_000, "only {states} states");
}

#[test]
fn a_survivor_must_pack_the_shares_of_a_replaced_process() {
    assert_eq!(
        counterexample(KILLS, Rule::SurvivorsNeverPack),
        "[Add(0), SendMap(0, 1, 0), Kill(0)]: the hosts and a newcomer disagree"
    );
}

#[test]
fn each_process_needs_a_share_of_its_own() {
    assert_eq!(
        counterexample(FILES, Rule::IdIsWriter),
        "[Add(0), SendMap(0, 1, 0), Kill(0), Add(0)]: the hosts and a newcomer disagree"
    );
}

#[test]
fn racing_first_adds_must_be_aligned() {
    assert_eq!(
        counterexample(CLOCKS, Rule::NeverAlign),
        "[Add(0), Tick(1), Add(1)]: a total ends in parts"
    );
}

#[test]
fn a_cleared_share_must_stay_until_its_first_end() {
    assert_eq!(
        counterexample(CLEARS, Rule::ForgetAtEnd),
        "[Add(0), Close(0), Clear(0)]: the hosts and a newcomer disagree"
    );
}
