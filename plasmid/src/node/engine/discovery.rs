//! Decides whom to *call* (connect to), and which connections to give up. A *seed* is a configured
//! address of the cluster. A *parent* is a peer that forwards changes for this node. A connection
//! is *spare* if nothing needs it any more. A node calls, in this order:
//!
//! 1. the addresses whose connections have just ended;
//! 2. the [local ports](scan) and the [`seeds`] that have not answered;
//! 3. all addresses that it knows, while it is alone;
//! 4. the members that it needs to route changes, to confirm writes, or to detect failures;
//! 5. now and then a [lost member](lost), and a seed.

mod history;
mod lookups;
mod lost;
mod scan;
mod seeds;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::card::{Card, Phase};
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::discovery::history::{History, Outcome};
use crate::node::engine::discovery::lookups::Lookups;
use crate::node::engine::discovery::lost::Lost;
use crate::node::engine::discovery::scan::{MAX_SCANNING, Scan};
use crate::node::engine::discovery::seeds::Seeds;
use crate::node::engine::identity::Identity;
use crate::node::engine::io::{Action, Found, LinkId};
use crate::node::engine::layout::Layout;
use crate::node::engine::links::Worth;
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::liveness::Liveness;
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::receipts::ReceiptService;
use crate::node::engine::rounds;
use crate::node::engine::times::{LINGER, MOMENT, OCCASIONS, PROMPT, SLOW_RETRY, TICK};
use crate::node::seeds::Seed;

/// The number of outbound connections at which a node that is alone opens no further ones.
const MAX_SEARCHING: usize = 10;

/// The maximum number of calls at a time.
const MAX_CALLS: usize = 64;

/// The number of retries if a member closes new connections without answering. The first follows
/// after a [`MOMENT`], and each further one takes four times as long.
const MAX_RETRIES: u32 = 3;

/// The number of possible parents to which a node stays connected.
const PARENTS: usize = 2;

/// The number of seeds that a node without a parent calls.
const SEEDS: usize = 3;

/// The parts whose needs discovery serves.
#[derive(Clone, Copy)]
pub(super) struct DiscoveryView<'a> {
    pub(super) layout: &'a Layout,
    pub(super) liveness: &'a Liveness,
    pub(super) identity: &'a Identity,
    pub(super) receipts: &'a ReceiptService,
    /// Whether this starting node is receiving a large state from a peer.
    pub(super) is_downloading: bool,
}

impl DiscoveryView<'_> {
    pub(super) fn worth(self, link: &Link) -> Worth {
        Worth {
            joins_gateways: link.short.is_some_and(|peer| self.layout.is_fellow_gateway(peer)),
            is_routed: link.short.is_some_and(|peer| self.layout.routes().is_target(peer)),
            is_watched: link.tag().is_some_and(|tag| self.liveness.watches(tag)),
        }
    }
}

#[derive(Debug)]
pub(super) struct Discovery {
    lookups: Lookups,
    seeds: Seeds,
    scan: Scan,
    lost: Lost,
    history: History,
    /// The calls of rule 1, each with its earliest time.
    redials: Vec<(Duration, SocketAddr)>,
    /// The members from which the program awaits the confirmation of a write.
    wanted: BTreeSet<Vec<u8>>,
    /// For each outbound connection, the last time at which it was needed. `None` if it is spare.
    needed_at: BTreeMap<LinkId, Option<Duration>>,
    /// When each of the three kinds of calls of rule 5 is next due. See [`OCCASIONS`].
    occasions: [Duration; 3],
    /// Whether a node on another machine has answered at the address of a seed.
    has_remote_seed: bool,
    /// The revision of the member list at the last call of `follow`.
    revision: u64,
    /// `None` while the calls have to wait.
    next_at: Option<Duration>,
    rng: Rng,
}

impl Discovery {
    /// The members with lower ports than `delegates_below` can scan the `ports` for this node.
    pub(super) fn new(
        seeds: Vec<Seed>,
        (ports, delegates_below): (Vec<SocketAddr>, u16),
        former: Vec<SocketAddr>,
        mut rng: Rng,
    ) -> Self {
        let mut this = Discovery {
            lookups: Lookups::default(),
            seeds: Seeds::default(),
            scan: Scan::new(ports, delegates_below),
            lost: Lost::new(former),
            history: History::new(&mut rng),
            redials: Vec::new(),
            wanted: BTreeSet::new(),
            needed_at: BTreeMap::new(),
            occasions: OCCASIONS,
            has_remote_seed: false,
            revision: 0,
            next_at: Some(Duration::ZERO),
            rng,
        };
        this.on_join(seeds, &Roster::default());
        this
    }

