//! Closes the open nodes when the process ends, so that they hand over their writes and leave.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError, Weak};
use std::time::{Duration, Instant};

use plasmid::{NodeBuilder, Settings};
use pyo3::prelude::*;

use crate::error::catch_panic;
use crate::node_log::NodeLog;
use crate::sys;

/// The logs of all nodes. A node's logging thread keeps its log until it has written every event.
static LOGS: Mutex<Vec<Weak<NodeLog>>> = Mutex::new(Vec::new());

fn logs() -> MutexGuard<'static, Vec<Weak<NodeLog>>> {
    LOGS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The number of nodes that may have joined their cluster, but are not in [`LOGS`] yet.
static STARTING: AtomicU32 = AtomicU32::new(0);

/// The longest wait for such nodes. After a fork, the thread that starts one may not exist.
const START_PATIENCE: Duration = Duration::from_secs(2);

/// Starts a node without the GIL, and makes the process close it at its end, even if that is now.
pub(crate) fn start_node(py: Python<'_>, settings: &Settings) -> PyResult<Arc<NodeLog>> {
    hook_into_exit();
    hook_into_worker(py)?;
    let start = || {
        let _starting = Starting::begin();
        let log = NodeLog::new(NodeBuilder::from(settings.clone()).start()?);
        logs().retain(|log| log.strong_count() > 0);
        logs().push(Arc::downgrade(&log));
        Ok(log)
    };
    Ok(py.detach(|| catch_panic(start))?)
}

/// Counts in [`STARTING`] until it is dropped.
struct Starting;

impl Starting {
    fn begin() -> Self {
        STARTING.fetch_add(1, Ordering::SeqCst);
        Starting
    }
}

impl Drop for Starting {
    fn drop(&mut self) {
        STARTING.fetch_sub(1, Ordering::SeqCst);
    }
}

#[expect(unsafe_code, reason = "the module `atexit` would close nodes that other handlers need")]
fn hook_into_exit() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        // SAFETY: the caller is attached to the interpreter, and `close_all` calls no Python API.
        // If Python has no room for the hook, only the nodes that it drops are closed.
        unsafe { pyo3::ffi::Py_AtExit(Some(close_all)) };
        // A program that embeds Python, such as uWSGI, can exit without shutting it down.
        sys::run_at_exit(close_all);
    });
}

/// Whether the interpreter is shutting down, and so has stopped its daemon threads.
#[expect(unsafe_code, reason = "Python code cannot run while an exception is pending")]
pub(crate) fn is_python_ending() -> bool {
    // SAFETY: this function of Python only reads a flag, and may be called at any time.
    unsafe { pyo3::ffi::Py_IsInitialized() == 0 }
}

/// Covers the two ways in which pools end their workers. `plasmid/_worker.py` describes them.
fn hook_into_worker(py: Python<'_>) -> PyResult<()> {
    static HOOKED_PROCESS: AtomicU32 = AtomicU32::new(0);
    let process = std::process::id();
    if HOOKED_PROCESS.swap(process, Ordering::Relaxed) == process {
        return Ok(());
    }
    let worker = py.import("plasmid._worker")?;
    // The fork may have come before the import. In doubt, assume one, so that no write is lost.
    let may_be_forked = sys::is_forked().unwrap_or(true);
    if may_be_forked || worker.call_method0("is_worker")?.is_truthy()? {
        worker.call_method1("run_before_exit", (wrap_pyfunction!(close_nodes, py)?,))?;
        sys::run_before_sigterm(close_all)?;
    }
    Ok(())
}

#[pyfunction]
fn close_nodes(py: Python<'_>) {
    // A pool sends SIGTERM to a worker that is ending anyway.
    py.detach(|| sys::ignoring_sigterm(close_all));
}

/// Closes all nodes without Python, which may have shut down.
extern "C" fn close_all() {
    let began = Instant::now();
    while STARTING.load(Ordering::SeqCst) > 0 && began.elapsed() < START_PATIENCE {
        std::thread::sleep(Duration::from_millis(1));
    }
    let open: Vec<_> = logs().iter().filter_map(Weak::upgrade).collect();
    for log in open {
        // A panic must not abort the exit.
        let _ = catch_unwind(AssertUnwindSafe(|| log.close_without_python()));
    }
}
