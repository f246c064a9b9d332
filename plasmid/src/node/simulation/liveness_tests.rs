//! The search through fleets and their faults.

use crate::node::simulation::checks::{is_deep, with_seeds};
use crate::node::simulation::fleet::{Fleet, draw_size};

fn search(size: usize, seed: u64) {
    let mut fleet = Fleet::new(size, seed);
    (0..3).for_each(|_| fleet.run_episode());
}

#[test]
fn fleets_keep_all_rules_about_the_states_of_members() {
    with_seeds(40, |seed| search(draw_size(seed), seed));
}

#[test]
fn a_deaf_or_isolated_member_with_a_long_timeout_keeps_the_rules() {
    [3376, 3466].into_iter().for_each(|seed| search(draw_size(seed), seed));
}

#[test]
fn a_thousand_nodes_survive_the_search_too() {
    if is_deep(2) {
        with_seeds(1, |seed| search(1000, seed));
    }
}
