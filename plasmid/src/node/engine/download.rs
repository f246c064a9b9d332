//! Lets a large state cross the network once, even if all workers of a machine start together.

use crate::node::engine::Engine;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::link::{CloseReason, Link};

impl Engine {
    /// Gives up all other first rounds of a node that is new or alone. They would bring the same
    /// state.
    pub(super) fn download_only_on(&mut self, id: LinkId, now: Now) {
        if self.peers.phase.is_settled() && !self.peers.is_alone(now.uptime) {
            return;
        }
        let sender = self.links.get(&id).and_then(Link::peer);
        self.lifecycle.search.on_download(sender.unwrap_or_default(), now.uptime);
        if self.peers.download.replace(id) != Some(id) {
            self.must_plan |= self.roster.schedule_scan(now.uptime);
        }
        let is_other = |link: &Link| link.is_outbound() && link.rounds() == 0;
        let others = self.links.iter().filter(|(other, link)| **other != id && is_other(link));
        for other in others.map(|(other, _)| *other).collect::<Vec<_>>() {
            self.close(other, CloseReason::Abandoned, now);
        }
    }

    /// Whether this node is new, and receives a large state from another machine.
    pub(super) fn is_fetching(&self) -> bool {
        let link = self.peers.download.and_then(|id| self.links.get(&id));
        !self.peers.phase.is_settled() && link.is_some_and(|it| !it.ends.is_local())
    }

    /// The connection to the oldest sibling that fetches the state, if it is older than this node.
    fn fetcher(&self) -> Option<LinkId> {
        let own = self.roster.own()?;
        let links = self.links.iter().filter(|(_, link)| link.notice.is_some());
        let members = links.filter_map(|(id, link)| Some((self.roster.get(link.tag()?)?, *id)));
        let fetchers =
            members.filter(|(it, _)| it.card.is_fetching && it.position.is_beside(own.position));
        let (generation, id) = fetchers.map(|(member, id)| (member.generation, id)).min()?;
        (generation < own.generation).then_some(id)
    }

    /// Leaves the download to a sibling, or ends it.
    pub(super) fn review_download(&mut self, now: Now) {
        let search = &self.lifecycle.search;
        let is_searching = !self.peers.phase.is_settled() && !search.has_synced();
        if let Some(id) = is_searching.then(|| self.fetcher()).flatten() {
            return self.download_only_on(id, now);
        }
        let goes_on = |link: &Link| {
            let has_state =
                link.settled_rounds > 0 || link.peer().is_some_and(|it| search.is_settled(it));
            link.rounds() == 0 || is_searching && has_state
        };
        if self.peers.download.take_if(|id| !self.links.get(id).is_some_and(goes_on)).is_some() {
            self.release(now, |holds, _| std::mem::take(&mut holds.is_downloading));
            self.peers.reconsider();
            self.roster.schedule_scan(now.uptime);
        }
    }
}
