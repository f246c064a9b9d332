//! Notifications that a host has unread changes.

use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, PoisonError};
use std::task::{self, Poll};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::sys::{EndedPipe, HAS_PIPES, Pipe, Sleep};
use crate::wait::deadline::WaitDeadline;
use crate::wake::interests::{Interests, Number};
use crate::wake::signal::Signal;
use crate::wake::tickets::Tickets;
use crate::wake::wakeups::SiblingWrites as _;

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
        News::new(self, None)
    }

    fn share_stand_in(&self) -> Result<Arc<EndedPipe>, Error> {
        let mut shared = self.stand_in().lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(pipe) = shared.upgrade() {
            return Ok(pipe);
        }
        let pipe = Arc::new(EndedPipe::new().map_err(|_| Error::Descriptors)?);
        *shared = Arc::downgrade(&pipe);
        Ok(pipe)
    }
}

/// The place of a selective reader among those of its host. It lasts as long as the reader, or any
/// of its handles.
#[derive(Debug)]
pub(crate) struct Interest {
    host: Host,
    pub(super) number: Number,
}

impl Interest {
    pub(super) fn new(host: &Host) -> Arc<Self> {
        let number = host.lock().with_interests(Interests::add);
        Arc::new(Interest { host: host.clone(), number })
    }
}

impl Drop for Interest {
    fn drop(&mut self) {
        if !self.host.is_inherited() {
            self.host.lock().with_interests(|all| all.remove(self.number));
        }
    }
}

/// A handle for waiting until a host changes, returned by [`Host::news`].
///
/// A `News` starts out signalled. It is signalled again at the first change, local or remote, after
/// [`Host::changes`] has returned a page without [`more`](crate::Changes::more). Spurious wakeups
/// are possible. A node also signals it for each event and each step towards readiness, so an event
/// loop needs no other descriptor. The handle of a reader, such as [`Watch::news`], is signalled
/// only for that reader.
///
/// A thread calls [`wait`](News::wait), and a task calls [`wait_async`](News::wait_async). Each
/// waiting thread or task needs its own `News`.
///
/// On Unix, an event loop can also poll its file descriptor, which `descriptor` or `AsFd` opens.
/// When the descriptor is readable, first drain it, which never blocks, and then read the changes.
///
/// [`Watch::news`]: crate::Watch::news
#[derive(Debug)]
pub struct News {
    host: Host,
    signal: Arc<Signal>,
    interest: Option<Arc<Interest>>,
    /// What `as_fd` returns if it cannot open a pipe. All handles of the host share it.
    #[allow(dead_code, reason = "only Unix has `as_fd`")]
    stand_in: Arc<EndedPipe>,
    /// The error that a wait has returned. Later waits repeat it, even if the handle is signalled
    /// again, as a closing node does.
    end: OnceLock<Error>,
    /// Whether an event loop or a task has ever waited for this handle.
    is_polled: AtomicBool,
}

impl News {
    pub(super) fn new(host: &Host, interest: Option<Arc<Interest>>) -> Result<News, Error> {
        host.check_process()?;
        // Fail early if the lock is poisoned.
        host.read(|_| ())?;
        let stand_in = host.share_stand_in()?;
        let lock = host.lock();
        let signal = match &interest {
            None => lock.wakeups.add_reader(),
            Some(interest) => {
                let signal = lock.wakeups.add_selective_reader();
                lock.with_interests(|all| all.add_signal(interest.number, &signal));
                signal
            }
        };
        let (end, is_polled) = Default::default();
        Ok(News { host: host.clone(), signal, interest, stand_in, end, is_polled })
    }

    /// Returns a new handle for the same changes.
    ///
    /// # Errors
    ///
    /// Same as [`Host::news`].
    #[doc(hidden)]
    pub fn another(&self) -> Result<News, Error> {
        News::new(&self.host, self.interest.clone())
    }

    /// Returns a new list of tickets, which signals this handle when one is posted.
    #[doc(hidden)]
    #[must_use]
    pub fn tickets(&self) -> Arc<Tickets> {
        Tickets::setting(self.signal.clone())
    }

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
        if self.host.is_inherited() {
            // No change will come, and the task's next wait says why.
            return task.wake_by_ref();
        }
        self.on_polled();
        self.signal.wake_when_set(task);
    }

    /// Returns a descriptor that is readable while this handle is signalled. The first call opens
    /// it, and the handle owns it. Only Unix has descriptors.
    ///
    /// # Errors
    ///
    /// [`Error::Descriptors`] if the process has too many open files.
    pub fn descriptor(&self) -> Result<Option<i32>, Error> {
        if !HAS_PIPES {
            return Ok(None);
        }
        Ok(Some(self.pipe()?.number()))
    }

    fn pipe(&self) -> Result<&Pipe, Error> {
        let pipe = self.signal.pipe()?;
        if !self.host.is_inherited() {
            self.on_polled();
        }
        Ok(pipe)
    }

    fn on_polled(&self) {
        if !self.is_polled.swap(true, Ordering::SeqCst) {
            let lock = self.host.lock();
            lock.wakeups.add_dependent(lock);
        }
    }

    fn wait_until(&self, timeout: Option<Duration>, until_signal: bool) -> Result<bool, Error> {
        let deadline = WaitDeadline::after(timeout);
        let lock = self.host.lock();
        let mut is_interrupted = false;
        loop {
            // A forked child must not consume its parent's wakeups.
            self.host.check_process()?;
            lock.pull();
            if self.take()? {
                return Ok(true);
            }
            if deadline.has_passed() || is_interrupted && until_signal {
                return Ok(false);
            }
            let sleep = lock.wakeups.sleep(&self.signal, lock, deadline.left())?;
            is_interrupted = sleep == Sleep::Interrupted;
        }
    }

    /// Resets this handle, and returns whether it was signalled.
    fn take(&self) -> Result<bool, Error> {
        // Check for a close first, so that the last changes are signalled before the end.
        let open = self.host.check_open();
        let is_news = self.signal.take();
        if let Some(error) = self.end.get() {
            return Err(error.clone());
        }
        if !is_news && let Err(error) = open {
            return Err(self.end.get_or_init(|| error).clone());
        }
        Ok(is_news)
    }

    /// Signals this handle, as a change would. So another thread can end a wait, for example to
    /// stop the waiting thread. This does nothing in a forked child.
    pub fn wake(&self) {
        if self.host.check_process().is_ok() {
            self.signal.set();
        }
    }
}

impl Drop for News {
    fn drop(&mut self) {
        if *self.is_polled.get_mut() && !self.host.is_inherited() {
            self.host.lock().wakeups.remove_dependent();
        }
    }
}

/// Like [`News::descriptor`]. If that fails, the result is always readable, and all waits return
/// the error.
#[cfg(unix)]
impl std::os::fd::AsFd for News {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        match self.pipe() {
            Ok(pipe) => pipe.descriptor(),
            Err(error) => {
                let _ = self.end.set(error);
                self.stand_in.descriptor()
            }
        }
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
        host.lock().wakeups.wake_readers();
        assert_eq!(news.wait(None), Err(Error::Closed));
    }
}
