//! Derives the state of each member from the reports on all cards.
//!
//! A node that cannot reach a member reports it as *lost* on its card, and is then a *witness*. One
//! witness makes the member suspect, and two make it failed. A report contains the member's last
//! known version. A live member refutes it by republishing its own card, which increases its
//! version.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::card::Card;

/// The number of nodes that must report a member as lost before it counts as failed.
pub(crate) const REQUIRED_WITNESSES: usize = 2;

/// A member counts as failed, even without reports, if no host has heard from it for this long plus
/// one second per member. A live member's signs of life spread faster than that.
const MAX_SILENCE: Duration = Duration::from_secs(60);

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
/// [`count_witnesses`], and `own` is this node's id.
///
/// A failed member stays failed while this node itself finds that it `is_lost`. A node that
/// `is_cut_off` never fails a member on its own report alone.
pub(crate) fn member_states(
    members: &[MemberInfo<'_>],
    witnesses: &BTreeMap<&[u8], usize>,
    own: &[u8],
    is_cut_off: bool,
    is_lost: impl Fn(&MemberInfo<'_>) -> bool,
) -> Vec<MemberState> {
    // Expect no reports from members that this node cannot reach.
    let own = members.iter().filter(|member| member.id == own && !is_cut_off);
    let lost: BTreeSet<&[u8]> = own.flat_map(|own| &own.card.lost).map(|lost| &*lost.id).collect();
    let can_witness = |member: &&MemberInfo<'_>| {
        let is_gone = matches!(member.state, MemberState::Failed | MemberState::Stopped);
        !is_gone && !member.card.is_stopped && !lost.contains(member.id)
    };
    let listens = |member: &&MemberInfo<'_>| !member.card.addresses.is_empty();
    let all = members.iter().filter(can_witness).count();
    let listeners = members.iter().filter(can_witness).filter(listens).count();
    let max_silence = MAX_SILENCE + Duration::from_secs(members.len() as u64);
    let state = |member: &MemberInfo<'_>| {
        let count = witnesses.get(member.id).copied().unwrap_or(0);
        let is_silent = member.silent_for.is_some_and(|time| time > max_silence);
        // Require no more witnesses than are available. A member is not its own witness, and two
        // nodes that do not listen have no connection.
        let possible =
            if listens(&member) { all - usize::from(can_witness(&member)) } else { listeners };
        match count {
            _ if member.card.is_stopped => MemberState::Stopped,
            count if count >= REQUIRED_WITNESSES.min(possible).max(1) || is_silent => {
                MemberState::Failed
            }
            _ if member.state == MemberState::Failed && is_lost(member) => MemberState::Failed,
            0 => MemberState::Alive,
            _ => MemberState::Suspect,
        }
    };
    members.iter().map(state).collect()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::node::card::LostMember;

    pub(crate) fn member<'a>(id: &'a str, lost: &[(&str, u64)]) -> MemberInfo<'a> {
        let lost =
            lost.iter().map(|(id, version)| LostMember { id: (*id).into(), last: (1, *version) });
        let addresses = vec![([10, 0, 0, 1], 7527).into()];
        let card = Cow::Owned(Card { addresses, lost: lost.collect(), ..Card::default() });
        let (silent_for, state) = (None, MemberState::Alive);
        MemberInfo { id: id.as_bytes(), card, last: (1, 5), silent_for, state }
    }

    fn names(members: &[MemberInfo<'_>]) -> Vec<&'static str> {
        member_states(members, &count_witnesses(members), b"a", false, |_| false)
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
    fn the_only_listener_is_the_only_witness_of_members_that_do_not_listen() {
        let mut all = [member("a", &[]), member("b", &[("c", 5)]), member("c", &[])];
        all[2].card.to_mut().addresses.clear();
        assert_eq!(names(&all), ["alive", "alive", "suspect"]);
        all[0].card.to_mut().addresses.clear();
        assert_eq!(names(&all), ["alive", "alive", "failed"]);
    }
}
