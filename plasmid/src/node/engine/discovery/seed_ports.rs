//! Chooses the ports to call on a machine that a seed names without a port.
//!
//! A cluster borrows the lowest default port that no other program has. So a
//! caller starts at the first port, and goes on only past those that others have, or that are
//! frozen.
//!
//! That misses a cluster of an earlier release, and one that has just lost its lowest node. Its
//! workers have consecutive ports after a reload. So a caller also tries a few further ports, once.

use std::net::SocketAddr;
use std::ops::RangeInclusive;

use crate::node::engine::discovery::history::Outcome;
use crate::node::seeds::{FIRST_PORT, ports};

/// The distances of these ports from the first. After a reload, n workers have the distances from n
/// to 2n - 1. One of these is in the list, even without the lowest.
const GUESSES: [u16; 11] = [1, 2, 3, 5, 8, 13, 21, 34, 55, 89, 144];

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
    let is_taken = |port| {
        matches!(outcome(port), Some(Outcome::Rejected | Outcome::Silent { is_accepted: true }))
    };
    if !is_taken(FIRST_PORT) && outcome(FIRST_PORT) != Some(Outcome::Refused) {
        return Vec::new();
    }
    let is_guess = |port: &u16| {
        let is_untried = GUESSES.contains(&(port - FIRST_PORT)) && outcome(*port).is_none();
        is_untried || is_taken(*port) || is_taken(port - 1)
    };
    ports().skip(1).filter(is_guess).map(|port| at(machine, port)).collect()
}
