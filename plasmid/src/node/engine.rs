//! The engine of a node: it owns the node's parts, and passes events and commands between them.
//!
//! The engine touches no socket, disk or logger, and reads no clock. Its driver passes it each
//! [`EngineEvent`], and then performs each [`Action`] that it returns. The driver is either the
//! [real network](super::net) or a simulation.
//!
//! ```text
//! loop {
//!     while let Some(action) = engine.next_action(now) { perform the action }
//!     wait for an event, but not beyond engine.next_at()
//!     engine.handle(event, now)
//! }
//! ```
//!
//! To *call* a peer is to connect to it, and a *link* is a connection. A *round* is an exchange
//! that syncs two nodes. A *push* sends new changes at once, along the *routes* that the layout
//! chooses. A *receipt* confirms what a peer holds. A *sibling* is another node of this machine.
//! Siblings push through a *ring* in shared memory. Each member publishes a *card*, a text with its
//! addresses and state. The *roster* lists the members with their cards.
//!
//! Each part owns its state. It reads what other parts publish, and never calls them. It asks for
//! something with a [`Command`], and tells its next deadline. The wiring starts in four places:
//!
//! | Function | It passes on |
//! |---|---|
//! | [`handle`](Engine::handle) | the events of the driver |
//! | [`on_link_event`](Engine::on_link_event) | what the links tell |
//! | [`execute`](Engine::execute) | the commands of the parts |
//! | [`turn`](Engine::turn) | the time: each part looks at the others, and does what is due |
//!
//! A *turn* is one pass over all parts, in a fixed order. It follows each deadline, and each event
//! of the links other than plain traffic.

pub(crate) mod addresses;
mod command;
mod context;
mod discovery;
mod fetches;
mod freshness;
mod health;
mod identity;
pub(crate) mod io;
mod layout;
mod lifecycle;
mod links;
mod liveness;
mod membership;
mod problems;
mod pushes;
mod receipts;
mod refusals;
mod rounds;
mod setup;
mod siblings;
pub(crate) mod storage;
#[cfg(test)]
mod tests;
mod times;

use std::collections::VecDeque;
use std::time::Duration;

use plasmid_core::internal::{Control, Invitation, Warning, Weight};
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::mapped::Mapped;
use crate::node::card::{Card, Phase};
use crate::node::engine::addresses::Addresses;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::discovery::Discovery;
use crate::node::engine::fetches::Fetches;
use crate::node::engine::freshness::Freshness;
use crate::node::engine::health::Health;
use crate::node::engine::identity::Identity;
use crate::node::engine::io::{Action, Ending, EngineEvent, LinkId, Now, Request, RingStep};
use crate::node::engine::layout::Layout;
use crate::node::engine::lifecycle::closing::{Closing, outlook};
use crate::node::engine::lifecycle::search::Search;
use crate::node::engine::links::link::{CloseReason, Hold, Link, Sign};
use crate::node::engine::links::{Arrival, LinkEvent, Links};
use crate::node::engine::liveness::Liveness;
use crate::node::engine::membership::Membership;
use crate::node::engine::problems::Problems;
use crate::node::engine::pushes::Pushes;
use crate::node::engine::receipts::ReceiptService;
use crate::node::engine::rounds::Rounds;
pub(crate) use crate::node::engine::setup::{Purpose, Setup};
use crate::node::engine::siblings::Siblings;
use crate::node::engine::storage::Storage;
use crate::node::engine::times::{BACKLOG, CALL, PROBE, TICK};
use crate::node::memory::Memory;
use crate::node::stats::Stats;
use crate::node::status::Status;
use crate::transport::stream_end::Rest;

/// A node without its sockets and threads. Durations are the [uptime](Now::uptime) of the node.
pub(crate) struct Engine {
    links: Links,
    health: Health,
    discovery: Discovery,
    addresses: Addresses,
    membership: Membership,
    identity: Identity,
    liveness: Liveness,
    layout: Layout,
    pushes: Pushes,
    siblings: Siblings,
    rounds: Rounds,
    fetches: Fetches,
    freshness: Freshness,
    receipts: ReceiptService,
    search: Search,
    closing: Closing,
    storage: Storage,
    problems: Problems,

