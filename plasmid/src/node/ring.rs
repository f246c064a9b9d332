//! A ring of messages in shared memory, which all nodes of a machine write and read.
//!
//! ```text
//! memory := <reserved> <newest> <requested> <woken> <word>*
//! record := <previous> <writer> <length in bytes> [<subject>] <word>*
//! ```
//!
//! The memory has 4 MiB of atomic words of 64 bits. The highest bit of the length says that a
//! subject follows. The first byte of a message is the lowest of its word. `writer` is the name of
//! the writer's door. A sibling with another layout needs another number in its card's line `ring`.
//!
//! A position counts the words since the ring was created, from 1. A *lap* is one pass through the
//! memory, after which the words are reused. A writer reserves positions, fills them, and then
//! makes its record the newest. A reader follows the records back to the last one that it has seen.
//! Nobody waits, so a process can freeze or die at any step.
//!
//! A message with a *subject* replaces its writer's earlier ones with that subject. A reader skips
//! those, so a hot key costs it one message however long it has slept.
//!
//! A reader that wants a wakeup adds 1 to `requested`, and then checks for records once more. A
//! writer wakes the readers if `woken` differs from `requested`, and makes the two equal only
//! afterwards. So if a writer dies before the wakeup, the next writer sends it.
//!
//! Any contents of the memory are valid. A reader that cannot follow the records back to the last
//! one it has seen reports a loss, and continues with the newer records.
//!
//! A writer that was frozen can find that its words belong to newer records. It then starts again
//! at a new position. It replaces a word only if that is unchanged since it has checked its
//! position. That test misses a newer record that has stored the same value. So each message still
//! needs a checksum of its own.

use std::collections::HashSet;
use std::ops::{Deref, Range};
#[cfg(not(loom))]
use std::sync::atomic;

use atomic::Ordering::{AcqRel, Acquire, Relaxed, Release, SeqCst};
use atomic::{AtomicU64, fence};
#[cfg(loom)]
use loom::sync::atomic;

/// The indices of the words of the header, and of the records.
const RESERVED: usize = 0;
const NEWEST: usize = 1;
const REQUESTED: usize = 2;
const WOKEN: usize = 3;
const RECORDS: usize = 4;

/// The number of words that precede the message in a record.
const HEAD: u64 = 3;

/// This bit of the length says that a subject follows.
const HAS_SUBJECT: u64 = 1 << 63;

/// The number of positions that a writer tries for a message. Without a limit, several writers of
/// large messages could overtake each other for ever.
const ATTEMPTS: usize = 3;

/// One node's access to a ring. Any threads can write, but only one at a time can read.
pub struct Ring<M> {
    /// The memory is all zeros at first.
    memory: M,
    /// A random number that marks the records of this node.
    writer: u64,
    /// The position of the newest record at the last read.
    seen: AtomicU64,
}

/// A private copy of the messages that other nodes have written since the last read.
#[derive(Debug, Default)]
pub struct Batch {
    bytes: Vec<u8>,
    /// The newest comes first.
    messages: Vec<Range<usize>>,
    /// The subjects of the messages, each XORed with the number of its writer.
    subjects: HashSet<u64>,
    /// Whether earlier messages may be missing.
    pub has_loss: bool,
    /// The position of the newest record.
    end: u64,
}

impl Batch {
    /// The messages, with the oldest first.
    pub fn messages(&self) -> impl Iterator<Item = &[u8]> {
        self.messages.iter().rev().map(|range| &self.bytes[range.clone()])
    }
}

impl<M: Deref<Target = [AtomicU64]>> Ring<M> {
    /// Starts to read after the newest record.
    pub fn new(memory: M, writer: u64) -> Self {
        Ring { seen: AtomicU64::new(memory[NEWEST].load(Acquire)), memory, writer }
    }

    pub(crate) const fn memory(&self) -> &M {
        &self.memory
    }

    /// Adds a message. If it finds no room, the readers get an empty message in its place.
    pub fn write(&self, message: &[u8]) {
        self.append(message, None);
    }

    /// Like [`write`](Ring::write), but returns whether the message completes a quarter of the
    /// ring. All readers should then catch up.
    pub fn append(&self, message: &[u8], subject: Option<u64>) -> bool {
        for attempt in 0..ATTEMPTS {
            if let Some(completes_quarter) = self.try_append(message, subject) {
                return completes_quarter || attempt > 0;
            }
        }
        while self.try_append(&[], None).is_none() {}
        true
    }

    /// Returns `None` if other writers have overtaken this one. No reader then sees the record.
    fn try_append(&self, message: &[u8], subject: Option<u64>) -> Option<bool> {
        let newest = &self.memory[NEWEST];
        let len = message.len() as u64;
        let len = if subject.is_some() { len | HAS_SUBJECT } else { len };
        let words = words_of(len);
        let at = self.memory[RESERVED].fetch_add(words, Relaxed).wrapping_add(1);
        // `Acquire` orders the previous lap's stores to these words before this writer's stores.
        let mut previous = newest.load(Acquire);
        let (whole, rest) = message.as_chunks::<8>();
        let last = rest.iter().rfold(0, |word, byte| word << 8 | u64::from(*byte));
        let body = whole.iter().map(|bytes| u64::from_le_bytes(*bytes));
        let body = body.chain((!rest.is_empty()).then_some(last));
        self.store(at, [previous, self.writer, len].into_iter().chain(subject).chain(body))?;
        loop {
            // Give up if this record is over half a lap behind the newest. It would soon be
            // overwritten, and readers could reach the earlier records only through it.
            let lead = previous.wrapping_sub(at);
            if lead > self.capacity() / 2 && lead < self.capacity() && lead <= self.age(at) {
                return None;
            }
            let Err(other) = newest.compare_exchange(previous, at, AcqRel, Acquire) else { break };
            previous = other;
            self.store(at, [previous].into_iter())?;
        }
        // A node that has read everything else need not read its own record.
        let _ = self.seen.compare_exchange(previous, at, AcqRel, Relaxed);
        let quarter = self.capacity().div_ceil(4);
        Some(at % quarter + words >= quarter)
    }

