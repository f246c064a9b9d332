//! Tells the program the node's status, and explains what has gone wrong.

use std::mem::take;
use std::net::SocketAddr;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::Context;
use crate::node::engine::discovery::Discovery;
use crate::node::engine::freshness::Freshness;
use crate::node::engine::io::{Action, Note, Stored};
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::liveness::Liveness;
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::refusals;
use crate::node::status::{Progress, Status};

#[derive(Debug, Default)]
pub(super) struct Problems {
    current: Status,
    /// The status that the program has, and the notes that it has yet to get.
    reported: Status,
    notes: Vec<Note>,
    has_warned_of_messages: bool,
}

impl Problems {
    pub(super) fn new(status: Status) -> Self {
        Problems { current: status.clone(), reported: status, ..Problems::default() }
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
        self.current.problems.incidents.insert(note.subject.clone(), (now, note.text.clone()));
        self.log(note);
    }

    /// Returns the report, if the status has changed or there are new notes.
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
        current.progress = progress;
        current.addresses = addresses;
        current.has_ring = has_ring;
        if current != reported {
            reported.clone_from(current);
            return Some(Action::Report(Some(Box::new(reported.clone())), take(&mut self.notes)));
        }
        if self.notes.is_empty() { None } else { Some(Action::Report(None, take(&mut self.notes))) }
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
        let excess = host.lock().write(plasmid_core::Host::take_excess)?;
        let Some((limit, text)) = excess else { return Ok(false) };
        self.complain(Note { subject: limit.name().to_owned(), text }, now);
        Ok(true)
    }

    /// Warns once if the program has sent a message while an old member mistakes messages for keys.
    pub(super) fn check_messages(&mut self, host: &Host, roster: &Roster) {
        if !self.has_warned_of_messages
            && host.read(plasmid_core::Host::has_messages) == Ok(true)
            && let Some(member) = roster.up().find(|member| member.predates_messages())
        {
            self.has_warned_of_messages = true;
            self.log(format!(
                "the member '{}' runs plasmid 0.1.1 or earlier. Its program sees this node's \
                 messages as keys with binary values, and can fail on them. Upgrade all members \
                 before any sends messages",
                member.id.escape_ascii()
            ));
        }
    }

    pub(super) fn on_tick(
        &mut self,
        liveness: &Liveness,
        freshness: &Freshness,
        ring: Option<String>,
        cx: &Context,
    ) {
        self.current.problems.expire(cx.now);
        cx.host.take_warnings().into_iter().for_each(|text| self.log(text));
        self.check_messages(cx.host, cx.roster);
        let stalled = liveness.stalled(cx);
        let stalled = (!stalled.is_empty()).then(|| refusals::explain_stalled(&stalled));
        let zones = refusals::explain_zones(&cx.roster.zones_of_machine());
        let Problems { current, notes, .. } = self;
        let mut update = |subject: &str, old: &mut Option<String>, new: Option<String>| {
            if *old != new
                && let Some(text) = &new
            {
                notes.push(Note { subject: subject.to_owned(), text: text.clone() });
            }
            *old = new;
        };
        update("stalled", &mut current.problems.stalled, stalled);
        update("zone", &mut current.problems.zones, zones);
        update("slow link", &mut current.problems.slow_link, freshness.problem());
        update("ring", &mut current.problems.ring, ring);
    }

    pub(super) fn on_closed(&mut self, link: &Link, reason: CloseReason, cx: &Context) {
        let refusal = |reason| refusals::explain(reason, link.address.ip());
        let is_scan = || refusals::is_scan(link.address.ip(), link.ends.local);
        let note = match (link.is_outbound(), reason) {
            (false, CloseReason::LacksSecret) => refusal(plasmid_core::Error::Unsealed),
            (false, CloseReason::Refused(reason)) if !is_scan() => refusal(reason),
            (true, CloseReason::Parted { is_spare: false, .. }) if cx.links.linked().is_empty() => {
                Some(refusals::explain_dismissed(link.address))
            }
            _ => None,
        };
        if let Some(note) = note {
            self.complain(note, cx.now);
        }
    }
}