    host: Host,
    commands: VecDeque<Command>,
    actions: VecDeque<Action>,
    /// The uptime that the driver has passed in most recently.
    now: Duration,
    /// The planned time of the next turn. A part may have set an earlier deadline since then.
    turn_at: Duration,
    tick_at: Duration,
}

/// Builds the [`Context`]. A method would borrow the whole engine, and leave no part free to
/// change.
macro_rules! context {
    ($engine:ident) => {
        &mut Context {
            now: $engine.now,
            host: &$engine.host,
            links: &$engine.links,
            roster: $engine.membership.roster(),
            card: $engine.membership.card(),
            health: &$engine.health,
            storage: &$engine.storage,
            phase: $engine.search.phase(),
            has_met_peer: $engine.search.has_met_peer(),
            is_brief: $engine.discovery.is_brief($engine.membership.card(), $engine.now),
            out: &mut $engine.commands,
        }
    };
}

/// Borrows the parts that tell discovery which connections they need.
macro_rules! needs {
    ($it:ident) => {
        discovery::DiscoveryView {
            layout: &$it.layout,
            liveness: &$it.liveness,
            identity: &$it.identity,
            receipts: &$it.receipts,
            is_downloading: $it.search.is_downloading(),
        }
    };
}

impl Engine {
    /// Creates the engine, and writes the first *card*: the text that tells peers where this node
    /// is. A durable host stores that, so this one call can wait for the disk.
    pub(crate) fn new(host: Host, setup: Setup, now: Now) -> Result<Self, Error> {
        let Setup { purpose, port, mut rng, .. } = setup;
        let host = host.without_pulls();
        let is_member = purpose == Purpose::Member;
        let is_courier = purpose == Purpose::Delivery;
        // Set the clock now. Without it, the first shared write would lose to older writes.
        host.tick_at(now.wall)?;
        host.lock().write(plasmid_core::Host::record_changes)?;
        let identity = Identity::new(&host, setup.generated_id, rng.fork())?;
        let borrows_below = if setup.can_borrow { port } else { None };
        let addresses = Addresses::new(setup.own_addresses, borrows_below, setup.named_port);
        let liveness = Liveness::new(setup.failure_timeout, rng.fork());
        let card = Card {
            mapped: Some(Mapped::Nothing),
            is_of_node: true,
            liveness: liveness.lines(&Default::default()),
            phase: Phase::Starting,
            ..addresses.card()
        };
        let has_dir = host.node_parts().has_data_dir();
        let listener = if has_dir { None } else { setup.place.listener(port, &card.addresses) };
        let membership =
            Membership::new(host.clone(), setup.place, listener, is_member.then_some(card))?;
        // Store the card now. Until then, peers would see the card of the previous process.
        host.tick_at(now.wall)?;
        let search = Search::new(&host, setup.spans_machines)?;
        let mut status = Status { progress: search.progress(), ..Status::default() };
        status.addresses = addresses.card().addresses;
        status.problems.data_dir = setup.data_problems;
        let scan = (setup.local_ports, if is_member { port.unwrap_or(u16::MAX) } else { 0 });
        Ok(Engine {
            links: Links::new(host.clone(), setup.max_inbound),
            health: Health::new(rng.fork()),
            discovery: Discovery::new(setup.seeds, scan, setup.former, rng.fork()),
            addresses,
            membership,
            identity,
            liveness,
            layout: Layout::default(),
            pushes: Pushes::default(),
            siblings: Siblings::default(),
            rounds: Rounds::new(rng),
            fetches: Fetches::default(),
            freshness: Freshness::default(),
            receipts: ReceiptService::new(is_courier),
            search,
            closing: Closing::default(),
            storage: setup.storage,
            problems: Problems::new(status),
            host,
            commands: VecDeque::new(),
            actions: VecDeque::new(),
            now: now.uptime,
            turn_at: now.uptime,
            tick_at: now.uptime,
        })
    }

