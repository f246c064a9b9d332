//! Chooses whom to ask for each *wait*: a pending call that needs peers to confirm a state.
//!
//! A wait first asks only as many peers as it needs. That number doubles with each [`MOMENT`], so a
//! frozen peer costs milliseconds. Members without a connection are reached through an
//! *intermediary*, a peer that asks them for this node, and are then called. An intermediary gets a
//! `MOMENT` for the members of this machine, and when the wait needs another machine. Otherwise it
//! gets a [`PROPAGATION`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::Host;
use plasmid_core::internal::Objection;
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::node::engine::context::Context;
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::links::link::Link;
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::receipts::asking::{Asking, Wish};
use crate::node::engine::times::{MOMENT, PROPAGATION};
use crate::receipts::goal::Goal;
use crate::receipts::quorum::Peers;
use crate::receipts::{Receipts, stays};

/// The current needs of the waits.
pub(super) struct SeekingPlan {
    /// Whether to ask only the peers that get this node's pushes anyway.
    keeps_to_routes: bool,
    pub(super) wishes: BTreeMap<LinkId, Wish>,
    /// The members to connect to, and to stay connected to.
    pub(super) wanted: BTreeSet<Vec<u8>>,
}

/// The confirmations of one kind that a goal lacks.
struct ConfirmationNeed<'a> {
    goal: &'a Goal,
    age: Duration,
    count: usize,
    from: Origin<'a>,
}

/// The machines from which confirmations must come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin<'a> {
    Anywhere,
    Here,
    /// Any machine other than this node's and the listed ones, which have already confirmed.
    Beyond(&'a BTreeSet<Vec<u8>>),
}

impl SeekingPlan {
    pub(super) const fn new(keeps_to_routes: bool) -> Self {
        SeekingPlan { keeps_to_routes, wishes: BTreeMap::new(), wanted: BTreeSet::new() }
    }

    /// Plans the requests for a wait that began `age` ago. Returns whether its goal is still unmet.
    pub(super) fn add(
        &mut self,
        (goal, age): (&Goal, Duration),
        (layout, asking): (&Layout, &BTreeMap<LinkId, Asking>),
        cx: &Context,
    ) -> Result<bool, Error> {
        let is_route = |it: &Link| it.short.is_none_or(|peer| layout.carrier(peer) == Some(it.id));
        let links =
            cx.links.iter().filter(|it| it.can_ask() && it.delivery().sends && is_route(it));
        let has_push = |link: &Link| link.short.is_some_and(|it| layout.routes().is_target(it));
        let keeps_to_routes = self.keeps_to_routes;
        let links = links.filter(|link| !keeps_to_routes || has_push(link));
        let links = links.filter_map(|link| Some((link, link.member()?)));
        // Prefer peers already asked for this goal. Peers that owe an older answer come last.
        // So do those with a backlog, which a round would send again.
        let order = |(link, _): &(&Link, _)| {
            let asked = asking.get(&link.id).map_or((0, false), |it| (it.ticket(), it.is_busy()));
            let is_loaded = link.has_backlog() || !link.highest_lag().is_zero();
            (asked.0 < goal.ticket, asked.1, is_loaded, !has_push(link))
        };
        cx.host.query(|host, receipts| {
            let confirmations = goal.confirmations(host, receipts);
            let needs = [
                (confirmations.missing(), Origin::Anywhere),
                (confirmations.lacks_sibling.into(), Origin::Here),
                (confirmations.missing_machines, Origin::Beyond(&confirmations.machines)),
            ];
            for (count, from) in needs.into_iter().filter(|(count, _)| *count > 0) {
                let need = ConfirmationNeed { goal, age, count, from };
                let mut links = Vec::from_iter(links.clone());
                links.sort_by_cached_key(order);
                self.add_need((host, receipts), cx.roster, &links, &need);
            }
            !confirmations.is_met()
        })
    }

    fn add_need(
        &mut self,
        (host, receipts): (&Host, &Receipts),
        roster: &Roster,
        links: &[(&Link, &[u8])],
        need: &ConfirmationNeed<'_>,
    ) {
        let ConfirmationNeed { goal, age, count, from } = *need;
        let factor = 1 << (age.as_millis() / MOMENT.as_millis()).min(16);
        let width = count.saturating_mul(factor);
        let helps = |peer: &[u8]| match from {
            Origin::Anywhere => true,
            Origin::Here => receipts.is_sibling(host, peer),
            Origin::Beyond(counted) => {
                receipts.other_machine(host, peer).is_some_and(|it| !counted.contains(it))
            }
        };
        let is_sibling = |id: &[u8]| roster.with_id(id).is_some_and(|it| it.is_sibling);
        let mut ask = |link: &Link, members| {
            let ticket = goal.ticket;
            let wants_store = goal.wants_store;
            let wants_round = goal.version.is_none() || factor > 1;
            let wish = Wish { ticket, wants_round, wants_store, members };
            self.wishes.entry(link.id).or_default().add(wish);
        };
        let is_open = |peer: &[u8]| {
            goal.concerns(host, peer)
                && helps(peer)
                && goal.verdict(host, receipts, peer).is_none()
                && stays(host, peer, u64::MAX)
        };
        let open: Vec<_> = links.iter().filter(|(_, peer)| is_open(peer)).take(width).collect();
        open.iter().for_each(|(link, _)| ask(link, Vec::new()));
        if matches!(goal.quorum.peers, Peers::Members(_)) {
            // This node is an intermediary. It calls the others of its machine, which a firewall
            // may hide from the writer.
            let unanswered = goal.unanswered(host, receipts).into_iter();
            let siblings = unanswered.filter(|id| age >= PROPAGATION && is_sibling(id));
            return self.wanted.extend(siblings.map(Vec::from));
        }
        if open.len() == width {
            return;
        }
        let linked: BTreeSet<&[u8]> = links.iter().map(|(_, peer)| *peer).collect();
        let unanswered = goal.unanswered(host, receipts).into_iter();
        let unlinked = unanswered.filter(|id| !linked.contains(id) && helps(id));
        let unlinked: Vec<&[u8]> = unlinked.take(width - open.len()).collect();
        let members: Vec<ShortId> = unlinked.iter().map(|id| host.view().short_id(id)).collect();
        let intermediaries = links.iter().filter(|(link, peer)| {
            let verdict = goal.verdict(host, receipts, peer);
            link.delivery().decided.ticket >= goal.ticket
                && matches!(verdict, Some(Ok(()) | Err(Objection::CannotStore)))
        });
        let intermediaries = intermediaries.take(if members.is_empty() { 0 } else { factor });
        intermediaries.for_each(|(link, _)| ask(link, members.clone()));
        let has_intermediary = links.iter().any(|(link, _)| link.short.is_some());
        let is_due = |id: &&[u8]| {
            let is_soon = from != Origin::Anywhere || is_sibling(id);
            !has_intermediary || age >= if is_soon { MOMENT } else { PROPAGATION }
        };
        if age >= 2 * PROPAGATION {
            self.wanted.extend(unlinked.iter().filter_map(|id| roster.entrance_of(id)));
        }
        let peers = open.iter().filter(|(link, _)| link.is_outbound()).map(|(_, peer)| *peer);
        self.wanted.extend(peers.chain(unlinked).filter(is_due).map(Vec::from));
    }
}
