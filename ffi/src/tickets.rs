//! Tickets: they tell an event loop which of its many readers to read.

use std::time::Duration;

use plasmid::{Error, News};

use crate::boundary::{Out, from_c};
use crate::handle::Ref;
use crate::news::plasmid_news;
use crate::status::{Failure, Outcome, plasmid_status};

/// Tells when one reader may have something to read.
#[derive(Default)]
pub(crate) struct OwnNews {
    /// The first request for a ticket creates it.
    news: Option<News>,
    /// Whether the last read has found nothing. Only such a reader is signalled.
    pub(crate) is_at_end: bool,
}

impl OwnNews {
    /// Call this before the reader asks the host for more.
    pub(crate) fn reset(&self) {
        if let Some(news) = &self.news {
            // The read reports any error.
            let _ = news.wait(Some(Duration::ZERO));
        }
    }

    /// Posts `ticket` to `notifier` as soon as the reader may have something.
    pub(crate) fn post(
        &mut self,
        create: impl FnOnce() -> Result<News, Error>,
        notifier: Ref<'_, plasmid_news>,
        ticket: u64,
    ) -> Outcome {
        let tickets = notifier.try_compute(|it| Ok(it.tickets.clone()))?;
        tickets.check_process()?;
        let news = match &self.news {
            Some(news) => news,
            None => self.news.insert(create()?),
        };
        if !self.is_at_end {
            news.wake();
        }
        news.wake_when_signalled(&tickets.waker(ticket));
        Ok(())
    }
}

/// Take the oldest ticket that a reader has posted to this notifier.
///
/// With tickets, an event loop that has many readers calls only those that a change concerns:
///
/// 1. Ask each reader for a ticket with `plasmid_changes_post`, `plasmid_diffs_post` or
///    `plasmid_messages_post`. The ticket is any number of yours.
/// 2. After each signal of the notifier, take all tickets. Read from each of their readers, and
///    ask it again.
///
/// A request posts its ticket once, and replaces an earlier request of that reader. A ticket can
/// come although there is nothing to read, and after its reader was freed.
///
/// Returns `PLASMID_NOT_FOUND` if no ticket is posted.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_take_ticket(
    news: *const plasmid_news,
    ticket: *mut u64,
) -> plasmid_status {
    from_c!(Ref(news), Out(ticket));
    news.get(ticket, |it| {
        it.tickets.take_one()?.ok_or_else(|| Failure::not_found("no ticket is posted"))
    })
}
