//! The iterator over the differences of a live view.

use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::live::diff::Diff;
use crate::live::follow::Followed;
use crate::sys::Instant;
use crate::wait::pause::Pause;

/// An iterator that waits for the differences of a view, returned by
/// [`Live::diffs`](crate::Live::diffs). It ends when the host is closed, or after an error.
///
/// A difference is never empty. A slow reader gets one for all that it has missed.
#[derive(Debug)]
#[must_use]
pub struct Diffs {
    host: Host,
    /// The state after the last difference.
    followed: Followed,
    is_first: bool,
    pause: Pause,
    has_failed: bool,
}

impl Diffs {
    pub(super) fn new(host: Host, followed: Followed) -> Self {
        Diffs { host, followed, is_first: true, pause: Pause::default(), has_failed: false }
    }

    /// Returns the next difference, or `None` if there is none now. An event loop then waits for a
    /// [`News`](crate::News) of the host, which it has created before this call.
    ///
    /// # Errors
    ///
    /// Same as [`Watch::try_next`](crate::Watch::try_next).
    pub fn try_next(&mut self) -> Result<Option<Diff>, Error> {
        // Check before reading. Otherwise a write between the read and the close would be missed.
        let open = self.host.check_open();
        let mut diff = self.followed.update(&self.host)?;
        if std::mem::take(&mut self.is_first) {
            diff = Diff { added: self.followed.entries().collect(), ..Diff::default() };
        }
        if diff == Diff::default() { open.map(|()| None) } else { Ok(Some(diff)) }
    }

    /// Waits up to `timeout` for the next difference.
    ///
    /// # Errors
    ///
    /// Same as [`Watch::next_timeout`](crate::Watch::next_timeout).
    pub fn next_timeout(&mut self, timeout: Duration) -> Result<Option<Diff>, Error> {
        let end = Instant::now().checked_add(timeout);
        loop {
            let next = self.try_next()?;
            if next.is_some() || !self.pause.until_news(&self.host, end)? {
                return Ok(next);
            }
        }
    }
}

impl Iterator for Diffs {
    type Item = Result<Diff, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        let next = self.next_timeout(Duration::MAX);
        self.has_failed = next.is_err();
        next.transpose().filter(|next| !matches!(next, Err(Error::Closed)))
    }
}
