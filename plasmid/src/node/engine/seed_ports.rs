//! Chooses the ports to call on a machine that a seed names without a port.
//!
//! A cluster [keeps](super::borrowing) the lowest default port that no other program has. So a
//! caller starts at the first port, and goes on only past those that are taken by others.
//!
//! That misses a cluster of an earlier release, and one that has just lost its lowest node. Its
//! workers have consecutive ports after a reload, which include one at a power of two from the
//! first. So a caller also tries these eight ports, once.

use std::net::SocketAddr;
use std::ops::RangeInclusive;

use crate::node::engine::attempts::Outcome;
use crate::node::seeds::{FIRST_PORT, ports};

/// All default ports of a machine.
pub(super) fn all(machine: SocketAddr) -> RangeInclusive<SocketAddr> {
    at(machine, FIRST_PORT)..=at(machine, ports().end - 1)
}

const fn at(mut machine: SocketAddr, port: u16) -> SocketAddr {
    machine.set_port(port);
    machine
}

/// Returns the ports to call beside the first, given the `outcome` of the last call of each.
pub(super) fn guesses(
    machine: SocketAddr,
    outcome: impl Fn(SocketAddr) -> Option<Outcome>,
) -> Vec<SocketAddr> {
    let outcome = |port| outcome(at(machine, port));
    if !matches!(outcome(FIRST_PORT), Some(Outcome::Refused | Outcome::Rejected)) {
        return Vec::new();
    }
    let is_taken = |port| outcome(port) == Some(Outcome::Rejected);
    let is_guess = |port: &u16| {
        let is_untried = (port - FIRST_PORT).is_power_of_two() && outcome(*port).is_none();
        is_untried || is_taken(*port) || is_taken(port - 1)
    };
    ports().skip(1).filter(is_guess).map(|port| at(machine, port)).collect()
}
