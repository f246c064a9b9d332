//! The failure detector, which decides whether each member is alive.
//!
//! A node that cannot reach a member reports it as *lost* on its card, and is then a *witness*. One
//! witness makes the member suspect, and two make it failed. A report contains the member's last
//! known version. A live member refutes it by republishing its own card, which increases its
//! version.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::card::{Card, LostMember};

/// The number of nodes that must report a member as lost before it counts as failed.
const REQUIRED_WITNESSES: usize = 2;

/// The number of consecutive unanswered attempts after which a member is lost. One refused
/// connection is enough, because it shows that the process has exited.
const REQUIRED_MISSES: u32 = 2;

/// The maximum random delay before a node reports a lost member. Most nodes see enough reports from
/// other nodes in the meantime, and omit their own.
const MAX_REPORT_DELAY: Duration = Duration::from_millis(200);

/// The interval at which a node that omitted its report checks that enough other reports remain.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The first grace period for a member that is unreachable but has shown that it is alive, by
/// writing or by connecting to this node. Failed attempts are ignored for this period, and then the
/// member is probed again. Each further period is four times as long, up to `MAX_GRACE`.
const MIN_GRACE: Duration = Duration::from_secs(1);
const MAX_GRACE: Duration = Duration::from_secs(64);

/// A member counts as failed, even without reports, if no host has heard from it for this long plus
/// one second per member. A live member's signs of life spread faster than that.
const MAX_SILENCE: Duration = Duration::from_secs(60);

/// A node that gets no answer at all from more members than this is probably cut off itself.
const MAX_UNANSWERED: usize = 10;

/// The failure detector's input about one member.
#[derive(Clone, Debug)]
pub(crate) struct MemberInfo<'a> {
    pub(crate) id: &'a [u8],
    pub(crate) card: Cow<'a, Card>,
    /// The generation and version of the member's latest update that this host has.
    pub(crate) last: (u64, u64),
    /// The time since any host last heard from the member, or `None` if it is unknown.
    pub(crate) silent_for: Option<Duration>,
    /// The state that this host last assigned to the member.
    pub(crate) state: MemberState,
}

/// Counts, for each member, the nodes that currently report it as lost. Omits members without any.
pub(crate) fn count_witnesses<'a>(members: &[MemberInfo<'a>]) -> BTreeMap<&'a [u8], usize> {
    let mut reports: BTreeMap<&[u8], Vec<(u64, u64)>> = BTreeMap::new();
    for witness in members.iter().filter(|member| !member.card.is_stopped) {
        for lost in witness.card.lost.iter().filter(|lost| lost.id != witness.id) {
            reports.entry(&lost.id).or_default().push(lost.last);
        }
    }
    if reports.is_empty() {
        return BTreeMap::new();
    }
    let count = |member: &MemberInfo<'a>| {
        // A report counts only for the current version. An older report has been refuted, and a
        // newer one must wait until this host has caught up.
        let valid = reports.get(member.id)?.iter().filter(|last| **last == member.last);
        Some((member.id, valid.count())).filter(|(_, count)| *count > 0)
    };
    members.iter().filter_map(count).collect()
}

