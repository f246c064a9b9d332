//! The shared map. Every host may write each of its keys, and the newest write wins.
//!
//! | To learn | Read |
//! |---|---|
//! | what a key is | [`key`] |
//! | what becomes of a write from a peer or a file | [`admission`], then [`incoming`] |
//! | how this host writes | [`writer`] |
//! | how keys are stored, expire and are forgotten | [`keys`], [`remembered`] and [`stubs`] |
//! | why a value does not return after its delete is forgotten | [`ledger`] |
//!
//! This file holds these parts, and passes clock ticks and received messages to them. Hosts forget
//! old deletes, so the *ledger* keeps *spans* (ranges of versions) by which they recognize deleted
//! values. A host that receives such a value sends an *objection*. The value's sender then *sets it
//! aside*: it keeps the value, but neither shows nor gossips it.

mod admission;
mod blocks;
pub(crate) mod incoming;
pub(crate) mod key;
pub(crate) mod key_store;
mod key_table;
pub(crate) mod keys;
pub(crate) mod ledger;
pub(crate) mod losses;
pub(crate) mod own_span;
pub(crate) mod refusal;
mod remembered;
pub(crate) mod sections;
mod spans;
mod stamp;
mod stubs;
pub(crate) mod view;
pub(crate) mod writer;

use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use crate::config::Config;
use crate::ground::Ground;
use crate::ground::clock::{Clock, ClockStep};
use crate::ground::events::Events;
use crate::shared::key::SharedKey;
use crate::shared::keys::{KeyCounts, KeyIndex, Keys, WatchedWrite};
use crate::shared::losses::Losses;
use crate::shared::own_span::OwnId;
use crate::shared::refusal::Refusal;
use crate::shared::remembered::Remembered;
use crate::shared::stamp::version_at;
use crate::shared::view::{SharedRef, SharedView};
use crate::shared::writer::{SharedSink, SharedWriter, Writes};
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{LedgerObjection, LedgerPage, Outline, Span};
use crate::wire::message::{Kind, Message};
use crate::wire::short::{ShortId, shared_short_id};
use crate::wire::time::SharedUsage;

/// The parts of the shared map that snapshots lack. [`SharedView`] has the keys themselves.
#[derive(Debug)]
pub(crate) struct SharedMap {
    index: KeyIndex,
    pub(crate) writes: Writes,
}

impl SharedMap {
    pub(crate) fn new(config: &Config) -> Self {
        let index = KeyIndex::new(config.remembered);
        SharedMap { index, writes: Writes::default() }
    }

    /// Borrows this state together with the keys in `view`, to change the shared map.
    #[inline]
    pub(crate) const fn edit<'a>(
        &'a mut self,
        view: &'a mut SharedView,
        own: OwnId<'a>,
        ground: Ground<'a>,
    ) -> SharedMut<'a> {
        let SharedMap { index, writes } = self;
        SharedMut { keys: Keys::new(view, index, own, ground), writes }
    }

    pub(crate) const fn remembered(&self) -> &Remembered {
        self.index.remembered()
    }

    /// The number of keys that have a value.
    pub(crate) fn len(&self, map: SharedRef<'_>) -> usize {
        self.index.len(map)
    }

    /// How much the keys count towards their limits.
    pub(crate) fn usage(&self, map: SharedRef<'_>) -> SharedUsage {
        SharedUsage {
            permanent_keys: self.remembered().permanent,
            ttl_keys: self.remembered().running_at(map.now_ms()),
            bytes: self.index.value_bytes() as u64,
        }
    }

    pub(crate) const fn counts(&self) -> &KeyCounts {
        &self.index.counts
    }

    pub(crate) const fn dropped_count(&self) -> u64 {
        self.index.losses.dropped
    }

    pub(crate) const fn has_events(&self) -> bool {
        !self.index.events.waiting.is_empty()
    }

    pub(crate) const fn events(&mut self) -> &mut Events<WatchedWrite> {
        &mut self.index.events
    }

    /// Whether the interval `time_ms` is over, even if the host's clock has wrongly jumped ahead.
    pub(crate) fn has_surely_passed(&self, map: SharedRef<'_>, time_ms: Range<u64>) -> bool {
        let version = version_at(Duration::from_millis(time_ms.start));
        self.index.has_surely_expired(map, time_ms.end, version)
    }

    /// Records that a node has started to run the host.
    pub(crate) fn on_node_started(&mut self, map: SharedRef<'_>) {
        self.writes.node_started = Some(map.now());
    }

    /// Returns the section `ledger` for a message that asks a peer to confirm this host's writes. A
    /// peer with the same state adopts the span in it, so a confirmed delete needs no later round.
    pub(crate) fn own_span(&self, map: SharedRef<'_>) -> Option<sections::Section> {
        if self.remembered().ahead_len() > 0 {
            return None;
        }
        sections::of_own_span(map)
    }

    pub(crate) const fn losses(&self) -> &Losses {
        &self.index.losses
    }

    /// The number of writes before the first tick that the program should know of.
    pub(crate) fn untimed_count(&self, map: SharedRef<'_>) -> u64 {
        let mut untimed = self.index.losses.untimed;
        if map.env.is_untimed() {
            // Until the first tick, only the received writes show whether there are real clocks.
            untimed.note_time(map.now_ms());
        }
        untimed.due
    }
}

