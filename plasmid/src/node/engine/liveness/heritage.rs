//! The doubts and verdicts that peers have handed over, until their members' cards are here.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::engine::liveness::doubt::Doubt;
use crate::node::engine::liveness::doubts::Doubts;
use crate::node::engine::liveness::times;
use crate::node::engine::liveness::verdicts::Verdicts;

/// The least time that a life in doubt has left. Zero would mean that it has failed.
const MIN_LEFT: Duration = Duration::from_millis(2);

/// Returns what this node hands over to a peer.
pub(super) fn bequest(
    doubts: &Doubts,
    verdicts: &Verdicts,
    now: Duration,
) -> impl Iterator<Item = (Tag, Duration)> {
    let doubts = doubts.iter().map(|(_, doubt)| doubt).filter(|doubt| !doubt.is_heard());
    let left = move |doubt: &Doubt| doubt.ends_at().saturating_sub(now).max(MIN_LEFT);
    let failed = verdicts.iter().map(|(_, verdict)| (verdict.life, Duration::ZERO));
    failed.chain(doubts.map(move |doubt| (doubt.life, left(doubt))))
}

#[derive(Debug, Default)]
pub(super) struct Heritage {
    /// The time of the verdict about each life.
    deadlines: BTreeMap<Tag, Duration>,
    /// Whether this node was new to the cluster when it got them.
    is_new: bool,
    expires_at: Duration,
}

impl Heritage {
    /// Adds lives, each with the time that it has left.
    pub(super) fn add(
        &mut self,
        lines: impl Iterator<Item = (Tag, Duration)>,
        is_new: bool,
        now: Duration,
    ) {
        self.deadlines.extend(lines.map(|(life, left)| (life, now.saturating_add(left))));
        (self.is_new, self.expires_at) = (is_new, now + times::AFTER_CLOSED);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.deadlines.is_empty()
    }

    /// Whether this node has had no opinion of its own when it got them.
    pub(super) const fn is_believed(&self) -> bool {
        self.is_new
    }

    pub(super) fn take(&mut self, life: Tag) -> Option<Duration> {
        self.deadlines.remove(&life)
    }

    /// Drops the lives that are still unknown. Only a node that is not settled can get many cards.
    pub(super) fn expire(&mut self, is_settled: bool, now: Duration) {
        if is_settled && (self.is_new || self.expires_at <= now) {
            *self = Heritage::default();
        }
    }
}
