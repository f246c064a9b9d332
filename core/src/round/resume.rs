//! Resumes a round on a stream after a truncated message.
//!
//! A truncated message reports a short id below which no updates were omitted. The receiver
//! requests the rest from there. A round thus makes one pass over all short ids, and the receiver
//! stores only its [`ResumePoint`]. The sender's [`RoundProgress`] decides whether it may send
//! the rest in any order.

use crate::round::compare::Missing;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::message::{Kind, Message};
use crate::wire::short::{STEP, ShortId};

/// The number of bytes by which the peer's digest may grow while the sender chooses the order. That
/// digest is repeated after each message, and lists every copy that was sent ahead of its turn.
const MAX_DIGEST_GROWTH: usize = 4 << 10;

/// A generous estimate of the size of a line in a digest, in bytes.
const LINE_LEN: usize = 24;

/// The state of a round on a stream, as the sender of updates sees it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RoundProgress {
    /// The position from which the peer has requested the rest, or 0 in its first request.
    asked: ShortId,
    /// The size of the digest in that request, in bytes.
    digest_len: usize,
    /// The number of copies that were already in sync at the start of the round.
    in_sync: usize,
    /// The participant at which the previous message became full.
    pub(crate) truncated: Option<ShortId>,
}

impl RoundProgress {
    /// Returns the progress after the peer's `message`, which showed `in_sync` copies to be equal.
    /// `before` is the progress after the previous message of the round, if that omitted updates.
    pub(crate) fn after(message: &Message<'_>, before: Option<Self>, in_sync: usize) -> Self {
        let (asked, digest_len) = match message.digest {
            Some(digest) if message.kind != Kind::Syn => (digest.range.first, digest.len()),
            _ => (0, 0),
        };
        RoundProgress {
            asked,
            digest_len,
            ..before.unwrap_or(RoundProgress { in_sync, ..Self::default() })
        }
    }

    /// Whether the peer has not asked for a rest yet.
    pub(crate) const fn is_first(self) -> bool {
        self.asked == 0
    }

    /// Returns the progress after a message that became full at the participant `truncated`.
    pub(crate) const fn truncated_at(self, truncated: Option<ShortId>) -> Self {
        RoundProgress { truncated, ..self }
    }

    /// Returns how far the reported position must stay below the first omitted participant, if the
    /// updates go in another order than by short id. Returns `None` if they must not. `missing` is
    /// sorted by short id.
    ///
    /// If the position does not advance, the receiver assumes that the message was about the
    /// participant there, and may give up on it. So the position must advance even while that
    /// participant waits for its turn. It stays one step below for each missing byte, and thus
    /// advances whenever the backlog shrinks. The backlog does not shrink if the peer refuses the
    /// updates, or if their owner writes faster than the stream transmits.
    pub(crate) fn lead(&self, missing: &[Missing<'_>]) -> Option<u64> {
        let room = missing.first()?.short.checked_sub(self.asked)?;
        if room == 0 || self.digest_len > self.in_sync * LINE_LEN + MAX_DIGEST_GROWTH {
            return None;
        }
        let backlog = missing.iter().map(|missing| {
            let received = missing.partial.map_or(0, |(_, len)| len);
            (missing.len() as u64).saturating_sub(received)
        });
        backlog.fold(0, u64::saturating_add).checked_mul(STEP).filter(|lead| *lead < room)
    }
}

/// The point in the short id order from which a host requests the remaining updates on a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ResumePoint {
    pub(crate) short: ShortId,
    /// The version at which this round stops fetching participant `short`: the sender's highest
    /// known version when the first updates came, or 0 until then. Without this bound, a round
    /// would never end if a participant wrote faster than the stream transmits.
    until: u64,
}

/// The participant and version at which a received delta was truncated.
#[derive(Clone, Copy, Debug)]
struct Truncation {
    short: ShortId,
    generation: u64,
    /// The version up to which the delta contains this participant's updates, or 0 if it has none.
    to: u64,
    /// The highest version of this participant that the sender knows to exist.
    horizon: u64,
}

impl Truncation {
    /// Returns where the delta of `message` was truncated, or `None` if it is complete.
    fn of(message: &Message<'_>) -> Option<Self> {
        let short = message.more?.from?;
        let last = message.delta.and_then(|delta| delta.last());
        let last = last.filter(|last| last.short(message.cluster) == short);
        Some(match last {
            Some(ParticipantDelta { generation, to, horizon, .. }) => {
                Truncation { short, generation, to, horizon }
            }
            None => Truncation { short, generation: 0, to: 0, horizon: 0 },
        })
    }

