//! What a subscriber receives: a program's message, or a *gap*, which says that some may be lost.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

/// The kind of a [`Message`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MessageKind {
    /// The sender has sent this topic and value.
    Message,
    /// Messages of the sender may be missing here, of any topic. A gap has no topic and no value.
    Gap,
}

impl MessageKind {
    /// The name of the kind: `message` or `gap`.
    pub const fn name(self) -> &'static str {
        match self {
            MessageKind::Message => "message",
            MessageKind::Gap => "gap",
        }
    }
}

/// A message from a member, or a gap in its messages. A clone shares the bytes.
#[derive(Clone, PartialEq, Eq)]
pub struct Message {
    kind: MessageKind,
    /// The sender, the topic and the value.
    bytes: Arc<Vec<u8>>,
    topic_at: usize,
    value_at: usize,
}

/// The internal name of `Message`. Elsewhere in this crate, `Message` means a gossip message.
pub(crate) type Delivery = Message;

impl Message {
    pub(super) fn new(kind: MessageKind, sender: &[u8], topic: &[u8], value: &[u8]) -> Self {
        let topic_at = sender.len();
        let value_at = sender.len() + topic.len();
        Message { kind, bytes: [sender, topic, value].concat().into(), topic_at, value_at }
    }

    /// Whether this is a message or a gap.
    pub const fn kind(&self) -> MessageKind {
        self.kind
    }

    /// The id of the member that has sent it. It is empty in a gap that can concern any sender.
    pub fn sender(&self) -> &[u8] {
        &self.bytes[..self.topic_at]
    }

    /// The topic, which is empty in a gap.
    pub fn topic(&self) -> &[u8] {
        &self.bytes[self.topic_at..self.value_at]
    }

    /// The value, which is empty in a gap.
    pub fn value(&self) -> &[u8] {
        &self.bytes[self.value_at..]
    }

    /// The approximate memory use of the message in a queue, in bytes.
    pub(super) fn memory(&self) -> usize {
        self.bytes.len() + 128
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [sender, topic, value] =
            [self.sender(), self.topic(), self.value()].map(<[u8]>::escape_ascii);
        write!(f, "{:?} from '{sender}' about '{topic}': '{value}'", self.kind)
    }
}
