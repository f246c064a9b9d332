//! Decides when a starting node has the state of its cluster, or knows that nobody has any.
//!
//! Another node proves nothing by itself, because it may be starting too. So each node shows its
//! [`Phase`] on its *card*, the text that it gossips about itself. The first rule that applies ends
//! the search:
//!
//! | The node | It is |
//! |---|---|
//! | has the state of a ready node, or of a seed that has ended its search | ready |
//! | has tried all seeds, and has the state of a node that has ended its search | ready |
//! | has waited for [`MAX_SEARCH`], and has stored keys or has heard from another seed | ready |
//! | has tried all seeds and ports, and every member that it knows has searched | the first |
//!
//! The last two rules wait for [`MAX_BREAK`] if the node holds only a part of a large state.
//!
//! A seed that refuses connections is not *tried*, unless this node or one that answers is a seed
//! too. So only seeds found a cluster, with the nodes that have reached them. A seed may have just
//! restarted. So if the cluster can span machines, its members first get [`CALL_TIME`] to call.
//!
//! A node that has ended its search is *settled*. A *seed* is a configured address of the cluster.
//! A *round* is one exchange that syncs two nodes. *Siblings* are nodes on one machine.
//!
//! A large state crosses the network once, even if all workers of a machine start together. The
//! oldest one fetches it, and each node *downloads* on one connection.
//!
//! A searching node is *loading* while a state is on its way to it. A silent seed is no such sign,
//! so a program can wait for the state without waiting for a machine that is off.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::host::Host;
use crate::node::card::{Card, Phase};
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::discovery::Discovery;
use crate::node::engine::identity::Identity;
use crate::node::engine::io::{Join, LinkId};
use crate::node::engine::links::link::{CloseReason, Hold, Link};
use crate::node::engine::links::{Arrival, Links};
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::{CALL_TIME, EAGER_RETRY, GIVE_UP, MAX_BREAK, MAX_SEARCH};
use crate::node::status::Progress;
use crate::receipts::is_visitor;

/// The number of connections on which a node asks for a round when peers have settled.
const SYNC_PEERS: usize = 2;

#[derive(Debug, Default)]
pub(crate) struct Search {
    phase: Phase,
    /// All of the progress that does not follow from the other fields.
    progress: Progress,
    started_at: Duration,
    /// Whether the cluster can have members on other machines.
    spans_machines: bool,
    /// Whether the node has started with shared keys from a file.
    has_stored_keys: bool,
    /// The last time at which the node waited for its seeds, and none had answered.
    unanswered_at: Duration,
    /// Whether the node has tried every seed and local port once.
    has_tried_all: bool,
    /// The number of complete rounds on each connection since its peer is known to be settled.
    rounds: BTreeMap<LinkId, u8>,
    /// The settled members whose whole state this node has received, with their phases.
    synced: BTreeMap<Vec<u8>, Phase>,
    download: Option<LinkId>,
    is_closing: bool,
    /// The last time at which a part of a large state has arrived, and the id of its sender.
    part: Option<(Duration, Vec<u8>)>,
}

impl Search {
    pub(crate) fn new(host: &Host, spans_machines: bool) -> Result<Self, Error> {
        let has_state = host.read(|host| host.shared_len() > 0)?;
        host.lock().write(|host| host.set_searching(true))?;
        let progress = Progress { has_state, ..Progress::default() };
        let has_stored_keys = host.read(has_shared_writes)?;
        let phase = Phase::Starting;
        Ok(Search { phase, progress, spans_machines, has_stored_keys, ..Search::default() })
    }

    pub(crate) const fn phase(&self) -> Phase {
        self.phase
    }

    pub(crate) fn progress(&self) -> Progress {
        Progress { is_settled: self.phase.is_settled(), ..self.progress.clone() }
    }

    /// Whether any member has completed a round with this node.
    pub(crate) const fn has_met_peer(&self) -> bool {
        self.progress.has_met_peer
    }

    /// Whether this node has met a member that counts as the cluster. A starting node of this
    /// machine does not count while a seed has yet to answer.
    pub(crate) const fn is_joined(&self) -> bool {
        self.progress.is_joined
    }

    pub(crate) fn has_synced(&self) -> bool {
        !self.synced.is_empty()
    }

    /// Whether the peers of this node are the cluster, as far as it can find out.
    pub(crate) fn is_over(&self) -> bool {
        self.has_tried_all || self.phase.is_settled() || self.has_synced()
    }

    pub(crate) const fn is_downloading(&self) -> bool {
        self.download.is_some()
    }

