//! Resolves conflicts between nodes with the same default id. Machines can have equal hostnames,
//! and a new process can get the port of one that has stopped or crashed.

use std::net::IpAddr;
use std::time::Duration;

use crate::error::Error;
use crate::node::card::Phase;
use crate::node::control::ignore_nonfatal;
use crate::node::engine::Engine;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::link::{CloseReason, Link};

/// The minimum interval between two calls back to a twin.
const CALL_BACK_INTERVAL: Duration = Duration::from_secs(1);

/// The uptime until which a new node keeps callers waiting that know its default id.
const HOLD_ANSWERS_UNTIL: Duration = Duration::from_secs(1);

impl Engine {
    /// Handles a connection that was refused because its node at `ip` has this node's id.
    ///
    /// That node learns no reason. If it is new, it should be the one that changes its id. So this
    /// node calls back, and is refused in turn. Equal default ids imply equal ports.
    pub(super) fn on_twin_refused(&mut self, ip: IpAddr, port: u16, now: Now) {
        if self.generated_id.is_none() {
            return;
        }
        self.twins.refusals += 1;
        self.tick_at = now.uptime;
        if self.stats.rounds > 0 && self.twins.call_back_at <= now.uptime {
            self.twins.call_back_at = now.uptime + CALL_BACK_INTERVAL;
            self.peers.try_address((ip, port).into(), now.uptime);
        }
    }

    /// Handles a conflict with another process that uses this node's id. A generated id gets a
    /// random suffix. For an id that the program chose, the conflict is only reported.
    pub(super) fn resolve_id_conflict(&mut self, now: Now) -> Result<(), Error> {
        let (should_rename, conflicts) =
            self.host.read(|host| (host.should_rename(), host.conflicts()))?;
        // `should_rename` selects one of the two nodes, but that node may have a fixed id. So the
        // other node also acts if the conflict persists.
        let is_stuck = self.conflict_timer.update(conflicts + self.twins.refusals, now.uptime);
        // No other node knows the id of a node that has had no round, so a new one costs nothing.
        let is_new_twin = self.twins.refusals > 0 && self.stats.rounds == 0;
        if !should_rename && !is_stuck && !is_new_twin {
            return Ok(());
        }
        if self.generated_id.is_none() && is_stuck {
            self.report_duplicate_id(None, now);
        }
        if let Some([id, new]) = self.change_default_id(now)? {
            let (id, new) = (id.escape_ascii(), new.escape_ascii());
            let text = format!("another node has the id {id}: this one is {new} from now on");
            self.control.add_event(text, now.wall);
        }
        Ok(())
    }

    /// Changes the default id of a new node, if a peer `held` an earlier process under that id.
    /// Returns whether it did. This must come before the node sends its map, which would replace
    /// the keys and the failure of that process.
    pub(super) fn avoid_taken_id(&mut self, held: Option<u64>, now: Now) -> Result<bool, Error> {
        // The program can rely on the id of a node that is ready.
        let is_free = self.generated_id.is_some() && !self.peers.phase.is_settled();
        let Some(held) = held.filter(|_| is_free && self.twins.is_new) else { return Ok(false) };
        if held == self.host.read(|host| host.view().generation())? {
            return Ok(false);
        }
        // This is usual after a crash, so it is not logged.
        ignore_nonfatal(self.change_default_id(now).map(drop))?;
        Ok(self.generated_id.is_none())
    }

    /// Delays the answer to a caller that knows an earlier process under this node's default id.
    ///
    /// The answer would replace that process. The caller's Syn does not tell whether it has left,
    /// but the first answer to a call of this node does.
    pub(super) fn hold_answer_if_id_is_taken(&mut self, id: LinkId, now: Now) -> Result<(), Error> {
        if !self.may_avoid_id(now) {
            return Ok(());
        }
        let own = self.host.read(|host| host.view().generation())?;
        let knows_other = |link: &&mut Link| link.shown_generation().is_some_and(|at| at != own);
        if let Some(link) = self.links.get_mut(&id).filter(knows_other) {
            link.is_blocked = true;
            self.twins.held.push(id);
        }
        Ok(())
    }

    /// Sends the delayed answers once the node will keep its id.
    pub(super) fn release_answers(&mut self, now: Now) {
        if !self.twins.held.is_empty() && !self.may_avoid_id(now) {
            std::mem::take(&mut self.twins.held)
                .into_iter()
                .for_each(|id| self.on_unblocked(id, now));
        }
    }

    /// Whether the node's own calls can still show that its default id is taken.
    fn may_avoid_id(&self, now: Now) -> bool {
        self.stats.rounds == 0
            && self.generated_id.is_some()
            && self.twins.is_new
            && self.peers.phase == Phase::Starting
            && now.uptime < HOLD_ANSWERS_UNTIL
    }

    /// Adds a random suffix to a default id. A node does so only once. Returns both ids.
    fn change_default_id(&mut self, now: Now) -> Result<Option<[Vec<u8>; 2]>, Error> {
        let Some(id) = self.generated_id.clone() else { return Ok(None) };
        let number = self.rng.u16(..);
        let new = [&id, format!("-{number:04x}").as_bytes()].concat();
        // After an error, the next tick tries again.
        self.host.change_while_closing(|host| host.rename(&new))??;
        self.generated_id = None;
        // Each peer knows a connection by the id in its first message.
        for link in Vec::from_iter(self.links.keys().copied()) {
            self.close(link, CloseReason::Abandoned, now);
        }
        self.routes.is_outdated = true;
        self.peers.scan_now();
        Ok(Some([id, new]))
    }
}
