//! Decides which members this node reports as lost. [`member_states`](super::member_states) counts
//! the reports of all nodes.
//!
//! Evidence belongs to a member, not to an address. A member is lost if an address at which it used
//! to answer fails, or if it sends nothing by a deadline. A broken connection sets such a deadline,
//! and so does the report of another node. Any message from the member clears all evidence.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::card::LostMember;
use crate::node::engine::member_states::{MemberInfo, REQUIRED_WITNESSES};

/// The number of consecutive unanswered attempts after which a member is lost. One refused
/// connection is enough, because it shows that the process has exited.
const REQUIRED_MISSES: u32 = 2;

/// The maximum random delay before a node reports a lost member. Most nodes see enough reports from
/// other nodes in the meantime, and omit their own.
const MAX_REPORT_DELAY: Duration = Duration::from_millis(200);

/// A member that should have a connection with this node is asked for a sign of life after
/// `ASK_AFTER` without one. It is lost if it does not answer within `ASK_TIMEOUT`.
const ASK_AFTER: Duration = Duration::from_secs(2);
const ASK_TIMEOUT: Duration = Duration::from_secs(6);

/// The time for which the last updates of a dead member can still be on their way.
const IN_FLIGHT: Duration = Duration::from_millis(500);

/// After a pause, peers get twice its length to connect again, but at most this long.
const MAX_RECOVERY: Duration = Duration::from_secs(5);

/// The first grace period for a member that is unreachable but has shown that it is alive, by
/// writing or by connecting to this node. Failed attempts are ignored for this period, and then the
/// member is probed again. Each further period is four times as long, up to `MAX_GRACE`.
const MIN_GRACE: Duration = Duration::from_secs(1);
const MAX_GRACE: Duration = Duration::from_secs(64);

/// A node that gets no answer at all from more members than this is probably cut off itself.
const MAX_UNANSWERED: usize = 10;

/// The reason why a member must send a message by a deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// The other end has closed a connection, as the end of a process does.
    Closed,
    /// A connection has timed out.
    Silent,
    /// Another node reports the member as lost.
    Reported,
    /// This node has never had a connection with the member, which proves nothing by itself.
    Unconnected,
}

/// This node's evidence that members are dead.
#[derive(Debug, Default)]
pub(crate) struct FailureDetector {
    suspicions: BTreeMap<Vec<u8>, Suspicion>,
    /// The members without a connection that have shown to be alive since the last failure.
    vouched: BTreeSet<Vec<u8>>,
    /// No deadline counts as missed before this time, because this process was paused.
    patient_until: Duration,
}

/// The evidence about one member.
#[derive(Debug, Default)]
struct Suspicion {
    /// The number of failed attempts at addresses where the member used to answer.
    misses: u32,
    /// Whether the member's machine has answered that the process is gone.
    is_refused: bool,
    /// The time by which the member must send a message, and why.
    deadline: Option<(Duration, Doubt)>,
    /// The member's generation and version when the suspicion began. A newer update shows that the
    /// member is alive.
    last: Option<(u64, u64)>,
    is_lost: bool,
    /// Whether this node's card asks the member for a sign of life.
    is_asked: bool,
    /// The time at which to report the lost member, unless other nodes do.
    report_at: Option<Duration>,
    is_reported: bool,
    /// The end of the grace period, during which failed attempts are ignored.
    grace_until: Option<Duration>,
    /// The length of the last grace period.
    grace: Duration,
}

/// The result of [`FailureDetector::update`].
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Findings {
    /// The reports for this node's card.
    pub(crate) lost: Vec<LostMember>,
    /// The questions for this node's card.
    pub(crate) asked: Vec<LostMember>,
    /// The members to try again, because their grace period has ended.
    pub(crate) to_probe: Vec<Vec<u8>>,
}

impl Suspicion {
    /// Withdraws the suspicion and starts a grace period, unless one is running. The member is
    /// known to be alive, so only the route to it can be broken.
    fn start_grace(&mut self, now: Duration) {
        if self.grace_until.is_none() {
            let grace = (4 * self.grace).clamp(MIN_GRACE, MAX_GRACE);
            *self = Suspicion { grace_until: Some(now + grace), grace, ..Suspicion::default() };
        }
    }

