//! All nodes of a cluster are stopped, and start again.

use std::fs;
use std::time::Duration;

use crate::cluster::{Cluster, SECRET};
use crate::network::{Network, v4};

const MACHINES: u8 = 6;

/// Most nodes have new addresses, which nobody knows, and there are no seeds. The nodes meet at the
/// old addresses of the others, which are in their files.
#[test]
fn a_cluster_finds_itself_again_after_all_nodes_were_stopped() {
    let Some(network) = Network::new("restart", MACHINES) else { return };
    let directory = std::env::temp_dir().join(format!("plasmid-restart-{}", std::process::id()));
    fs::create_dir_all(&directory).expect("a folder");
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
    // The nodes store new addresses every second.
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
