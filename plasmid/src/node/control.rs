//! Communication between a node's background threads and the program's threads.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use crate::error::Error;
use crate::host::Host;
use crate::node::deliveries::Deliveries;
use crate::node::engine::io::{Join, Now};
use crate::node::events::{Event, Events};
use crate::node::own_card::OwnCard;
use crate::node::seeds::Seed;
use crate::node::stats::Stats;

/// The interval between two ticks of a node's host.
pub(crate) const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// The time for which an incident counts as a current problem. A misconfigured node retries its
/// seeds more often than this, so its problem stays listed.
const INCIDENT_LIFETIME: Duration = Duration::from_secs(120);

const NOBODY: &str = "no other node was found: start another one with the same cluster name and \
                      secrets, or add the address of one as a seed";

/// Ignores the errors after which the host can still gossip: it has left, or its file has failed.
/// The node must keep running, so that peers receive the host's last changes.
pub(crate) fn ignore_nonfatal(result: Result<(), Error>) -> Result<(), Error> {
    match result {
        Err(Error::Host(_) | Error::File { .. }) => Ok(()),
        result => result,
    }
}

/// How far a node has come in finding its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// Whether the node has completed a round with a peer that is more than a starting sibling.
    pub(crate) is_joined: bool,
    /// Whether the node has ended its search.
    pub(crate) is_settled: bool,
    /// Whether the node has started with shared keys, or has received the state of a settled node.
    pub(crate) has_state: bool,
    /// The number of calls of `join` that this result takes into account.
    pub(crate) joins: u64,
    /// What the search is waiting for.
    pub(crate) waits_for: String,
}

/// The state through which the program's threads control and observe a node's background threads.
#[derive(Debug, Default)]
pub(crate) struct Control {
    pub(crate) own_card: OwnCard,
    state: Mutex<ControlState>,
    changed: Condvar,
    /// The host whose [`News`](crate::News) also signal progress and events, for event loops.
    pub(crate) readers: OnceLock<Host>,
}

#[derive(Debug, Default)]
struct ControlState {
    is_closing: bool,
    /// Whether the disk thread must tick the host without delay.
    must_store: bool,
    /// The number of the last request to store the received keys, and of the last one that is done.
    store_requests: (u64, u64),
    /// Whether the node has tried all its initial addresses.
    is_discovery_done: bool,
    progress: Progress,
    /// The number of calls of `join`.
    joins: u64,
    /// The last answer of `wait_ready`.
    told_ready: Option<bool>,
    /// The number of this node's shared writes that some settled peer has received.
    received_writes: u64,
    deliveries: Deliveries,
    /// Whether the program has ever asked for events.
    has_listener: bool,
    /// The error that stopped a background thread.
    failure: Option<Error>,
    /// Seeds from `Node::join` that the event loop has not taken yet.
    new_seeds: Vec<Seed>,
    /// The current error message for each failing seed.
    problems: BTreeMap<String, String>,
    /// The current problems of the data directory.
    data_problems: Vec<String>,
    /// For each subject, the uptime and the message of the last refused connection or update.
    incidents: BTreeMap<String, (Duration, String)>,
    /// The message about the local nodes that have refused this node, while it is alone.
    neighbours: Option<String>,
    /// A port of this machine that has not answered in time.
    silent_port: Option<u16>,
    events: Events,
    /// The addresses of current and former members, to be saved in the address file.
    member_addresses: Vec<SocketAddr>,
    stats: Stats,
}

impl ControlState {
    /// Whether the node has found its cluster, or has tried all its initial addresses.
    const fn has_searched(&self) -> bool {
        self.is_discovery_done || self.is_settled()
    }

    /// Whether the engine has ended its search, with all seeds of the program.
    const fn is_settled(&self) -> bool {
        self.progress.is_settled && self.progress.joins == self.joins
    }

    fn all_problems(&self) -> Vec<String> {
        let incidents = self.incidents.values().map(|(_, text)| text);
        self.problems.values().chain(incidents).chain(&self.data_problems).cloned().collect()
    }