/// Whether any member is reported as lost at a version that this host has not received yet.
/// `members` is sorted by id.
pub(crate) fn has_early_report(members: &[MemberInfo<'_>]) -> bool {
    members.iter().flat_map(|witness| &witness.card.lost).any(|lost| {
        let found = members.binary_search_by_key(&&*lost.id, |member| member.id);
        found.is_ok_and(|at| members[at].last < lost.last)
    })
}

/// Returns the state of each member, in the order of `members`. `witnesses` is the result of
/// [`count_witnesses`], and `own` is this node's id. A node that
/// [`is_cut_off`](FailureDetector::is_cut_off) never fails a member on its own report alone.
pub(crate) fn member_states(
    members: &[MemberInfo<'_>],
    witnesses: &BTreeMap<&[u8], usize>,
    own: &[u8],
    is_cut_off: bool,
) -> Vec<MemberState> {
    // Expect no reports from members that this node cannot reach.
    let own = members.iter().filter(|member| member.id == own && !is_cut_off);
    let lost: BTreeSet<&[u8]> = own.flat_map(|own| &own.card.lost).map(|lost| &*lost.id).collect();
    let can_witness = |member: &MemberInfo<'_>| {
        let is_gone = matches!(member.state, MemberState::Failed | MemberState::Stopped);
        !is_gone && !member.card.is_stopped && !lost.contains(member.id)
    };
    let possible = members.iter().filter(|member| can_witness(member)).count();
    let max_silence = MAX_SILENCE + Duration::from_secs(members.len() as u64);
    let state = |member: &MemberInfo<'_>| {
        let count = witnesses.get(member.id).copied().unwrap_or(0);
        let is_silent = member.silent_for.is_some_and(|time| time > max_silence);
        // Require no more witnesses than are available, not counting the member itself.
        let needed = REQUIRED_WITNESSES.min(possible - usize::from(can_witness(member))).max(1);
        match count {
            _ if member.card.is_stopped => MemberState::Stopped,
            count if count >= needed || is_silent => MemberState::Failed,
            0 => MemberState::Alive,
            _ => MemberState::Suspect,
        }
    };
    members.iter().map(state).collect()
}

/// Tracks this node's failed attempts to reach members, and decides which to report as lost.
#[derive(Debug, Default)]
pub(crate) struct FailureDetector {
    suspicions: BTreeMap<Vec<u8>, Suspicion>,
}

/// The state of one member that this node has failed to reach.
#[derive(Debug, Default)]
struct Suspicion {
    misses: u32,
    /// Whether the last attempt was refused, and not just unanswered.
    is_refused: bool,
    /// The member's generation and version when the attempts started to fail. A newer update shows
    /// that the member is alive.
    last: Option<(u64, u64)>,
    /// The earliest time at which to report the member as lost.
    report_at: Duration,
    is_reported: bool,
    /// The end of the grace period, during which failed attempts are ignored.
    grace_until: Option<Duration>,
    /// The length of the last grace period.
    grace: Duration,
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
}

impl FailureDetector {
    /// Clears the suspicion of a member that answered on an outbound connection.
    pub(crate) fn on_answered(&mut self, id: &[u8]) {
        self.suspicions.remove(id);
    }

    /// Starts a grace period if a suspected member has connected to this node.
    pub(crate) fn on_alive(&mut self, id: &[u8], now: Duration) {
        if let Some(suspicion) = self.suspicions.get_mut(id) {
            suspicion.start_grace(now);
        }
    }

    /// Records a failed attempt to reach a member that used to answer. `is_refused` means
    /// `ECONNREFUSED`. Returns `false` if another attempt is needed to decide whether it is lost.
    pub(crate) fn on_missed(
        &mut self,
        id: &[u8],
        is_refused: bool,
        now: Duration,
        rng: &mut Rng,
    ) -> bool {
        let suspicion = self.suspicions.entry(id.to_vec()).or_default();
        suspicion.is_refused = is_refused;
        if suspicion.misses == 0 {
            suspicion.report_at = now + MAX_REPORT_DELAY.mul_f64(rng.f64());
        }
        if suspicion.grace_until.is_none() {
            suspicion.misses =
                if is_refused { REQUIRED_MISSES } else { suspicion.misses.saturating_add(1) };
        }
        suspicion.grace_until.is_some() || suspicion.misses >= REQUIRED_MISSES
    }

    /// Ends a member's grace period, for example because another node also reports it as lost.
    pub(crate) fn cancel_grace(&mut self, id: &[u8]) {
        if let Some(suspicion) = self.suspicions.get_mut(id) {
            suspicion.grace_until = None;
        }
    }

    /// Whether so many members do not answer that the fault is probably in this node's network.
    pub(crate) fn is_cut_off(&self) -> bool {
        let is_unanswered = |one: &&Suspicion| one.misses > 0 && !one.is_refused;
        self.suspicions.values().filter(is_unanswered).count() > MAX_UNANSWERED
    }

