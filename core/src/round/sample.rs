//! Limits the number of copies that a host compares for one message. Otherwise a tiny message, such
//! as an empty digest (the list of the peer's versions), could make the host scan all its copies.

use fastrand::Rng;

use crate::maps::copy::Replica;
use crate::round::policy::Policy;
use crate::state::view::View;
use crate::wire::digest::{Digest, Range};
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::ShortId;

/// The assumed minimum size of a participant delta, in bytes. Used to estimate how many
/// participants fit into an answer.
const MIN_PARTICIPANT_DELTA_LEN: usize = 16;

/// Chooses the copies to compare: as many as fit into an answer, but at least one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample {
    max_copies: usize,
    seed: u64,
    policy: Policy,
    /// Whether the peer gets the participants' maps before the shared keys.
    maps_first: bool,
}

impl Sample {
    /// Creates a sample for an answer of at most `budget` bytes. `seed` determines which copies are
    /// chosen.
    pub(crate) fn new(budget: usize, policy: Policy, maps_first: bool, seed: u64) -> Self {
        let max_copies = (budget / MIN_PARTICIPANT_DELTA_LEN).max(1);
        Sample { max_copies, seed, policy, maps_first }
    }

    /// Whether a message can start or continue a [sweep](super::sweep): a pass over all copies.
    pub(super) fn is_sweep(&self, message: &Message<'_>, digest: &Digest<'_>) -> bool {
        self.policy.sweeps && Extensions::sweeps(message) && !digest.range.is_complete()
    }

    /// Whether a comparison on a stream has found enough for one answer, after this many copies and
    /// bytes of missing shared keys. The next message continues where it ends.
    pub(super) fn is_full(&self, digest: &Digest<'_>, copies: usize, key_bytes: usize) -> bool {
        // A first answer that has the large values last must find the small ones after them.
        let skips_large = self.policy.defers_large && digest.range.first == 0;
        let has_enough_bytes = key_bytes / MIN_PARTICIPANT_DELTA_LEN > self.max_copies;
        let has_enough_copies = copies >= digest.len() + self.max_copies;
        self.policy.resumes && (has_enough_copies || has_enough_bytes && !skips_large)
    }

    /// Returns the subrange of the digest's range in which to compare every local copy.
    ///
    /// For a datagram, it has at most `max_copies` copies, plus one for each byte of the digest. A
    /// line uses several bytes, so the whole range is compared unless the peer lacks most copies.
    pub(super) fn part(&self, view: &View, digest: &Digest<'_>, is_sweep: bool) -> Range {
        let range = digest.range;
        let max_copies = digest.len() + self.max_copies;
        if self.policy.resumes
            || view.held_count() <= max_copies
            || view.in_range(range).nth(max_copies).is_none()
        {
            return range;
        }
        // The subrange starts at a random copy, so that none is starved. A sweep goes through all
        // copies anyway.
        let first = if is_sweep { range.first } else { self.random(view) };
        let first = if range.contains(first) { first } else { range.first };
        let end = view.in_range(Range { first, ..range }).nth(max_copies);
        Range { first, last: end.map_or(range.last, |(end, _)| end.wrapping_sub(1)) }
    }

    /// If maps go first, returns up to `max_copies` of those before the compared `part`.
    pub(super) fn earlier_maps<'a>(
        &self,
        view: &'a View,
        part: Range,
        range: Range,
    ) -> impl Iterator<Item = (ShortId, &'a Replica)> + use<'a> {
        let has_rest = self.maps_first && part.first != range.first;
        let rest = Range { last: part.first.wrapping_sub(1), ..range };
        view.participants_in(rest).take(if has_rest { self.max_copies } else { 0 })
    }

    /// If maps go first, returns up to `max_copies` of those after the compared `part`.
    pub(super) fn later_maps<'a>(
        &self,
        view: &'a View,
        part: Range,
        range: Range,
    ) -> impl Iterator<Item = (ShortId, &'a Replica)> + use<'a> {
        let has_rest = self.maps_first && part.last != range.last;
        let rest = Range { first: part.last.wrapping_add(1), ..range };
        view.participants_in(rest).take(if has_rest { self.max_copies } else { 0 })
    }

    /// Returns up to `max_copies` of the copies that missed a compaction or have a partial update.
    pub(super) fn unfinished(&self, view: &View) -> impl Iterator<Item = ShortId> {
        let all = &view.summary.unfinished;
        let first = if all.len() > self.max_copies { self.random(view) } else { 0 };
        all.range(first..).chain(all.range(..first)).copied().take(self.max_copies)
    }

    /// Returns the short id of a random copy. If a sample started at a random short id instead, an
    /// attacker could crowd out a participant by placing many ids just before it.
    fn random(&self, view: &View) -> ShortId {
        view.random(&mut Rng::with_seed(self.seed))
    }
}
