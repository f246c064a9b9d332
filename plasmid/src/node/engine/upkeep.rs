//! The periodic tasks of the engine: seed lookups, member scans and ticks.

use std::borrow::Cow;

use plasmid_core::{Status, View};

use crate::error::Error;
use crate::node::card::Card;
use crate::node::control::{TICK_INTERVAL, ignore_nonfatal};
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Found, Now};
use crate::node::engine::member_states::MemberInfo;
use crate::node::engine::peers::scan::ScanResult;
use crate::node::seeds::Seed;

impl Engine {
    /// Starts the lookups that are due.
    pub(super) fn look_up_seeds(&mut self, now: Now) {
        while let Some(seed) = self.lookups.start(self.peers.is_seeking(now.uptime), now.uptime) {
            self.actions.push_back(Action::LookUp(seed));
        }
    }

    pub(super) fn on_looked_up(&mut self, seed: &Seed, mut found: Found, now: Now) {
        let is_definite = found.is_definite();
        let has_seeds = self.lookups.finish(seed, found.seeds, is_definite);
        if !has_seeds && found.problems.is_empty() {
            found.problems.push(format!("{seed} has given no address: write one on each line"));
        }
        if found.problems.is_empty() {
            self.control.clear_problem(&seed.to_string());
        } else {
            self.control.note_problem(&seed.to_string(), found.problems.join("; "), now.wall);
        }
        self.control.retain_problems(&self.lookups.names());
        self.use_seeds();
    }

    /// Passes the known addresses of the seeds to the address book.
    pub(super) fn use_seeds(&mut self) {
        let seeds = self.lookups.addresses();
        if self.peers.book.seeds != seeds {
            self.peers.book.seeds = seeds;
            self.peers.reconsider();
        }
        self.must_plan = true;
    }

    /// Schedules a scan if a change of the host concerns the failure detector. Most writes do not.
    pub(super) fn check_members(&mut self, is_remote: bool, now: Now) -> Result<(), Error> {
        let count = self.host.read(plasmid_core::Host::member_change_count)?;
        let has_changed = std::mem::replace(&mut self.member_changes, count) != count;
        if has_changed && is_remote {
            self.must_plan |= self.peers.on_member_change(now.uptime);
        }
        if has_changed || is_remote && self.peers.awaits_updates() {
            self.must_plan |= self.peers.schedule_scan(now.uptime);
        }
        Ok(())
    }

    /// Runs the failure detector on the cards of all members, if that is due. Records their new
    /// states in the host, and updates this node's card.
    pub(super) fn scan_members(&mut self, now: Now) -> Result<(), Error> {
        if now.uptime < self.peers.scan_at() {
            return Ok(());
        }
        let Engine { host, peers, control, .. } = self;
        // Scan under the lock. While a view exists, a write would copy the host's whole map.
        let (result, count) = host.read(|host| {
            let result = peers.scan_members(member_infos(host.view()), host.id(), now.uptime);
            (result, host.member_change_count())
        })?;
        let ScanResult { states, lost, asked, phases, must_refute, has_new_overlay } = result;
        self.search.on_scan(phases, count);
        self.routes.is_outdated |= has_new_overlay;
        if !states.is_empty() {
            host.lock()
                .write(|host| states.iter().for_each(|(id, state)| host.mark(id, *state)))?;
        }
        let addresses = self.own_addresses.addresses();
        let (phase, accepts_pushes) = (peers.phase, true);
        let card = Card { addresses, accepts_pushes, lost, asked, phase, ..Card::default() };
        let is_written = control.own_card.update(host, card, must_refute);
        if self.has_file {
            control.set_member_addresses(peers.book.member_addresses());
            // Peers see the new card only once it is stored.
            self.actions.extend((is_written == Ok(true)).then_some(Action::Store));
        }
        self.sync_with_settled(now);
        ignore_nonfatal(is_written.map(drop))
    }

    /// Sets the host's clock once a second, and looks after id conflicts.
    pub(super) fn tick(&mut self, now: Now) -> Result<(), Error> {
        if now.uptime < self.tick_at {
            return Ok(());
        }
        self.tick_at = now.uptime + TICK_INTERVAL;
        if !self.has_file {
            self.host.tick_at(now.wall)?;
        }
        self.watch_successors(now)?;
        self.control.expire_incidents(now);
        self.report_neighbours();
        self.report_excess(now);
        for text in self.host.take_warnings() {
            self.control.add_event(text, now.wall);
        }
        ignore_nonfatal(self.resolve_id_conflict(now))
    }
}

/// Collects the failure detector's input for each member that has not left or been evicted.
fn member_infos(view: &View) -> Vec<MemberInfo<'_>> {
    let all = view.participants().into_iter();
    let present = all.filter(|one| one.status() == Status::Present);
    let infos = present.map(|one| MemberInfo {
        id: one.id(),
        card: Cow::Owned(Card::parse(one.card().unwrap_or_default())),
        last: (one.generation(), one.max_version()),
        silent_for: one.last_heard(),
        state: one.member_state(),
    });
    infos.collect()
}
