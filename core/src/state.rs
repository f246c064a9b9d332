//! What both kinds of maps have in common: the [`View`] that holds them, one limit on their memory,
//! and one order of their changes.

pub(crate) mod clock;
pub(crate) mod events;
pub(crate) mod fragments;
pub(crate) mod held;
pub(crate) mod outcome;
pub(crate) mod pins;
pub(crate) mod senders;
pub(crate) mod sink;
pub(crate) mod usage;
pub(crate) mod view;

use alloc::sync::Arc;
use core::ops::Deref;

use fastrand::Rng;

use crate::config::Config;
use crate::feed::journal::{CopyState, Journal};
use crate::maps::copy::{COPY_COST, Replica, Settings};
use crate::maps::log::index::KeyHasher;
use crate::maps::table::Table;
use crate::shared::view::SharedView;
use crate::state::clock::{Clock, Step};
use crate::state::events::Events;
use crate::state::pins::Pins;
use crate::state::senders::Senders;
use crate::state::usage::Usage;
use crate::state::view::View;
use crate::wire::short::{ShortId, cluster_hash, short_id};

/// A [`View`], to which it dereferences, plus the bookkeeping that is needed to change it.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) view: View,
    pub(crate) usage: Usage,
    pub(crate) rng: Rng,
    pub(crate) journal: Journal,
    pub(crate) events: Events,
    /// Set between a restore and the first tick after it. The TTLs of own values above this version
    /// start at that tick.
    pub(crate) untimed_above: Option<u64>,
}

impl State {
    pub(crate) fn new(own: Replica, nonce: u64, config: Arc<Config>, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let hash_seed = rng.u64(..);
        let cluster = cluster_hash(&config.cluster);
        let own_short = short_id(cluster, &own.id);
        let mut journal = Journal::new(config.limits.change_records);
        let changed_at = journal.note(own_short, 0, CopyState::UNKNOWN);
        State {
            view: View {
                config,
                nonce,
                cluster,
                hasher: KeyHasher::with_seed(hash_seed),
                own: Replica { changed_at, ..own },
                own_short,
                others: Table::default(),
                former: Arc::default(),
                shared: SharedView::default(),
                clock: None,
                time_source: None,
                elapsed_ms: 0,
                expiry: Arc::default(),
                unfinished: Arc::default(),
                full_sketch: None,
                own_scope: None,
                peer_scope: None,
                forgotten: 0,
                pins: Pins::default(),
                senders: Senders::default(),
            },
            usage: Usage::default(),
            rng,
            journal,
            events: Events::new(),
            untimed_above: None,
        }
    }

    /// Whether this process has not ticked yet. A restored host has an outdated clock until then.
    pub(crate) const fn is_untimed(&self) -> bool {
        self.view.clock.is_none() || self.untimed_above.is_some()
    }

    /// Sets the clock to the time of a tick.
    pub(crate) fn set_clock(&mut self, wall_ms: u64) -> (Clock, Step) {
        let clock = Clock::advance(self.clock, wall_ms);
        let step = match self.clock.filter(|_| !self.is_untimed()) {
            None => Step::First,
            Some(before) if clock.wall_ms < before.wall_ms => Step::Back,
            Some(_) => Step::Forward,
        };
        self.view.clock = Some(clock);
        (clock, step)
    }

    /// Calls `change` on the host's own copy, and records the change in the journal.
    pub(crate) fn change_own<R>(
        &mut self,
        change: impl FnOnce(&mut Replica, Settings<'_>) -> R,
    ) -> R {
        let View { own, own_short, config, hasher, .. } = &mut self.view;
        own.changed_at = self.journal.note(*own_short, own.changed_at, CopyState::of(own));
        change(own, Settings { config, hasher })
    }

    /// Records the memory of a partial update, or that there is none.
    #[inline]
    pub(crate) fn add_partial(
        &mut self,
        short: ShortId,
        memory: Option<usize>,
        is_unfinished: bool,
    ) {
        self.usage.add_partial(short, memory);
        match (self.unfinished.contains(&short), is_unfinished) {
            (false, true) => Arc::make_mut(&mut self.view.unfinished).insert(short),
            (true, false) => Arc::make_mut(&mut self.view.unfinished).remove(&short),
            _ => return,
        };
    }

    /// Returns whether an empty copy for the new participant `id` fits into `state_bytes`.
    pub(crate) fn has_space_for(&self, id: &[u8]) -> bool {
        let needed = self.usage.cost.memory + COPY_COST + id.len();
        needed as u64 <= self.config.limits.state_bytes
    }

    /// Reports in the change feed that another process has written under the host's id.
    pub(crate) fn note_conflict(&mut self) {
        let View { own, own_short, .. } = &mut self.view;
        let before = CopyState::of(own);
        own.changed_at = self.journal.note_conflict(*own_short, own.changed_at, before);
    }
}

impl Deref for State {
    type Target = View;

    fn deref(&self) -> &View {
        &self.view
    }
}

#[cfg(test)]
mod tests {
    use core::hash::BuildHasher as _;

    use super::*;

    /// With a fixed hash function, a peer could choose keys that collide on every host.
    #[test]
    fn hosts_hash_keys_differently() {
        let hash = |seed| {
            let state = State::new(Replica::new(b"a", 1), 1, Arc::default(), seed);
            state.hasher.hash_one(&b"key"[..])
        };
        assert_eq!(hash(1), hash(1));
        assert_ne!(hash(1), hash(2));
    }
}