    /// Handles an event. The driver must then take all actions before it passes the next one.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed or has panicked. The node then stops.
    pub(crate) fn handle(&mut self, event: EngineEvent<'_>, now: Now) -> Result<(), Error> {
        self.wake(now);
        let now = now.uptime;
        match event {
            _ if self.closing.is_over() => {}
            // A local write is pushed at once, and `wait_seen` asks some peers for receipts.
            EngineEvent::Woken => {
                self.receipts.on_woken(&self.host);
                self.on_writes()?;
            }
            // A sibling may refer to what it has put into the ring, so read that first.
            EngineEvent::Received(id, bytes) => {
                if self.siblings.is_short() {
                    self.read_ring(false)?;
                }
                if let Some(link) = self.links.get(id).filter(|link| link.is_in_round()) {
                    let is_allowed =
                        self.fetches.allows(link, self.layout.routes(), &*context!(self));
                    self.links.set_declining(id, !is_allowed);
                }
                self.links.on_received(id, bytes, now)?;
            }
            EngineEvent::Rung => self.read_ring(false)?,
            EngineEvent::Drained => self.pushes.on_drained(self.layout.routes()),
            // While a socket is full, the changes for it wait in the host's state.
            EngineEvent::Blocked(id) => self.links.hold(id, Hold::Socket),
            EngineEvent::Unblocked(id) => self.links.release(id, Hold::Socket, now)?,
            EngineEvent::Connected(id, ends) => self.links.on_connected(id, ends, now)?,
            EngineEvent::ConnectFailed(id, error) => self.links.on_connect_failed(id, error, now),
            EngineEvent::Accepted(id, ends) => {
                self.links.on_accepted(id, ends, |link| needs!(self).worth(link), now)?
            }
            EngineEvent::Distrusted(id, distrust, bytes) => {
                let cx = context!(self);
                self.problems.on_distrusted(id, &distrust, bytes, cx)?;
                self.links.close(id, CloseReason::Disconnected, now);
            }
            EngineEvent::Closed(id) => self.links.on_closed(id, now),
            EngineEvent::AddressGone(ip) => self.addresses.on_gone(ip, context!(self)),
            EngineEvent::Borrowed(port) => self.addresses.on_borrowed(port, context!(self)),
            EngineEvent::RingMapped(memory, invitation) => {
                self.set_ring(Some((memory, invitation)))?
            }
            EngineEvent::RingFailed(setback, error) => {
                self.siblings.on_failed(setback, &error, context!(self));
                self.membership.on_ring_failed(setback);
            }
            EngineEvent::Requested(Request::Join(join)) => {
                let cx = context!(self);
                self.search.on_join(&join, cx);
                self.discovery.on_join(join.seeds, cx.roster);
            }
            EngineEvent::LookedUp(seed, found) => {
                self.discovery.on_looked_up(&seed, found, context!(self))
            }
            // Take a turn, because an answer to a peer or the shutdown may wait for this disk job.
            EngineEvent::Stored(job, result) => {
                if let Some(text) = self.storage.on_stored(&job, &result, now) {
                    self.commands.push_back(Command::Log(text.into()));
                }
                self.problems.on_stored(result);
                self.turn_at = now;
            }
            EngineEvent::Requested(Request::Close(timeout)) => {
                if let Some(ending) = self.closing.begin(timeout, context!(self))? {
                    return self.finish(ending);
                }
                self.discovery.on_closing();
                self.search.on_closing();
                self.fetches.on_closing();
            }
        }
        self.dispatch()
    }

    /// Returns the next action. After `None`, no action is due before
    /// [`next_at`](Engine::next_at) or the next event.
    ///
    /// # Errors
    ///
    /// Same as [`handle`](Engine::handle).
    pub(crate) fn next_action(&mut self, now: Now) -> Result<Option<Action>, Error> {
        let action = self.next_push(now)?;
        if action.is_some() || self.closing.is_over() {
            return Ok(action);
        }
        self.wake(now);
        if self.next_turn_at() <= now.uptime {
            self.turn(now.wall)?;
        }
        self.dispatch()?;
        let addresses = || self.discovery.addresses_to_store(self.membership.roster());
        while !self.closing.is_over()
            && let Some(job) = self.storage.next_job(addresses, now.uptime)
        {
            self.actions.push_back(Action::Store(job));
        }
        self.next_push(now)
    }

    /// Like [`next_action`](Engine::next_action), but takes no turn. Each
    /// message is built just before it is sent, so the first peer does not wait for the others.
    fn next_push(&mut self, now: Now) -> Result<Option<Action>, Error> {
        self.now = now.uptime;
        loop {
            let action = self.links.next_action().or_else(|| self.actions.pop_front());
            if action.is_some() || self.closing.is_over() {
                return Ok(action);
            } else if let Some(id) = self.links.next_due() {
                self.transmit(id)?;
            } else if let Some(peer) = self.pushes.next_peer(self.now) {
                self.push(peer)?;
            } else {
                return Ok(None);
            }
        }
    }

