//! Lists the changes of a host's shared keys and of its copies of other maps, in order. Streams
//! read the list to *push* these changes: to send them to a peer without a request.
//!
//! The outbox holds no values, and all streams of a host share it. A slow stream therefore needs no
//! memory. The host's own map is not listed, because its versions already give the order.

use alloc::collections::{BTreeSet, VecDeque};

use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// The maximum number of items. A stream that lags further must compare all state with its peer.
const MAX_ITEMS: usize = 1 << 16;

/// Where a change has come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Source {
    /// The host that has sent the change, or this host for its own writes.
    pub host: ShortId,
    /// Whether the change arrived in a push.
    pub is_push: bool,
}

impl Source {
    pub(crate) const fn own(host: ShortId) -> Self {
        Source { host, is_push: false }
    }
}

/// One change of a shared key, or of the copy of another participant.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item {
    pub(crate) short: ShortId,
    pub(crate) source: Source,
    /// For a shared key, the version of the write. For a copy, its version before the change.
    pub(crate) version: u64,
}

impl Item {
    /// Whether only a round can deliver this change, because the host has since forgotten it, or
    /// has set the value aside. The round finds the peer's old value, and the host objects to it.
    pub(crate) fn is_gone(&self, view: &View) -> bool {
        match view.held(self.short) {
            Some(Held::Key(key)) => key.is_set_aside(),
            Some(Held::Map(_)) => false,
            None => true,
        }
    }
}

/// The most recent changes. Each has a position, which counts from 0.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    items: VecDeque<Item>,
    /// The position of the oldest item.
    first: u64,
    /// Whether any stream of the host pushes. Otherwise nothing is recorded.
    pub(crate) is_used: bool,
    /// Whether changes that arrive from peers are recorded too.
    pub(crate) is_forwarding: bool,
    /// The peers whose changes are not recorded even if `is_forwarding` is set.
    pub(crate) unforwarded: BTreeSet<ShortId>,
}

impl Outbox {
    /// Whether the changes from this peer are recorded.
    pub(crate) fn forwards(&self, peer: ShortId) -> bool {
        self.is_forwarding && !self.unforwarded.contains(&peer)
    }

    pub(crate) fn add(&mut self, item: Item) {
        if !self.is_used {
            return;
        }
        if self.items.len() == MAX_ITEMS {
            self.items.pop_front();
            self.first += 1;
        }
        self.items.push_back(item);
    }

    /// Adds an item for a copy or a shared key, if its (generation, version) differs from `before`.
    pub(crate) fn add_if_changed(
        &mut self,
        view: &View,
        short: ShortId,
        before: Option<(u64, u64)>,
        source: Source,
    ) {
        let copy = view.held(short);
        let after = copy.map(|copy| copy.reached());
        if after == before {
            return;
        }
        // With a `match`, the optimiser reads the content of a `None`, which valgrind reports.
        let (old_generation, old_version) = before.unwrap_or_default();
        let (generation, newest) = after.unwrap_or_default();
        let held = if old_generation == generation { old_version } else { 0 };
        let is_key = copy.is_some_and(|copy| copy.is_key());
        self.add(Item { short, source, version: if is_key { newest } else { held } });
    }

    /// The position of the next item.
    pub(crate) fn end(&self) -> u64 {
        self.first + self.items.len() as u64
    }

    /// Returns the items from `position` on, or `None` if some of them were dropped.
    pub(crate) fn since(&self, position: u64) -> Option<impl Iterator<Item = Item>> {
        let skip = usize::try_from(position.checked_sub(self.first)?).ok()?;
        (skip <= self.items.len()).then(|| self.items.range(skip..).copied())
    }
}
