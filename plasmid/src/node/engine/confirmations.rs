//! Gets the receipts that the pending waits need.
//!
//! A wait first asks only as many peers as it needs. That number doubles while it stays open, so a
//! frozen peer costs milliseconds. Members without a connection are reached through a witness, and
//! are then called.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::wire::ShortId;
use plasmid_core::{Host, Objection, Receipt};

use crate::error::Error;
use crate::node::engine::asking::{Asked, Wish};
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::link::Link;
use crate::node::engine::{Engine, Purpose};
use crate::wait::goal::Goal;
use crate::wait::quorum::Peers;
use crate::wait::receipts::{Position, Receipts, Refused, stays};

/// The time after which a wait asks twice as many peers.
const PATIENCE: Duration = Duration::from_millis(10);

/// The time that witnesses get, before the node connects to the members themselves. For the members
/// of this machine, and when a wait needs another machine, it is [`PATIENCE`].
const HEAD_START: Duration = Duration::from_millis(100);

/// What the waits need now.
#[derive(Default)]
struct Plan {
    wishes: BTreeMap<LinkId, Wish>,
    /// The members to connect to, and to stay connected to.
    wanted: BTreeSet<Vec<u8>>,
}

/// The confirmations of one kind that a goal lacks.
struct Need<'a> {
    goal: &'a Goal,
    age: Duration,
    count: usize,
    /// If set, they must come from machines other than this one and these.
    machines: Option<&'a BTreeSet<Vec<u8>>>,
}

impl Engine {
    /// Asks for the receipts that are missing, and schedules the next look at them.
    pub(super) fn seek_receipts(&mut self, now: Now) -> Result<(), Error> {
        if !self.host.waiters().is_any() && self.waits.is_empty() {
            return Ok(());
        }
        let mut plan = Plan::default();
        for (goal, age) in self.open_goals(now) {
            let is_open = self
                .host
                .query(|host, receipts| self.plan_goal(host, receipts, (&goal, age), &mut plan))?;
            if is_open {
                self.plan_at = self.plan_at.min(now.uptime + age.clamp(PATIENCE, HEAD_START));
            }
        }
        self.must_plan |= self.peers.set_wanted(plan.wanted);
        plan.wishes.into_iter().try_for_each(|(id, wish)| self.ask(id, wish, now))
    }

    /// Returns the newest goal of each kind, which covers the others, with the age of the oldest.
    fn open_goals(&mut self, now: Now) -> Vec<(Goal, Duration)> {
        let (before, mut goals) = (std::mem::take(&mut self.waits), Vec::<(Goal, _)>::new());
        for waiter in self.host.waiters().all() {
            let goal = &waiter.goal;
            let since = before.get(&goal.ticket).copied().unwrap_or(now.uptime);
            self.waits.insert(goal.ticket, since);
            match goals.iter_mut().find(|(older, _)| older.is_like(goal)) {
                Some((older, _)) => {
                    (older.ticket, older.version) = (goal.ticket, older.version.max(goal.version));
                }
                None => goals.push((goal.clone(), now.uptime - since)),
            }
        }
        goals
    }

    /// Adds to `plan` what one goal needs. Returns whether it is open.
    fn plan_goal(
        &self,
        host: &Host,
        receipts: &Receipts,
        (goal, age): (&Goal, Duration),
        plan: &mut Plan,
    ) -> bool {
        let tally = goal.tally(host, receipts);
        let needs = [(tally.missing(), None), (tally.missing_machines, Some(&tally.machines))];
        for (count, machines) in needs.into_iter().filter(|(count, _)| *count > 0) {
            self.plan_need(host, receipts, &Need { goal, age, count, machines }, plan);
        }
        !tally.is_met()
    }

