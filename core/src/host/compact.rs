//! Compacts the host's own map: removes replaced values and tombstones, here and at all other
//! hosts.

use alloc::vec::Vec;
use core::mem;

use crate::error::{Error, Limit};
use crate::host::Host;
use crate::log::memory::Size;
use crate::log::subject::Subject;
use crate::wire::entry::{self, Op};

/// An upper bound for the size of a compaction entry, in bytes.
const COMPACTION_LEN: usize = 32;

/// The host does not compact its map to save fewer bytes than this.
const MIN_COMPACTED: usize = 4096;

impl Host {
    /// Remove the replaced values and the tombstones of the host's own map up to the version
    /// `up_to`, here and at all other hosts. `None` removes all of them. Returns the version up to
    /// which the map is compacted now.
    ///
    /// The returned version can be below `up_to`. A batch stays whole while one of its values is
    /// still the newest of its key. Then the tombstones of its other keys must stay too. With
    /// `None`, the host first writes the values of such batches again, so that nothing is in the
    /// way.
    ///
    /// A host that has not reached that version yet needs more bytes to catch up. So it is cheaper
    /// to wait until all hosts have it ([`acked_version`](Host::acked_version)).
    /// [`Config::auto_compact`](crate::Config::auto_compact) does so.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if `up_to` is above the last version, and otherwise as [`set`](Host::set).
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

    /// Compact the map if that makes enough room for the entry in `scratch`, which has that many
    /// changes. Returns whether there is enough room now.
    pub(super) fn compact_to_fit(&mut self, changes: usize) -> bool {
        let log = &self.own().log;
        if !self.config().auto_compact || log.dead() == 0 || log.has_batches() {
            return false;
        }
        // The compaction and the new entry are added. All others have one key each.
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

    /// Write the remaining values of tangled batches again, so that they do not stop a compaction
    /// up to `up_to`.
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
            // If a limit is in the way, the batch stays, and the compaction stops before it.
            let is_written = !self.scratch.is_empty()
                && version.and_then(|version| self.append(version, &[])).is_ok();
            if !is_written {
                return;
            }
        }
    }

    /// Compact the map without being asked to. No batch may stop the compaction.
    pub(super) fn auto_compact(&mut self, up_to: Option<u64>) {
        if let (Some(up_to), true) = (up_to, self.check_writable().is_ok()) {
            self.rewrite_blocking_batches(up_to);
        }
        // This fails only if the host cannot write at all.
        let _ = self.compact(up_to);
    }

    /// Compact the map if replaced values and tombstones take more than half of it.
    ///
    /// The host keeps the entries that some present peer has not seen yet, because that peer would
    /// need more bytes to catch up. But when the replaced bytes are four times the others, the host
    /// stops waiting for such peers.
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
