//! Updates the address book and the layout from the roster.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use crate::node::card::Phase;
use crate::node::engine::address_book::{Contact, Standing};
use crate::node::engine::overlay::Overlay;
use crate::node::engine::peers::Peers;
use crate::node::engine::roster::{Member, Roster};

impl Peers {
    /// Takes in the members and their states. Returns whether the layout has changed.
    pub(in crate::node::engine) fn set_members(
        &mut self,
        roster: &Roster,
        own: &[u8],
        failed_at: impl Fn(&Member) -> Option<Duration>,
    ) -> bool {
        self.set_contacts(roster, failed_at);
        // Without this, all nodes of a machine that start together would connect to each other.
        let ports = self.book.local_ports.iter().filter(|_| !self.phase.is_settled());
        let searched: BTreeSet<_> = self.book.seeds.iter().chain(ports).collect();
        let up = roster.members().iter().filter(|member| member.is_up());
        let addresses = up.flat_map(|member| &member.card.addresses);
        let known = addresses.filter(|at| searched.contains(at)).copied().collect();
        let overlay = Overlay::new(roster, own);
        let has_new_overlay = overlay != self.overlay;
        if has_new_overlay || known != self.book.known {
            (self.overlay, self.book.known) = (overlay, known);
            self.reconsider();
        }
        has_new_overlay
    }

    fn set_contacts(&mut self, roster: &Roster, failed_at: impl Fn(&Member) -> Option<Duration>) {
        let standing = |member: &Member| match failed_at(member) {
            _ if member.card.is_stopped => Standing::Stopped,
            Some(at) => Standing::Failed(at),
            None => Standing::Up,
        };
        let is_settled = self.phase.is_settled();
        let is_same = |(member, known): (&Member, &Contact)| {
            (member.generation, standing(member)) == (known.generation, known.standing)
                && (&*member.id, addresses(member, is_settled)) == (&known.id, &known.addresses)
        };
        let (members, known) = (roster.members(), self.book.members());
        if members.len() != known.len() || !members.iter().zip(known).all(is_same) {
            let contact = |member: &Member| Contact {
                id: member.id.clone(),
                generation: member.generation,
                addresses: addresses(member, is_settled).to_vec(),
                standing: standing(member),
            };
            self.book.set_members(members.iter().map(contact).collect(), roster.evicted());
            // A change of the members often comes with a change of the network.
            self.book.retry(|id, _| self.successors.iter().any(|it| it == id));
            self.reconsider();
        }
    }

    /// Calls the members again that this node should watch, and has reached before.
    pub(crate) fn retry_successors(&mut self) {
        let lost = Vec::from_iter(self.successors.iter().filter(|id| !self.linked.contains(*id)));
        if !lost.is_empty() {
            self.book.retry(|id, has_answered| has_answered && lost.iter().any(|it| *it == id));
            self.reconsider();
        }
    }

    /// Sets the members that this node should watch, and those whose connections must stay open.
    pub(crate) fn set_watched(&mut self, successors: Vec<Vec<u8>>, watched: BTreeSet<Vec<u8>>) {
        if successors != self.successors {
            self.reconsider();
        }
        (self.successors, self.watched) = (successors, watched);
    }
}

/// A starting member connects by itself. Connections to it would all send it the whole state,
/// perhaps over a slow link.
fn addresses(member: &Member, is_settled: bool) -> &[SocketAddr] {
    let is_starting = member.card.phase == Phase::Starting && member.is_up();
    if is_starting && is_settled { &[] } else { &member.card.addresses }
}