    /// Whether the program has given any seed.
    pub(super) const fn has_seeds(&self) -> bool {
        self.lookups.has_seeds()
    }

    /// The message about each failing seed.
    pub(super) const fn problems(&self) -> &BTreeMap<String, String> {
        self.seeds.problems()
    }

    pub(super) const fn has_remote_seed(&self) -> bool {
        self.has_remote_seed
    }

    /// Whether a seed on another machine has answered, and some seed still runs. One on this
    /// machine counts only if all seeds are loopback addresses.
    pub(super) fn has_answer_of_seed(&self, cx: &Context) -> bool {
        let is_local =
            self.lookups.is_done() && self.seeds.addresses().all(|it| it.ip().is_loopback());
        self.has_remote_seed && !self.seeds.are_lost(&self.history)
            || is_local && cx.links.linked().iter().any(|id| self.is_seed(id, cx.roster))
    }

    /// Whether a seed leads to the process with this id.
    pub(super) fn is_seed(&self, id: &[u8], roster: &Roster) -> bool {
        self.seeds.lead_to(id, roster.with_id(id), &self.history)
    }

    /// Names a seed behind which there may be a node that this one does not know.
    pub(super) fn pending_seed(&self, cx: &Context) -> Option<String> {
        // A visitor founds no cluster, and a person waits for its result. A member behind NAT can
        // be a seed although it cannot call its own address.
        let is_seed = |card: &Card| card.addresses.iter().any(|at| self.seeds.can_become(*at));
        let may_skip = cx.card.is_none_or(is_seed);
        let name = self.lookups.pending().next().map(ToString::to_string);
        name.or_else(|| Some(self.seeds.pending(&self.history, may_skip)?.to_string()))
    }

    /// Whether every seed has closed the connection without an answer.
    pub(super) fn is_rejected(&self) -> bool {
        self.lookups.is_done() && self.seeds.do_all_reject(&self.history)
    }

    /// Whether a local port may hide an unknown node. `skips` omits the ports that another node of
    /// this machine scans for this one.
    pub(super) fn has_pending_port(&self, skips: bool, cx: &Context) -> bool {
        let skips_loopback = skips && self.scan.is_delegated(cx);
        self.scan.pending(&self.history, skips_loopback).next().is_some()
    }

    fn ports_with(&self, outcome: Outcome) -> impl Iterator<Item = u16> {
        self.history.with(outcome).filter(|at| self.scan.contains(*at)).map(|at| at.port())
    }

    /// A local port at which the last attempt got no answer, as from a paused node.
    pub(super) fn silent_port(&self) -> Option<u16> {
        let first = |is_accepted| self.ports_with(Outcome::Silent { is_accepted }).next();
        first(true).or_else(|| first(false))
    }

    /// The local ports at which a program has closed the last connection without an answer.
    pub(super) fn rejecting_ports(&self) -> Vec<u16> {
        self.ports_with(Outcome::Rejected).collect()
    }

    /// Whether nothing listens at any address of a member that has some.
    pub(super) fn is_refused_by(&self, member: &RosterEntry) -> bool {
        let is_refused = |at: &SocketAddr| self.history.outcome(*at) == Some(Outcome::Refused);
        !member.addresses.is_empty() && member.addresses.iter().all(is_refused)
    }

    /// The addresses of a member at which a call may yet show that nothing listens. An exiting
    /// process can still accept a connection.
    pub(super) fn untried(&self, member: &RosterEntry) -> Vec<SocketAddr> {
        let is_open = |at: &SocketAddr| match self.history.outcome(*at) {
            None | Some(Outcome::Answered) => true,
            Some(Outcome::Rejected) => self.history.failures(*at) <= MAX_RETRIES,
            _ => false,
        };
        member.addresses.iter().copied().filter(is_open).collect()
    }

    /// Whether no address is left to try now, and every call has succeeded or failed.
    pub(super) fn is_done(&self, cx: &Context) -> bool {
        self.next_at.is_some_and(|at| !at.is_zero())
            && self.lookups.is_done()
            && cx.links.calls().chain(cx.links.unanswered()).next().is_none()
            && !self.scan.is_delegated(cx)
    }

