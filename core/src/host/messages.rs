//! Sends and reads messages. A message is an update of the host's own map, under a reserved key.
//!
//! The log gives it order, repair and forwarding. A host that joins the log late, or falls too far
//! behind, finds a jump in the numbers. The *marker* shows it such a jump at the end.

use alloc::vec::Vec;

use crate::error::Error;
use crate::host::Host;
use crate::messages::delivery::Message;
use crate::messages::queues::ReaderId;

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
        self.messages.broadcast(&mut self.data, topic, value)
    }

    /// Like [`broadcast`](Host::broadcast), but only the readers of one member get the message. All
    /// other members carry it, so it is no secret from them.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`] unless the member is present. Otherwise the same as for
    /// [`broadcast`](Host::broadcast).
    pub fn send(&mut self, member: &[u8], topic: &[u8], value: &[u8]) -> Result<(), Error> {
        self.messages.send(&mut self.data, member, topic, value)
    }

    /// Starts a reader of the messages whose topics have a prefix. The host queues up to 32 MiB for
    /// it, until [`unsubscribe`](Host::unsubscribe).
    pub fn subscribe(&mut self, prefix: &[u8]) -> ReaderId {
        self.messages.subscribe(&mut self.data, prefix)
    }

    /// Ends a reader, and frees its queue.
    pub fn unsubscribe(&mut self, reader: ReaderId) {
        self.messages.unsubscribe(reader);
    }

    /// Takes up to `limit` messages and gaps from a reader's queue. Those of one sender are in
    /// order. While [`change_count`](Host::change_count) stays the same, there are no new ones.
    pub fn take_messages(&mut self, reader: ReaderId, limit: usize) -> Vec<Message> {
        self.messages.take(reader, limit)
    }

    /// Whether the host keeps any message of its own, which a peer may still lack.
    #[doc(hidden)]
    pub fn has_messages(&self) -> bool {
        self.messages.has_own()
    }

    /// Sets whether the host's node has yet to become ready.
    #[doc(hidden)]
    pub const fn set_searching(&mut self, is_searching: bool) {
        self.messages.set_searching(is_searching);
    }

    #[doc(hidden)]
    pub const fn is_searching(&self) -> bool {
        self.messages.is_searching()
    }
}
