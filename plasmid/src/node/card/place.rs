//! The lines of a *card*, the text that a node publishes, that say where the node runs. They also
//! say how well it can serve as a *gateway*, which forwards changes to other machines and zones.
//!
//! ```text
//! machine 5f0c2a91d3b7           all nodes that share a loopback interface have this number
//! zone eu-west-1a                the option `zone`
//! gateway                        the option `gateway`
//! open                           a member on another machine has connected to the node
//! ring 2                         the node can send changes through shared memory, in format 2
//! data 90c1f3a27be6d584          all nodes that share a data directory have this number
//! ```

use std::fmt::Write as _;
use std::net::SocketAddr;

use plasmid_core::wire::short_id;

/// The size of the number of a machine.
pub(crate) const MACHINE_BITS: u32 = 48;

/// The maximum length of the name of a zone. It is that of a label in Kubernetes.
pub(crate) const MAX_ZONE_BYTES: usize = 63;

/// Where a member runs, as returned by [`Node::place`](crate::Node::place).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    pub(crate) machine: Option<u64>,
    /// Whether `machine` is only a guess from the hostname. A local peer's number then replaces it.
    pub(crate) is_guessed: bool,
    pub(crate) zone: Option<String>,
    pub(crate) is_preferred: bool,
    pub(crate) is_open: bool,
    pub(crate) shares_memory: bool,
    pub(crate) directory: Option<u64>,
}

impl Place {
    /// Returns the place of a node on the machine that `identity` describes.
    pub(crate) fn on(identity: &[u8]) -> Self {
        Place { machine: Some(short_id(0, identity) >> (64 - MACHINE_BITS)), ..Place::default() }
    }

    /// Twelve hexadecimal digits that are the same for all nodes of one machine. They can change
    /// when it restarts. `None` for a host without a node.
    pub fn machine(&self) -> Option<String> {
        self.machine.map(|number| format!("{number:012x}"))
    }

    /// Hashes the machine, port and first address into a number that no other running process has.
    pub(crate) fn listener(&self, port: Option<u16>, addresses: &[SocketAddr]) -> Option<u64> {
        if self.is_guessed {
            return None;
        }
        let machine = self.machine?;
        Some(short_id(0, format!("{machine} {} {:?}", port?, addresses.first()).as_bytes()))
    }

    /// The member's option `zone`.
    pub fn zone(&self) -> Option<&str> {
        self.zone.as_deref()
    }

    /// Takes in one line, unless it is unknown or malformed.
    pub(super) fn parse(&mut self, words: &[&str]) {
        match *words {
            ["machine", digits] => {
                let number = u64::from_str_radix(digits, 16).ok();
                self.machine = number.filter(|number| number >> MACHINE_BITS == 0);
            }
            ["zone", name] if is_zone(name) => self.zone = Some(name.to_owned()),
            ["gateway"] => self.is_preferred = true,
            ["open"] => self.is_open = true,
            ["ring", "2"] => self.shares_memory = true,
            ["data", digits] => self.directory = u64::from_str_radix(digits, 16).ok(),
            _ => {}
        }
    }

    pub(super) fn encode(&self, text: &mut String) {
        // Writing to a string cannot fail.
        if let Some(machine) = self.machine() {
            let _ = writeln!(text, "machine {machine}");
        }
        if let Some(zone) = &self.zone {
            let _ = writeln!(text, "zone {zone}");
        }
        if self.is_preferred {
            text.push_str("gateway\n");
        }
        if self.is_open {
            text.push_str("open\n");
        }
        if self.shares_memory {
            text.push_str("ring 2\n");
        }
        if let Some(directory) = self.directory {
            let _ = writeln!(text, "data {directory:016x}");
        }
    }
}

/// Whether a zone can have this name.
pub(crate) fn is_zone(name: &str) -> bool {
    (1..=MAX_ZONE_BYTES).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:/".contains(&byte))
}
