//! All data that a host holds. Messages, totals, streams and stores build on it.

use alloc::boxed::Box;

use crate::maps::change::OwnChange;
use crate::persist::queue::Durable;
use crate::round::flow::Flow;
use crate::shared::key::SharedKey;
use crate::state::sink::{Sink, Storage};
use crate::state::view::View;
use crate::stream::outbox::{Item, Outbox, Source};
use crate::wire::short::ShortId;

/// The parts that hear of each write while the host makes it.
#[derive(Debug, Default)]
pub(crate) struct Sinks {
    /// The records on their way to the store. `None` if the host has none.
    pub(crate) queue: Option<Box<Durable>>,
    /// `None` while flow control is off.
    pub(crate) flow: Option<Box<Flow>>,
    pub(crate) outbox: Outbox,
}

impl Sink for Sinks {
    fn storage(&self) -> Storage {
        self.queue.as_ref().map_or(Storage::None, |queue| queue.storage())
    }

    #[inline]
    fn on_write(&mut self, bytes: usize) {
        self.flow.iter_mut().for_each(|flow| flow.on_write(bytes));
    }

    #[inline]
    fn on_own_change(&mut self, change: &OwnChange<'_>) {
        self.queue.iter_mut().for_each(|queue| queue.push(|out| change.put(out)));
    }

    #[inline]
    fn on_shared_write(&mut self, view: &View, short: ShortId, new: &SharedKey<'_>) {
        self.queue.iter_mut().for_each(|queue| queue.push_shared(view, short, new));
    }

    #[inline]
    fn on_shared_shown(&mut self, view: &View, short: ShortId, version: u64) {
        self.outbox.add(Item { short, source: Source::own(view.own_short()), version });
    }

    fn on_clock_jump(&mut self, view: &View, ahead: &[ShortId]) {
        self.queue.iter_mut().for_each(|queue| queue.push_clock(view, ahead));
    }
}
