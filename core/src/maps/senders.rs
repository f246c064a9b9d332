//! What a host knows about each sender of a program's [messages](crate::Message), and forwards with
//! them: the sender's clock, and which messages the host lacks. Messages are updates of the
//! sender's map. A *tick* is a call that tells the host the time.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::ground::env::Env;
use crate::wire::ages::{AgeLine, MAX_US, OmittedMessages, Reading};
use crate::wire::short::ShortId;

/// A longer step of a clock is a *leap*. Nobody knows whether that much time has really passed.
pub(crate) const LEAP_MS: u64 = 2_500;

/// The time since the last leap, for a clock that has never leapt. It is about a year.
pub(crate) const EVER_MS: u64 = (1 << 35) - 1;

/// A moment in the life of this process.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Moment {
    /// The time since the first tick.
    pub(crate) uptime_us: u64,
    /// The uptime at the end of the last leap, or 0.
    pub(crate) leapt_us: u64,
    /// The length of the last leap.
    leap_us: u64,
    /// The time since 1970, or 0 before the first tick.
    pub(crate) wall_us: u64,
}

impl Moment {
    /// Returns the moment at which the clock shows `wall_us`.
    pub(crate) fn at(self, wall_us: u64) -> Moment {
        // The times of several threads can arrive slightly out of order.
        if (wall_us..wall_us + 1_000_000).contains(&self.wall_us) {
            return self;
        }
        let step_us = wall_us.saturating_sub(self.wall_us);
        let uptime_us = (self.uptime_us + step_us).min(MAX_US);
        match step_us > 1000 * LEAP_MS {
            true => Moment { uptime_us, leapt_us: uptime_us, leap_us: step_us, wall_us },
            false => Moment { uptime_us, wall_us, ..self },
        }
    }

    /// Returns the same moment after the clock was set.
    pub(crate) const fn set_to(self, wall_us: u64) -> Moment {
        Moment { wall_us, ..self }
    }

    /// Corrects a sender's clock reading that arrives right after a pause of this process. It may
    /// have waited in a socket, so this advances it towards the wall clock, by at most the pause.
    pub(crate) fn after_pause(self, reading: Reading) -> Reading {
        let waited_us = self.wall_us.saturating_sub(reading.now_us).min(self.leap_us);
        if self.uptime_us > self.leapt_us + 1000 * LEAP_MS || waited_us < 100_000 {
            return reading;
        }
        Reading { now_us: reading.now_us + waited_us, steady_ms: 0, ..reading }
    }
}

/// The clock of a sender. It was read once, and runs on with the clock of this host.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SenderClock {
    reading: Reading,
    read_at_us: u64,
}

impl SenderClock {
    pub(crate) const fn new(reading: Reading, now: Moment) -> Self {
        SenderClock { reading, read_at_us: now.uptime_us }
    }

    pub(crate) const fn lag_ms(&self) -> u64 {
        self.reading.lag_ms
    }

    pub(crate) const fn with_lag(self, lag_ms: u64) -> Self {
        SenderClock { reading: Reading { lag_ms, ..self.reading }, ..self }
    }

    pub(crate) fn read(&self, now: Moment) -> Reading {
        let passed_us = now.uptime_us.saturating_sub(self.read_at_us);
        let steady_ms = match now.leapt_us > self.read_at_us {
            true => (now.uptime_us - now.leapt_us) / 1000,
            false => self.reading.steady_ms + passed_us / 1000,
        };
        let now_us = (self.reading.now_us + passed_us).min(MAX_US);
        Reading { now_us, steady_ms: steady_ms.min(EVER_MS), ..self.reading }
    }
}

/// A participant that has sent messages.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MessageSender {
    /// Identifies the process that has sent the first message of this map.
    pub(crate) origin: u64,
    pub(crate) clock: SenderClock,
    /// The version of the last update that carries or names a message.
    pub(crate) stamped: u64,
    /// The newest message that this host's copy lacks.
    pub(crate) omitted: Option<OmittedMessages>,
    /// Whether the copy may have entries that carry messages.
    pub(crate) has_messages: bool,
    /// Whether all members have confirmed its last message.
    pub(crate) is_delivered: bool,
    /// Whether a member may still fetch the messages. A new node with this id would erase them.
    pub(crate) is_needed: bool,
}

/// A sender whose map was removed. The host reports it, so that peers notice missed messages.
#[derive(Clone, Debug)]
pub(crate) struct Gone {
    pub(crate) id: Vec<u8>,
    pub(crate) clock: SenderClock,
    pub(crate) last: OmittedMessages,
    /// Whether a member may lack the last messages. If not, only a host that joined later can.
    pub(crate) is_needed: bool,
    /// An uptime. The host reports this sender to each peer that it has not heard from since then.
    pub(crate) until_us: u64,
}

impl Gone {
    pub(crate) fn line(&self, now: Moment) -> AgeLine {
        let clock = self.clock.read(now);
        let omitted = Some(self.last);
        AgeLine { short: 0, clock, omitted, gone: self.id.clone() }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Senders {
    /// The moment of the last tick.
    pub(crate) ticked: Moment,
    pub(crate) own: Option<MessageSender>,
    pub(crate) others: Arc<BTreeMap<ShortId, MessageSender>>,
    /// The oldest comes first.
    pub(crate) gone: Arc<VecDeque<Gone>>,
}

impl Senders {
    /// The moment now. Without a time source, that of the last tick.
    pub(crate) fn moment(&self, env: &Env) -> Moment {
        match env.time_source() {
            Some(source) if !env.is_untimed() => {
                self.ticked.at(source.wall().as_micros().min(MAX_US.into()) as u64)
            }
            _ => self.ticked,
        }
    }

    /// Whether the time source is behind the last tick. The uptime then stands still.
    pub(crate) fn is_set_back(&self, env: &Env) -> bool {
        let ticked = Duration::from_micros(self.ticked.wall_us);
        env.time_source().is_some_and(|source| source.wall() < ticked)
    }

    pub(crate) fn entry(&mut self, short: ShortId) -> &mut MessageSender {
        Arc::make_mut(&mut self.others).entry(short).or_default()
    }
}
