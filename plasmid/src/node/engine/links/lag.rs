//! The *lag* of a connection: the age of the oldest change that has yet to cross it.
//!
//! Each *push*, a message with new changes, states the age of the oldest change that will follow
//! it. That includes the changes which are still on their way to the sender. A push also has the
//! time at which it was built, so its receiver adds the time that it has spent in sockets.

use std::collections::VecDeque;
use std::time::Duration;

use plasmid_core::internal::{FlowReport, Mark, Pusher};

use crate::node::engine::times::{BACKLOG, GIVE_UP, PROMPT, TICK};

/// The time at which a change was written, in milliseconds of this node's uptime. It is negative
/// for a change that is older than the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Written(i64);

impl Written {
    pub(crate) const fn at(time: Duration) -> Self {
        Written(time.as_millis() as i64)
    }

    /// The time that lies `age` before this one.
    pub(crate) fn before(self, age: Duration) -> Self {
        Written(self.0.saturating_sub(age.as_millis().try_into().unwrap_or(i64::MAX)))
    }

    pub(crate) fn age(self, now: Duration) -> Duration {
        Duration::from_millis(Written::at(now).0.saturating_sub(self.0).max(0) as u64)
    }
}

/// The sender's side.
#[derive(Debug, Default)]
pub(super) struct Outgoing {
    /// The oldest change that is on its way to this node, and will then take this connection.
    pub(super) upstream: Option<Written>,
    /// The time since which this node has been cut off from its cluster.
    pub(super) cut_off_at: Option<Written>,
    /// The oldest change that may wait for the connection, while that has a backlog.
    oldest: Option<Written>,
    /// Later points in the host's changes, each with the oldest change that can follow it.
    marks: VecDeque<(Mark, Written)>,
}

impl Outgoing {
    /// The oldest change that the next push may leave behind.
    pub(super) fn oldest(&mut self, pusher: &Pusher) -> Option<Written> {
        while let Some(&(mark, written)) = self.marks.front()
            && pusher.has_passed(mark)
        {
            self.oldest = Some(written);
            self.marks.pop_front();
        }
        self.oldest.into_iter().chain(self.upstream).min()
    }

    /// Records that the connection has a backlog, and that the host's changes end at `mark`.
    pub(super) fn on_backlog(&mut self, mark: Mark, now: Duration) {
        let written = self.upstream.unwrap_or(Written::at(now));
        self.oldest.get_or_insert(written);
        match self.marks.back_mut() {
            Some(last) if last.0 == mark || written < last.1 => last.1 = written,
            Some(last) if written.before(PROMPT) < last.1 => {}
            _ => self.marks.push_back((mark, written)),
        }
    }

    pub(super) fn on_idle(&mut self) {
        self.oldest = None;
        self.marks.clear();
    }
}

/// The last push that has arrived.
#[derive(Clone, Copy, Debug)]
struct LastPush {
    report: FlowReport,
    /// The time at which it was built, by this node's clock.
    built_at: Duration,
    arrived_at: Duration,
}

/// The receiver's side.
#[derive(Debug, Default)]
pub(super) struct Incoming {
    last: Option<LastPush>,
    /// The oldest change that the peer has announced.
    announced: Option<Written>,
    /// The time of the first bytes of a message that is still incomplete.
    message_at: Option<Duration>,
}

impl Incoming {
    pub(super) const fn has_report(&self) -> bool {
        self.last.is_some()
    }

    pub(super) const fn announced(&self) -> Option<Written> {
        self.announced
    }

    /// The time since which the peer has been cut off from its cluster, if it has just said so.
    pub(super) fn cut_off_at(&self, now: Duration) -> Option<Written> {
        let last =
            self.last.filter(|it| it.report.cut_off_ms > 0 && now < it.built_at + GIVE_UP)?;
        Some(Written::at(last.built_at).before(Duration::from_millis(last.report.cut_off_ms)))
    }

    /// The oldest change that is on its way, if any.
    pub(super) fn oldest(&self, now: Duration) -> Option<Written> {
        // A push that has waited in the sockets may have others right behind it.
        let next_at = self.message_at.unwrap_or(now);
        let delayed = self.last.filter(|last| {
            last.built_at + BACKLOG <= last.arrived_at && next_at < last.arrived_at + TICK
        });
        let began_at = delayed.map(|last| last.built_at).or(self.message_at);
        began_at.map(Written::at).into_iter().chain(self.announced).min()
    }

    /// Records a read. `has_message`: it has completed one. `is_within_message`: it ends in one.
    pub(super) fn on_read(&mut self, has_message: bool, is_within_message: bool, now: Duration) {
        if has_message {
            self.message_at = None;
        }
        if is_within_message {
            self.message_at.get_or_insert(now);
        }
    }

    /// Records the report in a push. The peer had read a byte that this node sent at `sent_at`.
    pub(super) fn on_report(&mut self, report: FlowReport, sent_at: Duration, now: Duration) {
        let built_at = self.last.map_or(now, |last| {
            let elapsed =
                Duration::from_millis(report.clock_ms.saturating_sub(last.report.clock_ms));
            // The two bounds are certain, so the clocks cannot drift apart.
            last.built_at.saturating_add(elapsed).max(sent_at).min(now)
        });
        self.last = Some(LastPush { report, built_at, arrived_at: now });
        let lag = Duration::from_millis(report.lag_ms);
        self.announced = (!lag.is_zero()).then(|| Written::at(built_at).before(lag));
    }
}
