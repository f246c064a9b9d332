//! Notifications that a host has unread changes.

use std::future::poll_fn;
use std::sync::{Arc, OnceLock};
use std::task::{self, Poll};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::sys::Instant;
use crate::wait::event_loop::Outcome;
use crate::wait::listeners::Listeners;
use crate::wait::waker::Waker;

impl Host {
    /// Returns a handle for waiting until the host changes, without polling. Use it together with
    /// [`changes`](Host::changes):
    ///
    /// ```
    /// # use plasmid::{Config, Filter, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.set("color", "red")?;
    ///
    /// let news = host.news()?;
    /// # let writer = host.clone();
    /// # std::thread::spawn(move || writer.close());
    /// let mut cursor = None;
    /// while news.wait(None).is_ok() {
    ///     loop {
    ///         let changes = host.changes(cursor.as_deref(), 100, Filter::default())?;
    ///         for change in &changes {
    ///             println!("{change:?}");
    ///         }
    ///         cursor = Some(changes.cursor);
    ///         if !changes.more {
    ///             break;
    ///         }
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Forked`] and [`Error::Panicked`]. [`Error::Descriptors`] if the process has too
    /// many open files.
    pub fn news(&self) -> Result<News, Error> {
        self.news_of(&self.lock().changes)
    }

    /// Like [`news`](Host::news), but notifies only of local writes.
    #[cfg(feature = "node")]
    pub(crate) fn own_news(&self) -> Result<News, Error> {
        self.news_of(&self.lock().writes)
    }

    fn news_of(&self, listeners: &Listeners) -> Result<News, Error> {
        self.check_process()?;
        // Fail early if the lock is poisoned.
        self.read(|_| ())?;
        let waker = Arc::new(Waker::new()?);
        listeners.add(Arc::downgrade(&waker));
        // Start signalled, so that the caller reads the existing state.
        waker.wake();
        Ok(News { host: self.clone(), waker, end: OnceLock::new() })
    }
}

/// A handle for waiting until a host changes, returned by [`Host::news`].
///
/// A `News` starts out signalled. It is signalled again at the first change, local or remote, after
/// [`Host::changes`] has returned a page without [`more`](crate::Changes::more). Spurious wakeups
/// are possible. A node also signals it for each event and each step towards readiness, so an event
/// loop needs no other descriptor.
///
/// A thread calls [`wait`](News::wait), and a task calls [`wait_async`](News::wait_async). Each
/// waiting thread or task needs its own `News`.
///
/// On Unix, an event loop can also poll its file descriptor (`AsFd`). When the descriptor is
/// readable, first drain it, which never blocks, and then read the changes.
#[derive(Debug)]
pub struct News {
    host: Host,
    waker: Arc<Waker>,
    /// The error that a wait has returned. It stays, although a closing node signals its end later.
    end: OnceLock<Error>,
}

impl News {
    /// Waits until this handle is signalled, and resets it. Returns `false` on timeout. A `timeout`
    /// of `None` waits forever.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] after the host was closed. Before that, this returns `true` once more, so
    /// that the program can read the last changes. [`Error::Forked`]. In WebAssembly,
    /// [`Error::TimedOut`] if the call would block.
    pub fn wait(&self, timeout: Option<Duration>) -> Result<bool, Error> {
        self.wait_until(timeout, false)
    }

    /// Like [`wait`](News::wait), but also returns `false` after a signal handler has run, so that
    /// language bindings can react to Ctrl-C.
    ///
    /// # Errors
    ///
    /// Same as [`wait`](News::wait).
    #[doc(hidden)]
    pub fn wait_or_signal(&self, timeout: Option<Duration>) -> Result<bool, Error> {
        self.wait_until(timeout, true)
    }

    /// Like [`wait`](News::wait) without a timeout, for a task of any async runtime. Cancelling
    /// the future loses no signal.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] and [`Error::Forked`], as in [`wait`](News::wait).
    pub async fn wait_async(&self) -> Result<(), Error> {
        poll_fn(|context| {
            if self.wait(Some(Duration::ZERO))? {
                return Poll::Ready(Ok(()));
            }
            self.wake_when_signalled(context.waker());
            Poll::Pending
        })
        .await
    }

    /// Wakes `task` once, as soon as this handle is signalled, and does not reset the handle.
    /// Language bindings use it where there is no descriptor.
    ///
    /// The thread that changes the host wakes `task`, and may hold the host's lock meanwhile. So
    /// waking must neither block nor use the host.
    #[doc(hidden)]
    pub fn wake_when_signalled(&self, task: &task::Waker) {
        self.waker.wake_when_set(task);
    }

    fn wait_until(&self, timeout: Option<Duration>, until_signal: bool) -> Result<bool, Error> {
        let end = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        // A forked child must not touch the sockets of its parent.
        let can_run = || timeout != Some(Duration::ZERO) && self.host.check_open().is_ok();
        while let Some(event_loop) = self.host.lock().event_loop().filter(|_| can_run()) {
            match event_loop.run_until(&self.waker, end) {
                Outcome::Woken => return Ok(true),
                Outcome::Interrupted if until_signal => return Ok(false),
                Outcome::Interrupted => {}
                Outcome::Other => break,
            }
        }
        let left = end.map(|end| end.saturating_duration_since(Instant::now()));
        self.waker.wait(left, until_signal, || {
            // A forked child shares the pipe, and must not consume its parent's wakeups.
            self.host.check_process()?;
            // In this order, so that the last changes are signalled before the end.
            let (open, is_news) = (self.host.check_open(), self.waker.take());
            self.end.get().cloned().map_or(Ok(()), Err)?;
            if !is_news {
                open.map_err(|error| self.end.get_or_init(|| error).clone())?;
            }
            Ok(is_news)
        })
    }

    /// Discards pending wakeups, and requests one for the next local write.
    #[cfg(feature = "node")]
    pub(crate) fn rearm(&self) -> Result<(), Error> {
        self.waker.take();
        self.arm()
    }

    /// Requests a wakeup for the next local write. Fails in a forked child.
    #[cfg(feature = "node")]
    pub(crate) fn arm(&self) -> Result<(), Error> {
        self.host.check_process()?;
        self.host.lock().read(|_| self.host.lock().writes.arm())
    }

    /// The flag that is set while this `News` is signalled.
    #[cfg(feature = "node")]
    pub(crate) fn flag(&self) -> &crate::sys::Flag {
        &self.waker.flag
    }

    /// Signals this handle, as a change would. So another thread can end a wait, for example to
    /// stop the waiting thread. This does nothing in a forked child.
    pub fn wake(&self) {
        if self.host.check_process().is_ok() {
            self.waker.wake();
        }
    }
}

#[cfg(unix)]
impl std::os::fd::AsFd for News {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        self.waker.flag.descriptor()
    }
}

#[cfg(unix)]
impl std::os::fd::AsRawFd for News {
    fn as_raw_fd(&self) -> std::os::fd::RawFd {
        self.waker.flag.descriptor().as_raw_fd()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_handle_that_has_reported_the_end_stays_closed() {
        let host = Host::new("a", crate::Config::default()).expect("a host");
        let news = host.news().expect("a notifier");
        host.close().expect("a host without a file");
        assert_eq!(news.wait(None), Ok(true));
        assert_eq!(news.wait(None), Err(Error::Closed));
        host.lock().changes.wake();
        assert_eq!(news.wait(None), Err(Error::Closed));
    }
}
