//! All data that a host holds: the map of each participant, and the shared map that all may write.

pub(crate) mod outbox;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::config::Config;
use crate::data::outbox::{Item, Outbox, Source};
use crate::error::{Error, Limit};
use crate::ground::clock::Clock;
use crate::ground::sink::{Sink, Storage};
use crate::maps::change::OwnChange;
use crate::maps::copy::Replica;
use crate::maps::own::{OwnSink, OwnWriter};
use crate::records::queue::UnsavedQueue;
use crate::records::record::{Record, put_copy, put_stored};
use crate::round::flow::Flow;
use crate::seal::Secret;
use crate::shared::key::SharedKey;
use crate::shared::view::SharedRef;
use crate::shared::writer::{SharedSink, SharedWriter};
use crate::state::State;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// The maps, and the components that must be notified of each write to them.
#[derive(Debug)]
pub(crate) struct Data {
    pub(crate) state: State,
    pub(crate) sinks: Sinks,
}

impl Data {
    pub(crate) fn new(state: State) -> Self {
        Data { state, sinks: Sinks::default() }
    }

    /// The host's own participant, including unsaved changes that readers do not see yet.
    pub(crate) fn own(&self) -> &Replica {
        self.state.own_map.newest(&self.state.copies)
    }

    /// Advances the running time at each tick, or at each received message if there is no clock.
    pub(crate) fn pass_time(&mut self, step_ms: u64) {
        self.state.view.env.elapsed_ms += step_ms;
        self.state.view.pins.expire(self.state.env.elapsed_ms);
        if let Some(flow) = &mut self.sinks.flow {
            flow.on_time(step_ms);
        }
    }

    /// Handles the values that have expired since the last tick, at a host that can read the time
    /// between ticks. Returns the time with which it has compared the expiries of shared keys.
    pub(crate) fn expire_between_ticks(&mut self) -> u64 {
        let shared_ms = self.state.shared_mut().keys.report_expiries();
        debug_assert!(!self.state.has_events(), "a call has not passed its events on");
        let View { env, copies, .. } = &self.state.view;
        if copies.deadlines(env).is_some()
            && !env.is_untimed()
            && let Some(clock) = env.current_clock()
        {
            self.writer().delete_expired(clock.now_ms);
        }
        shared_ms
    }

    pub(crate) fn set_secrets(&mut self, secrets: Vec<Secret>) -> Result<(), Error> {
        if secrets.is_empty() {
            return Err(Error::NoSecret);
        }
        let env = &mut self.state.view.env;
        let config = Config { secrets, accept_unsealed: false, ..Config::clone(&env.config) };
        config.validate()?;
        env.config = Arc::new(config);
        Ok(())
    }

    /// Returns the writer of the host's own map.
    #[inline]
    pub(crate) fn writer(&mut self) -> OwnWriter<'_, Sinks> {
        self.state.own_writer(&mut self.sinks)
    }

    /// Returns the writer of the shared map.
    #[inline]
    pub(crate) fn shared_writer(&mut self) -> SharedWriter<'_, Sinks> {
        self.state.shared_mut().writer(&mut self.sinks)
    }

    #[inline]
    pub(crate) fn set_shared(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        self.write_shared(|writer| writer.set(key, value, ttl))
    }

    /// Writes a shared key. At the memory limit, drops other members' broadcasts and tries again.
    #[inline]
    pub(crate) fn write_shared<T>(
        &mut self,
        write: impl Fn(&mut SharedWriter<'_, Sinks>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        loop {
            match write(&mut self.shared_writer()) {
                Err(Error::Limit { limit: Limit::StateBytes, .. })
                    if self.state.copies_mut().shed() => {}
                result => return result,
            }
        }
    }
}

/// The components that are notified of each write while the host makes it.
#[derive(Debug, Default)]
pub(crate) struct Sinks {
    /// The records on their way to the store. `None` if the host has none.
    pub(crate) queue: Option<Box<UnsavedQueue>>,
    /// `None` while flow control is off.
    pub(crate) flow: Option<Box<Flow>>,
    pub(crate) outbox: Outbox,
}

impl Sinks {
    pub(crate) fn set_writes_per_minute(&mut self, desired: u64) {
        if desired == 0 {
            self.flow = None;
        } else {
            self.flow.get_or_insert_default().writes_per_minute = desired;
        }
    }
}

impl Sink for Sinks {
    fn storage(&self) -> Storage {
        self.queue.as_ref().map_or(Storage::None, |queue| queue.storage())
    }

    #[inline]
    fn on_write(&mut self, bytes: usize) {
        if let Some(flow) = &mut self.flow {
            flow.on_write(bytes);
        }
    }

    fn on_clock_jump(&mut self, clock: Clock) {
        if let Some(queue) = &mut self.queue
            && queue.storage() != Storage::Closed
        {
            queue.push(|out| Record::Clock(clock).put(out));
        }
    }
}

impl OwnSink for Sinks {
    #[inline]
    fn on_own_change(&mut self, change: &OwnChange<'_>) {
        if let Some(queue) = &mut self.queue {
            queue.push_own(change);
        }
    }
}

impl SharedSink for Sinks {
    #[inline]
    fn on_shared_write(&mut self, map: SharedRef<'_>, short: ShortId, new: &SharedKey<'_>) {
        if let Some(queue) = &mut self.queue {
            queue.push(|out| {
                put_copy(out, Held::Key(*new));
                // If needed, record that the old value was replaced.
                put_stored(out, map.stored_succession(short, new));
            });
        }
    }

    #[inline]
    fn on_shared_change(&mut self, writer: ShortId, short: ShortId, version: u64) {
        self.outbox.add(Item { short, source: Source::own(writer), version });
    }

    /// Stores the key again, because a recovered host must not gossip it either.
    fn on_key_ahead(&mut self, key: SharedKey<'_>) {
        if let Some(queue) = &mut self.queue
            && queue.storage() != Storage::Closed
        {
            queue.push(|out| put_copy(out, Held::Key(key)));
        }
    }
}
