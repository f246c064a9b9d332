//! Decides who *pushes* (sends new changes at once) to whom. It reads the members' states and
//! *cards* (the data that each publishes), and which connections are [late](super::health).
//!
//! The nodes of one machine are *siblings*, and form a *group*. A group's best-ranked member is its
//! *gateway*. The gateways form further groups. To *call* a member is to connect to it.
//!
//! 1. A node's *parent* is the nearest peer with a better [rank](plan). That is the gateway of its
//!    group, or else the next in line. A member that has lately stalled ranks last. The parents
//!    form a tree, on which [changes travel](routes). A node is a *child* of its parent.
//!    A node that is no live member keeps its parent while it has a backlog for it.
//! 2. The members of a group that have the same parent push to each other *directly*.
//! 3. A node that reaches no better member takes any peer whose *path* of parents leads to one.
//! 4. If two peers stay in different trees, their connection becomes a *bridge*.
//! 5. One *guard* keeps pinging each parent. If the parent is late, the guard warns the parent's
//!    children, which ping it too. A late peer counts for none of the rules.
//! 6. Siblings that can share memory use their parent's *ring*, a buffer in shared memory, in place
//!    of pushes to each other. The ring outlives that parent.
//!
//! A node sends each peer a *notice* with its path, and with an *invitation* if the peer may enter
//! its ring. After each change of the routes, a *round* (a full sync) delivers what was missed.

mod plan;
pub(super) mod routes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::internal::{Control, Invitation, Notice, RoundEnd};
use plasmid_core::wire::ShortId;

use crate::node::card::mapped::Mapped;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::health::Interest;
use crate::node::engine::io::{LinkId, RingStep};
use crate::node::engine::layout::plan::LayoutPlan;
use crate::node::engine::layout::routes::Routes;
use crate::node::engine::links::link::{Link, Sign};
use crate::node::engine::links::{Arrival, Links};
use crate::node::engine::membership::position::MACHINE;
use crate::node::engine::times::{
    BURST, ELDEST_FIRST, GUARD, PROMPT, PROPAGATION, QUIET, ring_retry,
};

/// The number of better members that a node tries to call, before it makes do with its peers.
const MAX_CANDIDATES: usize = 8;

/// The maximum number of bridges of a node. Nodes that start together have no parents yet, so each
/// is a tree of its own. Bridges between all of them would flood the machine.
const MAX_BRIDGES: usize = 3;

/// A peer, as its connection shows it.
#[derive(Clone, Copy, Debug)]
struct Peer<'a> {
    link: &'a Link,
    is_late: bool,
}

type Peers<'a> = BTreeMap<ShortId, Peer<'a>>;

impl<'a> Peer<'a> {
    const fn notice(&self) -> Option<&'a Notice> {
        self.link.notice.as_ref()
    }

    /// Whether the peer is a *plain* host, which no node runs. It sends no notice.
    fn is_plain(&self) -> bool {
        !self.link.has_controls()
    }

    /// Whether the peer can be a parent or a bridge. Late peers and non-members cannot.
    const fn counts(&self) -> bool {
        !self.is_late && !self.link.is_visitor
    }

    fn path(&self) -> Option<&[ShortId]> {
        if self.counts() { Some(&self.notice()?.path) } else { None }
    }

    fn parent(&self) -> Option<ShortId> {
        self.notice()?.path.first().copied()
    }

    fn invitation(&self) -> Option<Invitation> {
        self.notice()?.invitation
    }
}

/// The members with which the layout wants connections.
#[derive(Debug, Default)]
pub(super) struct Wishes {
    /// The possible parents, best first. The node connects to two: a parent, and one to stand by.
    pub(super) parents: Vec<ShortId>,
    /// The members of the group that this node calls. The others call it.
    pub(super) group: Vec<ShortId>,
    /// The peers to call back once, which shows that their machines take calls.
    pub(super) unproven: Vec<ShortId>,
    /// Whether the node has no parent, although several members rank above it or are late.
    pub(super) is_adrift: bool,
}

