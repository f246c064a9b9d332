//! Turns the envelopes in the copies of other participants into messages and gaps for the readers.
//!
//! A log brings its entries in order. So a number that is not above its origin's position is a
//! repeat, and a missing number is a gap.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::ground::membership::Status;
use crate::maps::copy::Replica;
use crate::maps::senders::{Gone, Sender, SenderClock};
use crate::messages::envelope::{Content, Envelope, Header, KEPT_MS, Stage};
use crate::messages::positions::Positions;
use crate::messages::queues::Queues;
use crate::messages::start::{Arrival, Start, Verdict};
use crate::state::view::View;
use crate::wire::ages::{Omitted, Stamp};
use crate::wire::reserved::MARKER;
use crate::wire::short::ShortId;

/// The maximum number of senders that are remembered as gone.
const MAX_GONE: usize = 1024;

/// A peer that was out of touch for longer than this is not told of the senders that are gone.
pub(super) const GONE_US: u64 = 3_600_000_000;

/// A sender whose messages have lately arrived.
#[derive(Clone, Copy, Debug)]
struct Recent {
    generation: u64,
    header: Header,
    stage: Stage,
    /// The uptime at which the copy loses its slots. Its owner may never delete them.
    until_us: u64,
}

#[derive(Debug, Default)]
pub(super) struct Inbox {
    pub(super) queues: Queues,
    positions: Positions,
    recent: BTreeMap<ShortId, Recent>,
    /// The uptime at the last failure of a member. No sender has asked that one for a confirmation.
    failed_us: Option<u64>,
}

impl Inbox {
    /// Delivers the messages of a copy after the version `before`. They follow the `omitted` ones.
    pub(super) fn on_updates(
        &mut self,
        view: &mut View,
        (short, copy, before): (ShortId, &Replica, u64),
        arrival: Arrival,
        omitted: Option<Omitted>,
    ) {
        let mut held = copy
            .log
            .after(before)
            .filter_map(|it| Some((it.version, Envelope::of(&it)?)))
            .peekable();
        // The updates may only have totals.
        if omitted.is_none()
            && held.peek().is_none()
            && view.copies.message_sender(short).is_some_and(|it| it.stamped > 0)
        {
            return;
        }
        // One further message brings no new header.
        let is_next =
            held.peek().is_some_and(|it| it.1.content.is_some()) && copy.max_version == before + 1;
        let known = self.recent.get(&short).filter(|_| is_next).map(|recent| recent.header);
        let header @ Header { origin, kept_ms } =
            known.unwrap_or_else(|| Header::of(copy, short, &view.copies.hasher));
        let origin = omitted.map_or(origin, |omitted| omitted.origin);
        let (own, queues, position) = (view.id(), &mut self.queues, self.positions.of(origin));
        let skipped = omitted.map(|Omitted { version, stamp, .. }| {
            (version, Envelope { stamp, content: None, stage: Stage::Running })
        });
        let (mut stamped, mut stage) = (0, Stage::Running);
        for (version, envelope) in skipped.into_iter().chain(held) {
            let Envelope { stamp, content, .. } = envelope;
            (stamped, stage) = (stamped.max(version), envelope.stage);
            if !position.is_before(stamp) || stamp.generation > copy.generation {
                continue;
            }
            let judge = |start: &Start| start.judge(stamp, &arrival);
            if content.is_none() || position.has_gap_to(stamp, origin == short) {
                queues.add_gap(&copy.id, judge);
            }
            if let Some(content) = content.filter(|it| it.is_for(own)) {
                queues.add(&copy.id, content, judge);
            }
            position.last = stamp;
        }

        let now_us = arrival.now.uptime_us;
        let left_us = (2000 * kept_ms).saturating_sub(arrival.clock.age_us(position.last));
        let is_cluster_whole = self.failed_us.is_none_or(|at| at + 1000 * kept_ms < now_us);
        let recent =
            Recent { generation: copy.generation, header, stage, until_us: now_us + left_us };
        self.recent.insert(short, recent);
        if !view.copies.senders.gone.is_empty() && view.copies.senders.entry(short).stamped == 0 {
            // The process has only begun a new generation.
            Arc::make_mut(&mut view.copies.senders.gone).retain(|gone| gone.last.origin != origin);
        }
        let sender = view.copies.senders.entry(short);
        (sender.origin, sender.clock) = (origin, SenderClock::new(arrival.clock, arrival.now));
        (sender.stamped, sender.has_messages) = (sender.stamped.max(stamped), true);
        sender.is_delivered = stage == Stage::Delivered && is_cluster_whole;
        sender.is_needed = left_us > 0 && !sender.is_delivered;
        let all_omitted =
            sender.omitted.into_iter().chain(omitted.filter(|it| before < it.version));
        sender.omitted = all_omitted.max_by_key(|it| it.version).map(|it| Omitted { origin, ..it });
        self.positions.keep_bounded(&view.copies.senders);
    }

