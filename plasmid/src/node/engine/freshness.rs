//! Works out how old this node's state may be, and notices the links that are too slow.
//!
//! A node's *lag* is the age of the oldest change that is on its way to it, on any connection. It
//! tells all peers that lag, and adds it to the lag of the changes that it passes on.
//!
//! A node cannot tell whether other machines have failed, or whether it is *cut off* from them. It
//! assumes the latter if it has lost at least half of all machines at once. With a lower bar, one
//! crashed machine would raise `behind_seconds` on all others until its eviction.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::MemberState;
use plasmid_core::internal::{Source, Warning};

use crate::node::engine::context::Context;
use crate::node::engine::fetches::Fetches;
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::links::lag::Written;
use crate::node::engine::links::link::Link;
use crate::node::engine::liveness::Liveness;
use crate::node::engine::times::{
    AT_ONCE, GIVE_UP, LAG_MEMORY, LAG_STEP, MAX_PATIENCE, QUEUED, REPAIR_DELAY, TOO_SLOW,
};

#[derive(Debug, Default)]
pub(super) struct Freshness {
    /// The peers from which changes are on their way, each with the oldest one.
    sources: Vec<(Source, Written)>,
    /// The lag, rounded up.
    told_lag: Duration,
    /// The oldest change of each recent backlog, and the last time at which that was seen.
    backlogs: BTreeMap<LinkId, (Written, Duration)>,
    /// The oldest change that this node may lack, although it is not known to be on its way.
    missed: Option<Written>,
    /// The last time at which each other machine had a live member.
    alive_at: BTreeMap<u128, Written>,
    cut_off_at: Option<Written>,
    /// The time since which a lost machine had been away, and the time of its return.
    returned: Option<(Written, Duration)>,
}

impl Freshness {
    /// How old this node's state may be.
    pub(super) fn behind(&self, now: Duration) -> Duration {
        self.oldest().map_or(Duration::ZERO, |written| written.age(now))
    }

    fn oldest(&self) -> Option<Written> {
        let arriving = self.sources.iter().map(|(_, written)| *written);
        arriving.chain(self.missed).chain(self.cut_off_at).min()
    }

    pub(super) const fn cut_off_at(&self) -> Option<Written> {
        self.cut_off_at
    }

    /// The lag that the peers are told.
    pub(super) const fn told_lag(&self) -> Duration {
        self.told_lag
    }

    /// The oldest change that this node may lack, if some that are on their way will go on to the
    /// peer of `link`.
    pub(super) fn upstream(&self, link: &Link, layout: &Layout) -> Option<Written> {
        let peer = link.short?;
        let routes = layout.routes();
        let sources = self.sources.iter().filter(|(source, _)| routes.passes_lag(*source, peer));
        let oldest = sources.map(|(_, written)| *written).min()?;
        if layout.carrier(peer) != Some(link.id) {
            return None;
        }
        // What this node has missed only goes down the tree, so it cannot come back.
        match self.missed {
            Some(missed) if routes.is_below(peer) => Some(missed.min(oldest)),
            _ => Some(oldest),
        }
    }

    /// The oldest change that a round on `link` can bring. It can be from a partition.
    pub(super) fn oldest_from(&self, link: &Link, cx: &Context) -> Written {
        let member = link.tag().and_then(|tag| cx.roster.get(tag));
        let alive_at = member.and_then(|it| self.alive_at.get(&it.position.machine()).copied());
        let returned = self.returned.map(|(away_since, _)| away_since);
        [self.oldest(), alive_at, returned]
            .into_iter()
            .flatten()
            .fold(Written::at(cx.now), Ord::min)
    }

    /// Forgets the earlier backlogs, because a fetch has brought what was left of them.
    pub(super) fn on_fetched(&mut self) {
        self.backlogs.clear();
    }

