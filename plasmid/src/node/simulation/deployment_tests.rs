//! A seeded search through whole deployments.

use crate::node::simulation::checks::with_seeds;
use crate::node::simulation::deployment::Deployment;

fn search(seed: u64) {
    let mut deployment = Deployment::new(seed);
    (0..6).for_each(|_| deployment.step());
}

#[test]
fn deployments_give_only_true_answers() {
    with_seeds(3, search);
}

#[test]
#[ignore = "a long search"]
fn many_deployments_give_only_true_answers() {
    with_seeds(30, search);
}

/// In this deployment, a member calls a new process before that has reached any peer.
#[test]
fn a_node_that_is_called_first_keeps_off_the_id_of_a_killed_member() {
    search(669);
}