#[derive(Debug, Default)]
pub(super) struct Layout {
    plan: LayoutPlan,
    routes: Routes,
    /// The connection that carries the pushes to each peer. Two nodes can have several.
    carriers: BTreeMap<ShortId, LinkId>,
    wishes: Wishes,
    /// This node's parent, the parent of that one, and so on.
    path: Vec<ShortId>,
    bridges: BTreeSet<ShortId>,
    /// The path across one of the bridges. Notices append it to `path`.
    beyond: Vec<ShortId>,
    /// The peer that guards this node's parent, if this node has no group to supply a guard.
    guard: Option<ShortId>,
    /// The parents that this node guards.
    guarded: BTreeSet<ShortId>,
    /// The peers whose parents are late.
    warned: BTreeSet<ShortId>,
    /// This node's invitation to its ring.
    invitation: Option<Invitation>,
    ring_steps: RingSteps,
    /// When to choose the routes again, and when to build the bridges that are missing.
    choose_at: Option<Duration>,
    bridge_at: Option<Duration>,
}

impl Layout {
    pub(super) const fn routes(&self) -> &Routes {
        &self.routes
    }

    pub(super) const fn wishes(&self) -> &Wishes {
        &self.wishes
    }

    pub(super) fn carrier(&self, peer: ShortId) -> Option<LinkId> {
        self.carriers.get(&peer).copied()
    }

    pub(super) fn parent_link(&self) -> Option<LinkId> {
        self.carrier(self.routes.parent?)
    }

    /// The connections on the routes.
    fn routed(&self) -> impl Iterator<Item = LinkId> {
        self.routes.peers.iter().filter_map(|peer| self.carrier(*peer))
    }

    /// The connections with the peers that get pushes through the ring, with the parent first.
    pub(super) fn ring_readers(&self) -> impl Iterator<Item = LinkId> {
        self.routes.readers().filter_map(|peer| self.carrier(peer))
    }

    /// Whether the peer is on another machine, and in one group with this node.
    pub(super) fn is_fellow_gateway(&self, peer: ShortId) -> bool {
        self.plan.is_fellow(peer) && self.plan.distance(peer) > MACHINE
    }

    /// Whether the peer gets pushes.
    pub(super) fn uses(&self, peer: ShortId) -> bool {
        self.routes.is_target(peer) || self.routes.plain.contains(&peer)
    }

    /// Whether this node's parent lets it use a ring. A parent on this machine must share memory.
    pub(super) fn allows_ring(&self) -> bool {
        // Ignore a parent that does not outrank this node, because it is only temporary.
        let parent = self.local_parent().filter(|parent| self.plan.preference(*parent).is_some());
        parent.is_none_or(|parent| self.plan.shares_memory(parent))
    }

    pub(super) fn local_parent(&self) -> Option<ShortId> {
        self.routes.parent.filter(|parent| self.plan.distance(*parent) == MACHINE)
    }

    /// The parents that this node guards.
    pub(super) fn interests<'a>(&'a self, links: &'a Links) -> impl Iterator<Item = Interest> + 'a {
        let peers = self.guarded.iter().filter_map(|peer| links.get(self.carrier(*peer)?)?.tag());
        peers.map(|peer| Interest { peer, interval: GUARD, takes_pings: false })
    }

    /// The time at which [`poll`](Layout::poll) is due.
    pub(super) fn next_at(&self) -> Duration {
        let times = [self.choose_at, self.bridge_at, self.ring_steps.next_at()];
        times.into_iter().flatten().min().unwrap_or(Duration::MAX)
    }

    /// Follows the cards and the states of the members.
    pub(super) fn follow(&mut self, cx: &Context) {
        if self.plan.update(cx.roster, cx.phase.is_settled()) {
            self.choose_now();
        }
    }

