//! Finds the *outsiders*: live nodes of this machine (*siblings*) that do not use this node's
//! shared memory (its *ring*). Also explains why they do not.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::Card;
use crate::node::card::mapped::Mapped;
use crate::node::card::tag::Tag;
use crate::node::engine::context::Context;
use crate::node::engine::layout::Layout;
use crate::node::engine::membership::roster::RosterEntry;
use crate::node::engine::times::CALL;

/// Each outsider, with the time since which it could have been in the ring.
#[derive(Default)]
pub(super) struct Outsiders(BTreeMap<Tag, Option<Duration>>);

impl Outsiders {
    pub(super) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// Recomputes the outsiders. `own` is the ring of this node.
    pub(super) fn follow(&mut self, own: Mapped, layout: &Layout, cx: &Context) {
        let is_inside = |it: &RosterEntry| {
            matches!(own, Mapped::Ring(_))
                && (layout.routes().reads_ring(it.short) || it.card.mapped == Some(own))
        };
        let since = |it: &RosterEntry| {
            let are_settled = cx.phase.is_settled() && it.card.phase.is_settled();
            self.0.get(&it.tag).copied().flatten().or(are_settled.then_some(cx.now))
        };
        let all = cx.roster.siblings().filter(|it| cx.card.is_some() && !is_inside(it));
        self.0 = all.map(|it| (it.tag, since(it))).collect();
    }

    /// Describes the outsiders that have had their time to enter. `failure` is that of this node.
    pub(super) fn explain(
        &self,
        failure: Option<&str>,
        layout: &Layout,
        cx: &Context,
    ) -> Option<String> {
        let own = cx.card?;
        let overdue =
            self.0.iter().filter(|(_, since)| since.is_some_and(|at| at + CALL <= cx.now));
        let members = overdue.filter_map(|(tag, _)| cx.roster.get(*tag));
        let mut members = members.filter(|it| wants_ring(own) || wants_ring(&it.card));
        let first = members.next()?;
        let more = Some(members.count()).filter(|count| *count > 0);
        Some(format!(
            "this node shares no memory with '{}'{} on its machine, so a read can miss their \
             latest writes: {}",
            first.id.escape_ascii(),
            more.map(|count| format!(" and {count} more")).unwrap_or_default(),
            failure.unwrap_or_else(|| cause(own, first, layout, cx)),
        ))
    }
}

/// Whether this node and a sibling can have a connection, on which one offers its ring.
pub(super) fn can_meet(sibling: &RosterEntry, cx: &Context) -> bool {
    let listens = |card: &Card| !card.addresses.is_empty();
    cx.card.is_some_and(listens) || listens(&sibling.card) || cx.is_linked(sibling)
}

fn wants_ring(card: &Card) -> bool {
    card.place.shares_memory || card.mapped == Some(Mapped::Failed)
}

fn cause(own: &Card, other: &RosterEntry, layout: &Layout, cx: &Context) -> &'static str {
    let can_invite = |it: &RosterEntry| it.card.place.shares_memory && can_meet(it, cx);
    if !own.place.shares_memory {
        "this node has `shared_memory` off, or `accept_unsealed` on"
    } else if other.card.mapped == Some(Mapped::Failed) {
        "a system call has failed in that node, whose own report names it"
    } else if !other.card.place.shares_memory {
        "that node has `shared_memory` off, or `accept_unsealed` on"
    } else if !layout.allows_ring() {
        "the gateway of this machine does not share memory"
    } else if !cx.roster.siblings().any(can_invite) {
        "`listen` is empty on both, so set it to 127.0.0.1, which other machines cannot reach"
    } else {
        "the two have not met, so check that no node is frozen, and that they can call each other"
    }
}
