//! Sends and reads messages. A message is an update of the host's own map, under a reserved key.
//!
//! The log gives it order, repair and forwarding. A host that joins the log late, or falls too far
//! behind, finds a jump in the numbers. The *marker* shows it such a jump at the end.

use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::host::Host;
use crate::maps::status::Status;
use crate::messages::message::Message;
use crate::messages::queues::ReaderId;
use crate::messages::slots::KEPT_MS;
use crate::wire::entry::Op;
use crate::wire::envelope::{self, Content, Envelope, MARKER, Stamp};

/// A host keeps this many bytes of its messages, or a quarter of `participant_bytes`.
const MAX_BYTES: u64 = 16 << 20;

/// The age at which a host deletes an own message, unless it has reused the slot.
const DELETED_MS: u64 = KEPT_MS + 10_000;

/// The age at which a host drops the messages of a sender that has gone.
const DROPPED_MS: u64 = DELETED_MS + 10_000;

impl Host {
    /// Sends a message to the readers of all members, including this host. It travels like a write,
    /// so keep gossiping. The host keeps it for 20 seconds, among at most 110,000 with 16 MiB.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// let reader = host.subscribe(b"chat/");
    /// host.broadcast(b"chat/room1", b"hello")?;
    /// assert_eq!(host.take_messages(reader, 10)[0].value(), b"hello");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the topic exceeds `key_bytes`, or if the topic, the value and 192 more
    /// bytes exceed `value_bytes`. Otherwise the same as for [`set`](Host::set).
    pub fn broadcast(&mut self, topic: &[u8], value: &[u8]) -> Result<(), Error> {
        self.post(Content { member: &[], topic, value })
    }

    /// Like [`broadcast`](Host::broadcast), but only the readers of one member get the message. All
    /// other members carry it, so it is no secret from them.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`] unless the member is present. Otherwise the same as for
    /// [`broadcast`](Host::broadcast).
    pub fn send(&mut self, member: &[u8], topic: &[u8], value: &[u8]) -> Result<(), Error> {
        let copy = self.participant(member).filter(|it| it.status() == Status::Present);
        copy.ok_or(Error::UnknownParticipant)?;
        self.post(Content { member, topic, value })
    }

    /// Starts a reader of the messages whose topics have a prefix. The host queues up to 32 MiB for
    /// it, until [`unsubscribe`](Host::unsubscribe).
    pub fn subscribe(&mut self, prefix: &[u8]) -> ReaderId {
        self.adopt_messages();
        let now_us = self.now_us();
        self.state.inbox.queues.open(prefix, now_us)
    }

    /// Ends a reader, and frees its queue.
    pub fn unsubscribe(&mut self, reader: ReaderId) {
        self.state.inbox.queues.close(reader);
    }

    /// Takes up to `limit` messages and gaps from a reader's queue. Those of one sender are in
    /// order. While [`change_count`](Host::change_count) stays the same, there are no new ones.
    pub fn take_messages(&mut self, reader: ReaderId, limit: usize) -> Vec<Message> {
        self.state.inbox.queues.take(reader, limit)
    }

    /// Whether the host keeps any message of its own, which a peer may still lack.
    #[doc(hidden)]
    pub fn has_messages(&self) -> bool {
        self.slots.as_ref().is_some_and(|slots| !slots.is_empty())
    }

    /// Sets whether the host's node has yet to become ready.
    #[doc(hidden)]
    pub const fn set_searching(&mut self, is_searching: bool) {
        self.state.inbox.is_searching = is_searching;
    }

    #[doc(hidden)]
    pub const fn is_searching(&self) -> bool {
        self.state.inbox.is_searching
    }

    /// Writes the marker, if the host has ever sent a message.
    pub(super) fn mark_last_message(&mut self) -> Result<(), Error> {
        self.adopt_messages();
        let last = self.slots.as_ref().map(|slots| slots.last).filter(|_| self.has_marker());
        last.map_or(Ok(()), |last| self.write_marker(last))
    }

    fn has_marker(&self) -> bool {
        self.own().is_sender(&self.state.hasher)
    }

    fn now_us(&self) -> u64 {
        u64::try_from(self.state.shared_time().as_micros()).unwrap_or(u64::MAX)
    }

