//! Chooses the request in a Syn, the first message of a round. A *digest* lists the version of each
//! participant. A *sketch* sums the versions into cells, from which a peer decodes the differences.
//!
//! The number of differences decides how large the next sketch is. It does not depend on the number
//! of participants, only on how much is written between two rounds.

use crate::round::cut::MAX_LIGHT_CELLS;
use crate::round::describe::Request;
use crate::round::terms::{PushMode, Terms};
use crate::wire::push::Weight;
use crate::wire::short::STEP;
use crate::wire::sketch::MAX_CELLS;

/// The expected number of differences before the first round.
const INITIAL_DIFFERENCES: u64 = 64;

/// The scale of the fixed-point mean: this value represents one difference.
const SCALE: u64 = 256;

/// Below this scaled mean (about 0.3 differences), most rounds find no difference. A sketch with a
/// single cell is then enough, because it can decode zero or one difference.
const IDLE_MEAN: u64 = 77;

/// A sketch gets this many cells per expected difference, plus `EXTRA_CELLS`. At half load, it can
/// nearly always be decoded.
const CELLS_PER_DIFFERENCE: u64 = 2;
const EXTRA_CELLS: u64 = 4;

/// If a stream pushes changes between rounds, a sketch gets at least one cell for this many recent
/// changes. Pushes in flight count as differences, and the mean follows a burst too slowly.
const CHANGES_PER_CELL: u64 = 8;

/// One in this many rounds starts with a digest. This finds differences that cancel each other out
/// in sketches. The number is prime, so that a host that contacts its peers round-robin does not
/// always send the digest to the same ones.
const DIGEST_EVERY: u64 = 67;

/// The maximum size of the periodic digest in a datagram, in bytes. If not all participants fit,
/// each digest covers a random range of them.
const DIGEST_LEN: usize = 2048;

/// The approximate size of a line in a digest, in bytes.
const LINE_LEN: usize = 16;

/// What the past rounds say about the next one.
#[derive(Debug)]
pub(crate) struct Sizing {
    /// The moving average of the differences per round, times `SCALE`. `None` before the first
    /// round.
    mean: Option<u64>,
    /// A counter of started rounds, which schedules the periodic digest.
    rounds: u64,
    /// How many of the host's changes no longer count as recent. Each round adds half of the rest.
    settled: u64,
}

impl Sizing {
    /// `phase` is an arbitrary number that staggers the periodic digests of
    /// different hosts.
    pub(crate) fn new(phase: u64) -> Self {
        let rounds = phase / STEP % DIGEST_EVERY;
        Sizing { mean: None, rounds, settled: 0 }
    }

    /// Updates the moving average with the number of differences that a round found. One round can
    /// at most double the average, or raise it to 8. Otherwise a single peer could make the host
    /// send needlessly large sketches.
    pub(crate) fn note_differences(&mut self, differences: Option<usize>) {
        let Some(differences) = differences else {
            return;
        };
        let found = differences.min(MAX_CELLS) as u64 * SCALE;
        self.mean = Some(match self.mean {
            None => found.min(INITIAL_DIFFERENCES * SCALE),
            Some(mean) if found > mean => {
                (mean + (found - mean) / 2).min((2 * mean).max(8 * SCALE))
            }
            Some(mean) => mean - (mean - found) * 15 / 100,
        });
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.mean.is_some_and(|mean| mean < IDLE_MEAN)
    }

    /// Chooses between a digest and a sketch for the next Syn, and its size. `participants` is the
    /// number of participants that the host knows, and `changes` is its change count.
    pub(crate) fn next_request(
        &mut self,
        participants: usize,
        changes: u64,
        terms: &Terms,
    ) -> Request {
        self.rounds += 1;
        let recent = changes.saturating_sub(self.settled).min(CHANGES_PER_CELL * MAX_CELLS as u64);
        self.settled = changes - recent / 2;
        // A digest on a stream lists all participants. Send it less often in a large cluster, so
        // that the average cost per round stays the same.
        let parts = participants * LINE_LEN / DIGEST_LEN + 1;
        let every = if terms.policy.resumes { DIGEST_EVERY * parts as u64 } else { DIGEST_EVERY };
        if self.rounds.is_multiple_of(every) {
            return Request::Digest(DIGEST_LEN);
        }
        let mean = self.mean.unwrap_or(INITIAL_DIFFERENCES * SCALE);
        let cells =
            if self.is_idle() { 1 } else { mean * CELLS_PER_DIFFERENCE / SCALE + EXTRA_CELLS };
        let has_pushes = terms.stream.pushes == PushMode::Agreed;
        let cells = if has_pushes { cells.max(recent / CHANGES_PER_CELL) } else { cells };
        let mut cells = terms.stream.min_cells.max(cells as usize);
        if terms.stream.weight == Weight::Light {
            cells = cells.min(MAX_LIGHT_CELLS);
        }
        Request::Sketch { cells, digest_factor: 1 }
    }
}

#[cfg(test)]
mod tests {
    use alloc::sync::Arc;

    use super::*;
    use crate::maps::copy::Replica;
    use crate::state::State;

    fn open(sizing: &mut Sizing) -> Request {
        let host = State::new(Replica::new(b"a", 1), 1, Arc::default(), 1);
        sizing.next_request(1, 0, &host.datagram_terms(0).expect("a budget of 0 is valid"))
    }

    fn cells(sizing: &mut Sizing) -> usize {
        match open(sizing) {
            Request::Sketch { cells, .. } => cells,
            _ => cells(sizing),
        }
    }

    #[test]
    fn sketches_grow_and_shrink_with_the_differences() {
        let mut sizing = Sizing::new(0);
        assert_eq!(cells(&mut sizing), 132);
        sizing.note_differences(Some(0));
        assert_eq!(cells(&mut sizing), 1);
        (0..20).for_each(|_| sizing.note_differences(Some(100)));
        assert_eq!(cells(&mut sizing), 203);
        (0..60).for_each(|_| sizing.note_differences(Some(0)));
        assert_eq!(cells(&mut sizing), 1);
    }

    #[test]
    fn one_round_at_most_doubles_the_sketch() {
        let mut sizing = Sizing::new(0);
        sizing.note_differences(Some(20));
        let before = cells(&mut sizing) - EXTRA_CELLS as usize;
        sizing.note_differences(Some(usize::MAX));
        assert_eq!(cells(&mut sizing) - EXTRA_CELLS as usize, 2 * before);
    }
}
