//! Works out how old a host's state may be, and notices a link that is too slow.
//!
//! A *complete* round has brought all that the peer had at its start. So the state is as fresh as
//! the start of the last such round, unless a pull that has begun earlier is still under way.
//!
//! A host cannot tell whether other members have failed, or whether it is *cut off* from them. It
//! assumes the latter if it has lost at least half of all members at once.

use crate::gossiper::config::Pace;
use crate::gossiper::members::Members;
use crate::wire::short::ShortId;

/// A link is too slow if the host is this far behind while it loads over that link.
const TOO_SLOW_MS: u64 = 30_000;

/// Verdicts come *at once* if they lie within this many failure timeouts.
const AT_ONCE_TIMEOUTS: u64 = 3;

/// A pull on a channel.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pull {
    pub(super) peer: ShortId,
    pub(super) started_at: u64,
}

#[derive(Debug)]
pub(super) struct Freshness {
    pace: Pace,
    /// The start of the last complete round.
    fresh_at: u64,
    /// The time of the first of the verdicts that have cut the host off.
    cut_off_at: Option<u64>,
    slow_source: Option<ShortId>,
}

impl Freshness {
    pub(super) const fn new(pace: Pace) -> Self {
        Freshness { pace, fresh_at: 0, cut_off_at: None, slow_source: None }
    }

    /// The age of the oldest change that the host may lack. Between two rounds, pushes bring the
    /// changes, so one interval does not count.
    pub(super) fn behind_ms(&self, oldest_pull: Option<Pull>, now: u64) -> u64 {
        let loading_ms = oldest_pull.map_or(0, |pull| now - pull.started_at);
        loading_ms.max(now.saturating_sub(self.fresh_at + self.pace.interval_ms))
    }

    /// The peer whose changes have long been waiting for the link to this host.
    pub(super) const fn slow_source(&self) -> Option<ShortId> {
        self.slow_source
    }

    pub(super) fn on_complete_round(&mut self, started_at: u64) {
        if self.cut_off_at.is_none() {
            self.fresh_at = self.fresh_at.max(started_at);
        }
    }

    pub(super) fn on_interval(&mut self, members: &Members, oldest_pull: Option<Pull>, now: u64) {
        let recently = now.saturating_sub(AT_ONCE_TIMEOUTS * self.pace.timeout_ms);
        let verdicts = members.joint_verdicts(self.cut_off_at.unwrap_or(recently));
        let has_lost_half = verdicts.len() > members.live().len();
        self.cut_off_at = if has_lost_half { verdicts.into_iter().min() } else { None };
        if let Some(at) = self.cut_off_at {
            // A verdict comes a failure timeout and a few intervals after the last answer.
            let silence_ms = self.pace.timeout_ms + 3 * self.pace.interval_ms;
            self.fresh_at = self.fresh_at.min(at.saturating_sub(silence_ms));
        } else if members.live().is_empty() {
            self.fresh_at = now;
        }

        if self.cut_off_at.is_some() || self.behind_ms(oldest_pull, now) < TOO_SLOW_MS {
            self.slow_source = None;
        } else if let Some(pull) = oldest_pull
            && pull.started_at + self.pace.interval_ms < now
        {
            self.slow_source = Some(pull.peer);
        }
    }
}
