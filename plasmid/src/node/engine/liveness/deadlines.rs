//! How long a member that is suspected of having failed has to answer. A *watcher* is a node that
//! pings the member. On its gossiped *card*, it lists the member as heard or *reports* it as lost.
//!
//! The first row that fits applies. The durations are named in [`times`].
//!
//! | Row | [`Coverage`] | [`Stage`] | This node's [`CallResult`] | Time to answer |
//! |---|---|---|---|---|
//! | 1 | uncovered | silent | any | the time for silence |
//! | 2 | uncovered | any | accepted | the time for silence |
//! | 3 | uncovered | closed | any | 2 s |
//! | 4 | uncovered | refused | unanswered | 0.6 s |
//! | 5 | uncovered | refused | refused, and confirmed | six round trips, from 0.05 s to 0.6 s |
//! | 6 | uncovered | refused | refused | as in row 5, but the suspicion lasts at least 0.6 s |
//! | 7 | covered | refused | refused | 0.6 s |
//! | 8 | covered | closed or refused | not accepted | 2 s from the close, if it refutes reports |
//! | 9 | covered | any | any | the time for silence, but at least 7.5 s |
//!
//! The *time for silence* is the member's `failure_timeout`, minus the time for which its watcher
//! has already waited for a ping's answer. That is 7.5 s by default. It counts from the start of
//! the suspicion, and the other times count from the sign that has begun their stage. Except in row
//! 7, they do not run while a proxy holds a call open. A later stage never gives an uncovered
//! member more time than an earlier one has left. All times start again when it loses its cover,
//! and that of row 9 when it gains one.
//!
//! These times keep the promises in "Member states" of `docs/lifecycle.md`.
//!
//! A covered member can fail too, because a watcher that is frozen, or has a full disk, keeps
//! listing a dead member on its card.
//!
//! The member's own `failure_timeout` applies, not that of each observer. So all nodes agree.

use std::time::Duration;

use crate::node::card::Cause;
use crate::node::engine::times;

/// The strongest sign that the member's process has ended, with the times at which this node has
/// learned of the signs. The stage only rises, until this node hears the member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The member does not answer. It may only be slow, or cut off.
    Silent,
    /// Its last connection with some node was closed, as at the end of a process.
    Closed { closed_at: Duration },
    /// Its address has also refused a call of some node.
    Refused { closed_at: Duration, refused_at: Duration },
}

impl Stage {
    /// The stage after a sign with this cause and time.
    pub(super) const fn after(self, cause: Cause, at: Duration) -> Stage {
        match (self, cause) {
            (Stage::Silent, Cause::Closed) => Stage::Closed { closed_at: at },
            (Stage::Silent, Cause::Refused) => Stage::Refused { closed_at: at, refused_at: at },
            (Stage::Closed { closed_at }, Cause::Refused) => {
                Stage::Refused { closed_at, refused_at: at }
            }
            _ => self,
        }
    }

    pub(super) const fn is_refused(self) -> bool {
        matches!(self, Stage::Refused { .. })
    }
}

/// Whether the cards show a chain to the member: this node hears one that hears it, and so on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Coverage {
    Covered,
    Uncovered,
}

/// The result of this node's attempts to connect to the member's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallResult {
    /// There was no attempt, or it has shown nothing.
    Unanswered,
    /// Some program keeps the connection open. That may be the member, frozen.
    Accepted,
    /// Nothing listens there, or another node does. A firewall can refuse too, so that
    /// `is_confirmed` only if another node reports a refusal, or this node hears nobody who could.
    Refused { round_trip: Duration, is_confirmed: bool },
}

/// All that a deadline depends on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Case {
    pub(super) coverage: Coverage,
    pub(super) stage: Stage,
    pub(super) call: CallResult,
    /// The start of the suspicion, or the last change of the coverage if that is later.
    pub(super) since: Duration,
    /// The time until which a program, such as a proxy, has kept a call open without an answer.
    pub(super) held_until: Duration,
    /// The deadline that this node has taken over from a peer. It limits rows 1 to 6.
    pub(super) limit: Duration,
    /// The member's `failure_timeout`, if it is not the default.
    pub(super) timeout: Option<Duration>,
    /// Whether the member refutes reports. A host without a node does not.
    pub(super) takes_part: bool,
}

