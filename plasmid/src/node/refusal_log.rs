//! Diagnostic messages about inbound connections that a node has refused.
//!
//! The client may be a stranger, so its connection is closed without an explanation. The refusing
//! node logs the reason instead. To prevent flooding from many addresses, it logs at most one
//! message per minute for each reason.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use plasmid_core::Error;

use crate::node::seeds::ports;

/// The minimum interval between two messages with the same reason.
const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// The time for which a logged refusal counts as a current problem. A misconfigured node retries
/// its seeds more often than this, so its problem stays listed.
const EXPIRE_AFTER: Duration = Duration::from_secs(120);

/// The most recently logged refusal for each reason, with its time and message.
#[derive(Debug, Default)]
pub(crate) struct RefusalLog {
    refused: Vec<(Error, Duration, String)>,
}

impl RefusalLog {
    /// Records a refusal. Returns `text` for logging, or `None` if the rate limit suppresses it.
    pub(crate) fn record(&mut self, reason: Error, text: String, now: Duration) -> Option<String> {
        let is_recent = |at: &Duration| now < *at + REPEAT_AFTER;
        if self.refused.iter().any(|(known, at, _)| *known == reason && is_recent(at)) {
            return None;
        }
        self.refused.retain(|(known, ..)| *known != reason);
        self.refused.push((reason, now, text.clone()));
        Some(text)
    }

    /// Forgets the refusals that no longer count as current problems.
    pub(crate) fn expire(&mut self, now: Duration) {
        self.refused.retain(|(_, at, _)| now < *at + EXPIRE_AFTER);
    }

    /// Returns the messages that have not expired.
    pub(crate) fn problems(&self) -> impl Iterator<Item = &str> {
        self.refused.iter().map(|(.., text)| text.as_str())
    }
}

/// Describes why a connection from `remote` to `local` was refused, and how to fix it. Returns
/// `None` if the client is not a node, or is only scanning the local ports.
pub(crate) fn explain(reason: Error, remote: IpAddr, local: SocketAddr) -> Option<String> {
    // Nodes of all clusters on this machine scan these ports, so refusals there are normal.
    let is_from_this_machine = local.ip().is_loopback() || remote == local.ip();
    if is_from_this_machine && ports().contains(&local.port()) {
        return None;
    }
    let location = location(remote);
    Some(match reason {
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
    })
}

/// Returns the message for another process that uses this node's id. `other` is its address, if
/// known.
pub(crate) fn explain_duplicate_id(id: &[u8], other: Option<IpAddr>) -> String {
    let location = other.map(|other| format!(" {}", location(other))).unwrap_or_default();
    let id = id.escape_ascii();
    format!("another process{location} has the id {id}, too: give each node an id of its own")
}

fn location(ip: IpAddr) -> String {
    if ip.is_loopback() { "on this machine".to_owned() } else { format!("at {ip}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strangers_cannot_fill_the_log() {
        let mut log = RefusalLog::default();
        let logged = |log: &mut RefusalLog, reason| {
            (0..100).filter_map(|_| log.record(reason, "text".into(), Duration::ZERO)).count()
        };
        assert_eq!(logged(&mut log, Error::Foreign), 1);
        assert_eq!(logged(&mut log, Error::Unsealed), 1);
        log.expire(REPEAT_AFTER);
        assert_eq!(log.problems().count(), 2);
        log.expire(EXPIRE_AFTER);
        assert_eq!(log.problems().count(), 0);
    }

    #[test]
    fn local_discovery_by_other_clusters_is_not_logged() {
        let explain_for = |local: &str| {
            let remote = "127.0.0.1".parse().expect("an address");
            explain(Error::Foreign, remote, local.parse().expect("an address"))
        };
        assert_eq!(explain_for("127.0.0.1:7530"), None);
        let own: SocketAddr = "10.0.0.7:7530".parse().expect("an address");
        assert_eq!(explain(Error::Foreign, own.ip(), own), None);
        assert!(explain_for("127.0.0.1:80").is_some() && explain_for("10.0.0.7:7530").is_some());
    }
}