/// The whole shared map, borrowed for a change.
pub(crate) struct SharedMut<'a> {
    pub(crate) keys: Keys<'a>,
    writes: &'a mut Writes,
}

impl<'a> SharedMut<'a> {
    /// Returns the writer for this host's own sets and deletes.
    #[inline]
    pub(crate) const fn writer<S>(self, sink: &'a mut S) -> SharedWriter<'a, S> {
        SharedWriter { keys: self.keys, writes: self.writes, sink }
    }

    /// Enters a write from a file into the map, as far as the rules in `admission` allow.
    pub(crate) fn adopt(&mut self, stored: &SharedKey<'_>) {
        let short = shared_short_id(self.keys.env().cluster, stored.key);
        // This fails only for a record without an entry, or for a collision of short ids.
        incoming::admit(&mut self.keys, short, stored, None);
    }

    /// Updates the keys for the `clock` that a tick has just set. `before` is the previous clock.
    pub(crate) fn tick(
        &mut self,
        sink: &mut impl SharedSink,
        before: Option<Clock>,
        clock: Clock,
        step: ClockStep,
    ) {
        let keys = &mut self.keys;
        keys.note_expiries();
        if step == ClockStep::First {
            keys.index.losses.untimed.note_time(clock.wall_ms);
        }
        if step != ClockStep::Forward {
            let ahead = keys.withhold_future_writes();
            if !ahead.is_empty() {
                sink.on_clock_jump(clock);
            }
            for key in ahead.into_iter().filter_map(|short| keys.get(short)) {
                sink.on_key_ahead(key);
            }
        }
        keys.release_future_writes();
        keys.forget_surplus();
        keys.review_expired(before.map(|before| before.wall_ms));
        self.settle_ledger();
    }

    /// Prepares to start a round. Returns the objections to send to `peer`, if the peer is known.
    pub(crate) fn begin(&mut self, peer: Option<ShortId>) -> Vec<LedgerObjection> {
        self.settle_ledger();
        match peer {
            Some(peer) => self.take_objections(peer),
            None => Vec::new(),
        }
    }

    /// Prepares for the updates of a message, and for its answer.
    pub(crate) fn prepare(mut self, sink: &'a mut impl SharedSink, message: &Message<'_>) {
        if message.kind == Kind::Syn {
            self.settle_ledger();
        }
        if let Some(objections) = Extensions::objections(message) {
            let mut writer = self.writer(sink);
            for objection in objections {
                writer.accept_objection(objection);
            }
        }
    }

    /// Takes the objections for `peer`, because a message carries them.
    pub(crate) fn take_objections(&mut self, peer: ShortId) -> Vec<LedgerObjection> {
        self.keys.ledger_mut().take_objections(peer)
    }

    /// Records whether the sender has refused a write of this host, and adopts its ledger spans if
    /// that is safe. `has_all` is whether the message has shown that this host lacks no shared
    /// write of the sender.
    pub(crate) fn learn(
        mut self,
        sink: &'a mut impl SharedSink,
        message: &Message<'_>,
        has_all: bool,
    ) {
        if let Some(refused) = message.refused
            && refused.writer == self.keys.own.id
        {
            self.keys.note_refusal(Refusal::new(
                refused.writer,
                message.sender.id,
                refused.ahead_ms,
            ));
        }
        let section = Extensions::ledger(message);
        let heard = &mut self.keys.ledger_mut().heard;
        if message.kind == Kind::SynAck && (section.is_some() || heard.is_some()) {
            *heard = Some(section.map_or(Outline::default(), |section| section.outline));
        }
        let Some(page) = section.and_then(|section| section.page) else { return };
        let may_take = match message.kind {
            Kind::Syn | Kind::Ack => has_all,
            // The responder echoes this host's nonce if this host has all its values without a TTL.
            Kind::SynAck => page.nonce == self.keys.env().nonce,
        };
        if !may_take {
            return;
        }
        // An Ack with a ledger is a push, sent outside of a round. It must stay cheap, so it leaves
        // `settle_ledger` to the next tick or round.
        let must_settle = message.kind != Kind::Ack;
        self.take_page(sink, page.decoded(), must_settle);
    }

    /// Takes over a page of the ledger of a peer, whose values without a TTL this host all has.
    pub(crate) fn take_page(
        mut self,
        sink: &'a mut impl SharedSink,
        page: LedgerPage<Vec<Span>>,
        must_settle: bool,
    ) {
        self.inherit_ledger(page.forgotten, page.spans.iter().copied());
        if must_settle {
            self.settle_ledger();
        }
        let mut writer = self.writer(sink);
        for span in page.spans {
            writer.review_set_aside(span);
        }
    }

    /// Takes over a part of the ledger of a peer or a file.
    pub(crate) fn inherit_ledger(&mut self, forgotten: u64, spans: impl Iterator<Item = Span>) {
        let map = self.keys.read();
        let spans: Vec<Span> = spans.filter(|span| map.too_far_ahead(span.to).is_none()).collect();
        self.keys.ledger_mut().inherit(forgotten, spans.into_iter());
    }

    /// Brings the ledger up to date, before it is sent or stored.
    fn settle_ledger(&mut self) {
        let is_doubtful = self.keys.remembered().ahead_len() > 0;
        if self.keys.read().has_ledger() {
            let ledger = self.keys.ledger_mut();
            ledger.is_doubtful = is_doubtful;
            ledger.settle();
        }
    }
}

#[cfg(test)]
mod tests;
