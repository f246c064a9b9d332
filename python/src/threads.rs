//! Thread-safe access to hosts, streams and batches, and the handling of the GIL.
//!
//! Two rules prevent deadlocks. A thread releases the GIL (PyO3 calls this "detaching") before it
//! waits for a lock or a disk. And a thread that holds a lock touches no Python object, because
//! that can run the garbage collector, which can run arbitrary code.
//!
//! The compiler helps with the second rule: the closures here are `Send`, so they cannot capture
//! the token `Python<'_>`, which every use of a Python object needs. Do not call `Python::attach`
//! in them.

use std::sync::{Arc, LockResult, Mutex, MutexGuard, PoisonError, TryLockError};
use std::time::Instant;

use plasmid::{Throttle, core};
use pyo3::prelude::*;
use pyo3::sync::MutexExt;

use crate::error::{CallError, catch_panic};
use crate::exit::is_python_ending;
use crate::node_log::{self, NodeLog};
use crate::text::OutputType;
use crate::wait::interruptible;

/// A reference-counted host. Dropping the last handle closes the host.
#[derive(Clone)]
pub(crate) struct HostHandle {
    owner: Arc<HostOwner>,
    pub(crate) output: OutputType,
}

struct HostOwner {
    host: plasmid::Host,
    /// The node that gossips for the host. It is closed together with the host.
    node: Option<Arc<NodeLog>>,
    /// Limits the lines that this binding adds to the log. The host limits its own warnings.
    throttle: Mutex<Throttle>,
    created: Instant,
}

impl Drop for HostOwner {
    fn drop(&mut self) {
        // Python holds the GIL while it drops objects, so release it for the close. If the
        // interpreter has already shut down, the host's own `Drop` closes it.
        Python::try_attach(|py| {
            let closed = py.detach(|| catch_panic(|| Ok(self.close()?)));
            // Python can drop objects while an exception propagates. Logging runs Python code,
            // which is not allowed with a pending exception. So save and restore the exception.
            let pending = PyErr::take(py);
            match closed {
                Ok(()) => self.log_new_warnings(py),
                Err(error) => self.log_error(py, &error),
            }
            if let Some(error) = pending {
                error.restore(py);
            }
        });
    }
}

impl HostOwner {
    fn close(&self) -> Result<(), plasmid::Error> {
        match &self.node {
            Some(log) if is_python_ending() => log.close_and_print(),
            Some(log) => log.node.close(),
            None => self.host.close(),
        }
    }

    /// Logs the new warnings of a host without a node. A node has its own log. If another thread
    /// has locked the host, the warnings wait for the next call.
    fn log_new_warnings(&self, py: Python<'_>) {
        while self.node.is_none()
            && let Some(text) = self.host.try_take_lost_writes()
        {
            self.log(py, &text);
        }
    }

    /// Logs file errors, and messages with the wrong cluster or secret. Programs often catch these
    /// exceptions without showing them.
    #[cold]
    fn log_error(&self, py: Python<'_>, error: &CallError) {
        match error {
            CallError::Host(error @ plasmid::Error::File { .. }) => {
                self.warn(py, &error.to_string())
            }
            CallError::Host(plasmid::Error::Host(core::Error::Foreign)) => {
                self.warn(py, "refused a message of another cluster: check the option `cluster`");
            }
            CallError::Host(plasmid::Error::Host(core::Error::Unsealed)) => {
                self.warn(
                    py,
                    "refused a message that is not sealed: if its sender belongs to this cluster, \
                     it needs the option `secrets`",
                );
            }
            CallError::Host(plasmid::Error::Host(core::Error::UnknownSecret)) => self.warn(
                py,
                "refused a message that is sealed with a secret that is not in the keyring: if \
                 its sender belongs to this cluster, compare the option `secrets` of both hosts",
            ),
            _ => {}
        }
    }

    fn warn(&self, py: Python<'_>, text: &str) {
        self.warn_about(py, text, text);
    }

