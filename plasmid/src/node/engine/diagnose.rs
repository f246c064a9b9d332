//! Explains failed and refused connections in the node's log.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};

use crate::node::engine::Engine;
use crate::node::engine::io::{Ends, Now};
use crate::node::engine::link::CloseReason;
use crate::node::refusals;

impl Engine {
    /// Logs why this node refused an inbound connection.
    pub(super) fn report_refusal(&self, reason: plasmid_core::Error, ends: Ends, now: Now) {
        let remote = ends.remote.ip();
        if reason == plasmid_core::Error::Conflict {
            self.report_duplicate_id(Some(remote), now);
        } else if !refusals::is_scan(remote, ends.local) {
            self.log_refusal(reason, remote, now);
        }
    }

    fn log_refusal(&self, reason: plasmid_core::Error, remote: IpAddr, now: Now) {
        if let Some(text) = refusals::explain(reason, remote) {
            self.control.note_incident(&format!("{reason:?}"), &text, now);
        }
    }

    /// Logs that this node has refused `bytes` for their missing seal, if they come from a local
    /// node with the same cluster name. Such a node has certainly meant to join.
    pub(super) fn report_unsealed(&self, bytes: &[u8], ends: Ends, now: Now) {
        let cluster = || self.host.read(|host| host.config().cluster.clone()).unwrap_or_default();
        let remote = ends.remote.ip();
        if refusals::is_scan(remote, ends.local) && refusals::is_from_cluster(bytes, &cluster()) {
            self.log_refusal(plasmid_core::Error::Unsealed, remote, now);
        }
    }

    /// Tells a program that is alone about the local nodes that have refused it.
    pub(super) fn report_neighbours(&self) {
        let ports = if self.stats.rounds == 0 { self.peers.book.rejecting_ports() } else { vec![] };
        let explain =
            |host: &plasmid_core::Host| refusals::explain_neighbours(&ports, host.config());
        let text = if ports.is_empty() { None } else { self.host.read(explain).ok() };
        self.control.set_neighbours(text, self.peers.book.silent_port());
    }

    /// Logs the limit that has last made the host skip an update.
    pub(super) fn report_excess(&self, now: Now) {
        if let Ok(Some((limit, text))) = self.host.lock().write(plasmid_core::Host::take_excess) {
            self.control.note_incident(limit.name(), &text, now);
        }
    }

    /// Logs that another process uses this node's id, unless this node can still change its id.
    pub(super) fn report_duplicate_id(&self, other: Option<IpAddr>, now: Now) {
        if self.generated_id.is_none()
            && let Ok(text) =
                self.host.read(|host| refusals::explain_duplicate_id(host.id(), other))
        {
            self.control.note_incident("duplicate id", &text, now);
        }
    }

    /// Whether `address` is a seed other than this node. Nodes often share one list of seeds, so a
    /// node can be its own seed.
    fn is_seed(&self, address: SocketAddr) -> bool {
        self.peers.book.seeds.contains(&address)
            && !self.own_addresses.addresses().contains(&address)
    }

    /// Logs that a connection closed before completing a round, if `address` is a seed.
    pub(super) fn report_failed_round(&self, address: SocketAddr, reason: CloseReason, now: Now) {
        if !self.is_seed(address) {
            return self.report_neighbours();
        }
        let text = match reason {
            CloseReason::Disconnected => format!(
                "{address} has closed the connection: give both nodes the same cluster name and \
                 the same secrets, but different ids"
            ),
            CloseReason::Abandoned => return,
            CloseReason::TimedOut => {
                format!("{address} does not answer: check that a node runs there")
            }
            CloseReason::Refused(plasmid_core::Error::Malformed(_)) => {
                format!("{address} does not answer like a node: check the port")
            }
            CloseReason::Refused(error) => format!("{address} has answered, but {error}"),
        };
        self.control.note_problem(&address.to_string(), text, now.wall);
    }

    /// Logs a failed connection attempt, if `address` is a seed.
    pub(super) fn report_unreachable(&self, address: SocketAddr, error: &io::Error, now: Now) {
        if !self.is_seed(address) {
            return;
        }
        let text = match error.kind() {
            ErrorKind::ConnectionRefused => {
                format!("{address} refuses connections: check that a node listens there")
            }
            ErrorKind::TimedOut => {
                format!("{address} cannot be reached: check that no firewall blocks the port")
            }
            _ => format!("{address} cannot be reached: {error}"),
        };
        self.control.note_problem(&address.to_string(), text, now.wall);
    }
}