    /// The uptime at which the next action is due, unless an event occurs first.
    pub(crate) fn next_at(&self) -> Duration {
        let own = [self.pushes.next_at(), self.receipts.next_at(), self.storage.next_at()];
        own.into_iter().fold(self.next_turn_at(), Duration::min).min(self.health.local().next_at())
    }

    fn next_turn_at(&self) -> Duration {
        let network = [self.links.next_at(), self.discovery.next_at(), self.rounds.next_at()];
        let peers = [self.health.next_at(), self.liveness.next_at(), self.layout.next_at()];
        let own = [self.membership.next_at(), self.closing.next_at(), self.problems.next_at()];
        let next = self.turn_at.min(self.siblings.next_at());
        [network, peers, own].as_flattened().iter().copied().fold(next, Duration::min)
    }

    /// Returns the count of known local writes, if the driver must report the next write because it
    /// has to be sent on a connection. Returns `None` if no connection needs it.
    pub(crate) fn awaited_write(&self) -> Option<u64> {
        self.pushes.awaited_write(self.layout.routes(), &self.rounds)
    }

    /// Whether the driver must report each write of a sibling. If not, the ring is read only when
    /// the driver wakes for another reason.
    pub(crate) fn awaits_siblings(&self) -> bool {
        self.awaited_write().is_some() || self.storage.awaits_siblings(self.siblings.is_pooled())
    }

    /// The status as of the last [`Action::Report`].
    pub(crate) const fn reported(&self) -> &Status {
        self.problems.reported()
    }

    pub(crate) fn stats(&self) -> Stats {
        let mut stats = self.links.stats();
        stats.judgements = self.liveness.counts();
        stats.ring = self.siblings.counts();
        stats.bytes_in += stats.ring.bytes_in;
        stats.bytes_out += stats.ring.bytes_out;
        stats.behind = self.freshness.behind(self.now);
        stats
    }

    /// Returns an id for a connection that the driver has accepted.
    pub(crate) const fn new_id(&mut self) -> LinkId {
        self.links.new_id()
    }

    /// Finds out how late the engine runs. After a pause, no peer may count as silent for that
    /// time.
    fn wake(&mut self, now: Now) {
        self.now = now.uptime;
        let was_impaired = self.health.local().is_impaired(self.now);
        if let Some(pause) = self.health.on_wake(self.turn_at, now) {
            self.links.on_paused(pause, self.now);
            self.liveness.on_paused(pause, context!(self));
            self.closing.on_paused(pause);
        }
        if self.health.local().is_impaired(self.now) != was_impaired {
            self.membership.scan_now();
        }
        self.turn_at = self.turn_at.max(self.now);
    }

    /// Passes on all commands and events, and those that follow from them.
    fn dispatch(&mut self) -> Result<(), Error> {
        while !self.closing.is_over() {
            if let Some(command) = self.commands.pop_front() {
                self.execute(command)?;
            } else if let Some(event) = self.links.next_event() {
                self.on_link_event(event)?;
            } else if self.receipts.next_at() <= self.now {
                self.receipts.poll(&self.layout, context!(self))?;
            } else {
                break;
            }
        }
        Ok(())
    }

    fn on_link_event(&mut self, event: LinkEvent) -> Result<(), Error> {
        // A closing node takes a turn after any event, which may be its last confirmation.
        if !event.is_traffic() || self.closing.has_begun() {
            self.turn_at = self.now;
        }
        let cx = context!(self);
        match event {
            LinkEvent::Changed(arrival) => self.on_arrival(arrival)?,
            LinkEvent::Sign(id, sign) => self.on_sign(id, sign)?,
            LinkEvent::NeedsRound(id) => self.rounds.on_needed(id, cx),
            LinkEvent::Full(max) => {
                self.problems.complain(Warning::TooManyConnections { max }, cx.now)
            }
            LinkEvent::CallFailed { address, error, time } => {
                self.liveness.on_call_failed((address, time), error.kind(), cx);
                self.discovery.on_call_failed(address, &error, cx);
            }
            LinkEvent::Closed(link, reason) => {
                self.liveness.on_closed(&link, reason, cx);
                self.layout.on_closed(&link);
                self.receipts.on_closed(link.id);
                self.fetches.forget(link.id);
                self.addresses.on_closed(&link, reason, cx);
                self.discovery.on_closed(&link, reason, cx);
                self.problems.on_closed(&link, reason, cx);
                self.identity.on_closed(&link, reason, cx)?;
                self.health.on_closed(link.id);
            }
        }
        Ok(())
    }

