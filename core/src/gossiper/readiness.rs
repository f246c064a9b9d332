//! Decides when a host is *ready*: it has the members, the keys and the ledger of its cluster.
//!
//! A host becomes ready by syncing with a ready peer. In a new cluster, no peer is ready. So a
//! host whose seeds lead to none waits for a few intervals, in which a running cluster would call
//! it. It is then ready if it is alone, or has synced with a peer that has found nobody either.
//!
//! A peer that is loading shows that a cluster runs, so the host founds none. A peer that waits for
//! its seeds may yet find one, so it delays the host too, but for at most half a failure timeout.

use crate::gossiper::config::Pace;
use crate::ground::membership::Status;
use crate::state::view::View;
use crate::wire::call::{CallSection, StartStage};
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::ShortId;
use crate::wire::swept::Swept;

/// A host is late if it is not ready after this many failure timeouts.
const READY_TIMEOUTS: u64 = 6;

#[derive(Debug)]
pub(super) struct Readiness {
    pace: Pace,
    stage: StartStage,
    /// The time until which a ready peer counts as present. Only ready peers are a source then.
    ready_peer_until: u64,
    /// The last ready peer that has answered a round, and its generation.
    source: Option<(ShortId, u64)>,
    /// The last time at which this host waited for its seeds, or had a sign of a running cluster.
    unsure_at: u64,
    /// The last time at which a peer waited for its seeds.
    peer_starting_at: u64,
    /// The width of the short ids that is left to compare. A complete round leaves none.
    left: u64,
    /// The short id up to which the answers of a peer without channels have left no gap.
    swept_to: Option<ShortId>,
    /// The time at which nothing was left. Members that join later do not delay the host.
    compared_at: Option<u64>,
    /// Whether the host has ever been `Searched`. It may then have helped to found a cluster.
    may_be_founder: bool,
}

impl Readiness {
    pub(super) const fn new(pace: Pace) -> Self {
        Readiness {
            pace,
            stage: StartStage::Starting,
            ready_peer_until: 0,
            source: None,
            unsure_at: 0,
            peer_starting_at: 0,
            left: u64::MAX,
            swept_to: None,
            compared_at: None,
            may_be_founder: false,
        }
    }

    /// Whether the host is ready, and may have helped to found its cluster.
    pub(super) fn is_founder(&self) -> bool {
        self.may_be_founder && self.stage == StartStage::Ready
    }

    pub(super) const fn stage(&self) -> StartStage {
        self.stage
    }

    /// Whether the host should have become ready by now, but has not.
    pub(super) fn is_late(&self, now: u64) -> bool {
        let enough_ms = READY_TIMEOUTS * self.pace.timeout_ms.max(self.pace.quiet_ms);
        self.stage != StartStage::Ready && now > enough_ms
    }

    /// Records the stage of a peer.
    pub(super) fn on_peer(&mut self, stage: StartStage, now: u64) {
        if self.stage != StartStage::Ready && stage == StartStage::Ready {
            if self.ready_peer_until <= now {
                self.left = u64::MAX;
                self.compared_at = None;
            }
            self.ready_peer_until = now + self.pace.timeout_ms;
        }
        match stage {
            StartStage::Starting => self.peer_starting_at = now,
            StartStage::Loading | StartStage::Ready => self.unsure_at = now,
            StartStage::Searched => {}
        }
    }

    /// Keeps counting the peer from which the host has begun to load as present, even if that has
    /// failed. The host knows that it lacks keys, and may itself be cut off.
    pub(super) fn follow_source(&mut self, view: &View, now: u64) {
        if let Some((short, generation)) = self.source
            && let Some(copy) = view.copies.at(short)
            && copy.generation == generation
            && copy.status == Status::Present
        {
            self.ready_peer_until = now + self.pace.timeout_ms;
        }
    }

    /// Whether it counts to sync with a peer that is at `stage`.
    fn is_source(&self, stage: StartStage, now: u64) -> bool {
        stage == StartStage::Ready || self.ready_peer_until <= now
    }

    /// Whether the host should go on pulling from a ready peer.
    pub(super) fn is_loading(&self, now: u64) -> bool {
        self.stage != StartStage::Ready && now < self.ready_peer_until && self.left > 0
    }

