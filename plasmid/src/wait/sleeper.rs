//! The wait of an iterator between two reads.

use std::sync::Arc;

use crate::error::Error;
use crate::host::Host;
use crate::sys::Instant;
use crate::wait::news::{Interest, News};
use crate::wake::interests::Number;

/// The first wait creates both parts, so a reader that never waits costs writers nothing.
#[derive(Debug, Default)]
pub(crate) struct Sleeper {
    interest: Option<Arc<Interest>>,
    news: Option<News>,
}

impl Sleeper {
    /// The number under which the reader must say what it waits for, if it ever waits.
    pub(crate) fn number(&self) -> Option<Number> {
        self.interest.as_ref().map(|interest| interest.number)
    }

    /// Returns a handle that only the changes for this reader signal.
    pub(crate) fn new_news(&mut self, host: &Host) -> Result<News, Error> {
        host.check_process()?;
        let interest = self.interest.get_or_insert_with(|| Interest::new(host));
        News::new(host, Some(interest.clone()))
    }

    /// Waits until the reader may have something to read. Returns `false` at once if `end` has
    /// passed.
    pub(crate) fn until_news(&mut self, host: &Host, end: Option<Instant>) -> Result<bool, Error> {
        let left = end.map(|end| end.saturating_duration_since(Instant::now()));
        if left.is_some_and(|left| left.is_zero()) {
            return Ok(false);
        }
        let news = match self.news.take() {
            Some(news) => news,
            None => self.new_news(host)?,
        };
        match self.news.insert(news).wait(left) {
            // The next read yields the last changes, and then reports the close.
            Ok(_) | Err(Error::Closed) => Ok(true),
            Err(error) => Err(error),
        }
    }
}