    /// Reports a `Leave` that has come without the marker before it. A file and an earlier release
    /// pass on only the `Leave`.
    pub(super) fn check_leave(&mut self, view: &View, copy: &Replica, before: u64) {
        let marker =
            (copy.status == Status::Left).then(|| copy.log.get(&MARKER, &view.copies.hasher));
        if marker.flatten().is_some_and(|it| (it.version + 1).max(before + 2) < copy.max_version) {
            self.report(&copy.id);
        }
    }

    /// Whether the host has not seen the last of these messages.
    pub(super) fn lacks(&mut self, omitted: Omitted) -> bool {
        self.positions.of(omitted.origin).is_before(omitted.stamp)
    }

    /// Gives every reader a gap.
    pub(super) fn report(&mut self, sender: &[u8]) {
        self.queues.add_gap(sender, |_| Verdict::New);
    }

    /// Reports that the last messages of a process are unknown, unless it has said which they are.
    /// If it `may_be_long_gone`, only its known messages show whether it has met a reader.
    pub(super) fn on_broken_off(
        &mut self,
        view: &View,
        short: ShortId,
        id: &[u8],
        may_be_long_gone: bool,
    ) {
        let now = view.moment();
        if view
            .copies
            .at(short)
            .is_some_and(|copy| copy.status == Status::Present && !copy.is_running())
        {
            self.failed_us = Some(now.uptime_us);
        } else if self.recent.get(&short).is_some_and(|it| it.stage > Stage::Running) {
            return;
        }
        if self.has_moved(view, short) {
            return;
        }
        if !may_be_long_gone {
            self.report(id);
        } else if let Some(sender) = view.copies.message_sender(short) {
            let (last, clock) = (self.positions.of(sender.origin).last, sender.clock.read(now));
            let arrival = Arrival { now, clock, acquaintance_ms: 0 };
            self.queues.add_gap(id, |start| start.judge(last, &arrival));
        }
    }

    /// Whether the process of a map goes on under another id.
    pub(super) fn has_moved(&self, view: &View, short: ShortId) -> bool {
        let origin = |short| view.copies.message_sender(short).map(|sender| sender.origin);
        self.recent.get(&short).is_some_and(|former| {
            let mut later = self.recent.iter().filter(|(_, it)| it.generation > former.generation);
            later.any(|(other, _)| origin(*other) == origin(short))
        })
    }

    /// Remembers the last message of a map that is gone, for the peers that have missed it.
    pub(super) fn on_removed(&mut self, view: &mut View, short: ShortId, id: &[u8]) {
        let Some(sender) = view.copies.senders.others.get(&short).copied() else { return };
        Arc::make_mut(&mut view.copies.senders.others).remove(&short);
        let (recent, position) = (self.recent.remove(&short), self.positions.of(sender.origin));
        let kept_ms = recent.map_or(KEPT_MS, |recent| recent.header.kept_ms);
        position.until_us = view.moment().uptime_us + 10_000 * kept_ms + GONE_US;
        self.tell_peers(view, id, sender, kept_ms);
    }

