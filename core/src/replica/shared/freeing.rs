//! Frees the values of expired shared keys.
//!
//! A host cannot forget an expired key by its own clock, because peers would send it again. So it
//! keeps a *stub*: the same write without its value. Digests and sketches show no difference, so
//! each host decides alone, and sends nothing.
//!
//! A wrong clock destroys nothing. A host withholds a stub while the value would be live by its own
//! clock, so peers that still have the value send it. And it distrusts time that it has not seen
//! pass, because it may have the last copy.

use alloc::vec::Vec;

use crate::replica::shared::key::{SharedKey, Withheld};
use crate::replica::shared::remembered::Expiring;
use crate::replica::state::State;
use crate::wire::shared::{SharedValue, Stamp};
use crate::wire::short::ShortId;

/// A tick frees a value this long after it has expired, so that clocks can differ a little.
const MARGIN_MS: u64 = 2000;

/// No clock that hosts accept has made a stub that is this early. It counts as a delete.
const MAX_LEAD_MS: u64 = 365 * 24 * 3600 * 1000;

impl State {
    /// Frees the values that have expired, and gossips only the stubs that the clock supports.
    /// `before_ms` is the time of the previous tick.
    pub(crate) fn review_expired(&mut self, before_ms: Option<u64>) {
        let now_ms = self.clock.map_or(0, |clock| clock.wall_ms);
        self.stubs.note_tick(before_ms.unwrap_or(now_ms), now_ms);
        if self.stubs.latest_end_ms > self.shared_now() {
            self.withhold_early_stubs();
        }
        for short in Vec::from_iter(self.remembered.displaced_until(self.shared_now())) {
            if self.holds_stub(short) {
                self.mark_key(short, None, false);
                self.stubs.latest_end_ms = self.shared_now();
            }
        }
        self.forget_shared();
        self.free_expired(MARGIN_MS);
    }

    /// Whether a value has expired, even if the clock is ahead.
    pub(super) fn has_surely_expired(&self, end_ms: u64, version: u64) -> bool {
        self.clock.is_some() && self.stubs.sure_end_ms(end_ms, version) <= self.shared_now()
    }

    /// Whether this is a stub whose value would be live by the host's clock.
    pub(super) fn is_early_stub(&self, write: &SharedValue<'_>) -> bool {
        let lead_ms = || write.expiry_ms().saturating_sub(self.shared_now());
        write.is_stub() && self.clock.is_some() && (1..MAX_LEAD_MS).contains(&lead_ms())
    }

    fn holds_stub(&self, short: ShortId) -> bool {
        self.shared.get(short).and_then(|key| key.write()).is_some_and(|write| write.is_stub())
    }

    fn withhold_early_stubs(&mut self) {
        let now_ms = self.shared_now();
        for key in Vec::from_iter(self.remembered.expiring_after(now_ms)) {
            let write = self.shared.get(key.short).and_then(|held| held.write());
            if write.is_some_and(|write| self.is_early_stub(&write)) {
                self.mark_key(key.short, Some(Withheld::Displaced), false);
            }
        }
        self.stubs.latest_end_ms = now_ms;
    }

    /// Frees the values that have expired at least `margin_ms` ago. Returns whether there were any.
    pub(crate) fn free_expired(&mut self, margin_ms: u64) -> bool {
        if self.clock.is_none() || !self.remembered.has_expiries() {
            return false;
        }
        // Readers must hear of the expiry first, because freeing tells them nothing.
        self.note_expiries();
        let until_ms = self.feed_ms.saturating_sub(margin_ms);
        let is_due = |key: &Expiring| self.stubs.sure_end_ms(key.end_ms, key.version) <= until_ms;
        let due = Vec::from_iter(self.remembered.expiring_between(0, until_ms).filter(is_due));
        let before = self.others_cost.memory;
        due.into_iter().for_each(|key| self.free(key.short));
        self.others_cost.memory < before
    }

    fn free(&mut self, short: ShortId) {
        let Some(held) = self.shared.get(short) else { return };
        if held.withheld == Some(Withheld::Displaced) {
            return self.forget(short);
        }
        let Some(write) = held.write().filter(|_| held.withheld.is_none()) else { return };
        let (key, mut bytes, stub) = (held.key.to_vec(), Vec::new(), write.stub(held.order().1));
        stub.put(&mut bytes, &key, Stamp { lowest: held.version, bits: 0 });
        self.stubs.latest_end_ms = self.stubs.latest_end_ms.max(write.end_ms);
        self.rewrite_key(short, &SharedKey::new(&key, &bytes));
    }
}