/// The end of the member's time to answer.
pub(super) fn deadline(case: Case) -> Duration {
    use Coverage::{Covered, Uncovered};
    use Stage::{Closed, Refused, Silent};

    let silence = times::after_silence(case.timeout);
    let start = case.since.max(case.held_until);
    let if_silent = case.limit.min(case.since + silence);
    let if_closed = |closed_at| if_silent.min(start.max(closed_at) + times::AFTER_CLOSED);
    match (case.coverage, case.stage, case.call) {
        // Rows 1 and 2.
        (Uncovered, Silent, _) | (Uncovered, _, CallResult::Accepted) => if_silent,
        // Row 3.
        (Uncovered, Closed { closed_at }, _) => if_closed(closed_at),
        // Row 4.
        (Uncovered, Refused { closed_at, refused_at }, CallResult::Unanswered) => {
            if_closed(closed_at).min(start.max(refused_at) + times::AFTER_REFUSED)
        }
        // Rows 5 and 6.
        (
            Uncovered,
            Refused { closed_at, refused_at },
            CallResult::Refused { round_trip, is_confirmed },
        ) => {
            let mut end = start.max(refused_at) + times::after_own_refusal(round_trip);
            if !is_confirmed {
                end = end.max(start + times::AFTER_REFUSED);
            }
            if_closed(closed_at).min(end)
        }
        // Row 7.
        (Covered, Refused { refused_at, .. }, CallResult::Refused { .. }) => {
            refused_at + times::AFTER_REFUSED
        }
        // Row 8.
        (Covered, Closed { closed_at } | Refused { closed_at, .. }, call)
            if call != CallResult::Accepted && case.takes_part =>
        {
            closed_at.max(case.held_until) + times::AFTER_CLOSED
        }
        // Row 9.
        (Covered, _, _) => case.since + silence.max(3 * times::MAX_PATIENCE),
    }
}

#[cfg(test)]
mod tests {
    use super::Coverage::{Covered, Uncovered};
    use super::*;

    const fn ms(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    const CLOSED: Stage = Stage::Silent.after(Cause::Closed, ms(100));
    const REFUSED: Stage = CLOSED.after(Cause::Refused, ms(200));

    fn case(coverage: Coverage, stage: Stage) -> Case {
        Case {
            coverage,
            stage,
            call: CallResult::Unanswered,
            since: ms(0),
            held_until: ms(0),
            limit: Duration::MAX,
            timeout: None,
            takes_part: true,
        }
    }

    #[test]
    fn each_case_has_the_deadline_of_its_row() {
        let refused = |is_confirmed| CallResult::Refused { round_trip: ms(20), is_confirmed };
        let calls = [CallResult::Accepted, CallResult::Unanswered, refused(false), refused(true)];
        let covered = case(Covered, REFUSED);
        let uncovered = case(Uncovered, REFUSED);
        for (case, expected) in [
            (case(Uncovered, Stage::Silent), [7500; 4]),
            (case(Uncovered, CLOSED), [7500, 2100, 2100, 2100]),
            (uncovered, [7500, 800, 600, 320]),
            (case(Covered, Stage::Silent), [7500; 4]),
            (case(Covered, CLOSED), [7500, 2100, 2100, 2100]),
            (covered, [7500, 2100, 800, 800]),
            // Further signs give no more time.
            (case(Uncovered, CLOSED.after(Cause::Refused, ms(2000))), [7500, 2100, 2100, 2100]),
            (case(Uncovered, REFUSED.after(Cause::Closed, ms(2000))), [7500, 800, 600, 320]),
            // The other inputs, one at a time.
            (Case { since: ms(1000), ..uncovered }, [8500, 1600, 1600, 1120]),
            (Case { since: ms(1000), ..covered }, [8500, 2100, 800, 800]),
            (Case { held_until: ms(1000), ..uncovered }, [7500, 1600, 1600, 1120]),
            (Case { held_until: ms(1000), ..covered }, [7500, 3000, 800, 800]),
            (Case { limit: ms(500), ..uncovered }, [500, 500, 500, 320]),
            (Case { limit: ms(500), ..covered }, [7500, 2100, 800, 800]),
            (Case { timeout: Some(ms(2000)), ..uncovered }, [1500, 800, 600, 320]),
            (Case { timeout: Some(ms(2000)), ..covered }, [7500, 2100, 800, 800]),
            (Case { timeout: Some(ms(30_000)), ..covered }, [27_500, 2100, 800, 800]),
            (Case { takes_part: false, ..covered }, [7500, 7500, 800, 800]),
        ] {
            let deadlines = calls.map(|call| deadline(Case { call, ..case }));
            assert_eq!(deadlines, expected.map(ms), "{case:?}");
        }
    }
}
