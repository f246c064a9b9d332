//! Follows the members: scans their cards, lets [liveness](super::liveness) judge them, and passes
//! the result on to the host, the layout and this node's card.

use crate::error::Error;
use crate::node::card::Card;
use crate::node::engine::io::Now;
use crate::node::engine::liveness::Node;
use crate::node::engine::own_card::ignore_nonfatal;
use crate::node::engine::roster::Member;
use crate::node::engine::{Engine, Purpose};

impl Engine {
    /// Schedules a scan if a change of the host concerns the members. Most writes do not.
    pub(super) fn check_members(&mut self, now: Now) -> Result<(), Error> {
        self.must_plan |= !self.has_scanned()? && self.roster.schedule_scan(now.uptime);
        Ok(())
    }

    /// Does what is due. A judgement needs the latest cards, because its member may have left.
    pub(super) fn follow_members(&mut self, now: Now) -> Result<(), Error> {
        self.liveness.poll(&self.roster, now.uptime);
        let is_judging = self.liveness.judge_at() <= now.uptime;
        if self.roster.scan_at() <= now.uptime || is_judging && !self.has_scanned()? {
            self.scan_members(now)
        } else if is_judging {
            self.judge_members(false, now)
        } else {
            Ok(())
        }
    }

    /// Whether the roster has all changes of members.
    pub(super) fn has_scanned(&self) -> Result<bool, Error> {
        Ok(self.roster.has_scanned(self.host.read(plasmid_core::Host::member_change_count)?))
    }

    /// Reads the cards of all members, and judges them.
    pub(super) fn scan_members(&mut self, now: Now) -> Result<(), Error> {
        // Scan under the lock. While a view exists, a write would copy the host's whole map.
        let Engine { host, roster, place, .. } = self;
        host.read(|host| roster.scan(host, place, now.uptime))?;
        self.judge_members(true, now)?;
        let is_searching = !self.peers.phase.is_settled();
        let up = self.roster.members().iter().filter(|member| is_searching && member.is_up());
        self.lifecycle.search.on_scan(up.map(|it| (it.id.clone(), it.card.phase)).collect());
        self.sync_with_settled(now);
        Ok(())
    }

    fn judge_members(&mut self, is_scanned: bool, now: Now) -> Result<(), Error> {
        let Engine { host, roster, liveness, peers, .. } = self;
        let (is_settled, is_downloading) = (peers.phase.is_settled(), peers.download.is_some());
        let node = Node { linked: &peers.linked, is_settled, is_downloading };
        let changed = liveness.judge(roster, node, now.uptime);
        if !changed.is_empty() {
            let changed = changed.iter().map(|index| &roster.members()[*index]);
            host.lock().write(|host| changed.for_each(|it| host.mark(&it.id, it.state)))?;
        }
        if is_scanned || !changed.is_empty() {
            let own = host.read(|host| host.view().short_id(host.id()))?;
            let failed_at = |member: &Member| liveness.failed_at(member.tag);
            peers.set_members(roster, failed_at);
            self.layout.set_members(roster, own);
            host.receipts().is_searching = !is_settled;
            host.wake_waiters();
        }
        let kept = roster.members().iter().filter(|member| liveness.watches(member.tag));
        let successors = liveness.successors().iter().filter_map(|tag| roster.get(*tag));
        let id = |member: &Member| member.id.clone();
        peers.set_watched(successors.map(id).collect(), kept.map(id).collect());
        self.notice_callers();
        ignore_nonfatal(self.publish_card())
    }

    /// Records it if a member on another machine has called this node.
    fn notice_callers(&mut self) {
        let is_remote = |member: &Member| {
            member.takes_part() && !member.position.is_beside(self.roster.position())
        };
        let inbound = self.links.values().filter(|link| !link.is_outbound());
        let mut callers = inbound.filter_map(|link| self.roster.get(link.tag()?));
        self.place.is_open = self.place.is_open || callers.any(is_remote);
    }

    /// Publishes the card if it has changed, unless that would make a visitor a member.
    fn publish_card(&mut self) -> Result<(), Error> {
        let (addresses, phase) = (self.own_addresses.addresses(), self.peers.phase);
        let liveness = self.liveness.lines(&self.roster);
        let card = Card { addresses, accepts_pushes: true, phase, liveness, ..Card::default() };
        let (place, borrowed_port) = (self.place.clone(), self.borrowing.port());
        let card = Card { place, borrowed_port, is_fetching: self.is_fetching(), ..card };
        if self.purpose == Purpose::Member && self.own_card.update(&self.host, card)? {
            self.storage.on_own_change();
        }
        Ok(())
    }
}
