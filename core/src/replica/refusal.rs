//! Refused writes of shared keys. A host refuses a write whose time is too far ahead of its clock:
//! no later write could replace it.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

/// A host that has refused a write says so in its messages for this long, in milliseconds. So the
/// writer learns of it.
const REPORT_FOR_MS: u64 = 60_000;

/// A write of a shared key that a host has refused, because the clock of the writer is too far
/// ahead ([`Config::generation_ahead`](crate::Config::generation_ahead)).
///
/// Its text ([`Display`](fmt::Display)) says what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The participant that wrote the key.
    pub writer: Vec<u8>,
    /// The host that refused the write.
    pub refused_by: Vec<u8>,
    /// The time by which the write is ahead of the clock of that host.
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
        let (writer, refused_by) = (self.writer.escape_ascii(), self.refused_by.escape_ascii());
        let days = self.ahead.as_secs() / (24 * 3600);
        write!(
            f,
            "{refused_by} has refused a shared key that {writer} wrote, because the clock of \
             {writer} is {days} days ahead. Correct that clock, then write the key again"
        )
    }
}

/// The refusals that concern a host: its own ones, and those of its own writes by other hosts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refusals {
    pub(crate) count: u64,
    pub(crate) last: Option<Arc<Refusal>>,
    /// The time of the last one, by the host's own clock.
    at_ms: u64,
}

impl Refusals {
    pub(crate) fn add(&mut self, refusal: Refusal, now_ms: u64) {
        *self = Refusals { count: self.count + 1, last: Some(refusal.into()), at_ms: now_ms };
    }

    /// The last refusal by the host `id` itself, if it is recent.
    pub(crate) fn recent(&self, id: &[u8], now_ms: u64) -> Option<&Refusal> {
        let last = self.last.as_deref().filter(|last| *last.refused_by == *id)?;
        (now_ms - self.at_ms < REPORT_FOR_MS).then_some(last)
    }
}
