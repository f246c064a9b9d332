//! Brings the events of each node to the logger `plasmid`, and closes open nodes at exit.

use std::io::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Once, PoisonError, Weak};
use std::time::Duration;

use plasmid::Event;
use pyo3::prelude::*;
use pyo3::types::{PyCFunction, PyDict, PyTuple};

use crate::text::OutputType;
use crate::warning::warn;

/// The logs of all nodes. A node's logging thread keeps its log until it has written every event.
static LOGS: Mutex<Vec<Weak<NodeLog>>> = Mutex::new(Vec::new());

/// A node, and how many of its events are logged.
pub(crate) struct NodeLog {
    pub(crate) node: Arc<plasmid::Node>,
    /// The number of the last event that the logger has.
    logged: AtomicU64,
}

impl NodeLog {
    /// Starts a Python thread that logs the node's events until the node is closed. The node's own
    /// thread never runs Python code, so it never waits for the GIL.
    ///
    /// The thread's loop is written in Python (`plasmid/_log.py`). At exit, Python kills daemon
    /// threads in the middle of their Python code. If Rust had called that code, the process would
    /// abort.
    pub(crate) fn start(py: Python<'_>, node: Arc<plasmid::Node>) -> PyResult<Arc<NodeLog>> {
        let log = Arc::new(NodeLog { node, logged: AtomicU64::new(0) });
        log.flush(py);
        register(&log);
        let (own, taken) = (log.clone(), AtomicU64::new(0));
        let wait = move |arguments: &Bound<'_, PyTuple>, _: Option<&Bound<'_, PyDict>>| {
            // The thread asks for more only after it has logged the previous events.
            own.logged.fetch_max(taken.load(Ordering::Relaxed), Ordering::Relaxed);
            // This blocks until there are events. The result is empty only if the node is closed.
            let events = arguments.py().detach(|| own.unlogged(Duration::MAX));
            taken.store(events.last().map_or(0, |event| event.number), Ordering::Relaxed);
            let id = own.id();
            let event = |event: Event| (OutputType::Text.copy(&id), event.text);
            events.into_iter().map(event).collect::<Vec<_>>()
        };
        let wait = PyCFunction::new_closure(py, None, None, wait)?;
        py.import("plasmid._log")?.getattr("follow")?.call1((wait,))?;
        Ok(log)
    }

    /// Logs the remaining events in this thread. The logger drops those that come twice.
    pub(crate) fn flush(&self, py: Python<'_>) {
        for event in self.unlogged(Duration::ZERO) {
            warn(py, &self.id(), &event.text);
            self.logged.fetch_max(event.number, Ordering::Relaxed);
        }
    }

    fn unlogged(&self, timeout: Duration) -> Vec<Event> {
        self.node.events(self.logged.load(Ordering::Relaxed), timeout)
    }

    fn id(&self) -> Vec<u8> {
        self.node.host().read(|host| host.id().to_vec()).unwrap_or_default()
    }
}

/// Makes the process close this node at exit.
#[expect(unsafe_code, reason = "the module `atexit` would close nodes that other handlers need")]
fn register(log: &Arc<NodeLog>) {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        // SAFETY: the caller is attached to the interpreter, and `close_all` calls no Python API.
        // If Python has no room for the hook, only the nodes that it drops are closed.
        unsafe { pyo3::ffi::Py_AtExit(Some(close_all)) };
    });
    let mut logs = LOGS.lock().unwrap_or_else(PoisonError::into_inner);
    logs.retain(|log| log.strong_count() > 0);
    logs.push(Arc::downgrade(log));
}

/// Closes all nodes after Python has shut down. Its logger is gone, so warnings go to stderr.
extern "C" fn close_all() {
    let Ok(logs) = LOGS.try_lock() else { return };
    for log in logs.iter().filter_map(Weak::upgrade) {
        // A panic must not abort the exit.
        let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            let error = log.node.close().err().map(|error| error.to_string());
            let events = log.unlogged(Duration::ZERO).into_iter().map(|event| event.text);
            for text in events.chain(error) {
                let _ = writeln!(std::io::stderr(), "host '{}': {text}", log.id().escape_ascii());
            }
        }));
    }
}
