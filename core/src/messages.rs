//! Sends and reads messages. A message is an update of the host's own map, under a reserved key.
//!
//! The log gives it order, repair and forwarding. A host that joins the log late, or falls too far
//! behind, finds a jump in the numbers. The *marker* shows it such a jump at the end.

pub(crate) mod delivery;
mod envelope;
mod inbox;
pub(crate) mod queues;
mod slots;

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::data::Data;
use crate::error::{Error, Limit};
use crate::maps::status::Status;
use crate::messages::delivery::Delivery;
use crate::messages::envelope::{Content, Envelope, Stamp};
use crate::messages::inbox::Inbox;
use crate::messages::queues::ReaderId;
use crate::messages::slots::{KEPT_MS, Slots};
use crate::state::events::Event;
use crate::state::view::View;
use crate::wire::entry::Op;
use crate::wire::reserved::{self, MARKER};

/// A host keeps this many bytes of its messages, or a quarter of `participant_bytes`.
const MAX_BYTES: u64 = 16 << 20;

/// The age at which a host deletes an own message, unless it has reused the slot.
const DELETED_MS: u64 = KEPT_MS + 10_000;

/// The age at which a host drops the messages of a sender that has gone.
const DROPPED_MS: u64 = DELETED_MS + 10_000;

#[derive(Debug, Default)]
pub(crate) struct Messages {
    inbox: Inbox,
    /// `None` unless the host has sent messages.
    slots: Option<Box<Slots>>,
    /// Whether the host has looked for messages in the state with which it has started.
    has_adopted: bool,
}

impl Messages {
    /// Whether this part needs the events of a key.
    #[inline]
    pub(crate) fn watches(key: &[u8]) -> bool {
        reserved::is_reserved(key)
    }

    pub(crate) fn on_event(&mut self, view: &View, event: &Event) {
        match event {
            Event::Advanced { short, copy, from } => {
                self.inbox.on_updates(view, *short, copy, *from)
            }
            Event::BrokenOff { short, id } => self.inbox.on_broken_off(*short, id),
            Event::Removed(short) => self.inbox.forget(*short),
            Event::SharedSet { .. } | Event::Stranger { .. } => {}
        }
    }

    /// Deletes this host's messages after a rename. Readers would get them again, from the new id.
    pub(crate) fn on_renamed(&mut self, data: &mut Data) {
        if !self.is_searching() {
            self.delete_until(data, u64::MAX);
        }
    }

    pub(crate) fn broadcast(
        &mut self,
        data: &mut Data,
        topic: &[u8],
        value: &[u8],
    ) -> Result<(), Error> {
        self.post(data, Content { member: &[], topic, value })
    }

    pub(crate) fn send(
        &mut self,
        data: &mut Data,
        member: &[u8],
        topic: &[u8],
        value: &[u8],
    ) -> Result<(), Error> {
        let copy = data.state.participant(member).filter(|it| it.status() == Status::Present);
        copy.ok_or(Error::UnknownParticipant)?;
        self.post(data, Content { member, topic, value })
    }

    pub(crate) fn subscribe(&mut self, data: &mut Data, prefix: &[u8]) -> ReaderId {
        self.adopt(data);
        let now_us = now_us(data);
        self.inbox.queues.open(prefix, now_us)
    }

    pub(crate) fn unsubscribe(&mut self, reader: ReaderId) {
        self.inbox.queues.close(reader);
    }

    pub(crate) fn take(&mut self, reader: ReaderId, limit: usize) -> Vec<Delivery> {
        self.inbox.queues.take(reader, limit)
    }

    pub(crate) fn has_own(&self) -> bool {
        self.slots.as_ref().is_some_and(|slots| !slots.is_empty())
    }

    pub(crate) const fn set_searching(&mut self, is_searching: bool) {
        self.inbox.is_searching = is_searching;
    }

    pub(crate) const fn is_searching(&self) -> bool {
        self.inbox.is_searching
    }

    fn post(&mut self, data: &mut Data, content: Content<'_>) -> Result<(), Error> {
        data.writer().check_writable()?;
        let (limits, topic_len) = (&data.state.config.limits, content.topic.len() as u64);
        let max_bytes = MAX_BYTES.min(limits.participant_bytes / 4) as usize;
        let max_len = limits.value_bytes.saturating_sub(Content::OVERHEAD as u64 + topic_len);
        Limit::KeyBytes.check(topic_len.max(MARKER.len() as u64), 0, limits.key_bytes)?;
        Limit::ValueBytes.check(content.value.len() as u64, 0, max_len)?;
        self.adopt(data);

        let (generation, now_ms) = (data.own().generation, data.state.elapsed_ms);
        let last = self.slots.get_or_insert_default().last;
        let stamp = Stamp { generation, number: last.next_in(generation), sent_us: now_us(data) };
        if stamp.number == 1 && !has_marker(data) {
            write_marker(data, Stamp { number: 0, ..stamp })?;
        }
        let mut value = Vec::with_capacity(Content::OVERHEAD + content.value.len());
        stamp.put(&mut value);
        content.put(&mut value);
        let slots = self.slots.get_or_insert_default();
        let (slot, dropped) = slots.choose(value.len(), max_bytes, now_ms);
        data.writer().write_all(&[Op { key: &envelope::slot_key(slot), value: Some(&value) }])?;
        let slots = self.slots.get_or_insert_default();
        slots.fill(slot, value.len(), now_ms);
        slots.last = stamp;
        self.delete_oldest(data, dropped.saturating_sub(1));
        self.inbox.on_sent(&data.state, content);
        Ok(())
    }