    fn doubt(&self) -> Option<Doubt> {
        self.deadline.map(|(_, doubt)| doubt)
    }

    /// Handles a newer update of the member. Returns whether anything is left to remember.
    fn on_update(&mut self, last: (u64, u64), now: Duration) -> bool {
        if self.last.is_some_and(|before| before.0 != last.0) {
            // The evidence concerns an earlier process.
            return false;
        }
        self.last = Some(last);
        match self.deadline {
            Some((at, doubt @ (Doubt::Closed | Doubt::Silent))) if !self.is_reported => {
                let at = if self.is_lost { now + IN_FLIGHT } else { at.max(now + IN_FLIGHT) };
                (self.deadline, self.is_lost, self.report_at) = (Some((at, doubt)), false, None);
            }
            _ if self.misses == 0 && self.grace.is_zero() => return false,
            _ => {
                self.grace_until = None;
                self.start_grace(now);
            }
        }
        true
    }

    /// The time at which the suspicion advances by itself.
    fn next_at(&self, patient_until: Duration) -> Option<Duration> {
        match self.deadline {
            _ if self.is_lost => self.report_at.filter(|_| !self.is_reported),
            Some((at, Doubt::Unconnected)) if !self.is_asked => {
                Some(at.saturating_sub(ASK_TIMEOUT))
            }
            Some((at, _)) => Some(at.max(patient_until)),
            None => self.grace_until,
        }
    }
}

impl FailureDetector {
    /// Records a message from a member. Returns whether that changes this node's card.
    ///
    /// A connection that this node `can_check` clears all evidence. Any other one only starts a
    /// grace period, because this node would not notice its end.
    pub(crate) fn on_heard(&mut self, id: &[u8], can_check: bool, now: Duration) -> bool {
        let Some(suspicion) = self.suspicions.get_mut(id) else { return false };
        let matters = suspicion.is_lost || suspicion.is_asked;
        if can_check {
            self.suspicions.remove(id);
        } else {
            suspicion.start_grace(now);
        }
        matters
    }

    /// Records that a member is lost unless it sends a message by the time `at`.
    pub(crate) fn expect(&mut self, id: &[u8], at: Duration, doubt: Doubt) {
        let suspicion = self.suspicions.entry(id.to_vec()).or_default();
        let before = suspicion.deadline.filter(|(_, before)| *before != Doubt::Unconnected);
        suspicion.deadline = Some(before.filter(|before| before.0 <= at).unwrap_or((at, doubt)));
        suspicion.is_refused |= doubt == Doubt::Closed;
        (suspicion.grace_until, suspicion.is_asked) = (None, false);
    }

    /// Records that a member has no connection with this node, although it should have one.
    pub(crate) fn on_unconnected(&mut self, id: &[u8], now: Duration) {
        // A suspicion whose grace period has ended without a verdict would never advance.
        let is_open = |one: &Suspicion| one.is_lost || one.next_at(now).is_some();
        if !self.vouched.contains(id) && !self.suspicions.get(id).is_some_and(is_open) {
            self.expect(id, now + ASK_AFTER + ASK_TIMEOUT, Doubt::Unconnected);
        }
    }

    /// Records a failed attempt to reach a member that used to answer. `is_refused` means
    /// `ECONNREFUSED`. Returns `false` if another attempt is needed to decide whether it is lost.
    pub(crate) fn on_missed(&mut self, id: &[u8], is_refused: bool) -> bool {
        let suspicion = self.suspicions.entry(id.to_vec()).or_default();
        // Live peers also close connections, when they give up on a node whose network is slow.
        suspicion.is_refused = is_refused;
        if suspicion.grace_until.is_none() {
            suspicion.misses =
                if is_refused { REQUIRED_MISSES } else { suspicion.misses.saturating_add(1) };
            suspicion.is_lost |= suspicion.misses >= REQUIRED_MISSES;
        }
        suspicion.grace_until.is_some() || suspicion.is_lost
    }