    /// Computes [`Context::is_brief`]: whether this is a new non-member that needs no more peers.
    pub(super) fn is_brief(&self, card: Option<&Card>, now: Duration) -> bool {
        card.is_none() && now < TICK && self.wanted.is_empty()
    }

    /// The addresses to save in a file, so that the node finds its cluster after a restart.
    pub(super) fn addresses_to_store(&self, roster: &Roster) -> Vec<SocketAddr> {
        self.lost.to_store(roster)
    }

    pub(super) fn next_at(&self) -> Duration {
        self.next_at.unwrap_or(Duration::MAX)
    }

    pub(super) fn on_join(&mut self, seeds: Vec<Seed>, roster: &Roster) {
        self.lookups.add(seeds);
        self.seeds.set(self.lookups.addresses(), roster, &self.history);
        self.next_at = Some(Duration::ZERO);
    }

    pub(super) fn on_looked_up(&mut self, seed: &Seed, found: Found, cx: &mut Context) {
        let problem = self.lookups.finish(seed, found);
        if let Some(text) = &problem {
            cx.ask(Command::Log(text.clone().into()));
        }
        self.on_join(Vec::new(), cx.roster);
        self.seeds.on_looked_up(seed.to_string(), problem, self.lookups.names());
    }

    pub(super) const fn on_closing(&mut self) {
        self.scan.stop_delegating();
        self.next_at = Some(Duration::ZERO);
    }

    /// Takes in the changes of the members' published addresses and states.
    pub(super) fn follow(&mut self, has_synced: bool, cx: &Context) {
        if !cx.phase.is_settled() {
            self.scan.follow(cx.roster);
        }
        if has_synced {
            self.lost.forget_stored();
        }
        let before = std::mem::replace(&mut self.revision, cx.roster.revision());
        if before == self.revision {
            return;
        }
        let changed = cx.roster.up().filter(|it| it.revision > before);
        changed.for_each(|member| self.history.on_published(member));
        // Call a seed again if its member is gone. After a restart, it would not know whom to call.
        for seed in self.seeds.addresses() {
            let is_here = |id| {
                cx.roster.with_id(id).map_or(cx.links.linked().contains(id), RosterEntry::is_up)
            };
            if !self.history.member(seed).is_some_and(is_here) {
                self.history.reopen(seed);
            }
        }
        self.lost.follow(cx.roster);
        let members = cx.roster.members().iter().flat_map(|member| &member.addresses).copied();
        let known = BTreeSet::from_iter(members.chain(self.lost.former()).chain(self.scan.ports()));
        self.history.retain(|address| known.contains(&address) || self.seeds.contains(address));
        self.seeds.follow(cx.roster, &self.history);
    }

    pub(super) fn want(&mut self, wanted: BTreeSet<Vec<u8>>) {
        if !wanted.is_subset(&self.wanted) {
            self.next_at = Some(Duration::ZERO);
        }
        self.wanted = wanted;
    }

    /// Ends the backoff of the addresses at which live members have answered before.
    pub(super) fn retry(&mut self, roster: &Roster) {
        roster.up().for_each(|member| self.history.retry(member));
    }

    /// Returns whether to call an address now. A pending call prevents that only briefly, because
    /// its first packet may be lost.
    pub(super) fn redial(
        &mut self,
        address: SocketAddr,
        view: DiscoveryView,
        cx: &Context,
    ) -> bool {
        if view.identity.is_renaming() {
            return false;
        }
        let is_calling = cx.links.calls().any(|at| at == address)
            && cx.now < self.history.tried_at(address) + PROMPT;
        let is_full =
            self.history.is_full(address) && cx.now < self.history.due_at(address, SLOW_RETRY);
        let is_due = !is_calling && !is_full && cx.links.unanswered().all(|at| at != address);
        if is_due {
            self.history.on_attempt(address, cx.now);
        }
        is_due
    }

    pub(super) fn on_opened(&mut self, link: &Link, cx: &mut Context) {
        if link.is_outbound() {
            self.scan.on_accepted();
            self.needed_at.insert(link.id, Some(cx.now));
            let urgency = if self.wanted.is_empty() { Urgency::Paced } else { Urgency::Now };
            cx.ask(Command::Round(link.id, urgency));
        }
    }

