//! Asks members to confirm that they hold all that this host had at some moment. A *ticket* is a
//! number for that moment.
//!
//! The request is an ordinary round, which usually shows that the member lacks nothing. Otherwise
//! [a channel](super::transfer) takes over.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::host::Host;
use crate::maps::copy::Replica;
use crate::shared::sections;
use crate::state::view::View;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::{ShortId, keyed_hash};

/// Tickets with this bit ask a member to confirm the final state of a host that has left.
const FAREWELL: u64 = 1 << 63;

/// A member has confirmed that it holds all that this host had when it asked with `ticket`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Confirmation {
    /// The id of the member.
    pub id: Vec<u8>,
    /// Its generation.
    pub generation: u64,
    /// The number that the host has passed to `Gossiper::confirm`.
    pub ticket: u64,
    /// The shared key or the map of this host that the member has refused to accept, if any.
    pub refuses: Option<ShortId>,
}

/// What a member is asked to confirm.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claim {
    pub(super) ticket: u64,
    /// The generation and the version of this host's map at the first request.
    pub(super) generation: u64,
    pub(super) version: u64,
}

impl Claim {
    fn new(ticket: u64, view: &View) -> Self {
        Claim { ticket, generation: view.generation(), version: view.own().max_version }
    }

    /// Whether the host has left or stopped, and asks for the last time.
    pub(super) const fn is_farewell(self) -> bool {
        self.ticket >= FAREWELL
    }
}

#[derive(Debug)]
struct ConfirmationRequest {
    ticket: u64,
    claim: Option<Claim>,
}

#[derive(Debug, Default)]
pub(crate) struct Confirmations {
    requests: BTreeMap<ShortId, ConfirmationRequest>,
    /// The last ticket for which members were asked.
    asked_ticket: u64,
    ask_again_at: u64,
    /// The confirmation for a wait that the last received datagram has completed, if any.
    latest: Option<Confirmation>,
    /// The ticket with which a member has last confirmed that this host has left or stopped.
    farewell: Option<u64>,
}

impl Confirmations {
    /// Returns whether to ask members now. The same ticket waits for `delay_ms` each time.
    pub(super) const fn begin_asking(&mut self, ticket: u64, delay_ms: u64, now: u64) -> bool {
        if ticket == self.asked_ticket && now < self.ask_again_at {
            return false;
        }
        self.asked_ticket = ticket;
        self.ask_again_at = now + delay_ms;
        true
    }

    pub(super) const fn due(&self) -> u64 {
        self.ask_again_at
    }

    /// Records a request to a member. One that is already open goes on with its old ticket.
    pub(super) fn begin(&mut self, member: ShortId, ticket: u64) {
        self.requests.entry(member).or_insert(ConfirmationRequest { ticket, claim: None });
    }

    /// The members with an open request.
    pub(super) fn asked(&self) -> impl Iterator<Item = ShortId> {
        self.requests.keys().copied()
    }

    pub(super) fn retain(&mut self, is_open: impl Fn(ShortId) -> bool) {
        self.requests.retain(|member, _| is_open(*member));
    }

    /// Fixes what a member is asked to confirm, before the first call to it.
    pub(super) fn prepare(&mut self, member: ShortId, view: &View) {
        if let Some(request) = self.requests.get_mut(&member) {
            request.claim.get_or_insert(Claim::new(request.ticket, view));
        }
    }

    /// Handles the answer to a request. With `has_dead_values`, the member holds values that this
    /// host knows to be deleted. Returns the claim if a channel must take over.
    pub(super) fn on_answer(
        &mut self,
        host: &Host,
        answer: &Message<'_>,
        has_dead_values: bool,
    ) -> Option<Claim> {
        let peer = answer.sender;
        let request = self.requests.remove(&peer.short)?;
        // A member that does not say how much it lacks is leaving or overloaded.
        let Some(CallSection::Answer { lacks: Some(lacks), .. }) = Extensions::call(answer) else {
            return None;
        };
        // Only a later request shows whether a member has got the objections to its dead values.
        if has_dead_values {
            return None;
        }
        let claim = request.claim.unwrap_or(Claim::new(request.ticket, host.view()));
        if !host.is_accepted_in(claim.generation) {
            return None;
        }
        let may_lack_spans = sections::may_have_more_spans(host.view().shared(), answer);
        if lacks > 0 || claim.is_farewell() && may_lack_spans {
            return Some(claim);
        }
        let id = peer.id.into();
        let ticket = claim.ticket;
        self.add(host, Confirmation { id, generation: peer.generation, ticket, refuses: None });
        None
    }

    pub(super) fn add(&mut self, host: &Host, confirmation: Confirmation) {
        let is_running = host.view().copy(&confirmation.id).is_some_and(Replica::is_running);
        if confirmation.ticket < FAREWELL {
            self.latest = Some(confirmation);
        } else if is_running && confirmation.refuses.is_none() {
            self.farewell = Some(confirmation.ticket);
        }
    }

    pub(crate) const fn take_latest(&mut self) -> Option<Confirmation> {
        self.latest.take()
    }

    /// Whether a member that stays has confirmed the final state of a host that is going.
    pub(super) fn has_farewell(&self, host: &Host) -> bool {
        self.farewell == Some(farewell_ticket(host))
    }
}

/// The ticket of a host that has left or stopped. It changes with each further write.
pub(super) fn farewell_ticket(host: &Host) -> u64 {
    let writes = host.shared_write_count() + host.view().own().max_version;
    FAREWELL | keyed_hash(host.generation(), writes, b"")
}
