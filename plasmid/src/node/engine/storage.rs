//! Decides when a node writes to its state file and to its data directory.
//!
//! Both are synced once a tick. Received shared keys are appended to the data directory at once,
//! but at most once per `MOMENT`. Keys that a *sibling*, another node of this machine, has stored
//! there wait for the sync. A part that needs the state to be stored makes a numbered request.

use std::net::SocketAddr;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{Job, Stored};
use crate::node::engine::links::Arrival;
use crate::node::engine::times::{MOMENT, TICK};

/// The jobs of one kind.
#[derive(Debug, Default)]
struct Lane {
    /// The time of the next job. `None` if there is nothing to do.
    due_at: Option<Duration>,
    /// The last request before the job that is running, if one is.
    running: Option<u64>,
    started_at: Duration,
    /// The last request that a job has fulfilled, and the last one that a job has tried.
    stored: u64,
    tried: u64,
}

impl Lane {
    fn schedule(&mut self, at: Duration) {
        self.due_at = Some(self.due_at.map_or(at, |due_at| due_at.min(at)));
    }

    fn next_at(&self) -> Duration {
        if self.running.is_some() { Duration::MAX } else { self.due_at.unwrap_or(Duration::MAX) }
    }

    fn start(&mut self, request: u64, now: Duration) -> bool {
        let is_due = self.next_at() <= now;
        if is_due {
            self.due_at = None;
            self.running = Some(request);
            self.started_at = now;
        }
        is_due
    }

    fn finish(&mut self, is_stored: bool) {
        self.tried = self.running.take().unwrap_or(self.tried);
        if is_stored {
            self.stored = self.tried;
        }
    }
}

#[derive(Debug)]
pub(crate) struct Storage {
    has_file: bool,
    has_dir: bool,
    append: Lane,
    sync: Lane,
    /// The number of the last request.
    requested: u64,
    had_file_problem: bool,
}

impl Storage {
    pub(crate) fn new(has_file: bool, has_dir: bool) -> Self {
        let sync = Lane { due_at: (has_file || has_dir).then_some(TICK), ..Lane::default() };
        let append = Lane::default();
        Storage { has_file, has_dir, append, sync, requested: 0, had_file_problem: false }
    }

    /// Whether the host has a state file. If so, its ticks can block, and are part of each sync.
    pub(super) const fn has_file(&self) -> bool {
        self.has_file
    }

    pub(super) const fn has_disk(&self) -> bool {
        self.has_file || self.has_dir
    }

    /// Whether siblings' writes must be appended at once, as not all use this data directory.
    pub(super) const fn awaits_siblings(&self, is_pooled: bool) -> bool {
        self.has_dir && !is_pooled
    }

    /// Ticks a host without a file. Any other one ticks in each sync, because that can block.
    pub(super) fn on_tick(&self, host: &Host, wall: Duration) -> Result<(), Error> {
        if !self.has_file {
            host.tick_at(wall)?;
        }
        Ok(())
    }

    /// Schedules a sync, because peers see the own changes of a host with a file only after one.
    pub(super) fn on_own_change(&mut self) {
        if self.has_file {
            self.sync.schedule(Duration::ZERO);
        }
    }

    /// Schedules storing received keys. `is_pooled`: writes from shared memory are already stored.
    pub(super) fn on_arrival(&mut self, arrival: Arrival, is_pooled: bool) {
        if !arrival.has_shared_key {
            return;
        }
        if is_pooled && arrival.link.is_none() {
            self.on_pooled_change();
        } else if self.has_dir {
            self.append.schedule(self.append.started_at + MOMENT);
        }
    }

    /// Leaves a change that a sibling has stored to the next sync. Appends it if a sync runs long.
    fn on_pooled_change(&mut self) {
        if self.sync.running.is_some() {
            self.append.schedule(self.append.started_at.max(self.sync.started_at) + TICK);
        }
    }

    /// The number that the next request gets.
    pub(super) const fn next_request(&self) -> u64 {
        self.requested + 1
    }

    /// Asks to store all that the host holds now.
    pub(super) fn request(&mut self) {
        self.on_own_change();
        if self.has_dir {
            self.append.schedule(Duration::ZERO);
        }
        self.requested += 1;
    }

    /// Whether a request is fulfilled. `None` until it has been tried. It is tried again after a
    /// failure.
    pub(super) fn result(&self, request: u64) -> Option<bool> {
        let lanes = [(self.has_file, &self.sync), (self.has_dir, &self.append)];
        let mut used = lanes.into_iter().filter(|(is_used, _)| *is_used).map(|(_, lane)| lane);
        let is_tried = used.clone().all(|lane| lane.tried >= request);
        is_tried.then(|| used.all(|lane| lane.stored >= request))
    }

    pub(super) fn next_at(&self) -> Duration {
        self.append.next_at().min(self.sync.next_at())
    }

    /// Starts the next job that is due. `addresses` gives the contents of the address file.
    pub(super) fn next_job(
        &mut self,
        addresses: impl Fn() -> Vec<SocketAddr>,
        now: Duration,
    ) -> Option<Job> {
        if self.append.start(self.requested, now) {
            return Some(Job::Append);
        }
        let copies = self.sync.stored < self.requested;
        if !self.sync.start(self.requested, now) {
            return None;
        }
        Some(Job::Sync { copies, addresses: if self.has_file { addresses() } else { Vec::new() } })
    }

    /// Records the result of a job. Returns a line for the log about the state file.
    pub(super) fn on_stored(
        &mut self,
        job: &Job,
        result: &Stored,
        now: Duration,
    ) -> Option<String> {
        if matches!(job, Job::Append) {
            self.append.finish(result.is_stored);
            if result.is_oversized {
                self.sync.schedule(Duration::ZERO);
            }
            return None;
        }
        self.sync.finish(result.is_stored);
        self.sync.schedule(now + TICK);
        if self.has_dir && self.append.stored < self.requested {
            // Retry the failed append, because the sync may have replaced the broken file.
            self.append.schedule(now);
        }
        let was_broken =
            std::mem::replace(&mut self.had_file_problem, result.file_problem.is_some());
        result.file_problem.clone().or(was_broken.then(|| "the state file works again".to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_writes_of_siblings_wait_for_a_sync_but_not_for_a_slow_one() {
        let mut storage = Storage::new(false, true);
        storage.on_pooled_change();
        assert!(matches!(storage.next_job(Vec::new, TICK), Some(Job::Sync { .. })));
        storage.on_pooled_change();
        assert_eq!(storage.next_at(), 2 * TICK);
        assert!(matches!(storage.next_job(Vec::new, 2 * TICK), Some(Job::Append)));
    }
}
