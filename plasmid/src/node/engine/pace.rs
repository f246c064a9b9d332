//! How fast one connection answers, and what follows from that.

use std::time::Duration;

/// A peer is silent if its answer takes this long, plus one and a half of its recent answers.
const PATIENCE: Duration = Duration::from_millis(150);

/// A slower answer has been held up by a fault, and says little about the next one.
const MAX_ANSWER: Duration = Duration::from_millis(1_500);

/// The usual size of a full message of a round.
pub(super) const MESSAGE_BYTES: usize = 256 << 10;

/// The time that a long message should take. Pushes wait behind it, and the connection is idle for
/// one round trip after it.
const TURN: Duration = Duration::from_secs(2);

/// After a quicker turn, a longer message would only take more memory.
const MIN_TURN: Duration = Duration::from_millis(10);

/// The time for which one false alarm counts, and the most that count together.
const ALARM_TIME: Duration = Duration::from_secs(5);
const MAX_ALARMS: u32 = 8;

/// How overloaded this machine is, judged by the siblings that fall silent and then answer. New
/// routes would only add to the load, so each such alarm after the first doubles all patience.
#[derive(Debug, Default)]
pub(super) struct Strain {
    alarms: u32,
    eases_at: Duration,
}

impl Strain {
    pub(super) fn on_false_alarm(&mut self, now: Duration) {
        (self.alarms, self.eases_at) = (MAX_ALARMS.min(self.alarms + 1), now + ALARM_TIME);
    }

    pub(super) fn ease(&mut self, now: Duration) {
        if self.eases_at <= now {
            (self.alarms, self.eases_at) = (self.alarms.saturating_sub(1), now + ALARM_TIME);
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Pace {
    /// The longest of the recent times from a question to the next byte.
    answer: Duration,
    /// The time and the size of this node's last message of a round.
    turn: (Duration, usize),
}

impl Pace {
    pub(super) fn on_answer(&mut self, time: Duration) {
        self.answer = time.min(MAX_ANSWER).max(self.answer / 2);
    }

    pub(super) fn patience(&self, strain: &Strain) -> Duration {
        (PATIENCE + self.answer * 3 / 2) * (1 << strain.alarms.saturating_sub(1))
    }

    pub(super) const fn on_turn(&mut self, bytes: usize, now: Duration) {
        self.turn = (now, bytes);
    }

    /// The size for a message that follows the last one now. It grows while the connection carries
    /// it within a [`TURN`], so that distance does not limit the throughput.
    pub(super) fn message_bytes(&self, now: Duration) -> usize {
        let (time, bytes) = (now.saturating_sub(self.turn.0), self.turn.1);
        let factor = if time < MIN_TURN { 1.0 } else { TURN.div_duration_f64(time).min(4.0) };
        MESSAGE_BYTES.max((bytes as f64 * factor) as usize)
    }
}
