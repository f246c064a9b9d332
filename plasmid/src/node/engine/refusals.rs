//! Diagnostic messages about connections that a node has refused.
//!
//! The client may be a stranger, so its connection is closed without an explanation. The refusing
//! node logs the reason instead.

use std::net::{IpAddr, SocketAddr};

use plasmid_core::internal::Warning;
use plasmid_core::{Config, Error, Host, Process, Rounds};

use crate::node::seeds::ports;
use crate::node::trust::Distrust;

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

/// Whether `bytes` start with the hello of a stream. A node sends it only to its own cluster.
pub(super) const fn is_answer(bytes: &[u8]) -> bool {
    matches!(bytes, [1, _, ..])
}

/// Returns the message of a node that is alone, although programs on the local `ports` have closed
/// its connections.
pub(super) fn explain_neighbours(ports: &[u16], config: &Config) -> String {
    let who = match ports {
        [port] => format!("a node on port {port} of this machine has"),
        _ => format!("{} nodes on this machine have", ports.len()),
    };
    let (secrets, advice) = match config.secrets.is_empty() {
        true => ("no secret", ", and run both as the same user"),
        false => ("a secret", ""),
    };
    format!(
        "{who} refused this node, which has the cluster name '{}' and {secrets}: if it should \
         join, check both{advice}",
        config.cluster.escape_ascii()
    )
}

/// Describes why a node without a secret has refused a process of its machine.
pub(super) fn explain_distrust(distrust: &Distrust) -> Option<Warning> {
    let text = match distrust {
        Distrust::OtherUser(user) => format!(
            "refused a process of the user {user}, because a node without a secret trusts only its \
             own user: to form one cluster, give all nodes the same secret, without \
             `accept_unsealed`. Otherwise choose another cluster name"
        ),
        Distrust::Unknown(error) => format!(
            "refused a process of this machine, because its user is unknown ({error}): give all \
             nodes the same secret"
        ),
        Distrust::Closed => return None,
    };
    Some(Warning::Other { subject: "other user".into(), text })
}

/// Describes why a connection from `remote` was refused, and how to fix it. Returns `None` if the
/// client is not a node.
pub(super) fn explain(reason: Error, remote: IpAddr) -> Option<Warning> {
    let location = location(remote);
    match reason {
        Error::Foreign => Some(Warning::ForeignCaller { location }),
        Error::Unsealed => Some(Warning::UnsealedCaller { location }),
        Error::UnknownSecret => Some(Warning::CallerWithUnknownSecret { location }),
        _ => None,
    }
}

/// Says where a caller runs, for a warning.
pub(super) fn location(ip: IpAddr) -> String {
    if ip.is_loopback() { "on this machine".to_owned() } else { format!("at {ip}") }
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
