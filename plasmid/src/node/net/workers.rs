//! The threads that wait for the disk, for name servers and for the program's logger, so that the
//! event loop never does. They decide nothing.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;

use log::Level;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{EngineEvent, Found, Job, Stored};
use crate::node::net::look_up::look_up;
use crate::node::net::storage;
use crate::node::seeds::Seed;
use crate::sys::spawn;

/// The capacity of a worker's queue. If the logger is slow, further lines are dropped from the log,
/// but the node's list of events still has them.
const MAX_WAITING: usize = 256;

type Outcome = Result<EngineEvent<'static>, Error>;

/// A thread that handles one item after the other.
#[derive(Debug)]
struct Worker<T> {
    items: SyncSender<T>,
    thread: JoinHandle<()>,
}

impl<T: Send + 'static> Worker<T> {
    fn start(name: &str, work: impl FnMut(T) + Send + 'static) -> Result<Self, Error> {
        let (items, queue) = sync_channel(MAX_WAITING);
        let thread = spawn(name, move || queue.into_iter().for_each(work));
        Ok(Worker { items, thread: thread.map_err(|_| Error::Threads)? })
    }

    fn send(&self, item: T) {
        let _ = self.items.try_send(item);
    }

    /// Waits until the thread has handled all items.
    fn finish(self) {
        drop(self.items);
        let _ = self.thread.join();
    }
}

/// Passes outcomes to the event loop.
#[derive(Clone)]
struct Reporter {
    outcomes: Arc<Mutex<VecDeque<Outcome>>>,
    host: Host,
}

impl Reporter {
    fn outcomes(&self) -> MutexGuard<'_, VecDeque<Outcome>> {
        self.outcomes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn run(&self, work: impl FnOnce() -> Outcome) {
        let outcome = catch_unwind(AssertUnwindSafe(work)).unwrap_or(Err(Error::Panicked));
        self.outcomes().push_back(outcome);
        self.host.lock().wakeups.wake_node();
    }

    /// Starts a thread that does jobs for the disk, and reports their results.
    fn start(
        &self,
        name: &str,
        mut store: impl FnMut(&Job) -> Result<Stored, Error> + Send + 'static,
    ) -> Result<Worker<Job>, Error> {
        let reporter = self.clone();
        Worker::start(name, move |job| {
            reporter.run(|| store(&job).map(|it| EngineEvent::Stored(job, it)))
        })
    }
}

pub(crate) struct Workers {
    /// Appending has a thread of its own, so that it never waits behind a slow sync.
    append: Option<Worker<Job>>,
    sync: Option<Worker<Job>>,
    /// The logging thread. It starts at the first line that the program's log level lets through.
    log: Option<Worker<String>>,
    reporter: Reporter,
    /// Whether seeds may be on other machines.
    allows_remote: bool,
}

impl Workers {
    /// Starts the threads for the host's files.
    pub(crate) fn start(
        host: &Host,
        has_file: bool,
        address_file: Option<PathBuf>,
        allows_remote: bool,
    ) -> Result<Self, Error> {
        let reporter = Reporter { outcomes: Arc::default(), host: host.clone() };
        let has_dir = host.node_parts().has_data_dir();
        let appending = host.clone();
        let syncer = storage::syncer(host.clone(), has_file, address_file);
        let append = || reporter.start("plasmid-data", move |_| storage::append(&appending));
        let sync = || reporter.start("plasmid-disk", syncer);
        let append = if has_dir { Some(append()?) } else { None };
        let sync = if has_file || has_dir { Some(sync()?) } else { None };
        Ok(Workers { append, sync, log: None, reporter, allows_remote })
    }

    pub(super) fn store(&self, job: Job) {
        let worker = if matches!(job, Job::Append) { &self.append } else { &self.sync };
        if let Some(worker) = worker {
            worker.send(job);
        }
    }

    pub(super) fn log(&mut self, text: String) {
        if log::max_level() < Level::Warn {
            return;
        }
        if self.log.is_none() {
            let write = |text: String| log::warn!(target: "plasmid", "{text}");
            self.log = Worker::start("plasmid-log", write).ok();
        }
        if let Some(worker) = &self.log {
            worker.send(text);
        }
    }

    /// Starts a lookup. Returns an event if that fails.
    pub(super) fn look_up(&self, seed: Seed) -> Option<EngineEvent<'static>> {
        let reporter = self.reporter.clone();
        let allows_remote = self.allows_remote;
        let wanted = seed.clone();
        let work =
            move || Ok(EngineEvent::LookedUp(wanted.clone(), look_up(&wanted, allows_remote)));
        let error = spawn("plasmid-names", move || reporter.run(work)).err()?;
        let problems = vec![format!("{seed} cannot be looked up: {error}")];
        Some(EngineEvent::LookedUp(seed, Found { problems, ..Found::default() }))
    }

    /// Takes the result of some finished work.
    pub(super) fn next_event(&self) -> Result<Option<EngineEvent<'static>>, Error> {
        self.reporter.outcomes().pop_front().transpose()
    }

    /// Waits until the disk and logger threads are done. Lookup threads are not joined.
    pub(super) fn finish(self) {
        [self.append, self.sync].into_iter().flatten().for_each(Worker::finish);
        if let Some(worker) = self.log {
            worker.finish();
        }
    }
}
