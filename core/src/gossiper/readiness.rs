//! Decides when a host is *ready*: it has the members and the keys of its cluster.
//!
//! A host becomes ready by catching up with a ready peer. In a new cluster, no peer is ready. So a
//! host whose seeds lead to none waits for a few intervals, in which a running cluster would call
//! it. It is then ready if it is alone, or has caught up with a peer that has found nobody either.

use crate::gossiper::config::Pace;
use crate::wire::call::{CallSection, Stage};
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::part::{Part, Slice};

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
    /// The widths of the short ids that are left to compare. 0 means that the host has caught up.
    maps_left: u64,
    keys_left: u64,
    /// The same for rounds of the whole state. Their ranges overlap with those of the parts.
    whole_left: u64,
}

impl Readiness {
    pub(super) const fn new(pace: Pace) -> Self {
        let all = Slice::WIDEST.width();
        Readiness {
            pace,
            stage: Stage::Starting,
            ready_peer_until: 0,
            starting_at: 0,
            maps_left: all,
            keys_left: all,
            whole_left: all,
        }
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

    /// Whether it counts to catch up with the sender of an answer.
    fn is_source(&self, answer: &Message<'_>, now: u64) -> bool {
        Extensions::stage(answer) == Stage::Ready || self.ready_peer_until <= now
    }

    /// Whether the host should go on pulling from a ready peer.
    pub(super) fn is_loading(&self, now: u64) -> bool {
        self.stage != Stage::Ready && now < self.ready_peer_until && !self.has_compared_all()
    }

    const fn has_compared_all(&self) -> bool {
        self.whole_left == 0 || self.maps_left == 0 && self.keys_left == 0
    }

    /// Reads the SynAck to a call. The host has applied all its updates. `own` is the section
    /// `part` that this host has for the same round.
    pub(super) fn on_answer(&mut self, answer: &Message<'_>, own: Option<Part>, now: u64) {
        if !self.is_source(answer, now) {
            return;
        }
        let settled = settled_by(answer);
        match Extensions::part(answer) {
            None | Some(Part::All) => self.whole_left = self.whole_left.saturating_sub(settled),
            theirs @ Some(Part::Maps { .. }) => {
                self.maps_left = self.maps_left.saturating_sub(settled);
                if theirs == own {
                    self.keys_left = 0;
                }
            }
            Some(Part::Keys(_)) => {}
        }
    }

    /// Records that the host starts to compare all shared keys anew.
    pub(super) const fn on_first_slice(&mut self) {
        if self.keys_left > 0 {
            self.keys_left = Slice::WIDEST.width();
        }
    }

    /// Records that `answer` has brought all shared keys in a slice of this width.
    pub(super) fn on_slice(&mut self, answer: &Message<'_>, width: u64, now: u64) {
        if self.is_source(answer, now) {
            self.keys_left = self.keys_left.saturating_sub(width);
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
        let has_caught_up = || self.has_compared_all() && has_maps();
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

/// The width of the short ids in which a SynAck has all that its receiver lacked.
fn settled_by(answer: &Message<'_>) -> u64 {
    if answer.more.is_some() {
        return 0;
    }
    // A busy cluster may differ too much for any sketch, and is then compared range by range. These
    // ranges can repeat, so each counts half.
    if let Some(swept) = Extensions::swept(answer) {
        return swept.next.wrapping_sub(swept.first) / 2;
    }
    let is_complete = match Extensions::call(answer) {
        Some(CallSection::Answer { lacks, .. }) => lacks.is_some_and(|count| count < u16::MAX),
        // A host without a gossiper sends its own summary if it could not decode ours.
        _ => answer.sketch.is_none() && answer.digest.is_none(),
    };
    if is_complete { u64::MAX } else { 0 }
}
