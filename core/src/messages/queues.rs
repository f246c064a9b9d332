//! The program's messages that each reader (subscriber) has yet to take. A *gap* in a queue tells
//! the reader that messages of a sender may be missing.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

use crate::messages::delivery::{Delivery, MessageKind};
use crate::messages::envelope::Content;
use crate::messages::start::{ReaderStart, Timeliness};

/// Beyond this many bytes, a queue drops its oldest messages.
const MAX_BYTES: usize = 32 << 20;

/// The capacity that an empty queue keeps, in messages.
const SPARE_CAPACITY: usize = 1024;

/// Identifies a reader of messages, from [`Host::subscribe`](crate::Host::subscribe).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReaderId(u64);

#[derive(Debug, Default)]
struct ReaderQueue {
    prefix: Vec<u8>,
    start: ReaderStart,
    /// The senders of the dropped messages. The reader gets a gap for each before any message.
    lost: BTreeSet<Vec<u8>>,
    messages: VecDeque<Delivery>,
    bytes: usize,
}

impl ReaderQueue {
    fn push(&mut self, message: Delivery) {
        while self.bytes + message.memory() > MAX_BYTES
            && let Some(oldest) = self.pop()
        {
            if !self.lost.contains(oldest.sender()) {
                self.lost.insert(oldest.sender().to_vec());
            }
        }
        self.bytes += message.memory();
        self.messages.push_back(message);
    }

    /// Adds a gap, unless the queue already ends with a gap for this sender.
    fn push_gap(&mut self, sender: &[u8]) {
        let is_same = |it: &Delivery| it.kind() == MessageKind::Gap && it.sender() == sender;
        if !self.messages.back().is_some_and(is_same) {
            self.push(gap(sender));
        }
    }

    fn pop(&mut self) -> Option<Delivery> {
        let message = self.messages.pop_front()?;
        self.bytes -= message.memory();
        Some(message)
    }

    fn next(&mut self) -> Option<Delivery> {
        self.lost.pop_first().map(|sender| gap(&sender)).or_else(|| self.pop())
    }
}

/// The queues of all readers. A reader gets only what was sent at its start or later.
#[derive(Debug, Default)]
pub(super) struct Queues {
    all: BTreeMap<ReaderId, ReaderQueue>,
    opened: u64,
    /// The queues that have grown since [`take_filled`](Queues::take_filled), and are not empty.
    filled: BTreeSet<ReaderId>,
    /// The number of calls of [`add_gap`](Queues::add_gap).
    pub(super) gaps: u64,
}

impl Queues {
    pub(super) fn open(&mut self, prefix: &[u8], start: ReaderStart) -> ReaderId {
        self.opened += 1;
        let queue = ReaderQueue { prefix: prefix.to_vec(), start, ..ReaderQueue::default() };
        self.all.insert(ReaderId(self.opened), queue);
        ReaderId(self.opened)
    }

    pub(super) fn close(&mut self, reader: ReaderId) {
        self.all.remove(&reader);
        self.filled.remove(&reader);
    }

    pub(super) fn add(
        &mut self,
        sender: &[u8],
        content: Content<'_>,
        judge: impl Fn(&ReaderStart) -> Timeliness,
    ) {
        let Content { topic, value, .. } = content;
        let mut message = None;
        for (reader, queue) in &mut self.all {
            let new = || Delivery::new(MessageKind::Message, sender, topic, value);
            match judge(&queue.start) {
                Timeliness::New if topic.starts_with(&queue.prefix) => {
                    queue.push(message.get_or_insert_with(new).clone())
                }
                Timeliness::Unknown => queue.push_gap(sender),
                Timeliness::New | Timeliness::Old => continue,
            }
            self.filled.insert(*reader);
        }
    }

    /// Adds a gap whatever a reader's prefix is, because the missing messages' topics are unknown.
    pub(super) fn add_gap(&mut self, sender: &[u8], judge: impl Fn(&ReaderStart) -> Timeliness) {
        self.gaps += 1;
        for (reader, queue) in &mut self.all {
            if judge(&queue.start) != Timeliness::Old {
                queue.push_gap(sender);
                self.filled.insert(*reader);
            }
        }
    }

    pub(super) fn take_filled(&mut self) -> BTreeSet<ReaderId> {
        core::mem::take(&mut self.filled)
    }

    pub(super) fn on_clock_set(&mut self) {
        self.all.values_mut().for_each(|queue| queue.start.has_lost_time = true);
    }

    pub(super) fn take(&mut self, reader: ReaderId, limit: usize) -> Vec<Delivery> {
        let Some(queue) = self.all.get_mut(&reader) else { return Vec::new() };
        let page = core::iter::from_fn(|| queue.next()).take(limit).collect();
        if queue.messages.is_empty() {
            queue.messages.shrink_to(SPARE_CAPACITY);
            self.filled.remove(&reader);
        }
        page
    }
}

fn gap(sender: &[u8]) -> Delivery {
    Delivery::new(MessageKind::Gap, sender, &[], &[])
}
