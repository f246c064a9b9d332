//! The engine of a node, which decides what to connect and send, and owns the deadlines for that.
//!
//! The engine touches no socket, disk or logger, and reads no clock. Its driver passes it each
//! [`Event`], and then performs each [`Action`] that it returns. The driver is either the
//! [real network](super::net) or a simulation.
//!
//! ```text
//! loop {
//!     while let Some(action) = engine.next_action(now) { perform the action }
//!     wait for an event, but not beyond engine.next_at()
//!     engine.handle(event, now)
//! }
//! ```

mod address_book;
mod addresses;
mod admission;
mod answers;
mod asking;
mod attempts;
mod borrowing;
mod checks;
mod closing;
mod confirmations;
mod deadlines;
mod diagnose;
mod download;
mod hand_over;
mod identity;
pub(crate) mod io;
mod layout;
mod lifecycle;
mod link;
mod links;
mod liveness;
mod lookups;
mod members;
pub(crate) mod own_addresses;
mod own_card;
mod pace;
mod pacer;
mod peers;
mod position;
mod push_queue;
mod pushes;
mod readiness;
mod ring_link;
mod roster;
mod search;
mod seed_ports;
mod sharing;
pub(crate) mod storage;
mod twins;
mod upkeep;

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::place::Place;
use crate::node::card::{Card, Phase};
use crate::node::engine::asking::OpenQuestion;
use crate::node::engine::borrowing::Borrowing;
use crate::node::engine::identity::Identity;
use crate::node::engine::io::{Action, Event, LinkId, Note, Now, Request};
use crate::node::engine::layout::Layout;
use crate::node::engine::lifecycle::Lifecycle;
use crate::node::engine::link::{CONNECT_TIMEOUT, Call, Link};
use crate::node::engine::liveness::Liveness;
use crate::node::engine::lookups::Lookups;
use crate::node::engine::own_addresses::OwnAddresses;
use crate::node::engine::own_card::OwnCard;
use crate::node::engine::pace::Strain;
use crate::node::engine::peers::focus::Focus;
use crate::node::engine::peers::scan::Scan;
use crate::node::engine::peers::{Peers, Step};
use crate::node::engine::push_queue::PushQueue;
use crate::node::engine::ring_link::RingLink;
use crate::node::engine::roster::Roster;
use crate::node::engine::storage::Storage;
use crate::node::seeds::Seed;
use crate::node::stats::{Counts, Stats};
use crate::node::status::Status;

/// Why a node joins its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Member,
    /// The node is a visitor, which publishes no card.
    Visit,
    /// The node is a visitor that has its writes stored.
    Delivery,
}

/// The options of an engine.
#[derive(Debug)]
pub(crate) struct Setup {
    pub(crate) purpose: Purpose,
    pub(crate) place: Place,
    pub(crate) own_addresses: OwnAddresses,
    /// The port on which the node listens.
    pub(crate) port: Option<u16>,
    /// Whether the node has taken the first free port, and other machines can reach its ports.
    pub(crate) can_borrow: bool,
    pub(crate) seeds: Vec<Seed>,
    /// The loopback addresses at which other nodes on this machine may listen.
    pub(crate) local_ports: Vec<SocketAddr>,
    /// The addresses of the members that an earlier process knew.
    pub(crate) former: Vec<SocketAddr>,
    pub(crate) storage: Storage,
    /// The problems that opening the data directory has found.
    pub(crate) data_problems: Vec<String>,
    /// The node's default id, which it may change once after a conflict. `None` if the program
    /// chose the id.
    pub(crate) generated_id: Option<Vec<u8>>,
    /// The option `failure_timeout`, if it is not the default.
    pub(crate) failure_timeout: Option<Duration>,
    /// The maximum number of connections that other processes have opened.
    pub(crate) max_inbound: usize,
    pub(crate) rng: Rng,
}

/// A node without its sockets and threads. Durations are the [uptime](Now::uptime) of the node.
pub(crate) struct Engine {
    host: Host,
    purpose: Purpose,
    lifecycle: Lifecycle,
    identity: Identity,
    storage: Storage,
    own_card: OwnCard,
    roster: Roster,
    liveness: Liveness,
    peers: Peers,
    layout: Layout,
    strain: Strain,
    pushes: PushQueue,
    place: Place,
    lookups: Lookups,
    /// The status, what the program was last told of it, and the notes that it has yet to get.
    status: Status,
    reported: Status,
    notes: Vec<Note>,
    own_addresses: OwnAddresses,
    borrowing: Borrowing,
    links: BTreeMap<LinkId, Link>,
    ring: Option<RingLink>,
    /// The connection that carries the pushes to each peer. Two nodes can have several.
    carriers: BTreeMap<ShortId, LinkId>,
    max_inbound: usize,
    /// The value of [`Counts::dismissed`].
    dismissed: u64,
    attempts: BTreeMap<LinkId, Call>,
    /// The peers' questions that are not fully answered.
    questions: BTreeMap<LinkId, OpenQuestion>,
    /// For the ticket of each pending wait, the time at which the engine has first seen it.
    waits: BTreeMap<u64, Duration>,
    last_id: LinkId,
    /// The actions that the driver has not taken yet.
    actions: VecDeque<Action>,
    stats: Stats,
    /// The value of [`Counts::behind`] at the last tick.
    behind: Duration,
    /// The host's count of local writes when it was last checked.
    written: u64,
    /// Likewise, its counts of shared changes and of shared writes.
    shared_counts: (u64, u64),
    /// The time at which [`plan`](Engine::plan) is next due.
    plan_at: Duration,
    /// Whether an event has made it due earlier.
    must_plan: bool,
    /// The time of the next tick.
    tick_at: Duration,
    /// The wall-clock time minus the uptime. It changes when the system clock jumps.
    clock_offset: Duration,
    rng: Rng,
}