    fn on_sign(&mut self, id: LinkId, sign: Sign) -> Result<(), Error> {
        let Some(link) = self.links.get(id) else { return Ok(()) };
        self.commands.extend(self.health.on_sign(link, &sign, self.now));
        let cx = context!(self);
        self.liveness.on_sign(link, &sign, cx);
        self.layout.on_sign(link, &sign, cx);
        match sign {
            Sign::Opened => {
                self.identity.on_opened(link, cx);
                self.addresses.on_opened(link, cx);
                self.discovery.on_opened(link, cx);
                self.search.on_opened(link, cx);
            }
            Sign::RoundMessage(rest) => {
                self.identity.on_round_message(link, cx)?;
                self.receipts.on_round_message(link, cx);
                let oldest = || self.freshness.oldest_from(link, cx);
                if self.fetches.on_round_message(id, rest, oldest, cx.now) {
                    self.freshness.on_fetched();
                }
                if rest == Rest::Declined {
                    self.search.on_declined();
                }
            }
            Sign::Download => self.search.on_download(link, cx),
            Sign::Established => {
                self.discovery.on_established(link, cx);
                self.search.on_established(link, cx);
            }
            Sign::RoundEnded(end) => {
                self.addresses.on_round_ended(link, cx);
                self.fetches.on_round_ended(id, end, cx.now);
                if end.has_offered_all {
                    self.receipts.on_offered(link, cx);
                }
                if end.has_got_all {
                    self.search.on_round_done(link, cx);
                    self.siblings.on_round_done(link, cx);
                    self.read_ring(true)?;
                }
            }
            Sign::Lag(lag) if lag > self.freshness.told_lag() => self.turn_at = self.now,
            Sign::Control(control, before) => match control {
                Control::Forward(direct) => self.layout.on_request(link, direct.as_deref(), cx.now),
                Control::Notice(notice) => {
                    self.layout.on_notice(&notice, cx);
                    self.links.on_notice(id, notice);
                }
                Control::Question(it) => self.receipts.on_question(link, it, before, cx),
                Control::Receipt(receipt) => self.receipts.on_receipt(link, &receipt, cx)?,
                Control::Suspicions(lines) => self.liveness.on_suspicions(lines, cx),
            },
            _ => {}
        }
        Ok(())
    }

    /// Passes on the changes that a peer or the ring has brought.
    fn on_arrival(&mut self, arrival: Arrival) -> Result<(), Error> {
        self.pushes.on_arrival(arrival.source, self.layout.routes());
        self.layout.on_arrival(arrival, context!(self));
        self.storage.on_arrival(arrival, self.siblings.is_pooled());
        self.search.on_arrival(arrival, context!(self));
        // A visitor needs only its first round. Each further one makes the peer search its keys.
        let is_member = self.membership.card().is_some();
        self.rounds.on_change(if is_member { None } else { arrival.link });
        self.membership.on_change(self.now)
    }

    fn on_writes(&mut self) -> Result<(), Error> {
        let count = self.host.read(|host| host.written_count())?;
        if !self.pushes.on_written(count, self.layout.routes(), self.now) {
            return Ok(());
        }
        self.rounds.on_change(None);
        self.membership.on_change(self.now)
    }

