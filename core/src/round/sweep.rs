//! Continues rounds in datagrams while two hosts differ in more than a *sketch* can show. A sketch
//! is a small summary that reveals a limited number of differences. A *digest* lists each version
//! in a range of short ids. A round (Syn, SynAck, Ack) brings *news* if it advances any copy.
//!
//! The initiator then *sweeps* its state with partial digests. Each answer says where the next one
//! starts. Now and then, the initiator tries a sketch, and the first that works ends the
//! sweep. All this only saves time: rounds from random places find the same differences.

use core::mem;

use fastrand::Rng;

use crate::config::Digests;
use crate::round::compare::Coverage;
use crate::round::describe::Request;
use crate::round::terms::Terms;
use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::{STEP, ShortId};
use crate::wire::sketch::{CELL_LEN, ROW_LENGTHS, ROWS};
use crate::wire::swept::Swept;

/// A sweep tries a sketch after this many digests.
const SKETCH_EVERY: u32 = 8;

/// The rounds without news that a sweep may take beyond one [`lap`].
const SPARE_ROUNDS: usize = 8;

/// The bytes of a Syn beside its request and the id of its sender.
const SYN_OVERHEAD: usize = 180;

/// A generous estimate of the size of a line in a digest, in bytes.
const LINE_LEN: usize = 32;

/// If a [`lap`] takes more digests than this, the state surely does not fit into one digest.
const MIN_LAP: usize = 4;

/// The minimum number of cells in a sketch during a sweep.
const MIN_CELLS: usize = 48;

/// The sketch of a gossiper that expects to need a channel. It takes the place of the padding.
const TOKEN_CELLS: usize = 16;

/// A pass over all short ids in ascending order, with one partial digest in each round.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sweep {
    phase: Phase,
    /// The start of the next digest.
    next: ShortId,
    /// The size of the last sketch.
    cells: usize,
    /// The peer of the last round.
    peer: ShortId,
    /// Whether the next round starts when that peer's Ack arrives.
    awaits_ack: bool,
    /// The number of recent extra rounds without news. It ends a sweep between two hosts whose
    /// differences no round can remove.
    wasted: usize,
    /// Whether the last round has shown that the host lacks further updates.
    is_behind: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Idle,
    /// The last Syn had a routine digest of a random range. It cannot show that nothing is missing.
    Sample,
    /// The next Syn has a sketch of twice the size, or the largest one.
    Sketch,
    /// The next Syn has a digest. The number counts the digests since the last sketch.
    Digest(u32),
}

impl Sweep {
    /// Returns the request for a Syn in a datagram, and whether the peer should say where the next
    /// digest starts (in the section `swept`). `usual` is the request without a sweep.
    pub(super) fn request(
        &mut self,
        view: &View,
        terms: &Terms,
        usual: Request,
    ) -> (Request, bool) {
        let budget = terms.full_budget;
        let largest = largest_sketch(view, budget);
        let lap = lap(view, budget);
        self.awaits_ack = false;
        if self.phase == Phase::Sample {
            self.phase = Phase::Idle;
        }
        self.cells = match (self.phase, &usual) {
            (Phase::Digest(_), _) => return (Request::Sweep(self.next), true),
            (Phase::Sketch, _) => (2 * self.cells).max(MIN_CELLS).min(largest),
            // Cap the sketch. One that does not fit becomes a partial digest, which shows less.
            (Phase::Idle, Request::Sketch { cells, .. }) if lap > MIN_LAP && largest > 0 => {
                let is_hopeless = terms.accepts_channels && *cells > 2 * largest;
                largest.min(if is_hopeless { TOKEN_CELLS } else { *cells })
            }
            (Phase::Idle, Request::Sketch { cells, .. }) => *cells,
            (Phase::Idle | Phase::Sample, _) => {
                self.phase = if self.is_behind && lap > 0 { Phase::Sample } else { Phase::Idle };
                return (usual, self.phase == Phase::Sample);
            }
        };
        // A sketch becomes a digest if it does not fit beside the progress of incomplete copies.
        let may_be_partial =
            lap > 0 && (self.cells > largest || !view.summary.unfinished.is_empty());
        (Request::Sketch { cells: self.cells, digest_factor: 1 }, may_be_partial)
    }

