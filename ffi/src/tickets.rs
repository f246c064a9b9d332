//! Tickets: they tell an event loop which of its many readers to read.

use std::time::Duration;

use plasmid::{Error, News};

use crate::boundary::{Out, from_c};
use crate::handle::Ref;
use crate::news::plasmid_news;
use crate::status::{Failure, Outcome, plasmid_status};

/// The signal of one reader. The first request for a ticket creates it.
#[derive(Default)]
pub(crate) struct OwnNews(Option<News>);

impl OwnNews {
    /// Posts `ticket` to `notifier` as soon as the reader is signalled.
    pub(crate) fn post(
        &mut self,
        create: impl FnOnce() -> Result<News, Error>,
        notifier: Ref<'_, plasmid_news>,
        ticket: u64,
    ) -> Outcome {
        let waker = notifier.try_compute(|it| Ok(it.tickets.waker(ticket)))?;
        let own = match &self.0 {
            Some(own) => own,
            None => self.0.insert(create()?),
        };
        if own.wait(Some(Duration::ZERO))? {
            waker.wake();
        } else {
            own.wake_when_signalled(&waker);
        }
        Ok(())
    }
}

/// Take one of the tickets that readers have posted to this notifier, in no particular order.
///
/// With tickets, an event loop that has many readers calls only those that a change concerns:
///
/// 1. Read a reader to its end. Then ask it for a ticket with `plasmid_changes_post`,
///    `plasmid_diffs_post` or `plasmid_messages_post`. The ticket is any number of yours.
/// 2. After each signal of the notifier, take all tickets. Repeat step 1 for their readers.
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
