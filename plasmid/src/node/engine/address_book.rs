//! The address book: the addresses that a node can connect to, and the results of past attempts.
//!
//! An address is never dropped for being unreachable. It is retried with exponential backoff.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use fastrand::Rng;

use crate::node::engine::attempts::{
    Attempts, FIRST_BACKOFF, FULL_BACKOFFS, MAX_BACKOFF, MAX_SEED_BACKOFF, Outcome,
};
use crate::node::engine::seed_ports;
use crate::node::seeds::{ANY_PORT, first_address};

/// A local port whose program stays silent this many times has no node behind it.
const MAX_SILENT_ATTEMPTS: u32 = 2;

/// The number of nodes that keep calling one failed member.
const CALLERS: usize = 4;

/// The maximum number of former member addresses that are remembered.
const MAX_FORMER: usize = 1_000;

/// The id and the addresses of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Contact {
    pub(crate) id: Vec<u8>,
    pub(crate) generation: u64,
    /// The addresses that the member has published, in order of preference.
    pub(crate) addresses: Vec<SocketAddr>,
    pub(crate) standing: Standing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    Up,
    /// The member has failed at this time.
    Failed(Duration),
    /// The member calls by itself when it returns. Until then, a stranger can get its address.
    Stopped,
}

/// The known addresses of seeds and members, with the connection history of each.
#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    /// The delay after the first failed attempt. It differs from node to node. Otherwise nodes that
    /// start together would overload their seeds again at each retry.
    pub(crate) first_backoff: Duration,
    /// The resolved seeds. One with [`ANY_PORT`] names a machine.
    given: Vec<SocketAddr>,
    /// For each of them, the address that leads to the cluster, or else its first one.
    seeds: Vec<SocketAddr>,
    /// The further [ports to call](seed_ports) on the machines that lead nowhere so far.
    guesses: Vec<SocketAddr>,
    /// The addresses at which other nodes on this machine may listen, in the order of the scan.
    pub(crate) local_ports: VecDeque<SocketAddr>,
    /// The seeds and local ports that a live member publishes as its address.
    known: BTreeSet<SocketAddr>,
    /// The current members, excluding this node.
    members: Vec<Contact>,
    /// Maps a member's id to its index in `members`.
    indices: BTreeMap<Vec<u8>, usize>,
    /// The number of members that are up, and the indices of the failed ones, most recent first.
    up: usize,
    failed: Vec<usize>,
    /// The addresses of evicted members, most recent first.
    former: Vec<SocketAddr>,
    attempts: BTreeMap<SocketAddr, Attempts>,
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

    pub(crate) const fn has_failed(&self) -> bool {
        !self.failed.is_empty()
    }

    pub(crate) fn seeds(&self) -> &[SocketAddr] {
        &self.seeds
    }

    /// Sets the resolved seeds. Returns whether they have changed.
    pub(crate) fn set_seeds(&mut self, mut given: Vec<SocketAddr>) -> bool {
        // The scan of the local ports covers this machine.
        let local = given.iter_mut().filter(|seed| seed.ip().to_canonical().is_loopback());
        local.for_each(|seed| *seed = first_address(*seed));
        let is_new = self.given != given;
        self.given = given;
        self.update_seeds();
        is_new
    }

    pub(crate) fn is_known(&self, address: SocketAddr) -> bool {
        self.known.contains(&address)
    }

    /// Sets the seeds and local ports that live members publish. Returns whether they have changed.
    pub(crate) fn set_known(&mut self, known: BTreeSet<SocketAddr>) -> bool {
        let is_new = self.known != known;
        if is_new {
            self.known = known;
            self.update_seeds();
        }
        is_new
    }

    /// Returns the machine among the seeds that has `address` as a default port.
    pub(crate) fn machine_of(&self, address: SocketAddr) -> Option<SocketAddr> {
        let has = |seed: &SocketAddr| {
            seed.port() == ANY_PORT && seed_ports::all(*seed).contains(&address)
        };
        self.given.iter().copied().find(has)
    }

    /// Whether a seed names this address, or its machine.
    pub(crate) fn is_of_seed(&self, address: SocketAddr) -> bool {
        self.given.contains(&address) || self.machine_of(address).is_some()
    }

    /// Returns the lowest default port of a machine that has this node, or one of its cluster. If a
    /// port is silent there, a firewall may admit only the first, so it takes an answer.
    fn lead(&self, machine: SocketAddr) -> Option<SocketAddr> {
        let tried = self.attempts.range(seed_ports::all(machine));
        let is_filtered = tried.clone().any(|(_, one)| one.outcome == Some(Outcome::Silent));
        let mut leads = tried.filter(|(_, one)| !one.is_open()).map(|(at, _)| at);
        let known = self.known.range(seed_ports::all(machine)).next().filter(|_| !is_filtered);
        leads.next().into_iter().chain(known).min().copied()
    }

    /// Whether live members run on the machine that has `address` as a default port.
    fn has_members_at(&self, address: SocketAddr) -> bool {
        let ports = self.machine_of(address).map(seed_ports::all);
        ports.is_some_and(|ports| self.known.range(ports).next().is_some())
    }

    fn update_seeds(&mut self) {
        let (mut seeds, mut guesses) = (Vec::new(), Vec::new());
        for &seed in &self.given {
            let lead = if seed.port() == ANY_PORT { self.lead(seed) } else { Some(seed) };
            seeds.push(lead.unwrap_or(first_address(seed)));
            if lead.is_none() {
                guesses.extend(seed_ports::guesses(seed, |at| self.attempts(&at)?.outcome));
            }
        }
        (self.seeds, self.guesses) = (seeds, guesses);
    }

    /// Changes the history of an address.
    fn note(&mut self, address: SocketAddr, change: impl FnOnce(&mut Attempts)) {
        change(self.attempts.entry(address).or_default());
        if self.machine_of(address).is_some() {
            self.update_seeds();
        }
    }

    /// The guesses whose first call has no result yet.
    fn untried_guesses(&self) -> impl Iterator<Item = SocketAddr> {
        let is_untried = |at: &SocketAddr| self.attempts(at).is_none_or(|it| it.outcome.is_none());
        self.guesses.iter().copied().filter(is_untried)
    }

    /// Whether this is the first address of a seed, and no other one leads to the cluster.
    pub(crate) fn is_first_hope(&self, address: SocketAddr) -> bool {
        self.seeds.contains(&address) && self.given.iter().any(|it| first_address(*it) == address)
    }

    /// If the call of `address` was the last hope of a seed, returns that seed's first address.
    pub(crate) fn exhausted_seed(&self, address: SocketAddr) -> Option<SocketAddr> {
        let seed = self.machine_of(address).map_or(address, first_address);
        let is_open = self.untried_guesses().any(|at| at.ip() == seed.ip());
        (!is_open && self.seeds.contains(&seed)).then_some(seed)
    }

    /// The first addresses of the machines that lead to the cluster.
    pub(crate) fn found_machines(&self) -> impl Iterator<Item = SocketAddr> {
        let machines = self.given.iter().filter(|seed| seed.port() == ANY_PORT);
        machines.filter(|seed| self.lead(**seed).is_some()).copied().map(first_address)
    }

    /// Whether no seed is among the live members.
    pub(crate) fn has_lost_seeds(&self) -> bool {
        let has_answered = |one: &Attempts| one.outcome == Some(Outcome::Answered);
        let leads =
            |at: &SocketAddr| self.is_known(*at) || self.attempts(at).is_some_and(has_answered);
        !self.seeds.iter().any(leads)
    }

    /// Replaces the list of members. The addresses of the `evicted` ones are kept, because a live
    /// member can be evicted during a network partition. Those of members that have left are not.
    pub(crate) fn set_members(&mut self, members: Vec<Contact>, evicted: &BTreeSet<Vec<u8>>) {
        // Reset the history of newly published addresses. It may describe a previous owner of the
        // address, which could even be this node.
        for member in members.iter().filter(|member| member.standing == Standing::Up) {
            if self.member(&member.id) == Some(member) {
                continue;
            }
            for address in &member.addresses {
                if let Some(attempts) = self.attempts.get_mut(address) {
                    (attempts.failures, attempts.is_own) = (0, false);
                    attempts.member.take_if(|id| *id != member.id);
                    attempts.outcome.take_if(|outcome| *outcome != Outcome::Answered);
                }
            }
        }
        let indices = members.iter().enumerate().map(|(index, member)| (member.id.clone(), index));
        self.indices = indices.collect();
        let before = std::mem::replace(&mut self.members, members);
        // A seed whose member has gone may start again, and would not know whom to call.
        let is_up = |it: &Contact| it.standing == Standing::Up;
        let gone = before.iter().filter(|it| is_up(it) && !self.member(&it.id).is_some_and(is_up));
        let gone = BTreeSet::from_iter(gone.map(|it| &it.id));
        for seed in &self.seeds {
            let attempts = self.attempts.get_mut(seed);
            let attempts =
                attempts.filter(|it| it.member.as_ref().is_some_and(|id| gone.contains(id)));
            attempts.and_then(|it| it.outcome.take_if(|outcome| *outcome == Outcome::Answered));
        }
        let is_kept = |it: &Contact| it.standing != Standing::Stopped && evicted.contains(&it.id);
        self.add_former(before.into_iter().filter(is_kept).flat_map(|it| it.addresses).collect());
        let standings = || self.members.iter().map(|member| member.standing);
        self.up = standings().filter(|standing| *standing == Standing::Up).count();
        let failed = standings().enumerate().filter_map(|(index, standing)| match standing {
            Standing::Failed(at) => Some((Reverse(at), index)),
            Standing::Up | Standing::Stopped => None,
        });
        self.failed = BTreeSet::from_iter(failed).into_iter().map(|(_, index)| index).collect();
        let members = self.members.iter().flat_map(|member| &member.addresses);
        let known = BTreeSet::from_iter(members.chain(&self.former).chain(&self.local_ports));
        let mut attempts = std::mem::take(&mut self.attempts);
        attempts.retain(|address, _| known.contains(address) || self.is_of_seed(*address));
        self.attempts = attempts;
        self.update_seeds();
    }

    /// Adds addresses of former members, given most recent first. Skips those of current members.
    pub(crate) fn add_former(&mut self, addresses: Vec<SocketAddr>) {
        let mut known: BTreeSet<SocketAddr> =
            self.members.iter().flat_map(|member| &member.addresses).copied().collect();
        let all = addresses.into_iter().chain(std::mem::take(&mut self.former));
        self.former = all.filter(|address| known.insert(*address)).take(MAX_FORMER).collect();
    }

    /// Forgets the addresses of an earlier process. Their members may have left meanwhile.
    pub(crate) fn forget_stored(&mut self) {
        self.former.clear();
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
        // Keep the untried ports in front, so that finding the next one needs no search.
        if self.local_ports.front() == Some(&address) {
            self.local_ports.rotate_left(1);
        }
    }

    /// Records that the member `id` answered at `address`.
    pub(crate) fn on_answered(&mut self, address: SocketAddr, id: &[u8]) {
        self.note(address, |it| {
            (it.failures, it.member, it.outcome) = (0, Some(id.to_vec()), Some(Outcome::Answered));
        });
    }

    /// Records that no host of this cluster answered at `address`.
    pub(crate) fn on_failed(&mut self, address: SocketAddr, outcome: Outcome) {
        self.note(address, |it| {
            (it.failures, it.outcome) = (it.failures.saturating_add(1), Some(outcome))
        });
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

    /// The start of the last attempt to reach `address`.
    pub(crate) fn tried_at(&self, address: SocketAddr) -> Duration {
        self.attempts(&address).map_or(Duration::ZERO, |attempts| attempts.last_at)
    }

    /// The number of consecutive failed attempts to reach `address`.
    pub(crate) fn failures(&self, address: SocketAddr) -> u32 {
        self.attempts(&address).map_or(0, |attempts| attempts.failures)
    }

    /// The seeds that have not led to any node so far.
    fn open_seeds(&self) -> impl Iterator<Item = (SocketAddr, Option<&Attempts>)> {
        let all = self.seeds.iter().filter(|seed| !self.known.contains(seed));
        all.map(|at| (*at, self.attempts(at))).filter(|(_, one)| one.is_none_or(Attempts::is_open))
    }

    /// Returns the seeds that have not led to any node, each with the time of its next attempt.
    /// Without `retries`, omits the guesses, and the failed seeds whose machines have no members.
    pub(crate) fn seeds_to_try(
        &self,
        retries: bool,
    ) -> impl Iterator<Item = (SocketAddr, Duration)> {
        let seeds = self.open_seeds().filter_map(move |(at, attempts)| match attempts {
            Some(one) if one.failures > 0 => {
                let is_retried = retries || self.has_members_at(at);
                is_retried.then(|| (at, one.due_at(self.first_backoff, MAX_SEED_BACKOFF)))
            }
            _ => Some((at, Duration::ZERO)),
        });
        let due_at = |one: &Attempts| match one.outcome {
            // Another cluster can have many ports, and will keep them.
            Some(Outcome::Rejected) => one.last_at + MAX_BACKOFF,
            _ => one.due_at(self.first_backoff, MAX_SEED_BACKOFF),
        };
        let guesses = self.guesses.iter().filter(move |_| retries);
        seeds.chain(guesses.map(move |at| (*at, self.attempts(at).map_or(Duration::ZERO, due_at))))
    }

    /// Returns a seed behind which there may be a node that this one does not know.
    pub(crate) fn pending_seed(&self) -> Option<SocketAddr> {
        let is_refused = |one: &Attempts| one.outcome == Some(Outcome::Refused);
        let seed = self.open_seeds().find(|(_, one)| !one.is_some_and(is_refused));
        seed.map(|(at, _)| at).or_else(|| self.untried_guesses().next())
    }

    /// Returns the local ports behind which there may be a node that has not answered.
    pub(crate) fn pending_local_ports(
        &self,
        skips_loopback: bool,
    ) -> impl Iterator<Item = SocketAddr> {
        let is_pending = |one: &Attempts| match one.outcome {
            _ if one.is_own => false,
            Some(Outcome::Silent) => one.failures < MAX_SILENT_ATTEMPTS,
            outcome => outcome.is_none(),
        };
        let all = self
            .local_ports
            .iter()
            .filter(move |at| !skips_loopback || at.ip() != Ipv4Addr::LOCALHOST);
        let unknown = all.filter(|at| !self.known.contains(at));
        unknown.copied().filter(move |at| self.attempts(at).is_none_or(is_pending))
    }

    /// Returns a local port at which the last attempt got no answer, as from a paused node.
    pub(crate) fn silent_port(&self) -> Option<u16> {
        let is_silent = |one: &Attempts| !one.is_own && one.outcome == Some(Outcome::Silent);
        let port = self.local_ports.iter().find(|at| self.attempts(at).is_some_and(is_silent));
        port.map(SocketAddr::port)
    }

    /// Returns the local ports at which a program has closed the last connection without an answer.
    pub(crate) fn rejecting_ports(&self) -> Vec<u16> {
        let rejects = |one: &Attempts| !one.is_own && one.outcome == Some(Outcome::Rejected);
        let ports = self.local_ports.iter().filter(|at| self.attempts(at).is_some_and(rejects));
        ports.map(SocketAddr::port).collect()
    }

    /// Whether there are seeds, and each has closed the last connection without an answer.
    pub(crate) fn do_seeds_reject(&self) -> bool {
        let rejects = |one: &Attempts| one.outcome == Some(Outcome::Rejected);
        !self.seeds.is_empty()
            && self.seeds.iter().all(|at| self.attempts(at).is_some_and(rejects))
            && self.untried_guesses().next().is_none()
    }

    /// Whether a seed leads to the member `id`.
    pub(crate) fn is_seed(&self, id: &[u8]) -> bool {
        let addresses = self.member(id).map_or(&[][..], |member| &member.addresses);
        let has_answered = |one: &Attempts| one.member.as_deref() == Some(id);
        let leads = |at: &SocketAddr| self.attempts(at).is_some_and(has_answered);
        self.seeds.iter().any(|at| leads(at) || addresses.contains(at))
    }

    /// Whether nothing listens at any address of a member that has some.
    pub(crate) fn refuses(&self, id: &[u8]) -> bool {
        let is_refused = |one: &Attempts| one.outcome == Some(Outcome::Refused);
        let addresses = self.member(id).map_or(&[][..], |member| &member.addresses);
        !addresses.is_empty()
            && addresses.iter().all(|at| self.attempts(at).is_some_and(is_refused))
    }

    /// Records that `address` leads back to this node.
    pub(crate) fn mark_own(&mut self, address: SocketAddr) {
        self.note(address, |it| it.is_own = true);
    }

    /// Ends the backoff of the addresses at which live members have answered before.
    pub(crate) fn retry(&mut self) {
        for member in self.members.iter().filter(|member| member.standing == Standing::Up) {
            for address in &member.addresses {
                if let Some(attempts) = self.attempts.get_mut(address)
                    && attempts.member.as_ref() == Some(&member.id)
                {
                    attempts.failures = u32::from(attempts.is_full());
                }
            }
        }
    }

    /// Whether the listener at `address` has just sent this node away.
    pub(crate) fn is_full(&self, address: SocketAddr, now: Duration) -> bool {
        let full = self.attempts(&address).filter(|it| it.is_full());
        full.is_some_and(|attempts| !attempts.is_due(self.first_backoff, now))
    }

    /// Returns all addresses that are not in backoff, in this order: seeds, live members, failed
    /// ones and evicted ones (most recent first), local ports. A node that `is_starting` also gets
    /// those of stopped members, which may have returned since it stored their cards.
    pub(crate) fn due_addresses(
        &self,
        is_starting: bool,
        now: Duration,
    ) -> impl Iterator<Item = SocketAddr> {
        let is_tried = move |member: &&Contact| match member.standing {
            Standing::Up => true,
            Standing::Failed(_) => false,
            Standing::Stopped => is_starting,
        };
        let failed = self.failed.iter().map(|index| &self.members[*index]);
        let members = self.members.iter().filter(is_tried).chain(failed);
        let members = members.flat_map(|member| &member.addresses);
        let all = self.seeds.iter().chain(members).chain(&self.former).chain(&self.local_ports);
        all.copied().filter(move |at| {
            self.attempts(at).is_none_or(|attempts| attempts.is_due(self.first_backoff, now))
        })
    }

    /// Returns the best address of a member that is due for a call.
    pub(crate) fn due_address(
        &self,
        member: &Contact,
        has_peers: bool,
        now: Duration,
    ) -> Option<SocketAddr> {
        let due_at = |one: &Attempts| match &one.member {
            _ if one.is_own => Duration::MAX,
            _ if one.is_full() && has_peers => one.last_at + self.first_backoff * FULL_BACKOFFS.1,
            Some(id) if *id == member.id => one.due_at(self.first_backoff, MAX_SEED_BACKOFF),
            Some(_) => one.last_at + MAX_BACKOFF,
            None => one.due_at(self.first_backoff, MAX_BACKOFF),
        };
        let all = member.addresses.iter().copied();
        let due = all.filter(|at| self.attempts(at).is_none_or(|one| due_at(one) <= now));
        due.min_by_key(|at| self.failures(*at))
    }

    /// Returns an address of a failed member, or `None` to leave the attempt to other nodes. Recent
    /// failures get most attempts, so old ones do not keep a partition from healing.
    pub(crate) fn next_failed(&self, rng: &mut Rng) -> Option<SocketAddr> {
        let among = 2 << rng.u32(..=self.failed.len().checked_ilog2()?);
        let rank = rng.usize(..self.failed.len().min(among));
        let is_turn = rng.usize(..=self.up) < CALLERS * self.failed.len();
        let member = &self.members[self.failed[rank]];
        rng.choice(&member.addresses).copied().filter(|_| is_turn)
    }

    /// Returns the least recently tried address of either the unreachable members or the former
    /// members. The group is chosen at random.
    pub(crate) fn next_lost(
        &self,
        is_free: impl Fn(&Contact) -> bool,
        rng: &mut Rng,
    ) -> Option<SocketAddr> {
        let all = self.members.iter().filter(|it| it.standing == Standing::Up && is_free(it));
        let all = all.filter(|member| self.viable_addresses(member).is_empty());
        let has_room = |at: &&_| self.attempts(at).is_none_or(|it| !it.is_full());
        let lost = self.least_recently_tried(all.flat_map(|it| &it.addresses).filter(has_room));
        let former = self.least_recently_tried(&self.former);
        if rng.bool() { lost.or(former) } else { former.or(lost) }
    }

    /// Returns the least recently tried seed that `is_free`. Without seeds, it is a local port.
    pub(crate) fn next_seed(&self, is_free: impl Fn(&SocketAddr) -> bool) -> Option<SocketAddr> {
        let has_seeds = self.least_recently_tried(&self.seeds).is_some();
        let all = self.seeds.iter().chain(self.local_ports.iter().filter(|_| !has_seeds));
        self.least_recently_tried(all.filter(|at| is_free(at)))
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
