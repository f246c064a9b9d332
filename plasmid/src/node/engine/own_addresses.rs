//! The addresses that a node advertises to its peers.

use std::net::{IpAddr, SocketAddr};

use crate::node::card::MAX_ADDRESSES;

/// The addresses at which this node accepts connections.
#[derive(Debug)]
pub(crate) enum OwnAddresses {
    /// The node does not listen.
    None,
    /// The address from the `advertise` option, or the single address that the node listens on.
    Fixed(SocketAddr),
    /// The node listens on a wildcard address. It learns its IP addresses from its connections, and
    /// so notices when they change. `ips` is sorted newest first.
    Learned { port: u16, ips: Vec<IpAddr> },
}

impl OwnAddresses {
    pub(crate) fn new(listens_on: Option<SocketAddr>, advertised: Option<SocketAddr>) -> Self {
        match (advertised, listens_on) {
            (Some(address), _) => OwnAddresses::Fixed(address),
            (None, None) => OwnAddresses::None,
            (None, Some(address)) if address.ip().is_unspecified() => {
                OwnAddresses::Learned { port: address.port(), ips: Vec::new() }
            }
            (None, Some(address)) => OwnAddresses::Fixed(address),
        }
    }

    /// Records the local IP address of a connection. Returns whether the list of addresses changed.
    pub(crate) fn learn(&mut self, ip: IpAddr) -> bool {
        let OwnAddresses::Learned { ips, .. } = self else { return false };
        let ip = ip.to_canonical();
        if ips.contains(&ip) || ip.is_loopback() && !ips.is_empty() {
            return false;
        }
        // Drop any loopback address, which is useless to other machines.
        ips.retain(|known| !known.is_loopback());
        ips.insert(0, ip);
        ips.truncate(MAX_ADDRESSES);
        true
    }

    /// The addresses, in order of preference.
    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        match self {
            OwnAddresses::None => Vec::new(),
            OwnAddresses::Fixed(address) => vec![*address],
            OwnAddresses::Learned { port, ips } => {
                ips.iter().map(|ip| (*ip, *port).into()).collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_learns_its_addresses_from_its_connections() {
        let ip = |text: &str| text.parse::<IpAddr>().expect("an address");
        let mut own = OwnAddresses::new(Some("[::]:7527".parse().expect("an address")), None);
        let texts = |own: &OwnAddresses| {
            own.addresses().iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        assert!(own.learn(ip("127.0.0.1")));
        assert_eq!(texts(&own), ["127.0.0.1:7527"]);
        assert!(own.learn(ip("::ffff:10.0.0.7")) && !own.learn(ip("10.0.0.7")));
        assert!(!own.learn(ip("127.0.0.1")));
        assert!(own.learn(ip("fd00::7")));
        assert_eq!(texts(&own), ["[fd00::7]:7527", "10.0.0.7:7527"]);
        (1..9).for_each(|last| assert!(own.learn(ip(&format!("10.0.1.{last}")))));
        assert_eq!(texts(&own).len(), MAX_ADDRESSES);
    }
}