    /// Says why the node has not found its cluster.
    fn explain_timeout(&self) -> String {
        let (problems, waits_for) = (self.all_problems(), &self.progress.waits_for);
        let is_alone = self.stats.rounds == 0;
        let nobody = self.neighbours.iter().fold(NOBODY.to_owned(), |all, more| all + "; " + more);
        match &waits_for[..] {
            _ if is_alone && !problems.is_empty() => problems.join("; "),
            "" if is_alone => nobody,
            "" => "the other nodes have ended, or do not answer".to_owned(),
            _ if is_alone => format!("{nobody}; {waits_for}"),
            _ => [std::slice::from_ref(waits_for), &problems[..]].concat().join("; "),
        }
    }
}

impl Control {
    fn state(&self) -> MutexGuard<'_, ControlState> {
        // Poisoning is harmless, because no panic can leave the state partly updated.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wakes all who wait for progress or events.
    fn notify(&self) {
        self.changed.notify_all();
        self.readers.get().inspect(|host| host.lock().changes.wake());
    }

    /// Tells the cluster that the node is about to close. A node with a file remains a member, and
    /// any other node leaves.
    pub(crate) fn announce_close(&self, host: &Host, has_file: bool) {
        if self.own_card.is_visitor {
            return;
        }
        // Ignore errors: the node may already be closed, or its file may have failed.
        let _ = if has_file { self.own_card.stop(host) } else { host.leave().map(drop) };
    }

    /// Asks the background threads to exit.
    pub(crate) fn close(&self) {
        self.state().is_closing = true;
        self.changed.notify_all();
    }

    pub(crate) fn is_closing(&self) -> bool {
        self.state().is_closing
    }

    /// Lets the disk thread sleep until its next tick is due. Returns whether the node is closing.
    pub(crate) fn wait_for_tick(&self) -> bool {
        let is_idle = |state: &mut ControlState| !state.is_closing && !state.must_store;
        let wait = self.changed.wait_timeout_while(self.state(), TICK_INTERVAL, is_idle);
        let mut state = wait.unwrap_or_else(PoisonError::into_inner).0;
        state.must_store = false;
        state.is_closing
    }

    /// Makes the next tick of the disk thread due now.
    pub(crate) fn wake_disk_thread(&self) {
        self.state().must_store = true;
        self.changed.notify_all();
    }

    /// Asks the threads that store to do so now, for all received keys. Returns the number of this
    /// request.
    pub(crate) fn request_store(&self) -> u64 {
        let mut state = self.state();
        (state.must_store, state.store_requests.0) = (true, state.store_requests.0 + 1);
        let request = state.store_requests.0;
        drop(state);
        self.notify();
        request
    }

    /// The number of the last request to store, if it is not done.
    pub(crate) fn open_store_request(&self) -> Option<u64> {
        let (last, done) = self.state().store_requests;
        (last > done).then_some(last)
    }

    /// Records that the requests up to this one are done, and wakes the event loop.
    pub(crate) fn note_stored(&self, request: u64, host: &Host) {
        let mut state = self.state();
        state.store_requests.1 = state.store_requests.1.max(request);
        drop(state);
        host.lock().writes.wake();
    }

    /// The number of the last request to store that is done.
    pub(crate) fn stored(&self) -> u64 {
        self.state().store_requests.1
    }

    /// Records the error that stopped a background thread.
    pub(crate) fn fail(&self, error: Error, at: Duration) {
        self.add_event(format!("the node has stopped: {error}"), at);
        self.state().failure = Some(error);
        self.notify();
    }

    /// Passes new seeds to the event loop.
    pub(crate) fn add_seeds(&self, seeds: Vec<Seed>) {
        let mut state = self.state();
        state.joins += u64::from(!seeds.is_empty());
        state.is_discovery_done &= seeds.is_empty();
        state.new_seeds.extend(seeds);
    }

