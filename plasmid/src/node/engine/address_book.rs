//! The address book: the addresses that a node can connect to, and the results of past attempts.
//!
//! An address is never dropped for being unreachable. It is retried with exponential backoff.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;

/// The mean delay after the first failed attempt. It doubles with each failure, up to
/// `MAX_BACKOFF`.
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The maximum number of former member addresses that are remembered.
const MAX_FORMER: usize = 1_000;

/// The id and the addresses of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Contact {
    pub(crate) id: Vec<u8>,
    /// The addresses that the member has published, in order of preference.
    pub(crate) addresses: Vec<SocketAddr>,
}

/// The known addresses of seeds and members, with the connection history of each.
#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    /// The delay after the first failed attempt. It differs from node to node. Otherwise nodes that
    /// start together would overload their seeds again at each retry.
    pub(crate) first_backoff: Duration,
    /// The resolved addresses of the seeds.
    pub(crate) seeds: Vec<SocketAddr>,
    /// The loopback addresses at which other nodes on this machine may listen.
    pub(crate) local_ports: Vec<SocketAddr>,
    /// The current members, excluding this node.
    members: Vec<Contact>,
    /// Maps a member's id to its index in `members`.
    indices: BTreeMap<Vec<u8>, usize>,
    /// Addresses that once belonged to members, most recent first.
    former: Vec<SocketAddr>,
    attempts: BTreeMap<SocketAddr, Attempts>,
}

/// The history of connection attempts to one address.
#[derive(Clone, Debug, Default)]
struct Attempts {
    /// The id of the member that last answered at the address, or is expected to.
    member: Option<Vec<u8>>,
    last_at: Duration,
    /// The number of consecutive failed attempts.
    failures: u32,
    /// Whether the address leads back to this node.
    is_own: bool,
}

impl Attempts {
    fn is_due(&self, first_backoff: Duration, now: Duration) -> bool {
        let backoff = first_backoff * (1 << self.failures.saturating_sub(1).min(5));
        !self.is_own && (self.failures == 0 || now >= self.last_at + backoff.min(MAX_BACKOFF))
    }
}

impl AddressBook {
    pub(crate) fn new(rng: &mut Rng) -> Self {
        let first_backoff = FIRST_BACKOFF.mul_f64(0.75 + rng.f64() / 2.0);
        AddressBook { first_backoff, ..AddressBook::default() }
    }

    pub(crate) fn members(&self) -> &[Contact] {
        &self.members
    }

    pub(crate) fn member(&self, id: &[u8]) -> Option<&Contact> {
        self.members.get(*self.indices.get(id)?)
    }

    /// Replaces the list of members. The addresses of removed members are kept, because a live
    /// member can be evicted during a network partition.
    pub(crate) fn set_members(&mut self, members: Vec<Contact>) {
        // Reset the history of newly published addresses. It may describe a previous owner of the
        // address, which could even be this node.
        for member in &members {
            if self.member(&member.id) == Some(member) {
                continue;
            }
            for address in &member.addresses {
                if let Some(attempts) = self.attempts.get_mut(address) {
                    (attempts.failures, attempts.is_own) = (0, false);
                }
            }
        }
        let indices = members.iter().enumerate().map(|(index, member)| (member.id.clone(), index));
        self.indices = indices.collect();
        let before = std::mem::replace(&mut self.members, members);
        let before = before.into_iter().flat_map(|member| member.addresses);
        self.add_former(before.collect());
        let members = self.members.iter().flat_map(|member| &member.addresses);
        let all = self.seeds.iter().chain(members).chain(&self.former).chain(&self.local_ports);
        let known: BTreeSet<SocketAddr> = all.copied().collect();
        self.attempts.retain(|address, _| known.contains(address));
    }

    /// Adds addresses of former members, given most recent first. Skips those of current members.
    pub(crate) fn add_former(&mut self, addresses: Vec<SocketAddr>) {
        let mut known: BTreeSet<SocketAddr> =
            self.members.iter().flat_map(|member| &member.addresses).copied().collect();
        let all = addresses.into_iter().chain(std::mem::take(&mut self.former));
        self.former = all.filter(|address| known.insert(*address)).take(MAX_FORMER).collect();
    }

    /// Returns up to `MAX_FORMER` addresses: those of current members, then those of former
    /// members.
    pub(crate) fn member_addresses(&self) -> Vec<SocketAddr> {
        let members = self.members.iter().flat_map(|member| &member.addresses);
        members.chain(&self.former).take(MAX_FORMER).copied().collect()
    }

    /// Records the start of a connection attempt.
    pub(crate) fn on_attempt(&mut self, address: SocketAddr, now: Duration) {
        self.attempts.entry(address).or_default().last_at = now;
    }

    /// Records that the member `id` answered at `address`.
    pub(crate) fn on_answered(&mut self, address: SocketAddr, id: &[u8]) {
        let attempts = self.attempts.entry(address).or_default();
        (attempts.failures, attempts.member) = (0, Some(id.to_vec()));
    }

    /// Records that no host of this cluster answered at `address`.
    pub(crate) fn on_failed(&mut self, address: SocketAddr) {
        let attempts = self.attempts.entry(address).or_default();
        attempts.failures = attempts.failures.saturating_add(1);
    }

    /// Returns the member that publishes `address`, provided that it has answered before. If there
    /// are several, prefers the one that answered at this very address.
    pub(crate) fn member_at(&self, address: SocketAddr) -> Option<&Contact> {
        let has_answered = |member: &&Contact, at: &SocketAddr| {
            self.attempts(at).is_some_and(|attempts| attempts.member.as_ref() == Some(&member.id))
        };
        let all = || self.members.iter().filter(|member| member.addresses.contains(&address));
        all().find(|member| has_answered(member, &address)).or_else(|| {
            all().find(|member| member.addresses.iter().any(|at| has_answered(member, at)))
        })
    }

