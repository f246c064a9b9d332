//! One member that may have failed: when this node probes it, when it *reports* it to the cluster,
//! and when it fails. The member refutes a report by starting a new *incarnation*. Its *watchers*
//! are the nodes that ping it. It is *covered* if a chain of answered pings leads from here to it.
//!
//! ```text
//! Silent ──a connection closes──> Closed ──a call is refused──> Refused
//!    ^──────────── this node hears the member: the time starts again ──┘
//! ```
//!
//! [`weigh`](Suspicion::weigh) moves between these stages, and looks the deadline up in the table
//! of [`deadlines`]. In any stage, the member [fails](Suspicion::verdict_at) when that has passed
//! and a *probe*, this node's own attempt to reach it, has had no answer.

use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::liveness::deadlines::{self, CallResult, Case, Coverage, Stage};
use crate::node::engine::liveness::losses::Trouble;
use crate::node::engine::membership::roster::RosterEntry;
use crate::node::engine::times;

/// Probes start on this grid, so that many suspicions need few wakeups.
const GRID_MS: u64 = 50;

/// The current evidence against a member.
pub(super) struct Evidence<'a> {
    pub(super) member: &'a RosterEntry,
    /// This node's last proof that the member receives, and the faults that it has seen since.
    pub(super) heard_at: Option<Duration>,
    pub(super) trouble: Trouble,
    /// The strongest report of another node.
    pub(super) reported: Option<Cause>,
    /// See [`Coverage`].
    pub(super) is_covered: bool,
    /// Whether some process has just been killed.
    pub(super) has_recent_kill: bool,
    /// Whether the member can have ended together with all its watchers.
    pub(super) may_have_died_unseen: bool,
    /// Whether this node hears nobody, and so cannot wait for a second report.
    pub(super) is_cut_off: bool,
}

#[derive(Debug)]
pub(super) struct Suspicion {
    /// The incarnation of the member that is under suspicion.
    pub(super) incarnation: Tag,
    /// The start of the suspicion, or this node's last proof of life if that is later.
    since: Duration,
    /// Whether this node has heard the member, and so does not believe in the end of its process.
    is_heard: bool,
    stage: Stage,
    /// The times of the first probe and of the last one.
    probed_at: Option<(Duration, Duration)>,
    /// The coverage, and the time of its last change.
    coverage: Coverage,
    coverage_at: Duration,
    /// The time since which no other node reports it.
    unreported_at: Option<Duration>,
    /// The deadline that this node has taken over from a peer.
    limit: Duration,
    ends_at: Duration,
    /// A number from 0 to 1 that spreads the probes over time.
    spread: f64,
    /// The cause with which this node reports the member, if it does.
    pub(super) report: Option<Cause>,
    /// Whether any node has reported the member during the suspicion.
    pub(super) was_reported: bool,
}

impl Suspicion {
    pub(super) fn new(incarnation: Tag, spread: f64, since: Duration) -> Self {
        Suspicion {
            incarnation,
            since,
            is_heard: false,
            stage: Stage::Silent,
            probed_at: None,
            coverage: Coverage::Covered,
            coverage_at: Duration::ZERO,
            unreported_at: None,
            limit: Duration::MAX,
            ends_at: Duration::MAX,
            spread,
            report: None,
            was_reported: false,
        }
    }

    pub(super) const fn is_heard(&self) -> bool {
        self.is_heard
    }

    /// Whether this node has heard the member, although another one reports it.
    pub(super) const fn can_vouch(&self) -> bool {
        self.is_heard && self.unreported_at.is_none()
    }

    /// Whether the member has been uncovered for so long that some node should watch it by now.
    pub(super) fn is_late(&self, member: &RosterEntry, now: Duration) -> bool {
        self.coverage == Coverage::Uncovered
            && self.coverage_at + times::adoption(member.timeout()) <= now
    }

    /// Whether the member has refuted the report of a closed connection, but too late to count.
    pub(super) fn is_refutation_stale(&self, member: &RosterEntry, now: Duration) -> bool {
        let is_refuted = member.previous_incarnation() == Some(self.incarnation);
        is_refuted && self.stage != Stage::Silent && self.is_long_silence(now)
    }

    /// Whether nobody has heard the member for longer than a watcher would wait.
    pub(super) fn is_long_silence(&self, now: Duration) -> bool {
        self.coverage == Coverage::Uncovered
            && self.coverage_at.max(self.since) + times::MAX_PATIENCE <= now
    }

