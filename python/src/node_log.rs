//! Brings the events of each node to the logger `plasmid`, and closes open nodes at exit.

use std::io::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Once, PoisonError, Weak};
use std::time::Duration;

use plasmid::Event;
use pyo3::call::PyCallArgs;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::text::{OutputType, Text};

/// The logs of all nodes. A node's logging thread keeps its log until it has written every event.
static LOGS: Mutex<Vec<Weak<NodeLog>>> = Mutex::new(Vec::new());

/// A node, and how many of its events are logged.
pub(crate) struct NodeLog {
    pub(crate) node: Arc<plasmid::Node>,
    /// The number of the last event that a thread has taken for the log.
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
        register(&log);
        let reader = Bound::new(py, Reader(log.clone()))?;
        let (wait, take) = (reader.getattr("wait")?, reader.getattr("take")?);
        // The warnings about the options are logged before the constructor returns.
        call(py, "flush", (&take,));
        log_module(py)?.call_method1("follow", (wait, take))?;
        Ok(log)
    }

    /// Logs the remaining events in this thread, after the one that the logging thread has taken.
    pub(crate) fn flush(self: Arc<Self>, py: Python<'_>) -> PyResult<()> {
        call(py, "flush", (Bound::new(py, Reader(self))?.getattr("take")?,));
        Ok(())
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
struct Reader(Arc<NodeLog>);

#[pymethods]
impl Reader {
    /// Wait for an event. Returns False once the node is closed and all events are taken.
    fn wait(&self, py: Python<'_>) -> bool {
        py.detach(|| !self.0.unlogged(Duration::MAX).is_empty())
    }

    /// Return the node's id and the oldest event that no thread has taken yet.
    fn take(&self) -> Option<(Text, String)> {
        let log = &self.0;
        let claim = |one: &Event| log.logged.fetch_max(one.number, Ordering::Relaxed) < one.number;
        let event = log.unlogged(Duration::ZERO).into_iter().find(claim)?;
        Some((OutputType::Text.copy(&log.id()), event.text))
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
