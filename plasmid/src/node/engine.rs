//! The engine of a node, which decides what to connect and send, and owns the deadlines for that.
//!
//! The engine touches no socket, and reads no clock. Its driver passes it each [`Event`], and then
//! performs each [`Action`] that it returns. The driver is either the [real network](super::net) or
//! a simulation.
//!
//! ```text
//! loop {
//!     while let Some(action) = engine.next_action(now) { perform the action }
//!     wait for an event, but not beyond engine.next_at()
//!     engine.handle(event, now)
//! }
//! ```

mod address_book;
mod confirmations;
mod conflict_timer;
mod diagnose;
mod failure_detector;
pub(crate) mod io;
mod link;
mod links;
mod lookups;
mod member_states;
mod overlay;
pub(crate) mod own_addresses;
mod pacer;
mod peers;
mod pushes;
mod readiness;
mod routes;
mod search;
mod twins;
mod upkeep;
mod watch;

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::Status;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::{Card, Phase};
use crate::node::control::{Control, Progress};
use crate::node::engine::conflict_timer::{ConflictTimer, Twins};
use crate::node::engine::io::{Action, Event, LinkId, Now};
use crate::node::engine::link::{CloseReason, Link};
use crate::node::engine::lookups::Lookups;
use crate::node::engine::own_addresses::OwnAddresses;
use crate::node::engine::peers::focus::Focus;
use crate::node::engine::peers::{Peers, Step};
use crate::node::engine::routes::Routes;
use crate::node::engine::search::Search;
use crate::node::seeds::Seed;
use crate::node::stats::Stats;

/// The options of an engine.
#[derive(Debug)]
pub(crate) struct Setup {
    pub(crate) own_addresses: OwnAddresses,
    pub(crate) seeds: Vec<Seed>,
    /// The loopback addresses at which other nodes on this machine may listen.
    pub(crate) local_ports: Vec<SocketAddr>,
    /// The addresses of the members that an earlier process knew.
    pub(crate) former: Vec<SocketAddr>,
    /// Whether the host has a file. If so, its ticks can block, and are left to the driver.
    pub(crate) has_file: bool,
    /// The node's default id, which it may change once after a conflict. `None` if the program
    /// chose the id.
    pub(crate) generated_id: Option<Vec<u8>>,
    pub(crate) rng: Rng,
}

/// A node without its sockets and threads. Durations are the [uptime](Now::uptime) of the node.
pub(crate) struct Engine {
    host: Host,
    control: Arc<Control>,
    peers: Peers,
    routes: Routes,
    lookups: Lookups,
    search: Search,
    /// What the program was last told about the search.
    progress: Progress,
    /// The number of calls of `join` whose seeds have arrived.
    joins: u64,
    /// The time at which the node has last checked all its connections.
    swept_at: Option<Duration>,
    own_addresses: OwnAddresses,
    links: BTreeMap<LinkId, Link>,
    /// The connection attempts in progress, each with its address and its deadline.
    attempts: BTreeMap<LinkId, (SocketAddr, Duration)>,
    /// The connections whose answers wait for the disk, each with the number of its request.
    unstored: BTreeMap<LinkId, u64>,
    last_id: LinkId,
    /// The actions that the driver has not taken yet.
    actions: VecDeque<Action>,
    stats: Stats,
    /// The host's count of local writes when it was last checked.
    written: u64,
    /// Likewise, its count of changes that concern the failure detector.
    member_changes: u64,
    /// The time at which [`plan`](Engine::plan) is next due.
    plan_at: Duration,
    /// Whether an event has made it due earlier.
    must_plan: bool,
    /// The time of the next tick.
    tick_at: Duration,
    /// The wall-clock time minus the uptime. It changes when the system clock jumps.
    clock_offset: Duration,
    has_file: bool,
    generated_id: Option<Vec<u8>>,
    conflict_timer: ConflictTimer,
    twins: Twins,
    rng: Rng,
}

impl Engine {
    /// Creates the engine, and publishes the first card of its node. This can wait for the disk.
    pub(crate) fn new(
        host: Host,
        control: Arc<Control>,
        setup: Setup,
        now: Now,
    ) -> Result<Self, Error> {
        let Setup { own_addresses, seeds, local_ports, former, has_file, generated_id, mut rng } =
            setup;
        // Set the clock now. Without it, the first shared write would lose to older writes.
        host.tick_at(now.wall)?;
        let is_new =
            host.read(|host| host.participant(host.id()).is_none_or(|own| own.max_version() == 0))?;
        // Rejoin if the file is from a node that left the cluster.
        let status =
            host.read(|host| host.view().participant(host.id()).map(|own| own.status()))?;
        if status != Some(Status::Present) {
            host.renew()?;
        }
        let (addresses, phase) = (own_addresses.addresses(), Phase::Starting);
        let card = Card { addresses, accepts_pushes: true, phase, ..Card::default() };
        control.own_card.update(&host, card, true)?;
        // Store the card now. Until then, peers would see the card of the previous process.
        host.tick_at(now.wall)?;
        let has_state = host.read(|host| host.view().shared_len() > 0)?;
        let mut peers = Peers::new(rng.fork());
        if control.own_card.is_visitor {
            peers.focus = Focus::of_visitor();
        }
        peers.book.local_ports = local_ports.into();
        peers.book.add_former(former);
        let mut lookups = Lookups::default();
        lookups.add(seeds);
        peers.book.seeds = lookups.addresses();
        Ok(Engine {
            host,
            control,
            peers,
            routes: Routes::default(),
            lookups,
            search: Search::default(),
            progress: Progress { has_state, ..Progress::default() },
            joins: 0,
            swept_at: None,
            own_addresses,
            links: BTreeMap::new(),
            attempts: BTreeMap::new(),
            unstored: BTreeMap::new(),
            last_id: 0,
            actions: VecDeque::new(),
            stats: Stats::default(),
            written: 0,
            member_changes: 0,
            plan_at: now.uptime,
            must_plan: false,
            tick_at: now.uptime,
            clock_offset: Duration::MAX,
            has_file,
            generated_id,
            conflict_timer: ConflictTimer::default(),
            twins: Twins { is_new, ..Twins::default() },
            rng,
        })
    }

