//! Turns the addresses in a node's options into its listening socket and its seeds.

#[cfg(test)]
mod tests;

use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use plasmid_core::{Config, Secret};

use crate::error::Error;
use crate::node::engine::addresses::own::OwnAddresses;
use crate::node::net::listen;
use crate::node::seeds::address::{Address, Machine};
use crate::node::seeds::text::{is_invisible, show, trim};
use crate::node::seeds::{FIRST_PORT, Seed, SeedParser, check_destination, ports};

/// The place of a new node in the network.
pub(super) struct Network {
    pub(super) seeds: Vec<Seed>,
    pub(super) listener: Option<TcpListener>,
    pub(super) port: Option<u16>,
    /// Whether the node may *borrow* a port: also listen on a lower default port that is free. It
    /// must have chosen its own port automatically, and other machines must reach its ports.
    pub(super) can_borrow: bool,
    /// The port, if the option `listen` names it.
    pub(super) named_port: Option<u16>,
    pub(super) own_addresses: OwnAddresses,
    /// The addresses at which other nodes on this machine may listen.
    pub(super) local_ports: Vec<SocketAddr>,
    /// Whether seeds may be on other machines. This requires the `listen` option, or a secret
    /// without `accept_unsealed`.
    pub(super) allows_remote: bool,
    /// Whether the node allows other machines, and does not listen on loopback alone.
    pub(super) spans_machines: bool,
    /// Messages about options that work, but are probably not meant as given.
    pub(super) warnings: Vec<String>,
}

impl Network {
    /// Parses the options `seeds`, `listen` and `advertise`, and starts to listen.
    pub(super) fn open(
        seeds: &[String],
        listen: Option<&str>,
        advertise: Option<&str>,
        config: &Config,
    ) -> Result<Network, Error> {
        let refuses_strangers = !config.secrets.is_empty() && !config.accept_unsealed;
        let allows_remote = refuses_strangers || listen.is_some();
        let mut parser = SeedParser::new(allows_remote);
        let seeds = parser.items(seeds)?;
        let mut warnings = parser.warnings;
        let listener = listen::listen(listen, allows_remote)?;
        let listens_on = listener.as_ref().and_then(|listener| listener.local_addr().ok());
        let port = listens_on.map(|address| address.port());
        let advertised = advertise.map(|text| parse_advertised(text, port, &mut warnings));
        let advertised = advertised.transpose()?;
        let own_addresses = OwnAddresses::new(listens_on, advertised);
        let local_ports = local_ports(listens_on);
        let is_open = |at: SocketAddr| !at.ip().to_canonical().is_loopback();
        let spans_machines = allows_remote && listens_on.is_none_or(is_open);
        let can_borrow = listen::has_no_port(listen)
            && listens_on.is_some_and(is_open)
            && advertised.is_none_or(|at| Some(at.port()) == port);

        let is_remote = |at: SocketAddr| Seed::Address(at).is_remote() && !at.ip().is_unspecified();
        if advertised.is_some_and(is_remote) && !allows_remote {
            warnings.push(
                "`advertise` is set, but this node only accepts connections from its own machine: \
                 give all nodes the same secret (without `accept_unsealed`), or set `listen`"
                    .into(),
            );
        }
        if advertised.is_some() && listener.is_none() {
            warnings.push("`advertise` is set, but `listen` is empty: remove one of them".into());
        }
        // An unset environment variable can make `listen` empty by accident.
        let may_be_remote = |seed: &Seed| seed.is_remote() || matches!(seed, Seed::File(_));
        if listener.is_none() && config.secrets.is_empty() && seeds.iter().any(may_be_remote) {
            warnings.push(
                "`listen` is empty and there is no secret, so this node talks without encryption \
                 to its seeds, even on other machines: give all nodes the same secret"
                    .into(),
            );
        }
        warnings.extend(cluster_warning(&config.cluster));
        warnings.extend(config.secrets.iter().find_map(Secret::warning).map(str::to_owned));
        Ok(Network {
            seeds,
            listener,
            port,
            can_borrow,
            spans_machines,
            named_port: if listen::has_no_port(listen) { None } else { port },
            own_addresses,
            local_ports,
            allows_remote,
            warnings,
        })
    }
}

/// Parses the `advertise` option. Its port defaults to `port`, on which the node listens. A
/// wildcard address in the result means that the node detects its IP address.
fn parse_advertised(
    text: &str,
    port: Option<u16>,
    warnings: &mut Vec<String>,
) -> Result<SocketAddr, Error> {
    let advice = "give the IP address that peers connect to, such as 203.0.113.7:7527";
    let refuse = |cause: String| {
        Error::Address(format!("cannot advertise {}: {cause}; {advice}", show(text)))
    };
    let address = Address::parse_option(text).map_err(refuse)?;
    check_destination(&address, warnings).map_err(refuse)?;
    let port = address.port.or(port).unwrap_or(FIRST_PORT);
    if address.machine == Machine::Omitted {
        return Ok((Ipv4Addr::UNSPECIFIED, port).into());
    }
    let advertised = address.machine.at(port).ok_or_else(|| refuse("it is a name".into()))?;
    if advertised.ip().is_unspecified() {
        warnings.push(format!(
            "peers cannot connect to {advertised}, so this node detects its IP address: remove \
             `advertise`, or {advice}"
        ));
    }
    Ok(advertised)
}

/// Returns the addresses at which a node looks for other nodes of its machine: the ports of the
/// discovery range on 127.0.0.1, and on the one IP address that it listens on, if any.
fn local_ports(listens_on: Option<SocketAddr>) -> Vec<SocketAddr> {
    let loopback = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let own = listens_on.map(|own| {
        let ip = own.ip().to_canonical();
        if ip.is_unspecified() || ip == Ipv4Addr::LOCALHOST { loopback(own.port()) } else { own }
    });
    let mut all = Vec::new();
    for port in ports() {
        let mut beside = own.unwrap_or(loopback(port));
        beside.set_port(port);
        all.extend([loopback(port), beside]);
    }
    all.dedup();
    all.retain(|address| Some(*address) != own);
    all
}

/// Returns a warning if a cluster name probably has characters that were copied by accident. The
/// name is not changed, because a running cluster may use it.
fn cluster_warning(name: &[u8]) -> Option<String> {
    let name = str::from_utf8(name).ok()?;
    let clean = trim(name).replace(is_invisible, "");
    (clean != name).then(|| {
        format!(
            "the cluster name {name:?} has invisible characters, or spaces or quotes around it, so \
             this node does not join the cluster {clean:?}: remove them on all nodes"
        )
    })
}
