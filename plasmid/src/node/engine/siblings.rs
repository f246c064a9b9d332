//! Reads the *ring*: the shared memory through which *siblings*, the nodes of one machine, push
//! changes. Asks for *rounds*, which sync two nodes over TCP, to bring what the ring has missed.
//!
//! A node that enters a ring lacks the earlier records. So a new node is ready only after a round
//! with its *parent*, the node that forwards its changes, that began when both were in the ring.

mod outsiders;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use plasmid_core::internal::Invitation;

use crate::error::Error;
use crate::host::Host;
use crate::lock::SiblingRing as _;
use crate::node::card::mapped::Mapped;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::discovery::Discovery;
use crate::node::engine::io::{LinkId, RingStep, Setback};
use crate::node::engine::layout::Layout;
use crate::node::engine::layout::routes::RING;
use crate::node::engine::links::Arrival;
use crate::node::engine::links::link::Link;
use crate::node::engine::membership::Membership;
use crate::node::engine::membership::roster::RosterEntry;
use crate::node::engine::siblings::outsiders::{Outsiders, can_meet};
use crate::node::engine::times::{CALL, PROMPT};
use crate::node::memory::Memory;
use crate::node::ring_end::RingEnd;
use crate::node::stats::RingCounts;
use crate::node::status::Progress;

/// The stages of a new node's entry into the ring.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Entry {
    #[default]
    Searching,
    /// When the search for the cluster ended, and until when the node waits for the ring.
    Waiting(Duration, Duration),
    Done,
}

#[derive(Default)]
pub(super) struct Siblings {
    ring: Option<(Arc<RingEnd>, Invitation)>,
    entry: Entry,
    /// The connection for the rounds of the entry, and the number that must yet end.
    rounds: Option<(LinkId, u8)>,
    /// Whether all siblings in the ring store their writes in this node's data directory.
    is_pooled: bool,
    /// The last failed system call that has kept this node out of a ring, with its message.
    failure: Option<(Setback, String)>,
    outsiders: Outsiders,
    counts: RingCounts,
}

impl Siblings {
    pub(super) fn mapped(&self) -> Mapped {
        match (&self.ring, &self.failure) {
            (Some((_, invitation)), _) => Mapped::ring(invitation.ring),
            (None, Some((Setback::Shortage | Setback::Refusal, _))) => Mapped::Failed,
            (None, _) => Mapped::Nothing,
        }
    }

    /// Says why some siblings are not in a ring with this node.
    pub(super) fn problem(&self, layout: &Layout, cx: &Context) -> Option<String> {
        self.outsiders.explain(self.failure.as_ref().map(|(_, text)| &text[..]), layout, cx)
    }

    pub(super) fn on_failed(&mut self, setback: Setback, error: &io::Error, cx: &mut Context) {
        let text = error.to_string();
        if setback != Setback::Lost {
            let result = match self.ring {
                Some(_) if setback == Setback::Shortage => "a call for shared memory has failed",
                _ => "this node pushes over TCP, because it cannot share memory",
            };
            let warning = format!("{result}: {text}").into();
            cx.out.extend([Command::Log(warning), Command::ReadCards]);
        }
        if self.ring.is_none() || setback == Setback::Refusal {
            self.failure = Some((setback, text));
        }
        if setback == Setback::Refusal {
            cx.ask(Command::Ring(RingStep::Leave));
        }
    }

    pub(super) fn counts(&self) -> RingCounts {
        RingCounts { outsiders: self.outsiders.count(), ..self.counts }
    }

    /// Shows the node as not ready until its entry into the ring is done.
    pub(super) fn delay(&self, mut progress: Progress) -> Progress {
        if progress.is_settled && self.entry != Entry::Done {
            progress.is_settled = false;
            progress.waits_for = "a sibling has yet to share its memory".to_owned();
        }
        progress
    }

    pub(super) const fn is_pooled(&self) -> bool {
        self.is_pooled
    }

    /// Whether the ring has so few unread pushes that reading them will not delay the connections.
    pub(super) fn is_short(&self) -> bool {
        self.ring.as_ref().is_some_and(|(ring, _)| !ring.has_backlog())
    }

    pub(super) const fn next_at(&self) -> Duration {
        if let Entry::Waiting(_, until) = self.entry { until } else { Duration::MAX }
    }

    pub(super) fn set_ring(
        &mut self,
        host: &Host,
        ring: Option<(Memory, Invitation)>,
    ) -> Result<(), Error> {
        let open = |(memory, it): (_, Invitation)| {
            host.lock().write(|host| (Arc::new(RingEnd::new(host, memory, it.door)), it))
        };
        self.ring = ring.map(open).transpose()?;
        self.rounds = None;
        if self.ring.is_some() {
            self.failure = None;
        }
        host.lock().set_siblings(self.ring.as_ref().map(|(ring, _)| ring.clone() as _));
        Ok(())
    }

