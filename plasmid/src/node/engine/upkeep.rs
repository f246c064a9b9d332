//! The periodic tasks of the engine: seed lookups, ticks and storing.

use std::time::Duration;

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Found, Job, LinkId, Now, Stored};
use crate::node::engine::own_card::ignore_nonfatal;
use crate::node::engine::storage::Storage;
use crate::node::seeds::Seed;

/// The interval between two ticks of a node's host.
const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// The interval at which a node makes sure that it still has its addresses.
const VERIFY_SECONDS: u64 = 4;

impl Engine {
    /// Starts the lookups that are due.
    pub(super) fn look_up_seeds(&mut self, now: Now) {
        while let Some(seed) = self.lookups.start(self.peers.is_seeking(now.uptime), now.uptime) {
            self.actions.push_back(Action::LookUp(seed));
        }
    }

    pub(super) fn on_looked_up(&mut self, seed: &Seed, mut found: Found) {
        let is_definite = found.is_definite();
        let has_seeds = self.lookups.finish(seed, found.seeds, is_definite);
        if !has_seeds && found.problems.is_empty() {
            found.problems.push(format!("{seed} has given no address: write one on each line"));
        }
        if found.problems.is_empty() {
            self.status.problems.seeds.remove(&seed.to_string());
        } else {
            self.note_problem(seed.to_string(), found.problems.join("; "));
        }
        let names = self.lookups.names();
        self.status.problems.seeds.retain(|seed, _| names.contains(seed));
        self.use_seeds();
    }

    /// Passes the known addresses of the seeds to the address book.
    pub(super) fn use_seeds(&mut self) {
        if self.peers.book.set_seeds(self.lookups.addresses()) {
            self.peers.reconsider();
        }
        self.must_plan = true;
    }

    /// Records it if the news on a connection, or in the ring, include a shared key.
    pub(super) fn notice_shared_changes(&mut self, id: Option<LinkId>) -> Result<(), Error> {
        let peer = id.and_then(|id| self.links.get(&id)?.peer());
        let received = self.host.read(|host| {
            let counts = (host.shared_change_count(), host.shared_write_count());
            // Each write of this node adds at most one change.
            let is_received = counts.0 - self.shared_counts.0 > counts.1 - self.shared_counts.1;
            if let Some(peer) = peer.filter(|_| is_received) {
                self.host.receipts().note_source(host, peer);
            }
            self.shared_counts = counts;
            is_received
        })?;
        if received {
            self.storage.on_shared_change();
            self.must_plan |= self.lifecycle.on_shared_key();
        }
        Ok(())
    }

    /// Starts the jobs for the disk that are due.
    pub(super) fn store(&mut self, now: Now) {
        while let Some(mut job) = self.storage.next_job(now.uptime) {
            if let Job::Sync { addresses, .. } = &mut job
                && self.storage.has_file()
            {
                *addresses = self.peers.book.member_addresses();
            }
            self.actions.push_back(Action::Store(job));
        }
    }

    pub(super) fn on_stored(&mut self, job: &Job, result: Stored, now: Now) -> Result<(), Error> {
        let mut lines = Vec::from_iter(self.storage.on_stored(job, &result, now.uptime));
        lines.extend(result.warnings);
        if let Some(problems) = result.data_problems {
            if problems.is_empty() && !self.status.problems.data_dir.is_empty() {
                lines.push("the data directory works again".to_owned());
            }
            lines.extend(problems.iter().cloned());
            self.status.problems.data_dir = problems;
        }
        lines.into_iter().for_each(|line| self.log(line));
        self.must_plan |= self.identity.is_renaming() || !self.lifecycle.is_running();
        self.follow_id(now)?;
        let is_stored =
            |storage: &Storage, request: &mut u64| storage.result(*request) == Some(true);
        self.release(now, |holds, storage| {
            holds.store.take_if(|it| is_stored(storage, it)).is_some()
        });
        self.answer_questions(now)
    }

    /// Sets the host's clock once a second, and looks after id conflicts.
    pub(super) fn tick(&mut self, now: Now) -> Result<(), Error> {
        if now.uptime < self.tick_at {
            return Ok(());
        }
        self.tick_at = now.uptime + TICK_INTERVAL;
        if !self.storage.has_file() {
            self.host.tick_at(now.wall)?;
        }
        self.behind = self.peers.time_without_round(now.uptime);
        self.peers.review(now.uptime);
        self.strain.ease(now.uptime);
        self.dismiss_surplus(now);
        self.take_ring_step();
        let may_borrow = self.peers.phase.is_settled() && self.lifecycle.is_running();
        let ports = self.borrowing.wish(&self.roster, now.uptime).filter(|_| may_borrow);
        self.actions.extend(ports.map(Action::Borrow));
        // The program can bring changes in by a transport of its own.
        self.pushes.on_arrival();
        self.pushes.on_drained(self.layout.routes().peers());
        self.report_stalled(now);
        if now.uptime.as_secs().is_multiple_of(VERIFY_SECONDS) {
            self.verify_addresses();
        }
        self.status.problems.expire(now.uptime);
        self.report_neighbours();
        self.report_excess(now);
        self.host.take_warnings().into_iter().for_each(|text| self.log(text));
        ignore_nonfatal(self.resolve_id_conflict(now))
    }
}
