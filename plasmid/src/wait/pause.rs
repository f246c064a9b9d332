//! The wait of an iterator between two reads of the change feed.

use crate::error::Error;
use crate::host::Host;
use crate::sys::Instant;
use crate::wait::news::News;

/// The first wait creates the notifier, so a reader that never waits is never signalled.
#[derive(Debug, Default)]
pub(crate) struct Pause(Option<News>);

impl Pause {
    /// Waits until the host may have changed. Returns `false` at once if `end` has passed.
    pub(crate) fn until_news(&mut self, host: &Host, end: Option<Instant>) -> Result<bool, Error> {
        let left = end.map(|end| end.saturating_duration_since(Instant::now()));
        if left.is_some_and(|left| left.is_zero()) {
            return Ok(false);
        }
        let news = match &self.0 {
            Some(news) => news,
            None => self.0.insert(host.news()?),
        };
        match news.wait(left) {
            // The next read yields the last changes, and then reports the close.
            Ok(_) | Err(Error::Closed) => Ok(true),
            Err(error) => Err(error),
        }
    }
}
