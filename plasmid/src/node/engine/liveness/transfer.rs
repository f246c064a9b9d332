//! The state transfer to a new or returning node: the suspicions and verdicts of its peers. They
//! wait here for the cards of their members.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::engine::liveness::suspicion::Suspicion;
use crate::node::engine::liveness::suspicions::Suspicions;
use crate::node::engine::liveness::verdicts::Verdicts;
use crate::node::engine::times;

/// Returns what this node hands over to a peer.
pub(super) fn lines(
    suspicions: &Suspicions,
    verdicts: &Verdicts,
    now: Duration,
) -> impl Iterator<Item = (Tag, Duration)> {
    let suspicions =
        suspicions.iter().map(|(_, suspicion)| suspicion).filter(|suspicion| !suspicion.is_heard());
    // Zero would mean that it has failed.
    let left =
        move |suspicion: &Suspicion| suspicion.ends_at().saturating_sub(now).max(times::BURST);
    let failed = verdicts.iter().map(|(_, verdict)| (verdict.incarnation, Duration::ZERO));
    failed.chain(suspicions.map(move |suspicion| (suspicion.incarnation, left(suspicion))))
}

#[derive(Debug, Default)]
pub(super) struct Transfer {
    /// The time of the verdict about each incarnation.
    deadlines: BTreeMap<Tag, Duration>,
    /// Whether this node was new to the cluster when it got them.
    is_new: bool,
    expires_at: Duration,
}

impl Transfer {
    /// Adds incarnations, each with the time that it has left.
    pub(super) fn add(
        &mut self,
        lines: impl Iterator<Item = (Tag, Duration)>,
        is_new: bool,
        now: Duration,
    ) {
        self.deadlines
            .extend(lines.map(|(incarnation, left)| (incarnation, now.saturating_add(left))));
        (self.is_new, self.expires_at) = (is_new, now + times::AFTER_CLOSED);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.deadlines.is_empty()
    }

    /// Whether this node has had no opinion of its own when it got them.
    pub(super) const fn is_believed(&self) -> bool {
        self.is_new
    }

    pub(super) fn take(&mut self, incarnation: Tag) -> Option<Duration> {
        self.deadlines.remove(&incarnation)
    }

    /// Drops the incarnations that are still unknown. Only a node that is not settled can get many
    /// cards.
    pub(super) fn expire(&mut self, is_settled: bool, now: Duration) {
        if is_settled && (self.is_new || self.expires_at <= now) {
            *self = Transfer::default();
        }
    }
}
