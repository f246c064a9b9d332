//! Decides whether a *wait*, such as `Host::wait_seen`, has enough confirmations from peers. The
//! input is the *receipts*, which record how much of this host's state each peer holds.

use std::collections::BTreeSet;

use plasmid_core::MemberState::{Alive, Suspect};
use plasmid_core::internal::Objection;
use plasmid_core::wire::ShortId;
use plasmid_core::{Host, Status};

use crate::receipts::quorum::{Peers, Quorum};
use crate::receipts::{Receipts, is_visitor};

/// The number of peers that a wait needs by default.
const DEFAULT_PEERS: usize = 3;

/// The condition that ends one wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Goal {
    /// The wait's sequence number. Peers must hold the state that the host had when the wait began.
    pub(crate) ticket: u64,
    /// If set, the wait needs only the host's own map up to this version.
    pub(crate) version: Option<u64>,
    pub(crate) quorum: Quorum,
    /// Whether a peer with a disk must have stored the state.
    pub(crate) wants_store: bool,
    /// The wait ignores refused updates unless they are from this writer. `None` means this host.
    pub(crate) writer: Option<ShortId>,
    /// The number of writes that the program had called when it asked for the host's whole state.
    pub(crate) writes: Option<u64>,
}

/// The answer of one peer. `None` until it has given one.
pub(crate) type Verdict = Option<Result<(), Objection>>;

/// The answers to a goal so far.
#[derive(Debug, Default)]
pub(crate) struct Confirmations {
    /// The number of peers that have confirmed.
    pub(crate) holders: usize,
    /// The number of peers that must confirm.
    pub(crate) needed: usize,
    /// The other machines on which a peer has confirmed, if the goal asks for any.
    pub(crate) machines: BTreeSet<Vec<u8>>,
    /// The number of further machines on which a peer must confirm.
    pub(crate) missing_machines: usize,
    /// Whether the wait still needs an answer from another member on this machine.
    pub(crate) lacks_sibling: bool,
    /// Whether the goal needs a member that is ready, and this one is not.
    pub(crate) is_searching: bool,
    pub(crate) objections: Vec<(Vec<u8>, Objection)>,
    /// Whether so many peers refuse the data, or cannot store it, that the goal cannot be met.
    pub(crate) has_failed: bool,
}

impl Confirmations {
    /// The number of further confirmations that the wait needs.
    pub(crate) const fn missing(&self) -> usize {
        self.needed.saturating_sub(self.holders)
    }

    pub(crate) const fn is_met(&self) -> bool {
        self.missing() == 0
            && self.missing_machines == 0
            && !self.lacks_sibling
            && !self.is_searching
    }

    pub(crate) fn is_refused(&self) -> bool {
        self.objections.iter().any(|(_, objection)| matches!(objection, Objection::Refuses(_)))
    }
}

impl Goal {
    /// A goal for the host's whole state. It gets its ticket when the wait begins.
    pub(crate) const fn new(quorum: Quorum) -> Self {
        Goal { ticket: 0, version: None, quorum, wants_store: false, writer: None, writes: None }
    }

    /// Whether the program asks for the same again with `later`, and has written nothing new that
    /// this goal would miss.
    pub(crate) fn is_repeated_by(&self, later: &Goal) -> bool {
        *self == Goal { ticket: self.ticket, ..later.clone() }
    }

    /// Whether the two goals differ at most in how new a state they need.
    #[cfg(feature = "node")]
    pub(crate) fn is_like(&self, other: &Goal) -> bool {
        self.version.is_some() == other.version.is_some()
            && self.wants_store == other.wants_store
            && self.writer == other.writer
            && self.quorum == other.quorum
    }

    pub(crate) fn verdict(&self, host: &Host, receipts: &Receipts, peer: &[u8]) -> Verdict {
        if self.is_acked(host, peer) {
            return Some(Ok(()));
        }
        let receipt = receipts.get(host, peer)?;
        let writer = self.writer.unwrap_or_else(|| host.view().short_id(host.id()));
        let is_current = receipt.holds.ticket >= self.ticket;
        if let Some(version) = self.version {
            let (generation, held) = receipt.holds.own;
            let is_refused = receipt.refuses.iter().any(|one| one.subject == writer);
            return match is_refused {
                true if is_current => Some(Err(Objection::Refuses(writer))),
                false if generation == host.generation() && held >= version => Some(Ok(())),
                _ => None,
            };
        }
        if !is_current {
            return None;
        }
        match receipt.refused(writer) {
            Some(subject) => Some(Err(Objection::Refuses(subject))),
            None if !self.wants_store || receipt.stored >= self.ticket => Some(Ok(())),
            None if receipt.unstored >= self.ticket => Some(Err(Objection::CannotStore)),
            None => None,
        }
    }

