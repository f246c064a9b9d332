//! A seeded search through whole deployments. `SEED` and `SIMULATION_SCALE` choose the seeds.

use crate::node::simulation::checks::with_seeds;
use crate::node::simulation::deployment::Deployment;

#[test]
fn deployments_lose_no_flag_and_no_failure() {
    with_seeds(40, |seed| {
        let mut deployment = Deployment::new(seed);
        (0..6).for_each(|_| deployment.step());
    });
}
