//! Tells the program the node's status, and explains what has gone wrong.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;

use crate::error::Error;
use crate::node::engine::context::Context;
use crate::node::engine::discovery::Discovery;
use crate::node::engine::io::{Action, Note, Stored};
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::liveness::Liveness;
use crate::node::refusals;
use crate::node::seeds::Seed;
use crate::node::status::{self, Progress, Status};

#[derive(Debug)]
pub(super) struct Problems {
    current: status::Problems,
    /// The status that the program has, and the notes that it has yet to get.
    reported: Status,
    notes: Vec<Note>,
}

impl Problems {
    pub(super) fn new(status: Status) -> Self {
        Problems { current: status.problems.clone(), reported: status, notes: Vec::new() }
    }

    pub(super) const fn reported(&self) -> &Status {
        &self.reported
    }

    pub(super) const fn next_at(&self) -> Duration {
        if self.notes.is_empty() { Duration::MAX } else { Duration::ZERO }
    }

    pub(super) fn log(&mut self, note: impl Into<Note>) {
        self.notes.push(note.into());
    }

    /// Logs an incident, and lists it as a problem for a while.
    pub(super) fn complain(&mut self, note: Note, now: Duration) {
        self.current.incidents.insert(note.subject.clone(), (now, note.text.clone()));
        self.log(note);
    }

    /// Returns the report, if the status has changed or there are new notes.
    pub(super) fn report(
        &mut self,
        progress: Progress,
        has_ring: bool,
        discovery: &Discovery,
        addresses: &[SocketAddr],
    ) -> Option<Action> {
        let Problems { current, reported, .. } = self;
        if !current.seeds.is_empty() {
            discovery.found_machines().for_each(|at| drop(current.seeds.remove(&at.to_string())));
        }
        current.neighbours.take_if(|_| progress.has_met_peer);
        let is_same = (&progress, &*current, addresses, has_ring)
            == (&reported.progress, &reported.problems, &reported.addresses, reported.has_ring);
        let status = (!is_same).then(|| {
            *reported = Status {
                progress,
                problems: current.clone(),
                addresses: addresses.to_vec(),
                has_ring,
            };
            Box::new(reported.clone())
        });
        (!is_same || !self.notes.is_empty())
            .then(|| Action::Report(status, std::mem::take(&mut self.notes)))
    }

    /// Records the `problems` of a lookup. `has_seeds` is whether it has ever found any.
    pub(super) fn on_looked_up(
        &mut self,
        seed: &Seed,
        mut problems: Vec<String>,
        has_seeds: bool,
        discovery: &Discovery,
    ) {
        if !has_seeds && problems.is_empty() {
            problems.push(format!("{seed} has given no address: write one on each line"));
        }
        self.current.seeds.remove(&seed.to_string());
        if !problems.is_empty() {
            self.current.seeds.insert(seed.to_string(), problems.join("; "));
            self.log(problems.join("; "));
        }
        let names = discovery.seed_names();
        self.current.seeds.retain(|seed, _| names.contains(seed));
    }

    pub(super) fn on_ring_failed(&mut self, error: &io::Error) {
        self.log(format!("this node pushes over TCP, because it cannot share memory: {error}"));
    }

    pub(super) fn on_stored(&mut self, result: Stored) {
        result.warnings.into_iter().for_each(|line| self.log(line));
        if let Some(problems) = result.data_problems {
            if problems.is_empty() && !self.current.data_dir.is_empty() {
                self.log("the data directory works again".to_owned());
            }
            problems.iter().for_each(|line| self.log(line.clone()));
            self.current.data_dir = problems;
        }
    }

    /// Logs the limit that has last made the host skip an update. Returns whether there is one.
    pub(super) fn notice_excess(&mut self, cx: &Context) -> Result<bool, Error> {
        let excess = cx.host.lock().write(plasmid_core::Host::take_excess)?;
        let note = excess.map(|(limit, text)| Note { subject: limit.name().to_owned(), text });
        Ok(note.map(|note| self.complain(note, cx.now)).is_some())
    }

