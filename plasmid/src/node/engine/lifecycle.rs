//! Says whether a node is searching, ready, closing or closed.
//!
//! ```text
//! Starting ⇄ Searched → Unseeded or Ready      the phase, which the search decides
//!          running → closing → closed          a node can start to close in any phase
//! ```
//!
//! The search goes on while a node closes, because its writes must reach the cluster.

use std::time::Duration;

use crate::node::card::Phase;
use crate::node::engine::hand_over::HandOver;
use crate::node::engine::io::Join;
use crate::node::engine::search::{Facts, Search};
use crate::node::status::Progress;

#[derive(Debug, Default)]
enum Stage {
    #[default]
    Running,
    Closing(HandOver),
    Closed,
}

#[derive(Debug)]
pub(super) struct Lifecycle {
    pub(super) search: Search,
    phase: Phase,
    stage: Stage,
    progress: Progress,
    /// Whether the node has tried every seed and local port once.
    has_tried_all: bool,
}

impl Lifecycle {
    /// `has_state` is whether the node starts with shared keys.
    pub(super) fn new(has_state: bool) -> Self {
        let progress = Progress { has_state, ..Progress::default() };
        let (search, stage) = Default::default();
        Lifecycle { search, phase: Phase::Starting, stage, progress, has_tried_all: false }
    }

    pub(super) const fn phase(&self) -> Phase {
        self.phase
    }

    pub(super) const fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Whether any member has completed a round with this node, and so may know its id.
    pub(super) const fn has_met_peer(&self) -> bool {
        self.progress.has_met_peer
    }

    /// Whether the peers of this node are the cluster, as far as it can find out.
    pub(super) fn has_searched(&self) -> bool {
        self.has_tried_all || self.phase.is_settled() || self.search.has_synced()
    }

    /// Records a complete round with a member. Returns whether it is the first.
    pub(super) const fn on_met_peer(&mut self) -> bool {
        !std::mem::replace(&mut self.progress.has_met_peer, true)
    }

    /// Records that a peer has brought a shared key. Returns whether that is the first state.
    pub(super) const fn on_shared_key(&mut self) -> bool {
        !std::mem::replace(&mut self.progress.has_state, true)
    }

    pub(super) const fn on_tried_all(&mut self) {
        self.has_tried_all = true;
    }

    /// Records a call of `join`. Returns whether the search starts again.
    pub(super) fn on_join(&mut self, join: &Join, now: Duration) -> bool {
        // A program that repeats its seeds must not keep the search from ending.
        if std::mem::replace(&mut self.progress.joined, join.joined) == join.joined {
            return false;
        }
        self.has_tried_all = false;
        let restarts = self.search.restart(join.has_told_ready, self.has_met_peer(), now);
        if restarts {
            self.phase = Phase::Starting;
        }
        restarts
    }

    /// Returns the phase and the progress that follow from `facts`. A settled node needs none.
    pub(super) fn assess(&self, facts: Option<&Facts<'_>>, now: Duration) -> (Phase, Progress) {
        let (phase, waits_for) =
            facts.map_or((self.phase, String::new()), |facts| self.search.decide(facts, now));
        let has_tried_enough =
            facts.is_none_or(|it| it.pending_seed.is_none() || it.has_remote_seed);
        let Progress { has_met_peer, is_joined, has_state, joined, .. } = self.progress;
        let progress = Progress {
            has_met_peer,
            is_joined: is_joined || has_met_peer && (phase.is_settled() || has_tried_enough),
            is_settled: phase.is_settled(),
            has_state: has_state || self.search.has_synced(),
            is_rejected: facts.is_some_and(|facts| facts.is_rejected),
            joined,
            waits_for,
        };
        (phase, progress)
    }

    /// Takes over a result of [`assess`](Lifecycle::assess).
    pub(super) fn advance(&mut self, (phase, progress): (Phase, Progress)) {
        (self.phase, self.progress) = (phase, progress);
    }

    pub(super) const fn is_running(&self) -> bool {
        matches!(self.stage, Stage::Running)
    }

    pub(super) const fn is_closed(&self) -> bool {
        matches!(self.stage, Stage::Closed)
    }

    pub(super) fn begin_closing(&mut self, hand_over: HandOver) {
        self.stage = Stage::Closing(hand_over);
    }

    /// The state of closing, while the node closes.
    pub(super) const fn hand_over(&mut self) -> Option<&mut HandOver> {
        match &mut self.stage {
            Stage::Closing(hand_over) => Some(hand_over),
            Stage::Running | Stage::Closed => None,
        }
    }

    pub(super) fn close(&mut self) {
        self.stage = Stage::Closed;
    }
}
