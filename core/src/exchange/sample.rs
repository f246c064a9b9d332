//! A short message can cover very many copies. This limits how many of them the host compares.

use fastrand::Rng;

use crate::replica::view::View;
use crate::wire::digest::{Digest, Range};
use crate::wire::short::ShortId;

/// The updates of one participant take at least this many bytes. This limits the number of
/// participants in an answer.
const MIN_PARTICIPANT_DELTA_LEN: usize = 16;

/// A choice of copies, as many as an answer can hold, but at least one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample {
    max_copies: usize,
    seed: u64,
    is_stream: bool,
}

impl Sample {
    /// `budget` is the most bytes of the answer. `seed` decides which copies are compared.
    pub(crate) fn new(budget: usize, is_stream: bool, seed: u64) -> Self {
        Sample { max_copies: (budget / MIN_PARTICIPANT_DELTA_LEN).max(1), seed, is_stream }
    }

    /// The part of a digest's range in which the host compares every copy. It contains at most one
    /// copy for each byte of the digest, and as many more as an answer can hold. In a digest of
    /// everything that a peer holds, each line takes several bytes, so this is the whole range.
    pub(super) fn part(&self, view: &View, digest: &Digest<'_>) -> Range {
        let (range, max_copies) = (digest.range, digest.len() + self.max_copies);
        if view.total() <= max_copies || view.in_range(range).nth(max_copies).is_none() {
            return range;
        }
        // On a stream, the next message continues where the part ends. In a datagram, the part
        // begins at a random copy, so that each gets its turn.
        let random = self.random(view);
        let is_random = !self.is_stream && range.contains(random);
        let first = if is_random { random } else { range.first };
        let end = view.in_range(Range { first, ..range }).nth(max_copies);
        Range { first, last: end.map_or(range.last, |(end, _)| end.wrapping_sub(1)) }
    }

    /// The copies that are not finished, or as many of them as an answer can hold.
    pub(super) fn unfinished(&self, view: &View) -> impl Iterator<Item = ShortId> {
        let all = &view.unfinished;
        let first = if all.len() > self.max_copies { self.random(view) } else { 0 };
        all.range(first..).chain(all.range(..first)).copied().take(self.max_copies)
    }

    /// A random copy. It is not a random short id: a peer could then choose ids that hide another
    /// participant behind them.
    fn random(&self, view: &View) -> ShortId {
        view.random(&mut Rng::with_seed(self.seed))
    }
}
