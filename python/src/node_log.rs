//! Brings the events of each node to the logger `plasmid`.

use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, SyncSender};
use std::time::Duration;

use plasmid::Event;
use pyo3::call::PyCallArgs;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::green::Hub;
use crate::text::{OutputType, Text};
use crate::wait::{Cause, wait};

/// The longest wait for a logging thread to start.
const START_PATIENCE: Duration = Duration::from_secs(5);

/// A node that closes at the exit prints its new events at this interval.
const PRINT_INTERVAL: Duration = Duration::from_secs(1);

/// A node, and how many of its events are logged.
pub(crate) struct NodeLog {
    pub(crate) node: Arc<plasmid::Node>,
    /// The number of the last event that a thread has taken for the log.
    logged: AtomicU64,
}

impl NodeLog {
    pub(crate) fn new(node: plasmid::Node) -> Arc<NodeLog> {
        Arc::new(NodeLog { node: Arc::new(node), logged: AtomicU64::new(0) })
    }

    /// Starts a Python thread that logs the node's events until the node is closed. The node's own
    /// thread never runs Python code, so it never waits for the GIL.
    pub(crate) fn follow(self: Arc<Self>, py: Python<'_>) -> PyResult<()> {
        let (on_wait, has_waited) = mpsc::sync_channel(1);
        let reader = Bound::new(py, Reader { log: self, on_wait: Some(on_wait) })?;
        let wait = reader.getattr("wait")?;
        let take = reader.getattr("take")?;
        // The warnings about the options are logged before the constructor returns.
        call(py, "flush", (&take,));
        log_module(py)?.call_method1("follow", (wait, take))?;
        // uWSGI forks right after it has loaded the application, and without Python's hooks. A
        // thread that holds the GIL at that moment would hold it in the worker for good.
        let _ = py.detach(move || has_waited.recv_timeout(START_PATIENCE));
        Ok(())
    }

    /// Logs the remaining events in this thread, after the one that the logging thread has taken.
    pub(crate) fn flush(self: Arc<Self>, py: Python<'_>) -> PyResult<()> {
        let reader = Bound::new(py, Reader { log: self, on_wait: None })?;
        call(py, "flush", (reader.getattr("take")?,));
        Ok(())
    }

    /// Closes the node when Python's logger may be gone. The last warnings go to stderr.
    pub(crate) fn close_without_python(&self) {
        match self.close_and_print() {
            // The node's last events have told of a loss.
            Ok(()) | Err(plasmid::Error::Unconfirmed(_)) => {}
            Err(error) => self.print(&error.to_string()),
        }
    }

    /// Closes the node when its logging thread no longer runs. A long close says why, and the
    /// process may be killed before its end. So the events go to stderr as they come.
    pub(crate) fn close_and_print(&self) -> Result<(), plasmid::Error> {
        self.node.begin_close();
        loop {
            let result = self.node.wait_closed(PRINT_INTERVAL);
            while let Some(text) = self.take() {
                self.print(&text);
            }
            if !matches!(result, Err(plasmid::Error::TimedOut(_))) {
                return result;
            }
        }
    }

    fn print(&self, text: &str) {
        let _ = writeln!(std::io::stderr(), "host '{}': {text}", self.id().escape_ascii());
    }

    /// Returns the oldest event that no thread has taken yet.
    fn take(&self) -> Option<String> {
        let claim = |one: &Event| self.logged.fetch_max(one.number, Ordering::Relaxed) < one.number;
        self.unlogged(Duration::ZERO).into_iter().find(claim).map(|event| event.text)
    }

    fn unlogged(&self, timeout: Duration) -> Vec<Event> {
        self.node.events(self.logged.load(Ordering::Relaxed), timeout)
    }

    fn id(&self) -> Vec<u8> {
        self.node.host().read(|host| host.id().to_vec()).unwrap_or_default()
    }
}

/// The events of a node, for `plasmid/_log.py`.
#[pyclass(frozen)]
struct Reader {
    log: Arc<NodeLog>,
    /// Tells the node's constructor that the logging thread no longer runs Python code.
    on_wait: Option<SyncSender<()>>,
}

#[pymethods]
impl Reader {
    /// Wait for an event. Returns False once the node is closed and all events are taken.
    fn wait(&self, py: Python<'_>) -> PyResult<bool> {
        let log = &self.log;
        let host = self.log.node.host();
        let has_events = |timeout| {
            let _ = self.on_wait.as_ref().map(|constructor| constructor.try_send(()));
            !log.unlogged(timeout).is_empty()
        };
        // With gevent or eventlet, the logging thread is a greenlet.
        if Hub::current(py)?.is_none() {
            return Ok(py.detach(|| has_events(Duration::MAX)));
        }
        // A forked child inherits the greenlets, but not the node.
        let is_over = || host.check_open().is_err();
        if !is_over() {
            wait(py, Cause::Of(host), None, |time| Ok(has_events(time) || is_over()))?;
        }
        Ok(has_events(Duration::ZERO))
    }

    /// Return the node's id and the oldest event that no thread has taken yet.
    fn take(&self) -> Option<(Text, String)> {
        let text = self.log.take()?;
        Some((OutputType::Text.copy(&self.log.id()), text))
    }
}

fn log_module(py: Python<'_>) -> PyResult<&Bound<'_, PyModule>> {
    static MODULE: PyOnceLock<Py<PyModule>> = PyOnceLock::new();
    Ok(MODULE.get_or_try_init(py, || py.import("plasmid._log").map(Bound::unbind))?.bind(py))
}

/// Calls a function of `plasmid/_log.py`. A failure to log must not replace the caller's result.
pub(crate) fn call<'py>(py: Python<'py>, name: &str, arguments: impl PyCallArgs<'py>) {
    if let Err(error) = log_module(py).and_then(|module| module.call_method1(name, arguments)) {
        error.write_unraisable(py, None);
    }
}