    /// The next time at which a report is due or a grace period ends.
    pub(crate) fn next_at(&self) -> Option<Duration> {
        let report_at = |suspicion: &Suspicion| {
            (suspicion.misses >= REQUIRED_MISSES).then_some(suspicion.report_at)
        };
        let open = self.suspicions.values().filter(|suspicion| !suspicion.is_reported);
        open.filter_map(|suspicion| suspicion.grace_until.or_else(|| report_at(suspicion))).min()
    }

    /// Advances all suspicions to `now`. Returns the reports for this node's card, and the ids of
    /// the members to probe because their grace period has ended.
    pub(crate) fn update(
        &mut self,
        members: &[MemberInfo<'_>],
        witnesses: &BTreeMap<&[u8], usize>,
        now: Duration,
    ) -> (Vec<LostMember>, Vec<Vec<u8>>) {
        if self.suspicions.is_empty() {
            return Default::default();
        }
        let known: BTreeMap<&[u8], &MemberInfo<'_>> =
            members.iter().map(|member| (member.id, member)).collect();
        let (mut reports, mut to_probe) = (Vec::new(), Vec::new());
        self.suspicions.retain(|id, suspicion| {
            let Some(member) = known.get(&**id).filter(|member| !member.card.is_stopped) else {
                return false;
            };
            let last = *suspicion.last.get_or_insert(member.last);
            if suspicion.grace_until.is_some_and(|end| now < end) {
                return true;
            }
            if last < member.last {
                suspicion.grace_until = None;
                suspicion.start_grace(now);
            } else if suspicion.grace_until.take().is_some() {
                to_probe.push(id.clone());
            } else if !suspicion.is_reported
                && suspicion.misses >= REQUIRED_MISSES
                && suspicion.report_at <= now
            {
                suspicion.is_reported =
                    witnesses.get(&**id).is_none_or(|count| *count < REQUIRED_WITNESSES);
                // If enough other nodes report the member, recheck later: they may withdraw their
                // reports.
                suspicion.report_at = now + RECHECK_INTERVAL;
            }
            if suspicion.is_reported {
                reports.push(LostMember { id: id.clone(), last });
            }
            true
        });
        (reports, to_probe)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member<'a>(id: &'a str, lost: &[(&str, u64)]) -> MemberInfo<'a> {
        let lost =
            lost.iter().map(|(id, version)| LostMember { id: (*id).into(), last: (1, *version) });
        let card = Cow::Owned(Card { lost: lost.collect(), ..Card::default() });
        let (silent_for, state) = (None, MemberState::Alive);
        MemberInfo { id: id.as_bytes(), card, last: (1, 5), silent_for, state }
    }

