//! The regular work of a node: it looks up names, follows the members, and keeps its id.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::connection::CloseReason;
use crate::node::control::Control;
use crate::node::members;
use crate::node::own_addresses::OwnAddresses;
use crate::node::peers::Peers;
use crate::node::refusal_log;
use crate::node::resolver::{Resolution, Resolver};

/// The time between two turns of the regular work.
const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// If another process still uses the id of this node after this time, the node takes another one.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(3);

/// The regular work of a node.
pub(crate) struct Maintenance {
    pub(crate) host: Host,
    pub(crate) control: Arc<Control>,
    resolver: Resolver,
    pub(crate) own_addresses: OwnAddresses,
    /// Another thread calls [`Host::tick`], because that can wait for the disk.
    has_file: bool,
    /// The id that the node has chosen by itself. If another running node has the same one, the
    /// node takes another.
    generated_id: Option<Vec<u8>>,
    /// The number of conflicts at the last turn, and the time of the first one.
    conflicts: u64,
    conflict_at: Option<Duration>,
    next_at: Duration,
}

impl Maintenance {
    pub(crate) fn new(
        host: Host,
        control: Arc<Control>,
        resolver: Resolver,
        own_addresses: OwnAddresses,
        has_file: bool,
        generated_id: Option<Vec<u8>>,
    ) -> Self {
        Maintenance {
            host,
            control,
            resolver,
            own_addresses,
            has_file,
            generated_id,
            conflicts: 0,
            conflict_at: None,
            next_at: Duration::ZERO,
        }
    }

    /// The time of the next regular work.
    pub(crate) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Do what is due now.
    pub(crate) fn run(&mut self, peers: &mut Peers, now: Duration) -> Result<(), Error> {
        self.resolve_seeds(peers, now);
        if peers.scan_at() <= now {
            let addresses = self.own_addresses.addresses();
            ignore_nonfatal(members::scan_members(
                &self.host,
                &self.control.own_card,
                addresses,
                peers,
                now,
            ))?;
            if self.has_file {
                self.control.set_member_addresses(peers.book.member_addresses());
            }
        }
        if self.next_at <= now {
            self.next_at = now + TICK_INTERVAL;
            if !self.has_file {
                self.host.tick()?;
            }
            ignore_nonfatal(self.resolve_id_conflict(now))?;
        }
        Ok(())
    }

    /// Tell the threads of the program when this node has looked everywhere for its cluster.
    pub(crate) fn note_discovery_done(&self, peers: &Peers) {
        if self.resolver.has_resolved() && peers.is_discovery_done() {
            self.control.note_discovery_done();
        }
    }

    fn resolve_seeds(&mut self, peers: &mut Peers, now: Duration) {
        let new_seeds = self.control.take_new_seeds();
        if !new_seeds.is_empty() {
            self.resolver.add(new_seeds);
        }
        if self.resolver.next_at(peers.is_alone(now)).is_some_and(|at| at <= now) {
            let control = self.control.clone();
            self.resolver.start(now, move || control.news.wake());
        }
        if let Some(Resolution { seeds, missing }) = self.resolver.take() {
            let present = seeds.iter().map(ToString::to_string);
            let names = missing.iter().map(|(seed, _)| seed.to_string());
            self.control.retain_problems(&present.chain(names).collect::<Vec<_>>());
            for (seed, reason) in missing {
                self.control.note_problem(&seed.to_string(), Some(reason));
            }
            if peers.book.seeds != seeds {
                peers.book.seeds = seeds;
                peers.reconsider();
            }
        }
    }

    /// Learn from a connection: this is its address at this node's end.
    pub(crate) fn learn_address(&mut self, peers: &mut Peers, ip: IpAddr, now: Duration) {
        if self.own_addresses.learn(ip) {
            // The next card contains it.
            peers.schedule_scan(now);
        }
    }

    /// Take another id if a running node has the same one.
    fn resolve_id_conflict(&mut self, now: Duration) -> Result<(), Error> {
        let (should_rename, conflicts) =
            self.host.read(|host| (host.should_rename(), host.conflicts()))?;
        // Usually one of the two nodes gives way. But the other one may not have chosen its id.
        let has_grown = conflicts > std::mem::replace(&mut self.conflicts, conflicts);
        let is_stuck = has_grown && now >= *self.conflict_at.get_or_insert(now) + CONFLICT_TIMEOUT;
        if !should_rename && !is_stuck {
            return Ok(());
        }
        let Some(id) = self.generated_id.take() else {
            if is_stuck {
                self.report_duplicate_id(None);
            }
            return Ok(());
        };
        let number = crate::process::new_process()?.nonce as u16;
        let new = [&id, format!("-{number:04x}").as_bytes()].concat();
        self.host.change(|host| host.rename(&new))??;
        self.control.add_event(format!(
            "another node has the id {}: this one is {} from now on",
            id.escape_ascii(),
            new.escape_ascii()
        ));
        Ok(())
    }

    /// Report why this node has refused a host that has called it.
    pub(crate) fn report_refusal(
        &self,
        reason: plasmid_core::Error,
        remote: IpAddr,
        local: SocketAddr,
    ) {
        if reason == plasmid_core::Error::Conflict {
            self.report_duplicate_id(Some(remote));
        } else if let Some(text) = refusal_log::explain(reason, remote, local) {
            self.control.note_refusal(reason, text);
        }
    }

    /// Report that another process has the id of this node, unless this node can take another one.
    fn report_duplicate_id(&self, other: Option<IpAddr>) {
        if self.generated_id.is_none()
            && let Ok(text) =
                self.host.read(|host| refusal_log::explain_duplicate_id(host.id(), other))
        {
            self.control.note_refusal(plasmid_core::Error::Conflict, text);
        }
    }

    /// Whether the program has named the address. All nodes can have the same seeds, so one of them
    /// can be this node.
    fn is_seed(&self, peers: &Peers, address: SocketAddr) -> bool {
        peers.book.seeds.contains(&address) && !self.own_addresses.addresses().contains(&address)
    }

    /// Report that the host at an address has not completed a round.
    pub(crate) fn report_failed_round(
        &self,
        peers: &Peers,
        address: SocketAddr,
        reason: CloseReason,
    ) {
        if !self.is_seed(peers, address) {
            return;
        }
        let text = match reason {
            CloseReason::Disconnected => format!(
                "{address} has closed the connection: give both nodes the same cluster name and \
                 the same secrets, but different ids"
            ),
            CloseReason::TimedOut => {
                format!("{address} does not answer: check that a node runs there")
            }
            CloseReason::Refused(plasmid_core::Error::Malformed(_)) => {
                format!("{address} does not answer like a node: check the port")
            }
            CloseReason::Refused(error) => format!("{address} has answered, but {error}"),
        };
        self.control.note_problem(&address.to_string(), Some(text));
    }

    /// Report that nobody could be reached at an address.
    pub(crate) fn report_unreachable(&self, peers: &Peers, address: SocketAddr, error: &io::Error) {
        if !self.is_seed(peers, address) {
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
        self.control.note_problem(&address.to_string(), Some(text));
    }
}

/// Ignore an error after which the host still gossips: it has left, or its file has failed. The
/// others must learn of that.
pub(crate) fn ignore_nonfatal(result: Result<(), Error>) -> Result<(), Error> {
    match result {
        Err(Error::Host(_) | Error::File { .. }) => Ok(()),
        result => result,
    }
}