    pub(super) const fn on_ring(&mut self, invitation: Option<Invitation>) {
        self.invitation = invitation;
        self.choose_now();
    }

    pub(super) fn on_sign(&mut self, link: &Link, sign: &Sign, cx: &mut Context) {
        match (sign, link.short) {
            (Sign::Pushable, Some(peer)) => {
                self.carriers.entry(peer).or_insert(link.id);
                self.tell(link.id, peer, cx);
                if link.has_controls() { self.choose_soon(cx.now) } else { self.choose_now() }
            }
            (Sign::Established, Some(_)) => self.choose_soon(cx.now),
            (Sign::Pinged | Sign::RoundEnded(RoundEnd { has_got_all: true, .. }), Some(peer)) => {
                self.on_bytes(peer, link.id, cx)
            }
            _ => {}
        }
    }

    pub(super) const fn on_closed(&mut self, link: &Link) {
        if link.short.is_some() {
            self.choose_now();
        }
    }

    /// Handles a peer's request to forward. It is urgent if the peer is a new child, or has lost a
    /// `direct` peer, because it then misses pushes.
    pub(super) fn on_request(&mut self, link: &Link, direct: Option<&[ShortId]>, now: Duration) {
        let before = link.short.and_then(|peer| self.routes.children.get(&peer));
        let is_less =
            |direct: &[ShortId]| before.is_some_and(|all| all.iter().all(|it| direct.contains(it)));
        if direct.is_none_or(is_less) { self.choose_soon(now) } else { self.choose_now() }
    }

    pub(super) fn on_notice(&mut self, notice: &Notice, cx: &mut Context) {
        self.choose_soon(cx.now);
        if notice.invitation.is_some() && self.routes.readers().next().is_none() {
            // Do not delay: a new node reports that it is ready only once it has joined the ring.
            self.choose_now();
        }
        if notice.is_warning {
            self.test(self.routes.parent, Duration::ZERO, cx);
        }
    }

    /// Handles a connection that has become late, or timely again. A late one also causes a ping of
    /// the parent, because a fault seldom hits only one connection.
    pub(super) fn reroute(&mut self, is_late: bool, cx: &mut Context) {
        if !is_late {
            return self.choose_soon(cx.now);
        }
        self.choose_now();
        self.test(self.routes.parent, Duration::ZERO, cx);
        let parent = self.parent_link().and_then(|id| cx.links.get(id));
        if parent.is_some_and(|link| cx.health.is_late(link.id) && !link.ends.is_local()) {
            // Ping all peers at once, or the node would try one late peer after the other as
            // parent.
            self.test(self.carriers.keys().copied(), GUARD, cx);
        }
    }

    /// Pings the quiet routes if a round has brought changes, because their push may be lost.
    pub(super) fn on_arrival(&self, arrival: Arrival, cx: &mut Context) {
        if arrival.is_by_round {
            self.test(self.routes.above(), QUIET, cx);
        }
        if let (Some(peer), Some(link)) = (arrival.source, arrival.link) {
            self.on_bytes(peer, link, cx);
        }
    }

    /// Pings a peer's push connection if the peer has used another one, as the former may be dead.
    fn on_bytes(&self, peer: ShortId, link: LinkId, cx: &mut Context) {
        if self.carrier(peer) != Some(link) {
            self.test([peer], QUIET, cx);
        }
    }

    fn test(&self, peers: impl IntoIterator<Item = ShortId>, quiet: Duration, cx: &mut Context) {
        let links = peers.into_iter().filter_map(|peer| self.carrier(peer));
        cx.out.extend(links.map(|id| Command::Test(id, quiet)));
    }

    const fn choose_now(&mut self) {
        self.choose_at = Some(Duration::ZERO);
    }

    /// Schedules a choice that is not urgent. A node without any route still chooses at once.
    fn choose_soon(&mut self, now: Duration) {
        let delay = if self.routes.count() == 0 { Duration::ZERO } else { 2 * BURST };
        self.choose_at.get_or_insert(now + delay);
    }