    /// Reads the lags of all connections.
    pub(super) fn poll(&mut self, fetches: &Fetches, cx: &Context) {
        self.sources.clear();
        for link in cx.links.iter().filter(|link| link.peer().is_some()) {
            let pushed = link.oldest_incoming(cx.now).filter(|it| it.age(cx.now) >= QUEUED);
            let fetched = fetches.oldest_arriving(link, cx.now);
            let Some(oldest) = pushed.into_iter().chain(fetched).min() else { continue };
            let source =
                Source { host: link.short.unwrap_or_default(), is_push: fetched.is_none() };
            self.sources.push((source, oldest));
            if oldest.age(cx.now) >= REPAIR_DELAY {
                self.backlogs.insert(link.id, (oldest, cx.now));
            }
        }
        let lag = self.sources.iter().map(|(_, it)| it.age(cx.now)).max().unwrap_or_default();
        self.told_lag = LAG_STEP * lag.div_duration_f64(LAG_STEP).ceil() as u32;

        // On a slow link, the round that finds the rest of a backlog can take a while.
        let is_comparing = || cx.links.iter().any(|it| it.is_in_round() && !it.ends.is_local());
        self.backlogs.retain(|_, (_, seen_at)| {
            cx.now < *seen_at + LAG_MEMORY || cx.now < *seen_at + TOO_SLOW && is_comparing()
        });
        let ended = self.backlogs.values().filter(|(_, seen_at)| *seen_at < cx.now);
        self.missed = ended.map(|(written, _)| *written).chain(fetches.oldest_lacking()).min();
    }

    /// Finds out whether this node is cut off.
    pub(super) fn on_tick(&mut self, liveness: &Liveness, cx: &Context) {
        let now = Written::at(cx.now);
        let before = std::mem::take(&mut self.alive_at);
        // A new node has never seen the lost machines alive, so it asks its peers.
        let told = cx.links.iter().filter_map(|link| link.cut_off_at(cx.now)).min();
        for member in cx.roster.members().iter().filter(|it| !it.is_sibling) {
            let machine = member.position.machine();
            let at = match member.state {
                MemberState::Stopped => None,
                MemberState::Alive if !liveness.suspects(member.tag) => Some(now),
                _ => before.get(&machine).copied().or(told),
            };
            if let Some(at) = at.max(self.alive_at.get(&machine).copied()) {
                self.alive_at.insert(machine, at);
            }
        }
        self.returned.take_if(|(_, at)| *at + TOO_SLOW <= cx.now);
        let back = before.iter().filter(|(machine, _)| self.alive_at.get(machine) == Some(&now));
        if let Some(&since) = back.map(|(_, at)| at).filter(|at| at.age(cx.now) > GIVE_UP).min() {
            self.returned = Some((self.returned.map_or(since, |it| it.0.min(since)), cx.now));
        }
        let mut lost = Vec::from_iter(self.alive_at.values().copied().filter(|at| *at < now));
        lost.sort_unstable();
        // This node's own machine is alive too.
        let alive = self.alive_at.len() - lost.len() + 1;
        let at_once = lost.windows(alive).rfind(|it| it[alive - 1].before(AT_ONCE) < it[0]);
        // A suspicion begins after a silence, a ping, and as much silence again.
        self.cut_off_at = at_once.map(|times| times[0].before(2 * MAX_PATIENCE));
    }
}

/// Explains the problem, if the changes of a peer have waited for their link for too long.
pub(super) fn slow_link(fetches: &Fetches, cx: &Context) -> Option<Warning> {
    let is_long_ago = |at: Duration| at.max(cx.health.local().resumed_at) + TOO_SLOW <= cx.now;
    let is_slow = |link: &&Link| {
        let is_old = link.oldest_incoming(cx.now).is_some_and(|it| it.age(cx.now) >= TOO_SLOW);
        is_old && link.peer_backlog_at.is_some_and(is_long_ago)
            || fetches.is_running(link, cx.now) && is_long_ago(link.round_began_at)
    };
    let peer = cx.links.iter().find(is_slow)?.peer()?;
    Some(Warning::SlowLink { peer: peer.to_vec() })
}
