//! Chooses the occasional *calls* (connection attempts) to failed, evicted and unreachable members,
//! so that partitions heal.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::SocketAddr;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::engine::discovery::history::History;
use crate::node::engine::membership::roster::{Roster, RosterEntry};

/// The number of nodes that keep calling one failed member.
const CALLERS: usize = 4;

/// The maximum number of addresses that are remembered.
const MAX_FORMER: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct Lost {
    /// The addresses of evicted members, most recent first. A partition can evict a live one.
    evicted: Vec<SocketAddr>,
    /// The addresses of the members that an earlier process knew.
    stored: Vec<SocketAddr>,
}

impl Lost {
    pub(super) const fn new(stored: Vec<SocketAddr>) -> Self {
        Lost { evicted: Vec::new(), stored }
    }

    pub(super) fn follow(&mut self, roster: &Roster) {
        let members = roster.members();
        let mut known = BTreeSet::from_iter(members.iter().flat_map(|it| &it.addresses).copied());
        let all = roster.evicted().iter().copied().chain(std::mem::take(&mut self.evicted));
        self.evicted = all.filter(|address| known.insert(*address)).take(MAX_FORMER).collect();
        self.stored.retain(|address| known.insert(*address));
    }

    /// Forgets the addresses of an earlier process. Their members may have left meanwhile.
    pub(super) fn forget_stored(&mut self) {
        self.stored.clear();
    }

    pub(super) fn former(&self) -> impl Iterator<Item = SocketAddr> {
        self.evicted.iter().chain(&self.stored).copied()
    }

    /// The addresses to keep for the next process: of the members, and then of the former ones.
    pub(super) fn to_store(&self, roster: &Roster) -> Vec<SocketAddr> {
        let members = roster.members().iter().flat_map(|member| &member.addresses).copied();
        members.chain(self.former()).take(MAX_FORMER).collect()
    }

    /// Returns the least recently tried address of either the unreachable ones of `members`, or of
    /// the former members. The group is chosen at random.
    pub(super) fn next_unreachable<'a>(
        &self,
        members: impl Iterator<Item = &'a RosterEntry>,
        history: &History,
        rng: &mut Rng,
    ) -> Option<SocketAddr> {
        let all =
            members.filter(|it| history.viable(it).next().is_none()).flat_map(|it| &it.addresses);
        let lost = history.least_recently_tried(all.copied().filter(|at| !history.is_full(*at)));
        let former = history.least_recently_tried(self.former());
        if rng.bool() { lost.or(former) } else { former.or(lost) }
    }
}

/// The failed members, most recent first.
pub(super) fn failed(roster: &Roster) -> Vec<&RosterEntry> {
    let mut all =
        Vec::from_iter(roster.members().iter().filter(|it| it.state == MemberState::Failed));
    all.sort_by_key(|member| Reverse(member.state_at));
    all
}

/// Returns an address of a failed member, or `None` to leave the attempt to other nodes. Recent
/// failures get most attempts, so old ones do not keep a partition from healing.
pub(super) fn next_failed(roster: &Roster, rng: &mut Rng) -> Option<SocketAddr> {
    let failed = failed(roster);
    let among = 2 << rng.u32(..=failed.len().checked_ilog2()?);
    let member = failed[rng.usize(..failed.len().min(among))];
    let is_caller = rng.usize(..=roster.up_count()) < CALLERS * failed.len();
    let address = rng.choice(&member.addresses).copied();
    if is_caller { address } else { None }
}