    pub(super) fn on_tick(&mut self, liveness: &Liveness, discovery: &Discovery, cx: &Context) {
        self.current.expire(cx.now);
        self.list_neighbours(discovery, cx);
        cx.host.take_warnings().into_iter().for_each(|text| self.log(text));
        let stalled = liveness.stalled(cx);
        let stalled = (!stalled.is_empty()).then(|| refusals::explain_stalled(&stalled));
        let zones = refusals::explain_zones(&cx.roster.zones_of_machine());
        let Problems { current, notes, .. } = self;
        for (subject, old, new) in
            [("stalled", &mut current.stalled, stalled), ("zone", &mut current.zones, zones)]
        {
            if *old != new {
                old.clone_from(&new);
                notes.extend(new.map(|text| Note { subject: subject.to_owned(), text }));
            }
        }
    }

    /// Tells a program that is alone about the local nodes that have refused it.
    fn list_neighbours(&mut self, discovery: &Discovery, cx: &Context) {
        let ports =
            if self.reported.progress.has_met_peer { vec![] } else { discovery.rejecting_ports() };
        let explain =
            |host: &plasmid_core::Host| refusals::explain_neighbours(&ports, host.config());
        self.current.neighbours = if ports.is_empty() { None } else { cx.host.read(explain).ok() };
    }

    /// Records the first round on a connection that this node has opened.
    pub(super) fn on_answered(&mut self, link: &Link) {
        self.current.seeds.remove(&link.address.to_string());
    }

    pub(super) fn on_call_failed(
        &mut self,
        address: SocketAddr,
        error: &io::Error,
        discovery: &Discovery,
    ) {
        if discovery.seeds().contains(address) {
            let text = match error.kind() {
                ErrorKind::ConnectionRefused => {
                    "refuses connections: check that a node listens there"
                }
                ErrorKind::TimedOut => "cannot be reached: check that no firewall blocks the port",
                _ => &format!("cannot be reached: {error}"),
            };
            self.fail_seed(address, text, discovery);
        }
    }

    pub(super) fn on_closed(
        &mut self,
        link: &Link,
        reason: CloseReason,
        discovery: &Discovery,
        cx: &Context,
    ) {
        let (address, seeds) = (link.address, discovery.seeds());
        let refusal = |reason| refusals::explain(reason, address.ip());
        let note = match (link.is_outbound(), reason) {
            (false, CloseReason::LacksSecret) => refusal(plasmid_core::Error::Unsealed),
            (false, CloseReason::Refused(reason))
                if !refusals::is_scan(address.ip(), link.ends.local) =>
            {
                refusal(reason)
            }
            (true, CloseReason::Parted { is_spare: false, .. }) if cx.links.linked().is_empty() => {
                Some(refusals::explain_dismissed(address))
            }
            _ => None,
        };
        note.into_iter().for_each(|note| self.complain(note, cx.now));
        let text = match reason {
            _ if !link.is_outbound() || link.rounds() > 0 => return,
            _ if !seeds.contains(address) => return self.list_neighbours(discovery, cx),
            CloseReason::Disconnected if seeds.machine_of(address).is_some() => {
                "has closed the connection, and no other port there leads to this cluster. If that \
                 node should be a member, give both the same cluster name and the same secrets, \
                 but different ids. Otherwise start a node of this cluster there"
            }
            CloseReason::Disconnected => {
                "has closed the connection: give both nodes the same cluster name and the same \
                 secrets, but different ids"
            }
            CloseReason::TimedOut => "does not answer: check that a node runs there",
            CloseReason::Refused(plasmid_core::Error::Malformed(_)) => {
                "does not answer like a node: check the port"
            }
            CloseReason::Refused(error) => &format!("has answered, but {error}"),
            _ => return,
        };
        self.fail_seed(address, text, discovery);
    }

    /// Records a failed call of a seed. It is logged once no other port there is left to try.
    fn fail_seed(&mut self, address: SocketAddr, text: &str, discovery: &Discovery) {
        // Nodes often share one list of seeds, so a node can be its own seed.
        if discovery.seeds().is_first_hope(address) && !self.reported.addresses.contains(&address) {
            self.current.seeds.insert(address.to_string(), format!("{address} {text}"));
        }
        let seed = discovery.exhausted_seed(address);
        let text = seed.and_then(|seed| self.current.seeds.get(&seed.to_string()).cloned());
        text.into_iter().for_each(|text| self.log(text));
    }
}