    fn plan_need(&self, host: &Host, receipts: &Receipts, need: &Need<'_>, plan: &mut Plan) {
        let Need { goal, age, count, machines } = *need;
        let factor = 1 << (age.as_millis() / PATIENCE.as_millis()).min(16);
        let width = count.saturating_mul(factor);
        let helps = |peer: &[u8]| {
            let machine = || receipts.other_machine(host, peer);
            machines.is_none_or(|counted| machine().is_some_and(|it| !counted.contains(it)))
        };
        let wish = |members| Wish {
            ticket: goal.ticket,
            wants_round: goal.version.is_none() || factor > 1,
            wants_store: goal.wants_store,
            members,
        };
        // First those that were asked for this goal, and last those that owe an older answer.
        let mut links: Vec<_> = self.confirming_links().collect();
        links.sort_by_key(|(_, link, _)| {
            let has_push = link.push_peer.is_some_and(|it| self.layout.routes().is_target(it));
            (link.asking.ticket() < goal.ticket, link.asking.is_busy(), !has_push)
        });
        let is_open = |peer: &[u8]| {
            goal.concerns(host, peer)
                && helps(peer)
                && goal.verdict(host, receipts, peer).is_none()
                && stays(host, peer, u64::MAX)
        };
        let open: Vec<_> = links.iter().filter(|(_, _, peer)| is_open(peer)).take(width).collect();
        open.iter().for_each(|(id, ..)| plan.wishes.entry(*id).or_default().add(wish(Vec::new())));
        if matches!(goal.quorum.peers, Peers::Members(_)) {
            // A firewall may admit the asker only to this node of the machine.
            let unanswered = goal.unanswered(host, receipts).into_iter();
            let siblings = unanswered.filter(|id| age >= HEAD_START && self.roster.is_sibling(id));
            return plan.wanted.extend(siblings.map(Vec::from));
        }
        if open.len() == width {
            return;
        }
        let linked: BTreeSet<&[u8]> = links.iter().map(|(_, _, peer)| *peer).collect();
        let unlinked =
            goal.unanswered(host, receipts).into_iter().filter(|id| !linked.contains(id));
        let unlinked = unlinked.filter(|id| helps(id));
        let unlinked: Vec<&[u8]> = unlinked.take(width - open.len()).collect();
        let members: Vec<ShortId> = unlinked.iter().map(|id| host.view().short_id(id)).collect();
        let witnesses = links.iter().filter(|(_, link, peer)| {
            link.delivery().decided.ticket >= goal.ticket
                && matches!(
                    goal.verdict(host, receipts, peer),
                    Some(Ok(()) | Err(Objection::CannotStore))
                )
        });
        for (id, ..) in witnesses.take(factor).filter(|_| !members.is_empty()) {
            plan.wishes.entry(*id).or_default().add(wish(members.clone()));
        }
        let has_witness = links.iter().any(|(_, link, _)| link.push_peer.is_some());
        let is_due = |id: &&[u8]| {
            let is_soon = machines.is_some() || self.roster.is_sibling(id);
            !has_witness || age >= if is_soon { PATIENCE } else { HEAD_START }
        };
        if age >= 2 * HEAD_START {
            plan.wanted.extend(unlinked.iter().filter_map(|id| self.roster.entrance_of(id)));
        }
        let peers = open.iter().filter(|(_, link, _)| link.is_outbound()).map(|(.., peer)| *peer);
        plan.wanted.extend(peers.chain(unlinked).filter(is_due).map(Vec::from));
    }

    /// The connections on which this node can make a member answer, with that member.
    fn confirming_links(&self) -> impl Iterator<Item = (LinkId, &Link, &[u8])> {
        self.links.iter().filter_map(|(id, link)| {
            let is_route = |peer| self.carriers.get(&peer) == Some(id);
            let can_ask = link.push_peer.map_or(link.is_outbound(), is_route);
            let member =
                link.member().filter(|_| can_ask && link.rounds() > 0 && link.delivery().sends);
            Some((*id, link, member?))
        })
    }