    /// Chooses the routes, and tells the peers what concerns them.
    pub(super) fn poll(&mut self, cx: &mut Context) {
        let before = BTreeSet::from_iter(self.routed());
        let mut rounds = self.choose_carriers(cx);
        let peer =
            |id: LinkId| Some(Peer { link: cx.links.get(id)?, is_late: cx.health.is_late(id) });
        let peers =
            self.carriers.iter().filter_map(|(short, id)| Some((*short, peer(*id)?))).collect();
        rounds.extend(self.choose(&peers, cx.now));
        self.wishes = self.find_wishes(&peers);
        cx.out.extend(self.routed().filter(|id| !before.contains(id)).map(Command::Route));
        for link in cx.links.iter() {
            if let Some(peer) = link.short {
                self.tell(link.id, peer, cx);
            }
        }
        let rounds = rounds.into_iter().filter_map(|peer| self.carrier(peer));
        cx.out.extend(rounds.map(|id| Command::Round(id, Urgency::Paced)));
        let need = self.find_ring_need(&peers, cx);
        if let Some(step) = self.ring_steps.poll(need, cx.now) {
            cx.ask(Command::Ring(step));
        }
    }

    /// Chooses the connection that carries the pushes to each peer. The newest is the least likely
    /// to lead to a process that is gone. But it must have ended a round, and one that has a
    /// backlog must deliver that first. Returns the peers whose last pushes may be lost.
    fn choose_carriers(&mut self, cx: &Context) -> Vec<ShortId> {
        let before = std::mem::take(&mut self.carriers);
        let mut all = Vec::from_iter(cx.links.iter());
        all.sort_by_key(|link| {
            (
                !cx.health.is_late(link.id),
                link.rounds() > 0,
                link.has_backlog(),
                link.notice.is_some(),
            )
        });
        self.carriers = all.iter().filter_map(|link| Some((link.short?, link.id))).collect();
        let is_broken = |id: LinkId| cx.links.get(id).is_none() || cx.health.is_late(id);
        let used = before.into_iter().filter(|(peer, _)| self.uses(*peer));
        let replaced = used.filter(|(peer, id)| self.carrier(*peer) != Some(*id));
        replaced.filter(|(_, id)| is_broken(*id)).map(|(peer, _)| peer).collect()
    }

    /// Applies the rules. Returns the peers with which a round is due.
    fn choose(&mut self, peers: &Peers<'_>, now: Duration) -> Vec<ShortId> {
        self.choose_at = None;
        let own = self.plan.own();
        let parents = self.possible_parents(peers);
        let parent = parents.first().copied();
        let above = parent.and_then(|parent| peers[&parent].path()).unwrap_or_default();
        // Cut off a loop. The parent's path can lead back here until it gets this node's notice.
        let above = above.iter().copied().take_while(|member| *member != own);
        self.path = parent.into_iter().chain(above).collect();

        let mut bridges = self.find_bridges(peers);
        // Delay new bridges: until a change has reached all paths, one tree looks like two.
        let must_wait = parent.is_some() && !bridges.is_subset(&self.bridges);
        let bridge_at = self.bridge_at.unwrap_or(now + PROPAGATION);
        self.bridge_at = if must_wait && now < bridge_at { Some(bridge_at) } else { None };
        bridges.retain(|peer| self.bridge_at.is_none() || self.bridges.contains(peer));
        let mut rounds = Vec::from_iter(bridges.difference(&self.bridges).copied());
        self.bridges = bridges;
        self.beyond = self.path_over_bridge(peers).unwrap_or_default();

        let routes = self.find_routes(peers);
        let is_whole = parent == self.routes.parent && self.routes.direct.is_subset(&routes.direct);
        if !is_whole && let Some(parent) = parent {
            rounds.push(parent);
        }
        rounds.extend(routes.peers.iter().filter(|peer| self.routes.reads_ring(**peer)));
        rounds.extend(self.routes.peers.iter().filter(|peer| routes.reads_ring(**peer)));
        self.routes = routes;

        self.guard = if self.plan.group.is_empty() { parents.get(1).copied() } else { None };
        self.guarded = self.find_guarded(peers);
        let is_late = |parent| peers.get(&parent).is_some_and(|parent| parent.is_late);
        let warned = peers.iter().filter(|(_, peer)| peer.parent().is_some_and(is_late));
        self.warned = warned.map(|(short, _)| *short).collect();
        rounds
    }

