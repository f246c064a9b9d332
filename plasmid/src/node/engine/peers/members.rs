//! Updates the address book from the roster, and takes in the needs for connections.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use plasmid_core::wire::ShortId;

use crate::node::card::Phase;
use crate::node::engine::address_book::{Contact, Standing};
use crate::node::engine::layout::Wishes;
use crate::node::engine::peers::Peers;
use crate::node::engine::roster::{Member, Roster};

/// The number of seeds that a node without a relay calls.
const SEEDS: usize = 3;

impl Peers {
    /// Takes in the members and their states.
    pub(in crate::node::engine) fn set_members(
        &mut self,
        roster: &Roster,
        failed_at: impl Fn(&Member) -> Option<Duration>,
    ) {
        self.set_contacts(roster, failed_at);
        // Without this, all nodes of a machine that start together would connect to each other.
        let ports = self.book.local_ports.iter().filter(|_| !self.phase.is_settled());
        let searched: BTreeSet<_> = ports.clone().collect();
        let up = roster.members().iter().filter(|member| member.is_up());
        // A node that does not own the loopback address of its port must try that for the others.
        let is_plain = roster
            .own()
            .into_iter()
            .flat_map(on_loopback)
            .all(|at| !ports.clone().any(|port| *port == at));
        let is_sibling =
            |member: &&Member| is_plain && member.position.is_beside(roster.position());
        let siblings = up.clone().filter(|_| !self.phase.is_settled()).filter(is_sibling);
        self.scan.siblings = siblings.clone().map(|member| member.id.clone()).collect();
        let local = siblings.flat_map(on_loopback).filter(|at| !self.book.is_of_seed(*at));
        let addresses = up.flat_map(|member| &member.addresses).copied().chain(local);
        let known = addresses.filter(|at| searched.contains(at) || self.book.is_of_seed(*at));
        if self.book.set_known(known.collect()) {
            self.reconsider();
        }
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
            self.reconsider();
        }
    }

    /// Sets the members that the layout asks for, and the peers to which it pushes.
    pub(in crate::node::engine) fn set_layout(
        &mut self,
        wishes: Wishes,
        routed: &[ShortId],
        roster: &Roster,
    ) {
        let ids = |shorts: &[ShortId]| {
            Vec::from_iter(shorts.iter().filter_map(|it| Some(roster.with_short(*it)?.id.clone())))
        };
        let needs = &mut self.needs;
        (needs.relays, needs.group) = (ids(&wishes.relays), ids(&wishes.group));
        (needs.unproven, needs.routed) = (ids(&wishes.unproven), BTreeSet::from_iter(ids(routed)));
        if wishes.is_adrift && !self.book.seeds().is_empty() {
            // After a large failure, the seeds are where the survivors find each other.
            let seeds =
                roster.members().iter().filter(|it| it.is_up() && self.book.is_seed(&it.id));
            needs.group.extend(seeds.take(SEEDS).map(|member| member.id.clone()));
        }
        self.reconsider();
    }

    /// Sets the members that this node should watch, and those whose connections must stay open.
    pub(crate) fn set_watched(&mut self, successors: Vec<Vec<u8>>, watched: BTreeSet<Vec<u8>>) {
        if successors != self.needs.successors {
            self.reconsider();
        }
        (self.needs.successors, self.needs.watched) = (successors, watched);
    }
}

/// The ports that a member publishes, on 127.0.0.1.
fn on_loopback(member: &Member) -> impl Iterator<Item = SocketAddr> {
    member.addresses.iter().map(|at| (Ipv4Addr::LOCALHOST, at.port()).into())
}

/// A starting member connects by itself. Connections to it would all send it the whole state,
/// perhaps over a slow link.
fn addresses(member: &Member, is_settled: bool) -> &[SocketAddr] {
    let is_starting = member.card.phase == Phase::Starting && member.is_up();
    if is_starting && is_settled { &[] } else { &member.addresses }
}
