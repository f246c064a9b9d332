//! Turns the addresses in a node's options into its listening socket and its seeds.

use std::net::{SocketAddr, TcpListener};

use plasmid_core::Config;

use crate::error::Error;
use crate::node::engine::own_addresses::OwnAddresses;
use crate::node::net::listen;
use crate::node::options::parse_advertised;
use crate::node::seeds::{Seed, local_ports};

/// The place of a new node in the network.
pub(super) struct Network {
    pub(super) seeds: Vec<Seed>,
    pub(super) listener: Option<TcpListener>,
    pub(super) port: Option<u16>,
    pub(super) own_addresses: OwnAddresses,
    /// The addresses at which other nodes on this machine may listen.
    pub(super) local_ports: Vec<SocketAddr>,
    /// Whether seeds may be on other machines. This requires the `listen` option, or a secret
    /// without `accept_unsealed`.
    pub(super) allows_remote: bool,
    /// Messages about options that work, but are probably not meant as given.
    pub(super) warnings: Vec<String>,
}

impl Network {
    /// Parses the options of these names, and starts to listen.
    pub(super) fn open(
        seeds: &[String],
        listen: Option<&str>,
        advertise: Option<&str>,
        config: &Config,
    ) -> Result<Network, Error> {
        let refuses_strangers = !config.secrets.is_empty() && !config.accept_unsealed;
        let allows_remote = refuses_strangers || listen.is_some();
        let seeds = parse_seeds(seeds, allows_remote)?;
        let listener = listen::listen(listen, allows_remote)?;
        let listens_on = listener.as_ref().and_then(|listener| listener.local_addr().ok());
        let port = listens_on.map(|address| address.port());
        let own_addresses = OwnAddresses::new(listens_on, parse_advertised(advertise, port)?);
        let local_ports = local_ports().filter(|address| Some(address.port()) != port).collect();
        let warnings = Vec::new();
        Ok(Network { seeds, listener, port, own_addresses, local_ports, allows_remote, warnings })
    }
}

/// Parses seeds. A seed on another machine is an error unless `allows_remote` is set.
pub(super) fn parse_seeds(
    texts: &[impl AsRef<str>],
    allows_remote: bool,
) -> Result<Vec<Seed>, Error> {
    let mut seeds = Vec::new();
    for text in texts {
        let text = text.as_ref();
        let Some(seed) = Seed::parse(text) else {
            return Err(Error::Address(format!(
                "{text:?} is not an address: write it as 10.0.0.7:7527, [fd00::7]:7527 or \
                 NAME:7527, with a port up to 65535, or as file:PATH"
            )));
        };
        if seed.is_remote() && !allows_remote {
            let correct = if let Seed::Name(..) = seed { "correct the name, " } else { "" };
            return Err(Error::Address(format!(
                "{text} is not localhost, but this node only talks to its own machine: {correct}\
                 give all nodes the same secret (without `accept_unsealed`), or set `listen` if \
                 only trusted machines can reach them"
            )));
        }
        seeds.push(seed);
    }
    Ok(seeds)
}