    /// Pulls from the ring, and handles what any thread has found there. With `is_retry`, applies
    /// the pushes that wait for a round. Returns `None` without changes.
    pub(super) fn read(
        &mut self,
        is_retry: bool,
        layout: &Layout,
        cx: &mut Context,
    ) -> Result<Option<Arrival>, Error> {
        let (Some((ring, _)), Ok(())) = (&self.ring, cx.host.check_open()) else { return Ok(None) };
        if is_retry { ring.retry(cx.host.lock()) } else { ring.pull(cx.host.lock()) }?;
        let (pulled, pushed) = ring.take_findings();
        let is_news = pulled.bytes > 0 || is_retry;
        let has_shared_key = !pulled.sources.is_empty();
        if has_shared_key {
            cx.host.read(|host| {
                let mut receipts = cx.host.receipts();
                let sources = pulled.sources.iter();
                sources.for_each(|(peer, count)| receipts.note_source(host, peer, *count));
            })?;
        }
        self.counts.bytes_in += pulled.bytes as u64;
        self.counts.bytes_out += pushed.bytes as u64;
        self.counts.too_large += u64::from(pushed.needs_rounds);
        self.counts.gaps += u64::from(pulled.needs_round && self.entry == Entry::Done);
        let mut repair = |link| {
            cx.out.push_back(Command::Round(link, Urgency::Paced));
            // Also ping the peer. If it answers late, the next repair uses another peer.
            cx.out.push_back(Command::Test(link, Duration::ZERO));
        };
        if pushed.needs_rounds {
            layout.ring_readers().for_each(&mut repair);
        }
        if pulled.needs_round
            && let Some(link) = layout.ring_readers().find(|it| !cx.health.is_late(*it))
        {
            repair(link);
        }
        let source = Some(RING);
        Ok(is_news.then_some(Arrival { source, link: None, has_shared_key, is_by_round: false }))
    }

    pub(super) fn on_round_done(&mut self, link: &Link, cx: &mut Context) {
        if let Some((_, left @ 1..)) = self.rounds.as_mut().filter(|(id, _)| *id == link.id) {
            *left -= 1;
            if *left > 0 {
                cx.ask(Command::Round(link.id, Urgency::Now));
            }
        }
    }

    /// Updates the sources that the ring skips, the siblings outside the ring, and `is_pooled`.
    pub(super) fn follow(&mut self, layout: &Layout, cx: &Context) {
        if let Some((ring, _)) = &self.ring {
            ring.skip(layout.routes().skipped_by_ring());
        }
        let own = cx.card.map(|it| &it.place);
        let places = cx.roster.siblings();
        let mut sharing = places
            .map(|it| &it.card.place)
            .filter(|it| it.shares_memory && own.is_some_and(|it| it.shares_memory));
        self.outsiders.follow(self.mapped(), layout, cx);
        let directory = own.and_then(|own| own.directory);
        self.is_pooled = directory.is_some() && sharing.all(|it| it.directory == directory);
    }

    pub(super) fn poll(
        &mut self,
        membership: &Membership,
        discovery: &Discovery,
        layout: &Layout,
        cx: &mut Context,
    ) -> Result<(), Error> {
        if self.entry != Entry::Done {
            let is_current = membership.is_current()?;
            let is_calling = cx.links.unanswered().any(|it| it.ip().is_loopback());
            let is_looking = !is_current || is_calling || discovery.has_pending_port(true, cx);
            if !is_current && cx.phase.is_settled() {
                cx.ask(Command::ReadCards);
            }
            self.enter(is_looking, layout, cx);
        }
        Ok(())
    }

    /// Takes the next step of the entry. With `is_looking`, the node may yet find a sibling.
    fn enter(&mut self, is_looking: bool, layout: &Layout, cx: &mut Context) {
        let link = layout.ring_readers().next().and_then(|id| cx.links.get(id));
        if let Some(link) = link.filter(|it| self.rounds.is_none_or(|(id, _)| id != it.id)) {
            // Rounds that began earlier do not count: one may be under way, or two if the peer
            // starts them.
            let left = if link.is_outbound() { 1 + u8::from(link.is_in_round()) } else { 3 };
            self.rounds = Some((link.id, left));
            cx.ask(Command::Round(link.id, Urgency::Now));
        }
        if !cx.phase.is_settled() {
            return self.entry = Entry::Searching;
        }
        let since = if let Entry::Waiting(since, _) = self.entry { since } else { cx.now };
        let has_failed = |it: &RosterEntry| it.card.mapped == Some(Mapped::Failed);
        let parent = layout.local_parent().and_then(|short| cx.roster.with_short(short));
        let can_enter = layout.allows_ring() && !parent.is_some_and(has_failed);
        let mut patience = if is_looking { Some(PROMPT) } else { None };
        if can_enter {
            let sharers = cx.roster.siblings().filter(|it| it.card.place.shares_memory);
            for sibling in sharers.filter(|it| can_meet(it, cx) && !has_failed(it)) {
                // A sibling that has never answered may be frozen.
                patience = patience.max(Some(if cx.is_linked(sibling) { CALL } else { PROMPT }));
            }
        }
        let is_in_ring = link.is_some() && self.rounds.is_some_and(|(_, left)| left == 0);
        let can_share =
            cx.card.is_some_and(|it| it.place.shares_memory) && self.mapped() != Mapped::Failed;
        self.entry = match patience.map(|it| since + it) {
            Some(until) if can_share && !is_in_ring && cx.now < until => {
                Entry::Waiting(since, until)
            }
            _ => Entry::Done,
        };
    }
}