    /// Returns the peers that rules 1 and 3 allow as the parent, with the best first.
    fn possible_parents(&self, peers: &Peers<'_>) -> Vec<ShortId> {
        let plan = &self.plan;
        let order = |(&short, peer): (&ShortId, &Peer<'_>)| {
            let path =
                peer.path().filter(|path| plan.has(short) && path.len() < Notice::MAX_PATH)?;
            let leads_up = !path.contains(&plan.own())
                && path.iter().any(|member| plan.preference(*member).is_some());
            let preference = match plan.preference(short) {
                Some(preference) => preference,
                None if leads_up => usize::MAX,
                None => return None,
            };
            let is_new = self.routes.parent != Some(short);
            // A node that departs gets another rank. A new parent would fetch its backlog again.
            let must_stay = !is_new && peer.link.has_backlog() && !plan.has_seat();
            Some(((!must_stay, preference, path.len(), plan.distance(short), is_new), short))
        };
        let all = BTreeSet::from_iter(peers.iter().filter_map(order));
        all.into_iter().map(|(_, short)| short).collect()
    }

    /// Chooses one bridge to each other tree, by rule 4. Plain hosts send no path, so they
    /// count as one tree.
    fn find_bridges(&self, peers: &Peers<'_>) -> BTreeSet<ShortId> {
        let is_root = self.path.is_empty();
        let is_shared = |member: &ShortId| *member == self.plan.own() || self.path.contains(member);
        let mut by_root = BTreeMap::new();
        for (short, peer) in peers {
            let root = match peer.path() {
                None if is_root && peer.is_plain() && peer.counts() => None,
                None => continue,
                Some(path) if is_shared(short) || path.iter().any(is_shared) => continue,
                // The peer is a root. Leave the bridge to it, or each of its peers would build one.
                Some([]) if !is_root => continue,
                Some(path) => Some(path.last().unwrap_or(short)),
            };
            let order = (!self.bridges.contains(short), self.plan.distance(*short), *short);
            by_root.entry(root).and_modify(|best| *best = order.min(*best)).or_insert(order);
        }
        let best = BTreeSet::from_iter(by_root.into_values()).into_iter().take(MAX_BRIDGES);
        best.map(|(.., short)| short).collect()
    }

    /// Returns the path across a bridge. Announcing it keeps the nodes below this one, and those of
    /// the other tree, from building further bridges. Only the tree whose root has the higher id
    /// announces it, or both trees would give up their bridges.
    fn path_over_bridge(&self, peers: &Peers<'_>) -> Option<Vec<ShortId>> {
        let paths = self.bridges.iter().filter_map(|it| Some([&[*it], peers[it].path()?].concat()));
        paths.filter(|path| path.last() < self.path.last()).min_by_key(|path| path.last().copied())
    }