    /// Records that a round has brought all that a peer had. The peer was at `stage` then.
    pub(super) fn on_complete_round(&mut self, stage: StartStage, now: u64) {
        // A long transfer can outlast the last message of its peer in a datagram.
        self.on_peer(stage, now);
        if self.is_source(stage, now) {
            self.left = 0;
        }
    }

    /// Reads the SynAck to a call. The host has applied all its updates.
    pub(super) fn on_answer(
        &mut self,
        view: &View,
        answer: &Message<'_>,
        lacks_ledger: bool,
        now: u64,
    ) {
        let stage = Extensions::stage(answer);
        if stage == StartStage::Ready {
            self.source = Some((answer.sender.short, answer.sender.generation));
        }
        let Some(swept) = Extensions::swept(answer) else {
            if answer.more.is_none() && has_compared_all(answer) && !lacks_ledger {
                self.on_complete_round(stage, now);
            }
            return;
        };
        // A busy peer without channels may differ too much for any one round.
        let needs_sweep = !Extensions::accepts_channels(answer) && self.is_source(stage, now);
        if needs_sweep && !may_lack_large_value(view, answer, swept) {
            self.on_swept(swept);
        }
    }

    /// Counts a range that continues the earlier ones. Each counts half, so the host makes two
    /// passes: the small values of the first one can leave no room for a fragment.
    fn on_swept(&mut self, swept: Swept) {
        let from = self.swept_to.unwrap_or(swept.first);
        if swept.contains(from) {
            self.left = self.left.saturating_sub(swept.next.wrapping_sub(from) / 2);
            self.swept_to = Some(swept.next);
        }
    }

    /// Decides the stage of a host that is not ready. `has_searched` is whether the seeds have
    /// given their result. `has_maps` is whether the maps have arrived of the members that were
    /// known at some time, which a peer that is behind cannot show. `has_source` is whether there
    /// is a member to sync with that already ran at some time.
    pub(super) fn update(
        &mut self,
        has_searched: bool,
        has_maps: impl Fn(u64) -> bool,
        has_source: impl Fn(u64) -> bool,
        now: u64,
    ) {
        if self.left == 0 {
            self.compared_at.get_or_insert(now);
        }
        // `has_maps` visits all members, so it is asked last.
        let has_synced = || self.compared_at.is_some_and(&has_maps);
        // Without any peer, the host would be ready at this time. So it needs no later source.
        let alone_at = self.unsure_at + self.pace.quiet_ms;
        if now < self.ready_peer_until {
            self.stage = if has_synced() { StartStage::Ready } else { StartStage::Loading };
            self.unsure_at = now;
        } else if !has_searched {
            self.stage = StartStage::Starting;
            self.unsure_at = now;
        } else if self.founds_at() <= now && (!has_source(alone_at) || has_synced()) {
            self.stage = StartStage::Ready;
        } else {
            self.stage = StartStage::Searched;
            self.may_be_founder = true;
        }
    }

    /// The time from which the host takes its cluster to be new.
    fn founds_at(&self) -> u64 {
        let latest = self.unsure_at + self.pace.timeout_ms / 2;
        self.peer_starting_at.clamp(self.unsure_at, latest) + self.pace.quiet_ms
    }
}

/// Whether the host may lack a large value in the range of an answer. It has only a part of one, or
/// the answer ends one, and so has had no fragment of the next. A part that replaces a value does
/// not count, because that can go on for ever.
fn may_lack_large_value(view: &View, answer: &Message<'_>, swept: Swept) -> bool {
    let is_new = |short| view.held(short).is_none_or(|held| held.reached().1 == 0);
    let mut fragments = answer.updates().filter_map(|delta| delta.fragment);
    view.summary.unfinished.iter().any(|short| swept.contains(*short) && is_new(*short))
        || fragments.any(|fragment| fragment.rest_len() == 0)
}

/// Whether the sender of a SynAck has found all differences between the two hosts.
pub(super) fn has_compared_all(answer: &Message<'_>) -> bool {
    match Extensions::call(answer) {
        Some(CallSection::Answer { lacks, .. }) => lacks.is_some_and(|count| count < u16::MAX),
        // A host without a gossiper sends its own summary if it could not decode ours.
        _ => answer.sketch.is_none() && answer.digest.is_none(),
    }
}