    fn execute(&mut self, command: Command) -> Result<(), Error> {
        let now = self.now;
        let cx = context!(self);
        match command {
            Command::Act(action) => self.actions.push_back(action),
            Command::Ping(id) => self.links.ping(id, now),
            Command::Send(id, control) => self.links.send(id, control),
            Command::Route(id) => self.route(id)?,
            Command::Confirm(id, position) => self.links.confirm(id, position)?,
            Command::Hold(id, hold) => self.links.hold(id, hold),
            Command::Release(id, hold) => self.links.release(id, hold, now)?,
            Command::Close(id, reason) => self.links.close(id, reason, now),
            Command::Ask(member) => self.health.ask(member, now),
            Command::ProbeLink(id) => {
                if let Some(link) = cx.links.get(id) {
                    health::probe_link(link, cx.out);
                }
            }
            Command::Test(id, quiet) => {
                if cx.links.get(id).is_some_and(|link| health::needs_ping(link, quiet, now)) {
                    cx.ask(Command::Ping(id));
                }
            }
            Command::Reroute { is_late } => self.layout.reroute(is_late, cx),
            Command::Round(id, Urgency::Early) => {
                self.ask_for_round(id, Urgency::Early, Weight::Light)
            }
            Command::Round(id, urgency) => self.ask_for_round(id, urgency, Weight::Full),
            Command::Redial(address) => {
                if self.discovery.redial(address, needs!(self), cx) {
                    self.links.call(address, PROBE, now);
                }
            }
            Command::Retry => self.discovery.retry(cx.roster),
            Command::Want(members) => self.discovery.want(members),
            Command::Prefer(peer) => self.pushes.prefer(peer),
            Command::Ring(step) => {
                if step == RingStep::Leave {
                    self.set_ring(None)?;
                }
                self.actions.push_back(Action::Ring(step));
            }
            Command::ReadCards => self.membership.scan_now(),
            Command::Depart => self.membership.depart(self.storage.has_file())?,
            Command::Store => self.storage.request(),
            Command::Log(warning) => self.problems.log(warning),
            Command::Complain(warning) => self.problems.complain(warning, now),
        }
        Ok(())
    }

    /// Starts to push along a new route.
    fn route(&mut self, id: LinkId) -> Result<(), Error> {
        // No peer has the writes of a new node, and they must not wait for its download.
        let is_new = !self.search.phase().is_settled()
            && !self.pushes.has_started_early
            && self.links.get(id).is_some_and(Link::is_outbound);
        let starts_early = self.links.start_pushes(id, is_new)?;
        self.pushes.has_started_early |= starts_early;
        // A route can skip earlier changes if another route or a round delivers them.
        self.links.route(id, !starts_early && !self.receipts.is_asking(id))
    }

    /// Only the end that has opened a connection starts its rounds. The other one asks for them.
    fn ask_for_round(&mut self, id: LinkId, urgency: Urgency, weight: Weight) {
        if self.links.get(id).is_some_and(Link::is_outbound) {
            self.rounds.request(id, urgency, weight);
        } else {
            self.links.ask_for_round(id);
        }
    }

    /// Lets each part do what is due. The order is a contract, because each step reads the results
    /// of those above it:
    ///
    /// | Step | Why it stands here |
    /// |---|---|
    /// | `expire_links` | No later step may count on a connection that has timed out. |
    /// | `share_lag` | A backlog explains late answers, and holds fetches back. |
    /// | `follow_members` | It judges members by the closed links. Later steps read its roster. |
    /// | `tick` | It finds spare connections and problems, by that roster. |
    /// | `choose_routes` | The routes must avoid the members that have just failed. |
    /// | `watch_peers` | The judgement and the routes say whom to ping. |
    /// | `connect` | It starts the rounds and calls for which the steps above have asked. |
    /// | `advance_start` | The search has tried everything only if `connect` has no call left. |
    /// | `serve_waits` | It asks for receipts along the new routes. |
    /// | `report` | It publishes the readiness and the problems that this turn has found. |
    /// | `closing` | It reads the receipts and that status. It is last, as it can end the node. |
    ///
    /// A command takes effect only in the next [`dispatch`](Engine::dispatch). A step that has news
    /// for an earlier one makes that part's deadline due, and another turn follows at once.
    fn turn(&mut self, wall: Duration) -> Result<(), Error> {
        self.expire_links()?;
        self.share_lag();
        self.follow_members()?;
        if self.tick_at <= self.now {
            self.tick(wall)?;
        }
        if self.layout.next_at() <= self.now {
            self.choose_routes()?;
        }
        self.watch_peers();
        self.connect()?;
        self.advance_start()?;
        self.serve_waits()?;
        self.report();
        let view = outlook::ClosingView {
            search: &self.search,
            discovery: &self.discovery,
            receipts: &self.receipts,
            status: self.problems.reported(),
        };
        if let Some(ending) = self.closing.poll(view, context!(self))? {
            return self.finish(ending);
        }
        self.dispatch()?;
        // The next turn is at the next tick, unless a part has an earlier deadline.
        self.turn_at = self.tick_at;
        self.turn_at = self.next_turn_at().max(self.now);
        Ok(())
    }