    /// Whether `copy` has reached the truncation point, possibly with updates from another peer.
    fn is_held_by(&self, copy: Option<Held<'_>>) -> bool {
        self.to > 0 && copy.is_some_and(|copy| copy.reached() >= (self.generation, self.to))
    }
}

impl ResumePoint {
    pub(crate) const fn start(short: ShortId) -> Self {
        ResumePoint { short, until: 0 }
    }

    /// Returns the position from which to request more updates after `message` was applied to
    /// `view`, or `None` if nothing remains.
    ///
    /// `asked` is the position of the previous request. `until` is the short id at which the
    /// comparison with the peer's digest or sketch stopped. `is_news` is whether the message
    /// advanced any copy.
    pub(crate) fn after(
        asked: Option<Self>,
        view: &View,
        message: &Message<'_>,
        until: Option<ShortId>,
        is_news: bool,
    ) -> Option<Self> {
        match message.kind {
            Kind::Syn if message.pull => None,
            Kind::Syn | Kind::SynAck if message.has_digest_or_sketch() => {
                // The comparison finds the omitted updates only in the range of the digest.
                let first = message.digest.map_or(0, |digest| digest.range.first);
                let omitted = message.more.and_then(|more| more.from).filter(|from| *from < first);
                omitted.or(until).map(ResumePoint::start)
            }
            _ => {
                let truncation = Truncation::of(message)?;
                let is_held = truncation.is_held_by(view.held(truncation.short));
                ResumePoint::after_truncation(asked, truncation, is_news || is_held)
            }
        }
    }

    /// Returns the next position after a truncated delta. `is_accepted` is `false` if the host
    /// refused the delta's updates.
    fn after_truncation(
        asked: Option<Self>,
        truncation: Truncation,
        is_accepted: bool,
    ) -> Option<Self> {
        let Truncation { short, to, horizon, .. } = truncation;
        let Some(asked) = asked.filter(|asked| short <= asked.short) else {
            return Some(ResumePoint { short, until: horizon });
        };
        let is_complete = asked.until > 0 && to >= asked.until;
        if is_accepted && !is_complete {
            let until = if asked.until > 0 { asked.until } else { horizon };
            return Some(ResumePoint { until, ..asked });
        }
        // Either this participant is complete, or a limit refused its updates and would refuse them
        // again. In both cases, continue with the next participant.
        (asked.short | (STEP - 1)).checked_add(1).map(ResumePoint::start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(short: ShortId) -> ResumePoint {
        ResumePoint::start(short)
    }

    #[test]
    fn the_position_makes_one_pass_over_the_short_ids() {
        let last = !(STEP - 1);
        for (asked, from, is_news, after) in [
            (None, 0, false, Some(at(0))),
            (None, 320, true, Some(at(320))),
            (Some(at(320)), 480, false, Some(at(480))),
            // A large map needs several messages.
            (Some(at(320)), 320, true, Some(at(320))),
            // A participant whose updates are refused is skipped.
            (Some(at(320)), 320, false, Some(at(336))),
            (Some(at(last)), last, false, None),
            // A peer cannot move the position backwards.
            (Some(at(320)), 0, true, Some(at(320))),
            (Some(at(320)), 0, false, Some(at(336))),
        ] {
            let truncation = Truncation { short: from, generation: 1, to: 0, horizon: 0 };
            assert_eq!(
                ResumePoint::after_truncation(asked, truncation, is_news),
                after,
                "{asked:?} {from:?}"
            );
        }
    }

    #[test]
    fn a_participant_that_keeps_writing_does_not_hold_up_the_others() {
        let truncation = |to, horizon| Truncation { short: 320, generation: 1, to, horizon };
        let first = ResumePoint { short: 320, until: 90 };
        let next = Some(at(336));
        assert_eq!(ResumePoint::after_truncation(None, truncation(50, 90), true), Some(first));
        assert_eq!(
            ResumePoint::after_truncation(Some(at(320)), truncation(50, 90), true),
            Some(first)
        );
        assert_eq!(
            ResumePoint::after_truncation(Some(first), truncation(89, 150), true),
            Some(first)
        );
        assert_eq!(ResumePoint::after_truncation(Some(first), truncation(90, 150), true), next);
    }
}