    /// Whether this node is new, and receives a large state from another machine.
    pub(crate) fn is_fetching(&self, links: &Links) -> bool {
        let link = self.download.and_then(|id| links.get(id));
        !self.phase.is_settled() && link.is_some_and(|link| !link.ends.is_local())
    }

    /// Restarts the search for new seeds, unless the program or peers may rely on its result. So a
    /// program can pass its first seeds to `join`, and no later call makes a node unready.
    pub(crate) fn on_join(&mut self, join: &Join, cx: &mut Context) {
        // A program that repeats its seeds must not keep the search from ending.
        if std::mem::replace(&mut self.progress.joined, join.joined) == join.joined {
            return;
        }
        self.has_tried_all = false;
        // Siblings that start together can meet before their programs have called `join`.
        let has_served = self.has_met_peer() && cx.now >= MAX_SEARCH;
        if !join.has_told_ready && !has_served && !self.has_synced() {
            self.started_at = cx.now;
            self.rounds = BTreeMap::new();
            self.set_phase(Phase::Starting, cx);
        }
    }

    fn set_phase(&mut self, phase: Phase, cx: &mut Context) {
        self.phase = phase;
        // A host that has panicked ends the node at its next use.
        let _ = cx.host.lock().write(|host| host.set_searching(!phase.is_settled()));
        cx.ask(Command::ReadCards);
    }

    /// Records the first shared key that a peer brings.
    pub(crate) fn on_arrival(&mut self, arrival: Arrival, cx: &mut Context) {
        if arrival.has_shared_key && !self.progress.has_state {
            self.progress.has_state = true;
            cx.ask(Command::ReadCards);
        }
    }

    /// Keeps a caller from another machine waiting during a download.
    pub(crate) fn on_opened(&self, link: &Link, cx: &mut Context) {
        let received = self.download.and_then(|id| cx.links.get(id)?.received);
        let is_arriving = received.is_some_and(|received| cx.now < received.last_at + GIVE_UP);
        if is_arriving && !self.phase.is_settled() && !link.is_outbound() && !link.ends.is_local() {
            cx.ask(Command::Hold(link.id, Hold::Download));
        }
    }

    /// Handles a part of a large state. A settled node that has peers keeps using all of them.
    pub(crate) fn on_download(&mut self, link: &Link, cx: &mut Context) {
        if !self.is_closing && (!self.phase.is_settled() || cx.health.is_alone(cx.now)) {
            self.download_from(link, cx);
        }
    }

    /// Ends the download. The node needs no more state.
    pub(crate) const fn on_closing(&mut self) {
        self.is_closing = true;
    }

    /// Records that the node has declined a large state. A closing node will never have it all, so
    /// it takes the sender for its cluster.
    pub(crate) const fn on_declined(&mut self) {
        self.has_tried_all |= self.is_closing;
    }

    /// Records the first round on a connection.
    pub(crate) fn on_established(&mut self, link: &Link, cx: &mut Context) {
        // Ignore a peer that is not a member, because it has no state of its own.
        self.progress.has_met_peer |= link.member().is_some();
        // Read the cards now, so that the port scan skips the members that this peer knows.
        if !self.phase.is_settled() && link.is_outbound() && link.ends.is_local() {
            cx.ask(Command::ReadCards);
        }
    }

    /// Lets only this connection bring the state.
    fn download_from(&mut self, link: &Link, cx: &mut Context) {
        self.part = Some((cx.now, link.peer().unwrap_or_default().to_vec()));
        if self.download.replace(link.id) != Some(link.id) {
            cx.ask(Command::ReadCards);
        }
    }

    /// Records a peer as synced after enough rounds. A round brings what the peer held at its
    /// start, so it counts only if the peer was known to be settled by then. If the peer starts the
    /// rounds, it takes one more round to be sure of that.
    pub(crate) fn on_round_done(&mut self, link: &Link, cx: &mut Context) {
        let Some(peer) = link.member() else { return };
        // A sibling passes on a part of the state, while it fetches the rest.
        if !link.ends.is_local() || link.rounds() == 1 {
            self.part.take_if(|(_, sender)| sender == peer);
        }
        if self.phase.is_settled() {
            return;
        }
        let phase = cx.host.read(|host| match host.participant(peer) {
            // A host that is not a node has no card, and perhaps no map.
            None => Some(Phase::Ready),
            Some(member) if member.status() != Status::Present => None,
            Some(member) => Some(Card::parse(member.card().unwrap_or_default()).phase),
        });
        let Some(phase) = phase.ok().flatten().filter(|phase| phase.is_settled()) else { return };
        let rounds = self.rounds.entry(link.id).or_default();
        *rounds = rounds.saturating_add(1);
        if *rounds >= if link.is_outbound() { 2 } else { 3 } {
            self.synced.insert(peer.to_vec(), phase);
        } else {
            cx.ask(Command::Round(link.id, Urgency::Paced));
        }
    }

