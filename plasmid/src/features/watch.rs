//! The iterator over the changes of a host, which the bindings wrap too.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use plasmid_core::{Change, Filter};

use crate::error::Error;
use crate::features::changes::Changes;
use crate::host::Host;
use crate::sys::Instant;
use crate::wait::news::News;
use crate::wait::sleeper::Sleeper;

/// The number of changes that a reader buffers. Each can hold a value of a megabyte.
const PAGE_SIZE: usize = 64;

impl Host {
    /// Returns an iterator that yields the host's current state, and then waits for its changes.
    /// It ends when the host is closed and all changes are read.
    ///
    /// ```
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.shared().set("flags/sale", "on")?;
    /// # host.close()?;
    /// for item in host.watch().prefix("flags/") {
    ///     println!("{:?}", item?.change());
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn watch(&self) -> Watch {
        Watch {
            host: self.clone(),
            prefix: Vec::new(),
            participant: None,
            cursor: None,
            page_size: PAGE_SIZE,
            page: None,
            position: 0,
            sleeper: Sleeper::default(),
            has_failed: false,
        }
    }
}

/// An iterator over the changes of a host, returned by [`Host::watch`].
///
/// A slow reader costs no memory: if a key changes several times, it gets only the newest value.
/// The iterator ends after an error.
#[derive(Debug)]
#[must_use]
pub struct Watch {
    host: Host,
    prefix: Vec<u8>,
    participant: Option<Vec<u8>>,
    page_size: usize,
    /// The position before `page`.
    cursor: Option<Vec<u8>>,
    page: Option<Arc<Changes>>,
    /// The number of changes of `page` that have been yielded.
    position: usize,
    sleeper: Sleeper,
    has_failed: bool,
}

/// One change, as yielded by a [`Watch`].
#[derive(Clone)]
pub struct WatchItem {
    page: Arc<Changes>,
    position: usize,
}

impl WatchItem {
    /// The change.
    pub fn change(&self) -> Change<'_> {
        self.page.get(self.position).expect("a watch yields only positions in its page")
    }
}

impl fmt::Debug for WatchItem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.change().fmt(f)
    }
}

impl Watch {
    /// Selects only the keys with this prefix. Changes without a key, such as joins, still appear.
    pub fn prefix(self, prefix: impl AsRef<[u8]>) -> Self {
        self.forget_sleep();
        Watch { prefix: prefix.as_ref().to_vec(), ..self }
    }

    /// Selects only the changes of this participant, and the shared keys that it wrote last.
    pub fn participant(self, id: impl AsRef<[u8]>) -> Self {
        Watch { participant: Some(id.as_ref().to_vec()), ..self }
    }

    /// Sets about how many changes are copied from the host at a time.
    #[doc(hidden)]
    pub fn page_size(self, page_size: usize) -> Self {
        Watch { page_size, ..self }
    }

    /// Continues from the [`cursor`](Watch::cursor) of an earlier iterator of this host.
    pub fn resume(self, cursor: impl AsRef<[u8]>) -> Self {
        self.forget_sleep();
        Watch { cursor: Some(cursor.as_ref().to_vec()), page: None, ..self }
    }

    /// Makes the next read start at the reader's own cursor.
    fn forget_sleep(&self) {
        if let Some(reader) = self.sleeper.number()
            && !self.host.is_inherited()
        {
            self.host.lock().with_interests(|all| all.rise(reader));
        }
    }

    /// The position to [`resume`](Watch::resume) from. It lags behind the last change that was
    /// yielded, so a resumed reader may get some changes again, but misses none.
    pub fn cursor(&self) -> Option<&[u8]> {
        self.cursor.as_deref()
    }

    /// Like [`cursor`](Watch::cursor), but after the changes that the watch has slept through.
    #[doc(hidden)]
    pub fn latest_cursor(&self) -> Option<Vec<u8>> {
        if self.page.is_none()
            && !self.host.is_inherited()
            && let Some(reader) = self.sleeper.number()
            && let Some(skip_to) = self.host.lock().with_interests(|all| all.skip_of(reader))
        {
            return Some(skip_to);
        }
        self.cursor.clone()
    }

    /// The number of changes that are read from the host, but not yielded yet. If it is not 0, the
    /// next call does not touch the host.
    pub fn buffered(&self) -> usize {
        self.page.as_ref().map_or(0, |page| page.len() - self.position)
    }

    /// Returns a handle for an event loop. Unlike that of [`Host::news`], it is signalled only when
    /// this reader may have something to read.
    ///
    /// # Errors
    ///
    /// Same as [`Host::news`].
    pub fn news(&mut self) -> Result<News, Error> {
        self.sleeper.new_news(&self.host)
    }

    /// Returns the next change, or `None` if there is none now. An event loop then waits for a
    /// [`News`] that it has created before this call.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] once the host is closed and all changes are read. [`Error::Forked`]
    /// likewise in a forked child. Otherwise the same as [`Host::changes`].
    pub fn try_next(&mut self) -> Result<Option<WatchItem>, Error> {
        self.host.check_readable()?;
        if self.buffered() == 0 {
            self.read_page()?;
        }
        let Some(page) = self.page.clone() else { return Ok(None) };
        self.position += 1;
        Ok(Some(WatchItem { page, position: self.position - 1 }))
    }

    fn read_page(&mut self) -> Result<(), Error> {
        if let Some(page) = self.page.take() {
            self.cursor = Some(page.cursor.clone());
        }
        // Check for a close before reading. Otherwise a last write just before it could be missed.
        let open = self.host.check_open();
        let page = self.page_at_cursor()?;
        if page.is_empty() {
            self.cursor = Some(page.cursor);
            return open;
        }
        self.page = Some(Arc::new(page));
        self.position = 0;
        Ok(())
    }

    fn page_at_cursor(&self) -> Result<Changes, Error> {
        let filter = Filter { prefix: &self.prefix, participant: self.participant.as_deref() };
        let cursor = self.cursor.as_deref();
        self.host.next_changes_for(self.sleeper.number(), cursor, self.page_size, filter)
    }

    /// Returns the next changes, or none. A binding calls this instead of
    /// [`try_next`](Watch::try_next), and finds out by itself whether the host is closed.
    ///
    /// # Errors
    ///
    /// Same as [`Host::changes`].
    #[doc(hidden)]
    pub fn next_page(&mut self) -> Result<Changes, Error> {
        let page = self.page_at_cursor()?;
        self.cursor = Some(page.cursor.clone());
        Ok(page)
    }

    /// Waits up to `timeout` for the next change.
    ///
    /// # Errors
    ///
    /// Same as [`try_next`](Watch::try_next) and [`Host::news`].
    pub fn next_timeout(&mut self, timeout: Duration) -> Result<Option<WatchItem>, Error> {
        let end = Instant::now().checked_add(timeout);
        loop {
            let next = self.try_next()?;
            if next.is_some() || !self.sleeper.until_news(&self.host, end)? {
                return Ok(next);
            }
        }
    }
}

impl Iterator for Watch {
    type Item = Result<WatchItem, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        let next = self.next_timeout(Duration::MAX);
        self.has_failed = next.is_err();
        next.transpose().filter(|next| !matches!(next, Err(Error::Closed)))
    }
}