    /// The deadline as of the last evidence.
    pub(super) const fn ends_at(&self) -> Duration {
        self.ends_at
    }

    /// Takes in the evidence, and sets the deadline. Returns whether the stage has become
    /// `Refused`.
    pub(super) fn weigh(&mut self, evidence: &Evidence, now: Duration) -> bool {
        self.was_reported |= self.report.is_some() || evidence.reported.is_some();
        if let Some(at) = evidence.heard_at
            && at > self.since
        {
            self.restart(at);
        }
        let coverage = if evidence.is_covered { Coverage::Covered } else { Coverage::Uncovered };
        if coverage != self.coverage {
            self.coverage = coverage;
            self.coverage_at = now;
        }
        if evidence.reported.is_some() {
            self.unreported_at = None;
        } else {
            self.unreported_at.get_or_insert(now);
        }
        let was_refused = self.stage.is_refused();
        self.stage = self.next_stage(evidence, now);
        self.ends_at = deadlines::deadline(Case {
            coverage,
            stage: self.stage,
            call: self.call(evidence),
            // A change of coverage restarts the time, because an answer may now take a new way.
            since: self.since.max(self.coverage_at),
            held_until: evidence.trouble.held_until,
            limit: self.limit,
            timeout: evidence.member.timeout(),
            takes_part: evidence.member.takes_part(),
        });
        !was_refused && self.stage.is_refused()
    }

    /// Forgets all signs against the member, because this node has heard it.
    fn restart(&mut self, heard_at: Duration) {
        let Suspicion { coverage, coverage_at, was_reported, .. } = *self;
        let new = Suspicion::new(self.incarnation, self.spread, heard_at);
        *self = Suspicion { is_heard: true, coverage, coverage_at, was_reported, ..new };
    }

    /// Raises the stage by what this node has seen, what others report, and what is likely.
    fn next_stage(&self, evidence: &Evidence, now: Duration) -> Stage {
        let mut stage = self.stage;
        let own = evidence.trouble.loss_of(self.incarnation, self.since);
        if let Some(loss) = own {
            stage = stage.after(loss.cause, loss.at);
        }
        // A node that has heard the member ignores reports, unless it has lost the member too: the
        // last bytes of a dead process can arrive late.
        if let Some(cause) = evidence.reported
            && (!self.is_heard || own.is_some())
        {
            stage = stage.after(cause, now);
        }
        if evidence.is_covered {
            return stage;
        }
        // An address at which this node has never reached the member may be behind NAT. So its
        // refusal counts only just after another kill, and in full only if its machine takes calls.
        if evidence.has_recent_kill && self.is_call_refused(evidence) {
            let cause = if evidence.member.is_open { Cause::Refused } else { Cause::Closed };
            stage = stage.after(cause, now);
        }
        // Nobody reports a member that has ended together with all its watchers.
        let is_sudden = evidence.has_recent_kill || now < self.since + times::PROMPT;
        if evidence.may_have_died_unseen && is_sudden && !self.was_reported && !self.is_heard {
            stage = stage.after(Cause::Closed, now);
        }
        stage
    }

    /// The result of this node's calls. A refusal counts from just before the suspicion on.
    fn call(&self, evidence: &Evidence) -> CallResult {
        match evidence.trouble.refusal {
            Some((at, round_trip)) if at + times::PROMPT >= self.since => {
                let is_confirmed = evidence.reported == Some(Cause::Refused) || evidence.is_cut_off;
                CallResult::Refused { round_trip, is_confirmed }
            }
            _ if evidence.trouble.is_accepted => CallResult::Accepted,
            _ => CallResult::Unanswered,
        }
    }

    fn is_call_refused(&self, evidence: &Evidence) -> bool {
        matches!(self.call(evidence), CallResult::Refused { .. })
    }

    /// The time at which the member fails, if nothing happens. That is the deadline, or later if
    /// the first probe has not had its time. A refused call counts as a failed probe.
    pub(super) fn verdict_at(&self, evidence: &Evidence) -> Duration {
        if self.is_call_refused(evidence) {
            return self.ends_at;
        }
        let Some((first_at, _)) = self.probed_at else { return Duration::MAX };
        let probe = times::PROBE.min(self.ends_at.saturating_sub(self.stage_at()) / 2);
        self.ends_at.max(first_at + probe)
    }

