//! Delivers the program's messages from the copies of other participants' maps to local readers. An
//! *envelope* is a message as a map stores it. A *gap* tells a reader that some may be missing.
//!
//! A log brings its entries in order, and the host remembers the last sequence number of each
//! sending process. So a number that is not above that is a repeat, and a skipped one is a gap.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::ground::membership::{MemberState, Status};
use crate::maps::copy::Replica;
use crate::maps::senders::{Gone, MessageSender, SenderClock};
use crate::messages::envelope::{Content, Envelope, Header, KEPT_MS, ShutdownStage};
use crate::messages::positions::Positions;
use crate::messages::queues::Queues;
use crate::messages::start::{ArrivalClocks, ReaderStart, Timeliness};
use crate::state::view::View;
use crate::wire::ages::{MessageStamp, OmittedMessages};
use crate::wire::reserved::MARKER;
use crate::wire::short::ShortId;

/// The maximum number of senders whose last messages are remembered after their maps are gone.
const MAX_GONE: usize = 1024;

/// A peer that was out of touch for longer than this is not told of the senders that are gone.
pub(super) const GONE_US: u64 = 3_600_000_000;

/// A member whose messages arrive after it has failed has this long to return.
const RETURN_US: u64 = 10_000_000;

/// A sender whose messages have lately arrived.
#[derive(Clone, Copy, Debug)]
struct Recent {
    generation: u64,
    header: Header,
    stage: ShutdownStage,
    /// The uptime at which this host drops the messages from its copy, if the sender has not.
    until_us: u64,
    /// If the sender had already failed: the uptime at which it counts as broken off again.
    doubted_at_us: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Inbox {
    pub(super) queues: Queues,
    positions: Positions,
    recent: BTreeMap<ShortId, Recent>,
    /// This host's uptime when a member last failed. Senders do not wait for a failed member, so
    /// that member can lack messages that a sender reports as delivered.
    failed_us: Option<u64>,
    /// The members that were evicted without having left. They may have gone on sending.
    evicted: BTreeSet<ShortId>,
}

impl Inbox {
    /// Delivers the messages of a copy after the version `before`. They follow the `omitted` ones.
    pub(super) fn on_updates(
        &mut self,
        view: &mut View,
        short: ShortId,
        copy: &Replica,
        before: u64,
        arrival: ArrivalClocks,
        omitted: Option<OmittedMessages>,
    ) {
        let mut held = copy
            .log
            .after(before)
            .filter_map(|it| Some((it.version, Envelope::of(&it)?)))
            .peekable();
        // Updates of the keys that hold totals (expiring sums) also get here. Ignore them.
        if omitted.is_none()
            && held.peek().is_none()
            && view.copies.message_sender(short).is_some_and(|it| it.stamped > 0)
        {
            return;
        }
        // A single new message cannot have changed the header, which saves the lookup.
        let is_next =
            held.peek().is_some_and(|it| it.1.content.is_some()) && copy.max_version == before + 1;
        let header = if is_next && let Some(recent) = self.recent.get(&short) {
            recent.header
        } else {
            Header::of(copy, short, &view.copies.hasher)
        };
        let origin = omitted.map_or(header.origin, |omitted| omitted.origin);
        let own = view.id();
        let position = self.positions.of(origin);
        // The last omitted message has no content, so it causes a gap unless it is a repeat.
        let skipped = omitted.map(|OmittedMessages { version, stamp, .. }| {
            (version, Envelope { stamp, content: None, stage: ShutdownStage::Running })
        });
        let mut stamped = 0;
        let mut stage = ShutdownStage::Running;
        for (version, envelope) in skipped.into_iter().chain(held) {
            let Envelope { stamp, content, .. } = envelope;
            stamped = stamped.max(version);
            stage = envelope.stage;
            if !position.is_before(stamp) || stamp.generation > copy.generation {
                continue;
            }
            let judge = |start: &ReaderStart| start.judge(stamp, &arrival);
            if content.is_none() || position.has_gap_to(stamp) {
                self.queues.add_gap(&copy.id, judge);
            }
            if let Some(content) = content
                && content.is_for(own)
            {
                self.queues.add(&copy.id, content, judge);
            }
            position.last = stamp;
        }

        // Record what the host needs to pass these messages on, and to drop them in time.
        let now_us = arrival.now.uptime_us;
        let kept_ms = header.kept_ms;
        let left_us = (2000 * kept_ms).saturating_sub(arrival.clock.age_us(position.last));
        let is_cluster_whole = self.failed_us.is_none_or(|at| at + 1000 * kept_ms < now_us);
        let has_failed = copy.extras.member_state == MemberState::Failed;
        let recent = Recent {
            generation: copy.generation,
            header,
            stage,
            until_us: now_us + left_us,
            doubted_at_us: has_failed.then_some(now_us + RETURN_US),
        };
        self.recent.insert(short, recent);
        if !view.copies.senders.gone.is_empty() && view.copies.senders.entry(short).stamped == 0 {
            // A process that sends under a new map is not gone, although its old map is.
            Arc::make_mut(&mut view.copies.senders.gone).retain(|gone| gone.last.origin != origin);
        }
        let sender = view.copies.senders.entry(short);
        sender.origin = origin;
        sender.clock = SenderClock::new(arrival.clock, arrival.now);
        sender.stamped = sender.stamped.max(stamped);
        sender.has_messages = true;
        sender.is_delivered = stage == ShutdownStage::Delivered && is_cluster_whole;
        sender.is_needed = left_us > 0 && !sender.is_delivered;
        if let Some(new) = omitted
            && before < new.version
            && sender.omitted.is_none_or(|old| old.version <= new.version)
        {
            sender.omitted = Some(new);
        }
        if let Some(omitted) = &mut sender.omitted {
            omitted.origin = origin;
        }
        self.positions.keep_bounded(&view.copies.senders);
    }

