//! The search through fleets and their faults.

use crate::node::simulation::checks::{first_seed, with_seeds};
use crate::node::simulation::fleet::{Fleet, draw_size};

fn search(size: usize, seed: u64) {
    let mut fleet = Fleet::new(size, seed);
    (0..3).for_each(|_| fleet.run_episode());
}

#[test]
fn fleets_keep_all_rules_about_the_states_of_members() {
    with_seeds(10, |seed| search(draw_size(seed), seed));
}

#[test]
#[ignore = "a long search"]
fn many_fleets_keep_all_rules_about_the_states_of_members() {
    with_seeds(80, |seed| search(draw_size(seed), seed));
}

#[test]
fn a_deaf_or_isolated_member_with_a_long_timeout_keeps_the_rules() {
    [3376, 3466].into_iter().for_each(|seed| search(draw_size(seed), seed));
}

#[test]
fn the_answers_of_a_sibling_do_not_revive_a_member_behind_a_lossy_network() {
    search(draw_size(7348), 7348);
}

#[test]
fn the_doubts_of_a_node_that_has_lost_its_chain_hasten_no_verdict() {
    search(draw_size(9261), 9261);
}

#[test]
fn both_ends_stop_pushing_on_a_connection_that_one_has_found_dead() {
    search(draw_size(8260), 8260);
}

#[test]
fn last_words_on_a_connection_from_before_a_partition_delay_no_verdict() {
    search(draw_size(8518), 8518);
}

#[test]
fn a_member_that_a_chain_covers_again_gets_time_to_answer() {
    search(draw_size(6550), 6550);
}

mod deep {
    use super::*;

    #[test]
    #[ignore = "simulates a very large cluster"]
    fn a_thousand_nodes_survive_the_search_too() {
        let seed = first_seed();
        search(1000, seed);
    }
}