    /// Takes the seeds that were added since the last call.
    pub(crate) fn take_join(&self) -> Option<Join> {
        let mut state = self.state();
        let (seeds, has_told_ready) =
            (std::mem::take(&mut state.new_seeds), state.told_ready.is_some());
        (!seeds.is_empty()).then_some(Join { seeds, number: state.joins, has_told_ready })
    }

    pub(crate) fn set_stats(&self, stats: Stats) {
        self.state().stats = stats;
    }

    /// Publishes the progress of the search, with the statistics that led to it.
    pub(crate) fn set_progress(&self, progress: Progress, stats: Stats) {
        let mut state = self.state();
        (state.progress, state.stats) = (progress, stats);
        drop(state);
        self.notify();
    }

    #[cfg(test)]
    pub(crate) fn progress(&self) -> Progress {
        self.state().progress.clone()
    }

    /// Records that a peer has received this node's first `count` shared writes.
    pub(crate) fn note_received(&self, count: u64) {
        let received = &mut self.state().received_writes;
        *received = count.max(*received);
    }

    pub(crate) fn received_writes(&self) -> u64 {
        self.state().received_writes
    }

    /// Records that `peer` has received the first `changes` shared changes of this node's host.
    pub(crate) fn note_delivered(&self, peer: &[u8], changes: u64) {
        self.state().deliveries.note(peer, changes);
    }

    pub(crate) fn delivered_to(&self, peer: &[u8]) -> u64 {
        self.state().deliveries.of(peer)
    }

    pub(crate) fn stats(&self) -> Stats {
        self.state().stats
    }

    /// Records that the node has tried all its initial addresses.
    pub(crate) fn note_discovery_done(&self) {
        let mut state = self.state();
        if state.new_seeds.is_empty() && !std::mem::replace(&mut state.is_discovery_done, true) {
            drop(state);
            self.changed.notify_all();
        }
    }

    pub(crate) fn has_searched(&self) -> bool {
        self.state().has_searched()
    }

    /// Waits up to `timeout` until the node has found the peers to hand over to, or has stopped.
    /// `writes` is the number of its shared writes.
    pub(crate) fn wait_discovery(&self, writes: u64, timeout: Duration) {
        let is_looking = |state: &mut ControlState| {
            // The first peer can be another new node, with which the writes would soon end.
            let is_one_enough = state.progress.is_joined && state.received_writes >= writes;
            !state.has_searched() && !is_one_enough && !state.is_closing && state.failure.is_none()
        };
        drop(self.changed.wait_timeout_while(self.state(), timeout, is_looking));
    }

    pub(crate) fn wait_joined(&self, timeout: Duration) -> Result<(), Error> {
        self.wait_until(timeout, |state| state.progress.is_joined).map(drop)
    }

    /// Waits for the end of the search, and returns whether the node has found any state. `true` is
    /// final, and so is the end of the wait. `has_other_keys` is whether peers have brought keys.
    pub(crate) fn wait_ready(
        &self,
        timeout: Duration,
        has_other_keys: impl FnOnce() -> bool,
    ) -> Result<bool, Error> {
        let mut state =
            self.wait_until(timeout, |state| state.told_ready.is_some() || state.is_settled())?;
        let is_known = state.progress.has_state || state.told_ready == Some(true);
        state.told_ready = Some(is_known);
        drop(state);
        if !is_known && has_other_keys() {
            self.state().told_ready = Some(true);
            return Ok(true);
        }
        Ok(is_known)
    }

