//! A virtual network of machines, built from network namespaces and a bridge. Tests inject faults
//! with firewall rules. Requires Linux, root, iproute2 and nftables.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::process::{self, Command};
use std::time::Duration;

use crate::cluster::fault_duration;
use crate::process::PROGRAM;

/// The machines of a test, and the bridge that connects them. Each machine has a number, which is
/// the last part of its addresses.
#[derive(Debug)]
pub(crate) struct Network {
    /// The prefix of all namespace names.
    name: String,
    machines: BTreeSet<u8>,
    pub(crate) fault_duration: Duration,
}

impl Network {
    /// Creates a network with the machines 1 to `machines`. Returns `None` if namespaces or
    /// nftables are unavailable, or if the long tests are disabled.
    pub(crate) fn new(test: &str, machines: u8) -> Option<Network> {
        let name = format!("{test}-{}", process::id());
        let mut network =
            Network { name, machines: BTreeSet::new(), fault_duration: fault_duration()? };
        let bridge = network.namespace(0);
        let made = run(&format!("ip netns add {bridge}"))
            .and_then(|()| run(&format!("ip -n {bridge} link add bridge type bridge")))
            .and_then(|()| run(&format!("ip -n {bridge} link set bridge up")))
            .and_then(|()| run(&format!("ip netns exec {bridge} nft list ruleset")));
        if let Err(problem) = made {
            // The test runner would capture the output of `eprintln!`.
            let _ = writeln!(std::io::stderr(), "SKIPPED: {test}: no network: {problem}");
            return None;
        }
        (1..=machines).for_each(|machine| network.add(machine));
        Some(network)
    }

    fn namespace(&self, machine: u8) -> String {
        format!("{}-{machine}", self.name)
    }

    fn add(&mut self, machine: u8) {
        let (bridge, name) = (self.namespace(0), self.namespace(machine));
        run_or_panic(&format!("ip netns add {name}"));
        self.machines.insert(machine);
        let port = format!("port{machine}");
        run_or_panic(&format!(
            "ip -n {bridge} link add {port} type veth peer name eth0 netns {name}"
        ));
        run_or_panic(&format!("ip -n {bridge} link set {port} master bridge up"));
        run_or_panic(&format!("ip -n {name} link set lo up"));
        run_or_panic(&format!("ip -n {name} link set eth0 up"));
        self.set_addresses(machine, &[&v4(machine), &v6(machine)]);
        run_or_panic(&format!("ip netns exec {name} nft add table inet faults"));
        self.heal(machine);
    }

    /// Replaces all IP addresses of a machine.
    pub(crate) fn set_addresses(&self, machine: u8, addresses: &[&str]) {
        let name = self.namespace(machine);
        run_or_panic(&format!("ip -n {name} address flush dev eth0"));
        for address in addresses {
            let (bits, flags) = if address.contains(':') { (64, " nodad") } else { (24, "") };
            run_or_panic(&format!("ip -n {name} address add {address}/{bits} dev eth0{flags}"));
        }
    }

    /// Returns a command that runs a node in a machine's namespace.
    pub(crate) fn command(&self, machine: u8) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.namespace(machine), PROGRAM]);
        command
    }

    /// Adds an nftables rule for a machine's incoming packets.
    pub(crate) fn filter(&self, machine: u8, rule: &str) {
        let name = self.namespace(machine);
        run_or_panic(&format!(
            "ip netns exec {name} nft add rule inet faults input iif eth0 {rule}"
        ));
    }

    /// Removes all firewall rules of a machine.
    pub(crate) fn heal(&self, machine: u8) {
        let name = self.namespace(machine);
        let chain = "inet faults input { type filter hook input priority 0; }";
        run_or_panic(&format!("ip netns exec {name} nft add chain {chain}"));
        run_or_panic(&format!("ip netns exec {name} nft flush chain inet faults input"));
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for machine in self.machines.iter().chain([&0]) {
            let _ = run(&format!("ip netns delete {}", self.namespace(*machine)));
        }
    }
}

/// The IPv4 address of a machine.
pub(crate) fn v4(machine: u8) -> String {
    format!("10.75.27.{machine}")
}

/// The IPv6 address of a machine.
pub(crate) fn v6(machine: u8) -> String {
    format!("fd75:27::{machine}")
}

/// Runs a command line, split at spaces. On failure, returns its error output.
fn run(command: &str) -> Result<(), String> {
    let mut words = command.split(' ');
    let output = Command::new(words.next().unwrap_or_default()).args(words).output();
    let output = output.map_err(|error| format!("{command}: {error}"))?;
    let problem = String::from_utf8_lossy(&output.stderr);
    if output.status.success() { Ok(()) } else { Err(format!("{command}: {}", problem.trim())) }
}

#[track_caller]
fn run_or_panic(command: &str) {
    run(command).unwrap_or_else(|problem| panic!("{problem}"));
}