    pub(super) fn on_call_failed(
        &mut self,
        address: SocketAddr,
        error: &io::Error,
        cx: &mut Context,
    ) {
        self.scan.on_failed();
        let outcome = match error.kind() {
            ErrorKind::ConnectionRefused => Outcome::Refused,
            _ => Outcome::Silent { is_accepted: false },
        };
        self.history.on_failed(address, outcome);
        if self.seeds.contains(address) {
            self.seeds.on_failed(address, &seeds::explain_call(error), &self.history, cx);
        }
    }

    fn fail(&mut self, address: SocketAddr, outcome: Outcome) {
        self.history.on_failed(address, outcome);
        if self.seeds.machine_of(address).is_some() {
            self.seeds.update(&self.history);
        }
    }

    /// Records the first round on a connection that this node has opened.
    pub(super) fn on_established(&mut self, link: &Link, cx: &Context) {
        if !link.is_outbound() {
            return;
        }
        // Mark other connections to this peer as spare. The newest is the least likely to be dead.
        let others = cx.links.outbound().filter(|it| it.id != link.id && it.rounds() > 0);
        self.needed_at.extend(others.filter(|it| it.peer() == link.peer()).map(|it| (it.id, None)));
        self.history.on_answered(link.address, link.peer().unwrap_or_default());
        self.seeds.on_answered(link.address, &self.history);
        self.has_remote_seed |= !link.ends.is_local() && self.seeds.contains(link.address);
    }

    pub(super) fn on_closed(&mut self, link: &Link, reason: CloseReason, cx: &mut Context) {
        let Some(needed_at) = self.needed_at.remove(&link.id) else { return };
        let address = link.address;
        // A node that refuses this one sends nothing.
        let has_broken_off = reason == CloseReason::Disconnected && link.received.is_some();
        let has_answered = link.rounds() > 0 || has_broken_off;
        match reason {
            CloseReason::Parted { is_full: false, .. } if needed_at.is_none() => return,
            CloseReason::Parted { is_spare, .. } => {
                self.history.on_attempt(address, cx.now);
                return self.fail(address, Outcome::Full { is_spare });
            }
            CloseReason::Own => return self.fail(address, Outcome::Own),
            CloseReason::Abandoned => {
                if has_answered {
                    self.redials.push((cx.now, address));
                }
                return;
            }
            CloseReason::TimedOut => self.fail(address, Outcome::Silent { is_accepted: true }),
            _ if !has_answered => self.fail(address, Outcome::Rejected),
            _ => {}
        }
        if has_answered {
            // Call again to find out whether the process has exited, but at most once a tick.
            return self.redials.push((link.opened_at + TICK, address));
        }
        if self.seeds.contains(address) {
            let text = seeds::explain_close(reason, self.seeds.machine_of(address).is_some());
            self.seeds.on_failed(address, &text, &self.history, cx);
        }
        let failures = self.history.failures(address);
        let mut members = cx.roster.members().iter().filter(|it| it.addresses.contains(&address));
        if failures <= MAX_RETRIES && members.any(|it| self.history.has_answered(it)) {
            // An exiting process can still accept connections without answering.
            self.redials.push((cx.now + MOMENT * 4_u32.pow(failures - 1), address));
        }
    }

    /// Finds the connections that nothing has needed for a while.
    pub(super) fn on_tick(&mut self, view: DiscoveryView, cx: &Context) {
        let needed = Vec::from_iter(self.needs(view, |it| cx.is_linked(it), cx).map(|it| it.tag));
        for link in cx.links.outbound() {
            let is_needed = |member: &RosterEntry| {
                let is_used = view.layout.uses(member.short) || view.liveness.watches(member.tag);
                is_used || needed.contains(&member.tag)
            };
            // No parent serves a peer that is no member or takes no pushes, so keep its connection.
            let member = link.short.and_then(|short| cx.roster.with_short(short));
            let is_needed = !cx.phase.is_settled() || member.is_none_or(is_needed);
            let Some(needed_at) = self.needed_at.get_mut(&link.id) else { continue };
            match *needed_at {
                Some(_) if is_needed => *needed_at = Some(cx.now),
                Some(at) if at + LINGER <= cx.now => *needed_at = None,
                _ => {}
            }
        }
    }

    /// Starts the lookups that are due, and closes the spare connections.
    pub(super) fn poll(&mut self, cx: &mut Context) {
        while let Some(seed) = self.lookups.start(self.is_seeking(cx), cx.now) {
            cx.ask(Command::Act(Action::LookUp(seed)));
        }
        let spare = self.needed_at.iter().filter(|(_, at)| at.is_none());
        let is_busy = |it: &Link| {
            it.is_in_round() || it.has_backlog() || it.oldest_incoming(cx.now).is_some()
        };
        let idle = spare.filter_map(|(id, _)| cx.links.get(*id)).filter(|it| !is_busy(it));
        let reason = CloseReason::Parted { is_full: false, is_spare: true };
        cx.out.extend(idle.map(|link| Command::Close(link.id, reason)));
    }

