//! Notifications that a host has unread changes.

use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{self, Poll};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::lock::listeners::Listeners;
use crate::sys::{Instant, Sleep};
use crate::waker::Waker;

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
        Ok(News { host: self.clone(), waker, end: OnceLock::new(), is_polled: false.into() })
    }

    /// Makes the node's thread apply the next write that another node puts into shared memory, if
    /// some listener cannot wait for such writes itself.
    pub(crate) fn expect_siblings(&self) -> Result<(), Error> {
        let lock = self.lock();
        if lock.changes.needs_node()
            && let Some(siblings) = lock.siblings()?
        {
            if !lock.changes.is_bell_heard.load(Ordering::SeqCst) {
                lock.writes.wake();
            } else if siblings.request_wakeup() {
                siblings.pull(lock)?;
            }
        }
        Ok(())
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
    /// The error that a wait has returned. Later waits repeat it, even if the handle is signalled
    /// again, as a closing node does.
    end: OnceLock<Error>,
    /// Whether an event loop or a task has ever waited for this handle.
    is_polled: AtomicBool,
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
        self.on_polled();
        self.waker.wake_when_set(task);
    }

    /// From now on, makes the node's thread watch for the writes of other nodes to shared memory.
    /// An event loop cannot: it waits only for this handle's flag, and does not tell when.
    fn on_polled(&self) {
        if !self.is_polled.swap(true, Ordering::SeqCst) {
            let lock = self.host.lock();
            lock.changes.add_dependent();
            if lock.changes.is_armed() && !self.host.is_inherited() {
                lock.writes.wake();
            }
        }
    }

    /// Reads the flag only after a sleep, because a read costs a system call even if the flag is
    /// clear. A flag that is set already ends the sleep at once.
    fn wait_until(&self, timeout: Option<Duration>, until_signal: bool) -> Result<bool, Error> {
        let end = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let left = || end.map(|end| end.saturating_duration_since(Instant::now()));
        let lock = self.host.lock();
        // A forked child must not consume its parent's wakeups.
        self.host.check_process()?;
        while self.host.check_open().is_ok()
            && let Ok(Some(siblings)) = lock.siblings()
        {
            let pull = || self.waker.catch(|| drop(siblings.pull(lock)));
            if siblings.has_news() && pull() {
                return Ok(true);
            } else if left() == Some(Duration::ZERO) {
                break;
            }
            match siblings.sleep(&self.waker.flag, left()) {
                Some(Sleep::Interrupted) if until_signal => return Ok(false),
                Some(Sleep::Over) if self.take()? => return Ok(true),
                Some(Sleep::Over | Sleep::Interrupted) => {}
                Some(Sleep::Rung) if pull() => return Ok(true),
                Some(Sleep::Rung) if lock.changes.is_armed() => {}
                // No reader awaits the next change, or the sleep has failed. Wait only for the flag
                // below, so that the writes of other nodes do not keep waking this thread.
                Some(Sleep::Rung) | None => break,
            }
        }
        if left() == Some(Duration::ZERO) || self.host.check_open().is_err() {
            return self.take();
        }
        lock.changes.add_dependent();
        // Ignore the error. A host that has panicked reports that in every other call.
        let _ = self.host.expect_siblings();
        let result = self.waker.wait(left(), until_signal, || self.take());
        lock.changes.remove_dependent();
        result
    }

    /// Resets this handle, and returns whether it was signalled.
    fn take(&self) -> Result<bool, Error> {
        self.host.check_process()?;
        // Check for a close first, so that the last changes are signalled before the end.
        let (open, is_news) = (self.host.check_open(), self.waker.take());
        if let Some(error) = self.end.get() {
            return Err(error.clone());
        }
        if !is_news && let Err(error) = open {
            return Err(self.end.get_or_init(|| error).clone());
        }
        Ok(is_news)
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

impl Drop for News {
    fn drop(&mut self) {
        if *self.is_polled.get_mut() {
            self.host.lock().changes.remove_dependent();
        }
    }
}

#[cfg(unix)]
impl std::os::fd::AsFd for News {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        self.on_polled();
        self.waker.flag.descriptor()
    }
}

#[cfg(unix)]
impl std::os::fd::AsRawFd for News {
    fn as_raw_fd(&self) -> std::os::fd::RawFd {
        std::os::fd::AsFd::as_fd(self).as_raw_fd()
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
