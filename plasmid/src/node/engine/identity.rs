//! Keeps this node's id unique. The default id is `hostname:port`. But machines can have equal
//! hostnames, and a new process can get the port of one that has stopped or crashed. A node changes
//! a default id at most once. A conflict about an id that the program has chosen is only reported.
//! To *call* is to connect.

use std::time::Duration;

use fastrand::Rng;
use plasmid_core::internal::Warning;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::Phase;
use crate::node::engine::context::{Command, Context};
use crate::node::engine::io::ignore_nonfatal;
use crate::node::engine::links::link::{CloseReason, Hold, Link};
use crate::node::engine::refusals;
use crate::node::engine::times::{SILENCE, STUCK_CONFLICT, TICK};

#[derive(Debug)]
pub(crate) struct Identity {
    /// The id under which the node has opened and accepted its connections.
    current: Vec<u8>,
    /// The node's default id, until it has changed it. `None` if the program chose the id.
    default: Option<Vec<u8>>,
    /// Whether the node has started without a map, and so has nothing to do with earlier processes.
    is_new: bool,
    /// The number of the disk request that stores a new id. Until it ends, no connection is kept.
    renaming: Option<u64>,
    /// The number of connections that were refused because the caller has this id.
    refusals: u64,
    /// The earliest time at which this node again calls back a caller that has its id.
    call_back_at: Duration,
    timer: ConflictTimer,
    rng: Rng,
}

impl Identity {
    /// This must come before the node writes anything.
    pub(crate) fn new(host: &Host, default: Option<Vec<u8>>, rng: Rng) -> Result<Self, Error> {
        let (current, is_new) = host.read(|host| {
            (host.id().to_vec(), host.participant(host.id()).is_none_or(|it| it.max_version() == 0))
        })?;
        Ok(Identity {
            current,
            default,
            is_new,
            renaming: None,
            refusals: 0,
            call_back_at: Duration::ZERO,
            timer: ConflictTimer::default(),
            rng,
        })
    }

    pub(crate) const fn is_renaming(&self) -> bool {
        self.renaming.is_some()
    }

    /// Closes a new connection while a new id is not stored yet, as it would carry the old id.
    pub(crate) fn on_opened(&self, link: &Link, cx: &mut Context) {
        if self.is_renaming() {
            cx.ask(Command::Close(link.id, CloseReason::Abandoned));
        }
    }

    /// Whether the node would change its id if an earlier process has used it. It does so only
    /// while it starts, because the program can rely on the id afterwards.
    const fn gives_way(&self, cx: &Context) -> bool {
        self.default.is_some() && self.is_new && !cx.has_met_peer && !cx.phase.is_settled()
    }

    /// Whether there is still time for the node's own calls to show that its id is taken.
    fn may_be_taken(&self, cx: &Context) -> bool {
        self.gives_way(cx) && cx.phase == Phase::Starting && cx.now < TICK
    }

    /// Keeps a new node from answering with its map, if that would replace the keys and the failed
    /// state of an earlier process with its id.
    ///
    /// A caller's first message does not tell whether that process has left. The first answer to a
    /// call of this node does, so the caller must wait for that.
    pub(crate) fn on_round_message(&mut self, link: &Link, cx: &mut Context) -> Result<(), Error> {
        if !self.gives_way(cx) {
            return Ok(());
        }
        let own = cx.host.read(|host| host.view().generation())?;
        let is_other = |generation: Option<u64>| generation.is_some_and(|it| it != own);
        // This is usual after a crash, so it is not logged.
        if is_other(link.delivery().held_generation) {
            self.rename(cx)?;
        }
        let is_shown = !link.is_outbound() && is_other(link.delivery().shown_generation);
        if is_shown && self.may_be_taken(cx) {
            cx.ask(Command::Hold(link.id, Hold::Id));
        }
        Ok(())
    }

    /// Handles a caller that was refused because it has this node's id.
    ///
    /// That node learns no reason. If it is new, it should be the one that changes its id. So this
    /// node calls back, and is refused in turn. It calls its own port number, because equal default
    /// ids imply equal ports.
    pub(crate) fn on_closed(
        &mut self,
        link: &Link,
        reason: CloseReason,
        cx: &mut Context,
    ) -> Result<(), Error> {
        if link.is_outbound() || reason != CloseReason::Refused(plasmid_core::Error::Conflict) {
            return Ok(());
        }
        let ends = link.ends;
        if self.default.is_none() {
            self.complain(Some(refusals::location(ends.remote.ip())), cx);
            return Ok(());
        }
        self.refusals += 1;
        if cx.has_met_peer && self.call_back_at <= cx.now {
            self.call_back_at = cx.now + TICK;
            cx.ask(Command::Redial((ends.remote.ip(), ends.local.port()).into()));
        }
        self.on_tick(cx)
    }

