//! The changes of the stored shared keys. Each updates the totals, the sketch and the journal.

use alloc::sync::Arc;

use crate::config::Config;
use crate::feed::journal::CopyState;
use crate::maps::copy::Cost;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::remembered::Retention;
use crate::state::fragments::PartialUpdate;
use crate::state::{OtherUsage, State};
use crate::wire::shared::SharedValue;
use crate::wire::short::ShortId;

/// The number of shared keys at which a host builds its sketch. Building it later, for the first
/// peer, would block the host's readers for long.
const MAX_UNSKETCHED: usize = 1 << 14;

/// One key's share of the totals. The default is that of an absent key.
#[derive(Clone, Copy, Default)]
struct Share {
    cost: Cost,
    gossiped_version: u64,
    retention: Option<Retention>,
}

impl Share {
    #[inline]
    fn of(key: &SharedKey<'_>) -> Self {
        Share::with(key, key.write().as_ref())
    }

    #[inline]
    fn with(key: &SharedKey<'_>, write: Option<&SharedValue<'_>>) -> Self {
        let retention = write.map(|write| Retention::new(key.version, write, key.withheld));
        Share { cost: key.cost(write), gossiped_version: key.gossiped_version(), retention }
    }
}

impl State {
    /// Stores a key, which has this `write`. `inspect` gets the one that it replaces.
    #[inline]
    pub(crate) fn store_key(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        write: Option<&SharedValue<'_>>,
        inspect: impl FnOnce(&SharedKey<'_>),
    ) {
        let (State { view, journal, .. }, mut before) = (&mut *self, Share::default());
        view.shared.put(short, new, |old| {
            let mut note = |changed_at| journal.note(short, changed_at, CopyState::UNKNOWN);
            before = old.as_ref().map(Share::of).unwrap_or_default();
            let changed_at = old.inspect(inspect).map_or_else(|| note(0), |old| old.changed_at);
            if new.version > 0 { note(changed_at) } else { changed_at }
        });
        view.newest_shared = new.version.max(view.newest_shared);
        if view.partial_keys.get(&short).is_some_and(|partial| partial.version() <= new.version) {
            self.change_partial_key(short, |partial, _, _| *partial = None);
        }
        self.account(short, before, Share::with(new, write));
        if self.shared.len() == MAX_UNSKETCHED {
            self.track_full_sketch();
        }
    }

    /// Sets whether a key is withheld, and finds out whether it is an early stub. With
    /// `is_reported`, the change feed shows the key again.
    pub(crate) fn mark_key(
        &mut self,
        short: ShortId,
        withheld: Option<Withheld>,
        is_reported: bool,
    ) {
        let Some(old) = self.view.shared.get(short) else { return };
        let is_early = old.write().is_some_and(|write| self.stubs.is_early(old.version, &write));
        let (before, after) =
            (Share::of(&old), Share::of(&SharedKey { withheld, is_early, ..old }));
        let changed_at = match is_reported {
            true => self.journal.note(short, old.changed_at, CopyState::UNKNOWN),
            false => old.changed_at,
        };
        self.view.shared.mark(short, withheld, is_early, changed_at);
        self.account(short, before, after);
    }

    /// Replaces the entry of a key by another form of the same write, which no reader can tell.
    pub(super) fn rewrite_key(&mut self, short: ShortId, new: &SharedKey<'_>) {
        let mut before = Share::default();
        self.view.shared.put(short, new, |old| {
            before = old.as_ref().map(Share::of).unwrap_or_default();
            old.map_or(0, |old| old.changed_at)
        });
        self.account(short, before, Share::of(new));
    }

    /// Removes a key, without a record in the journal.
    pub(crate) fn remove_key(&mut self, short: ShortId) {
        let Some(before) = self.shared.get(short).as_ref().map(Share::of) else { return };
        if self.partial_keys.contains_key(&short) {
            self.change_partial_key(short, |partial, _, _| *partial = None);
        }
        self.view.shared.remove(short);
        self.account(short, before, Share::default());
    }

    /// Calls `change` on the partly received write of a stored key.
    pub(crate) fn change_partial_key<R>(
        &mut self,
        short: ShortId,
        change: impl FnOnce(&mut Option<Arc<PartialUpdate>>, &Config, &OtherUsage) -> R,
    ) -> R {
        let mut partial = Arc::make_mut(&mut self.view.partial_keys).remove(&short);
        self.fragment_bytes -= partial.as_deref().map_or(0, PartialUpdate::memory);
        let result = change(&mut partial, &self.config, &self.usage());
        self.add_partial(short, partial.as_deref().map(PartialUpdate::memory), partial.is_some());
        Arc::make_mut(&mut self.view.partial_keys).extend(partial.map(|partial| (short, partial)));
        result
    }

    #[inline]
    fn account(&mut self, short: ShortId, before: Share, after: Share) {
        self.others_cost -= before.cost;
        self.others_cost += after.cost;
        self.remembered.change(short, before.retention, after.retention);
        self.view.shared.tidy(self.view.cluster);
        let [before, after] = [before, after].map(|share| (0, share.gossiped_version));
        if let Some(sketch) = self.view.full_sketch.as_mut().filter(|_| before != after) {
            Arc::make_mut(sketch).change(short, before, after);
        }
    }
}
