//! Tells the program the node's status, and explains failed and refused connections.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};

use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Ends, Note, Now};
use crate::node::engine::link::CloseReason;
use crate::node::refusals;

impl Engine {
    pub(super) fn log(&mut self, note: impl Into<Note>) {
        self.notes.push(note.into());
        self.must_plan = true;
    }

    /// Sets and logs the problem of a seed.
    pub(super) fn note_problem(&mut self, seed: String, text: String) {
        self.status.problems.seeds.insert(seed, text.clone());
        self.log(text);
    }

    /// Logs a refused connection or update, and lists it as a problem for a while.
    fn note_incident(&mut self, subject: &str, text: String, now: Now) {
        self.status.problems.incidents.insert(subject.to_owned(), (now.uptime, text.clone()));
        self.log(Note { subject: subject.to_owned(), text });
    }

    /// Reports the status, if it has changed, and the new notes.
    pub(super) fn report(&mut self) {
        let problems = &mut self.status.problems.seeds;
        if !problems.is_empty() {
            self.peers.book.found_machines().for_each(|at| drop(problems.remove(&at.to_string())));
        }
        let (progress, addresses) = (self.lifecycle.progress(), &self.own_card.card().addresses);
        if self.status.progress != *progress || self.status.addresses != *addresses {
            (self.status.progress, self.status.addresses) = (progress.clone(), addresses.clone());
        }
        let status = (self.status != self.reported).then(|| Box::new(self.status.clone()));
        if let Some(status) = &status {
            self.reported.clone_from(status);
        }
        if status.is_some() || !self.notes.is_empty() {
            self.actions.push_back(Action::Report(status, std::mem::take(&mut self.notes)));
        }
    }

    /// Logs why this node refused an inbound connection.
    pub(super) fn report_refusal(&mut self, reason: plasmid_core::Error, ends: Ends, now: Now) {
        let remote = ends.remote.ip();
        if reason == plasmid_core::Error::Conflict {
            self.report_duplicate_id(Some(remote), now);
        } else if !refusals::is_scan(remote, ends.local) {
            self.log_refusal(reason, remote, now);
        }
    }

    fn log_refusal(&mut self, reason: plasmid_core::Error, remote: IpAddr, now: Now) {
        if let Some(text) = refusals::explain(reason, remote) {
            self.note_incident(&format!("{reason:?}"), text, now);
        }
    }

    /// Logs that this node has refused `bytes` for their missing seal, if they come from a local
    /// node with the same cluster name. Such a node has certainly meant to join.
    pub(super) fn report_unsealed(&mut self, bytes: &[u8], ends: Ends, now: Now) {
        let cluster = || self.host.read(|host| host.config().cluster.clone()).unwrap_or_default();
        let remote = ends.remote.ip();
        if refusals::is_scan(remote, ends.local) && refusals::is_from_cluster(bytes, &cluster()) {
            self.log_refusal(plasmid_core::Error::Unsealed, remote, now);
        }
    }

    /// Tells a program that is alone about the local nodes that have refused it.
    pub(super) fn report_neighbours(&mut self) {
        let ports =
            if self.lifecycle.has_met_peer() { vec![] } else { self.peers.book.rejecting_ports() };
        let explain =
            |host: &plasmid_core::Host| refusals::explain_neighbours(&ports, host.config());
        let text = if ports.is_empty() { None } else { self.host.read(explain).ok() };
        self.status.problems.neighbours = text;
    }

    /// Lists the failed members whose machines still accept connections as a problem.
    pub(super) fn report_stalled(&mut self, now: Now) {
        let members = self.liveness.stalled(now.uptime).filter_map(|tag| self.roster.get(tag));
        let ids = Vec::from_iter(members.map(|member| &*member.id));
        let text = (!ids.is_empty()).then(|| refusals::explain_stalled(&ids));
        if text != self.status.problems.stalled {
            self.status.problems.stalled.clone_from(&text);
            text.into_iter().for_each(|text| self.log(Note { subject: "stalled".into(), text }));
        }
    }

    /// Logs that the node has had to send a peer away.
    pub(super) fn report_full(&mut self, now: Now) {
        let text = format!(
            "too many connections: this node accepts {}, so raise its limit of open files, or \
             add a node that listens",
            self.max_inbound
        );
        self.note_incident("full", text, now);
    }

    /// Logs that this node's last peer has sent it away.
    pub(super) fn report_dismissed(&mut self, address: SocketAddr, now: Now) {
        let text = format!(
            "{address} has too many connections: raise its limit of open files, or add a node that \
             listens"
        );
        self.note_incident("dismissed", text, now);
    }

    /// Logs the limit that has last made the host skip an update.
    pub(super) fn report_excess(&mut self, now: Now) {
        if let Ok(Some((limit, text))) = self.host.lock().write(plasmid_core::Host::take_excess) {
            self.note_incident(limit.name(), text, now);
        }
    }

    /// Logs that another process uses this node's id, unless this node can still change its id.
    pub(super) fn report_duplicate_id(&mut self, other: Option<IpAddr>, now: Now) {
        if self.identity.default_id().is_none()
            && let Ok(text) =
                self.host.read(|host| refusals::explain_duplicate_id(host.id(), other))
        {
            self.note_incident("duplicate id", text, now);
        }
    }

    /// Records a failed call. It is a problem if `address` is a seed other than this node, which is
    /// logged once no other port of the seed's machine is left to try.
    fn note_failed_call(&mut self, address: SocketAddr, text: String) {
        let (book, problems) = (&self.peers.book, &mut self.status.problems.seeds);
        // Nodes often share one list of seeds, so a node can be its own seed.
        if book.is_first_hope(address) && !self.own_addresses.addresses().contains(&address) {
            problems.insert(address.to_string(), text);
        }
        let text = book.exhausted_seed(address).and_then(|seed| problems.get(&seed.to_string()));
        text.cloned().into_iter().for_each(|text| self.log(text));
    }

    /// Logs that a connection closed before completing a round, if `address` is a seed.
    pub(super) fn report_failed_round(&mut self, address: SocketAddr, reason: CloseReason) {
        if !self.peers.book.is_of_seed(address) {
            return self.report_neighbours();
        }
        let text = match reason {
            CloseReason::Disconnected if self.peers.book.machine_of(address).is_some() => format!(
                "{address} has closed the connection, and no other port there leads to this \
                 cluster. If that node should be a member, give both the same cluster name and the \
                 same secrets, but different ids. Otherwise start a node of this cluster there"
            ),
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
        self.note_failed_call(address, text);
    }

    /// Logs a failed connection attempt, if `address` is a seed.
    pub(super) fn report_unreachable(&mut self, address: SocketAddr, error: &io::Error) {
        if !self.peers.book.is_of_seed(address) {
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
        self.note_failed_call(address, text);
    }
}
