//! Decides when a host does the *upkeep*: it compacts the *packs*, the shared keys with the records
//! of totals. Some upkeeps also do a *repair*, which writes the records that are in no pack.
//!
//! Datagrams bring packs one by one, and small ones first. While they arrive, a record can seem to
//! be in no pack, or in two. If all hosts then repaired that, they would flood the link.

use core::ops::Range;

use crate::state::view::View;
use crate::wire::short::keyed_hash;

/// The time between two upkeeps. It is random, so that usually one host does the work.
const UPKEEP_MS: Range<u64> = 4_000..8_000;

/// A host that no node runs may use datagrams. It expects no more packs after this long a silence.
const QUIET_MS: u64 = 10_000;

/// The upkeep rewrites only packs that have not changed for this long.
pub(super) const IDLE_MS: u64 = 3_000;

/// Replaces `IDLE_MS` while packs arrive in datagrams. It is then also the time between repairs.
const BUSY_MS: u64 = 300_000;

/// The schedule of the upkeep. Its times count the host's running time, `elapsed_ms`.
#[derive(Debug, Default)]
pub(super) struct UpkeepPace {
    next_upkeep_ms: u64,
    quiet_from_ms: u64,
    last_repair_ms: u64,
}

impl UpkeepPace {
    pub(super) const fn on_arrival(&mut self, view: &View) {
        self.quiet_from_ms = view.env.elapsed_ms + QUIET_MS;
    }

    /// Whether more packs are probably under way.
    pub(super) const fn is_busy(&self, view: &View) -> bool {
        !view.env.is_node() && view.env.elapsed_ms < self.quiet_from_ms
    }

    pub(super) const fn patience_ms(&self, view: &View) -> u64 {
        if self.is_busy(view) { BUSY_MS } else { IDLE_MS }
    }

    /// Whether an upkeep is due. If so, this plans the next one.
    pub(super) fn take_upkeep(&mut self, view: &View) -> bool {
        let now_ms = view.env.elapsed_ms;
        let Range { start, end } = UPKEEP_MS;
        let is_due = self.next_upkeep_ms <= now_ms;
        if is_due {
            let chance = keyed_hash(view.env.nonce, now_ms, view.id());
            self.next_upkeep_ms = now_ms + start + chance % (end - start);
        }
        is_due
    }

    /// Whether this upkeep should also do a repair. If so, this records the repair's time.
    pub(super) const fn take_repair(&mut self, view: &View) -> bool {
        let is_due = self.last_repair_ms + self.patience_ms(view) <= view.env.elapsed_ms;
        if is_due {
            self.last_repair_ms = view.env.elapsed_ms;
        }
        is_due
    }
}
