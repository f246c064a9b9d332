//! Seeds: the configured addresses, DNS names and files through which a node finds its cluster.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;

/// The default port, and the start of the local discovery range. It spells PLAS on a phone keypad.
pub(crate) const FIRST_PORT: u16 = 7527;

/// The size of the port range that nodes scan to discover each other on one machine.
const PORTS: u16 = 256;

/// The port range for local discovery.
pub(crate) fn ports() -> impl Iterator<Item = u16> {
    FIRST_PORT..FIRST_PORT + PORTS
}

/// The loopback addresses that nodes scan to discover each other on one machine.
pub(crate) fn local_ports() -> impl Iterator<Item = SocketAddr> {
    ports().map(|port| (Ipv4Addr::LOCALHOST, port).into())
}

/// A configured source of addresses through which a node finds its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Seed {
    /// `10.0.0.7`, `10.0.0.7:7527`, `fd00::7` or `[fd00::7]:7527`.
    Address(SocketAddr),
    /// `plasmid.default.svc` or `plasmid.default.svc:7527`. All addresses of the name are used.
    Name(String, u16),
    /// `file:/etc/plasmid/seeds`: a file with a seed on each line.
    File(PathBuf),
}

impl Seed {
    /// Parses a seed. Returns `None` if `text` is malformed.
    pub(crate) fn parse(text: &str) -> Option<Seed> {
        let text = text.trim();
        if let Some(path) = text.strip_prefix("file:") {
            return (!path.is_empty()).then(|| Seed::File(path.into()));
        }
        if let Ok(address) = text.parse::<SocketAddr>() {
            return (address.port() > 0).then_some(Seed::Address(address));
        }
        // Reject `fd00::7:7527`. It is a valid IPv6 address, but the user probably meant
        // `[fd00::7]:7527`.
        if text.parse::<Ipv6Addr>().is_ok() && text.ends_with(&format!(":{FIRST_PORT}")) {
            return None;
        }
        let ip = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
        if let Ok(ip) = ip.parse::<IpAddr>() {
            return Some(Seed::Address((ip, FIRST_PORT).into()));
        }
        let (name, port) = match text.split_once(':') {
            Some((name, port)) => (name, port.parse().ok().filter(|port| *port > 0)?),
            None => (text, FIRST_PORT),
        };
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
        let is_name = !name.is_empty() && name.len() <= 253 && name.bytes().all(is_allowed);
        is_name.then(|| Seed::Name(name.to_owned(), port))
    }

    /// Whether the seed may be on another machine. Always `false` for a file, which is not read
    /// here.
    pub(crate) fn is_remote(&self) -> bool {
        match self {
            Seed::Address(address) => !address.ip().to_canonical().is_loopback(),
            Seed::Name(name, _) => !name.eq_ignore_ascii_case("localhost"),
            Seed::File(_) => false,
        }
    }

    /// The seed's address, if it needs no lookup.
    pub(crate) const fn address(&self) -> Option<SocketAddr> {
        if let Seed::Address(address) = self { Some(*address) } else { None }
    }
}

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Seed::Address(address) => address.fmt(f),
            Seed::Name(name, port) => write!(f, "{name}:{port}"),
            Seed::File(path) => write!(f, "file:{}", path.display()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_is_an_address_or_a_name_or_a_file() {
        let read = |text| Seed::parse(text).map(|seed| seed.to_string());
        for (text, read_as) in [
            ("10.0.0.7", "10.0.0.7:7527"),
            ("10.0.0.7:80", "10.0.0.7:80"),
            ("fd00::7", "[fd00::7]:7527"),
            ("[fd00::7:7527]", "[fd00::7:7527]:7527"),
            ("[fd00::7]", "[fd00::7]:7527"),
            (" [fd00::7]:80 ", "[fd00::7]:80"),
            ("plasmid.default.svc", "plasmid.default.svc:7527"),
            ("web_1:80", "web_1:80"),
            ("file:/etc/seeds", "file:/etc/seeds"),
        ] {
            assert_eq!(read(text).as_deref(), Some(read_as));
        }
        for text in ["", ":80", "web:", "web:0", "web:70000", "10.0.0.7:0", "fd00::7:7527"] {
            assert_eq!(read(text), None, "{text}");
        }
        for text in ["a b", "http://web", "file:", "a:b:c"] {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
