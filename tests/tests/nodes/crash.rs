//! A process that is killed.

use std::time::Duration;

use crate::cluster::Cluster;

/// Others notice a killed process within a second. This test allows much more, for slow machines.
const NOTICED_WITHIN: Duration = Duration::from_secs(30);

#[test]
fn all_others_call_a_killed_node_failed_until_it_comes_back() {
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