    /// Gives readers a gap if a sender has left, and the updates before its `Leave` are missing. A
    /// file passes on only the `Leave`.
    pub(super) fn check_leave(&mut self, view: &View, copy: &Replica, before: u64) {
        // Right before its `Leave`, a sender writes the *marker*, a key that names its last
        // message. So a message can be lost only if the copy advanced by more than those two.
        if copy.status == Status::Left
            && let Some(marker) = copy.log.get(&MARKER, &view.copies.hasher)
            && marker.version + 1 < copy.max_version
            && before + 2 < copy.max_version
        {
            self.report(&copy.id);
        }
    }

    /// Whether the host has not seen the newest of the messages that a peer has omitted.
    pub(super) fn lacks(&mut self, omitted: OmittedMessages) -> bool {
        self.positions.of(omitted.origin).is_before(omitted.stamp)
    }

    /// Gives every reader a gap.
    pub(super) fn report(&mut self, sender: &[u8]) {
        self.queues.add_gap(sender, |_| Timeliness::New);
    }

    /// Gives readers a gap for a process that has failed, or was evicted or replaced before it
    /// began to close. If it `may_be_long_gone`, only the readers that may have started before its
    /// last known message get one.
    pub(super) fn on_broken_off(
        &mut self,
        view: &View,
        short: ShortId,
        id: &[u8],
        may_be_long_gone: bool,
    ) {
        let now = view.moment();
        if let Some(copy) = view.copies.at(short)
            && copy.status == Status::Present
            && !copy.is_running()
        {
            self.failed_us = Some(now.uptime_us);
        } else if self.recent.get(&short).is_some_and(|it| it.stage > ShutdownStage::Running) {
            return;
        }
        if self.has_moved(view, short) {
            return;
        }
        if !may_be_long_gone {
            self.report(id);
            if is_evicted(view, short) {
                self.evicted.insert(short);
            }
        } else if let Some(sender) = view.copies.message_sender(short) {
            let last = self.positions.of(sender.origin).last;
            let clock = sender.clock.read(now);
            let arrival = ArrivalClocks { now, clock, acquaintance_ms: 0 };
            self.queues.add_gap(id, |start| start.judge(last, &arrival));
        }
    }

    /// Gives readers a gap for each member that has sent messages after its failure, and has not
    /// returned. The gap for its failure stands before those messages, so it covers no later ones.
    pub(super) fn doubt_failed_senders(&mut self, view: &View) {
        let now_us = view.copies.senders.ticked.uptime_us;
        let mut due = Vec::new();
        for (short, recent) in &mut self.recent {
            if recent.doubted_at_us.take_if(|at_us| *at_us <= now_us).is_some() {
                due.push(*short);
            }
        }
        for short in due {
            if let Some(copy) = view.copies.at(short)
                && copy.status == Status::Present
                && copy.extras.member_state == MemberState::Failed
            {
                self.on_broken_off(view, short, &copy.id, true);
            }
        }
    }

    /// Whether the process that wrote the map `short` now sends under another id.
    pub(super) fn has_moved(&self, view: &View, short: ShortId) -> bool {
        let origin = |short| view.copies.message_sender(short).map(|sender| sender.origin);
        self.recent.get(&short).is_some_and(|former| {
            let mut later = self.recent.iter().filter(|(_, it)| it.generation > former.generation);
            later.any(|(other, _)| origin(*other) == origin(short))
        })
    }

    /// Remembers the last message of a map that is gone, for the peers that have missed it. If an
    /// evicted member is back, readers get a gap for what it may have sent meanwhile.
    pub(super) fn on_removed(&mut self, view: &mut View, short: ShortId, id: &[u8]) {
        let is_back = view.copies.at(short).is_some() && !is_evicted(view, short);
        if is_back && self.evicted.remove(&short) {
            self.report(id);
        }
        let Some(sender) = view.copies.senders.others.get(&short).copied() else { return };
        Arc::make_mut(&mut view.copies.senders.others).remove(&short);
        let recent = self.recent.remove(&short);
        let kept_ms = recent.map_or(KEPT_MS, |recent| recent.header.kept_ms);
        self.keep_position(view, sender.origin, kept_ms);
        self.tell_peers(view, id, sender, kept_ms);
    }

