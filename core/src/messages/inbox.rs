//! Turns the envelopes in the copies of other participants into messages and gaps for the readers.
//!
//! A log brings its entries in order, and omits those that were replaced. So each message arrives
//! once, and a missing number is a gap.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::maps::copy::Replica;
use crate::maps::status::Status;
use crate::messages::envelope::{Content, Envelope, Stamp};
use crate::messages::queues::Queues;
use crate::state::view::View;
use crate::wire::reserved::{self, MARKER};
use crate::wire::short::ShortId;

#[derive(Debug, Default)]
pub(super) struct Inbox {
    pub(super) queues: Queues,
    /// Whether the host's node is not ready yet. What it receives can then be older than a reader.
    pub(super) is_searching: bool,
    /// The last stamp of each sender.
    stamps: BTreeMap<ShortId, Stamp>,
    /// The senders whose copies may hold messages, each with the time of the last arrival.
    arrivals: BTreeMap<ShortId, u64>,
}

impl Inbox {
    /// Delivers the messages of a copy after the version `before`.
    pub(super) fn on_updates(&mut self, view: &View, short: ShortId, copy: &Replica, before: u64) {
        let (own, hasher) = (view.id(), &view.hasher);
        let mut values = copy.log.after(before).filter_map(|it| reserved::set_by(&it)).peekable();
        if values.peek().is_some() {
            self.arrivals.insert(short, view.elapsed_ms);
            let envelopes = values.filter_map(|(key, value)| Envelope::read(key, value).ok());
            let last = self.stamps.entry(short).or_default();
            for Envelope { stamp, content, .. } in envelopes {
                let expected = last.next_in(stamp.generation);
                if (stamp.generation, stamp.number) < (last.generation, expected) {
                    continue;
                }
                *last = stamp;
                let sent_us = if self.is_searching { stamp.sent_us } else { u64::MAX };
                if stamp.number.saturating_add(content.is_none().into()) > expected {
                    self.queues.add_gap(&copy.id, sent_us);
                }
                if let Some(content) = content.filter(|it| it.member.is_empty() || it.member == own)
                {
                    self.queues.add(&copy.id, content, sent_us);
                }
            }
        }
        // A sender's marker comes right before its `Leave`. An earlier release passes on only that.
        let marker = (copy.status == Status::Left).then(|| copy.log.get(&MARKER, hasher)).flatten();
        if marker.is_some_and(|it| (it.version + 1).max(before + 2) < copy.max_version) {
            self.queues.add_gap(&copy.id, u64::MAX);
        }
    }

    /// Reports that the last messages of a process are unknown. A node that searches learns of many
    /// that have ended long ago, so only the senders count then.
    #[cold]
    pub(super) fn on_broken_off(&mut self, short: ShortId, id: &[u8]) {
        let last_us = self.stamps.get(&short).map_or(0, |last| last.sent_us);
        self.queues.add_gap(id, if self.is_searching { last_us } else { u64::MAX });
    }

    /// Delivers a message of this host to its own readers.
    pub(super) fn on_sent(&mut self, view: &View, content: Content<'_>) {
        if content.member.is_empty() || content.member == view.id() {
            self.queues.add(view.id(), content, u64::MAX);
        }
    }

    /// Takes note of the messages in the copies that come from a file.
    pub(super) fn adopt(&mut self, view: &View) {
        for (short, copy) in view.others().filter(|(_, copy)| copy.has_marker(&view.hasher)) {
            let stamps = copy.log.after(0).filter_map(|it| Some(Envelope::of(&it)?.stamp));
            let last = self.stamps.entry(short).or_default();
            *last = stamps.fold(*last, Stamp::max);
            self.arrivals.insert(short, view.elapsed_ms);
        }
    }

    /// Returns the senders that have gone, if their last message has arrived by `until_ms`. Each is
    /// returned once.
    pub(super) fn take_stale(&mut self, view: &View, until_ms: u64) -> Vec<ShortId> {
        let mut stale = Vec::new();
        self.arrivals.retain(|short, at| {
            let is_stale = *at <= until_ms && !view.at(*short).is_some_and(Replica::is_running);
            stale.extend(is_stale.then_some(*short));
            !is_stale
        });
        stale
    }

    pub(super) fn forget(&mut self, short: ShortId) {
        self.stamps.remove(&short);
        self.arrivals.remove(&short);
    }
}