    /// Handles an event. The driver must then take all actions before it passes the next one.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed or has panicked. The node then stops.
    pub(crate) fn handle(&mut self, event: Event<'_>, now: Now) -> Result<(), Error> {
        match event {
            // A local write is pushed to all peers at once.
            Event::Woken => self.on_woken(now)?,
            // Bytes go through the host. Its answer is sent back, and a relay pushes news on.
            Event::Received(id, bytes) => self.on_received(id, bytes, now)?,
            // While a socket is full, the changes for it wait in the host's state.
            Event::Blocked(id) => self.on_blocked(id),
            Event::Unblocked(id) => self.on_unblocked(id, now),
            // Connections open and close. The failure detector learns from those that fail.
            Event::Connected(id, ends) => self.on_connected(id, ends, now)?,
            Event::Accepted(id, ends) => self.on_accepted(id, ends, now)?,
            Event::ConnectFailed(id, error) => self.on_connect_failed(id, &error, now),
            Event::Closed(id) => self.close(id, CloseReason::Disconnected, now),
            // Seeds lead to the first connections.
            Event::Join(join) => self.on_join(join, now),
            Event::LookedUp(seed, found) => self.on_looked_up(&seed, found, now),
        }
        Ok(())
    }

    /// Returns the next action. After `None`, no action is due before
    /// [`next_at`](Engine::next_at) or the next event.
    ///
    /// # Errors
    ///
    /// Same as [`handle`](Engine::handle).
    pub(crate) fn next_action(&mut self, now: Now) -> Result<Option<Action>, Error> {
        self.push_next(now);
        if self.actions.is_empty() && (self.must_plan || self.plan_at <= now.uptime) {
            self.plan(now)?;
        }
        if self.actions.is_empty() {
            self.control.set_stats(self.stats);
        }
        Ok(self.actions.pop_front())
    }

    /// The uptime at which the next action is due, unless an event occurs first.
    pub(crate) fn next_at(&self) -> Duration {
        if self.must_plan || self.routes.has_backlog() { Duration::ZERO } else { self.plan_at }
    }

    /// Returns an id for a connection that the driver has accepted.
    pub(crate) const fn new_id(&mut self) -> LinkId {
        self.last_id += 1;
        self.last_id
    }

    /// Does everything that depends on the time, and computes the next deadline.
    fn plan(&mut self, now: Now) -> Result<(), Error> {
        self.compensate_for_pause(now);
        self.look_up_seeds(now);
        self.scan_members(now)?;
        self.tick(now)?;
        self.close_timed_out(now);
        self.update_readiness(now)?;
        self.release_answers(now);
        self.check_links(now);
        self.must_plan = false;
        let changes = self.host.read(plasmid_core::Host::change_count)?;
        while let Some(step) = self.peers.next_step(now.uptime, changes) {
            match step {
                Step::Connect(address) => self.connect(address, now),
                Step::StartRound(id) => self.start_round(id, now),
                Step::Ping(id) => self.ping(id, now),
                Step::Close(id) => drop(self.remove(id)),
            }
        }
        self.update_routes(now)?;
        if self.lookups.pending().next().is_none() && self.peers.is_discovery_done() {
            self.control.note_discovery_done();
        }
        self.stats.peers = self.peers.count() as u64;
        let next = self.peers.next_at().min(self.peers.scan_at()).min(self.tick_at);
        self.plan_at = next.min(self.next_timeout()).min(self.sweep_at()).max(now.uptime);
        Ok(())
    }

    /// Pushes local writes. Schedules rounds for the peers that accept no pushes, and for
    /// `wait_seen`, which only rounds can satisfy.
    fn on_woken(&mut self, now: Now) -> Result<(), Error> {
        let written = self.host.read(|host| host.written_count())?;
        if std::mem::replace(&mut self.written, written) != written {
            self.push_writes();
            self.must_plan |= self.peers.on_local_write();
            self.check_members(false, now)?;
        }
        self.release_stored_answers(now);
        if self.host.has_waiters() {
            self.peers.hand_over();
            self.ask_for_confirmations(now);
            self.must_plan = true;
        }
        Ok(())
    }
}
