//! Finds out who holds this node's writes, and answers the peers that want theirs confirmed.
//!
//! A *question* asks a peer whether it holds this node's state, and a *receipt* answers it. The
//! peer can also be an *intermediary*, which asks further members and passes their answers on. A
//! *wait* is a pending call that needs receipts. A *round* is one exchange that syncs two nodes.
//!
//! A node stores received keys with a delay. A *visitor* (a non-member, like the command line) has
//! no disk, yet reports its write as done. So it asks for an answer only after the peer has stored.
//! It leaves a large write to its parent, because each further peer would pass on another copy.

mod asking;
mod seeking;

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::internal::{Control, Question, Receipt};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::links::link::{Hold, Link};
use crate::node::engine::receipts::asking::{Asked, Asking, Wish};
use crate::node::engine::receipts::seeking::SeekingPlan;
use crate::node::engine::times::{BACKLOG, GIVE_UP, MOMENT, PROPAGATION, REPAIR_DELAY};
use crate::receipts::goal::Goal;
use crate::receipts::quorum::{Peers, Quorum};
use crate::receipts::{Position, Refused};
use crate::wait::seen::WaitSeen;

/// A peer's question whose answer waits for the disk, or for other members.
#[derive(Debug)]
struct OpenQuestion {
    receipt: Receipt,
    is_sent: bool,
    /// The request that stores what the node held when the question arrived.
    store: Option<u64>,
    /// The wait for the members whose intermediary the node is.
    indirect: Option<WaitSeen>,
}

#[derive(Debug, Default)]
pub(super) struct ReceiptService {
    /// Whether this node is a visitor that has its writes stored.
    is_courier: bool,
    asking: BTreeMap<LinkId, Asking>,
    questions: BTreeMap<LinkId, OpenQuestion>,
    /// The connections whose answers wait for these requests to store.
    held: BTreeMap<LinkId, u64>,
    /// When each pending wait was first seen here, by its *ticket* (its sequence number).
    waits: BTreeMap<u64, Duration>,
    next_at: Duration,
}

impl ReceiptService {
    pub(super) fn new(is_courier: bool) -> Self {
        ReceiptService { is_courier, next_at: Duration::MAX, ..ReceiptService::default() }
    }

    /// Whether this node waits for a receipt on the connection.
    pub(super) fn is_asking(&self, link: LinkId) -> bool {
        self.asking.get(&link).is_some_and(Asking::is_busy)
    }

    /// Whether this is a visitor that has written a lot, and its parent may still be receiving that
    /// or passing it on.
    pub(super) fn is_parent_delivering(&self, layout: &Layout, cx: &Context) -> bool {
        let Some(parent) = layout.parent_link().and_then(|id| cx.links.get(id)) else {
            return false;
        };
        // The parent's backlog can also come from others, and never end.
        let patience = if parent.highest_lag() > BACKLOG { GIVE_UP } else { REPAIR_DELAY };
        self.is_courier && parent.backlog_at.is_some_and(|at| cx.now < at + patience)
    }

    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Records that the program may have begun or ended a wait.
    pub(super) fn on_woken(&mut self, host: &Host) {
        if host.waiters().is_any() || !self.waits.is_empty() {
            self.next_at = Duration::ZERO;
        }
    }

    pub(super) fn on_closed(&mut self, link: LinkId) {
        self.asking.remove(&link);
        self.questions.remove(&link);
        self.held.remove(&link);
    }

    /// Delays the next answer to a visitor that confirms its writes by rounds, as `doctor` does.
    /// If storing fails, the connection times out.
    pub(super) fn on_round_message(&mut self, link: &Link, cx: &mut Context) {
        if cx.storage.has_disk() && link.is_for_confirmation() {
            self.held.insert(link.id, cx.storage.next_request());
            cx.out.extend([Command::Store, Command::Hold(link.id, Hold::Store)]);
        }
    }

