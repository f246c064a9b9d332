//! Tells a new or returning node which members its peers suspect, or hold to have failed (a
//! *verdict*). Each entry names an *incarnation*, which changes when the member denies a failure.
//! The entry waits here for the member's *card*, the text that the member gossips about itself.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::context::Context;
use crate::node::engine::liveness::cards::{Chain, Reports};
use crate::node::engine::liveness::suspicions::Suspicions;
use crate::node::engine::liveness::verdicts::Verdicts;
use crate::node::engine::membership::roster::RosterEntry;
use crate::node::engine::times::{AFTER_CLOSED, BURST, MAX_PATIENCE};

/// Lists the failed and suspected incarnations for a peer, each with the milliseconds that it has
/// left.
pub(super) fn lines(
    suspicions: &Suspicions,
    verdicts: &Verdicts,
    now: Duration,
) -> Vec<(u64, u64)> {
    let failed = verdicts.iter().map(|(_, verdict)| (verdict.incarnation.0, 0));
    let open = suspicions.iter().filter(|(_, it)| !it.is_heard()).map(|(_, suspicion)| {
        // Zero would mean that it has failed.
        let left = suspicion.ends_at().saturating_sub(now).max(BURST);
        (suspicion.incarnation.0, left.as_millis() as u64)
    });
    failed.chain(open).collect()
}

/// A peer's opinion of a member, in the form in which this node adopts it.
pub(super) enum Taken {
    Verdict,
    /// A suspicion that ends by this time.
    Suspicion(Duration),
    /// A verdict that a returning node treats like a closed connection.
    Loss,
}

/// The suspicions and verdicts that peers have told this node.
#[derive(Debug, Default)]
pub(super) struct Hearsay {
    /// The time at which each incarnation counts as failed.
    deadlines: BTreeMap<Tag, Duration>,
    /// Whether this node was new to the cluster when the lines arrived, and so had no opinion.
    is_new: bool,
    expires_at: Duration,
}

impl Hearsay {
    pub(super) fn add(&mut self, lines: Vec<(u64, u64)>, cx: &Context) {
        let deadline = |left| cx.now.saturating_add(Duration::from_millis(left));
        self.deadlines.extend(lines.into_iter().map(|(tag, left)| (Tag(tag), deadline(left))));
        self.is_new = !cx.phase.is_settled();
        self.expires_at = cx.now + AFTER_CLOSED;
    }

    /// Returns the peers' opinions of the members whose cards have arrived.
    pub(super) fn take<'a>(
        &mut self,
        reports: &Reports,
        cx: &Context<'a>,
    ) -> Vec<(&'a RosterEntry, Taken)> {
        let Context { roster, now, .. } = *cx;
        let is_settled = cx.phase.is_settled();
        if is_settled && self.deadlines.is_empty() {
            return Vec::new();
        }
        // Find the members that some peer hears: after a partition, both sides accuse live members.
        let mut chain = Chain::new(roster);
        chain.extend(cx.peers().map(|it| it.tag), RosterEntry::is_up);
        // A newcomer believes its peers. A node that returns has opinions of its own.
        let is_newcomer = !is_settled || self.is_new;
        let mut taken = Vec::new();
        for member in roster.up() {
            let Some(deadline) = self.deadlines.remove(&member.incarnation) else { continue };
            if cx.health.record(member.tag).heard_at.is_some_and(|at| now < at + MAX_PATIENCE) {
                continue;
            }
            let has_failed = deadline <= now;
            let opinion = if has_failed && !is_newcomer {
                // This only makes the node try to reach the member, so it is safe for a live one.
                Taken::Loss
            } else if chain.covers(member) && reports.about(member) < Some(Cause::Closed) {
                continue;
            } else if has_failed {
                Taken::Verdict
            } else if is_newcomer {
                Taken::Suspicion(deadline)
            } else {
                Taken::Suspicion(deadline.max(now + AFTER_CLOSED))
            };
            taken.push((member, opinion));
        }
        // Drop the remaining entries, because only a starting node can still get many cards.
        if is_settled && (self.is_new || self.expires_at <= now) {
            *self = Hearsay::default();
        }
        taken
    }
}