    /// Asks for rounds with members whose newly read cards show that they are settled.
    pub(crate) fn on_scanned(&self, cx: &mut Context) {
        if self.phase.is_settled() {
            return;
        }
        let new = cx.links.iter().filter(|it| {
            it.can_ask() && !self.rounds.contains_key(&it.id) && is_settled(it, cx.roster)
        });
        cx.out.extend(new.take(SYNC_PEERS).map(|link| Command::Round(link.id, Urgency::Paced)));
    }

    pub(crate) fn poll(
        &mut self,
        discovery: &Discovery,
        identity: &Identity,
        is_current: bool,
        cx: &mut Context,
    ) -> Result<(), Error> {
        // Do not become ready while the id is changing: programs rely on the id of a ready node.
        if identity.is_renaming() {
            return Ok(());
        }
        self.review_download(cx);
        self.rounds.retain(|id, _| cx.links.get(*id).is_some());
        let mut phase = self.phase;
        let mut waits_for = String::new();
        let mut has_tried_enough = true;
        if !phase.is_settled() {
            self.has_tried_all |= discovery.is_done(cx);
            let pending = discovery.pending_seed(cx);
            if pending.is_some() && !discovery.has_answer_of_seed(cx) {
                self.unanswered_at = cx.now;
            }
            has_tried_enough = pending.is_none() || discovery.has_remote_seed();
            (phase, waits_for) = self.decide(discovery, pending, cx)?;
        }
        let is_joined =
            self.is_joined() || self.has_met_peer() && (phase.is_settled() || has_tried_enough);
        if (phase, is_joined) != (self.phase, self.is_joined()) && !is_current {
            // The decision, and the program that hears of it, need the current states of members.
            cx.ask(Command::ReadCards);
            return Ok(());
        }
        if phase != self.phase {
            self.set_phase(phase, cx);
        }
        self.progress.has_state |= self.has_synced();
        self.progress.is_loading = !phase.is_settled() && self.expects_state(discovery, cx);
        self.progress.is_rejected = !phase.is_settled() && discovery.is_rejected();
        self.progress.is_joined = is_joined;
        self.progress.waits_for = waits_for;
        Ok(())
    }

    /// Whether a state is on its way to this node.
    fn expects_state(&self, discovery: &Discovery, cx: &Context) -> bool {
        // The next connection continues a download, and a sibling passes on what it has fetched.
        let has_recent_part = self.part.as_ref().is_some_and(|(at, _)| cx.now < *at + EAGER_RETRY);
        // A settled member's state can also come in a later round, or through a sibling.
        let is_source = |it: &RosterEntry| {
            let is_running = it.state == MemberState::Alive && !discovery.is_refused_by(it);
            is_running && it.card.phase.is_settled()
        };
        let has_source = !self.has_synced() && cx.roster.up().any(is_source);
        has_recent_part || has_source || cx.links.iter().any(is_in_first_round)
    }

    /// Leaves the download to a sibling, or ends it. Gives up all other first rounds meanwhile.
    fn review_download(&mut self, cx: &mut Context) {
        let is_searching = !self.phase.is_settled() && !self.has_synced() && !self.is_closing;
        let goes_on = |link: &Link| {
            let has_state = self.rounds.contains_key(&link.id) || is_settled(link, cx.roster);
            link.rounds() == 0 && !self.is_closing || is_searching && has_state
        };
        if is_searching && let Some(link) = fetcher(cx) {
            self.download_from(link, cx);
        } else if self.download.is_some_and(|id| !cx.links.get(id).is_some_and(goes_on)) {
            let held = cx.links.iter().filter(|link| link.is_held(Hold::Download));
            cx.out.extend(held.map(|link| Command::Release(link.id, Hold::Download)));
            cx.ask(Command::ReadCards);
            self.download = None;
        }
        if let Some(download) = self.download {
            let others = cx.links.outbound().filter(|it| it.rounds() == 0 && it.id != download);
            cx.out.extend(others.map(|link| Command::Close(link.id, CloseReason::Abandoned)));
        }
    }