    fn ask(&mut self, id: LinkId, wish: Wish, now: Now) -> Result<(), Error> {
        let Some(link) = self.links.get_mut(&id).filter(|link| !link.asking.is_busy()) else {
            return Ok(());
        };
        let (held, ticket) = (link.delivery().decided, self.host.waiters().ticket());
        if link.has_receipts() {
            let position = self.host.read(|host| Position::of(host, ticket))?;
            let Some(question) = link.asking.ask(wish, position, held) else { return Ok(()) };
            link.pusher().into_iter().for_each(|pusher| pusher.ask(question.clone()));
            link.push_peer.into_iter().for_each(|peer| self.pushes.on_asked(peer));
        } else if held.ticket < wish.ticket {
            link.asking.on_round_requested();
            if link.is_outbound() {
                self.hurry_round(id);
            } else {
                link.ask_for_round();
            }
        }
        self.push_on(id, now);
        Ok(())
    }

    /// Starts a round as soon as the connection is free, if this node has opened it.
    pub(super) fn hurry_round(&mut self, id: LinkId) {
        self.must_plan |= self.peers.hurry_round(id);
    }

    /// Handles the question and the receipt that have arrived on a connection, if any. The host
    /// was at the position `before` when they arrived.
    pub(super) fn take_slip(
        &mut self,
        id: LinkId,
        before: Position,
        now: Now,
    ) -> Result<(), Error> {
        let Some(link) = self.links.get_mut(&id) else { return Ok(()) };
        let Some(slip) = link.pusher().map(|pusher| pusher.take_slip()) else { return Ok(()) };
        if let Some(question) = slip.question {
            if question.is_same {
                // Equal states are a receipt for both ends.
                link.delivery_mut().decide(&self.host, before, &[])?;
            }
            self.on_question(id, question, now)?;
        }
        if let Some(receipt) = slip.receipt {
            self.on_receipt(id, &receipt)?;
            self.answer_questions(now)?;
            self.seek_receipts(now)?;
        }
        self.inherit_doubts(slip.doubts, now);
        Ok(())
    }

    fn on_receipt(&mut self, id: LinkId, receipt: &Receipt) -> Result<(), Error> {
        let Some(link) = self.links.get_mut(&id) else { return Ok(()) };
        let Some(asked) = link.asking.on_receipt(receipt.number, receipt.is_same) else {
            return Ok(());
        };
        if receipt.is_same {
            link.delivery_mut().decide(&self.host, asked.position, &[])?;
        }
        if let Some(peer) = link.member().filter(|_| asked.wish.wants_store) {
            let held = if receipt.is_same { asked.position } else { asked.held };
            self.host.receipts().note_stored(peer, held.ticket, !receipt.cannot_store);
        }
        if link.asking.awaits_round() {
            self.hurry_round(id);
        }
        if !receipt.members.is_empty() {
            self.host
                .read(|host| note_witnessed(host, &mut self.host.receipts(), &asked, receipt))?;
        }
        self.host.wake_waiters();
        Ok(())
    }

    /// Records that a member without receipts has stored what it holds, if its rounds show that.
    pub(super) fn note_stored_by_round(&mut self, id: LinkId) {
        let link = self.links.get_mut(&id).filter(|_| self.purpose == Purpose::Delivery);
        if let Some(link) = link
            && !link.has_receipts()
            && let Some(peer) = link.member()
        {
            self.host.receipts().note_stored(peer, link.delivery().decided.ticket, true);
            self.host.wake_waiters();
        }
    }
}

/// Enters the answers that a witness has got. They concern the state that the witness held.
fn note_witnessed(host: &Host, receipts: &mut Receipts, asked: &Asked, receipt: &Receipt) {
    let (view, writer) = (host.view(), host.view().short_id(host.id()));
    for (short, objection) in &receipt.members {
        let subject = view.subject(*short).filter(|_| asked.wish.members.contains(short));
        let Some(member) = subject.and_then(|(id, _)| view.participant(id)) else { continue };
        let refuses = match *objection {
            Some(Objection::Refuses(subject)) => vec![Refused { writer, subject }],
            _ => Vec::new(),
        };
        receipts.note_holds(host, (member.id(), member.generation()), asked.held, refuses);
        if asked.wish.wants_store {
            receipts.note_stored(member.id(), asked.held.ticket, objection.is_none());
        }
    }
}