impl Engine {
    /// Creates the engine, and publishes the first card of its node. This can wait for the disk.
    pub(crate) fn new(host: Host, setup: Setup, now: Now) -> Result<Self, Error> {
        let Setup { purpose, own_addresses, storage, generated_id, mut rng, .. } = setup;
        // Set the clock now. Without it, the first shared write would lose to older writes.
        host.tick_at(now.wall)?;
        let is_new =
            host.read(|host| host.participant(host.id()).is_none_or(|own| own.max_version() == 0))?;
        // Rejoin if the file is from a node that left the cluster.
        let status =
            host.read(|host| host.view().participant(host.id()).map(|own| own.status()))?;
        if status != Some(plasmid_core::Status::Present) {
            host.renew()?;
        }
        let (addresses, phase) = (own_addresses.addresses(), Phase::Starting);
        let (roster, liveness) =
            (Roster::default(), Liveness::new(setup.failure_timeout, rng.fork()));
        let lines = liveness.lines(&roster);
        let card =
            Card { addresses, accepts_pushes: true, phase, liveness: lines, ..Card::default() };
        let mut own_card = OwnCard::default();
        if purpose == Purpose::Member {
            own_card.update(&host, Card { place: setup.place.clone(), ..card })?;
        }
        // Store the card now. Until then, peers would see the card of the previous process.
        host.tick_at(now.wall)?;
        // The members in a file may have ended long ago.
        host.lock().write(|host| {
            let ids = Vec::from_iter(host.view().participants().iter().map(|it| it.id().to_vec()));
            ids.iter().for_each(|id| host.mark(id, MemberState::Suspect));
        })?;
        let mut receipts = host.receipts();
        (receipts.machine, receipts.is_searching) = (setup.place.machine(), true);
        drop(receipts);
        let has_state = host.read(|host| host.view().shared_len() > 0)?;
        let mut peers = Peers::new(rng.fork());
        if purpose == Purpose::Member {
            (peers.focus, peers.scan) = (Focus::of_member(), Scan::new(setup.port));
        } else {
            peers.focus = Focus::of_visitor();
        }
        peers.book.local_ports = setup.local_ports.into();
        peers.book.add_former(setup.former);
        let mut lookups = Lookups::default();
        lookups.add(setup.seeds);
        peers.book.set_seeds(lookups.addresses());
        let lifecycle = Lifecycle::new(has_state);
        let (progress, addresses) =
            (lifecycle.progress().clone(), own_card.card().addresses.clone());
        let mut status = Status { progress, addresses, ..Status::default() };
        status.problems.data_dir = setup.data_problems;
        Ok(Engine {
            identity: Identity::new(host.read(|host| host.id().to_vec())?, generated_id, is_new),
            host,
            purpose,
            lifecycle,
            storage,
            own_card,
            roster,
            liveness,
            peers,
            layout: Layout::default(),
            strain: Strain::default(),
            pushes: PushQueue::default(),
            place: setup.place,
            lookups,
            reported: status.clone(),
            status,
            notes: Vec::new(),
            own_addresses,
            borrowing: Borrowing::new(setup.port.filter(|_| setup.can_borrow)),
            links: BTreeMap::new(),
            ring: None,
            carriers: BTreeMap::new(),
            max_inbound: setup.max_inbound,
            dismissed: 0,
            attempts: BTreeMap::new(),
            questions: BTreeMap::new(),
            waits: BTreeMap::new(),
            last_id: 0,
            actions: VecDeque::new(),
            stats: Stats::default(),
            behind: Duration::ZERO,
            written: 0,
            shared_counts: (0, 0),
            plan_at: now.uptime,
            must_plan: false,
            tick_at: now.uptime,
            clock_offset: Duration::MAX,
            rng,
        })
    }

