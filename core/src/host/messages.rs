//! The methods for the messages that programs broadcast or send to other members.

use alloc::vec::Vec;
use core::time::Duration;

use crate::config::millis;
use crate::error::Error;
use crate::ground::membership::Status;
use crate::host::Host;
use crate::messages::delivery::Message;
use crate::messages::envelope::Content;
use crate::messages::queues::ReaderId;

impl Host {
    /// Sends a message to the readers of all members, including this host. It travels like a write,
    /// so keep gossiping. The host keeps it for 20 seconds, up to 110,000 messages and 16 MiB.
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
        self.start_clock();
        self.messages.post(&mut self.data, Content { member: &[], topic, value })
    }

    /// Like [`broadcast`](Host::broadcast), but only the readers of one member get the message. All
    /// other members carry it, so it is no secret from them.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`] unless the member is present. Otherwise the same as for
    /// [`broadcast`](Host::broadcast).
    pub fn send(&mut self, member: &[u8], topic: &[u8], value: &[u8]) -> Result<(), Error> {
        if self.data.state.participant(member).is_none_or(|it| it.status() != Status::Present) {
            return Err(Error::UnknownParticipant);
        }
        self.start_clock();
        self.messages.post(&mut self.data, Content { member, topic, value })
    }

    /// Starts a reader of the messages whose topics have a prefix. The host queues up to 32 MiB for
    /// it, until [`unsubscribe`](Host::unsubscribe).
    pub fn subscribe(&mut self, prefix: &[u8]) -> ReaderId {
        self.messages.subscribe(&self.data.state, prefix)
    }

    /// Ends a reader, and frees its queue.
    pub fn unsubscribe(&mut self, reader: ReaderId) {
        self.messages.unsubscribe(reader);
    }

    /// Takes up to `limit` messages and gaps from a reader's queue. A *gap* reports that messages
    /// may be missing. The messages of one sender are in order. While
    /// [`change_count`](Host::change_count) stays the same, there are no new ones.
    pub fn take_messages(&mut self, reader: ReaderId, limit: usize) -> Vec<Message> {
        self.messages.take(reader, limit)
    }

    /// Sets for how long this host keeps its messages for peers that lack them. The default is 20
    /// seconds. A time below a second or above a week counts as that bound.
    ///
    /// Give all hosts the same time, before they send. A host that hears no peer for that long
    /// tells its readers that messages may be missing.
    pub fn keep_messages_for(&mut self, time: Duration) {
        self.messages.keep_for(millis(time));
    }
}