    /// Waits until the state `is_enough`, and returns it. A timeout says what is missing.
    fn wait_until(
        &self,
        timeout: Duration,
        is_enough: impl Fn(&ControlState) -> bool,
    ) -> Result<MutexGuard<'_, ControlState>, Error> {
        let deadline = Instant::now().checked_add(timeout);
        let mut state = self.state();
        loop {
            if let Some(error) = &state.failure {
                return Err(error.clone());
            }
            if state.is_closing {
                return Err(Error::Closed);
            }
            if is_enough(&state) {
                return Ok(state);
            }
            let rest = deadline.map_or(Duration::MAX, |end| end - Instant::now().min(end));
            if rest.is_zero() {
                return Err(Error::TimedOut(state.explain_timeout()));
            }
            let wait = self.changed.wait_timeout(state, rest.min(Duration::from_secs(3600)));
            state = wait.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Sets and logs the error message of a seed. `at` is the wall-clock time.
    pub(crate) fn note_problem(&self, seed: &str, text: String, at: Duration) {
        self.state().problems.insert(seed.to_owned(), text.clone());
        self.add_event(text, at);
    }

    /// Replaces the problems of the data directory, and logs them or their end.
    pub(crate) fn set_data_problems(&self, problems: Vec<String>, at: Duration) {
        let before = std::mem::replace(&mut self.state().data_problems, problems.clone());
        if problems.is_empty() && !before.is_empty() {
            self.add_event("the data directory works again".to_owned(), at);
        }
        problems.into_iter().for_each(|text| self.add_event(text, at));
    }

    pub(crate) fn clear_problem(&self, seed: &str) {
        self.state().problems.remove(seed);
    }

    /// Logs a refused connection or update, and lists it as a problem for a while. It replaces the
    /// earlier incident with the same `subject`, so strangers with many addresses fill no memory.
    pub(crate) fn note_incident(&self, subject: &str, text: &str, now: Now) {
        self.state().incidents.insert(subject.to_owned(), (now.uptime, text.to_owned()));
        self.log(subject, text, now.wall);
    }

    pub(crate) fn expire_incidents(&self, now: Now) {
        self.state().incidents.retain(|_, (at, _)| now.uptime < *at + INCIDENT_LIFETIME);
    }

    pub(crate) fn set_neighbours(&self, text: Option<String>, silent_port: Option<u16>) {
        let mut state = self.state();
        (state.neighbours, state.silent_port) = (text, silent_port);
    }

    pub(crate) fn silent_port(&self) -> Option<u16> {
        self.state().silent_port
    }

    pub(crate) fn add_event(&self, text: String, at: Duration) {
        self.log(&text, &text, at);
    }

    fn log(&self, subject: &str, text: &str, at: Duration) {
        let is_new = self.state().events.add(subject, text, at);
        if is_new {
            log::warn!(target: "plasmid", "{text}");
            self.notify();
        }
    }

    /// Clears the error messages of all seeds that are not in `seeds`.
    pub(crate) fn retain_problems(&self, seeds: &[String]) {
        self.state().problems.retain(|seed, _| seeds.contains(seed));
    }

    /// Returns the current messages about failing seeds, incidents and the data directory.
    pub(crate) fn problems(&self) -> Vec<String> {
        let state = self.state();
        let problems = state.all_problems();
        // Neighbours often belong to other clusters, so any other problem is a better explanation.
        if problems.is_empty() { state.neighbours.iter().cloned().collect() } else { problems }
    }

    /// Returns the events numbered above `after`. If there are none, waits up to `timeout` for one.
    pub(crate) fn wait_events(&self, after: u64, timeout: Duration) -> Vec<Event> {
        let is_quiet = |state: &mut ControlState| {
            state.has_listener = true;
            !state.is_closing && state.failure.is_none() && state.events.after(after).is_empty()
        };
        let wait = self.changed.wait_timeout_while(self.state(), timeout, is_quiet);
        wait.unwrap_or_else(PoisonError::into_inner).0.events.after(after)
    }

    /// Says why the node has not found its cluster.
    pub(crate) fn explain_timeout(&self) -> String {
        self.state().explain_timeout()
    }

    /// Whether the program has ever asked for events.
    pub(crate) fn has_listener(&self) -> bool {
        self.state().has_listener
    }

    pub(crate) fn member_addresses(&self) -> Vec<SocketAddr> {
        self.state().member_addresses.clone()
    }

    pub(crate) fn set_member_addresses(&self, member_addresses: Vec<SocketAddr>) {
        self.state().member_addresses = member_addresses;
    }
}