    fn tell_peers(&mut self, view: &mut View, id: &[u8], sender: Sender, kept_ms: u64) {
        let Sender { origin, clock, is_delivered, .. } = sender;
        let last = Omitted { origin, stamp: self.positions.of(origin).last, version: 0 };
        if last.stamp.number > 0 {
            let (is_needed, until_us) = (!is_delivered, view.moment().uptime_us + 2000 * kept_ms);
            remember(view, Gone { id: id.into(), clock, last, is_needed, until_us });
        }
    }

    /// Handles a peer's word that a map with messages up to `last` is gone.
    pub(super) fn on_gone(
        &mut self,
        view: &mut View,
        id: &[u8],
        last: Omitted,
        arrival: Arrival,
        kept_ms: u64,
    ) {
        let position = self.positions.of(last.origin);
        position.until_us =
            position.until_us.max(arrival.now.uptime_us + 10_000 * kept_ms + GONE_US);
        if position.is_before(last.stamp) && position.reported < last.stamp {
            position.reported = last.stamp;
            self.queues.add_gap(id, |start| start.judge(last.stamp, &arrival));
            if arrival.clock.age_us(last.stamp) < arrival.now.uptime_us.max(2000 * kept_ms) {
                let clock = SenderClock::new(arrival.clock, arrival.now);
                let is_needed = arrival.clock.age_us(last.stamp) <= arrival.now.uptime_us;
                remember(
                    view,
                    Gone {
                        id: id.into(),
                        clock,
                        last,
                        is_needed,
                        until_us: arrival.now.uptime_us + 1000 * kept_ms,
                    },
                );
            }
        }
        self.positions.keep_bounded(&view.copies.senders);
    }

    /// Delivers a message of this host to its own readers.
    pub(super) fn on_sent(&mut self, view: &View, content: Content<'_>, origin: u64, stamp: Stamp) {
        self.positions.of(origin).last = stamp;
        if content.is_for(view.id()) {
            self.queues.add(view.id(), content, |_| Verdict::New);
        }
    }

    /// Returns the senders whose messages have all become old. Each is returned once.
    pub(super) fn take_stale(&mut self, view: &mut View) -> Vec<ShortId> {
        let now_us = view.copies.senders.ticked.uptime_us;
        self.positions.prune(&view.copies.senders, now_us);
        let stale = self.recent.iter().filter(|(_, recent)| recent.until_us <= now_us);
        let stale = Vec::from_iter(stale.map(|(short, _)| *short));
        for short in &stale {
            let kept_ms = self.recent.remove(short).map_or(KEPT_MS, |recent| recent.header.kept_ms);
            let sender = *view.copies.senders.entry(*short);
            view.copies.senders.entry(*short).is_needed = false;
            // A file and an earlier release pass on a departure without its messages.
            let copy =
                view.copies.at(*short).filter(|it| it.status == Status::Left && sender.is_needed);
            if let Some(id) = copy.map(|copy| copy.id.clone()) {
                self.tell_peers(view, &id, sender, kept_ms);
            }
        }
        stale
    }

    /// Takes the record of the host's own map out of those of the other senders.
    pub(super) fn take_own(&mut self, view: &mut View) {
        let short = view.own_short();
        if self.recent.remove(&short).is_some() {
            view.copies.senders.own = Arc::make_mut(&mut view.copies.senders.others).remove(&short);
        }
    }
}

fn remember(view: &mut View, gone: Gone) {
    let all = Arc::make_mut(&mut view.copies.senders.gone);
    if all.len() == MAX_GONE {
        all.remove(all.iter().position(|it| !it.is_needed).unwrap_or(0));
    }
    all.push_back(gone);
}