    /// Keeps the position of an origin whose map is gone here, because peers can still hold it.
    pub(super) fn keep_position(&mut self, view: &View, origin: u64, kept_ms: u64) {
        self.positions.of(origin).until_us = view.moment().uptime_us + 10_000 * kept_ms + GONE_US;
    }

    fn tell_peers(&mut self, view: &mut View, id: &[u8], sender: MessageSender, kept_ms: u64) {
        let MessageSender { origin, clock, is_delivered, stamped, .. } = sender;
        if stamped == 0 {
            return;
        }
        // A map gets its marker with the first message, even if this host has never had that one.
        let now = view.moment();
        let first = MessageStamp { generation: 0, number: 1, sent_us: clock.read(now).now_us };
        let stamp = first.max(self.positions.of(origin).last);
        let last = OmittedMessages { origin, stamp, version: 0 };
        let until_us = now.uptime_us + 2000 * kept_ms;
        remember(view, Gone { id: id.into(), clock, last, is_needed: !is_delivered, until_us });
    }

    /// Handles a peer's report that a map with messages up to `last` is gone. If this host has
    /// missed that message, its readers get one gap, and it passes a recent report on.
    pub(super) fn on_gone(
        &mut self,
        view: &mut View,
        id: &[u8],
        last: OmittedMessages,
        arrival: ArrivalClocks,
        kept_ms: u64,
    ) {
        let now_us = arrival.now.uptime_us;
        let position = self.positions.of(last.origin);
        position.until_us = position.until_us.max(now_us + 10_000 * kept_ms + GONE_US);
        if position.is_before(last.stamp) && position.reported < last.stamp {
            position.reported = last.stamp;
            self.queues.add_gap(id, |start| start.judge(last.stamp, &arrival));
            let age_us = arrival.clock.age_us(last.stamp);
            if age_us < now_us.max(2000 * kept_ms) {
                let clock = SenderClock::new(arrival.clock, arrival.now);
                let is_needed = age_us <= now_us;
                let until_us = now_us + 1000 * kept_ms;
                remember(view, Gone { id: id.into(), clock, last, is_needed, until_us });
            }
        }
        self.positions.keep_bounded(&view.copies.senders);
    }

    /// Delivers a message of this host to its own readers.
    pub(super) fn on_sent(
        &mut self,
        view: &View,
        content: Content<'_>,
        origin: u64,
        stamp: MessageStamp,
    ) {
        self.positions.of(origin).last = stamp;
        if content.is_for(view.id()) {
            self.queues.add(view.id(), content, |_| Timeliness::New);
        }
    }

    /// Returns the senders whose messages have all become old. Each is returned once.
    pub(super) fn take_stale(&mut self, view: &mut View) -> Vec<ShortId> {
        let now_us = view.copies.senders.ticked.uptime_us;
        self.positions.prune(&view.copies.senders, now_us);
        self.evicted.retain(|short| is_evicted(view, *short));
        let stale = self.recent.iter().filter(|(_, recent)| recent.until_us <= now_us);
        let stale = Vec::from_iter(stale.map(|(short, _)| *short));
        for short in &stale {
            let kept_ms = self.recent.remove(short).map_or(KEPT_MS, |recent| recent.header.kept_ms);
            let sender = *view.copies.senders.entry(*short);
            view.copies.senders.entry(*short).is_needed = false;
            // A peer can learn that the sender has left without getting its messages, from a file.
            // So name the last message, and that peer's readers get a gap.
            if sender.is_needed
                && let Some(copy) = view.copies.at(*short)
                && copy.status == Status::Left
            {
                let id = copy.id.clone();
                self.tell_peers(view, &id, sender, kept_ms);
            }
        }
        stale
    }

    /// Moves the host's own map from the other senders to `own`, after it was read from a file.
    pub(super) fn take_own(&mut self, view: &mut View) {
        let short = view.own_short();
        if self.recent.remove(&short).is_some() {
            view.copies.senders.own = Arc::make_mut(&mut view.copies.senders.others).remove(&short);
        }
    }
}

fn is_evicted(view: &View, short: ShortId) -> bool {
    view.copies.at(short).is_some_and(|copy| copy.status == Status::Evicted)
}

fn remember(view: &mut View, gone: Gone) {
    let all = Arc::make_mut(&mut view.copies.senders.gone);
    if all.len() == MAX_GONE {
        all.remove(all.iter().position(|it| !it.is_needed).unwrap_or(0));
    }
    all.push_back(gone);
}
