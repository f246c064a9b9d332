//! One member under suspicion: when this node probes it, when it reports it, and when its time is
//! up.

use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::liveness::losses::Trouble;
use crate::node::engine::membership::roster::Member;
use crate::node::engine::times;

/// Probes start on this grid, so that many suspicions need few wakeups.
const GRID_MS: u64 = 50;

/// The current evidence against a member.
pub(super) struct Evidence<'a> {
    pub(super) member: &'a Member,
    pub(super) heard_at: Option<Duration>,
    pub(super) trouble: Trouble,
    /// The strongest report of another node.
    pub(super) reported: Option<Cause>,
    pub(super) is_covered: bool,
    /// Whether some process has just been killed.
    pub(super) has_recent_kill: bool,
    /// Whether the member can have ended together with all its watchers.
    pub(super) may_have_died_unseen: bool,
    /// Whether this node hears nobody, and so cannot wait for a second report.
    pub(super) is_cut_off: bool,
}

#[derive(Debug, Default)]
pub(super) struct Suspicion {
    /// The incarnation of the member that is under suspicion.
    pub(super) incarnation: Tag,
    /// The start of the suspicion, or this node's last proof of life if that is later.
    since: Duration,
    /// Whether this node has heard the member, and so does not believe in the end of its process.
    is_heard: bool,
    /// The times at which this node has learned of a closed connection, and of a refused call.
    closed_at: Option<Duration>,
    refused_at: Option<Duration>,
    /// Whether no chain covers the member, and the time at which that has last changed.
    coverage: (bool, Duration),
    /// The time since which no other node reports it.
    unreported_at: Option<Duration>,
    /// The deadline that this node has taken over from a peer.
    limit: Duration,
    ends_at: Duration,
    /// The starts of the first probe and of the last one.
    probes: Option<(Duration, Duration)>,
    /// A number from 0 to 1 that spreads the probes over time.
    spread: f64,
    /// The report on this node's card.
    pub(super) report: Option<Cause>,
    /// Whether any node has reported the member during the suspicion.
    pub(super) was_reported: bool,
}

impl Suspicion {
    pub(super) fn new(incarnation: Tag, spread: f64, since: Duration) -> Self {
        let [limit, ends_at] = [Duration::MAX; 2];
        Suspicion { incarnation, since, limit, ends_at, spread, ..Suspicion::default() }
    }

    /// The time since which no chain covers the member.
    fn uncovered_at(&self) -> Option<Duration> {
        self.coverage.0.then_some(self.coverage.1)
    }

    pub(super) const fn is_heard(&self) -> bool {
        self.is_heard
    }

    /// Whether this node has heard the member, although another one reports it.
    pub(super) const fn can_vouch(&self) -> bool {
        self.is_heard && self.unreported_at.is_none()
    }

    /// Whether no chain has covered the member for the time in which some node should adopt it.
    pub(super) fn is_late(&self, member: &Member, now: Duration) -> bool {
        self.uncovered_at().is_some_and(|at| at + times::adoption(member.timeout()) <= now)
    }

    /// Whether the member's last answer, to a closed connection, has come too late to count.
    pub(super) fn is_answer_stale(&self, member: &Member, now: Duration) -> bool {
        let is_answer = member.previous_incarnation() == Some(self.incarnation);
        is_answer && self.closed_at.is_some() && self.is_long_silence(now)
    }

    /// Whether nobody has heard the member for longer than a watcher would wait.
    pub(super) fn is_long_silence(&self, now: Duration) -> bool {
        self.uncovered_at().is_some_and(|at| at.max(self.since) + times::MAX_PATIENCE <= now)
    }

    /// The deadline as of the last evidence.
    pub(super) const fn ends_at(&self) -> Duration {
        self.ends_at
    }

    /// Takes in the evidence. Returns whether it has the first refusal.
    pub(super) fn weigh(&mut self, evidence: &Evidence, now: Duration) -> bool {
        let Evidence { heard_at, trouble, reported, is_covered, has_recent_kill, .. } = *evidence;
        let was_reported = self.was_reported || self.report.or(reported).is_some();
        if let Some(at) = heard_at.filter(|at| *at > self.since) {
            let new = Suspicion::new(self.incarnation, self.spread, at);
            *self = Suspicion { is_heard: true, coverage: self.coverage, ..new };
        }
        self.was_reported = was_reported;
        if self.coverage.0 == is_covered {
            self.coverage = (!is_covered, now);
        }
        self.unreported_at = reported.is_none().then(|| self.unreported_at.unwrap_or(now));
        let (own, was_refused) =
            (trouble.loss_of(self.incarnation, self.since), self.refused_at.is_some());
        // Without NAT, a refusal would be a loss. With it, only other kills make one likely.
        let is_suspicious = has_recent_kill && !is_covered && self.is_refused(evidence);
        let is_sudden = has_recent_kill || now < self.since + times::PROMPT;
        let may_have_died_unseen = evidence.may_have_died_unseen
            && is_sudden
            && !is_covered
            && !was_reported
            && !self.is_heard;
        let signs = [
            own.map(|loss| (loss.cause, loss.at)),
            // The last words of a dead process can arrive late.
            reported.filter(|_| !self.is_heard || own.is_some()).map(|cause| (cause, now)),
            (is_suspicious || may_have_died_unseen).then_some((Cause::Closed, now)),
            (is_suspicious && evidence.member.is_open).then_some((Cause::Refused, now)),
        ];
        for (cause, at) in signs.into_iter().flatten() {
            self.closed_at = self.closed_at.or((cause >= Cause::Closed).then_some(at));
            self.refused_at = self.refused_at.or((cause == Cause::Refused).then_some(at));
        }
        self.ends_at = self.deadline(evidence);
        !was_refused && self.refused_at.is_some()
    }