    /// Records that a round has offered the peer all that this node had.
    pub(super) fn on_offered(&mut self, link: &Link, cx: &Context) {
        self.asking.entry(link.id).and_modify(Asking::on_round_completed);
        // A host without a node sends no receipts, so its rounds are all that it can confirm.
        if self.is_courier
            && !link.has_controls()
            && let Some(peer) = link.member()
        {
            cx.host.receipts().note_stored(peer, link.delivery().decided.ticket, true);
            cx.host.wake_waiters();
        }
    }

    /// Handles a question that has arrived while the host was at the position `before`.
    pub(super) fn on_question(
        &mut self,
        link: &Link,
        question: Question,
        before: Position,
        cx: &mut Context,
    ) {
        let Question { number, wants_round, wants_store, members, is_same, .. } = question;
        if is_same {
            // Equal states are a receipt for both ends.
            cx.ask(Command::Confirm(link.id, before));
        } else if wants_round && link.is_outbound() {
            cx.ask(Command::Round(link.id, Urgency::Now));
        }
        let mut indirect = None;
        let mut store = None;
        if !members.is_empty() {
            let goal = Goal::new(Quorum { peers: Peers::Members(members), ..Quorum::default() });
            indirect = Some(cx.host.begin_wait(Goal { wants_store, writer: link.short, ..goal }));
        }
        if wants_store && cx.storage.has_disk() {
            store = Some(cx.storage.next_request());
            cx.ask(Command::Store);
        }
        let mut receipt = Receipt::default();
        receipt.number = number;
        receipt.is_same = is_same;
        self.questions.insert(link.id, OpenQuestion { receipt, is_sent: false, store, indirect });
        self.next_at = Duration::ZERO;
    }

    pub(super) fn on_receipt(
        &mut self,
        link: &Link,
        receipt: &Receipt,
        cx: &mut Context,
    ) -> Result<(), Error> {
        let Some(asking) = self.asking.get_mut(&link.id) else { return Ok(()) };
        let Some(asked) = asking.on_receipt(receipt.number, receipt.is_same) else { return Ok(()) };
        self.next_at = Duration::ZERO;
        if asking.awaits_round() && link.is_outbound() {
            cx.ask(Command::Round(link.id, Urgency::Now));
        }
        let peer = link.member().map(|id| (id, link.delivery().peer_generation));
        cx.host.read(|host| {
            let mut receipts = cx.host.receipts();
            if asked.wish.wants_store
                && let Some(peer) = peer
            {
                let held = if receipt.is_same { asked.position } else { asked.held };
                if receipt.is_same {
                    receipts.note_holds(host, peer, held, Vec::new());
                }
                receipts.note_stored(peer.0, held.ticket, !receipt.cannot_store);
            }
            note_indirect(host, &mut receipts, &asked, receipt);
        })?;
        if receipt.is_same {
            cx.ask(Command::Confirm(link.id, asked.position));
        } else {
            cx.host.wake_waiters();
        }
        Ok(())
    }

    /// Sends the answers that are ready, and asks for the receipts that are missing.
    pub(super) fn poll(&mut self, layout: &Layout, cx: &mut Context) -> Result<(), Error> {
        self.next_at = Duration::MAX;
        self.held.retain(|link, request| {
            let is_stored = cx.storage.result(*request) == Some(true);
            if is_stored {
                cx.ask(Command::Release(*link, Hold::Store));
            }
            !is_stored
        });
        self.answer(cx)?;
        if !cx.host.waiters().is_any() && self.waits.is_empty() {
            return Ok(());
        }
        if !cx.host.read(|host| host.is_accepted_in(host.generation()))? {
            // No peer can confirm the own map before that has its new generation.
            self.next_at = cx.now + PROPAGATION;
            return Ok(());
        }
        let mut plan = SeekingPlan::new(self.is_parent_delivering(layout, cx));
        for (goal, age) in self.open_goals(cx) {
            if plan.add((&goal, age), (layout, &self.asking), cx)? {
                self.next_at = self.next_at.min(cx.now + age.clamp(MOMENT, PROPAGATION));
            }
        }
        cx.ask(Command::Want(plan.wanted));
        let mut wishes =
            plan.wishes.into_iter().filter_map(|(id, it)| Some((cx.links.get(id)?, it)));
        wishes.try_for_each(|(link, wish)| self.question(link, wish, cx))
    }