    /// Writes the marker, if the host has ever sent a message.
    pub(crate) fn mark_last(&mut self, data: &mut Data) -> Result<(), Error> {
        self.adopt(data);
        let last = self.slots.as_ref().map(|slots| slots.last).filter(|_| has_marker(data));
        last.map_or(Ok(()), |last| write_marker(data, last))
    }

    /// Deletes this host's old messages, and drops those of the senders that have gone.
    pub(crate) fn tick(&mut self, data: &mut Data) {
        self.adopt(data);
        let now_ms = data.state.elapsed_ms;
        if let Some(until_ms) = now_ms.checked_sub(DROPPED_MS) {
            for short in self.inbox.take_stale(&data.state, until_ms) {
                data.copies.retain(&mut data.state, short, |entry| !reserved::has_data(entry));
            }
        }
        now_ms.checked_sub(DELETED_MS).into_iter().for_each(|it| self.delete_until(data, it));
    }

    /// Deletes the messages that this host has sent by a time.
    fn delete_until(&mut self, data: &mut Data, until_ms: u64) {
        let Some((count @ 1.., is_all)) = self.slots.as_ref().map(|it| it.sent_by(until_ms)) else {
            return;
        };
        if data.writer().check_writable().is_ok() && (!is_all || self.mark_last(data).is_ok()) {
            self.delete_oldest(data, count);
            self.slots.iter_mut().filter(|_| is_all).for_each(|slots| slots.clear());
        }
    }

    fn delete_oldest(&mut self, data: &mut Data, count: usize) {
        for _ in 0..count {
            let slot = self.slots.as_mut().and_then(|slots| slots.drop_oldest());
            slot.into_iter().for_each(|slot| delete_slot(data, &envelope::slot_key(slot)));
        }
    }

    /// Continues after the messages of a file or a snapshot, and deletes the own ones.
    fn adopt(&mut self, data: &mut Data) {
        if core::mem::replace(&mut self.has_adopted, true) {
            return;
        }
        self.inbox.adopt(&data.state);
        if !has_marker(data) {
            return;
        }
        let all = || data.own().log.after(0).filter_map(|entry| Envelope::of(&entry));
        let last = all().map(|it| it.stamp).max().unwrap_or_default();
        let keys =
            Vec::from_iter(all().filter(|it| it.content.is_some()).map(|it| it.key.to_vec()));
        self.slots.get_or_insert_default().last = last;
        if !keys.is_empty() && write_marker(data, last).is_ok() {
            keys.iter().for_each(|key| delete_slot(data, key));
        }
    }
}

fn has_marker(data: &Data) -> bool {
    data.own().has_marker(&data.state.hasher)
}

fn now_us(data: &Data) -> u64 {
    u64::try_from(data.state.shared_time().as_micros()).unwrap_or(u64::MAX)
}

/// Writes the marker without a compaction, so that a `Leave` can follow at once.
fn write_marker(data: &mut Data, stamp: Stamp) -> Result<(), Error> {
    data.writer().check_writable()?;
    let mut value = Vec::new();
    stamp.put(&mut value);
    let ops = [Op { key: &MARKER, value: Some(&value) }];
    data.writer().write_alone(&ops).map(drop)
}

fn delete_slot(data: &mut Data, key: &[u8]) {
    // This fails only if the host has run out of versions.
    let _ = data.writer().write_all(&[Op { key, value: None }]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_alone_give_a_reader_its_messages_and_gaps() {
        let (a, b) = (&mut Data::of(b"a"), &mut Data::of(b"b"));
        let (mut sender, mut receiver) = (Messages::default(), Messages::default());
        let reader = receiver.subscribe(b, b"");
        sender.broadcast(a, b"topic", b"one").expect("a small message");
        let (short, id) = (a.state.own_short(), a.own().id.clone());
        for event in [a.advanced(0), a.advanced(0), Event::BrokenOff { short, id }] {
            receiver.on_event(&b.state, &event);
        }
        let taken = receiver.take(reader, 10);
        let taken = Vec::from_iter(taken.iter().map(|it| (it.kind().name(), it.value())));
        assert_eq!(taken, [("message", &b"one"[..]), ("gap", b"")]);
    }
}
