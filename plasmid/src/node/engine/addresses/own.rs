//! The addresses that a node advertises to its peers.

use std::net::{IpAddr, SocketAddr};

use crate::node::card::MAX_ADDRESSES;

/// The addresses at which this node accepts connections.
#[derive(Debug)]
pub(crate) struct OwnAddresses {
    /// The addresses, in order of preference.
    all: Vec<SocketAddr>,
    /// Set if the node listens on a wildcard address. It then learns its IP addresses from its
    /// connections, and so notices when they change.
    wildcard: Option<SocketAddr>,
}

impl OwnAddresses {
    /// An `advertised` wildcard address replaces only the port.
    pub(crate) fn new(listens_on: Option<SocketAddr>, advertised: Option<SocketAddr>) -> Self {
        let is_fixed = |address: &SocketAddr| !address.ip().is_unspecified();
        let with_port = |mut address: SocketAddr| {
            address.set_port(advertised.unwrap_or(address).port());
            address
        };
        let address = advertised.filter(is_fixed).or(listens_on.map(with_port));
        let wildcard = address.filter(|address| !is_fixed(address));
        OwnAddresses { all: Vec::from_iter(address.filter(is_fixed)), wildcard }
    }

    /// Records the local IP address of a connection. Returns whether the list of addresses changed.
    pub(crate) fn learn(&mut self, ip: IpAddr) -> bool {
        let Some(wildcard) = self.wildcard else { return false };
        let ip = ip.to_canonical();
        let port = wildcard.port();
        // Peers cannot connect to a link-local address, because they do not know its zone.
        if matches!(ip, IpAddr::V6(ip) if wildcard.is_ipv4() || ip.is_unicast_link_local()) {
            return false;
        }
        if self.learned().any(|known| known == ip || ip.is_loopback()) {
            return false;
        }
        // Drop any loopback address, which is useless to other machines.
        self.all.retain(|known| !known.ip().is_loopback());
        self.all.insert(0, (ip, port).into());
        self.all.truncate(MAX_ADDRESSES);
        true
    }

    /// The IP addresses that the node has learned. The machine can lose them.
    pub(crate) fn learned(&self) -> impl Iterator<Item = IpAddr> {
        let learned = if self.wildcard.is_some() { &self.all[..] } else { &[] };
        learned.iter().map(SocketAddr::ip)
    }

    pub(crate) fn forget(&mut self, ip: IpAddr) {
        self.all.retain(|known| known.ip() != ip);
    }

    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.all.clone()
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