    fn warn_about(&self, py: Python<'_>, subject: &str, text: &str) {
        let mut throttle = self.throttle.lock().unwrap_or_else(PoisonError::into_inner);
        let is_allowed = throttle.allows(subject, self.created.elapsed());
        // A log handler can call the host, so no lock may be held.
        drop(throttle);
        if is_allowed {
            self.log(py, text);
        }
    }

    #[cold]
    fn log(&self, py: Python<'_>, text: &str) {
        // The id cannot be read if a panic has poisoned the host.
        if let Ok(id) = self.host.read(|host| host.id().to_vec()) {
            node_log::call(py, "warn", (OutputType::Text.copy(&id), text));
        }
    }
}

impl HostHandle {
    pub(crate) fn new(host: plasmid::Host, node: Option<Arc<NodeLog>>, output: OutputType) -> Self {
        host.keep_warnings();
        let owner = HostOwner { host, node, throttle: Mutex::default(), created: Instant::now() };
        HostHandle { owner: Arc::new(owner), output }
    }

    /// Logs a warning, unless one about the same `subject` is recent.
    pub(crate) fn warn_about(&self, py: Python<'_>, subject: &str, text: &str) {
        self.owner.warn_about(py, subject, text);
    }

    /// Runs a quick read. Keeps the GIL unless the host is locked, because releasing the GIL would
    /// take longer than the read.
    pub(crate) fn read<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&core::Host) -> R + Send,
    ) -> Result<R, CallError> {
        match catch_panic(|| Ok(self.inner().try_read(work)?))? {
            Ok(result) => Ok(result),
            Err(work) => self.detached(py, |host| Ok(host.read(work)?)),
        }
    }

    /// Runs a read for a `repr`. It logs nothing, because a log handler may be the caller.
    pub(crate) fn read_quietly<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&core::Host) -> R + Send,
    ) -> Result<R, CallError> {
        py.detach(|| catch_panic(|| Ok(self.inner().read(work)?)))
    }

    /// Runs a quick change. Keeps the GIL unless it has to wait for the lock or the disk.
    pub(crate) fn change<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&mut core::Host) -> Result<R, core::Error> + Send,
    ) -> Result<R, CallError> {
        self.change_or(py, work, |work| self.change_detached(py, work))
    }

    /// Runs a quick change, or calls `wait` if that would wait for the lock or the disk.
    #[inline]
    pub(crate) fn change_or<R, W: FnOnce(&mut core::Host) -> Result<R, core::Error>>(
        &self,
        py: Python<'_>,
        work: W,
        wait: impl FnOnce(W) -> Result<R, CallError>,
    ) -> Result<R, CallError> {
        match catch_panic(|| Ok(self.inner().try_change(work)?)) {
            Ok(Ok(result)) => Ok(result?),
            Ok(Err(work)) => wait(work),
            Err(error) => self.log_if_error(py, Err(error)),
        }
    }

    /// Runs a change without the GIL, so that other Python threads can run.
    pub(crate) fn change_detached<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&mut core::Host) -> Result<R, core::Error> + Send,
    ) -> Result<R, CallError> {
        self.detached(py, |host| Ok(host.change(work)??))
    }

    /// Runs `work` without the GIL, so that other Python threads can run.
    pub(crate) fn detached<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&plasmid::Host) -> Result<R, CallError> + Send,
    ) -> Result<R, CallError> {
        self.log_if_error(py, py.detach(|| catch_panic(|| work(self.inner()))))
    }

    /// Returns `result` unchanged, after passing its error to [`HostOwner::log_error`].
    pub(crate) fn log_if_error<R>(
        &self,
        py: Python<'_>,
        result: Result<R, CallError>,
    ) -> Result<R, CallError> {
        result.inspect_err(|error| self.owner.log_error(py, error))
    }

    /// Logs the warnings that a received message or a tick has caused.
    pub(crate) fn log_new_warnings(&self, py: Python<'_>) {
        self.owner.log_new_warnings(py);
    }

    /// Logs a warning, at most once a minute.
    pub(crate) fn warn(&self, py: Python<'_>, text: &str) {
        self.owner.warn(py, text);
    }

    /// Closes the host, and its node if it has one.
    pub(crate) fn close(&self, py: Python<'_>) -> PyResult<()> {
        let result = match self.owner.node.clone() {
            // Closing a node can wait for peers, so allow Ctrl-C.
            Some(log) if !self.is_forked() => {
                let node = log.node.clone();
                let result = interruptible(py, move || Ok(node.close()?))?;
                // The process may end at once, before the logging thread has run.
                log.flush(py)?;
                result
            }
            _ => py.detach(|| catch_panic(|| Ok(self.inner().close()?))),
        };
        Ok(self.log_if_error(py, result).map(|()| self.owner.log_new_warnings(py))?)
    }

    /// Closes the host at the end of a `with` block. Does nothing in a forked child, because the
    /// parent owns the host.
    pub(crate) fn close_unless_forked(&self, py: Python<'_>) -> PyResult<()> {
        if self.is_forked() { Ok(()) } else { self.close(py) }
    }

    /// Fails in a forked child, which must not take what was buffered for its parent.
    pub(crate) fn check_process(&self) -> Result<(), CallError> {
        if self.is_forked() { Err(plasmid::Error::Forked.into()) } else { Ok(()) }
    }

    fn is_forked(&self) -> bool {
        self.inner().is_inherited()
    }

    /// The underlying host. Release the GIL before any call that can block.
    pub(crate) fn inner(&self) -> &plasmid::Host {
        &self.owner.host
    }

    /// Returns an error if the host is closed, or belongs to the parent process.
    pub(crate) fn check_open(&self) -> Result<(), CallError> {
        Ok(self.inner().check_open()?)
    }
}

