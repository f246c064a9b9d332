//! A seeded search through whole deployments. `SEED` and `SIMULATION_SCALE` choose the seeds.

use crate::node::simulation::checks::with_seeds;
use crate::node::simulation::deployment::Deployment;

#[test]
fn deployments_give_only_true_answers() {
    with_seeds(40, |seed| {
        let mut deployment = Deployment::new(seed);
        (0..6).for_each(|_| deployment.step());
    });
}

/// In this deployment, a member calls a new process before that has reached any peer.
#[test]
fn a_node_that_is_called_first_keeps_off_the_id_of_a_killed_member() {
    let mut deployment = Deployment::new(669);
    (0..6).for_each(|_| deployment.step());
}