    /// Returns the number of requests for a wakeup, unless all are answered. Call this after a
    /// write, wake the readers, and then call [`on_woken`](Ring::on_woken).
    pub fn requests(&self) -> Option<u64> {
        // Pairs with the fence in `request_wakeup`: either this writer sees a reader's request, or
        // the reader sees the new record.
        fence(SeqCst);
        let requested = self.memory[REQUESTED].load(Acquire);
        (self.memory[WOKEN].load(Relaxed) != requested).then_some(requested)
    }

    /// Records that a wakeup has followed this many requests.
    pub fn on_woken(&self, requests: u64) {
        self.memory[WOKEN].store(requests, Relaxed);
    }

    /// Asks for a wakeup at the next write. Returns whether there are news already.
    pub fn request_wakeup(&self) -> bool {
        self.memory[REQUESTED].fetch_add(1, Release);
        fence(SeqCst);
        self.has_news()
    }

    /// Whether another node has written since the last read.
    #[inline]
    pub fn has_news(&self) -> bool {
        self.memory[NEWEST].load(Relaxed) != self.seen.load(Acquire)
    }

    /// The bytes that all nodes have written since the last read, roughly.
    pub fn unread(&self) -> u64 {
        self.memory[NEWEST].load(Relaxed).abs_diff(self.seen.load(Relaxed)).saturating_mul(8)
    }

    /// Returns what is new, or `None` if nobody has written. It copies at most one lap.
    pub fn read(&mut self) -> Option<Batch> {
        self.peek().inspect(|batch| self.advance(batch))
    }

    /// Marks a batch as read. Until then, the other threads of the node still find news.
    pub fn advance(&self, batch: &Batch) {
        self.seen.store(batch.end, Release);
    }

    /// Like [`read`](Ring::read), but leaves the [`advance`](Ring::advance) to the caller.
    pub fn peek(&self) -> Option<Batch> {
        let seen = self.seen.load(Acquire);
        let end = self.memory[NEWEST].load(Acquire);
        if end == seen {
            return None;
        }
        let mut at = end;
        let mut batch = Batch::default();
        let mut left = self.capacity();
        let reserved = self.memory[RESERVED].load(Relaxed);
        batch.bytes.reserve(8 * reserved.wrapping_sub(seen).min(left) as usize);
        while at != seen
            && let Some(previous) = self.copy(at, &mut left, &mut batch)
        {
            at = previous;
        }
        Some(Batch { has_loss: at != seen, end, ..batch })
    }

    /// Adds the record at a position to `batch`, and subtracts its words from `left`. Returns the
    /// position of the previous one, or `None` if the record is invalid or overwritten.
    fn copy(&self, at: u64, left: &mut u64, batch: &mut Batch) -> Option<u64> {
        let mut words = self.words_from(at).map(|word| word.load(Relaxed));
        let previous = words.next()?;
        let writer = words.next()?;
        let len = words.next()?;
        *left = left.checked_sub(words_of(len))?;
        let is_replaced = len >= HAS_SUBJECT && !batch.subjects.insert(words.next()? ^ writer);
        let is_wanted = writer != self.writer && !is_replaced;
        let start = batch.bytes.len();
        let len = usize::try_from(len % HAS_SUBJECT).ok()?;
        if is_wanted {
            batch.bytes.resize(start + len.next_multiple_of(8), 0);
            let targets = batch.bytes[start..].as_chunks_mut().0.iter_mut();
            targets.zip(words).for_each(|(bytes, word)| *bytes = word.to_le_bytes());
        }
        fence(Acquire);
        let is_intact = self.age(at) < self.capacity();
        if is_intact && is_wanted {
            batch.messages.push(start..start + len);
        }
        is_intact.then_some(previous)
    }

    /// Fills the record at a position. Returns `None` as soon as a newer one has any of its words.
    fn store(&self, at: u64, values: impl Iterator<Item = u64>) -> Option<()> {
        let capacity = self.capacity();
        values.zip(self.words_from(at)).try_for_each(|(value, word)| {
            // A thread that sees a word must also see the reservation of its writer.
            let checked = |_| (self.age(at) < capacity).then_some(value);
            word.fetch_update(AcqRel, Acquire, checked).ok().map(drop)
        })
    }

    /// The number of words that are reserved after a position.
    fn age(&self, at: u64) -> u64 {
        self.memory[RESERVED].load(Relaxed).wrapping_sub(at)
    }

    /// Returns each word of the records once, starting at the position `at`.
    fn words_from(&self, at: u64) -> impl Iterator<Item = &AtomicU64> {
        let (before, after) = self.memory[RECORDS..].split_at((at % self.capacity()) as usize);
        after.iter().chain(before)
    }

    fn capacity(&self) -> u64 {
        (self.memory.len() - RECORDS) as u64
    }
}

/// The size of a record, given its word with the length.
const fn words_of(len: u64) -> u64 {
    HEAD + len / HAS_SUBJECT + (len % HAS_SUBJECT).div_ceil(8)
}

#[cfg(all(test, not(loom)))]
#[path = "ring/tests.rs"]
mod tests;
