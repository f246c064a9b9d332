//! The addresses at which a node looks for other hosts.
//!
//! The node never gives up an address because nobody answers there. It only calls it less often.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;

/// The pause after the first failed call of an address. Each further pause is twice as long, up to
/// the last one.
const MIN_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The largest number of addresses of earlier members that the node remembers.
const MAX_FORMER: usize = 1_000;

/// A member of the cluster that others can call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Contact {
    pub(crate) id: Vec<u8>,
    /// The addresses that the member has published, the best one first.
    pub(crate) addresses: Vec<SocketAddr>,
}

/// The addresses that a node knows.
#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    /// The addresses that the program has named.
    pub(crate) seeds: Vec<SocketAddr>,
    /// The ports at which nodes of this machine may listen.
    pub(crate) local_ports: Vec<SocketAddr>,
    /// The present members, without this node.
    members: Vec<Contact>,
    /// The place of each member in this list.
    indices: BTreeMap<Vec<u8>, usize>,
    /// The addresses of earlier members, the newest one first.
    former: Vec<SocketAddr>,
    attempts: BTreeMap<SocketAddr, Attempts>,
}

/// The calls of one address.
#[derive(Clone, Debug, Default)]
struct Attempts {
    /// The member that has answered there last.
    member: Option<Vec<u8>>,
    last_at: Duration,
    /// The number of calls in a row that have failed.
    failures: u32,
    /// This node itself has answered there.
    is_own: bool,
}

impl Attempts {
    fn is_due(&self, now: Duration) -> bool {
        let backoff = MIN_BACKOFF * (1 << self.failures.saturating_sub(1).min(5));
        !self.is_own && (self.failures == 0 || now >= self.last_at + backoff.min(MAX_BACKOFF))
    }
}

impl AddressBook {
    pub(crate) fn members(&self) -> &[Contact] {
        &self.members
    }

    pub(crate) fn member(&self, id: &[u8]) -> Option<&Contact> {
        self.members.get(*self.indices.get(id)?)
    }

