//! The periodic tasks of a node: ticks, seed lookups, member scans and the handling of id
//! conflicts. Also the diagnostics for failed connections.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::address_file;
use crate::node::connection::CloseReason;
use crate::node::control::Control;
use crate::node::members;
use crate::node::own_addresses::OwnAddresses;
use crate::node::peers::Peers;
use crate::node::refusal_log;
use crate::node::resolver::{Resolution, Resolver};

/// The interval between two ticks of the host.
const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// If an id conflict lasts this long, the node changes its generated id or reports the conflict.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(3);

/// An id conflict has ended if the host has not detected it again for this long.
const CONFLICT_RESET_AFTER: Duration = Duration::from_secs(60);

/// Measures the duration of the current id conflict.
#[derive(Default)]
struct ConflictTimer {
    /// The host's count of id conflicts at the last tick.
    count: u64,
    /// The time at which the current conflict was first detected.
    started_at: Duration,
    /// The time at which the conflict ends, unless it is detected again.
    ends_at: Duration,
}

impl ConflictTimer {
    /// Records the host's count of id conflicts. Returns `true` if the count has grown, and the
    /// current conflict has lasted for `CONFLICT_TIMEOUT`.
    fn update(&mut self, count: u64, now: Duration) -> bool {
        if count <= std::mem::replace(&mut self.count, count) {
            return false;
        }
        if now >= self.ends_at {
            self.started_at = now;
        }
        self.ends_at = now + CONFLICT_RESET_AFTER;
        now >= self.started_at + CONFLICT_TIMEOUT
    }
}

/// The periodic tasks that run in a node's event loop.
pub(crate) struct Maintenance {
    pub(crate) host: Host,
    pub(crate) control: Arc<Control>,
    resolver: Resolver,
    pub(crate) own_addresses: OwnAddresses,
    /// Whether the host has a file. If so, [`Host::tick`] can block and is left to the disk thread.
    has_file: bool,
    /// The node's default id, which it may change once after a conflict. `None` if the program
    /// chose the id, or if it has already been changed.
    generated_id: Option<Vec<u8>>,
    conflict_timer: ConflictTimer,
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
            conflict_timer: ConflictTimer::default(),
            next_at: Duration::ZERO,
        }
    }

    /// The time of the next tick.
    pub(crate) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Runs the tasks that are due.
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

    /// Notifies waiting threads if all seeds have been looked up and all addresses tried.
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

    /// Records the local IP address of a connection as an address of this node.
    pub(crate) fn learn_address(&mut self, peers: &mut Peers, ip: IpAddr, now: Duration) {
        if self.own_addresses.learn(ip) {
            // The scan publishes a card with the new address.
            peers.schedule_scan(now);
        }
    }

    /// Handles a conflict with another process that uses this node's id. A generated id gets a
    /// random suffix. For an id that the program chose, the conflict is only reported.
    fn resolve_id_conflict(&mut self, now: Duration) -> Result<(), Error> {
        let (should_rename, conflicts) =
            self.host.read(|host| (host.should_rename(), host.conflicts()))?;
        // `should_rename` selects one of the two nodes, but that node may have a fixed id. So the
        // other node also acts if the conflict persists.
        let is_stuck = self.conflict_timer.update(conflicts, now);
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

    /// Logs why this node refused an inbound connection.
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

    /// Logs that another process uses this node's id, unless this node can still change its id.
    fn report_duplicate_id(&self, other: Option<IpAddr>) {
        if self.generated_id.is_none()
            && let Ok(text) =
                self.host.read(|host| refusal_log::explain_duplicate_id(host.id(), other))
        {
            self.control.note_refusal(plasmid_core::Error::Conflict, text);
        }
    }

    /// Whether `address` is a seed other than this node. Nodes often share one list of seeds, so a
    /// node can be its own seed.
    fn is_seed(&self, peers: &Peers, address: SocketAddr) -> bool {
        peers.book.seeds.contains(&address) && !self.own_addresses.addresses().contains(&address)
    }

    /// Logs that a connection closed before completing a round, if `address` is a seed.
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

    /// Logs a failed connection attempt, if `address` is a seed.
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

/// Ticks the host and updates the address file at `path` until the node is closed. Both can block
/// on the disk, so they run outside the event loop.
pub(crate) fn run_disk_thread(
    host: &Host,
    control: &Control,
    path: Option<&Path>,
) -> Result<(), Error> {
    let mut stored = path.map(address_file::read).unwrap_or_default();
    loop {
        let is_closing = control.sleep(TICK_INTERVAL);
        let known = control.member_addresses();
        if let Some(path) = path.filter(|_| known != stored && !known.is_empty()) {
            match address_file::write(path, &known) {
                Ok(()) => stored = known,
                Err(error) => {
                    control.add_event(format!("cannot write {}: {error}", path.display()));
                }
            }
        }
        if is_closing {
            return Ok(());
        }
        if let Err(error) = host.tick() {
            // Log the error. A host whose file has failed can still gossip.
            control.add_event(error.to_string());
            ignore_nonfatal(Err(error))?;
        }
    }
}

/// Ignores the errors after which the host can still gossip: it has left, or its file has failed.
/// The node must keep running, so that peers receive the host's last changes.
pub(crate) fn ignore_nonfatal(result: Result<(), Error>) -> Result<(), Error> {
    match result {
        Err(Error::Host(_) | Error::File { .. }) => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_id_conflict_gets_the_full_timeout() {
        let mut timer = ConflictTimer::default();
        let mut is_stuck = |count, seconds| timer.update(count, Duration::from_secs(seconds));
        assert!(!is_stuck(1, 10));
        assert!(!is_stuck(1, 20), "the first conflict did not recur");
        assert!(!is_stuck(2, 1000), "the second conflict has only just started");
        assert!(!is_stuck(3, 1002));
        assert!(!is_stuck(3, 1003));
        assert!(is_stuck(4, 1006));
    }
}
