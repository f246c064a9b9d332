//! The results of the *calls* (connection attempts) to each address, and when the next one is due.
//!
//! An address is never dropped for being unreachable. It is retried with exponential backoff.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::time::Duration;

use fastrand::Rng;

use crate::node::engine::membership::roster::RosterEntry;
use crate::node::engine::times::{EAGER_RETRY, SLOW_RETRY, TICK};

/// The delay before calling a node again that had too many connections, in units of
/// `first_backoff`. The second number applies if this node has other peers.
const FULL_BACKOFFS: (u32, u32) = (15, 600);

/// The result of an attempt to reach a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Answered,
    /// Nothing listens at the address.
    Refused,
    /// Some program has closed the connection without an answer.
    Rejected,
    /// No answer has arrived in time. A frozen process accepts the call, and a firewall does not.
    Silent {
        is_accepted: bool,
    },
    /// A node has answered, but has too many connections. `is_spare` means that it was not
    /// forwarding changes on the closed connection, and may have room for one on which it does.
    Full {
        is_spare: bool,
    },
    /// The address leads back to this node.
    Own,
}

#[derive(Clone, Debug, Default)]
struct Attempts {
    /// The id of the member that last answered at the address.
    member: Option<Vec<u8>>,
    last_at: Duration,
    /// The result of the last attempt that has ended.
    outcome: Option<Outcome>,
    /// The number of consecutive failed attempts.
    failures: u32,
}

static UNTRIED: Attempts =
    Attempts { member: None, last_at: Duration::ZERO, outcome: None, failures: 0 };

#[derive(Debug)]
pub(super) struct History {
    /// The delay after the first failed attempt. It differs from node to node. Otherwise nodes that
    /// start together would overload their seeds again at each retry.
    first_backoff: Duration,
    all: BTreeMap<SocketAddr, Attempts>,
}

impl History {
    pub(super) fn new(rng: &mut Rng) -> Self {
        History { first_backoff: TICK.mul_f64(0.75 + rng.f64() / 2.0), all: BTreeMap::new() }
    }

    fn get(&self, address: SocketAddr) -> &Attempts {
        self.all.get(&address).unwrap_or(&UNTRIED)
    }

    pub(super) fn outcome(&self, address: SocketAddr) -> Option<Outcome> {
        self.get(address).outcome
    }

    /// The outcomes at a range of addresses, in ascending order.
    pub(super) fn outcomes(
        &self,
        range: RangeInclusive<SocketAddr>,
    ) -> impl Iterator<Item = (SocketAddr, Outcome)> + Clone {
        self.all.range(range).filter_map(|(address, it)| Some((*address, it.outcome?)))
    }

    /// The addresses whose last attempt has had this outcome.
    pub(super) fn with(&self, outcome: Outcome) -> impl Iterator<Item = SocketAddr> {
        self.all.iter().filter(move |(_, it)| it.outcome == Some(outcome)).map(|(at, _)| *at)
    }

    /// Whether the address has led to this node, or to another one of its cluster.
    pub(super) fn leads(&self, address: SocketAddr) -> bool {
        matches!(self.outcome(address), Some(Outcome::Answered | Outcome::Own))
    }

    /// The id of the member that last answered at the address.
    pub(super) fn member(&self, address: SocketAddr) -> Option<&[u8]> {
        self.get(address).member.as_deref()
    }

    pub(super) fn tried_at(&self, address: SocketAddr) -> Duration {
        self.get(address).last_at
    }

    pub(super) fn failures(&self, address: SocketAddr) -> u32 {
        self.get(address).failures
    }

    pub(super) fn is_full(&self, address: SocketAddr) -> bool {
        matches!(self.outcome(address), Some(Outcome::Full { .. }))
    }

