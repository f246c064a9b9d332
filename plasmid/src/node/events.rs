//! The log of a node's recent events.

use std::collections::VecDeque;
use std::time::Duration;

use crate::throttle::Throttle;

/// The maximum number of events that are kept.
const MAX_EVENTS: usize = 256;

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
    throttle: Throttle,
}

impl Events {
    /// Records an event, unless one about the same `subject` is recent. Returns whether it did.
    pub(crate) fn add(&mut self, subject: &str, text: &str, at: Duration) -> bool {
        if !self.throttle.allows(subject, at) {
            return false;
        }
        self.last += 1;
        self.events.push_back(Event { number: self.last, at, text: text.to_owned() });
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
