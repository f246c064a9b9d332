//! Holds the participants' maps and the shared map, and gives out [views](View) of both. A map that
//! changes borrows the [`Ground`]: the clock, the memory accounting and the journal of changes.

pub(crate) mod held;
pub(crate) mod pins;
pub(crate) mod view;

use alloc::sync::Arc;
use core::ops::Deref;

use fastrand::Rng;

use crate::config::Config;
use crate::ground::env::Env;
use crate::ground::events::Events;
use crate::ground::journal::Journal;
use crate::ground::usage::Usage;
use crate::ground::{Ground, Summary};
use crate::maps::copies::{Copies, CopiesMut};
use crate::maps::copy::Replica;
use crate::maps::event::Event;
use crate::maps::own::{OwnMap, OwnWriter};
use crate::shared::own_span::OwnId;
use crate::shared::view::SharedView;
use crate::shared::{SharedMap, SharedMut};
use crate::state::pins::Pins;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// The number of shared keys at which a host builds its *sketch*, the summary that peers compare.
/// Building it later, for the first peer, would block the host's readers for long.
const MAX_UNSKETCHED: usize = 1 << 14;

/// A [`View`], to which it dereferences, plus the bookkeeping that is needed to change it.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) view: View,
    pub(crate) own_map: OwnMap,
    pub(crate) shared_map: SharedMap,
    /// The events of the participants' maps.
    pub(crate) events: Events<Event>,
    pub(crate) usage: Usage,
    pub(crate) journal: Journal,
    pub(crate) rng: Rng,
}

impl State {
    pub(crate) fn new(own: Replica, nonce: u64, config: Arc<Config>, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let mut journal = Journal::new(config.limits.change_records);
        let shared_map = SharedMap::new(&config);
        let env = Env::new(config, nonce);
        let view = View {
            copies: Copies::new(own, rng.u64(..), &env, &mut journal),
            env,
            shared: SharedView::default(),
            summary: Summary::default(),
            pins: Pins::default(),
            own_scope: None,
            peer_scope: None,
            peer_keys: None,
        };
        State {
            view,
            own_map: OwnMap::default(),
            shared_map,
            events: Events::default(),
            usage: Usage::default(),
            journal,
            rng,
        }
    }

    /// Whether either kind of map has events that the host has yet to pass on.
    pub(crate) const fn has_events(&self) -> bool {
        !self.events.waiting.is_empty() || self.shared_map.has_events()
    }

    #[inline]
    pub(crate) fn copies_mut(&mut self) -> CopiesMut<'_> {
        let State { view, events, usage, journal, .. } = self;
        let View { env, copies, shared, summary, .. } = view;
        CopiesMut::new(copies, events, Ground { env, journal, usage, summary, other_kind: shared })
    }

    #[inline]
    pub(crate) fn own_writer<'a, S>(&'a mut self, sink: &'a mut S) -> OwnWriter<'a, S> {
        let State { view, own_map, events, usage, journal, rng, .. } = self;
        let View { env, copies, shared, summary, .. } = view;
        let ground = Ground { env, journal, usage, summary, other_kind: shared };
        OwnWriter { map: own_map, copies: CopiesMut::new(copies, events, ground), rng, sink }
    }

    #[inline]
    pub(crate) fn shared_mut(&mut self) -> SharedMut<'_> {
        if self.shared.len() >= MAX_UNSKETCHED {
            self.view.track_full_sketch();
        }
        let State { view, shared_map, usage, journal, .. } = self;
        let View { env, copies, shared, summary, .. } = view;
        let own = OwnId { id: &copies.own().id, short: copies.own_short() };
        shared_map.edit(shared, own, Ground { env, journal, usage, summary, other_kind: copies })
    }

    /// Removes another participant or a shared key, without a record in the journal.
    pub(crate) fn remove(&mut self, short: ShortId) {
        self.copies_mut().remove(short);
        self.shared_mut().keys.remove(short);
    }

    /// Discards another partly received update, to make room for a fragment of `short`. Returns
    /// `false` if all other partly received updates should be kept.
    pub(crate) fn discard_partial_for(&mut self, short: ShortId) -> bool {
        let view = &self.view;
        let is_key = |other| view.shared.partial(other).is_some();
        match self.usage.pick_victim(short, |other| view.partial(other), is_key) {
            None => return false,
            Some(key) if is_key(key) => self.shared_mut().keys.drop_partial(key),
            Some(participant) => self.copies_mut().drop_partial(participant),
        }
        true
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
            state.copies.hasher.hash_one(&b"key"[..])
        };
        assert_eq!(hash(1), hash(1));
        assert_ne!(hash(1), hash(2));
    }
}