    /// Handles an event. The driver must then take all actions before it passes the next one.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed or has panicked. The node then stops.
    pub(crate) fn handle(&mut self, event: Event<'_>, now: Now) -> Result<(), Error> {
        self.compensate_for_pause(now);
        match event {
            _ if self.lifecycle.is_closed() => {}
            // A local write is pushed at once, and a wait asks some for receipts.
            Event::Woken => self.notice_writes(now).and_then(|()| self.seek_receipts(now))?,
            // Bytes go through the host. Its answer is sent back, and a relay pushes news on.
            Event::Received(id, bytes) => self.on_received(id, bytes, now)?,
            Event::Drained => self.pushes.on_drained(self.layout.routes().peers()),
            // The nodes of a machine push through one ring in shared memory.
            Event::Rung => self.read_ring(now)?,
            Event::RingMapped(memory, invitation) => {
                self.on_ring_mapped(memory, invitation, now)?
            }
            Event::RingFailed(error) => self.on_ring_failed(&error),
            // While a socket is full, the changes for it wait in the host's state.
            Event::Blocked(id) => self.on_blocked(id),
            Event::Unblocked(id) => self.on_unblocked(id, now),
            // Connections open and close. Those that fail are a reason to check their members.
            Event::Connected(id, ends) => self.on_connected(id, ends, now)?,
            Event::Accepted(id, ends) => self.on_accepted(id, ends, now)?,
            Event::ConnectFailed(id, error) => self.on_connect_failed(id, &error, now),
            Event::Closed(id) => self.on_closed(id, now)?,
            Event::AddressGone(ip) => self.on_address_gone(ip, now),
            Event::Borrowed(port) => {
                self.borrowing.on_borrowed(port);
                self.must_plan |= self.roster.schedule_scan(now.uptime);
            }
            // Seeds lead to the first connections.
            Event::Requested(Request::Join(join)) => self.on_join(join, now),
            Event::LookedUp(seed, found) => self.on_looked_up(&seed, found),
            // Answers and closing can wait for the disk. The engine itself never does.
            Event::Stored(job, result) => self.on_stored(&job, result, now)?,
            Event::Requested(Request::Close(timeout)) => self.on_close(timeout, now)?,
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
        if !self.lifecycle.is_closed() {
            self.push_next(now);
            if self.actions.is_empty()
                && (self.must_plan || self.plan_at().min(self.layout.next_at()) <= now.uptime)
            {
                self.plan(now)?;
            }
            self.store(now);
        }
        Ok(self.actions.pop_front())
    }

    /// The uptime at which the next action is due, unless an event occurs first.
    pub(crate) fn next_at(&self) -> Duration {
        let plan_at = if self.must_plan { Duration::ZERO } else { self.plan_at() };
        plan_at.min(self.layout.next_at()).min(self.pushes.next_at()).min(self.storage.next_at())
    }

    fn plan_at(&self) -> Duration {
        self.plan_at.min(self.liveness.next_at())
    }

    /// The status as of the last [`Action::Report`].
    pub(crate) const fn reported(&self) -> &Status {
        &self.reported
    }

    pub(crate) const fn stats(&self) -> Counts {
        Counts {
            network: self.stats,
            judgements: self.liveness.counts(),
            behind: self.behind,
            dismissed: self.dismissed,
        }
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
        self.close_timed_out(now);
        self.review_download(now);
        self.follow_members(now)?;
        self.tick(now)?;
        // A node whose new id is not stored yet gets neither ready nor any connection.
        let is_named = !self.identity.is_renaming();
        if is_named {
            self.update_readiness(now)?;
        }
        self.release_answers(now);
        self.begin_hand_over(now)?;
        self.plan_at = Duration::MAX;
        self.answer_questions(now)?;
        self.seek_receipts(now)?;
        self.notice_silence(now);
        self.update_routes(now)?;
        self.must_plan = false;
        if is_named {
            self.carry_out_checks(now);
            self.take_steps(now)?;
        }
        self.update_routes(now)?;
        self.stats.peers = self.peers.linked.len() as u64;
        self.report();
        let next = self.continue_hand_over(now)?.min(self.roster.scan_at()).min(self.tick_at);
        let next = next.min(self.guard_relays(now)).min(self.next_timeout());
        self.plan_at = self.plan_at.min(next).max(now.uptime);
        Ok(())
    }

    /// Opens and closes connections, and starts rounds.
    fn take_steps(&mut self, now: Now) -> Result<(), Error> {
        let counts = self.host.read(|host| (host.change_count(), host.view().total()))?;
        while let Some(step) = self.peers.next_step(now.uptime, counts) {
            match step {
                Step::Connect(address) => self.connect(address, CONNECT_TIMEOUT, now),
                Step::StartRound(id) => self.start_round(id, now),
                Step::Ping(id) => self.ping(id, now),
                Step::Close(id) => self.close_spare(id, now),
            }
        }
        if self.lookups.pending().next().is_none() && self.peers.is_discovery_done() {
            self.lifecycle.on_tried_all();
        }
        self.plan_at = self.plan_at.min(self.peers.next_at());
        Ok(())
    }

    /// Pushes local writes, and schedules rounds for the peers that accept no pushes.
    pub(crate) fn notice_writes(&mut self, now: Now) -> Result<(), Error> {
        let written = self.host.read(|host| host.written_count())?;
        if std::mem::replace(&mut self.written, written) != written {
            self.pushes.on_write(self.layout.routes().peers(), now.uptime);
            self.must_plan |= self.peers.on_change();
            self.check_members(now)?;
        }
        Ok(())
    }
}