    /// Records that the cluster counts a member as failed. This node then keeps that verdict, and
    /// reports the member itself if the witnesses leave.
    pub(crate) fn on_failed(&mut self, member: &MemberInfo<'_>) {
        let suspicion = self.suspicions.entry(member.id.to_vec()).or_default();
        (suspicion.is_lost, suspicion.is_asked) = (true, false);
        (suspicion.last, suspicion.grace_until) = (Some(member.last), None);
        // The failed member may have been the only one with a connection to some others.
        self.vouched.clear();
    }

    /// Records that this process has not run for `pause`. Its peers may have closed their
    /// connections meanwhile, and their messages may be waiting.
    pub(crate) fn on_paused(&mut self, pause: Duration, now: Duration) {
        self.patient_until = self.patient_until.max(now + MAX_RECOVERY.min(2 * pause));
    }

    /// Whether there is any evidence against a member.
    pub(crate) fn doubts(&self, id: &[u8]) -> bool {
        self.suspicions.contains_key(id)
    }

    /// Whether this node has found that a member is lost.
    pub(crate) fn is_lost(&self, id: &[u8]) -> bool {
        self.suspicions.get(id).is_some_and(|suspicion| suspicion.is_lost)
    }

    /// Whether this node doubts a member because another node reports it as lost.
    pub(crate) fn is_reported_by_others(&self, id: &[u8]) -> bool {
        self.suspicions.get(id).is_some_and(|one| one.doubt() == Some(Doubt::Reported))
    }

    /// Whether so many members do not answer that the fault is probably in this node's network.
    pub(crate) fn is_cut_off(&self) -> bool {
        let is_unanswered = |one: &&Suspicion| {
            !one.is_refused && (one.misses > 0 || one.doubt() == Some(Doubt::Silent))
        };
        self.suspicions.values().filter(is_unanswered).count() > MAX_UNANSWERED
    }

    /// The next time at which [`update`](FailureDetector::update) would find something new.
    pub(crate) fn next_at(&self) -> Option<Duration> {
        self.suspicions.values().filter_map(|one| one.next_at(self.patient_until)).min()
    }

    /// Advances all suspicions to `now`. `members` is sorted by id.
    pub(crate) fn update(
        &mut self,
        members: &[MemberInfo<'_>],
        witnesses: &BTreeMap<&[u8], usize>,
        now: Duration,
        rng: &mut Rng,
    ) -> Findings {
        let find = |id: &[u8]| {
            let at = members.binary_search_by_key(&id, |member| member.id).ok()?;
            Some(&members[at]).filter(|member| !member.card.is_stopped)
        };
        let FailureDetector { suspicions, vouched, patient_until } = self;
        vouched.retain(|id| find(id).is_some());
        let mut found = Findings::default();
        suspicions.retain(|id, one| {
            let Some(member) = find(id) else { return false };
            let before = *one.last.get_or_insert(member.last);
            let is_in_grace = one.grace_until.is_some_and(|end| now < end);
            if before < member.last && (!is_in_grace || before.0 != member.last.0) {
                if before.0 == member.last.0 {
                    vouched.insert(id.clone());
                }
                if !one.on_update(member.last, now) {
                    return false;
                }
            }
            if one.grace_until.take_if(|end| *end <= now).is_some() {
                found.to_probe.push(id.clone());
            }
            let count = witnesses.get(&**id).copied().unwrap_or(0);
            if let Some((at, doubt)) = one.deadline {
                // A report that was withdrawn needs no second witness.
                if doubt == Doubt::Reported && count == 0 && member.state != MemberState::Failed {
                    return false;
                }
                one.is_lost |= at.max(*patient_until) <= now;
                one.is_asked = doubt == Doubt::Unconnected && at <= now + ASK_TIMEOUT;
            }
            if one.is_lost && !one.is_reported {
                let delay = || now + MAX_REPORT_DELAY.mul_f64(rng.f64());
                one.report_at =
                    (count < REQUIRED_WITNESSES).then(|| one.report_at.unwrap_or_else(delay));
                one.is_reported = one.report_at.is_some_and(|at| at <= now);
            }
            let entry = || LostMember { id: id.clone(), last: member.last };
            found.lost.extend(one.is_reported.then(entry));
            found.asked.extend((one.is_asked && !one.is_lost).then(entry));
            true
        });
        found
    }
}

#[cfg(test)]
mod tests;