    /// Advances the sweep after a received datagram. Returns whether to start another round now.
    pub(super) fn follow(
        &mut self,
        view: &View,
        message: &Message<'_>,
        found: SweepFindings,
    ) -> bool {
        let peer = message.sender.short;
        let is_bulk = found.is_news && message.more.is_some();
        self.is_behind = is_bulk || self.is_behind && message.kind != Kind::SynAck;
        if message.kind != Kind::SynAck {
            if message.kind != Kind::Ack || self.peer != peer {
                return false;
            }
            if found.is_news {
                self.wasted = self.wasted.saturating_sub(2);
            }
            return mem::take(&mut self.awaits_ack) && !found.has_skipped;
        }
        let largest = largest_sketch(view, found.budget);
        let swept = Extensions::swept(message);
        self.phase = match (self.phase, swept, found.coverage) {
            (Phase::Sample, Some(_), _) => Phase::Idle,
            (Phase::Idle, Some(_), _) if found.is_news || !view.summary.unfinished.is_empty() => {
                Phase::Digest(0)
            }
            (Phase::Sketch, Some(_), _) if !view.summary.unfinished.is_empty() => Phase::Digest(0),
            (Phase::Digest(count), Some(swept), _) if swept.first == self.next => {
                let count = (count + 1) % SKETCH_EVERY;
                if count == 0 && largest > 0 { Phase::Sketch } else { Phase::Digest(count) }
            }
            // This answer has found nothing, is a duplicate, or belongs to another round.
            (_, Some(_), _) => return false,
            (_, None, Coverage::Nothing | Coverage::Complete) => {
                self.end(peer);
                return false;
            }
            _ if self.cells >= largest && lap(view, found.budget) > 0 => Phase::Digest(0),
            // No sweep is needed yet: normal rounds enlarge their sketches as differences grow.
            (Phase::Idle, None, Coverage::PartialSketch { .. }) => Phase::Idle,
            _ => Phase::Sketch,
        };
        if let Some(Swept { first, next }) = swept {
            self.next = next;
            // Go back to a copy that is still incomplete, but only until the next sketch is due.
            if found.is_news
                && matches!(self.phase, Phase::Digest(1..))
                && first < next
                && let Some(unfinished) = view.summary.unfinished.range(first..next).next()
            {
                self.next = *unfinished;
            }
        }
        let is_futile = !found.is_news && self.wasted > lap(view, found.budget) + SPARE_ROUNDS;
        if is_futile || found.has_skipped {
            // Give up. If the sweep was futile, `wasted` stays near its limit, so each later round
            // causes at most one extra round.
            self.phase = Phase::Idle;
            self.wasted -= usize::from(is_futile);
            self.peer = peer;
            self.awaits_ack = false;
            return false;
        }
        self.is_behind = true;
        self.wasted = if is_bulk { 0 } else { self.wasted + usize::from(!found.is_news) };
        self.peer = peer;
        self.awaits_ack = found.has_request && !is_bulk;
        !self.awaits_ack
    }

    /// Ends the sweep, after an answer that shows no further differences.
    fn end(&mut self, peer: ShortId) {
        match mem::take(&mut self.phase) {
            // This answer does not say where to go on, so pick a random start.
            Phase::Digest(_) => self.next = Rng::with_seed(self.next).u64(..) & !(STEP - 1),
            Phase::Sketch if self.peer == peer => self.wasted = 0,
            _ => self.wasted = self.wasted.saturating_sub(1),
        }
    }

    /// Leaves the next round to the peer, which lacks updates too.
    pub(super) const fn leave_to_peer(&mut self) {
        self.awaits_ack = false;
    }
}

/// The results of applying a received datagram and comparing it with the host's state.
#[derive(Clone, Copy)]
pub(super) struct SweepFindings {
    pub(super) coverage: Coverage,
    pub(super) is_news: bool,
    pub(super) has_skipped: bool,
    /// Whether the host's answer asks for updates.
    pub(super) has_request: bool,
    /// The bytes that a message of this round may have, before it is encrypted.
    pub(super) budget: usize,
}

/// The cells of the largest sketch that fits into a Syn. It is 0 if the host uses no sketches.
fn largest_sketch(view: &View, budget: usize) -> usize {
    let fits = |row: &usize| ROWS * row * CELL_LEN <= space(view, budget);
    match view.env.config.digests {
        Digests::Plain => 0,
        _ => ROW_LENGTHS.into_iter().rfind(fits).map_or(1, |row| ROWS * row),
    }
}

/// The number of digests that cover the whole state, at most.
fn lap(view: &View, budget: usize) -> usize {
    view.held_count() * LINE_LEN / space(view, budget).max(LINE_LEN)
}

/// The space for the request in a Syn.
fn space(view: &View, budget: usize) -> usize {
    budget.saturating_sub(SYN_OVERHEAD + view.id().len())
}
