//! Continues rounds in datagrams while two hosts differ in more than a sketch can show.
//!
//! The initiator then *sweeps* its state with partial digests. Each answer says where the next one
//! starts. Now and then, the initiator tries the largest sketch, and the first that works ends the
//! sweep. All this only saves time: rounds from random places find the same differences.

use fastrand::Rng;

use crate::config::Digests;
use crate::round::compare::Coverage;
use crate::round::describe::Request;
use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::{STEP, ShortId};
use crate::wire::sketch::{CELL_LEN, ROW_LENGTHS, ROWS};

/// One in this many rounds of a sweep tries a sketch.
const SKETCH_EVERY: u32 = 8;

/// The bytes of a Syn beside its request and the id of its sender.
const SYN_OVERHEAD: usize = 180;

/// A generous estimate of the size of a line in a digest, in bytes.
const LINE_LEN: usize = 32;

/// A state whose [`lap`] is longer never fits into one digest.
const MIN_LAP: usize = 4;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sweep {
    phase: Phase,
    /// The start of the next digest.
    next: ShortId,
    rounds: u32,
    /// The recent rounds of sweeps that have brought nothing, and the peer of the last one. Hosts
    /// that refuse updates differ for good, and must not sweep all the time.
    wasted: (u32, ShortId),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Idle,
    /// The last Syn was a periodic digest. That it was partial is no reason to sweep.
    Sampling,
    Sweeping,
    /// The sweep goes on when the Ack of the current round arrives.
    Waiting,
}

impl Sweep {
    /// Returns the request for a Syn in a datagram. `usual` is the one without a sweep.
    pub(super) fn request(&mut self, view: &View, budget: usize, usual: Request) -> Request {
        let fits = |row: &usize| ROWS * row * CELL_LEN <= space(view, budget);
        let largest = ROW_LENGTHS.into_iter().rfind(fits).map_or(1, |row| ROWS * row);
        if matches!(self.phase, Phase::Idle | Phase::Sampling) {
            let is_digest = matches!(usual, Request::Digest(_));
            self.phase = if is_digest { Phase::Sampling } else { Phase::Idle };
            return match usual {
                // A partial digest would take the sketch's place, and start a needless sweep.
                Request::Sketch { cells, digest_factor } if lap(view, budget) > MIN_LAP => {
                    Request::Sketch { cells: cells.min(largest), digest_factor }
                }
                _ => usual,
            };
        }
        (self.phase, self.rounds) = (Phase::Sweeping, self.rounds % SKETCH_EVERY + 1);
        if self.rounds > 1 || view.config.digests == Digests::Plain {
            return Request::Sweep(self.next);
        }
        Request::Sketch { cells: largest, digest_factor: 1 }
    }

    /// Follows a received datagram. Returns whether the sweep needs another round now.
    /// `has_request` is whether this host's answer asks for updates.
    pub(super) fn follow(
        &mut self,
        view: &View,
        message: &Message<'_>,
        coverage: Coverage,
        (is_news, has_request): (bool, bool),
        budget: usize,
    ) -> bool {
        let peer = message.sender.short;
        if message.kind != Kind::SynAck {
            let is_awaited =
                message.kind == Kind::Ack && self.phase == Phase::Waiting && self.wasted.1 == peer;
            self.phase = if is_awaited { Phase::Sweeping } else { self.phase };
            return is_awaited;
        }
        let is_running = matches!(self.phase, Phase::Sweeping | Phase::Waiting);
        match (Extensions::swept(message), coverage) {
            (Some(swept), _) if self.phase == Phase::Idle => {
                (self.next, self.rounds) = (swept.next, 1)
            }
            (Some(swept), _) if is_running && swept.first == self.next => self.next = swept.next,
            // This answer is a duplicate, or belongs to another round.
            (Some(_), _) => return false,
            (None, Coverage::PartialSketch { .. } | Coverage::PartialDigest) => {
                self.rounds = if is_running { self.rounds } else { 0 };
            }
            (None, Coverage::Nothing | Coverage::Complete) => {
                // A peer of an earlier release does not say where to go on.
                if is_running {
                    self.next = Rng::with_seed(self.next).u64(..) & !(STEP - 1);
                }
                let has_agreed = self.wasted.1 == peer && self.rounds == 1;
                self.wasted.0 = if has_agreed { 0 } else { self.wasted.0.saturating_sub(1) };
                self.phase = Phase::Idle;
                return false;
            }
        }
        if !is_news && self.wasted.0 as usize > lap(view, budget) + SKETCH_EVERY as usize {
            // Each further round then causes at most one more.
            (self.phase, self.wasted.0) = (Phase::Idle, self.wasted.0 - 1);
            return false;
        }
        self.wasted = (self.wasted.0 + u32::from(!is_news), peer);
        self.phase = if has_request { Phase::Waiting } else { Phase::Sweeping };
        self.phase == Phase::Sweeping
    }

    /// Leaves the next round to the peer, which lacks updates too.
    pub(super) fn yield_turn(&mut self) {
        if self.phase == Phase::Waiting {
            self.phase = Phase::Sweeping;
        }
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
