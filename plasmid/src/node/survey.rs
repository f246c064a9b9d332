//! What the command `plasmid` needs to contact seeds and members by itself.

use std::net::{Ipv4Addr, SocketAddr};

use plasmid_core::Limits;

use crate::error::Error;
use crate::node::Node;
use crate::node::net::look_up::look_up;
use crate::node::seeds::{ANY_PORT, Seed, SeedParser, first_address, ports};
use crate::options::settings::Settings;

impl Node {
    /// Looks up an item of the option `seeds`, which can block for half a minute. Returns its
    /// addresses, and a message for each name, file or line that has none. The port of a seed that
    /// names only a machine is 0.
    ///
    /// # Errors
    ///
    /// [`Error::Address`] if the item is invalid.
    #[doc(hidden)]
    pub fn look_up_seed(item: &str) -> Result<(Vec<SocketAddr>, Vec<String>), Error> {
        let mut addresses = Vec::new();
        let mut problems = Vec::new();
        let mut pending = SeedParser::new(true).items(&[item])?;
        let mut seen = Vec::new();
        while let Some(seed) = pending.pop() {
            if let Seed::Address(address) = seed {
                addresses.push(address);
            } else if !seen.contains(&seed) {
                let found = look_up(&seed, true);
                pending.extend(found.seeds);
                problems.extend(found.problems);
                seen.push(seed);
            }
        }
        addresses.sort();
        addresses.dedup();
        Ok((addresses, problems))
    }

    /// Returns the address at which to connect to a result of [`look_up_seed`](Node::look_up_seed).
    /// A seed without a port gets the lowest default port that one of the live `members` has at its
    /// IP address, or else the first default port.
    #[doc(hidden)]
    pub fn seed_address(seed: SocketAddr, members: &[SocketAddr]) -> SocketAddr {
        if seed.port() != ANY_PORT {
            return seed;
        }
        let is_there = |at: &&SocketAddr| at.ip() == seed.ip() && ports().contains(&at.port());
        members.iter().filter(is_there).min().copied().unwrap_or(first_address(seed))
    }

    /// Whether every seed has closed the connection without an answer. A node keeps trying, because
    /// its seeds may be restarting.
    #[doc(hidden)]
    pub fn is_rejected(&self) -> bool {
        self.mailbox.status(|status| status.progress.is_rejected)
    }

    /// The users that have answered this node's calls, and that it does not trust. `None` if a
    /// local port may still hide a node.
    #[doc(hidden)]
    pub fn other_users(&self) -> Option<Vec<u32>> {
        self.mailbox.status(|status| {
            let has_searched = status.progress.is_settled || status.progress.is_rejected;
            let users = status.other_users.iter().copied();
            (has_searched && !status.has_silent_port).then(|| users.collect())
        })
    }

    /// The addresses at which nodes look for each other on one machine.
    #[doc(hidden)]
    pub fn local_ports() -> impl Iterator<Item = SocketAddr> {
        ports().map(|port| (Ipv4Addr::LOCALHOST, port).into())
    }

    /// Returns the limits that a member publishes. `None` for a host without a node.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    #[doc(hidden)]
    pub fn limits_of(&self, member: &[u8]) -> Result<Option<Limits>, Error> {
        Ok(self.card_of(member)?.filter(|card| card.is_of_node).map(|card| {
            let mut settings = Settings::new();
            for (name, value) in &card.limits {
                // Ignore unknown names, because a later release can have more limits.
                let _ = settings.set(name, *value);
            }
            settings.config().limits
        }))
    }
}