    /// Finds the direct peers by rule 2, and the children by their requests.
    fn find_routes(&self, peers: &Peers<'_>) -> Routes {
        let own = self.plan.own();
        let parent = self.path.first().copied();
        let is_direct =
            |peer: &Peer<'_>| parent.is_some() && !peer.is_late && peer.parent() == parent;
        let group = self.plan.mesh();
        let direct = group.filter(|short| peers.get(short).is_some_and(is_direct)).collect();
        let children =
            peers.iter().filter_map(|(short, peer)| Some((*short, peer.link.request()?.into())));
        let children =
            self.bridges.iter().map(|short| (*short, Vec::new())).chain(children).collect();
        let plain = peers.iter().filter(|(_, it)| it.is_plain()).map(|(short, _)| *short).collect();
        let on_ring = self.invitation.map(|own| {
            let reads = |peer: &Peer<'_>| peer.invitation().is_some_and(|it| it.ring == own.ring);
            peers.iter().filter(|(_, peer)| reads(peer)).map(|(short, _)| *short).collect()
        });
        let below = peers.iter().filter(|(_, it)| it.parent() == Some(own));
        let below = below.map(|(short, _)| *short).collect();
        let routes =
            Routes { own, parent, direct, children, below, plain, on_ring, peers: Vec::new() };
        let used = peers.iter().filter(|(short, it)| it.is_plain() || routes.is_target(**short));
        let mut peers =
            Vec::from_iter(used.map(|(it, _)| *it).filter(|it| !routes.reads_ring(*it)));
        peers.sort_by_cached_key(|short| (self.plan.distance(*short), parent == Some(*short)));
        Routes { peers, ..routes }
    }

    /// Rule 6. A node without a ring joins any sibling's, so a new gateway causes no new ring.
    ///
    /// The eldest sibling may already serve reads, so it creates the ring and misses no write
    /// there. If it is frozen, the gateway steps in.
    fn find_ring_need(&self, peers: &Peers<'_>, cx: &Context) -> Option<RingNeed> {
        let siblings = || peers.iter().filter(|(short, _)| self.plan.shares_memory(**short));
        let parent = self.local_parent();
        if !self.plan.has_sharer || !self.allows_ring() {
            return self.invitation.map(|_| RingNeed::Step(RingStep::Leave));
        }
        let sharing = parent.filter(|parent| self.plan.shares_memory(*parent));
        let offer = sharing.and_then(|parent| peers[&parent].invitation());
        if let Some(own) = self.invitation {
            let other = offer.filter(|offer| offer.ring != own.ring)?;
            return Some(RingNeed::Step(RingStep::Join(other)));
        }
        let any = || siblings().filter(|(_, it)| !it.is_late).find_map(|(_, it)| it.invitation());
        if let Some(offer) = offer.or_else(any) {
            Some(RingNeed::Step(RingStep::Join(offer)))
        } else if self.plan.is_eldest && siblings().next().is_some() {
            Some(RingNeed::Step(RingStep::Create { is_forced: self.has_no_ring_nearby(peers, cx) }))
        } else if parent.is_none() && siblings().any(|(_, peer)| peer.link.request().is_some()) {
            Some(RingNeed::StepIn)
        } else {
            None
        }
    }

    /// Whether the siblings have shown that they have no ring. Any ring of this machine then
    /// belongs to nodes that this one does not know.
    fn has_no_ring_nearby(&self, peers: &Peers<'_>, cx: &Context) -> bool {
        // A sibling on a route has read this node's card. If it had a ring, its notice would have
        // an invitation.
        let has_told = |short| {
            let has_none = |peer: &Peer<'_>| peer.notice().is_some() && peer.invitation().is_none();
            self.routes.is_target(short) && peers.get(&short).is_some_and(has_none)
        };
        let sharers = || cx.roster.siblings().filter(|it| it.card.place.shares_memory);
        let mut others = sharers().filter(|it| !has_told(it.short)).map(|it| &it.card);
        sharers().any(|it| has_told(it.short))
            && others.all(|card| !card.phase.is_settled() && card.mapped == Some(Mapped::Nothing))
    }

