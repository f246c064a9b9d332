//! Tests that clusters recover automatically from network faults, without losing any write.

use std::fs;
use std::time::Duration;

use serde_json::Value;

use crate::cluster::{Cluster, SECRET, assert_none_failed};
use crate::network::{Network, v4, v6};

/// The number of machines, and of nodes: one on each machine.
const MACHINES: u8 = 6;

/// Starts a node on each machine, with the first machine as the only seed.
fn start(test: &str, network: &Network) -> Cluster {
    let (mut cluster, seed) = (Cluster::new(test), format!("seed={}", v4(1)));
    for machine in 1..=MACHINES {
        cluster.start_with(&machine.to_string(), network.command(machine), &[SECRET, &seed]);
    }
    cluster
}

/// Applies each `(machine, firewall rule)` while all nodes write. Then removes the rules, and
/// asserts that the cluster converges.
fn recovers_from(test: &str, rules: &[(u8, String)]) {
    let Some(network) = Network::new(test, MACHINES) else { return };
    let mut cluster = start(test, &network);
    cluster.wait_converged();
    // No node may report a problem with its seed, not even the first node, which is its own seed.
    cluster.wait(network.fault_duration, |process| match &process.report()["problems"] {
        Value::Array(problems) if problems.is_empty() => Ok(()),
        problems => Err(format!("has problems: {problems}")),
    });
    rules.iter().for_each(|(machine, rule)| network.filter(*machine, rule));
    cluster.write_for(network.fault_duration);
    (1..=MACHINES).for_each(|machine| network.heal(machine));
    cluster.wait_converged();
}

#[test]
fn a_cluster_recovers_from_a_partition() {
    let from_others = |machine: u8| {
        let others = (1..=MACHINES).filter(|other| other % 2 != machine % 2).map(v4);
        format!("ip saddr {{ {} }} drop", others.collect::<Vec<_>>().join(", "))
    };
    let rules = (1..=MACHINES).map(|machine| (machine, from_others(machine)));
    recovers_from("split", &rules.collect::<Vec<_>>());
}

#[test]
fn a_cluster_recovers_from_a_one_way_partition() {
    // The first two machines can send, but not receive.
    recovers_from("oneway", &[(1, "drop".into()), (2, "drop".into())]);
}

#[test]
fn one_broken_route_marks_no_node_as_failed() {
    let Some(network) = Network::new("pair", MACHINES) else { return };
    let mut cluster = start("pair", &network);
    cluster.wait_converged();
    network.filter(1, &format!("ip saddr {} drop", v4(2)));
    cluster.write_for(network.fault_duration);
    // The other nodes relay the writes between nodes 1 and 2.
    cluster.wait_values();
    assert_none_failed(&mut cluster.processes);
    network.heal(1);
    cluster.wait_converged();
}

#[test]
fn a_cluster_converges_with_20_percent_packet_loss() {
    let Some(network) = Network::new("loss", MACHINES) else { return };
    let rule = "numgen random mod 100 < 20 drop";
    (1..=MACHINES).for_each(|machine| network.filter(machine, rule));
    let mut cluster = start("loss", &network);
    cluster.write_for(network.fault_duration);
    cluster.wait_converged();
    assert_none_failed(&mut cluster.processes);
}

#[test]
fn nodes_can_get_new_addresses_while_they_run() {
    let Some(network) = Network::new("moved", MACHINES) else { return };
    let mut cluster = start("moved", &network);
    cluster.wait_converged();
    // Change the addresses of all machines but the last, including that of the seed.
    for machine in 1..MACHINES {
        network.set_addresses(machine, &[&v4(machine + 100)]);
    }
    cluster.write_for(network.fault_duration);
    cluster.wait_converged();
    cluster.wait(Duration::from_secs(30), |process| {
        let report = process.report();
        let best = report["addresses"][0].as_str().unwrap_or_default();
        let machine: u8 = process.id.parse().expect("a number");
        let is_new = machine == MACHINES || best.starts_with(&v4(machine + 100));
        if is_new { Ok(()) } else { Err(format!("has the address {best}")) }
    });
}

#[test]
fn nodes_behind_nat_converge() {
    let Some(network) = Network::new("nat", MACHINES) else { return };
    // Simulate NAT: only the first machine accepts inbound connections.
    for machine in 2..=MACHINES {
        network.filter(machine, "ct state new drop");
    }
    let mut cluster = start("nat", &network);
    cluster.write_for(network.fault_duration);
    cluster.wait_converged();
    assert_none_failed(&mut cluster.processes);
}

#[test]
fn a_cluster_needs_no_ipv4() {
    let Some(network) = Network::new("ipv6", MACHINES) else { return };
    let mut cluster = Cluster::new("ipv6");
    let seed = format!("seed={}", v6(1));
    for machine in 1..=MACHINES {
        network.set_addresses(machine, &[&v6(machine)]);
        cluster.start_with(&machine.to_string(), network.command(machine), &[SECRET, &seed]);
    }
    cluster.write();
    cluster.wait_converged();
}

#[test]
fn a_node_reads_its_file_of_seeds_again() {
    let Some(network) = Network::new("file", 2) else { return };
    let path = std::env::temp_dir().join(format!("plasmid-seeds-{}", std::process::id()));
    fs::write(&path, v4(99)).expect("a file");
    let mut cluster = Cluster::new("file");
    cluster.start_with("1", network.command(1), &[SECRET]);
    let seed = format!("seed=file:{}", path.display());
    cluster.start_with("2", network.command(2), &[SECRET, &seed]);
    cluster.write_for(Duration::from_secs(3));
    fs::write(&path, v4(1)).expect("a file");
    cluster.wait_converged();
    let _ = fs::remove_file(path);
}
