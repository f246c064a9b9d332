//! Writes the program's messages into this host's own map, and deletes them when they are old.
//!
//! Two further keys go with them. The *header* names the sending process, or *origin*. The *marker*
//! names the last message, so that a receiver notices a loss even after the deletes. A *stamp* is
//! the sequence number and the send time of a message. A *tick* tells the host the time.

use alloc::vec::Vec;

use crate::data::Data;
use crate::error::{Error, Limit};
use crate::maps::senders::{EVER_MS, LEAP_MS, MessageSender, SenderClock};
use crate::messages::envelope::{Content, Envelope, Header, ShutdownStage, key_index, message_key};
use crate::messages::keys::{Kept, MessageKeys};
use crate::state::view::View;
use crate::wire::ages::{MessageStamp, Reading};
use crate::wire::entry::Op;
use crate::wire::reserved::{self, HEADER, MARKER};
use crate::wire::short::keyed_hash;

/// The maximum size of the kept messages. A quarter of `participant_bytes` applies if that is less.
const MAX_BYTES: u64 = 16 << 20;

#[derive(Debug, Default)]
pub(crate) struct Poster {
    /// The origin of the messages, unless the map has one from an earlier process.
    origin: u64,
    keys: MessageKeys,
    /// The stamp of the last message.
    last: MessageStamp,
    /// The version of the last message of this process, or 0.
    posted: u64,
    /// How far the host's shutdown has come, as the marker tells. A new message resets it.
    stage: ShutdownStage,
    /// The longest time between two ticks in which a message was sent.
    lag_ms: u64,
}

impl Poster {
    pub(super) fn new(view: &View) -> Self {
        Poster {
            origin: keyed_hash(view.env.nonce, view.generation(), view.id()),
            ..Poster::default()
        }
    }

    pub(crate) fn has_messages(&self) -> bool {
        !self.keys.is_empty()
    }

    pub(crate) const fn posted(&self) -> u64 {
        self.posted
    }

    /// Writes a message. Returns its origin and its stamp.
    pub(super) fn post(
        &mut self,
        data: &mut Data,
        content: Content<'_>,
        kept_ms: u64,
    ) -> Result<(u64, MessageStamp), Error> {
        data.writer().check_writable()?;
        let limits = &data.state.env.config.limits;
        let topic_len = content.topic.len() as u64;
        let max_bytes = MAX_BYTES.min(limits.participant_bytes / 4) as usize;
        let max_len = limits.value_bytes.saturating_sub(Content::OVERHEAD as u64 + topic_len);
        Limit::KeyBytes.check(topic_len.max(MARKER.len() as u64), 0, limits.key_bytes)?;
        Limit::ValueBytes.check(content.value.len() as u64, 0, max_len)?;

        self.report_lost(data);
        let own = match data.state.copies.senders.own {
            Some(own) if self.has_messages() && self.last.generation == data.own().generation => {
                own
            }
            _ => self.begin(data, kept_ms)?,
        };
        let generation = data.own().generation;
        let number = self.last.number + 1;
        let stamp = MessageStamp {
            generation,
            number,
            sent_us: own.clock.read(data.state.moment()).now_us,
        };
        let mut value = Vec::with_capacity(Content::OVERHEAD + content.value.len());
        stamp.put(&mut value);
        content.put(&mut value);
        let now_ms = data.state.env.elapsed_ms;
        let (index, dropped) =
            self.keys.choose(value.len(), max_bytes, now_ms.checked_sub(kept_ms));
        self.posted =
            data.writer().write_all(&[Op { key: &message_key(index), value: Some(&value) }])?;
        // Only a node reads the clock itself. Other hosts stamp the time of the last tick, so
        // assume the greatest error until the next tick.
        let lag_ms = if data.state.env.is_node() { 0 } else { LEAP_MS };
        let clock = own.clock.with_lag(lag_ms);
        data.state.view.copies.senders.own =
            Some(MessageSender { stamped: self.posted, clock, ..own });
        self.keys.fill(index, value.len(), now_ms);
        self.last = stamp;
        self.stage = ShutdownStage::Running;
        self.delete_oldest(data, dropped.saturating_sub(1));
        Ok((own.origin, stamp))
    }

    /// Writes the header and the marker, if they are missing. The map lacks them at first, and when
    /// the host rejoins after it has departed.
    #[cold]
    fn begin(&mut self, data: &mut Data, kept_ms: u64) -> Result<MessageSender, Error> {
        let now = data.state.moment();
        let origin = self.origin;
        let clock =
            SenderClock::new(Reading { now_us: now.wall_us, lag_ms: 0, steady_ms: EVER_MS }, now);
        let own = *data.state.view.copies.senders.own.get_or_insert(MessageSender {
            origin,
            clock,
            ..MessageSender::default()
        });
        let header = Header { origin: own.origin, kept_ms }.text();
        let op = Op { key: &HEADER, value: Some(header.as_bytes()) };
        let has_marker = data.own().has_marker(&data.state.copies.hasher);
        let written =
            data.own().log.get(&HEADER, &data.state.copies.hasher).and_then(|it| it.value);
        // Receivers need the header before any message, so change it only while the map has none.
        if !has_marker || written != op.value && !self.has_messages() {
            data.writer().write_all(&[op])?;
            if self.last.number == 0 {
                self.last = MessageStamp {
                    generation: data.own().generation,
                    number: 0,
                    sent_us: now.wall_us,
                };
            }
            (self.keys, self.stage) = Default::default();
            self.mark(data, ShutdownStage::Running)?;
        }
        Ok(own)
    }

