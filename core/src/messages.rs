//! Sends and reads the program's messages. A message is an update of the host's own map, under a
//! reserved *message key*. The map's log gives it order, repair and forwarding. A *gap* tells a
//! reader that messages may be missing. Four rules do the rest:
//!
//! 1. A message has a sequence number within its *origin*, which is a process. See [`positions`].
//! 2. A host passes on how old its messages are. A reader gets none from before its [`start`].
//! 3. A host may omit old messages, but then names the last of them. See [`section`].
//! 4. Where messages could be lost without a trace, readers get a gap: when a sender fails or is
//!    replaced, and when the host is back in [`contact`] after a long silence.
//!
//! The type `Message` here is a *gossip message*: a Syn, a SynAck or an Ack. Its section `ages`
//! serves the rules 2 and 3.

pub(crate) mod arrivals;
mod contact;
pub(crate) mod delivery;
pub(crate) mod envelope;
mod inbox;
mod keys;
mod positions;
mod poster;
pub(crate) mod queues;
pub(crate) mod section;
mod start;

use alloc::collections::{BTreeMap, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::data::Data;
use crate::error::Error;
use crate::ground::clock::ClockStep;
use crate::ground::membership::{MemberState, Status};
use crate::maps::event::Event;
use crate::messages::arrivals::AgeReport;
use crate::messages::contact::Contact;
use crate::messages::delivery::Delivery;
use crate::messages::envelope::{Content, KEPT_MS, KEPT_RANGE_MS, ShutdownStage};
use crate::messages::inbox::{GONE_US, Inbox};
use crate::messages::poster::Poster;
use crate::messages::queues::ReaderId;
use crate::messages::section::Facts;
use crate::messages::start::{ArrivalClocks, ReaderStart};
use crate::state::State;
use crate::state::view::View;
use crate::visitors;
use crate::wire::ages::Ages;
use crate::wire::delta::ParticipantDelta;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::ShortId;

/// A host that needs messages which a peer omits waits this long for another peer.
const WAIT_US: u64 = 5_000_000;

/// The maximum number of gossip messages that threads can be applying at one time.
const MAX_OPEN: usize = 64;

#[derive(Debug, Default)]
pub(crate) struct Messages {
    inbox: Inbox,
    pub(crate) poster: Poster,
    /// How long this host keeps the messages that it sends. `None` stands for the default.
    kept_ms: Option<u64>,
    /// The sections `ages` of the gossip messages that are being applied, by the messages' numbers.
    open: VecDeque<(u64, Ages)>,
    /// For each sender, the uptime since which the host waits for messages that a peer has omitted.
    waiting: BTreeMap<ShortId, u64>,
    contact: Contact,
    /// When this process began, in microseconds since 1970, as encoded in its first generation.
    created_us: u64,
}

// The calls of the program.
impl Messages {
    pub(crate) fn new(view: &View) -> Self {
        Messages {
            poster: Poster::new(view),
            created_us: (view.generation() >> 16) * 1000,
            ..Messages::default()
        }
    }

    fn kept_ms(&self) -> u64 {
        self.kept_ms.unwrap_or(KEPT_MS)
    }

    pub(crate) fn keep_for(&mut self, ms: u64) {
        self.kept_ms = Some(ms.clamp(KEPT_RANGE_MS.0, KEPT_RANGE_MS.1));
    }

    /// Keeps messages for at least `ms`, unless a time is set already.
    pub(crate) fn keep_by_default(&mut self, ms: u64) {
        self.keep_for(self.kept_ms.unwrap_or(ms.max(KEPT_MS)));
    }

    pub(crate) fn post(&mut self, data: &mut Data, content: Content<'_>) -> Result<(), Error> {
        let (origin, stamp) = self.poster.post(data, content, self.kept_ms())?;
        self.inbox.on_sent(&data.state, content, origin, stamp);
        Ok(())
    }

    pub(crate) fn subscribe(&mut self, view: &View, prefix: &[u8]) -> ReaderId {
        self.inbox.queues.open(prefix, ReaderStart::now(view, self.created_us))
    }

    pub(crate) fn unsubscribe(&mut self, reader: ReaderId) {
        self.inbox.queues.close(reader);
    }

    pub(crate) const fn gap_count(&self) -> u64 {
        self.inbox.queues.gaps
    }

    pub(crate) fn take_filled(&mut self) -> impl Iterator<Item = ReaderId> + use<> {
        self.inbox.queues.take_filled().into_iter()
    }

    pub(crate) fn take(&mut self, reader: ReaderId, limit: usize) -> Vec<Delivery> {
        self.inbox.queues.take(reader, limit)
    }
}

// The life of the host.
impl Messages {
    /// Writes into the host's map which message was its last, if it has sent any. If that write
    /// fails, the readers at its peers get a gap.
    pub(crate) fn mark(&mut self, data: &mut Data, stage: ShutdownStage) {
        let _ = self.poster.mark(data, stage);
    }

    pub(crate) fn on_renamed(&mut self, data: &mut Data) {
        if let Some(own) = data.state.copies.senders.own {
            self.inbox.keep_position(&data.state, own.origin, self.kept_ms());
        }
        self.poster.on_renamed(data, self.kept_ms());
    }

    /// Takes in the messages that were restored from a file. Only the wall clock tells their ages.
    pub(crate) fn adopt(&mut self, data: &mut Data) {
        let view = &mut data.state.view;
        // The ages of the messages that this process has sent or received are known more exactly.
        let is_stored = |it| {
            if it == view.own_short() {
                self.poster.posted() == 0
            } else {
                !self.contact.has_begun()
            }
        };
        let stored = view
            .copies
            .all()
            .filter(|(it, copy)| is_stored(*it) && copy.has_marker(&view.copies.hasher));
        for (short, copy) in Vec::from_iter(stored.map(|(short, copy)| (short, copy.clone()))) {
            let Some(mut arrival) = arrivals::guess(view, &copy, 0, true) else { continue };
            // If the send time is in the future, a clock is wrong. Count the messages as old.
            let wall_us = arrival.now.wall_us;
            if wall_us > 0 && wall_us < arrival.clock.now_us.saturating_sub(1_000_000) {
                arrival.clock.now_us += 1000 * self.kept_ms();
            }
            self.inbox.on_updates(view, short, &copy, 0, arrival, None);
        }
        self.inbox.take_own(view);
        self.poster.adopt(data);
    }

    /// Follows the clock. Deletes this host's old messages, and drops those of silent senders.
    pub(crate) fn tick(&mut self, data: &mut Data, wall_ms: u64, step: ClockStep) {
        let before = data.state.copies.senders.ticked;
        let wall_us = 1000 * wall_ms;
        if step == ClockStep::First {
            data.state.view.copies.senders.ticked = before.set_to(wall_us);
            self.adopt(data);
            self.poster.report_lost(data);
            return self.expire(data, 0);
        }
        // A device may learn the time only after its start. Such a jump does not count as uptime.
        let is_set = !self.contact.has_begun()
            && self.poster.posted() == 0
            && wall_us > before.wall_us + 10_000 * self.kept_ms();
        let now = if is_set { before.set_to(wall_us) } else { before.at(wall_us) };
        if is_set || now.wall_us < before.wall_us {
            self.inbox.queues.on_clock_set();
        }
        self.poster.before_step(data, (now.uptime_us - before.uptime_us) / 1000);
        data.state.view.copies.senders.ticked = now;
        // Ticks can come with each datagram, so look for expired messages only once a second.
        if let seconds @ 1.. = now.uptime_us / 1_000_000 - before.uptime_us / 1_000_000 {
            self.expire(data, 1000 * seconds);
        }
    }

    fn expire(&mut self, data: &mut Data, step_ms: u64) {
        let kept_ms = self.kept_ms();
        let now_us = data.state.copies.senders.ticked.uptime_us;
        self.inbox.doubt_failed_senders(&data.state);
        for short in self.inbox.take_stale(&mut data.state.view) {
            data.state.copies_mut().drop_messages(short, u64::MAX);
        }
        self.contact.on_tick(&data.state, step_ms, kept_ms);
        self.waiting.retain(|_, since_us| now_us < *since_us + 2000 * kept_ms);
        let gone = Arc::make_mut(&mut data.state.view.copies.senders.gone);
        gone.retain(|it| now_us < it.until_us + if it.is_needed { GONE_US } else { 0 });
        if let Some(until_ms) = data.state.env.elapsed_ms.checked_sub(kept_ms + kept_ms / 2) {
            self.poster.delete_until(data, until_ms);
        }
    }
}

// What peers send.
impl Messages {
    /// Whether peers can still hold messages from before the start of this process.
    fn is_new(&self, view: &View) -> bool {
        view.copies.senders.ticked.uptime_us < 2000 * self.kept_ms()
    }

    /// Returns what the section `ages` of a Syn needs.
    pub(crate) fn facts(&self, state: &State) -> Facts {
        let is_new = self.is_new(state) && !state.env.is_untimed();
        Facts {
            heard_us: state.copies.senders.ticked.uptime_us,
            uptime_ms: is_new.then(|| state.moment().uptime_us / 1000),
            ..Facts::default()
        }
    }

    /// Handles a gossip message before its updates. Returns what the section `ages` of the answer
    /// needs. `number` identifies the message until [`close`](Messages::close).
    pub(crate) fn on_message(&mut self, data: &Data, message: &Message<'_>, number: u64) -> Facts {
        let view = &data.state;
        let peer = message.sender.short;
        let acks = &data.state.own_map.acks;
        let mut facts = Facts { peer_uptime_ms: self.open(message, number), ..self.facts(view) };
        facts.heard_us = acks.heard_us(peer);
        if !view.copies.senders.gone.is_empty() {
            let now_us = view.copies.senders.ticked.uptime_us;
            let kept_ms = self.kept_ms();
            facts.heard_us = self.contact.missed_since(peer, facts.heard_us, now_us, kept_ms);
        }
        if acks.has_met(&message.sender) {
            facts.acquaintance_ms = acks.acquaintance_ms(&view.copies, peer);
        }
        // A new peer needs no old messages itself, but can be the only path to the other members.
        // So it still gets those that no other peer has acknowledged.
        if facts.peer_uptime_ms.is_some() && self.poster.has_messages() && view.own().is_running() {
            let has_others = view
                .copies
                .others()
                .any(|(short, copy)| short != peer && copy.status == Status::Present);
            facts.spread = if has_others { acks.highest(&view.copies, peer) } else { u64::MAX };
        }
        facts
    }

    /// Keeps the section `ages` until [`close`](Messages::close). Returns the peer's uptime, which
    /// only a recently started peer sends.
    #[inline]
    pub(crate) fn open(&mut self, message: &Message<'_>, number: u64) -> Option<u64> {
        let mut ages = Extensions::ages(message)?;
        let uptime_ms = ages.uptime_ms;
        if !ages.lines.is_empty() {
            // Of two lines for one participant, the one that omits messages comes first.
            ages.lines.sort_by_key(|line| (line.short, line.omitted.is_none()));
            self.open.truncate(MAX_OPEN - 1);
            self.open.push_front((number, ages));
        }
        uptime_ms
    }

    /// Returns what the open gossip message `number` reports about the messages in `updates`.
    #[inline]
    pub(crate) fn age_report(
        &self,
        view: &View,
        updates: &ParticipantDelta<'_>,
        number: u64,
    ) -> Option<AgeReport> {
        let (_, ages) = self.open.iter().find(|it| it.0 == number)?;
        arrivals::reported(view, ages, updates.short(view.env.cluster))
    }

    /// Whether the host should rather get these updates from another peer, because they omit
    /// messages that it needs.
    pub(crate) fn waits(
        &mut self,
        short: ShortId,
        AgeReport { arrival, omitted }: AgeReport,
    ) -> bool {
        let Some(omitted) = omitted else { return false };
        let now_us = arrival.now.uptime_us;
        let is_needed = arrival.clock.age_us(omitted.stamp) <= now_us.min(1000 * self.kept_ms());
        if !is_needed || !self.inbox.lacks(omitted) {
            return false;
        }
        let since_us = *self.waiting.entry(short).or_insert(now_us);
        now_us < since_us + WAIT_US
    }

    /// Handles an event of the maps. If updates have caused it, `peer` has sent them with `report`.
    /// `is_searching` is whether the host still looks for its first members.
    pub(crate) fn on_event(
        &mut self,
        data: &mut Data,
        event: &Event,
        (peer, report): (Option<ShortId>, Option<AgeReport>),
        is_searching: bool,
    ) {
        let view = &mut data.state.view;
        match event {
            Event::Advanced { short, copy, from } => {
                let arrival = if let Some(report) = report {
                    Some(report.arrival)
                } else if peer == Some(*short)
                    && let Some(known) = arrivals::known(view, *short)
                {
                    Some(known)
                } else {
                    let is_joining = is_searching || self.contact.is_joining(view);
                    let may_be_old = is_joining || *from == 0 && self.is_new(view);
                    arrivals::guess(view, copy, *from, may_be_old)
                };
                if let Some(arrival) = arrival {
                    let omitted = report.and_then(|report| report.omitted);
                    self.inbox.on_updates(view, *short, copy, *from, arrival, omitted);
                }
                self.inbox.check_leave(view, copy, *from);
                // Above `state_bytes`, drop messages from the maps. The readers' queues keep them.
                let state = &mut data.state;
                let max = state.env.config.limits.state_bytes;
                while state.usage.cost.memory as u64 > max && state.copies_mut().shed() {}
            }
            Event::BrokenOff { short, id, was } => {
                // A new node learns of failures from long ago. Those need not cause a gap.
                let is_unheard = is_searching || *was == MemberState::Suspect;
                self.inbox.on_broken_off(view, *short, id, is_unheard && view.env.is_node());
            }
            Event::Returned => self.inbox.report(b""),
            Event::Removed { short, id } => self.inbox.on_removed(view, *short, id),
            Event::Stranger => {}
        }
    }

    /// Gives every reader a gap, unless the sender goes on under another id.
    pub(crate) fn report_gap(&mut self, view: &View, sender: &[u8]) {
        if !self.inbox.has_moved(view, view.env.short(sender)) {
            self.inbox.report(sender);
        }
    }

    /// Handles a gossip message after its updates. Readers get a gap if it ends a long silence, or
    /// names a removed sender whose last message this host has missed.
    #[inline]
    pub(crate) fn close(&mut self, view: &mut View, message: &Message<'_>, number: u64) {
        let peer = message.sender;
        let is_new = || Extensions::ages(message).is_some_and(|ages| ages.uptime_ms.is_some());
        let is_member = !visitors::has_prefix(peer.id) && peer.short != view.own_short();
        if is_member && self.contact.on_message(view, peer.short, is_new, self.kept_ms()) {
            self.inbox.report(b"");
        }
        let Some(at) = self.open.iter().position(|it| it.0 == number) else { return };
        let Some((_, Ages { acquaintance_ms, lines, .. })) = self.open.remove(at) else { return };
        for line in lines.iter().filter(|line| !line.gone.is_empty()) {
            let arrival = ArrivalClocks { now: view.moment(), clock: line.clock, acquaintance_ms };
            // A removed sender with this host's id has ended before any reader here began.
            if line.gone != view.id()
                && let Some(last) = line.omitted
            {
                self.inbox.on_gone(view, &line.gone, last, arrival, self.kept_ms());
            }
        }
    }
}