    /// Whether the node retries its seeds often, because they may lead to more than it knows.
    fn is_seeking(&self, cx: &Context) -> bool {
        !cx.phase.is_settled()
            || !self.has_remote_seed
            || cx.health.is_alone(cx.now)
            || self.seeds.are_lost(&self.history)
    }

    /// The members to call, unless a connection exists. It lists parents until [`PARENTS`] of them
    /// are usable.
    fn needs<'a>(
        &'a self,
        view: DiscoveryView<'a>,
        is_usable: impl Fn(&RosterEntry) -> bool + 'a,
        cx: &Context<'a>,
    ) -> impl Iterator<Item = &'a RosterEntry> {
        let roster = cx.roster;
        let wishes = view.layout.wishes();
        let mut usable = Vec::new();
        let parents = wishes.parents.iter().filter_map(|it| roster.with_short(*it));
        let parents = parents.take_while(move |member| {
            let is_needed = usable.len() < PARENTS;
            if !usable.contains(&member.tag) && is_usable(member) {
                usable.push(member.tag);
            }
            is_needed
        });
        // After a large failure, the seeds are where the survivors find each other.
        let is_adrift = wishes.is_adrift && self.seeds.addresses().next().is_some();
        let seed_count = if is_adrift { SEEDS } else { 0 };
        let seeds = roster.up().filter(|it| self.seeds.lead_to(&it.id, Some(it), &self.history));
        parents
            .chain(self.wanted.iter().filter_map(|id| roster.with_id(id)))
            .chain(view.liveness.successors().iter().filter_map(|tag| roster.get(*tag)))
            .chain(wishes.group.iter().filter_map(|it| roster.with_short(*it)))
            .chain(seeds.take(seed_count))
    }

    /// Returns the next address to call. The engine must start that call before it asks again.
    pub(super) fn next_call(&mut self, view: DiscoveryView, cx: &Context) -> Option<SocketAddr> {
        self.next_at = None;
        // Call nobody during a large download, as a round with another peer would repeat it. Also
        // wait while a new id of this node is not stored yet.
        let is_loading = view.is_downloading || view.receipts.is_parent_delivering(view.layout, cx);
        let must_wait = rounds::focus(cx).is_some() || is_loading || view.identity.is_renaming();
        if must_wait || cx.links.calls().count() >= MAX_CALLS {
            return None;
        }
        let is_alone = cx.health.is_alone(cx.now);
        let mut address = self.next_redial(cx).or_else(|| self.next_unknown(cx));
        if address.is_none() && !is_alone {
            address = self.next_needed(view, cx).or_else(|| self.next_occasional(cx));
        }
        if let Some(address) = address {
            self.history.on_attempt(address, cx.now);
            self.scan.on_attempt(address);
            return Some(address);
        }
        // A node without peers looks often for addresses whose backoff has expired.
        let soon = (is_alone || !cx.phase.is_settled()).then_some(cx.now + PROMPT);
        let seeds = self.seeds.to_call(&self.history, self.is_seeking(cx)).map(|it| it.1);
        let times = self.redials.iter().map(|it| it.0).chain(seeds).chain(soon);
        self.next_at = times.filter(|at| *at > cx.now).min().or(Some(Duration::MAX));
        None
    }

    /// Rule 1.
    fn next_redial(&mut self, cx: &Context) -> Option<SocketAddr> {
        loop {
            let due = self.redials.iter().position(|(at, _)| *at <= cx.now)?;
            let (_, address) = self.redials.swap_remove(due);
            if is_free(address, cx) {
                return Some(address);
            }
        }
    }

    /// Rules 2 and 3. A member looks on its own machine first, where the state is nearest.
    fn next_unknown(&self, cx: &Context) -> Option<SocketAddr> {
        let Discovery { seeds, scan, history, .. } = self;
        let is_unused = |at: &SocketAddr| is_free(*at, cx);
        let port = || {
            if cx.phase.is_settled() || !scan.has_room(history, cx) {
                return None;
            }
            scan.pending(history, scan.is_delegated(cx)).find(is_unused)
        };
        let seed = || {
            let due = seeds.to_call(history, self.is_seeking(cx)).filter(|it| it.1 <= cx.now);
            due.map(|it| it.0).find(is_unused)
        };
        let known = || {
            if !cx.health.is_alone(cx.now) || cx.links.outbound().count() >= MAX_SEARCHING {
                return None;
            }
            // A new node also calls stopped members, which may have returned since it stored them.
            let is_tried = |it: &&RosterEntry| {
                it.is_up() || it.state == MemberState::Stopped && !cx.health.has_had_contact()
            };
            let members = cx.roster.members().iter().filter(is_tried).filter(|it| can_call(it, cx));
            let members = members.chain(lost::failed(cx.roster)).flat_map(|it| &it.addresses);
            let all = seeds.addresses().chain(members.copied()).chain(self.lost.former());
            let mut due =
                all.chain(scan.ports()).filter(|at| history.due_at(*at, SLOW_RETRY) <= cx.now);
            due.find(is_unused).filter(|at| !scan.contains(*at) || scan.has_room(history, cx))
        };
        if cx.is_brief {
            seed().or_else(known).or_else(port)
        } else {
            port().or_else(seed).or_else(known)
        }
    }

    /// Rule 4.
    fn next_needed(&self, view: DiscoveryView, cx: &Context) -> Option<SocketAddr> {
        let history = &self.history;
        let is_stuck = |at| !is_free(at, cx) && history.tried_at(at) + 2 * PROMPT <= cx.now;
        let is_usable = |it: &RosterEntry| {
            cx.is_linked(it) || can_call(it, cx) && !history.viable(it).all(is_stuck)
        };
        let mut missing =
            self.needs(view, is_usable, cx).filter(|it| !cx.is_linked(it) && is_uncalled(it, cx));
        let has_peers = !cx.links.linked().is_empty();
        missing.find_map(|member| history.due_address(member, has_peers, cx.now)).or_else(|| {
            if cx.links.calls().count() >= MAX_SCANNING {
                return None;
            }
            let unproven = view.layout.wishes().unproven.iter();
            let unproven = unproven.filter_map(|short| cx.roster.with_short(*short));
            let viable =
                unproven.filter_map(|member| Some((member, history.viable(member).next()?)));
            viable.filter(|(member, _)| is_uncalled(member, cx)).map(|(_, at)| at).next()
        })
    }

    /// Rule 5. Without seeds, a node tries a local port.
    fn next_occasional(&mut self, cx: &Context) -> Option<SocketAddr> {
        let Discovery { seeds, scan, lost, history, rng, occasions, .. } = self;
        let is_uncalled = |member: &&RosterEntry| is_uncalled(member, cx);
        let is_unknown = |at: &SocketAddr| is_free(*at, cx) && !seeds.is_known(*at);
        (0..OCCASIONS.len()).find_map(|kind| {
            if cx.now < occasions[kind] {
                return None;
            }
            occasions[kind] = cx.now + OCCASIONS[kind].mul_f64(0.75 + rng.f64() / 2.0);
            let address = match kind {
                0 => lost::next_failed(cx.roster, rng),
                1 => lost.next_unreachable(cx.roster.up().filter(is_uncalled), history, rng),
                _ if history.least_recently_tried(seeds.addresses()).is_some() => {
                    history.least_recently_tried(seeds.addresses().filter(is_unknown))
                }
                _ => history.least_recently_tried(scan.ports().filter(is_unknown)),
            };
            address.filter(|address| is_free(*address, cx))
        })
    }
}

/// Whether this node has neither a call nor a connection to the address.
fn is_free(address: SocketAddr, cx: &Context) -> bool {
    cx.links.calls().chain(cx.links.outbound().map(|link| link.address)).all(|at| at != address)
}

/// Whether this node may call the member. After its own start, a node leaves a starting member to
/// connect by itself. Each caller would send it the whole state, perhaps over a slow link.
fn can_call(member: &RosterEntry, cx: &Context) -> bool {
    !cx.phase.is_settled() || member.card.phase != Phase::Starting || !member.is_up()
}

/// Whether this node can call the member, and has not done so.
fn is_uncalled(member: &RosterEntry, cx: &Context) -> bool {
    can_call(member, cx)
        && member.addresses.iter().all(|at| is_free(*at, cx))
        && cx.links.outbound().all(|it| it.rounds() == 0 || it.peer() != Some(&member.id))
}
