//! Finds the readers that a change concerns, so that the others sleep on.
//!
//! A reader that has read everything falls *asleep*. While any is asleep, each change of the host
//! is *reviewed* under the write lock: the feed is read once, for all of them. A reader that wakes
//! up skips the reviewed changes. So it never falls behind the feed, however long it has slept.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};
use std::sync::{Arc, Weak};

use plasmid_core::{Filter, Host, ReaderId};

use crate::wake::signal::Signal;

/// Identifies a reader among those of its host.
pub(crate) type Number = u64;

#[derive(Debug, Default)]
enum State {
    #[default]
    Awake,
    /// The reader is awake, and continues at this cursor instead of its own.
    Woken(Vec<u8>),
    /// It waits for the keys with a prefix, and has fallen asleep after so many `reviews`.
    AwaitsKeys {
        prefix: Vec<u8>,
        reviews: u64,
    },
    AwaitsMessages(ReaderId),
}

#[derive(Debug, Default)]
struct Reader {
    state: State,
    /// One for each thread or task that waits for this reader.
    signals: Vec<Weak<Signal>>,
}

/// The readers that wait only for some changes.
#[derive(Debug, Default)]
pub(crate) struct Interests {
    readers: BTreeMap<Number, Reader>,
    last_number: Number,
    /// The readers that are asleep.
    by_prefix: BTreeMap<Vec<u8>, BTreeSet<Number>>,
    by_queue: BTreeMap<ReaderId, Number>,
    /// No change before this cursor concerns a reader in `by_prefix`.
    cursor: Vec<u8>,
    reviews: u64,
}

impl Interests {
    pub(crate) fn add(&mut self) -> Number {
        self.last_number += 1;
        self.readers.insert(self.last_number, Reader::default());
        self.last_number
    }

    pub(crate) fn remove(&mut self, number: Number) {
        self.rise(number);
        self.readers.remove(&number);
    }

    pub(crate) fn add_signal(&mut self, number: Number, signal: &Arc<Signal>) {
        let signals = &mut self.reader(number).signals;
        signals.retain(|it| it.strong_count() > 0);
        signals.push(Arc::downgrade(signal));
    }

    pub(crate) fn has_sleepers(&self) -> bool {
        !self.by_prefix.is_empty() || !self.by_queue.is_empty()
    }

    /// Call this under the host's write lock, when a reader has reached the `end` of the feed.
    pub(crate) fn await_keys(&mut self, number: Number, prefix: &[u8], end: &[u8]) {
        if self.by_prefix.is_empty() {
            end.clone_into(&mut self.cursor);
        }
        self.by_prefix.entry(prefix.to_vec()).or_default().insert(number);
        let state = State::AwaitsKeys { prefix: prefix.to_vec(), reviews: self.reviews };
        self.reader(number).state = state;
    }

    /// Call this under the host's write lock, when a reader has found its `queue` empty.
    pub(crate) fn await_messages(&mut self, number: Number, queue: ReaderId) {
        self.by_queue.insert(queue, number);
        self.reader(number).state = State::AwaitsMessages(queue);
    }

    /// Returns the cursor to which a reader can skip, if any.
    pub(crate) fn skip_of(&self, number: Number) -> Option<Vec<u8>> {
        match &self.readers.get(&number)?.state {
            State::Woken(cursor) => Some(cursor.clone()),
            // Until the next review, the reader's own cursor can be the later one.
            State::AwaitsKeys { reviews, .. } if *reviews < self.reviews => {
                Some(self.cursor.clone())
            }
            _ => None,
        }
    }

    /// Ends the sleep of a reader. Returns its [skip](Interests::skip_of).
    pub(crate) fn rise(&mut self, number: Number) -> Option<Vec<u8>> {
        let skip_to = self.skip_of(number);
        match std::mem::take(&mut self.reader(number).state) {
            State::AwaitsKeys { prefix, .. } => {
                let numbers = self.by_prefix.get_mut(&prefix)?;
                numbers.remove(&number);
                if numbers.is_empty() {
                    self.by_prefix.remove(&prefix);
                }
            }
            State::AwaitsMessages(queue) => drop(self.by_queue.remove(&queue)),
            State::Awake | State::Woken(_) => {}
        }
        skip_to
    }

    /// Wakes up the readers that the new changes concern. Returns the signals to set.
    pub(crate) fn review(&mut self, host: &mut Host) -> Vec<Arc<Signal>> {
        let mut signals = Vec::new();
        if !self.by_prefix.is_empty() {
            let page = host.changes(Some(&self.cursor), usize::MAX, Filter::default());
            for change in &page.list {
                while let Some(number) = self.concerned_by(change.key()) {
                    self.wake_up(number, &mut signals);
                }
            }
            self.cursor = page.cursor;
            self.reviews += 1;
        }
        for queue in host.take_filled_queues() {
            if let Some(&number) = self.by_queue.get(&queue) {
                self.wake_up(number, &mut signals);
            }
        }
        signals
    }

    /// Returns a reader that sleeps on a prefix of `key`. A change without a key concerns all.
    fn concerned_by(&self, key: Option<&[u8]>) -> Option<Number> {
        let Some(mut key) = key else { return self.by_prefix.values().next()?.first().copied() };
        loop {
            let mut below = self.by_prefix.range::<[u8], _>((Unbounded, Included(key)));
            let (prefix, numbers) = below.next_back()?;
            if key.starts_with(prefix) {
                return numbers.first().copied();
            }
            // A prefix of the key that sorts before this one is a prefix of both.
            let common = key.iter().zip(prefix).take_while(|(a, b)| a == b).count();
            key = &key[..common];
        }
    }

    fn wake_up(&mut self, number: Number, signals: &mut Vec<Arc<Signal>>) {
        let skip_to = self.rise(number);
        let reader = self.reader(number);
        reader.state = skip_to.map_or(State::Awake, State::Woken);
        signals.extend(reader.signals.iter().filter_map(Weak::upgrade));
    }

    fn reader(&mut self, number: Number) -> &mut Reader {
        self.readers.entry(number).or_default()
    }
}
