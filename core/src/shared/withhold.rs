//! The shared keys that a host stops gossiping, because of a limit or of its clock.
//!
//! All hosts must stop gossiping the same keys, or they would resend them to each other forever.
//! But a host need not erase such a key. It *withholds* the key: for its peers the key is gone, and
//! the host still stores it.

use alloc::vec::Vec;

use crate::feed::journal::ForgottenKind;
use crate::shared::key::Withheld;
use crate::state::State;
use crate::wire::short::ShortId;

impl State {
    /// Stops gossiping the deleted and the expiring keys beyond `Config::remembered`. Those that
    /// still have a value are withheld, and the others forgotten.
    pub(crate) fn forget_shared(&mut self) {
        while let Some((version, short)) = self.remembered.take_surplus() {
            self.note_forgotten(version);
            let is_live =
                self.shared.get(short).is_some_and(|copy| self.shared_value(&copy).is_some());
            self.losses.dropped.count += u64::from(is_live);
            // Without a clock, a withheld key might never expire.
            if is_live && self.clock.is_some() {
                self.mark_key(short, Some(Withheld::Displaced), false);
            } else {
                self.forget(short);
            }
        }
        while let Some(short) = self.remembered.spare_displaced() {
            self.forget(short);
        }
    }

    /// Records that a write with this version may no longer keep older values away.
    pub(super) fn note_forgotten(&mut self, version: u64) {
        let ledger = &mut self.view_mut().ledger;
        ledger.forgotten = ledger.forgotten.max(version);
    }

    /// Removes a shared key, and records its removal for the change feed.
    pub(super) fn forget(&mut self, short: ShortId) {
        let Some(copy) = self.view().shared.get(short) else {
            return;
        };
        let changed_at = copy.changed_at;
        if self.shared_value_at(&copy, || self.feed_ms).is_some() {
            let writer = copy.write().map_or_else(Vec::new, |shared| shared.writer.to_vec());
            let key = copy.key.to_vec();
            self.journal.note_forgotten(&writer, 0, ForgottenKind::Shared(key.into()));
        }
        self.journal.note_forgotten_shared(changed_at);
        self.remove_key(short);
    }

    /// Withholds the shared keys whose write time is too far ahead of the host's clock, and returns
    /// their short ids. The host cannot tell which is wrong: their time, or its clock.
    pub(crate) fn withhold_future_writes(&mut self) -> Vec<ShortId> {
        if self.too_far_ahead(self.newest_shared).is_none() {
            return Vec::new();
        }
        let ahead = self.shared_keys().filter(|(_, copy)| {
            matches!(copy.withheld, None | Some(Withheld::Displaced))
                && self.too_far_ahead(copy.version).is_some()
        });
        let ahead: Vec<ShortId> = ahead.map(|(short, _)| short).collect();
        for short in &ahead {
            self.mark_key(*short, Some(Withheld::Ahead), true);
        }
        ahead
    }

    /// Gossips the withheld keys again that are no longer too far ahead of the host's clock.
    pub(crate) fn release_future_writes(&mut self) {
        while let Some((version, short)) = self.remembered.first_ahead()
            && self.too_far_ahead(version).is_none()
        {
            self.mark_key(short, None, true);
        }
        self.forget_shared();
    }

    /// Whether a write from `peer` must not replace the shared key `short`.
    ///
    /// Any write replaces a key that is too far ahead, so that a forged time can be repaired. But a
    /// node whose clock is years behind would then lose its keys to older values. It refuses the
    /// maps of its peers too, so it trusts only a peer whose map it has.
    pub(crate) fn protects_future_write(&self, short: ShortId, peer: ShortId) -> bool {
        self.remembered.first_ahead().is_some()
            && self.time_source.is_some()
            && self.at(peer).is_none()
            && self.shared.get(short).is_some_and(|copy| copy.withheld == Some(Withheld::Ahead))
    }
}