    fn post(&mut self, content: Content<'_>) -> Result<(), Error> {
        self.check_writable()?;
        let (limits, topic_len) = (&self.config().limits, content.topic.len() as u64);
        let max_bytes = MAX_BYTES.min(limits.participant_bytes / 4) as usize;
        let max_len = limits.value_bytes.saturating_sub(Content::OVERHEAD as u64 + topic_len);
        Limit::KeyBytes.check(topic_len.max(MARKER.len() as u64), 0, limits.key_bytes)?;
        Limit::ValueBytes.check(content.value.len() as u64, 0, max_len)?;
        self.adopt_messages();

        let (generation, now_ms) = (self.own().generation, self.state.elapsed_ms);
        let last = self.slots.get_or_insert_default().last;
        let stamp = Stamp { generation, number: last.next_in(generation), sent_us: self.now_us() };
        if stamp.number == 1 && !self.has_marker() {
            self.write_marker(Stamp { number: 0, ..stamp })?;
        }
        let mut value = Vec::with_capacity(Content::OVERHEAD + content.value.len());
        stamp.put(&mut value);
        content.put(&mut value);
        let slots = self.slots.get_or_insert_default();
        let (slot, dropped) = slots.choose(value.len(), max_bytes, now_ms);
        self.write_all(&[Op { key: &envelope::slot_key(slot), value: Some(&value) }])?;
        let slots = self.slots.get_or_insert_default();
        slots.fill(slot, value.len(), now_ms);
        slots.last = stamp;
        self.delete_oldest(dropped.saturating_sub(1));
        self.state.deliver_own(content);
        Ok(())
    }

    /// Writes the marker without a compaction, so that a `Leave` can follow at once.
    fn write_marker(&mut self, stamp: Stamp) -> Result<(), Error> {
        self.check_writable()?;
        let mut value = Vec::new();
        stamp.put(&mut value);
        let ops = [Op { key: &MARKER, value: Some(&value) }];
        let version = self.encode(&ops)?;
        self.append(version, &ops)
    }

    fn delete_oldest(&mut self, count: usize) {
        for _ in 0..count {
            let slot = self.slots.as_mut().and_then(|slots| slots.drop_oldest());
            slot.into_iter().for_each(|slot| self.delete_slot(&envelope::slot_key(slot)));
        }
    }

    fn delete_slot(&mut self, key: &[u8]) {
        // This fails only if the host has run out of versions.
        let _ = self.write_all(&[Op { key, value: None }]);
    }

    /// Deletes this host's old messages, and drops those of the senders that have gone.
    pub(super) fn expire_messages(&mut self) {
        self.adopt_messages();
        let now_ms = self.state.elapsed_ms;
        now_ms
            .checked_sub(DROPPED_MS)
            .into_iter()
            .for_each(|it| self.state.drop_messages(&mut self.copies, it));
        now_ms.checked_sub(DELETED_MS).into_iter().for_each(|it| self.delete_messages(it));
    }

    /// Deletes the messages that this host has sent by a time.
    pub(super) fn delete_messages(&mut self, until_ms: u64) {
        let Some((count @ 1.., is_all)) = self.slots.as_ref().map(|it| it.sent_by(until_ms)) else {
            return;
        };
        if self.check_writable().is_ok() && (!is_all || self.mark_last_message().is_ok()) {
            self.delete_oldest(count);
            self.slots.iter_mut().filter(|_| is_all).for_each(|slots| slots.clear());
        }
    }

    /// Continues after the messages of a file or a snapshot, and deletes the own ones.
    fn adopt_messages(&mut self) {
        if core::mem::replace(&mut self.has_adopted_messages, true) {
            return;
        }
        self.state.adopt_messages();
        if !self.has_marker() {
            return;
        }
        let all = || self.own().log.after(0).filter_map(|entry| Envelope::of(&entry));
        let last = all().map(|it| it.stamp).max().unwrap_or_default();
        let keys =
            Vec::from_iter(all().filter(|it| it.content.is_some()).map(|it| it.key.to_vec()));
        self.slots.get_or_insert_default().last = last;
        if !keys.is_empty() && self.write_marker(last).is_ok() {
            keys.iter().for_each(|key| self.delete_slot(key));
        }
    }
}