    /// Replace the list of members. The addresses of those that are gone stay in the book, because
    /// a member can be evicted while the network is split.
    pub(crate) fn set_members(&mut self, members: Vec<Contact>) {
        // A member that has just published its addresses is alive, whatever was there before. This
        // node itself can have had one of them.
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

    /// Remember the addresses of earlier members, the newest one first.
    pub(crate) fn add_former(&mut self, addresses: Vec<SocketAddr>) {
        let mut known: BTreeSet<SocketAddr> =
            self.members.iter().flat_map(|member| &member.addresses).copied().collect();
        let all = addresses.into_iter().chain(std::mem::take(&mut self.former));
        self.former = all.filter(|address| known.insert(*address)).take(MAX_FORMER).collect();
    }

    /// The addresses of all members, and then those of earlier ones.
    pub(crate) fn member_addresses(&self) -> Vec<SocketAddr> {
        let members = self.members.iter().flat_map(|member| &member.addresses);
        members.chain(&self.former).take(MAX_FORMER).copied().collect()
    }

    /// Record that the node calls an address now.
    pub(crate) fn on_attempt(&mut self, address: SocketAddr, now: Duration) {
        self.attempts.entry(address).or_default().last_at = now;
    }

    /// Record that a member has answered at an address.
    pub(crate) fn on_answered(&mut self, address: SocketAddr, id: &[u8]) {
        let attempts = self.attempts.entry(address).or_default();
        (attempts.failures, attempts.member) = (0, Some(id.to_vec()));
    }

    /// Record that no host of this cluster has answered at an address.
    pub(crate) fn on_failed(&mut self, address: SocketAddr) {
        let attempts = self.attempts.entry(address).or_default();
        attempts.failures = attempts.failures.saturating_add(1);
    }

    /// The member that has published this address, and used to answer there or at another of its
    /// addresses.
    pub(crate) fn member_at(&self, address: SocketAddr) -> Option<&Contact> {
        let has_answered = |member: &&Contact, at: &SocketAddr| {
            self.attempts(at).is_some_and(|attempts| attempts.member.as_ref() == Some(&member.id))
        };
        let all = || self.members.iter().filter(|member| member.addresses.contains(&address));
        all().find(|member| has_answered(member, &address)).or_else(|| {
            all().find(|member| member.addresses.iter().any(|at| has_answered(member, at)))
        })
    }

    /// The addresses at which a member can still answer, as far as this node knows.
    pub(crate) fn viable_addresses(&self, member: &Contact) -> Vec<SocketAddr> {
        let is_viable = |attempts: &Attempts| {
            let is_other = attempts.member.as_ref().is_some_and(|id| *id != member.id);
            attempts.failures == 0 && !attempts.is_own && !is_other
        };
        let all = member.addresses.iter().copied();
        all.filter(|at| self.attempts(at).is_none_or(is_viable)).collect()
    }

    /// The number of calls of an address in a row that have failed.
    pub(crate) fn failures(&self, address: SocketAddr) -> u32 {
        self.attempts(&address).map_or(0, |attempts| attempts.failures)
    }

    /// Record that others have reached a member, so that its silence counts. Returns its addresses.
    pub(crate) fn expect_member(&mut self, id: &[u8]) -> Vec<SocketAddr> {
        let addresses = self.member(id).map_or_else(Vec::new, |member| member.addresses.clone());
        for address in &addresses {
            let attempts = self.attempts.entry(*address).or_default();
            attempts.member.get_or_insert_with(|| id.to_vec());
        }
        addresses
    }

    /// Record that this node itself has answered at an address.
    pub(crate) fn mark_own(&mut self, address: SocketAddr) {
        self.attempts.entry(address).or_default().is_own = true;
    }

    /// Record that a member is alive. Returns whether this node should call it again. If the member
    /// can call, but nobody can call it, each call waits for the end of its pause.
    pub(crate) fn on_alive(&mut self, id: &[u8], now: Duration) -> bool {
        let Some(index) = self.indices.get(id) else { return false };
        let mut should_retry = false;
        for address in &self.members[*index].addresses {
            let attempts = self.attempts.entry(*address).or_default();
            if attempts.failures > 0 && attempts.is_due(now) {
                (attempts.failures, should_retry) = (0, true);
            }
        }
        should_retry
    }

    /// Every address whose pause is over: the seeds, the members, the earlier members, the newest
    /// one first, and the ports of this machine.
    pub(crate) fn due_addresses(&self, now: Duration) -> impl Iterator<Item = SocketAddr> {
        let members = self.members.iter().flat_map(|member| &member.addresses);
        let all = self.seeds.iter().chain(members).chain(&self.former).chain(&self.local_ports);
        all.copied().filter(move |at| self.attempts(at).is_none_or(|attempts| attempts.is_due(now)))
    }

    /// Of the members that `is_free` accepts and whose last call has not failed, the one that was
    /// not called for the longest time. So the node knows all of them after a while.
    pub(crate) fn next_healthy(
        &self,
        is_free: impl Fn(&Contact) -> bool,
        rng: &mut Rng,
    ) -> Option<SocketAddr> {
        let all = self.members.iter().filter(|member| is_free(member));
        let all = all.filter_map(|member| {
            member.addresses.iter().find(|at| {
                self.attempts(at).is_none_or(|attempts| attempts.failures == 0 && !attempts.is_own)
            })
        });
        let tried_at = |at: &SocketAddr| self.attempts(at).map(|attempts| attempts.last_at);
        let mut all: Vec<&SocketAddr> = all.collect();
        let longest_ago = all.iter().map(|at| tried_at(at)).min()?;
        all.retain(|at| tried_at(at) == longest_ago);
        rng.choice(all).copied()
    }

    /// The address that was not called for the longest time: either of a member that answers
    /// nowhere, or of an earlier member.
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

    /// The seed that was not called for the longest time.
    pub(crate) fn next_seed(&self) -> Option<SocketAddr> {
        self.least_recently_tried(&self.seeds)
    }

    /// The port of this machine that was not called for the longest time.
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
