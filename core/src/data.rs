//! All data that a host holds. Messages, totals, streams and stores build on it.

use alloc::boxed::Box;
use core::time::Duration;

use crate::error::{Error, Limit};
use crate::maps::change::OwnChange;
use crate::maps::copies::Copies;
use crate::maps::copy::Replica;
use crate::maps::own::{OwnMap, OwnWriter};
use crate::persist::queue::Queue;
use crate::round::apply::Maps;
use crate::round::flow::Flow;
use crate::shared::SharedMap;
use crate::shared::key::SharedKey;
use crate::state::State;
use crate::state::sink::{Sink, Storage};
use crate::state::view::View;
use crate::stream::outbox::{Item, Outbox, Source};
use crate::wire::short::ShortId;

/// Both kinds of maps, and the parts that follow their writes.
#[derive(Debug)]
pub(crate) struct Data {
    pub(crate) state: State,
    pub(crate) own: OwnMap,
    pub(crate) copies: Copies,
    pub(crate) shared: SharedMap,
    pub(crate) sinks: Sinks,
}

impl Data {
    pub(crate) fn new(state: State) -> Self {
        let (own, copies, sinks) = Default::default();
        Data { shared: SharedMap::new(&state.config), state, own, copies, sinks }
    }

    /// The host's own participant, including unsaved changes that readers do not see yet.
    pub(crate) fn own(&self) -> &Replica {
        self.own.newest(&self.state)
    }

    /// Returns the maps for the updates of a peer.
    pub(crate) const fn maps(&mut self) -> Maps<'_> {
        Maps { state: &mut self.state, copies: &mut self.copies, shared: &mut self.shared }
    }

    /// Counts the time of a tick, or that of a message at a host without a clock.
    pub(crate) fn pass_time(&mut self, step_ms: u64) {
        self.state.view.elapsed_ms += step_ms;
        self.state.view.pins.expire(self.state.elapsed_ms);
        self.sinks.flow.iter_mut().for_each(|flow| flow.on_time(step_ms));
    }

    /// Returns the writer of the host's own map.
    #[inline]
    pub(crate) const fn writer(&mut self) -> OwnWriter<'_, Sinks> {
        let Data { state, own, copies, sinks, .. } = self;
        OwnWriter { map: own, copies, state, sink: sinks }
    }

    #[inline]
    pub(crate) fn set_shared(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        self.write_shared(|shared, state, sinks| shared.set(state, sinks, key, value, ttl))
    }

    /// Makes a shared write. Messages give way if it finds no room.
    #[inline]
    pub(crate) fn write_shared(
        &mut self,
        write: impl Fn(&mut SharedMap, &mut State, &mut Sinks) -> Result<u64, Error>,
    ) -> Result<u64, Error> {
        loop {
            match write(&mut self.shared, &mut self.state, &mut self.sinks) {
                Err(Error::Limit { limit: Limit::StateBytes, .. })
                    if self.copies.shed(&mut self.state) => {}
                result => return result,
            }
        }
    }
}

/// The parts that hear of each write while the host makes it.
#[derive(Debug, Default)]
pub(crate) struct Sinks {
    /// The records on their way to the store. `None` if the host has none.
    pub(crate) queue: Option<Box<Queue>>,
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
        self.queue.iter_mut().for_each(|queue| queue.push_own(change));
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

#[cfg(test)]
impl Data {
    /// Returns the data of a new host whose clock shows one second.
    pub(crate) fn of(id: &[u8]) -> Self {
        let mut state = State::new(Replica::new(id, 1), 1, Default::default(), 1);
        state.set_clock(1000);
        Data::new(state)
    }

    /// Returns the event at a host whose copy of this map has advanced from the version `from`.
    pub(crate) fn advanced(&self, from: u64) -> crate::state::events::Event {
        let (short, copy) = (self.state.own_short(), self.own().clone().into());
        crate::state::events::Event::Advanced { short, copy, from }
    }
}
