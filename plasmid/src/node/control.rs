//! Communication between a node's background threads and the program's threads.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::error::Error;
use crate::news::News;
use crate::node::events::{Event, Events};
use crate::node::members::OwnCard;
use crate::node::refusal_log::RefusalLog;
use crate::node::seeds::Seed;
use crate::node::stats::Stats;

/// The state through which the program's threads control and observe a node's background threads.
#[derive(Debug)]
pub(crate) struct Control {
    /// Wakes the event loop.
    pub(crate) news: News,
    pub(crate) own_card: OwnCard,
    state: Mutex<ControlState>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct ControlState {
    is_closing: bool,
    /// Whether any round with another host has completed.
    has_joined: bool,
    /// Whether the node has tried all its initial addresses.
    is_discovery_done: bool,
    /// The error that stopped a background thread.
    failure: Option<Error>,
    /// Seeds from `Node::join` that the event loop has not taken yet.
    new_seeds: Vec<Seed>,
    /// The current error message for each failing seed.
    problems: BTreeMap<String, String>,
    refusals: RefusalLog,
    events: Events,
    /// The addresses of current and former members, to be saved in the address file.
    member_addresses: Vec<SocketAddr>,
    stats: Stats,
}

impl ControlState {
    fn all_problems(&self) -> Vec<String> {
        let problems = self.problems.values().map(String::as_str).chain(self.refusals.problems());
        problems.map(str::to_owned).collect()
    }
}

impl Control {
    pub(crate) fn new(news: News) -> Self {
        Control {
            news,
            own_card: OwnCard::default(),
            state: Mutex::default(),
            changed: Condvar::new(),
        }
    }

    fn state(&self) -> MutexGuard<'_, ControlState> {
        // Poisoning is harmless, because no panic can leave the state partly updated.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Asks the background threads to exit.
    pub(crate) fn close(&self) {
        self.state().is_closing = true;
        self.changed.notify_all();
        self.news.wake();
    }

    pub(crate) fn is_closing(&self) -> bool {
        self.state().is_closing
    }

    /// Sleeps for `time`, or until the node is closing. Returns whether it is closing.
    pub(crate) fn sleep(&self, time: Duration) -> bool {
        let state = self.state();
        let wait = self.changed.wait_timeout_while(state, time, |state| !state.is_closing);
        wait.map_or(true, |(state, _)| state.is_closing)
    }

    /// Records the error that stopped a background thread.
    pub(crate) fn fail(&self, error: Error) {
        let mut state = self.state();
        state.events.add(format!("the node has stopped: {error}"));
        state.failure = Some(error);
        drop(state);
        self.changed.notify_all();
    }

    /// Passes new seeds to the event loop.
    pub(crate) fn add_seeds(&self, seeds: Vec<Seed>) {
        self.state().new_seeds.extend(seeds);
        self.news.wake();
    }

    /// Takes the seeds that were added since the last call.
    pub(crate) fn take_new_seeds(&self) -> Vec<Seed> {
        std::mem::take(&mut self.state().new_seeds)
    }

    /// Counts a completed round. The first one wakes the callers of `wait_joined`.
    pub(crate) fn note_round(&self) {
        let mut state = self.state();
        state.stats.rounds += 1;
        if !std::mem::replace(&mut state.has_joined, true) {
            drop(state);
            self.changed.notify_all();
        }
    }

    /// Adds the growth of a connection's `(received, sent)` byte counts to the statistics.
    pub(crate) fn add_traffic(&self, before: (u64, u64), after: (u64, u64)) {
        let stats = &mut self.state().stats;
        stats.bytes_in += after.0 - before.0;
        stats.bytes_out += after.1 - before.1;
    }

    pub(crate) fn set_peers(&self, peers: usize) {
        self.state().stats.peers = peers as u64;
    }

    pub(crate) fn stats(&self) -> Stats {
        self.state().stats
    }

    /// Records that the node has tried all its initial addresses.
    pub(crate) fn note_discovery_done(&self) {
        let mut state = self.state();
        if !std::mem::replace(&mut state.is_discovery_done, true) {
            drop(state);
            self.changed.notify_all();
        }
    }

    /// Waits up to `timeout` until the node has found a peer, tried all addresses, or stopped.
    pub(crate) fn wait_discovery(&self, timeout: Duration) {
        let is_looking = |state: &mut ControlState| {
            !state.is_discovery_done
                && !state.has_joined
                && !state.is_closing
                && state.failure.is_none()
        };
        drop(self.changed.wait_timeout_while(self.state(), timeout, is_looking));
    }

    /// Waits until the node has completed a round with another host.
    pub(crate) fn wait_joined(&self, timeout: Duration) -> Result<(), Error> {
        let deadline = Instant::now().checked_add(timeout);
        let mut state = self.state();
        loop {
            if let Some(error) = &state.failure {
                return Err(error.clone());
            }
            if state.is_closing {
                return Err(Error::Closed);
            }
            if state.has_joined {
                return Ok(());
            }
            let rest = deadline.map_or(Duration::MAX, |end| end - Instant::now().min(end));
            if rest.is_zero() {
                let problems = state.all_problems();
                let reason = if problems.is_empty() {
                    "no other node was found: start another one with the same cluster name and \
                     secrets, or add the address of one as a seed"
                        .to_owned()
                } else {
                    problems.join("; ")
                };
                return Err(Error::TimedOut(reason));
            }
            let wait = self.changed.wait_timeout(state, rest.min(Duration::from_secs(3600)));
            state = wait.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Sets and logs the error message of a seed, or clears it if `problem` is `None`.
    pub(crate) fn note_problem(&self, seed: &str, problem: Option<String>) {
        let mut state = self.state();
        match problem {
            Some(text) => {
                state.events.add(text.clone());
                state.problems.insert(seed.to_owned(), text);
                self.changed.notify_all();
            }
            None => {
                state.problems.remove(seed);
            }
        }
    }

    /// Logs the refusal of an inbound connection, subject to a rate limit.
    pub(crate) fn note_refusal(&self, reason: plasmid_core::Error, text: String) {
        let mut state = self.state();
        if let Some(text) = state.refusals.record(reason, text) {
            state.events.add(text);
            self.changed.notify_all();
        }
    }

    pub(crate) fn add_event(&self, text: String) {
        self.state().events.add(text);
        self.changed.notify_all();
    }

    /// Clears the error messages of all seeds that are not in `seeds`.
    pub(crate) fn retain_problems(&self, seeds: &[String]) {
        self.state().problems.retain(|seed, _| seeds.contains(seed));
    }

    /// Returns the current messages about failing seeds and refused connections.
    pub(crate) fn problems(&self) -> Vec<String> {
        self.state().all_problems()
    }

    /// Returns the events numbered above `after`. If there are none, waits up to `timeout` for one.
    pub(crate) fn wait_events(&self, after: u64, timeout: Duration) -> Vec<Event> {
        let is_quiet = |state: &mut ControlState| {
            !state.is_closing && state.failure.is_none() && state.events.after(after).is_empty()
        };
        let wait = self.changed.wait_timeout_while(self.state(), timeout, is_quiet);
        wait.unwrap_or_else(PoisonError::into_inner).0.events.after(after)
    }

    pub(crate) fn member_addresses(&self) -> Vec<SocketAddr> {
        self.state().member_addresses.clone()
    }

    pub(crate) fn set_member_addresses(&self, member_addresses: Vec<SocketAddr>) {
        self.state().member_addresses = member_addresses;
    }
}
