//! Compacts the host's own map: removes replaced values and tombstones, here and at all other
//! hosts.

use alloc::vec::Vec;
use core::mem;

use crate::error::{Error, Limit};
use crate::host::Host;
use crate::maps::log::memory::Size;
use crate::maps::log::subject::Subject;
use crate::wire::entry::{self, Op};

/// An upper bound for the size of a compaction entry, in bytes.
const COMPACTION_LEN: usize = 32;

/// The host does not compact its map to save fewer bytes than this.
const MIN_COMPACTED: usize = 4096;

impl Host {
    /// Removes the replaced values and the tombstones of the host's own map up to the version
    /// `up_to`, here and at all other hosts. `None` removes all of them. Returns the version up to
    /// which the map is compacted now.
    ///
    /// The returned version can be below `up_to`. A batch is kept as a whole while any of its
    /// values is current, and the tombstones of its other keys must then be kept too. With `None`,
    /// the host avoids this by first rewriting the current values of such batches.
    ///
    /// A peer that has not reached `up_to` yet needs extra traffic to catch up. So it is cheaper to
    /// wait until all hosts have acknowledged that version
    /// ([`acked_version`](Host::acked_version)).
    /// [`Config::auto_compact`](crate::Config::auto_compact) does so.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if `up_to` is above the last version, and otherwise the same as for
    /// [`set`](Host::set).
    pub fn compact(&mut self, up_to: Option<u64>) -> Result<u64, Error> {
        self.check_writable()?;
        Limit::Version.check(up_to.unwrap_or(0), 0, self.own().max_version)?;
        if up_to.is_none() && self.own().log.dead() > 0 {
            self.rewrite_blocking_batches(self.own().max_version);
        }
        let own = self.own();
        let gc_version = own.gc_version;
        let up_to = up_to.unwrap_or(own.max_version);
        let (up_to, _) = own.log.compactable(up_to, &self.state.hasher);
        if up_to <= gc_version || !own.log.has_removable(up_to, &self.state.hasher) {
            return Ok(gc_version);
        }
        self.append_control(|out, version| entry::put_compact(out, version, up_to))?;
        Ok(up_to)
    }

    /// Compacts the map if that frees enough of `participant_bytes` for the entry in `scratch`.
    /// `changes` is the number of keys in that entry. Returns whether the map was compacted.
    pub(super) fn compact_to_fit(&mut self, changes: usize) -> bool {
        let log = &self.own().log;
        if !self.config().auto_compact || log.dead() == 0 || log.has_batches() {
            return false;
        }
        // Estimate the log afterwards: the surviving entries with one key each, plus the compaction
        // entry and the new entry.
        let kept = log.size().entries - log.removable_count(&self.state.hasher);
        let needed = Size {
            len: log.len() - log.dead() + self.scratch.len() + COMPACTION_LEN,
            entries: kept + 2,
            keys: kept + 1 + changes,
            batches: usize::from(changes > 1),
        };
        let needed = (needed.memory() + self.own_expiry().memory()) as u64;
        needed <= self.config().limits.participant_bytes && self.compact(None).is_ok()
    }

    /// Rewrites the current values of the batches that block a compaction up to `up_to` as new
    /// entries, so that the batches become removable.
    pub(crate) fn rewrite_blocking_batches(&mut self, up_to: u64) {
        let (_, blocking) = self.own().log.compactable(up_to, &self.state.hasher);
        for batch in blocking {
            let mut scratch = mem::take(&mut self.scratch);
            let own = self.own();
            let held = own.log.after(batch - 1).next().filter(|held| held.version == batch);
            let is_live = |op: &Op<'_>| {
                let key = Subject::Key(op.key);
                op.value.is_some() && own.log.is_newest(key, batch, &self.state.hasher)
            };
            let ops: Vec<Op<'_>> =
                held.iter().flat_map(|held| held.ops()).filter(is_live).collect();
            let version = self.next_version();
            scratch.clear();
            if let (Ok(version), false) = (version, ops.is_empty()) {
                entry::put_ops(&mut scratch, version, &ops);
            }
            self.scratch = scratch;
            // If the rewrite exceeds a limit, the batch stays, and the compaction stops early.
            let is_written = !self.scratch.is_empty()
                && version.and_then(|version| self.append(version, &[])).is_ok();
            if !is_written {
                return;
            }
        }
    }

    /// Rewrites blocking batches and then compacts up to `up_to`, ignoring errors.
    pub(super) fn auto_compact(&mut self, up_to: Option<u64>) {
        if let (Some(up_to), true) = (up_to, self.check_writable().is_ok()) {
            self.rewrite_blocking_batches(up_to);
        }
        // This fails only if the host cannot write at all.
        let _ = self.compact(up_to);
    }

    /// Compacts the map if replaced values and tombstones use more than half of it.
    ///
    /// Entries that a present peer has not acknowledged are kept, because that peer would need
    /// extra traffic to catch up. The host stops waiting for such peers when the removable data
    /// reaches four times the live data.
    pub(crate) fn compact_if_worthwhile(&mut self) {
        let own = self.own();
        let (len, dead) = (own.log.len(), own.log.dead());
        if !self.config().auto_compact || dead < MIN_COMPACTED || dead < len / 2 {
            return;
        }
        let is_urgent = dead / 4 >= len - dead;
        if !is_urgent && len < self.upkeep.next_compaction {
            return;
        }
        let acked = if is_urgent { None } else { self.acked_versions().min() };
        let up_to = acked.filter(|acked| *acked < own.max_version);
        self.auto_compact(up_to);
        let len = self.own().log.len();
        self.upkeep.next_compaction = len + len / 4;
    }
}
