//! An endless download of another program. Its window behaves like that of TCP Reno (RFC 5681).

/// The size of a segment.
pub(super) const SEGMENT_BYTES: usize = 1448;

const FIRST_WINDOW: f64 = 10.0;

/// A smaller window is too small for a fast retransmission, so a loss costs a timeout.
const MIN_FAST_WINDOW: f64 = 3.0;

/// The shortest timeout of Linux.
const TIMEOUT_MS: u64 = 200;

/// A download from one address to another. No process has to run at either.
#[derive(Debug)]
pub struct TcpFlow {
    /// The bytes that have arrived.
    pub received: u64,
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) has_ended: bool,
    window: f64,
    /// The window doubles in each round trip until it has this size.
    threshold: f64,
    under_way: u64,
    /// The losses of segments from before this time have already shrunk the window.
    shrunk_at: u64,
    /// The time at which the last segment was or will be acknowledged.
    acked_at: u64,
    /// Whether the sender waits for a timeout, and sends nothing meanwhile.
    is_stalled: bool,
}

/// What the sender learns about a segment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Feedback {
    sent_at: u64,
    is_lost: bool,
}

impl TcpFlow {
    pub(super) const fn new(from: usize, to: usize) -> Self {
        TcpFlow {
            received: 0,
            from,
            to,
            has_ended: false,
            window: FIRST_WINDOW,
            threshold: f64::INFINITY,
            under_way: 0,
            shrunk_at: 0,
            acked_at: 0,
            is_stalled: false,
        }
    }

    pub(super) fn may_send(&self) -> bool {
        !self.has_ended && !self.is_stalled && (self.under_way as f64) < self.window.floor()
    }

    /// Records a segment, which `arrives_at` its receiver or is lost. The way back takes `way_ms`.
    /// Returns what the sender learns of it, and when.
    pub(super) fn on_sent(
        &mut self,
        arrives_at: Option<u64>,
        way_ms: u64,
        now_ms: u64,
    ) -> (u64, Feedback) {
        self.under_way += 1;
        let feedback = Feedback { sent_at: now_ms, is_lost: arrives_at.is_none() };
        let Some(arrives_at) = arrives_at else {
            self.is_stalled = self.window < MIN_FAST_WINDOW;
            let wait_ms = if self.is_stalled { TIMEOUT_MS } else { 0 };
            return (self.acked_at.max(now_ms + 2 * way_ms) + wait_ms + 1, feedback);
        };
        self.acked_at = arrives_at + way_ms;
        (self.acked_at, feedback)
    }

    pub(super) fn on_feedback(&mut self, feedback: Feedback, now_ms: u64) {
        self.under_way -= 1;
        if !feedback.is_lost {
            self.received += SEGMENT_BYTES as u64;
            self.window += if self.window < self.threshold { 1.0 } else { 1.0 / self.window };
        } else if feedback.sent_at >= self.shrunk_at {
            self.shrunk_at = now_ms;
            self.threshold = (self.window / 2.0).max(2.0);
            self.window = if self.is_stalled { 1.0 } else { self.threshold };
        }
        self.is_stalled &= self.under_way > 0;
    }
}
