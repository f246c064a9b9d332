//! Refused writes of shared keys. A host refuses a write whose time is too far ahead of its clock:
//! no later write could replace it.
//!
//! The limit is a year, so smaller clock errors pass. A refused write is accepted once the clock
//! comes near it, and then wins over the writes that were made meanwhile.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

/// The time for which a host reports a refused write in its messages, so that the writer finds out.
const REPORT_FOR_MS: u64 = 60_000;

/// A write of a shared key that a host has refused, because the clock of the writer is too far
/// ahead ([`Config::generation_ahead`](crate::Config::generation_ahead)).
///
/// Its [`Display`](fmt::Display) text explains how to fix the problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The participant that wrote the key.
    pub writer: Vec<u8>,
    /// The host that refused the write.
    pub refused_by: Vec<u8>,
    /// The time by which the write is ahead of the refusing host's clock.
    pub ahead: Duration,
}

impl Refusal {
    pub(crate) fn new(writer: &[u8], refused_by: &[u8], ahead_ms: u64) -> Self {
        let ahead = Duration::from_millis(ahead_ms);
        Refusal { writer: writer.into(), refused_by: refused_by.into(), ahead }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let writer = self.writer.escape_ascii();
        let refused_by = self.refused_by.escape_ascii();
        let days = self.ahead.as_secs() / (24 * 3600);
        write!(
            f,
            "{refused_by} has refused a shared key that {writer} wrote, because the clock of \
             {writer} is {days} days ahead. Correct that clock, then write the key again"
        )
    }
}

/// The refused writes of shared keys that involve this host, as either the refusing host or the
/// writer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refusals {
    pub(crate) count: u64,
    pub(crate) last: Option<Arc<Refusal>>,
    /// The time of the latest refusal, by this host's clock.
    at_ms: u64,
}

impl Refusals {
    pub(crate) fn add(&mut self, refusal: Refusal, now_ms: u64) {
        *self = Refusals { count: self.count + 1, last: Some(refusal.into()), at_ms: now_ms };
    }

    /// Returns the latest refusal if the host `id` made it within the last `REPORT_FOR_MS`.
    pub(crate) fn recent(&self, id: &[u8], now_ms: u64) -> Option<&Refusal> {
        let last = self.last.as_deref().filter(|last| *last.refused_by == *id)?;
        (now_ms - self.at_ms < REPORT_FOR_MS).then_some(last)
    }
}
