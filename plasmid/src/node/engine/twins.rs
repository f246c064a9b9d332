//! Gathers the facts for the node's [identity](super::identity), and changes its id.

use std::net::IpAddr;

use crate::error::Error;
use crate::node::card::Phase;
use crate::node::engine::Engine;
use crate::node::engine::identity::Remedy;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::link::{CloseReason, Link};
use crate::node::engine::own_card::ignore_nonfatal;

impl Engine {
    /// Handles a connection that was refused because its node at `ip` has this node's id.
    ///
    /// That node learns no reason. If it is new, it should be the one that changes its id. So this
    /// node calls back, and is refused in turn. Equal default ids imply equal ports.
    pub(super) fn on_twin_refused(&mut self, ip: IpAddr, port: u16, now: Now) {
        if self.identity.default_id().is_none() {
            return;
        }
        self.tick_at = now.uptime;
        if self.identity.on_refused(self.lifecycle.has_met_peer(), now.uptime) {
            self.peers.try_address((ip, port).into(), now.uptime);
        }
    }

    /// Handles a conflict with another process that uses this node's id. A generated id gets a
    /// random suffix. For an id that the program chose, the conflict is only reported.
    pub(super) fn resolve_id_conflict(&mut self, now: Now) -> Result<(), Error> {
        let conflicts = self.host.read(|host| (host.conflicts(), host.should_rename()))?;
        let remedy = self.identity.remedy(conflicts, self.lifecycle.has_met_peer(), now.uptime);
        if remedy == Some(Remedy::Report) {
            self.report_duplicate_id(None, now);
        }
        if remedy == Some(Remedy::Rename)
            && let Some([id, new]) = self.change_default_id(now)?
        {
            let (id, new) = (id.escape_ascii(), new.escape_ascii());
            self.log(format!("another node has the id {id}: this one is {new} from now on"));
        }
        Ok(())
    }

    /// Changes the default id of a new node, if a peer `held` an earlier process under that id.
    /// Returns whether it did. This must come before the node sends its map, which would replace
    /// the keys and the failure of that process.
    pub(super) fn avoid_taken_id(&mut self, held: Option<u64>, now: Now) -> Result<bool, Error> {
        // The program can rely on the id of a node that is ready.
        let is_free = self.identity.gives_way() && !self.lifecycle.phase().is_settled();
        let Some(held) = held.filter(|_| is_free) else { return Ok(false) };
        if held == self.host.read(|host| host.view().generation())? {
            return Ok(false);
        }
        // This is usual after a crash, so it is not logged.
        ignore_nonfatal(self.change_default_id(now).map(drop))?;
        Ok(self.identity.default_id().is_none())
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
            link.holds.is_id_in_doubt = true;
        }
        Ok(())
    }

    /// Sends the delayed answers once the node will keep its id.
    pub(super) fn release_answers(&mut self, now: Now) {
        let is_free = !self.may_avoid_id(now);
        self.release(now, |holds, _| is_free && std::mem::take(&mut holds.is_id_in_doubt));
    }

    /// Whether the node's own calls can still show that its default id is taken.
    fn may_avoid_id(&self, now: Now) -> bool {
        !self.lifecycle.has_met_peer()
            && self.lifecycle.phase() == Phase::Starting
            && self.identity.may_be_taken(now.uptime)
    }

    /// Adds a random suffix to a default id. Returns both ids.
    fn change_default_id(&mut self, now: Now) -> Result<Option<[Vec<u8>; 2]>, Error> {
        let Some(id) = self.identity.default_id().map(Vec::from) else { return Ok(None) };
        let new = [&id, format!("-{:04x}", self.rng.u16(..)).as_bytes()].concat();
        // After an error, the next tick tries again.
        self.host.lock().write(|host| host.rename(&new))??;
        self.identity.on_renamed(self.storage.request());
        self.abandon_links(now);
        self.follow_id(now)?;
        Ok(Some([id, new]))
    }

    /// Starts afresh if the host shows a new id. One with a file does so when it has stored it.
    pub(super) fn follow_id(&mut self, now: Now) -> Result<(), Error> {
        let Engine { host, identity, storage, .. } = self;
        let is_tried = |request| !storage.has_file() || storage.result(request).is_some();
        if host.read(|host| identity.follow(host.id(), is_tried))? {
            self.abandon_links(now);
            self.roster.scan_now();
        }
        Ok(())
    }

    /// Closes all connections, because each peer knows one by the id in its first message.
    fn abandon_links(&mut self, now: Now) {
        for link in Vec::from_iter(self.links.keys().copied()) {
            self.close(link, CloseReason::Abandoned, now);
        }
        self.roster.scan_now();
        self.must_plan = true;
    }
}
