//! The search through fleets and their faults.

use crate::node::simulation::checks::{first_seed, with_seeds};
use crate::node::simulation::fleet::{Fleet, draw_size};

fn search(size: usize, seed: u64) {
    let mut fleet = Fleet::new(size, seed);
    (0..3).for_each(|_| fleet.run_episode());
}

#[test]
fn fleets_keep_all_rules_about_the_states_of_members() {
    with_seeds(3, |seed| search(draw_size(seed), seed));
}

#[test]
#[ignore = "a long search"]
fn many_fleets_keep_all_rules_about_the_states_of_members() {
    with_seeds(30, |seed| search(draw_size(seed), seed));
}

#[test]
#[ignore = "a slow simulation"]
fn fleets_with_rare_events_keep_the_rules() {
    for (seed, rule) in [
        (3376, "a deaf or isolated member with a long timeout keeps the rules"),
        (3466, "a deaf or isolated member with a long timeout keeps the rules"),
        (7348, "the answers of a sibling do not revive a member behind a lossy network"),
        (9261, "the doubts of a node that has lost its chain hasten no verdict"),
        (8260, "both ends stop pushing on a connection that one has found dead"),
        (8518, "last words on a connection from before a partition delay no verdict"),
        (6550, "a member that a chain covers again gets time to answer"),
        (448_195_762, "a push that is stuck at a lossy parent fails no member without an address"),
        (1_131_590_171, "a push that is stuck at a frozen parent fails no member behind NAT"),
    ] {
        println!("{rule}");
        search(draw_size(seed), seed);
    }
}

mod deep {
    use super::*;

    #[test]
    #[ignore = "simulates a very large cluster"]
    fn a_thousand_nodes_survive_the_search_too() {
        search(1000, first_seed());
    }
}
