//! Decides which members are alive.
//!
//! A node that cannot reach a member says so on its card. One such node makes the member suspect,
//! and two are enough to call it failed. When the member sees that, it changes its own card, and
//! everybody knows better.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::card::{Card, LostMember};

/// A member counts as failed when this many nodes have lost it.
const REQUIRED_WITNESSES: usize = 2;

/// A member whose calls were not answered so often in a row is lost. If the system refuses the
/// connection, once is enough, because only a process that has ended does that.
const REQUIRED_MISSES: u32 = 2;

/// A node waits up to this time before it names a lost member. Most nodes then see that others have
/// done so already.
const MAX_REPORT_DELAY: Duration = Duration::from_millis(200);

/// If others have named the member already, the node looks again after this time.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A member can be alive although this node cannot call it: it has written something since then, or
/// has called this node. Then the node ignores its silence for this time, and calls it again. Each
/// further pause is four times as long, up to the last one.
const MIN_GRACE: Duration = Duration::from_secs(1);
const MAX_GRACE: Duration = Duration::from_secs(64);

/// A member of which nobody has heard for this time, plus a second for each member, has failed,
/// even if no node has ever called it. News about living members takes less time.
const MAX_SILENCE: Duration = Duration::from_secs(60);

/// Everything that a host knows about the life of a member.
#[derive(Clone, Debug)]
pub(crate) struct MemberInfo<'a> {
    pub(crate) id: &'a [u8],
    pub(crate) card: Cow<'a, Card>,
    /// The generation and the version of the last update that this host knows.
    pub(crate) last: (u64, u64),
    /// The time since anybody has heard of the member. `None`: nobody has, as far as this host
    /// knows.
    pub(crate) silent_for: Option<Duration>,
    /// The last verdict of this host.
    pub(crate) state: MemberState,
}

/// The number of nodes that have lost each member.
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
        // Otherwise the member was alive later, or this host has not caught up yet.
        let valid = reports.get(member.id)?.iter().filter(|last| **last == member.last);
        Some((member.id, valid.count())).filter(|(_, count)| *count > 0)
    };
    members.iter().filter_map(count).collect()
}

/// Decide for each member whether it is alive. `witnesses` is the number of nodes that have lost
/// each one, and `own` is the id of this node.
pub(crate) fn member_states(
    members: &[MemberInfo<'_>],
    witnesses: &BTreeMap<&[u8], usize>,
    own: &[u8],
) -> Vec<MemberState> {
    // The members that this node has lost itself cannot be witnesses.
    let lost = members.iter().filter(|member| member.id == own).flat_map(|own| &own.card.lost);
    let lost: BTreeSet<&[u8]> = lost.map(|lost| &*lost.id).collect();
    let can_witness = |member: &MemberInfo<'_>| {
        let is_gone = matches!(member.state, MemberState::Failed | MemberState::Stopped);
        !is_gone && !member.card.is_stopped && !lost.contains(member.id)
    };
    let possible = members.iter().filter(|member| can_witness(member)).count();
    let max_silence = MAX_SILENCE + Duration::from_secs(members.len() as u64);
    let state = |member: &MemberInfo<'_>| {
        let count = witnesses.get(member.id).copied().unwrap_or(0);
        let is_silent = member.silent_for.is_some_and(|time| time > max_silence);
        // The member itself is no witness.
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

/// The calls of this node that have failed.
#[derive(Debug, Default)]
pub(crate) struct FailureDetector {
    suspicions: BTreeMap<Vec<u8>, Suspicion>,
}

#[derive(Debug, Default)]
struct Suspicion {
    misses: u32,
    /// The member's newest update that this node knew when the calls began to fail. A newer one
    /// shows that the member is alive.
    last: Option<(u64, u64)>,
    /// The node names the member from this time on.
    report_at: Duration,
    is_reported: bool,
    /// The member is alive, so the node does not call it before this time.
    grace_until: Option<Duration>,
    grace: Duration,
}

impl Suspicion {
    /// The member is alive, so only the way from this node to it can be broken.
    fn start_grace(&mut self, now: Duration) {
        if self.grace_until.is_none() {
            let grace = (4 * self.grace).clamp(MIN_GRACE, MAX_GRACE);
            *self = Suspicion { grace_until: Some(now + grace), grace, ..Suspicion::default() };
        }
    }
}

impl FailureDetector {
    /// A member has answered.
    pub(crate) fn on_answered(&mut self, id: &[u8]) {
        self.suspicions.remove(id);
    }

    /// A member has called this node.
    pub(crate) fn on_alive(&mut self, id: &[u8], now: Duration) {
        if let Some(suspicion) = self.suspicions.get_mut(id) {
            suspicion.start_grace(now);
        }
    }

    /// A member that used to answer has not done so. `is_refused`: the system has refused the
    /// connection. Returns whether that is enough. Otherwise, the node must call the member again.
    pub(crate) fn on_missed(
        &mut self,
        id: &[u8],
        is_refused: bool,
        now: Duration,
        rng: &mut Rng,
    ) -> bool {
        let suspicion = self.suspicions.entry(id.to_vec()).or_default();
        if suspicion.misses == 0 {
            suspicion.report_at = now + MAX_REPORT_DELAY.mul_f64(rng.f64());
        }
        if suspicion.grace_until.is_none() {
            suspicion.misses =
                if is_refused { REQUIRED_MISSES } else { suspicion.misses.saturating_add(1) };
        }
        suspicion.grace_until.is_some() || suspicion.misses >= REQUIRED_MISSES
    }

    /// Others cannot reach a member either, so its silence counts from now on.
    pub(crate) fn cancel_grace(&mut self, id: &[u8]) {
        if let Some(suspicion) = self.suspicions.get_mut(id) {
            suspicion.grace_until = None;
        }
    }

    /// The time at which the next member must be named, or called again.
    pub(crate) fn next_at(&self) -> Option<Duration> {
        let report_at = |suspicion: &Suspicion| {
            (suspicion.misses >= REQUIRED_MISSES).then_some(suspicion.report_at)
        };
        let open = self.suspicions.values().filter(|suspicion| !suspicion.is_reported);
        open.filter_map(|suspicion| suspicion.grace_until.or_else(|| report_at(suspicion))).min()
    }

    /// The lines for the card of this node. Returns the members that the node must call again, too.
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
                // If others have named the member already, they can still take it back.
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
        member_states(members, &count_witnesses(members), b"a")
            .into_iter()
            .map(MemberState::name)
            .collect()
    }

    #[test]
    fn two_nodes_must_have_lost_a_member_that_has_failed() {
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
    fn a_member_that_was_alive_later_is_not_lost() {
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
    fn a_member_of_which_nobody_hears_has_failed() {
        let mut all = [member("a", &[]), member("b", &[])];
        all[1].silent_for = Some(Duration::from_secs(62));
        assert_eq!(names(&all), ["alive", "alive"]);
        all[1].silent_for = Some(Duration::from_secs(63));
        assert_eq!(names(&all), ["alive", "failed"]);
    }

    #[test]
    fn a_node_names_a_member_after_two_misses_or_a_refusal() {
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
    fn a_node_waits_before_it_doubts_again_that_a_living_member_is_alive() {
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
    fn a_node_does_not_repeat_what_two_others_have_said() {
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