    /// Returns the member's addresses, except those that last failed or led to a different node.
    pub(crate) fn viable_addresses(&self, member: &Contact) -> Vec<SocketAddr> {
        let is_viable = |attempts: &Attempts| {
            let is_other = attempts.member.as_ref().is_some_and(|id| *id != member.id);
            attempts.failures == 0 && !attempts.is_own && !is_other
        };
        let all = member.addresses.iter().copied();
        all.filter(|at| self.attempts(at).is_none_or(is_viable)).collect()
    }

    /// The number of consecutive failed attempts to reach `address`.
    pub(crate) fn failures(&self, address: SocketAddr) -> u32 {
        self.attempts(&address).map_or(0, |attempts| attempts.failures)
    }

    /// Treats a member as if it had answered before, so that failed attempts count against it. Used
    /// for members that other nodes could once reach. Returns the member's addresses.
    pub(crate) fn expect_member(&mut self, id: &[u8]) -> Vec<SocketAddr> {
        let addresses = self.member(id).map_or_else(Vec::new, |member| member.addresses.clone());
        for address in &addresses {
            let attempts = self.attempts.entry(*address).or_default();
            attempts.member.get_or_insert_with(|| id.to_vec());
        }
        addresses
    }

    /// Records that `address` leads back to this node.
    pub(crate) fn mark_own(&mut self, address: SocketAddr) {
        self.attempts.entry(address).or_default().is_own = true;
    }

    /// Records that a member is alive. Returns whether any of its failed addresses should be
    /// retried now. The backoff still applies, because the member may be unable to accept
    /// connections.
    pub(crate) fn on_alive(&mut self, id: &[u8], now: Duration) -> bool {
        let Some(index) = self.indices.get(id) else { return false };
        let mut should_retry = false;
        for address in &self.members[*index].addresses {
            let attempts = self.attempts.entry(*address).or_default();
            if attempts.failures > 0 && attempts.is_due(self.first_backoff, now) {
                (attempts.failures, should_retry) = (0, true);
            }
        }
        should_retry
    }

    /// Returns all addresses that are not in backoff, in this order: seeds, members, former members
    /// (most recent first), local ports.
    pub(crate) fn due_addresses(&self, now: Duration) -> impl Iterator<Item = SocketAddr> {
        let members = self.members.iter().flat_map(|member| &member.addresses);
        let all = self.seeds.iter().chain(members).chain(&self.former).chain(&self.local_ports);
        all.copied().filter(move |at| {
            self.attempts(at).is_none_or(|attempts| attempts.is_due(self.first_backoff, now))
        })
    }

    /// Returns the first address of a member at which the last attempt, if any, did not fail.
    pub(crate) fn healthy_address<'a>(&self, member: &'a Contact) -> Option<&'a SocketAddr> {
        member.addresses.iter().find(|at| {
            self.attempts(at).is_none_or(|attempts| attempts.failures == 0 && !attempts.is_own)
        })
    }

    /// Returns the address of the least recently tried member. Skips members that `is_free`
    /// rejects, and addresses whose last attempt failed. Over time, this rotates through all
    /// members.
    pub(crate) fn next_healthy(
        &self,
        is_free: impl Fn(&Contact) -> bool,
        rng: &mut Rng,
    ) -> Option<SocketAddr> {
        let all = self.members.iter().filter(|member| is_free(member));
        let all = all.filter_map(|member| self.healthy_address(member));
        let tried_at = |at: &SocketAddr| self.attempts(at).map(|attempts| attempts.last_at);
        let mut all: Vec<&SocketAddr> = all.collect();
        let longest_ago = all.iter().map(|at| tried_at(at)).min()?;
        all.retain(|at| tried_at(at) == longest_ago);
        rng.choice(all).copied()
    }

    /// Returns the least recently tried address of either the unreachable members or the former
    /// members. The group is chosen at random.
    pub(crate) fn next_lost(
        &self,
        is_free: impl Fn(&Contact) -> bool,
        rng: &mut Rng,
    ) -> Option<SocketAddr> {
        let all = self.members.iter().filter(|member| is_free(member));
        let all = all.filter(|member| self.viable_addresses(member).is_empty());
        let lost = self.least_recently_tried(all.flat_map(|member| &member.addresses));
        let former = self.least_recently_tried(&self.former);
        if rng.bool() { lost.or(former) } else { former.or(lost) }
    }

    /// Returns the least recently tried seed.
    pub(crate) fn next_seed(&self) -> Option<SocketAddr> {
        self.least_recently_tried(&self.seeds)
    }

    /// Returns the least recently tried local port.
    pub(crate) fn next_local_port(&self) -> Option<SocketAddr> {
        self.least_recently_tried(&self.local_ports)
    }

    fn least_recently_tried<'a>(
        &self,
        addresses: impl IntoIterator<Item = &'a SocketAddr>,
    ) -> Option<SocketAddr> {
        let all = addresses.into_iter();
        let all = all.filter(|at| self.attempts(at).is_none_or(|attempts| !attempts.is_own));
        all.min_by_key(|at| self.attempts(at).map(|attempts| attempts.last_at)).copied()
    }

    fn attempts(&self, address: &SocketAddr) -> Option<&Attempts> {
        self.attempts.get(address)
    }
}