    /// Whether the peer has acknowledged `version` in gossip. Unlike receipts, this also works over
    /// datagrams.
    fn is_acked(&self, host: &Host, peer: &[u8]) -> bool {
        self.version.is_some_and(|version| host.acked_version(peer) >= Some(version))
    }

    /// Whether the answer of this peer counts.
    pub(crate) fn concerns(&self, host: &Host, peer: &[u8]) -> bool {
        match &self.quorum.peers {
            Peers::Members(members) => members.contains(&host.view().short_id(peer)),
            _ => true,
        }
    }

    pub(crate) fn confirmations(&self, host: &Host, receipts: &Receipts) -> Confirmations {
        let holders = self.version.map_or(0, |version| host.acked_by(version) as usize);
        let mut count = Confirmations { holders, ..Confirmations::default() };
        let peers = receipts.iter().map(|(peer, _)| peer);
        for peer in peers.filter(|peer| self.concerns(host, peer) && !self.is_acked(host, peer)) {
            match self.verdict(host, receipts, peer) {
                Some(Ok(())) => count.holders += 1,
                Some(Err(objection)) => count.objections.push((peer.to_vec(), objection)),
                None => {}
            }
        }
        let unanswered = || self.unanswered(host, receipts).len();
        let everybody = || count.holders + count.objections.len() + unanswered();
        count.needed = match self.quorum.peers {
            Peers::Count(peers) => peers.max(1),
            Peers::Some => host.others_alive().clamp(1, DEFAULT_PEERS),
            Peers::All => everybody(),
            Peers::Members(_) => everybody().max(1),
        };
        // A node that is not ready can still hand its writes to the peers that it has found.
        let needs_readiness = self.quorum.peers == Peers::All || !host.has_node();
        count.is_searching = needs_readiness && host.is_searching();
        if self.wants_store && self.quorum.peers == Peers::Some {
            // Wait for one member on this machine. It puts the write into shared memory, so the
            // next read of any node here has it.
            let siblings = Self::live_members(host).filter(|peer| receipts.is_sibling(host, peer));
            let verdicts = Vec::from_iter(siblings.map(|peer| self.verdict(host, receipts, peer)));
            count.lacks_sibling = !verdicts.is_empty() && verdicts.iter().all(Option::is_none);
        }
        let open_machines = self.count_machines(host, receipts, &mut count);
        // A refusal can fail the wait early. A peer's disk error fails it only after all peers have
        // answered, because the others may still store the data.
        count.has_failed = match count.is_refused() {
            _ if count.objections.is_empty() || count.is_met() => false,
            // This is the default wait of the command line, which fails at any refusal. A member
            // that refuses the write cannot collect the confirmations of others for it either.
            true if self.wants_store && self.quorum.peers == Peers::Some => true,
            true => unanswered() < count.missing() || open_machines < count.missing_machines,
            false => unanswered() == 0,
        };
        count
    }

    /// Fills in the machines of `count`. Returns how many further machines can still confirm.
    fn count_machines(&self, host: &Host, receipts: &Receipts, count: &mut Confirmations) -> usize {
        let Quorum { machines, is_modest, .. } = self.quorum;
        if machines == 0 {
            return 0;
        }
        let mut open = BTreeSet::new();
        for peer in Self::live_members(host) {
            match (receipts.other_machine(host, peer), self.verdict(host, receipts, peer)) {
                (Some(machine), Some(Ok(()))) => drop(count.machines.insert(machine.to_vec())),
                (Some(machine), None) => drop(open.insert(machine)),
                _ => {}
            }
        }
        let open = open.iter().filter(|machine| !count.machines.contains(**machine)).count();
        let missing = machines.saturating_sub(count.machines.len());
        count.missing_machines = if is_modest { missing.min(open) } else { missing };
        open
    }

    /// The live members whose answers count, but that have not answered yet, sorted by id.
    pub(crate) fn unanswered<'a>(&self, host: &'a Host, receipts: &Receipts) -> Vec<&'a [u8]> {
        let members = Self::live_members(host).filter(|id| self.concerns(host, id));
        members.filter(|id| self.verdict(host, receipts, id).is_none()).collect()
    }

    fn live_members(host: &Host) -> impl Iterator<Item = &[u8]> {
        let all = host.view().participants().into_iter();
        let present = all.filter(|it| it.status() == Status::Present && it.id() != host.id());
        let live = present.filter(|it| matches!(it.member_state(), Alive | Suspect));
        live.map(|it| it.id()).filter(|id| !is_visitor(id))
    }
}