    /// Closes the connections that have timed out, or that carry an old id of this node.
    fn expire_links(&mut self) -> Result<(), Error> {
        self.links.poll(self.now);
        self.identity.poll(context!(self))?;
        self.dispatch()
    }

    /// Tells the peers for how long changes have been on their way, and starts a fetch if none is.
    fn share_lag(&mut self) {
        let cx = context!(self);
        self.freshness.poll(&self.fetches, cx);
        let lag = self.freshness.told_lag();
        self.fetches.poll(lag > BACKLOG, self.layout.routes(), cx);
        let upstream = |link: &Link| self.freshness.upstream(link, &self.layout);
        self.links.tell_lag(lag, self.freshness.cut_off_at(), upstream);
    }

    /// Pings the quiet peers. Liveness then reads who owes an answer, and reports the lost ones.
    fn watch_peers(&mut self) {
        let links = &self.links;
        let roster = self.membership.roster();
        let interests = self.layout.interests(links).chain(self.liveness.interests(roster));
        self.commands.extend(self.health.poll(interests, self.rounds.can_lend(), links, self.now));
        self.liveness.poll(context!(self));
    }

    /// Advances the search for the cluster, and then joining the ring, which waits for the search.
    fn advance_start(&mut self) -> Result<(), Error> {
        let is_current = self.membership.is_current()?;
        self.search.poll(&self.discovery, &self.identity, is_current, context!(self))?;
        self.siblings.poll(&self.membership, &self.discovery, &self.layout, context!(self))
    }

    /// Schedules the pushes of new local writes, and then asks peers to confirm them.
    fn serve_waits(&mut self) -> Result<(), Error> {
        self.on_writes()?;
        self.receipts.poll(&self.layout, context!(self))?;
        self.dispatch()
    }

    /// Reads the cards, lets liveness judge the members, and publishes this node's card.
    fn follow_members(&mut self) -> Result<(), Error> {
        let now = self.now;
        let is_judging = self.liveness.judge_at() <= self.now;
        let mut is_news = self.membership.scan(is_judging, now)?;
        if !is_news && !is_judging {
            return Ok(());
        }
        loop {
            let states = self.liveness.judge(self.search.is_downloading(), context!(self));
            if states.is_empty() {
                break;
            }
            self.membership.mark(&states, now)?;
            is_news = true;
        }
        let cx = context!(self);
        if is_news {
            self.discovery.follow(self.search.has_synced(), cx);
            self.addresses.follow(cx);
            self.layout.follow(cx);
            self.siblings.follow(&self.layout, cx);
            self.search.on_scanned(cx);
            self.host.wake_waiters();
        }
        // No node may take its state from one that has only some keys.
        let has_scope = self.host.read(plasmid_core::Host::has_scope)?;
        let card = Card {
            is_impaired: self.health.local().is_impaired(now),
            mapped: Some(self.siblings.mapped()),
            is_of_node: true,
            liveness: self.liveness.lines(cx.roster),
            phase: if has_scope { Phase::Starting } else { cx.phase },
            is_fetching: self.search.is_fetching(cx.links),
            ..self.addresses.card()
        };
        if self.membership.publish(card, &self.links)? {
            self.storage.on_own_change();
        }
        self.dispatch()
    }