    /// Returns the phase that a searching node has reached, and what it still waits for.
    fn decide(
        &self,
        discovery: &Discovery,
        pending_seed: Option<String>,
        cx: &Context,
    ) -> Result<(Phase, String), Error> {
        // A peer without seeds may have missed the cluster, so it counts only if it is a seed.
        let is_seed = |id| discovery.is_seed(id, cx.roster);
        if self.synced.iter().any(|(id, phase)| *phase == Phase::Ready || is_seed(id)) {
            return Ok((Phase::Ready, String::new()));
        }
        let settled = if discovery.has_seeds() { Phase::Ready } else { Phase::Unseeded };
        let has_keys = cx.host.read(has_shared_writes)?;
        let sender = self.part.as_ref().filter(|(at, _)| cx.now < *at + MAX_BREAK).map(|it| &it.1);
        // The cluster's state is on its way while a ready member has a connection.
        let is_ready_peer = |it: &RosterEntry| it.card.phase == Phase::Ready && cx.is_linked(it);
        // A node that nobody can call waits only with the members that it has found.
        let listens = cx.card.is_some_and(|card| !card.addresses.is_empty());
        let is_called = self.spans_machines && (listens || cx.has_met_peer);
        // The writes of this program, or of another new node, are not the state of a cluster.
        let has_fetched = self.part.is_some() || self.has_synced();
        let has_old_keys = self.has_stored_keys || has_keys && has_fetched;
        let awaits_calls = is_called && cx.now < self.unanswered_at + CALL_TIME;
        let is_overdue = self.started_at + MAX_SEARCH <= cx.now
            && (has_old_keys || discovery.has_answer_of_seed(cx) && !awaits_calls)
            && sender.is_none()
            && !cx.roster.up().any(is_ready_peer);
        let is_open = |it: &&RosterEntry| {
            let may_send = it.card.phase != Phase::Searched && !is_visitor(&it.id);
            may_send && (cx.is_linked(it) || !discovery.is_refused_by(it))
        };
        let has_searched = |id: &Vec<u8>| {
            let member = cx.roster.with_id(id).filter(|it| cx.is_linked(it));
            self.download.is_none() && member.is_some_and(|it| it.card.phase == Phase::Searched)
        };
        let waits = |phase, text: &str| Ok((phase, text.to_owned()));
        if pending_seed.is_none() && self.has_synced() || is_overdue {
            waits(settled, "")
        } else if let Some(seed) = pending_seed {
            waits(Phase::Starting, &format!("the seed {seed} has not answered"))
        } else if discovery.has_pending_port(true, cx) {
            waits(Phase::Starting, "a port of this machine has not answered")
        } else if let Some(member) = cx.roster.up().find(is_open) {
            let reason = match member.card.phase {
                Phase::Starting => "is still waiting for its seeds",
                _ => "has not sent its state",
            };
            waits(Phase::Searched, &format!("the member {} {reason}", member.id.escape_ascii()))
        } else if discovery.has_pending_port(false, cx) {
            // Another node scans these ports for this one, but may end before it has tried them.
            waits(Phase::Searched, "a sibling is still trying the local ports")
        } else if has_keys && sender.is_some_and(|id| !has_searched(id)) {
            waits(Phase::Searched, "the transfer of the state has broken off")
        } else if awaits_calls {
            waits(Phase::Searched, "the members of a running cluster may still call")
        } else {
            waits(settled, "")
        }
    }
}

fn has_shared_writes(host: &plasmid_core::Host) -> bool {
    host.view().shared_writes().next().is_some()
}

/// Whether the peer has begun to send its state. Any program can answer at a local port.
fn is_in_first_round(link: &Link) -> bool {
    // A long first message names its sender only when it is complete.
    let is_remote_answer = link.is_outbound() && !link.ends.is_local() && link.received.is_some();
    link.rounds() == 0 && (link.member().is_some() || is_remote_answer)
}

fn is_settled(link: &Link, roster: &Roster) -> bool {
    let member = link.peer().and_then(|id| roster.with_id(id));
    member.is_some_and(|member| member.is_up() && member.card.phase.is_settled())
}

/// The connection to the oldest sibling that fetches the state, if it is older than this node.
fn fetcher<'a>(cx: &Context<'a>) -> Option<&'a Link> {
    let own = cx.roster.own()?;
    let links = cx.links.iter().filter(|it| it.notice.is_some());
    let peers = links.filter_map(|link| Some((cx.roster.get(link.tag()?)?, link)));
    let fetchers = peers.filter(|(it, _)| it.card.is_fetching && it.is_sibling);
    let (oldest, link) = fetchers.min_by_key(|(it, _)| it.generation)?;
    (oldest.generation < own.generation).then_some(link)
}
