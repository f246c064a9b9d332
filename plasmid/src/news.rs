//! Tells a program when to read the changes of a host.

#[cfg(unix)]
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, RawFd};
use std::sync::Arc;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::listeners::Listeners;
use crate::waker::Waker;

impl Host {
    /// Learn when something changes, without asking again and again. Use this together with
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

    /// As [`news`](Host::news), but only for the changes that this host makes itself.
    #[cfg(feature = "node")]
    pub(crate) fn own_news(&self) -> Result<News, Error> {
        self.news_of(&self.lock().writes)
    }

    fn news_of(&self, listeners: &Listeners) -> Result<News, Error> {
        self.check_process()?;
        // This fails if the host has panicked.
        self.read(|_| ())?;
        let waker = Arc::new(Waker::new()?);
        listeners.add(Arc::downgrade(&waker));
        // The program has read nothing yet.
        waker.wake();
        Ok(News { host: self.clone(), waker })
    }
}

/// Tells a program that its host has changed, made by [`Host::news`].
///
/// There is news when a `News` is new, and at the first change after [`Host::changes`] has returned
/// a page without [`more`](crate::Changes::more). This includes the changes that this process makes
/// itself. Sometimes there is news although nothing has changed.
///
/// On Unix, an event loop can wait for the descriptor of this object ([`AsFd`]). It becomes
/// readable when there is news. Then read all its bytes, which never blocks, and after that the
/// changes. Each part of a program that waits needs a `News` of its own.
#[derive(Debug)]
pub struct News {
    host: Host,
    waker: Arc<Waker>,
}

impl News {
    /// Wait until there is news, but no longer than `timeout`. Returns whether there is. `None`
    /// waits for ever.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] after the host was closed. Before that, this returns `true` once more, so
    /// that the program can read the last changes. [`Error::Forked`].
    pub fn wait(&self, timeout: Option<Duration>) -> Result<bool, Error> {
        self.wait_until(timeout, false)
    }

    /// As [`wait`](News::wait), but this also returns `false` after a signal handler has run, so
    /// that programs in other languages can react to Ctrl-C.
    ///
    /// # Errors
    ///
    /// As [`wait`](News::wait).
    #[doc(hidden)]
    pub fn wait_or_signal(&self, timeout: Option<Duration>) -> Result<bool, Error> {
        self.wait_until(timeout, true)
    }

    fn wait_until(&self, timeout: Option<Duration>, until_signal: bool) -> Result<bool, Error> {
        self.waker.wait(timeout, until_signal, || {
            // The pipe of a forked child is that of its parent.
            self.host.check_process()?;
            let is_news = self.waker.take();
            if !is_news {
                self.host.check_open()?;
            }
            Ok(is_news)
        })
    }

    /// Forget earlier news, and wait for the next change of this host itself from now on.
    #[cfg(feature = "node")]
    pub(crate) fn rearm(&self) -> Result<(), Error> {
        self.waker.take();
        self.host.lock().read(|_| self.host.lock().writes.arm())
    }

    /// Wake the thread that waits for this `News`.
    #[cfg(feature = "node")]
    pub(crate) fn wake(&self) {
        self.waker.wake();
    }
}

#[cfg(unix)]
impl AsFd for News {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.waker.descriptor()
    }
}

#[cfg(unix)]
impl AsRawFd for News {
    fn as_raw_fd(&self) -> RawFd {
        self.as_fd().as_raw_fd()
    }
}