    /// The time of the next call, if the backoff grows up to `longest`.
    pub(super) fn due_at(&self, address: SocketAddr, longest: Duration) -> Duration {
        let Attempts { last_at, outcome, failures, .. } = *self.get(address);
        match outcome {
            Some(Outcome::Own) => Duration::MAX,
            Some(Outcome::Full { is_spare: false }) => {
                last_at + self.first_backoff * FULL_BACKOFFS.0
            }
            Some(Outcome::Full { .. }) => last_at,
            _ if failures == 0 => Duration::ZERO,
            _ => last_at + longest.min(self.first_backoff * (1 << (failures - 1).min(5))),
        }
    }

    /// Returns the best address of a member that is due for a call.
    pub(super) fn due_address(
        &self,
        member: &RosterEntry,
        has_peers: bool,
        now: Duration,
    ) -> Option<SocketAddr> {
        let due_at = |at: SocketAddr| match self.member(at) {
            _ if has_peers && self.is_full(at) => {
                self.tried_at(at) + self.first_backoff * FULL_BACKOFFS.1
            }
            Some(id) if id == member.id => self.due_at(at, EAGER_RETRY),
            Some(_) => self.due_at(at, SLOW_RETRY).max(self.tried_at(at) + SLOW_RETRY),
            None => self.due_at(at, SLOW_RETRY),
        };
        let due = member.addresses.iter().copied().filter(|at| due_at(*at) <= now);
        due.min_by_key(|at| self.failures(*at))
    }

    /// The member's addresses, except those that last failed or led to a different node.
    pub(super) fn viable<'a>(
        &'a self,
        member: &'a RosterEntry,
    ) -> impl Iterator<Item = SocketAddr> + 'a {
        let is_own = |at: SocketAddr| self.member(at).is_none_or(|id| id == member.id);
        member.addresses.iter().copied().filter(move |at| self.failures(*at) == 0 && is_own(*at))
    }

    pub(super) fn has_answered(&self, member: &RosterEntry) -> bool {
        member.addresses.iter().any(|at| self.member(*at) == Some(&member.id))
    }

    pub(super) fn least_recently_tried(
        &self,
        all: impl Iterator<Item = SocketAddr>,
    ) -> Option<SocketAddr> {
        all.filter(|at| self.outcome(*at) != Some(Outcome::Own)).min_by_key(|at| self.tried_at(*at))
    }

    pub(super) fn on_attempt(&mut self, address: SocketAddr, now: Duration) {
        self.all.entry(address).or_default().last_at = now;
    }

    pub(super) fn on_answered(&mut self, address: SocketAddr, id: &[u8]) {
        let it = self.all.entry(address).or_default();
        it.failures = 0;
        it.member = Some(id.to_vec());
        it.outcome = Some(Outcome::Answered);
    }

    /// Records that no other host of this cluster has answered.
    pub(super) fn on_failed(&mut self, address: SocketAddr, outcome: Outcome) {
        let it = self.all.entry(address).or_default();
        it.failures = it.failures.saturating_add(1);
        it.outcome = Some(outcome);
    }

    /// Forgets the results for a previous owner of a member's addresses. That can be this node.
    pub(super) fn on_published(&mut self, member: &RosterEntry) {
        for address in &member.addresses {
            let Some(attempts) = self.all.get_mut(address) else { continue };
            attempts.failures = 0;
            attempts.member.take_if(|id| *id != member.id);
            attempts.outcome.take_if(|outcome| *outcome != Outcome::Answered);
        }
    }

    /// Forgets that the address has led to the cluster.
    pub(super) fn reopen(&mut self, address: SocketAddr) {
        if let Some(attempts) = self.all.get_mut(&address) {
            attempts.outcome.take_if(|it| *it == Outcome::Answered);
        }
    }

    /// Ends the backoff of the addresses at which the member has answered before.
    pub(super) fn retry(&mut self, member: &RosterEntry) {
        for &address in &member.addresses {
            let is_open =
                matches!(self.outcome(address), Some(Outcome::Full { .. } | Outcome::Own));
            if let Some(attempts) = self.all.get_mut(&address)
                && attempts.member.as_ref() == Some(&member.id)
            {
                attempts.failures = u32::from(is_open);
            }
        }
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(SocketAddr) -> bool) {
        self.all.retain(|address, _| is_kept(*address));
    }
}