    fn names(members: &[MemberInfo<'_>]) -> Vec<&'static str> {
        member_states(members, &count_witnesses(members), b"a", false)
            .into_iter()
            .map(MemberState::name)
            .collect()
    }

    #[test]
    fn a_member_fails_after_reports_from_two_nodes() {
        let one = [member("a", &[("c", 5)]), member("b", &[]), member("c", &[])];
        assert_eq!(names(&one), ["alive", "alive", "suspect"]);
        let two = [member("a", &[("c", 5)]), member("b", &[("c", 5)]), member("c", &[])];
        assert_eq!(names(&two), ["alive", "alive", "failed"]);
        let only = [member("a", &[("c", 5)]), member("c", &[])];
        assert_eq!(names(&only), ["alive", "failed"]);
    }

    #[test]
    fn a_lone_survivor_needs_no_other_witness() {
        let all = [member("a", &[("b", 5), ("c", 5)]), member("b", &[]), member("c", &[])];
        assert_eq!(names(&all), ["alive", "failed", "failed"]);
    }

    #[test]
    fn a_newer_update_refutes_a_report() {
        let late = [member("a", &[("c", 4)]), member("b", &[("c", 4)]), member("c", &[])];
        assert_eq!(names(&late), ["alive", "alive", "alive"]);
    }

    #[test]
    fn a_stopped_member_has_not_failed_and_is_no_witness() {
        let mut all = [member("a", &[("c", 5)]), member("b", &[("c", 5)]), member("c", &[])];
        all[2].card.to_mut().is_stopped = true;
        assert_eq!(names(&all), ["alive", "alive", "stopped"]);
        all[2].card.to_mut().is_stopped = false;
        all[1].card.to_mut().is_stopped = true;
        assert_eq!(names(&all), ["alive", "stopped", "failed"], "a is the only possible witness");
    }

    #[test]
    fn a_silent_member_fails_without_reports() {
        let mut all = [member("a", &[]), member("b", &[])];
        all[1].silent_for = Some(Duration::from_secs(62));
        assert_eq!(names(&all), ["alive", "alive"]);
        all[1].silent_for = Some(Duration::from_secs(63));
        assert_eq!(names(&all), ["alive", "failed"]);
    }

    #[test]
    fn a_member_is_reported_after_two_misses_or_a_refusal() {
        let (mut detector, mut rng) = (FailureDetector::default(), Rng::with_seed(1));
        let members = [member("a", &[]), member("b", &[]), member("c", &[])];
        let lost = |detector: &mut FailureDetector, now| {
            detector.update(&members, &count_witnesses(&members), now).0.len()
        };
        detector.on_missed(b"b", false, Duration::ZERO, &mut rng);
        assert_eq!(lost(&mut detector, MAX_REPORT_DELAY), 0);
        detector.on_missed(b"b", false, Duration::ZERO, &mut rng);
        assert_eq!(lost(&mut detector, MAX_REPORT_DELAY), 1);
        detector.on_missed(b"c", true, MAX_REPORT_DELAY, &mut rng);
        assert_eq!(lost(&mut detector, MAX_REPORT_DELAY), 1);
        assert_eq!(lost(&mut detector, 2 * MAX_REPORT_DELAY), 2);
        detector.on_answered(b"b");
        assert_eq!(lost(&mut detector, 2 * MAX_REPORT_DELAY), 1);
    }

    #[test]
    fn a_live_but_unreachable_member_gets_growing_grace_periods() {
        let (mut detector, mut rng) = (FailureDetector::default(), Rng::with_seed(1));
        let mut members = [member("a", &[]), member("b", &[]), member("c", &[])];
        detector.on_missed(b"c", true, Duration::ZERO, &mut rng);
        assert_eq!(detector.update(&members, &BTreeMap::new(), MAX_REPORT_DELAY).0.len(), 1);
        let mut now = MAX_REPORT_DELAY;
        for (version, grace) in [(6, MIN_GRACE), (7, 4 * MIN_GRACE)] {
            members[2].last = (1, version);
            assert_eq!(detector.update(&members, &BTreeMap::new(), now), (vec![], vec![]));
            detector.on_missed(b"c", true, now, &mut rng);
            now += grace;
            assert_eq!(detector.next_at(), Some(now));
            let to_probe = vec![b"c".to_vec()];
            assert_eq!(detector.update(&members, &BTreeMap::new(), now), (vec![], to_probe));
        }
        detector.on_missed(b"c", true, now, &mut rng);
        assert_eq!(detector.update(&members, &BTreeMap::new(), now + MAX_REPORT_DELAY).0.len(), 1);
    }

    #[test]
    fn a_node_omits_its_report_if_two_others_exist() {
        let (mut detector, mut rng) = (FailureDetector::default(), Rng::with_seed(1));
        let members = [
            member("a", &[("d", 5)]),
            member("b", &[("d", 5)]),
            member("c", &[]),
            member("d", &[]),
        ];
        detector.on_missed(b"d", true, Duration::ZERO, &mut rng);
        assert_eq!(
            detector.update(&members, &count_witnesses(&members), MAX_REPORT_DELAY),
            (vec![], vec![])
        );
        assert_eq!(detector.next_at(), Some(MAX_REPORT_DELAY + RECHECK_INTERVAL));
    }
}