    /// Writes the marker with at least `stage`, if the host has ever sent a message. This triggers
    /// no compaction, because receivers expect a `Leave` entry to follow the marker directly.
    pub(super) fn mark(&mut self, data: &mut Data, stage: ShutdownStage) -> Result<(), Error> {
        let Some(own) = data.state.copies.senders.own else { return Ok(()) };
        data.writer().check_writable()?;
        let mut value = Vec::new();
        self.last.put(&mut value);
        self.stage = self.stage.max(stage);
        value.push(self.stage as u8);
        let stamped = data.writer().write_alone(&[Op { key: &MARKER, value: Some(&value) }])?;
        data.state.view.copies.senders.own = Some(MessageSender { stamped, ..own });
        Ok(())
    }

    /// Notes for the next marker that all members have confirmed the last marker.
    pub(crate) fn note_delivered(&mut self) {
        if self.stage == ShutdownStage::Closing {
            self.stage = ShutdownStage::Delivered;
        }
    }

    /// Records that a tick is about to advance the clock by `step_ms`. The send times of messages
    /// since the previous tick can be too early by that much.
    pub(super) fn before_step(&mut self, data: &mut Data, step_ms: u64) {
        let Some(own) = data.state.view.copies.senders.own.as_mut() else { return };
        if own.clock.lag_ms() == LEAP_MS {
            self.lag_ms = self.lag_ms.max(step_ms).min(LEAP_MS);
            own.clock = own.clock.with_lag(self.lag_ms);
        }
    }

    /// Deletes the messages that this host has sent up to the elapsed time `until_ms`.
    pub(super) fn delete_until(&mut self, data: &mut Data, until_ms: u64) {
        let (count, is_all) = self.keys.sent_by(until_ms);
        if count == 0 || data.writer().check_writable().is_err() {
            return;
        }
        // The last message may go only when the marker names it.
        if is_all && self.mark(data, self.stage).is_err() {
            return;
        }
        self.delete_oldest(data, count);
        if is_all {
            (self.keys, self.lag_ms) = Default::default();
        }
    }

    fn delete_oldest(&mut self, data: &mut Data, count: usize) {
        for _ in 0..count {
            let Some(index) = self.keys.drop_oldest() else { break };
            // This fails only if the host has run out of versions.
            let _ = data.writer().write_all(&[Op { key: &message_key(index), value: None }]);
        }
    }

    /// Continues the numbers and the keys of the messages that a restored map has.
    pub(super) fn adopt(&mut self, data: &Data) {
        let Some(own) = data.state.copies.senders.own else { return };
        let log = &data.own().log;
        let clock = own.clock.read(data.state.moment());
        let stamps = log.after(0).filter_map(|entry| Some(Envelope::of(&entry)?.stamp));
        self.last = stamps.max().unwrap_or(self.last);
        // A forged file must not make the next number too large for a varint.
        self.last.number %= 1 << 62;
        self.keys = MessageKeys::of(log.after(0).filter_map(|entry| {
            let (key, value) = reserved::set_by(&entry)?;
            let age_ms = clock.age_us(reserved::stamp_of(&entry)?) / 1000;
            let sent_ms = data.state.env.elapsed_ms.saturating_sub(age_ms);
            Some(Kept { index: key_index(key)?, bytes: value.len(), sent_ms })
        }));
    }

    /// Gives all readers a gap if the map was restored into a new generation, because the earlier
    /// process may have sent later messages. The marker then names a message that nobody has.
    pub(super) fn report_lost(&mut self, data: &mut Data) {
        let generation = data.own().generation;
        if self.posted == 0
            && self.last.generation < generation
            && let Some(own) = data.state.copies.senders.own
            && data.writer().check_writable().is_ok()
        {
            let sent_us = own.clock.read(data.state.moment()).now_us;
            self.last = MessageStamp { generation, number: self.last.number + 1, sent_us };
            // This fails only if the map is full, or has run out of versions.
            let _ = self.mark(data, ShutdownStage::Running);
        }
    }

    /// Replaces an origin from a file after the host has changed its id. The other process, which
    /// keeps the id, may have the same origin from a copy of that file.
    pub(super) fn on_renamed(&mut self, data: &mut Data, kept_ms: u64) {
        if let Some(own) = &mut data.state.view.copies.senders.own
            && own.origin != self.origin
        {
            own.origin = self.origin;
            self.delete_until(data, u64::MAX);
            if data.writer().check_writable().is_ok() {
                // If this fails, the next message tries again.
                let _ = self.begin(data, kept_ms);
            }
        }
    }
}
