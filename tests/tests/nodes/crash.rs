//! Tests that peers detect a killed node and its restart.

use std::time::Duration;

use crate::cluster::Cluster;

/// Peers notice a killed process within a second. The test allows much longer, for slow machines.
const NOTICED_WITHIN: Duration = Duration::from_secs(30);

#[test]
fn a_killed_node_is_marked_as_failed_until_it_restarts() {
    let mut cluster = Cluster::new("killed");
    for id in ["a", "b", "c", "d", "e"] {
        cluster.start(id, &[]);
    }
    cluster.wait_converged();

    // Dropping a process kills it.
    cluster.processes.retain(|process| process.id != "c");
    cluster.wait_failed("c", NOTICED_WITHIN);

    cluster.start("c", &[]);
    cluster.wait_converged();
}
