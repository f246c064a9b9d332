//! Turns the envelopes in the copies of other participants into messages and gaps for the readers.
//!
//! A log brings its entries in order, and omits those that were replaced. So each message arrives
//! once, and a missing number is a gap.

pub(crate) mod glue;
pub(crate) mod message;
pub(crate) mod queues;
pub(crate) mod slots;

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::maps::copy::Replica;
use crate::maps::log::index::KeyHasher;
use crate::maps::status::Status;
use crate::messages::queues::Queues;
use crate::wire::envelope::{Envelope, MARKER, Stamp};
use crate::wire::short::ShortId;

#[derive(Debug, Default)]
pub(crate) struct Inbox {
    pub(crate) queues: Queues,
    /// Whether the host's node is not ready yet. What it receives can then be older than a reader.
    pub(crate) is_searching: bool,
    /// The last stamp of each sender.
    stamps: BTreeMap<ShortId, Stamp>,
    /// The senders whose copies may hold messages, each with the time of the last arrival.
    arrivals: BTreeMap<ShortId, u64>,
}

impl Inbox {
    /// Delivers the messages of a copy after the version `before`. `own` is this host's id.
    pub(crate) fn on_updates(
        &mut self,
        (short, copy): (ShortId, &Replica),
        before: u64,
        (own, hasher): (&[u8], &KeyHasher),
        now_ms: u64,
    ) {
        let mut envelopes = copy.log.after(before).filter_map(|it| Envelope::of(&it)).peekable();
        if envelopes.peek().is_some() {
            self.arrivals.insert(short, now_ms);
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
    pub(crate) fn on_broken_off(&mut self, short: ShortId, id: &[u8]) {
        let last_us = self.stamps.get(&short).map_or(0, |last| last.sent_us);
        self.queues.add_gap(id, if self.is_searching { last_us } else { u64::MAX });
    }

    /// Takes note of the messages in a copy that comes from a file.
    pub(crate) fn adopt(&mut self, short: ShortId, stamp: Stamp, now_ms: u64) {
        let last = self.stamps.entry(short).or_default();
        *last = stamp.max(*last);
        self.arrivals.insert(short, now_ms);
    }

    /// Returns the senders whose last message has arrived by `until_ms`, and that `is_gone`
    /// accepts. Each is returned once.
    pub(crate) fn take_stale(
        &mut self,
        until_ms: u64,
        is_gone: impl Fn(ShortId) -> bool,
    ) -> Vec<ShortId> {
        let mut stale = Vec::new();
        self.arrivals.retain(|short, at| {
            let is_stale = *at <= until_ms && is_gone(*short);
            stale.extend(is_stale.then_some(*short));
            !is_stale
        });
        stale
    }

    pub(crate) fn forget(&mut self, short: ShortId) {
        self.stamps.remove(&short);
        self.arrivals.remove(&short);
    }
}