    /// Returns the parents that this node guards (rule 5). In a group, the next in line guards
    /// the parent, unless no member needs that parent.
    fn find_guarded(&self, peers: &Peers<'_>) -> BTreeSet<ShortId> {
        let Routes { parent, direct, .. } = &self.routes;
        let plan = &self.plan;
        let stands_by = |peer: &Peer<'_>| !peer.is_late && peer.parent() == *parent;
        let mut better = plan.group.iter().filter(|short| plan.preference(**short).is_some());
        let is_next = !better.any(|short| peers.get(short).is_some_and(stands_by));
        let is_near = |short| {
            *parent == Some(short)
                || direct.contains(&short)
                || self.invitation.is_some() && plan.shares_memory(short)
        };
        let is_guard = is_next && !plan.group.is_empty() && !plan.others().all(is_near);
        let asking =
            peers.values().filter(|it| it.notice().is_some_and(|notice| notice.wants_guard));
        let mut guarded = BTreeSet::from_iter(asking.filter_map(Peer::parent));
        if is_guard && let Some(parent) = *parent {
            guarded.insert(parent);
        }
        guarded
    }

    /// Gives a peer this node's notice, and its request to forward, which lists its direct peers.
    fn tell(&self, link: LinkId, peer: ShortId, cx: &mut Context) {
        let mut notice = Notice::default();
        notice.path = [&self.path[..], &self.beyond].concat();
        notice.wants_guard = self.guard == Some(peer);
        notice.invitation = if self.plan.shares_memory(peer) { self.invitation } else { None };
        notice.is_warning = self.warned.contains(&peer);
        let has_departed = cx.card.is_some() && !self.plan.has_seat();
        let request = if has_departed {
            // The node needs no more changes, and its receipts would wait behind them.
            None
        } else if self.routes.parent == Some(peer) {
            Some(self.routes.direct.iter().copied().collect())
        } else {
            self.bridges.contains(&peer).then(Vec::new)
        };
        cx.ask(Command::Send(link, Control::Notice(notice)));
        cx.ask(Command::Send(link, Control::Forward(request)));
    }

    fn find_wishes(&self, peers: &Peers<'_>) -> Wishes {
        let plan = &self.plan;
        let answers = |short: &ShortId| peers.get(short).is_none_or(|peer| !peer.is_late);
        let candidates = plan.parents.iter().copied().filter(answers).take(MAX_CANDIDATES);
        let others = self.possible_parents(peers).into_iter().take(2);
        let others = others.chain(self.path.iter().copied().filter(answers));
        Wishes {
            parents: candidates.chain(others).collect(),
            group: plan.mesh().filter(|it| plan.preference(*it).is_some()).collect(),
            is_adrift: self.path.is_empty()
                && (plan.parents.len() > 1 || peers.values().any(|peer| peer.is_late)),
            unproven: peers.keys().copied().filter(|peer| plan.can_prove(*peer)).collect(),
        }
    }
}

/// What a node must do to be in the right ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RingNeed {
    Step(RingStep),
    /// Create the ring, unless the eldest sibling does.
    StepIn,
}

/// Times the steps towards the right ring. A step is repeated until it has a result, because a
/// sibling's full socket drops a request, and a shortage of descriptors can pass.
#[derive(Debug, Default)]
struct RingSteps {
    need: Option<RingNeed>,
    since: Duration,
    due_at: Duration,
}

impl RingSteps {
    fn next_at(&self) -> Option<Duration> {
        self.need.map(|_| self.due_at)
    }

    /// Returns the step that is due.
    fn poll(&mut self, need: Option<RingNeed>, now: Duration) -> Option<RingStep> {
        if need != self.need {
            let due_at = if need == Some(RingNeed::StepIn) { now + ELDEST_FIRST } else { now };
            *self = RingSteps { need, since: now, due_at };
        }
        if now < self.due_at {
            return None;
        }
        let need = need?;
        let waited = now.saturating_sub(self.since);
        self.due_at = now + ring_retry(waited);
        Some(match need {
            // Force it after a wait: a ring that nobody offers is an unknown or frozen node's.
            RingNeed::Step(RingStep::Create { is_forced }) => {
                RingStep::Create { is_forced: is_forced || waited >= PROMPT }
            }
            RingNeed::Step(step) => step,
            RingNeed::StepIn => RingStep::Create { is_forced: true },
        })
    }
}
