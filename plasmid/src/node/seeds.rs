//! Seeds: the configured addresses, DNS names and files through which a node finds its cluster.

pub(crate) mod address;
#[cfg(test)]
mod tests;
pub(crate) mod text;

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::path::{self, Path, PathBuf};

use crate::error::Error;
use crate::node::seeds::address::{Address, Machine, needs_brackets};
use crate::node::seeds::text::{entries, lines, show, trim};

/// The default port, and the start of the local discovery range. It spells PLAS on a phone keypad.
pub(crate) const FIRST_PORT: u16 = 7527;

/// The size of the port range that nodes scan to discover each other on one machine.
const PORTS: u16 = 256;

/// The port range for local discovery.
pub(crate) const fn ports() -> Range<u16> {
    FIRST_PORT..FIRST_PORT + PORTS
}

/// Marks a seed that was given without a port. Its nodes can have any of the default [`ports`].
pub(crate) const ANY_PORT: u16 = 0;

/// Returns the address at which a node first tries to connect to a seed.
pub(crate) const fn first_address(mut seed: SocketAddr) -> SocketAddr {
    seed.set_port(first_port(seed.port()));
    seed
}

const fn first_port(port: u16) -> u16 {
    if port == ANY_PORT { FIRST_PORT } else { port }
}

/// A configured source of addresses through which a node finds its cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Seed {
    /// `10.0.0.7`, `10.0.0.7:7527`, `fd00::7` or `[fd00::7]:7527`.
    Address(SocketAddr),
    /// `plasmid.default.svc` or `plasmid.default.svc:7527`. All addresses of the name are used.
    Name(String, u16),
    /// `file:/etc/plasmid/seeds`: a file with a seed on each line.
    File(PathBuf),
}

/// Parses seeds, and refuses those that the node must not use.
#[derive(Debug)]
pub(crate) struct SeedParser {
    /// Whether seeds may be on other machines.
    allows_remote: bool,
    /// Messages about accepted seeds that are probably not meant as typed.
    pub(crate) warnings: Vec<String>,
}

impl SeedParser {
    pub(crate) const fn new(allows_remote: bool) -> Self {
        SeedParser { allows_remote, warnings: Vec::new() }
    }

    /// Parses the option `seeds`.
    pub(crate) fn items(&mut self, texts: &[impl AsRef<str>]) -> Result<Vec<Seed>, Error> {
        let mut seeds = Vec::new();
        for text in texts {
            seeds.extend(self.item(text.as_ref()).map_err(Error::Address)?);
        }
        Ok(seeds)
    }

    /// Parses an item of the option `seeds`: a file, or any text that a seeds file can contain.
    fn item(&mut self, text: &str) -> Result<Vec<Seed>, String> {
        // A path can contain spaces, commas and `#`.
        if trim(text).starts_with("file:") {
            return Ok(vec![self.entry(trim(text))?]);
        }
        let seeds = lines(text).flat_map(entries).map(|entry| self.entry(entry));
        let seeds = seeds.collect::<Result<Vec<Seed>, String>>()?;
        if seeds.is_empty() { Err(malformed(text, "the seed is blank")) } else { Ok(seeds) }
    }

    /// Parses one of the [`entries`] of a line.
    pub(crate) fn entry(&mut self, entry: &str) -> Result<Seed, String> {
        let seed = self.seed(entry).map_err(|cause| malformed(entry, &cause))?;
        if seed.is_remote() && !self.allows_remote {
            let correct = if let Seed::Name(..) = seed { "correct the name, " } else { "" };
            return Err(format!(
                "{entry} is not localhost, but this node only talks to its own machine: {correct}\
                 give all nodes the same secret (without `accept_unsealed`), or set `listen` if \
                 only trusted machines can reach them"
            ));
        }
        Ok(seed)
    }

    fn seed(&mut self, entry: &str) -> Result<Seed, String> {
        if let Some(path) = entry.strip_prefix("file:") {
            let path = Some(trim(path)).filter(|path| !path.is_empty());
            let path = path.ok_or("the path is missing")?;
            // In a URL such as `file:///C:/seeds`, the slashes are no part of the path.
            let path = path.strip_prefix("//").filter(|rest| rest.starts_with('/')).unwrap_or(path);
            let path =
                path.strip_prefix('/').filter(|rest| Path::new(rest).is_absolute()).unwrap_or(path);
            // The node reads the file again later, when the working directory may be another.
            return Ok(Seed::File(path::absolute(path).unwrap_or_else(|_| path.into())));
        }
        let address = Address::parse(entry)?;
        check_destination(&address, &mut self.warnings)?;
        let port = address.port.unwrap_or(ANY_PORT);
        Ok(match address.machine {
            Machine::Name(name) => Seed::Name(name, port),
            // Keep `localhost` as a name, because it can have both an IPv4 and an IPv6 address.
            Machine::Localhost => Seed::Name("localhost".into(), port),
            other => Seed::Address(other.at(port).unwrap_or((Ipv4Addr::LOCALHOST, port).into())),
        })
    }
}

/// Checks an address that nodes will connect to. An error is the cause, as in [`address`].
pub(crate) fn check_destination(
    address: &Address,
    warnings: &mut Vec<String>,
) -> Result<(), String> {
    if address.port == Some(0) {
        return Err("no node has the port 0".into());
    }
    let Some(meant) = address.other_reading else { return Ok(()) };
    if meant.port() == FIRST_PORT || meant.ip().is_loopback() {
        return Err(needs_brackets(meant));
    }
    if ports().contains(&meant.port()) {
        let typed = format!("{}:{}", meant.ip(), meant.port());
        warnings.push(format!(
            "{typed} is read as an IPv6 address without a port: write [{typed}] if that is right, \
             and otherwise {meant}"
        ));
    }
    Ok(())
}

fn malformed(text: &str, cause: &str) -> String {
    format!(
        "{cause}, so {} is not an address: write it as 10.0.0.7:7527, [fd00::7]:7527 or NAME:7527",
        show(text)
    )
}

impl Seed {
    /// Whether the seed may be on another machine. Always `false` for a file, whose entries are
    /// checked when it is read.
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
            Seed::Address(address) => first_address(*address).fmt(f),
            Seed::Name(name, port) => write!(f, "{name}:{}", first_port(*port)),
            Seed::File(path) => write!(f, "file:{}", path.display()),
        }
    }
}
