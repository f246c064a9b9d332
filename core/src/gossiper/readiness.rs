//! Decides when a host is *ready*: it has the members and the keys of its cluster.
//!
//! A host becomes ready by catching up with a ready peer. In a new cluster, no peer is ready. So a
//! host whose seeds lead to none waits for a few intervals, in which a running cluster would call
//! it. It is then ready if it is alone, or has caught up with a peer that has found nobody either.

use crate::gossiper::config::Pace;
use crate::wire::call::{CallSection, Stage};
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;

/// The intervals that a host waits before it takes its cluster to be new.
const QUIET_INTERVALS: u64 = 3;

#[derive(Debug)]
pub(super) struct Readiness {
    pace: Pace,
    stage: Stage,
    /// The time until which a ready peer counts as present. Only ready peers are a source then.
    ready_peer_until: u64,
    /// The last time at which this host or a peer was `Starting`.
    starting_at: u64,
    /// The width of the short ids that is left to compare. A complete round leaves none.
    left: u64,
}

impl Readiness {
    pub(super) const fn new(pace: Pace) -> Self {
        let stage = Stage::Starting;
        Readiness { pace, stage, ready_peer_until: 0, starting_at: 0, left: u64::MAX }
    }

    pub(super) const fn stage(&self) -> Stage {
        self.stage
    }

    /// Records the stage of a peer.
    pub(super) fn on_peer(&mut self, stage: Stage, now: u64) {
        if self.stage != Stage::Ready && stage == Stage::Ready {
            if self.ready_peer_until <= now {
                *self = Readiness::new(self.pace);
            }
            self.ready_peer_until = now + self.pace.timeout_ms;
        }
        if stage != Stage::Searched {
            self.starting_at = now;
        }
    }

    /// Whether it counts to catch up with a peer that is at `stage`.
    fn is_source(&self, stage: Stage, now: u64) -> bool {
        stage == Stage::Ready || self.ready_peer_until <= now
    }

    /// Whether the host should go on pulling from a ready peer.
    pub(super) fn is_loading(&self, now: u64) -> bool {
        self.stage != Stage::Ready && now < self.ready_peer_until && self.left > 0
    }

    /// Records that a round has brought all that a peer had. The peer was at `stage` then.
    pub(super) fn on_complete_round(&mut self, stage: Stage, now: u64) {
        // A long transfer can outlast the last message of its peer in a datagram.
        self.on_peer(stage, now);
        if self.is_source(stage, now) {
            self.left = 0;
        }
    }

    /// Reads the SynAck to a call. The host has applied all its updates.
    pub(super) fn on_answer(&mut self, answer: &Message<'_>, now: u64) {
        let stage = Extensions::stage(answer);
        if answer.more.is_some() {
            return;
        }
        match Extensions::swept(answer) {
            None if has_compared_all(answer) => self.on_complete_round(stage, now),
            // A busy peer without channels may differ too much for any one round. The host then
            // compares range by range. These ranges can repeat, so each counts half.
            Some(swept) if !Extensions::accepts_channels(answer) && self.is_source(stage, now) => {
                self.left = self.left.saturating_sub(swept.next.wrapping_sub(swept.first) / 2);
            }
            _ => {}
        }
    }

    /// Decides the stage. `has_searched` is whether the seeds have given their result. `has_maps`
    /// is whether the members' maps have arrived, which a peer that is behind cannot show.
    pub(super) fn update(
        &mut self,
        has_searched: bool,
        has_maps: impl Fn() -> bool,
        is_alone: bool,
        now: u64,
    ) {
        // `has_maps` visits all members, so it is asked last.
        let has_caught_up = || self.left == 0 && has_maps();
        let has_ready_peer = now < self.ready_peer_until;
        let is_quiet = self.starting_at + QUIET_INTERVALS * self.pace.interval_ms <= now;
        self.stage = if self.stage == Stage::Ready || has_ready_peer && has_caught_up() {
            Stage::Ready
        } else if has_ready_peer || !has_searched {
            self.starting_at = now;
            Stage::Starting
        } else if is_quiet && (is_alone || has_caught_up()) {
            Stage::Ready
        } else {
            Stage::Searched
        };
    }
}

/// Whether the sender of a SynAck has found all differences between the two hosts.
fn has_compared_all(answer: &Message<'_>) -> bool {
    match Extensions::call(answer) {
        Some(CallSection::Answer { lacks, .. }) => lacks.is_some_and(|count| count < u16::MAX),
        // A host without a gossiper sends its own summary if it could not decode ours.
        _ => answer.sketch.is_none() && answer.digest.is_none(),
    }
}
