//! The ways to block. All of them let Ctrl-C through, and let other threads and greenlets run.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use plasmid::{Error, Host};
use pyo3::prelude::*;

use crate::duration::Seconds;
use crate::error::{CallError, catch_panic};
use crate::green::Hub;
use crate::tickets::Listener;

/// The interval at which a wait that no signal ends lets Python handle signals such as Ctrl-C.
pub(crate) const SIGNAL_INTERVAL: Duration = Duration::from_millis(100);

/// The maximum time between two checks for signals. It is only a fallback: on Linux, a signal wakes
/// the main thread immediately.
const FALLBACK_SIGNAL_INTERVAL: Duration = Duration::from_millis(500);

/// The handle that is signalled whenever the result of a wait may have changed.
#[derive(Clone, Copy)]
pub(crate) enum Cause<'a> {
    /// The wait itself resets this handle.
    Own(&'a Listener),
    /// Any handle of this host will do.
    Of(&'a Host),
}

/// Calls `wait_up_to` until it returns `true` or the timeout expires. Returns `false` on timeout.
///
/// A thread waits in `wait_up_to`, without the GIL. A greenlet waits in its hub, and only calls
/// `wait_up_to` with a time of zero.
pub(crate) fn wait(
    py: Python<'_>,
    cause: Cause<'_>,
    timeout: Option<Seconds>,
    wait_up_to: impl Fn(Duration) -> Result<bool, Error> + Sync,
) -> PyResult<bool> {
    let is_done = |time| py.detach(|| catch_panic(|| Ok(wait_up_to(time)?)));
    let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout.0));
    let left =
        || deadline.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()));
    let hub = if left().is_zero() { None } else { Hub::current(py)? };
    let borrowed = match (&hub, cause) {
        (Some(_), Cause::Of(host)) => Some(Listener::new(catch_panic(|| Ok(host.news()?))?)),
        _ => None,
    };
    let listener = if let Cause::Own(own) = cause { Some(own) } else { borrowed.as_ref() };
    loop {
        let time = left().min(FALLBACK_SIGNAL_INTERVAL);
        // If the host is closed, `is_done` says so in its own way.
        let _ = borrowed.as_ref().map(|listener| listener.news.wait(Some(Duration::ZERO)));
        if is_done(if hub.is_some() { Duration::ZERO } else { time })? {
            return Ok(true);
        }
        py.check_signals()?;
        if time.is_zero() {
            return Ok(false);
        }
        if let (Some(hub), Some(listener)) = (&hub, listener) {
            hub.sleep_until(listener, time)?;
        }
    }
}

/// Runs `work` in a new thread, and waits for its result. Ctrl-C interrupts the wait, but not the
/// work.
pub(crate) fn interruptible<R: Send + 'static>(
    py: Python<'_>,
    work: impl FnOnce() -> Result<R, CallError> + Send + 'static,
) -> PyResult<Result<R, CallError>> {
    let hub = Hub::current(py)?;
    let (sender, mut receiver) = mpsc::channel();
    // Sending fails after Ctrl-C, because the receiver is gone.
    let run = move || drop(sender.send(catch_panic(work)));
    plasmid::thread_builder().spawn(run).map_err(|_| CallError::Host(Error::Threads))?;
    let time = if hub.is_some() { Duration::ZERO } else { SIGNAL_INTERVAL };
    loop {
        let receiver = &mut receiver;
        match py.detach(move || receiver.recv_timeout(time)) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Timeout) => py.check_signals()?,
            Err(RecvTimeoutError::Disconnected) => return Ok(Err(Error::Panicked.into())),
        }
        hub.as_ref().map_or(Ok(()), Hub::pause)?;
    }
}
