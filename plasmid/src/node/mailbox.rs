//! Where the program's threads leave their requests, and read what the engine has published.
//!
//! Only the node's event loop serves the other side. The engine never touches the mailbox.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use plasmid_core::internal::{Throttle, Warning};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{Join, Request};
use crate::node::seeds::Seed;
use crate::node::stats::Stats;
use crate::node::status::Status;

#[derive(Debug)]
pub(crate) struct Mailbox {
    state: Mutex<MailboxState>,
    changed: Condvar,
    /// The host whose [`News`](crate::News) also signal the status and events, for event loops.
    host: Host,
}

#[derive(Debug, Default)]
struct MailboxState {
    requests: Vec<Request>,
    /// The different seeds that the program has passed to `join`.
    joined: BTreeSet<String>,
    /// Whether `wait_ready` has ever returned.
    has_told_ready: bool,
    /// Whether the program has ever asked for events.
    has_listener: bool,
    status: Status,
    stats: Stats,
    events: Events,
    /// Why the node's thread has ended: [`Error::Closed`], or its failure.
    end: Option<Error>,
    /// The errors of closing the files and of leaving, until the program takes them.
    errors: (Option<Error>, Option<Error>),
}

impl Mailbox {
    pub(crate) fn new(host: Host, status: Status) -> Self {
        let state = Mutex::new(MailboxState { status, ..MailboxState::default() });
        Mailbox { state, changed: Condvar::new(), host }
    }

    fn state(&self) -> MutexGuard<'_, MailboxState> {
        // Poisoning is harmless, because no panic can leave the state partly updated.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wakes all who wait for the status or for events.
    fn notify(&self) {
        self.changed.notify_all();
        self.host.lock().wakeups.wake_readers();
    }

    fn send(&self, mut state: MutexGuard<'_, MailboxState>, request: Request) {
        if state.end.is_none() {
            state.requests.push(request);
        }
        drop(state);
        self.host.lock().wakeups.wake_node();
    }

    pub(crate) fn join(&self, seeds: Vec<Seed>) {
        if !seeds.is_empty() {
            let mut state = self.state();
            state.joined.extend(seeds.iter().map(ToString::to_string));
            let joined = state.joined.len();
            let has_told_ready = state.has_told_ready;
            let join = Join { seeds, joined, has_told_ready };
            self.send(state, Request::Join(join));
        }
    }

    /// Asks the node to close. It waits up to `timeout` for its peers, or chooses that time itself.
    pub(crate) fn close(&self, timeout: Option<Duration>) {
        // Refuse writes from now on: peers confirm only the state at the start of closing.
        self.host.refuse_writes();
        self.send(self.state(), Request::Close(timeout));
    }

    pub(crate) fn take_requests(&self) -> Vec<Request> {
        std::mem::take(&mut self.state().requests)
    }

    /// Publishes a new status together with its events. Returns the texts to log, without those
    /// that repeat a recent subject. `at` is the wall-clock time.
    pub(crate) fn publish(
        &self,
        status: Option<(Status, Stats)>,
        warnings: Vec<Warning>,
        at: Duration,
    ) -> Vec<String> {
        let mut state = self.state();
        let mut texts = Vec::new();
        for warning in &warnings {
            texts.extend(state.events.add(warning, at));
        }
        state.events.print();
        let is_news = status.is_some() || !texts.is_empty();
        if let Some(status) = status {
            (state.status, state.stats) = status;
        }
        drop(state);
        if is_news {
            self.notify();
        }
        texts
    }

    pub(crate) fn set_stats(&self, stats: Stats) {
        self.state().stats = stats;
    }

    /// Records that the node's thread ends, with the errors of closing the files and of leaving.
    pub(crate) fn end(&self, cause: Error, errors: (Option<Error>, Option<Error>)) {
        let mut state = self.state();
        state.end = Some(cause);
        state.errors = errors;
        drop(state);
        self.notify();
    }

    pub(crate) fn status<R>(&self, read: impl FnOnce(&Status) -> R) -> R {
        read(&self.state().status)
    }

    pub(crate) fn stats(&self) -> Stats {
        self.state().stats
    }

    pub(crate) fn wait_joined(&self, timeout: Duration) -> Result<(), Error> {
        self.wait_until(timeout, |state| state.status.progress.is_joined).map(drop)
    }

