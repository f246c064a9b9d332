//! Tells the parts above the maps what has happened. The maps know none of these parts.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;

use crate::maps::copy::Replica;
use crate::maps::id::Id;
use crate::maps::member_state::MemberState;
use crate::wire::short::ShortId;

#[derive(Debug)]
pub(crate) enum Event {
    /// A copy has advanced from the version `from`. The new updates have a watched key or a
    /// `Leave`. `copy` is the copy of that moment, which the host may have removed since.
    Advanced { short: ShortId, copy: Arc<Replica>, from: u64 },
    /// The process of a participant has failed, or was evicted or replaced.
    BrokenOff { short: ShortId, id: Id, was: MemberState },
    /// A participant that had failed runs after all.
    Returned,
    /// A message has come from a process that the host has not met.
    Stranger,
    /// The updates of a copy are gone, because it was removed, evicted or replaced.
    Removed { short: ShortId, id: Id },
    /// A write of a watched shared key has arrived. It has no `version` if the host keeps another
    /// write instead. The value of a delete is empty.
    SharedWrite { version: Option<u64>, key: Box<[u8]>, value: Box<[u8]> },
}

/// The events that the host has yet to pass on. It does so before each of its calls returns.
#[derive(Debug)]
pub(crate) struct Events {
    waiting: Vec<Event>,
    /// Whether some part needs to hear of a key. So all other keys cost no event.
    is_watched: fn(&[u8]) -> bool,
}

impl Events {
    pub(super) const fn new() -> Self {
        Events { waiting: Vec::new(), is_watched: |_| false }
    }

    pub(crate) const fn watch(&mut self, is_watched: fn(&[u8]) -> bool) {
        self.is_watched = is_watched;
    }

    pub(crate) const fn watched(&self) -> fn(&[u8]) -> bool {
        self.is_watched
    }

    pub(crate) fn add(&mut self, event: Event) {
        self.waiting.push(event);
    }

    #[inline]
    pub(crate) fn add_shared_write(
        &mut self,
        version: Option<u64>,
        key: &[u8],
        value: Option<&[u8]>,
    ) {
        if (self.is_watched)(key) {
            let (key, value) = (key.into(), value.unwrap_or_default().into());
            self.add(Event::SharedWrite { version, key, value });
        }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(crate) fn has_advanced(&self) -> bool {
        self.waiting.iter().any(|event| matches!(event, Event::Advanced { .. }))
    }

    pub(crate) fn take(&mut self) -> Vec<Event> {
        mem::take(&mut self.waiting)
    }
}
