//! The log of a node's recent events.

use std::collections::VecDeque;
use std::time::Duration;

/// The maximum number of events that are kept.
const MAX_EVENTS: usize = 256;

/// The minimum interval between two events with the same text.
const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// A log message of a node. It usually describes a problem and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The sequence number, starting at 1.
    pub number: u64,
    /// The time of the event, since the Unix epoch.
    pub at: Duration,
    /// The human-readable message.
    pub text: String,
}

/// The most recent events, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Events {
    events: VecDeque<Event>,
    last: u64,
}

impl Events {
    /// Records an event, unless the same text was recorded within `REPEAT_AFTER`. Returns whether
    /// it did.
    pub(crate) fn add(&mut self, text: String, at: Duration) -> bool {
        let is_recent = |event: &Event| at.saturating_sub(event.at) < REPEAT_AFTER;
        if self.events.iter().any(|event| event.text == text && is_recent(event)) {
            return false;
        }
        self.last += 1;
        self.events.push_back(Event { number: self.last, at, text });
        if self.events.len() > MAX_EVENTS {
            self.events.pop_front();
        }
        true
    }

    /// Returns the events with a sequence number greater than `number`.
    pub(crate) fn after(&self, number: u64) -> Vec<Event> {
        self.events.iter().filter(|event| event.number > number).cloned().collect()
    }
}