    /// Waits until the node has ended its search for the cluster, including at all addresses passed
    /// to `join`. Returns whether the node has found any state.
    pub(crate) fn wait_ready(&self, timeout: Duration) -> Result<bool, Error> {
        let mut state =
            self.wait_until(timeout, |MailboxState { status, joined, has_told_ready, .. }| {
                *has_told_ready
                    || status.progress.is_settled && status.progress.joined == joined.len()
            })?;
        state.has_told_ready = true;
        Ok(state.status.progress.has_state)
    }

    /// Waits until the state `is_enough`, and returns it. A timeout says what is missing.
    fn wait_until(
        &self,
        timeout: Duration,
        is_enough: impl Fn(&MailboxState) -> bool,
    ) -> Result<MutexGuard<'_, MailboxState>, Error> {
        let state = self.wait(timeout, &is_enough);
        match &state.end {
            Some(error) => Err(error.clone()),
            None if is_enough(&state) => Ok(state),
            None => Err(Error::TimedOut(state.status.explain())),
        }
    }

    /// Waits until the node has ended, or the state `is_enough`, or the time is over.
    fn wait(
        &self,
        timeout: Duration,
        is_enough: impl Fn(&MailboxState) -> bool,
    ) -> MutexGuard<'_, MailboxState> {
        let deadline = Instant::now().checked_add(timeout);
        let mut state = self.state();
        loop {
            let rest = deadline.map_or(Duration::MAX, |end| end - Instant::now().min(end));
            if is_enough(&state) || state.end.is_some() || rest.is_zero() {
                return state;
            }
            let wait = self.changed.wait_timeout(state, rest.min(Duration::from_secs(3600)));
            state = wait.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Waits until the node's thread ends, and returns whether it has.
    pub(crate) fn wait_end(&self, timeout: Duration) -> bool {
        self.wait(timeout, |_| false).end.is_some()
    }

    /// Takes the error of closing the files, or the one about lost writes.
    pub(crate) fn take_close_error(&self) -> Option<Error> {
        self.state().errors.0.take()
    }

    /// Takes the reason why too few peers have confirmed the departure.
    pub(crate) fn take_leave_error(&self) -> Option<Error> {
        self.state().errors.1.take()
    }

    /// Returns the events numbered above `after`. If there are none, waits up to `timeout` for one.
    pub(crate) fn wait_events(&self, after: u64, timeout: Duration) -> Vec<Event> {
        self.state().has_listener = true;
        self.wait(timeout, |state| state.events.last > after).events.after(after)
    }

    /// Whether the program has ever asked for events, or its printer has printed them all.
    pub(crate) fn has_listener(&self) -> bool {
        let state = self.state();
        state.has_listener || state.events.printed == state.events.last
    }

    pub(crate) fn set_printer(&self, printer: Option<fn(&str) -> bool>) {
        let events = &mut self.state().events;
        events.printer = printer;
        events.print();
    }
}

/// The maximum number of events that are kept.
const MAX_EVENTS: usize = 256;

/// A log message of a node. It usually describes a problem and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The sequence number, starting at 1.
    pub number: u64,
    /// The time of the event, since the Unix epoch.
    pub at: Duration,
    /// The human-readable message.
    pub text: String,
}

/// The most recent events, oldest first.
#[derive(Debug, Default)]
struct Events {
    events: VecDeque<Event>,
    last: u64,
    throttle: Throttle,
    printer: Option<fn(&str) -> bool>,
    /// The number of the last event that the printer has accepted.
    printed: u64,
}

impl Events {
    /// Records an event and returns its text, unless one about the same subject is recent.
    fn add(&mut self, warning: &Warning, at: Duration) -> Option<String> {
        if !self.throttle.allows(warning.subject(), at) {
            return None;
        }
        let text = warning.to_string();
        self.last += 1;
        self.events.push_back(Event { number: self.last, at, text: text.clone() });
        if self.events.len() > MAX_EVENTS {
            self.events.pop_front();
        }
        Some(text)
    }

    /// Passes the new events to the printer, until it refuses one.
    fn print(&mut self) {
        let Some(printer) = self.printer else { return };
        for event in self.after(self.printed) {
            if !printer(&event.text) {
                break;
            }
            self.printed = event.number;
        }
    }

    /// Returns the events with a sequence number greater than `number`.
    fn after(&self, number: u64) -> Vec<Event> {
        self.events.iter().filter(|event| event.number > number).cloned().collect()
    }
}
