//! Frees the values of expired shared keys.
//!
//! A host cannot forget an expired key by its own clock, because peers would send it again. So it
//! keeps a *stub*: the same write without its value. Digests and sketches show no difference, so
//! each host decides alone, and sends nothing.
//!
//! A wrong clock destroys nothing. A stub is *early* while its value would be live by the host's
//! clock. The host then lists it just below its write. So peers that still have the value send it,
//! and peers with an older write get the stub. The host also distrusts time that it has not seen
//! pass, because it may have the last copy.

use alloc::vec::Vec;

use crate::shared::key::{SharedKey, Withheld};
use crate::shared::remembered::Expiring;
use crate::state::State;
use crate::wire::shared::Stamp;
use crate::wire::short::ShortId;

/// A tick frees a value this long after it has expired, so that clocks can differ a little.
const MARGIN_MS: u64 = 2000;

impl State {
    /// Frees the values that have expired, and marks the stubs that are early.
    /// `before_ms` is the time of the previous tick.
    pub(crate) fn review_expired(&mut self, before_ms: Option<u64>) {
        let now_ms = self.clock.map_or(0, |clock| clock.wall_ms);
        self.stubs.note_tick(before_ms.unwrap_or(now_ms), now_ms);
        self.free_expired(MARGIN_MS);
    }

    /// Whether a value has expired, even if the clock is ahead.
    pub(super) fn has_surely_expired(&self, end_ms: u64, version: u64) -> bool {
        self.clock.is_some() && self.stubs.sure_end_ms(end_ms, version) <= self.shared_now()
    }

    /// Marks the stubs anew whose expiry the clock has passed since the last call, in either
    /// direction.
    fn judge_stubs(&mut self) {
        let now_ms = self.shared_now();
        let before_ms = self.stubs.judge_at(now_ms);
        for key in Vec::from_iter(self.remembered.valueless_between(before_ms, now_ms)) {
            self.mark_key(key.short, None, false);
        }
    }

    /// Frees the values that have expired at least `margin_ms` ago. Returns whether there were any.
    pub(crate) fn free_expired(&mut self, margin_ms: u64) -> bool {
        if self.clock.is_none() {
            return false;
        }
        self.judge_stubs();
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
        self.rewrite_key(short, &SharedKey::new(&key, &bytes));
    }
}