    /// Handles a conflict with another process that uses this node's id.
    pub(crate) fn on_tick(&mut self, cx: &mut Context) -> Result<(), Error> {
        let (conflicts, should_rename) = cx.host.read(|it| (it.conflicts(), it.should_rename()))?;
        // `should_rename` selects one of the two nodes, but that node may have a fixed id. So the
        // other node also acts if the conflict persists.
        let is_stuck = self.timer.update(conflicts + self.refusals, cx.now);
        // No other node knows the id of a node that has had no round, so a new one costs nothing.
        let is_new_twin = self.refusals > 0 && !cx.has_met_peer;
        let Some(id) = self.default.clone() else {
            if is_stuck {
                self.complain(None, cx);
            }
            return Ok(());
        };
        if (should_rename || is_stuck || is_new_twin)
            && let Some(new) = self.rename(cx)?
        {
            cx.ask(Command::Log(Warning::Renamed { old: id, new }));
        }
        Ok(())
    }

    /// Reports that another process has this node's id. `location` is where it runs, if known.
    fn complain(&self, location: Option<String>, cx: &mut Context) {
        cx.ask(Command::Complain(Warning::DuplicateNodeId { id: self.current.clone(), location }));
    }

    /// Adds a random suffix to a default id, and returns the result. After a failure, the next tick
    /// tries again.
    fn rename(&mut self, cx: &mut Context) -> Result<Option<Vec<u8>>, Error> {
        let Some(id) = &self.default else { return Ok(None) };
        let new = [id, format!("-{:08x}", self.rng.u32(..)).as_bytes()].concat();
        let result = cx.host.lock().write(|host| host.rename(&new))?;
        if !ignore_nonfatal(result.map(|_| true).map_err(Error::from))? {
            return Ok(None);
        }
        self.default = None;
        self.renaming = Some(cx.storage.next_request());
        cx.ask(Command::Store);
        start_afresh(cx);
        self.follow_id(cx).map(|()| Some(new))
    }

    /// Closes all connections if the host's id has changed. With a file, it changes once stored.
    fn follow_id(&mut self, cx: &mut Context) -> Result<(), Error> {
        self.renaming.take_if(|it| !cx.storage.has_file() || cx.storage.result(*it).is_some());
        if let Some(new) = cx.host.read(|it| (it.id() != self.current).then(|| it.id().to_vec()))? {
            self.current = new;
            start_afresh(cx);
        }
        Ok(())
    }

    /// Sends the delayed answers once the node will keep its id.
    pub(crate) fn poll(&mut self, cx: &mut Context) -> Result<(), Error> {
        self.follow_id(cx)?;
        if !self.may_be_taken(cx) {
            let held = cx.links.iter().filter(|link| link.is_held(Hold::Id));
            cx.out.extend(held.map(|link| Command::Release(link.id, Hold::Id)));
        }
        Ok(())
    }
}

/// Closes all connections, because each peer identifies a connection by the id in its first
/// message.
fn start_afresh(cx: &mut Context) {
    cx.out.extend(cx.links.iter().map(|link| Command::Close(link.id, CloseReason::Abandoned)));
    cx.ask(Command::ReadCards);
}

/// Measures the duration of the current id conflict.
#[derive(Debug, Default)]
struct ConflictTimer {
    /// The host's count of id conflicts at the last tick.
    count: u64,
    /// The time at which the current conflict was first detected.
    started_at: Duration,
    /// The time at which the conflict ends, unless it is detected again.
    ends_at: Duration,
}

impl ConflictTimer {
    /// Records the host's count of id conflicts. Returns `true` if the count has grown, and the
    /// current conflict is stuck.
    fn update(&mut self, count: u64, now: Duration) -> bool {
        if count <= std::mem::replace(&mut self.count, count) {
            return false;
        }
        if now >= self.ends_at {
            self.started_at = now;
        }
        self.ends_at = now + SILENCE;
        now >= self.started_at + STUCK_CONFLICT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_id_conflict_gets_the_full_timeout() {
        let mut timer = ConflictTimer::default();
        let mut is_stuck = |count, seconds| timer.update(count, Duration::from_secs(seconds));
        assert!(!is_stuck(1, 10));
        assert!(!is_stuck(1, 20), "the first conflict did not recur");
        assert!(!is_stuck(2, 1000), "the second conflict has only just started");
        assert!(!is_stuck(3, 1002));
        assert!(!is_stuck(3, 1003));
        assert!(is_stuck(4, 1006));
    }
}