    /// Sends the receipts that are ready or have changed.
    fn answer(&mut self, cx: &mut Context) -> Result<(), Error> {
        for (id, open) in &mut self.questions {
            let Some(is_stored) = open.store.map_or(Some(true), |it| cx.storage.result(it)) else {
                continue;
            };
            let mut receipt = open.receipt.clone();
            receipt.cannot_store = !is_stored;
            if let Some(goal) = open.indirect.as_ref().map(WaitSeen::goal) {
                receipt.members = cx.host.query(|host, receipts| {
                    let peers = receipts.iter().map(|it| it.0).filter(|it| goal.concerns(host, it));
                    let objection = |peer| Some(goal.verdict(host, receipts, peer)?.err());
                    peers
                        .filter_map(|it| Some((host.view().short_id(it), objection(it)?)))
                        .collect()
                })?;
            }
            if !open.is_sent || receipt != open.receipt {
                cx.ask(Command::Send(*id, Control::Receipt(receipt.clone())));
            }
            open.receipt = receipt;
            open.is_sent = true;
        }
        self.questions.retain(|_, open| !open.is_sent || open.indirect.is_some());
        Ok(())
    }

    /// Merges the waits that differ only in how new a state they need. Each result has the newest
    /// goal, which covers the others, and the age of the oldest.
    fn open_goals(&mut self, cx: &Context) -> Vec<(Goal, Duration)> {
        let before = std::mem::take(&mut self.waits);
        let mut goals = Vec::<(Goal, _)>::new();
        for goal in cx.host.waiters().all() {
            let since = before.get(&goal.ticket).copied().unwrap_or(cx.now);
            self.waits.insert(goal.ticket, since);
            match goals.iter_mut().find(|(older, _)| older.is_like(&goal)) {
                Some((older, _)) => {
                    older.ticket = goal.ticket;
                    older.version = older.version.max(goal.version);
                }
                None => goals.push((Goal::clone(&goal), cx.now - since)),
            }
        }
        goals
    }

    fn question(&mut self, link: &Link, wish: Wish, cx: &mut Context) -> Result<(), Error> {
        let asking = self.asking.entry(link.id).or_default();
        let held = link.delivery().decided;
        if link.delivery().is_declined {
            // The peer is busy, and starts a round when it is ready for one.
            asking.await_round();
        } else if link.has_controls() {
            let ticket = cx.host.waiters().ticket();
            let position = cx.host.read(|host| Position::of(host, ticket))?;
            if let Some(question) = asking.ask(wish, position, held) {
                cx.ask(Command::Send(link.id, Control::Question(question)));
                if let Some(peer) = link.short {
                    cx.ask(Command::Prefer(peer));
                }
            }
        } else if !asking.is_busy() && held.ticket < wish.ticket {
            asking.await_round();
            cx.ask(Command::Round(link.id, Urgency::Now));
        }
        Ok(())
    }
}

/// Enters the answers that an intermediary has got. They concern the state that the intermediary
/// held.
fn note_indirect(
    host: &plasmid_core::Host,
    receipts: &mut crate::receipts::Receipts,
    asked: &Asked,
    receipt: &Receipt,
) {
    let view = host.view();
    for (short, objection) in &receipt.members {
        if !asked.wish.members.contains(short) {
            continue;
        }
        let subject = view.subject(*short);
        let Some(member) = subject.and_then(|(id, _)| view.participant(id)) else { continue };
        let refuses = match *objection {
            Some(plasmid_core::internal::Objection::Refuses(subject)) => {
                vec![Refused { writer: view.short_id(host.id()), subject }]
            }
            _ => Vec::new(),
        };
        receipts.note_holds(host, (member.id(), member.generation()), asked.held, refuses);
        if asked.wish.wants_store {
            receipts.note_stored(member.id(), asked.held.ticket, objection.is_none());
        }
    }
}