    /// The start of the current stage.
    const fn stage_at(&self) -> Duration {
        match self.stage {
            Stage::Silent => self.since,
            Stage::Closed { closed_at } => closed_at,
            Stage::Refused { refused_at, .. } => refused_at,
        }
    }

    pub(super) const fn is_probed(&self) -> bool {
        self.probed_at.is_some()
    }

    /// Whether a probe may hold a socket.
    pub(super) fn is_probing(&self, evidence: &Evidence, now: Duration) -> bool {
        let Some((_, last_at)) = self.probed_at else { return false };
        now < last_at + times::PROBE && evidence.trouble.refusal.is_none_or(|(at, _)| at < last_at)
    }

    /// The time of the next probe. It is delayed, because a refutation by gossip is much cheaper.
    pub(super) fn probe_at(&self, evidence: &Evidence) -> Duration {
        let stage_at = self.stage_at();
        let at = if let Some((_, last_at)) = self.probed_at
            && last_at >= stage_at
        {
            // The last probe may have relied on a connection that has closed since.
            let is_void = evidence.trouble.broken_at > Some(last_at);
            last_at + if is_void { times::PROMPT } else { times::PROBE }
        } else if self.stage.is_refused() || self.report.is_some() {
            return stage_at;
        } else if evidence.has_recent_kill && !evidence.is_covered && !self.is_heard {
            self.since + times::URGENT_STAGGER.mul_f64(1.5 + self.spread)
        } else {
            // Probe 15 to 50 % into the window. That leaves time for a refutation by gossip before
            // the probe, and at least half of the window for the answer to it.
            let window = self.ends_at.saturating_sub(stage_at).min(3 * times::MAX_PATIENCE);
            let end = if evidence.is_covered { stage_at + window } else { self.ends_at };
            end - window.mul_f64(0.85 - self.spread * 0.35)
        };
        Duration::from_millis((at.as_millis() as u64).next_multiple_of(GRID_MS))
    }

    pub(super) fn on_probed(&mut self, now: Duration) {
        let (_, last_at) = self.probed_at.get_or_insert((now, now));
        *last_at = now;
    }

    /// Returns the report that no other node has made, and the time at which this node makes it.
    /// `stagger` delays that, from 0 to 1, so that not all nodes report at once.
    pub(super) fn next_report(
        &self,
        evidence: &Evidence,
        stagger: f64,
    ) -> Option<(Cause, Duration)> {
        let (cause, at) = match evidence.trouble.loss_of(self.incarnation, self.since) {
            Some(loss) if self.report.is_some() => (loss.cause, loss.at),
            Some(loss) => {
                (loss.cause, self.since.max(loss.at) + times::URGENT_STAGGER.mul_f64(stagger))
            }
            None => {
                let time =
                    times::after_silence(evidence.member.timeout()).min(3 * times::MAX_PATIENCE);
                (Cause::Silent, self.unreported_at? + time.mul_f64(0.25 + stagger * 0.2))
            }
        };
        (Some(cause) > evidence.reported.max(self.report)).then_some((cause, at))
    }

    /// The report to keep publishing after the member has failed, even if it was not yet due.
    pub(super) fn last_report(&self, evidence: &Evidence) -> Option<Cause> {
        let own = evidence.trouble.loss_of(self.incarnation, self.since).map(|loss| loss.cause);
        if own > evidence.reported { self.report.max(own) } else { self.report }
    }

    /// Gives the member more time, because this process has not run for `pause`.
    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        let later = |at: Duration| now.min(at + pause);
        self.stage = match self.stage {
            Stage::Silent => Stage::Silent,
            Stage::Closed { closed_at } => Stage::Closed { closed_at: later(closed_at) },
            Stage::Refused { closed_at, refused_at } => {
                Stage::Refused { closed_at: later(closed_at), refused_at: later(refused_at) }
            }
        };
        self.probed_at = None;
        self.since = later(self.since);
        self.coverage_at = later(self.coverage_at);
        self.unreported_at = self.unreported_at.map(later);
        self.limit = self.limit.saturating_add(pause);
    }

    /// Makes the member's time end no later than it does at another node.
    pub(super) fn limit(&mut self, deadline: Duration) {
        self.limit = self.limit.min(deadline);
    }
}