    /// Does the periodic work of all parts together, so that it needs only one wakeup.
    fn tick(&mut self, wall: Duration) -> Result<(), Error> {
        self.tick_at = self.now + TICK;
        self.storage.on_tick(&self.host, wall)?;
        self.links.dismiss_surplus(|link| needs!(self).worth(link), self.now);
        if self.problems.notice_excess(&self.host, self.now)? && self.health.on_excess(self.now) {
            self.membership.scan_now();
        }
        let routes = self.layout.routes();
        let roster = self.membership.roster();
        self.health.on_tick(routes.is_forwarding(), roster, &self.links, self.now);
        let cx = context!(self);
        self.discovery.on_tick(needs!(self), cx);
        let knows_siblings = cx.phase.is_settled() || !self.discovery.has_pending_port(false, cx);
        self.addresses.on_tick(knows_siblings && !self.closing.has_begun(), cx);
        self.pushes.on_tick(routes);
        self.freshness.on_tick(&self.liveness, cx);
        // A node that has departed leaves the ring, which is no problem.
        let is_closing = self.closing.has_begun();
        let ring = if is_closing { None } else { self.siblings.problem(&self.layout, cx) };
        self.problems.on_tick(&self.liveness, freshness::slow_link(&self.fetches, cx), ring, cx);
        self.identity.on_tick(cx)?;
        self.dispatch()
    }

    /// Sends the pending pushes on the old routes, on which the peers rely, and chooses new ones.
    fn choose_routes(&mut self) -> Result<(), Error> {
        self.on_writes()?;
        self.pushes.owed(self.layout.routes()).into_iter().try_for_each(|peer| self.push(peer))?;
        self.layout.poll(context!(self));
        self.siblings.follow(&self.layout, &*context!(self));
        // A starting node records all changes, because its first route can come after them.
        if self.search.phase().is_settled() {
            self.host.lock().write(|host| self.layout.routes().set_last_stops(host))?;
        }
        self.dispatch()
    }

    /// Starts the rounds and the calls that are due.
    fn connect(&mut self) -> Result<(), Error> {
        self.discovery.poll(context!(self));
        self.dispatch()?;
        while let Some((id, weight)) = self.rounds.next_round(&*context!(self)) {
            self.links.start_round(id, weight, self.now);
        }
        while let Some(address) = self.discovery.next_call(needs!(self), &*context!(self)) {
            self.links.call(address, CALL, self.now);
        }
        self.dispatch()
    }

    fn report(&mut self) {
        let addresses = self.membership.card().map(|it| it.addresses.clone()).unwrap_or_default();
        let progress = self.siblings.delay(self.search.progress());
        let has_ring = matches!(self.siblings.mapped(), Mapped::Ring(_));
        let report =
            self.problems.report(progress, addresses, has_ring, &self.discovery, &self.host);
        self.actions.extend(report);
    }

    /// Sends the latest changes to a peer.
    fn push(&mut self, peer: ShortId) -> Result<(), Error> {
        match self.layout.carrier(peer) {
            Some(id) => self.transmit(id),
            None => self.dispatch(),
        }
    }

    /// Sends what waits on a connection.
    fn transmit(&mut self, id: LinkId) -> Result<(), Error> {
        let source = self.fetches.source(&self.links);
        let filter = pushes::Filter::new(id, &self.layout, &self.receipts, &self.closing, source);
        // The routes carry a new backlog too. But a peer that has just left them relies on the rest
        // of its pushes.
        let drops_backlog = self.links.get(id).is_some_and(|link| {
            !link.has_more() && link.short.is_some_and(|peer| !self.layout.uses(peer))
        });
        if let Some(peer) = self.links.transmit(id, |to, from| filter.passes(to, from), self.now)? {
            self.pushes.on_rest(peer, &filter, self.now);
        }
        if drops_backlog {
            self.links.drop_backlog(id)?;
        }
        self.dispatch()
    }

    fn read_ring(&mut self, is_retry: bool) -> Result<(), Error> {
        let found = self.siblings.read(is_retry, &self.layout, context!(self))?;
        found.map_or(Ok(()), |arrival| self.on_arrival(arrival))
    }

    fn set_ring(&mut self, ring: Option<(Memory, Invitation)>) -> Result<(), Error> {
        self.read_ring(false)?;
        self.layout.on_ring(ring.as_ref().map(|(_, invitation)| *invitation));
        self.membership.scan_soon(self.now);
        self.siblings.set_ring(&self.host, ring)
    }

    /// Gives all peers the last writes, and ends.
    fn finish(&mut self, mut ending: Ending) -> Result<(), Error> {
        let links = Vec::from_iter(self.links.iter().map(|link| link.id));
        links.into_iter().try_for_each(|id| self.transmit(id))?;
        ending.warnings.splice(..0, self.host.take_warnings());
        self.closing.end();
        self.report();
        self.actions.push_back(Action::Finish(ending));
        Ok(())
    }
}
