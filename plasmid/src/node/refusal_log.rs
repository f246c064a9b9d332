//! The hosts that have called a node and were refused, as texts for people.
//!
//! The caller only sees that its connection closes, because it may be a stranger. So the node that
//! refuses it names the reason. Strangers can call often and from many addresses, so there is at
//! most one text a minute for each reason.

use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

use plasmid_core::Error;

use crate::node::listen;

/// The node names another caller with the same problem after this time.
const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// A problem is over if nobody has called with it for this time. A node calls its seeds more often.
const EXPIRE_AFTER: Duration = Duration::from_secs(120);

/// The last callers that were refused, one for each reason.
#[derive(Debug, Default)]
pub(crate) struct RefusalLog {
    refused: Vec<(Error, Instant, String)>,
}

impl RefusalLog {
    /// Note that a caller was refused. Returns the text if people should see it now.
    pub(crate) fn record(&mut self, reason: Error, text: String) -> Option<String> {
        let is_recent = |at: &Instant| at.elapsed() < REPEAT_AFTER;
        if self.refused.iter().any(|(known, at, _)| *known == reason && is_recent(at)) {
            return None;
        }
        self.refused.retain(|(known, ..)| *known != reason);
        self.refused.push((reason, Instant::now(), text.clone()));
        Some(text)
    }

    /// The problems that are not over.
    pub(crate) fn problems(&self) -> impl Iterator<Item = &str> {
        let present = self.refused.iter().filter(|(_, at, _)| at.elapsed() < EXPIRE_AFTER);
        present.map(|(.., text)| text.as_str())
    }
}

/// The problem of a caller that was refused, and how to solve it. `called` is the address of this
/// node that it has called. `None`: the caller is no node, or it only looks for its neighbours.
pub(crate) fn explain(reason: Error, remote: IpAddr, local: SocketAddr) -> Option<String> {
    // Every node calls these addresses of its machine, also those of other clusters.
    if listen::local_ports().any(|port| port == local) {
        return None;
    }
    let location = location(remote);
    Some(match reason {
        Error::Foreign => format!(
            "a node {location} has called, but it belongs to another cluster: if it should join, give \
             it the cluster name of this node"
        ),
        Error::Unsealed => format!(
            "a node {location} has called, but it has no secret: if it should join, give it the \
             secret of this node"
        ),
        Error::UnknownSecret => format!(
            "a node {location} has called, but with a secret that this node does not have: if it \
             should join, give both the same secret"
        ),
        _ => return None,
    })
}

/// The problem that another process has the id of this node. The address of the process may be
/// unknown.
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
            (0..100).filter_map(|_| log.record(reason, "text".into())).count()
        };
        assert_eq!(logged(&mut log, Error::Foreign), 1);
        assert_eq!(logged(&mut log, Error::Unsealed), 1);
        assert_eq!(log.problems().count(), 2);
    }

    #[test]
    fn neighbours_of_other_clusters_are_no_problem() {
        let explain_for = |local: &str| {
            let remote = "127.0.0.1".parse().expect("an address");
            explain(Error::Foreign, remote, local.parse().expect("an address"))
        };
        assert_eq!(explain_for("127.0.0.1:7530"), None);
        assert!(explain_for("127.0.0.1:80").is_some() && explain_for("10.0.0.7:7530").is_some());
    }
}