/// A mutex that never blocks while holding the GIL. A panic poisons it: every later call returns an
/// error.
pub(crate) struct Locked<T> {
    mutex: Mutex<T>,
    process: u32,
}

impl<T: Send> Locked<T> {
    pub(crate) fn new(value: T) -> Self {
        Locked { mutex: Mutex::new(value), process: std::process::id() }
    }

    /// Fails if a thread of the parent process may hold the mutex. It would never release it.
    fn check_fork(&self) -> Result<(), plasmid::Error> {
        let is_held = matches!(self.mutex.try_lock(), Err(TryLockError::WouldBlock));
        if is_held && self.process != std::process::id() {
            return Err(plasmid::Error::Forked);
        }
        Ok(())
    }

    /// Runs quick `work` on the value. Keeps the GIL, except while waiting for the mutex.
    pub(crate) fn attached<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&mut T) -> R + Send,
    ) -> Result<R, CallError> {
        self.check_fork()?;
        locked(self.mutex.lock_py_attached(py), |value| Ok(work(value)))
    }

    /// Runs `work` on the value without the GIL, so that other Python threads can run.
    pub(crate) fn detached<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&mut T) -> Result<R, CallError> + Send,
    ) -> Result<R, CallError> {
        self.check_fork()?;
        py.detach(|| locked(self.mutex.lock(), work))
    }

    /// Like [`detached`](Locked::detached), but returns [`CallError::Busy`] instead of waiting for
    /// the mutex.
    pub(crate) fn try_detached<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&mut T) -> Result<R, CallError> + Send,
    ) -> Result<R, CallError> {
        py.detach(|| match self.mutex.try_lock() {
            Ok(guard) => locked(Ok(guard), work),
            Err(TryLockError::Poisoned(error)) => locked(Err(error), work),
            Err(TryLockError::WouldBlock) => Err(CallError::Busy),
        })
    }
}

fn locked<T, R>(
    lock: LockResult<MutexGuard<'_, T>>,
    work: impl FnOnce(&mut T) -> Result<R, CallError>,
) -> Result<R, CallError> {
    let mut guard = lock.map_err(|_| plasmid::Error::Panicked)?;
    // The closure owns the guard, so that a panic drops the guard and poisons the mutex.
    catch_panic(move || work(&mut guard))
}
