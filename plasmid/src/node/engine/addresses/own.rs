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
    Learned { port: u16, ips: Vec<IpAddr>, accepts_ipv6: bool },
}

impl OwnAddresses {
    /// An `advertised` wildcard address replaces only the port.
    pub(crate) fn new(listens_on: Option<SocketAddr>, advertised: Option<SocketAddr>) -> Self {
        if let Some(address) = advertised.filter(|address| !address.ip().is_unspecified()) {
            return OwnAddresses::Fixed(address);
        }
        let Some(mut address) = listens_on else { return OwnAddresses::None };
        let port = advertised.unwrap_or(address).port();
        if address.ip().is_unspecified() {
            return OwnAddresses::Learned {
                port,
                ips: Vec::new(),
                accepts_ipv6: address.is_ipv6(),
            };
        }
        address.set_port(port);
        OwnAddresses::Fixed(address)
    }

    /// Records the local IP address of a connection. Returns whether the list of addresses changed.
    pub(crate) fn learn(&mut self, ip: IpAddr) -> bool {
        let OwnAddresses::Learned { ips, accepts_ipv6, .. } = self else { return false };
        let ip = ip.to_canonical();
        // Peers cannot connect to a link-local address, because they do not know its zone.
        if matches!(ip, IpAddr::V6(ip) if !*accepts_ipv6 || ip.is_unicast_link_local()) {
            return false;
        }
        if ips.contains(&ip) || ip.is_loopback() && !ips.is_empty() {
            return false;
        }
        // Drop any loopback address, which is useless to other machines.
        ips.retain(|known| !known.is_loopback());
        ips.insert(0, ip);
        ips.truncate(MAX_ADDRESSES);
        true
    }

    /// The IP addresses that the node has learned. The machine can lose them.
    pub(crate) fn learned(&self) -> &[IpAddr] {
        if let OwnAddresses::Learned { ips, .. } = self { ips } else { &[] }
    }

    pub(crate) fn forget(&mut self, ip: IpAddr) {
        if let OwnAddresses::Learned { ips, .. } = self {
            ips.retain(|known| *known != ip);
        }
    }

    /// The addresses, in order of preference.
    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        match self {
            OwnAddresses::None => Vec::new(),
            OwnAddresses::Fixed(address) => vec![*address],
            OwnAddresses::Learned { port, ips, .. } => {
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

    #[test]
    fn a_node_publishes_only_addresses_at_which_peers_can_reach_it() {
        for (listens_on, advertised, local, published) in [
            ("0.0.0.0:7527", None, "fd00::7", None),
            ("0.0.0.0:7527", None, "::ffff:10.0.0.7", Some("10.0.0.7:7527")),
            ("[::]:7527", None, "fe80::7", None),
            ("[::]:7527", Some("0.0.0.0:9000"), "fd00::7", Some("[fd00::7]:9000")),
            ("10.0.0.7:7527", Some("[::]:9000"), "10.0.0.8", Some("10.0.0.7:9000")),
        ] {
            let address = |text: &str| text.parse::<SocketAddr>().expect("an address");
            let mut own = OwnAddresses::new(Some(address(listens_on)), advertised.map(address));
            own.learn(local.parse().expect("an address"));
            assert_eq!(own.addresses(), Vec::from_iter(published.map(address)), "{listens_on}");
        }
    }
}
