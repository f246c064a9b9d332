//! Tells the program the node's status, and explains what has gone wrong.

use std::mem::take;
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::internal::Warning;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::Context;
use crate::node::engine::discovery::Discovery;
use crate::node::engine::io::{Action, LinkId, Stored};
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::liveness::Liveness;
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::refusals;
use crate::node::status::{Progress, Status};
use crate::node::trust::Distrust;

#[derive(Debug, Default)]
pub(super) struct Problems {
    current: Status,
    /// The status that the program has, and the warnings that it has yet to get.
    reported: Status,
    warnings: Vec<Warning>,
}

impl Problems {
    pub(super) fn new(status: Status) -> Self {
        Problems { current: status.clone(), reported: status, ..Problems::default() }
    }

    pub(super) const fn reported(&self) -> &Status {
        &self.reported
    }

    pub(super) const fn next_at(&self) -> Duration {
        if self.warnings.is_empty() { Duration::MAX } else { Duration::ZERO }
    }

    pub(super) fn log(&mut self, warning: impl Into<Warning>) {
        self.warnings.push(warning.into());
    }

    /// Logs an incident, and lists it as a problem for a while.
    pub(super) fn complain(&mut self, warning: Warning, now: Duration) {
        let subject = warning.subject().to_owned();
        self.current.problems.incidents.insert(subject, (now, warning.to_string()));
        self.log(warning);
    }

    /// Returns the report, if the status has changed or there are new warnings.
    pub(super) fn report(
        &mut self,
        progress: Progress,
        addresses: Vec<SocketAddr>,
        has_ring: bool,
        discovery: &Discovery,
        host: &Host,
    ) -> Option<Action> {
        // A program that is alone learns of the local nodes that have refused it.
        let ports = if progress.has_met_peer { Vec::new() } else { discovery.rejecting_ports() };
        let explain = |it: &plasmid_core::Host| refusals::explain_neighbours(&ports, it.config());
        let Problems { current, reported, .. } = self;
        current.problems.neighbours = if ports.is_empty() { None } else { host.read(explain).ok() };
        if current.problems.seeds != *discovery.problems() {
            current.problems.seeds.clone_from(discovery.problems());
        }
        current.has_silent_port = !progress.has_met_peer && discovery.silent_port().is_some();
        current.progress = progress;
        current.addresses = addresses;
        current.has_ring = has_ring;
        if current != reported {
            reported.clone_from(current);
            return Some(Action::Report(
                Some(Box::new(reported.clone())),
                take(&mut self.warnings),
            ));
        }
        if self.warnings.is_empty() {
            None
        } else {
            Some(Action::Report(None, take(&mut self.warnings)))
        }
    }

    pub(super) fn on_stored(&mut self, result: Stored) {
        result.warnings.into_iter().for_each(|line| self.log(line));
        if let Some(problems) = result.data_problems {
            if problems.is_empty() && !self.current.problems.data_dir.is_empty() {
                self.log("the data directory works again".to_owned());
            }
            problems.iter().for_each(|line| self.log(line.clone()));
            self.current.problems.data_dir = problems;
        }
    }

    /// Logs the limit that has last made the host skip an update. Returns whether there is one.
    pub(super) fn notice_excess(&mut self, host: &Host, now: Duration) -> Result<bool, Error> {
        let Some(warning) = host.lock().write(plasmid_core::Host::take_excess_warning)? else {
            return Ok(false);
        };
        self.complain(warning, now);
        Ok(true)
    }

    pub(super) fn on_tick(
        &mut self,
        liveness: &Liveness,
        slow_link: Option<Warning>,
        ring: Option<String>,
        cx: &Context,
    ) {
        self.current.problems.expire(cx.now);
        // The host has limited these by subject. As texts, they pass the mailbox too.
        cx.host.take_warnings().into_iter().for_each(|text| self.log(text));
        let stalled = stalled_members(liveness, cx);
        let zones = different_zones(cx.roster);
        let ring = ring.map(|text| Warning::Other { subject: "ring".into(), text });
        let Problems { current, warnings, .. } = self;
        // A lasting problem is logged when it begins, and when its text changes.
        let mut update = |listed: &mut Option<String>, warning: Option<Warning>| {
            let text = warning.as_ref().map(Warning::to_string);
            if *listed != text {
                warnings.extend(warning);
                *listed = text;
            }
        };
        update(&mut current.problems.stalled, stalled);
        update(&mut current.problems.zones, zones);
        update(&mut current.problems.slow_link, slow_link);
        update(&mut current.problems.ring, ring);
    }

    /// Explains why the node drops a connection whose first `bytes` have arrived.
    pub(super) fn on_distrusted(
        &mut self,
        id: LinkId,
        distrust: &Distrust,
        bytes: &[u8],
        cx: &Context,
    ) -> Result<(), Error> {
        let cluster = cx.host.read(|host| host.config().cluster.clone())?;
        let is_outbound = cx.links.get(id).is_some_and(Link::is_outbound);
        // Other clusters scan the local ports, and other programs listen there.
        let is_of_cluster = match is_outbound {
            true => refusals::is_answer(bytes),
            false => refusals::is_from_cluster(bytes, &cluster),
        };
        if is_of_cluster && let Some(warning) = refusals::explain_distrust(distrust) {
            self.complain(warning, cx.now);
            if is_outbound && let Distrust::OtherUser(user) = distrust {
                self.current.other_users.insert(*user);
            }
        }
        Ok(())
    }

    pub(super) fn on_closed(&mut self, link: &Link, reason: CloseReason, cx: &Context) {
        let refusal = |reason| refusals::explain(reason, link.address.ip());
        let is_scan = || refusals::is_scan(link.address.ip(), link.ends.local);
        let warning = match (link.is_outbound(), reason) {
            (false, CloseReason::LacksSecret) => refusal(plasmid_core::Error::Unsealed),
            (false, CloseReason::Refused(reason)) if !is_scan() => refusal(reason),
            (true, CloseReason::Parted { is_spare: false, .. }) if cx.links.linked().is_empty() => {
                Some(Warning::Dismissed { address: link.address.to_string() })
            }
            _ => None,
        };
        if let Some(warning) = warning {
            self.complain(warning, cx.now);
        }
    }
}

fn stalled_members(liveness: &Liveness, cx: &Context) -> Option<Warning> {
    let ids: Vec<Vec<u8>> = liveness.stalled(cx).into_iter().map(Vec::from).collect();
    if ids.is_empty() { None } else { Some(Warning::Stalled { ids }) }
}

fn different_zones(roster: &Roster) -> Option<Warning> {
    let zones = roster.zones_of_machine();
    if zones.len() < 2 {
        return None;
    }
    let zones = zones.into_iter().map(|(zone, id)| (zone.to_owned(), id.to_vec()));
    Some(Warning::DifferentZones(zones.collect()))
}
