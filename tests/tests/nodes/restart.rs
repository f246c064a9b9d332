//! Tests a restart of the whole cluster.

use std::fs;
use std::time::Duration;

use crate::cluster::{Cluster, SECRET};
use crate::network::{Network, v4};

const MACHINES: u8 = 6;

/// The nodes restart without seeds, and most have new addresses. They must find each other through
/// the two unchanged addresses in their address files.
#[test]
fn a_cluster_reconnects_after_all_nodes_restart() {
    let Some(network) = Network::new("restart", MACHINES) else { return };
    let directory = std::env::temp_dir().join(format!("plasmid-restart-{}", std::process::id()));
    fs::create_dir_all(&directory).expect("a directory");
    let mut cluster = Cluster::new("restart");
    let start = |cluster: &mut Cluster, seeds: &[&str]| {
        for machine in 1..=MACHINES {
            let file = format!("file={}", directory.join(machine.to_string()).display());
            let arguments = [&[SECRET, &file], seeds].concat();
            cluster.start_with(&machine.to_string(), network.command(machine), &arguments);
        }
    };
    start(&mut cluster, &[&format!("seed={}", v4(1))]);
    cluster.write();
    cluster.wait_converged();
    // Give the nodes time to write their address files, which they do once a second.
    cluster.write_for(Duration::from_secs(3));

    // Dropping the processes kills them. Only the last two machines keep their addresses.
    cluster.processes.clear();
    for machine in 1..=MACHINES - 2 {
        network.set_addresses(machine, &[&v4(machine + 100)]);
    }
    start(&mut cluster, &[]);
    cluster.write();
    cluster.wait_converged();
    let _ = fs::remove_dir_all(directory);
}