    /// Whether the member's address has refused this node during the suspicion, or just before it.
    fn is_refused(&self, evidence: &Evidence) -> bool {
        evidence.trouble.refusal.is_some_and(|(at, _)| at + times::PROMPT >= self.since)
    }

    /// The end of the member's time to answer.
    fn deadline(&self, evidence: &Evidence) -> Duration {
        let Evidence { member, trouble, .. } = *evidence;
        let (wait, is_refused) =
            (times::after_silence(member.timeout()), self.is_refused(evidence));
        // A new chain can be the way back for an answer, so the time starts again with it.
        let since = self.since.max(self.coverage.1);
        if evidence.is_covered {
            // A watcher that is frozen, or has a full disk, keeps listing a dead member. It does
            // not vouch, so the report stays.
            let refused =
                self.refused_at.filter(|_| is_refused).map(|at| at + times::AFTER_REFUSED);
            let closed = self.closed_at.filter(|_| member.takes_part() && !trouble.is_accepted);
            let closed = closed.map(|at| at.max(trouble.held_until) + times::AFTER_CLOSED);
            return refused.or(closed).unwrap_or(since + wait.max(3 * times::MAX_PATIENCE));
        }
        let is_lone = evidence.reported != Some(Cause::Refused) && !evidence.is_cut_off;
        let start = since.max(trouble.held_until);
        let closed = self.closed_at.map(|at| at.max(start) + times::AFTER_CLOSED);
        let refused = self.refused_at.map(|at| {
            let confirmed =
                at.max(start) + times::after_own_refusal(trouble.refusal.unwrap_or_default().1);
            match (is_refused, is_lone) {
                (true, false) => confirmed,
                (true, true) => confirmed.max(start + times::AFTER_REFUSED),
                (false, _) => at.max(start) + times::AFTER_REFUSED,
            }
        });
        // The member may be the program that has accepted a call.
        let early = closed.into_iter().chain(refused).filter(|_| !trouble.is_accepted);
        early.fold(self.limit.min(since + wait), Duration::min)
    }

    /// The time of the verdict, if nothing happens. It needs a probe that has failed.
    pub(super) fn verdict_at(&self, evidence: &Evidence) -> Duration {
        let deadline = self.ends_at;
        let probe = times::PROBE.min(deadline.saturating_sub(self.last_news()) / 2);
        match self.probes {
            _ if self.is_refused(evidence) => deadline,
            Some((first, _)) => deadline.max(first + probe),
            None => Duration::MAX,
        }
    }

    fn last_news(&self) -> Duration {
        self.refused_at.or(self.closed_at).unwrap_or(self.since)
    }

    pub(super) const fn is_probed(&self) -> bool {
        self.probes.is_some()
    }

    /// Whether a probe may hold a socket.
    pub(super) fn is_probing(&self, evidence: &Evidence, now: Duration) -> bool {
        self.probes.is_some_and(|(_, last)| {
            now < last + times::PROBE && evidence.trouble.refusal.is_none_or(|(at, _)| at < last)
        })
    }

    /// The time of the next probe. Gossip gets a head start, because its answer is much cheaper.
    pub(super) fn probe_at(&self, evidence: &Evidence) -> Duration {
        let (news, deadline) = (self.last_news(), self.ends_at);
        let window = deadline.saturating_sub(news).min(3 * times::MAX_PATIENCE);
        let at = match self.probes {
            Some((_, last)) if last >= news => last + times::PROBE,
            _ if self.refused_at.is_some() || self.report.is_some() => return news,
            _ if evidence.has_recent_kill && !evidence.is_covered && !self.is_heard => {
                self.since + times::URGENT_STAGGER.mul_f64(1.5 + self.spread)
            }
            _ => {
                let end = if evidence.is_covered { news + window } else { deadline };
                end - window.mul_f64(0.85 - self.spread * 0.35)
            }
        };
        Duration::from_millis((at.as_millis() as u64).next_multiple_of(GRID_MS))
    }

    pub(super) fn on_probed(&mut self, now: Duration) {
        self.probes = Some((self.probes.map_or(now, |(first, _)| first), now));
    }

    /// Returns the report that no other node has made, and the time at which this node makes it.
    /// `stagger` is this node's place in the order of all nodes, from 0 to 1.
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

    /// The report that stays after the verdict. A quick verdict can come before this node's turn.
    pub(super) fn last_report(&self, evidence: &Evidence) -> Option<Cause> {
        let own = evidence.trouble.loss_of(self.incarnation, self.since).map(|loss| loss.cause);
        self.report.max(own.filter(|_| own > evidence.reported))
    }

    /// Gives the member more time, because this node has not listened.
    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        let later = |at: Duration| now.min(at + pause);
        (self.closed_at, self.refused_at) = (self.closed_at.map(later), self.refused_at.map(later));
        (self.since, self.probes) = (later(self.since), None);
        self.coverage.1 = later(self.coverage.1);
        self.unreported_at = self.unreported_at.map(later);
        self.limit = self.limit.saturating_add(pause);
    }

    /// Makes the member's time end no later than it does at another node.
    pub(super) fn limit(&mut self, deadline: Duration) {
        self.limit = self.limit.min(deadline);
    }
}
