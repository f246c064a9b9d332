//! Counts the memory of the copies of other participants' maps, of the shared keys, and of their
//! *partial updates*: large updates of which only some fragments have arrived.

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use core::cmp::Reverse;

use crate::config::Config;
use crate::error::Limit;
use crate::ground::fragments::{self, PARTIAL_UPDATE_COST, PartialUpdate};
use crate::ground::memory::Cost;
use crate::ground::outcome::Outcome;
use crate::wire::delta::Fragment;
use crate::wire::short::ShortId;

/// A partial update counts as stalled if it receives no fragment while the host refuses more than
/// `MAX_REFUSALS` × n fragments, where n is the number of partial updates.
const MAX_REFUSALS: u64 = 16;

/// The number of partial updates to examine when choosing one to discard.
const MAX_CANDIDATES: usize = 16;

/// With this many partial updates, the host refuses fragments of unknown shared keys. Otherwise a
/// peer could fill the host's memory by sending one byte each of many keys.
const MAX_PARTIALS: usize = 1024;

#[derive(Debug, Default)]
pub(crate) struct Usage {
    /// The size of the copies of all other participants and of all shared keys.
    pub(crate) cost: Cost,
    /// The memory of all partial updates, in bytes.
    fragment_bytes: usize,
    /// The copies and keys that have a partial update.
    with_partial: BTreeSet<ShortId>,
    /// The number of fragments that the host has refused for lack of memory.
    refusals: u64,
}

impl Usage {
    /// Subtracts the size of a copy or key that is about to change. Returns the remaining usage.
    #[inline]
    pub(crate) fn subtract(&mut self, cost: Cost, partial: Option<&PartialUpdate>) -> OtherUsage {
        self.cost -= cost;
        self.fragment_bytes -= partial.map_or(0, PartialUpdate::memory);
        OtherUsage { cost: self.cost, fragment_bytes: self.fragment_bytes, refusals: self.refusals }
    }

    /// Records the memory of a partial update, or that there is none.
    pub(super) fn add_partial(&mut self, short: ShortId, memory: Option<usize>) {
        self.fragment_bytes += memory.unwrap_or(0);
        match memory {
            Some(_) => self.with_partial.insert(short),
            None => self.with_partial.remove(&short),
        };
    }

    /// Whether the host may start to reassemble a shared key that it does not know yet.
    pub(crate) fn can_start_partial(&self) -> bool {
        self.with_partial.len() < MAX_PARTIALS
    }

    /// Picks another partial update to discard, to free memory for a fragment of `short`. Without
    /// this, partial updates could block each other forever.
    ///
    /// The victim is a stalled update, or else the smallest one if it is smaller than that of
    /// `short`, or else, at `MAX_PARTIALS`, the smallest shared key. Examining only
    /// `MAX_CANDIDATES` updates still guarantees progress, because the largest partial update can
    /// displace any other.
    pub(crate) fn pick_victim<'a>(
        &mut self,
        short: ShortId,
        partial: impl Fn(ShortId) -> Option<&'a PartialUpdate>,
        is_shared_key: impl Fn(ShortId) -> bool,
    ) -> Option<ShortId> {
        self.refusals += 1;
        let rank = |short| (partial(short).map_or(0, PartialUpdate::len), Reverse(short));
        let threshold = MAX_REFUSALS * self.with_partial.len() as u64;
        let is_idle = |short: &ShortId| {
            partial(*short).is_some_and(|held| self.refusals - held.touched() > threshold)
        };
        let before = self.with_partial.range(..short);
        let after = self.with_partial.range(short..);
        let others = after.chain(before).copied().filter(|other| *other != short);
        let others = others.take(MAX_CANDIDATES);
        if let Some(idle) = others.clone().find(is_idle) {
            return Some(idle);
        }
        let smallest = others.clone().min_by_key(|other| rank(*other))?;
        if rank(smallest) < rank(short) {
            return Some(smallest);
        }
        if self.can_start_partial() {
            return None;
        }
        others.filter(|other| is_shared_key(*other)).min_by_key(|other| rank(*other))
    }
}

/// The memory use of all copies except the host's own and the one that is being changed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OtherUsage {
    cost: Cost,
    fragment_bytes: usize,
    refusals: u64,
}

impl OtherUsage {
    /// Returns the unused part of `state_bytes`. `changing` is the size of the copy that changes.
    pub(crate) fn free_bytes(&self, changing: Cost, config: &Config) -> u64 {
        config.limits.state_bytes.saturating_sub((self.cost.memory + changing.memory) as u64)
    }

    /// Adds a fragment of a new update. Returns the reassembled update once it is complete, or
    /// `Err` if the fragment would exceed a limit.
    pub(crate) fn add_fragment(
        &self,
        partial: &mut Option<Arc<PartialUpdate>>,
        fragment: &Fragment<'_>,
        sender: ShortId,
        config: &Config,
    ) -> Result<Option<Arc<PartialUpdate>>, Outcome> {
        let limits = &config.limits;
        let max_len = limits.fragment_bytes.saturating_sub(PARTIAL_UPDATE_COST as u64);
        let space = fragments::Capacity {
            free_bytes: max_len.saturating_sub(self.fragment_bytes as u64),
            max_update_bytes: limits.message_bytes.min(max_len),
            refusals: self.refusals,
        };
        match fragments::add(partial, fragment, sender, space) {
            fragments::Reassembly::Full => return Err(Outcome::FragmentLimit),
            fragments::Reassembly::TooLarge => return Err(Outcome::Exceeds(Limit::MessageBytes)),
            fragments::Reassembly::Ignored => return Ok(None),
            fragments::Reassembly::Added => {}
        }
        Ok(partial.take_if(|partial| partial.whole().is_some()))
    }
}
