//! Diagnostic messages about connections that a node has refused.
//!
//! The client may be a stranger, so its connection is closed without an explanation. The refusing
//! node logs the reason instead.

use std::net::{IpAddr, SocketAddr};

use plasmid_core::{Config, Error, Host, Process, Rounds};

use crate::node::engine::io::Note;
use crate::node::seeds::ports;

/// Whether a connection from `remote` to `local` may belong to a scan of the local ports. The
/// nodes of all clusters on this machine scan them, so refusals there are normal.
pub(super) fn is_scan(remote: IpAddr, local: SocketAddr) -> bool {
    let is_from_this_machine = local.ip().is_loopback() || remote == local.ip();
    is_from_this_machine && ports().contains(&local.port())
}

/// Whether `bytes` are the unencrypted start of a connection from a node of `cluster`.
pub(super) fn is_from_cluster(bytes: &[u8], cluster: &[u8]) -> bool {
    let config = Config { cluster: cluster.to_vec(), ..Config::default() };
    let process = Process { generation: 1, nonce: 0, seed: 0 };
    Host::new(b"\0", process, config).is_ok_and(|mut host| {
        let mut exchange = host.exchange(Rounds::Many);
        exchange.receive(&mut host, bytes).is_ok()
    })
}

/// Returns the message of a node that is alone, although programs on the local `ports` have closed
/// its connections.
pub(super) fn explain_neighbours(ports: &[u16], config: &Config) -> String {
    let who = match ports {
        [port] => format!("a node on port {port} of this machine has"),
        _ => format!("{} nodes on this machine have", ports.len()),
    };
    let secrets = if config.secrets.is_empty() { "no secret" } else { "a secret" };
    format!(
        "{who} refused this node, which has the cluster name '{}' and {secrets}: if it should \
         join, check both",
        config.cluster.escape_ascii()
    )
}

/// Describes why a connection from `remote` was refused, and how to fix it. Returns `None` if the
/// client is not a node.
pub(super) fn explain(reason: Error, remote: IpAddr) -> Option<Note> {
    let location = location(remote);
    let text = match reason {
        Error::Foreign => format!(
            "a node {location} connected, but it belongs to another cluster: if it should join, \
             give it the cluster name of this node"
        ),
        Error::Unsealed => format!(
            "a node {location} connected, but it has no secret: if it should join, give it the \
             secret of this node"
        ),
        Error::UnknownSecret => format!(
            "a node {location} connected, but with a secret that this node does not have: if it \
             should join, give both the same secret"
        ),
        _ => return None,
    };
    Some(Note { subject: format!("{reason:?}"), text })
}

/// Returns the message for another process that uses this node's id. `other` is its address, if
/// known.
pub(super) fn explain_duplicate_id(id: &[u8], other: Option<IpAddr>) -> Note {
    let location = other.map(|other| format!(" {}", location(other))).unwrap_or_default();
    let id = id.escape_ascii();
    let text =
        format!("another process{location} has the id {id}, too: give each node an id of its own");
    Note { subject: "duplicate id".into(), text }
}

/// Returns the message of a node that has had to send a peer away.
pub(super) fn explain_full(max_inbound: usize) -> Note {
    let text = format!(
        "too many connections: this node accepts {max_inbound}, so raise its limit of open files, \
         or add a node that listens"
    );
    Note { subject: "full".into(), text }
}

/// Returns the message of a node whose last peer has sent it away.
pub(super) fn explain_dismissed(address: SocketAddr) -> Note {
    let text = format!(
        "{address} has too many connections: raise its limit of open files, or add a node that \
         listens"
    );
    Note { subject: "dismissed".into(), text }
}

/// Explains a disagreement about the zone of this machine. Each zone comes with one of its nodes.
pub(super) fn explain_zones(zones: &[(&str, &[u8])]) -> Option<String> {
    let names =
        zones.iter().take(3).map(|(zone, id)| format!("'{}' has {zone}", id.escape_ascii()));
    let names = Vec::from_iter(names).join(", ");
    (zones.len() > 1).then(|| {
        format!("the nodes of this machine name different zones ({names}): give all the same one")
    })
}

fn location(ip: IpAddr) -> String {
    if ip.is_loopback() { "on this machine".to_owned() } else { format!("at {ip}") }
}

/// Explains why members have failed although connections with them open.
pub(super) fn explain_stalled(ids: &[&[u8]]) -> String {
    let names = ids.iter().take(3).map(|id| format!("'{}'", id.escape_ascii()));
    let more = (ids.len() > 3).then(|| format!("{} more", ids.len() - 3));
    format!(
        "connections with {} open, but then carry nothing: either the process is frozen, or the \
         network drops large packets, so check the MTU on both machines",
        Vec::from_iter(names.chain(more)).join(", ")
    )
}

pub(super) fn explain_slow_link(peer: &[u8]) -> String {
    format!(
        "the link from '{}' is too slow for the changes, so this node falls behind: write less, or \
         use a faster link. If several machines are behind that link, give them a zone of their \
         own, so that each change crosses it once",
        peer.escape_ascii()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_local_clients_of_the_discovery_range_scan() {
        let from_loopback = |local: &str| {
            is_scan("127.0.0.1".parse().expect("an address"), local.parse().expect("an address"))
        };
        assert!(from_loopback("127.0.0.1:7530"));
        let own: SocketAddr = "10.0.0.7:7530".parse().expect("an address");
        assert!(is_scan(own.ip(), own));
        assert!(!from_loopback("127.0.0.1:80") && !from_loopback("10.0.0.7:7530"));
    }
}
