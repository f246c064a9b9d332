//! Peer selection: decides which connections a node keeps, and on which it starts rounds.
//!
//! The engine takes each [`Step`], and reports the result to an `on_*` method.

mod choice;
pub(crate) mod focus;
mod members;
mod needs;
mod rounds;
pub(crate) mod scan;

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::Phase;
use crate::node::engine::address_book::AddressBook;
use crate::node::engine::attempts::Outcome;
use crate::node::engine::io::LinkId;
use crate::node::engine::liveness::times::RECONNECT;
use crate::node::engine::pacer::Pacer;
use crate::node::engine::peers::focus::Focus;
use crate::node::engine::peers::needs::Needs;
use crate::node::engine::peers::scan::Scan;

/// The number of outbound connections at which a node that is alone opens no further ones.
const MAX_SEARCHING: usize = 10;

/// The maximum number of concurrent connection attempts.
const MAX_CONNECTING: usize = 64;

/// A connection is closed when nothing has needed it for this long.
const LINGER: Duration = Duration::from_secs(3);

/// The mean interval between attempts to reach an evicted member, or one that has never answered.
const LOST_INTERVAL: Duration = Duration::from_secs(10);

/// The mean interval between attempts to reach a failed member, so that partitions heal.
const FAILED_INTERVAL: Duration = Duration::from_secs(2);

/// The mean interval between connections to a seed, even in a healthy cluster. After a partition,
/// each half can look complete, and only a seed can reunite them.
const SEED_INTERVAL: Duration = Duration::from_secs(30);

/// A node counts as alone if it has completed no round for this long.
const ALONE_AFTER: Duration = Duration::from_secs(5);

/// The minimum time from opening a connection to probing its address after it closes. This limits
/// the cost of a peer that keeps closing connections.
const RECONNECT_INTERVAL: Duration = Duration::from_secs(1);

/// The number of retries if a member closes new connections without answering. The first follows
/// after `RETRY_DELAY`, and each further one takes four times as long.
const MAX_RETRIES: u32 = 3;
const RETRY_DELAY: Duration = Duration::from_millis(10);

/// The next thing to do about a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Open a connection to this address.
    Connect(SocketAddr),
    /// Start a round on this connection.
    StartRound(LinkId),
    /// Ask the peer on this connection for a sign of life.
    Ping(LinkId),
    /// Close this connection.
    Close(LinkId),
}

/// The scheduling state of a connection that this node has opened.
#[derive(Debug)]
struct OutboundState {
    address: SocketAddr,
    /// The peer's id, or `None` until the first round completes.
    peer: Option<Vec<u8>>,
    opened_at: Duration,
    needed_at: Duration,
    last_round_at: Option<Duration>,
    /// Whether a round is in progress.
    is_busy: bool,
    /// Whether a round should start as soon as the rate limit allows, such as after a local write.
    needs_round: bool,
    /// Whether a round should start regardless of that limit, because somebody waits for it.
    is_hurried: bool,
    /// Whether to close the connection after its round, because it is a duplicate or of no use.
    is_surplus: bool,
    /// Whether the peer accepts pushes, and so needs no round for a change.
    can_push: bool,
}

impl OutboundState {
    /// Whether a round can start. `allows_first` is whether it may be the first one.
    const fn is_idle(&self, allows_first: bool) -> bool {
        !self.is_busy && (allows_first || self.last_round_at.is_some())
    }
}

/// The state machine that manages a node's outbound connections. Times are relative to the start of
/// the node.
#[derive(Debug)]
pub(crate) struct Peers {
    pub(crate) book: AddressBook,
    connections: BTreeMap<LinkId, OutboundState>,
    /// Whether all connections are known to carry pushes. A change then need not look at them.
    all_can_push: bool,
    connecting: BTreeSet<SocketAddr>,
    /// Scheduled connection attempts, each with its earliest time.
    probes: Vec<(Duration, SocketAddr)>,
    needs: Needs,
    /// The members with which the node has a connection that it can check, whoever opened it.
    pub(super) linked: BTreeSet<Vec<u8>>,
    /// The phase of this node.
    pub(super) phase: Phase,
    /// Whether a node on another machine has answered at the address of a seed.
    pub(super) has_remote_seed: bool,
    /// The connection on which a large state is arriving. No other connection is opened
    /// meanwhile, because it would bring the same state again.
    pub(super) download: Option<LinkId>,
    pub(super) focus: Focus,
    pub(super) scan: Scan,
    pacer: Pacer,
    /// The time of the last complete round with a member.
    synced_at: Duration,
    /// Likewise, but an answered ping counts too.
    last_contact_at: Option<Duration>,
    /// The next time to consider opening a connection.
    connect_at: Duration,
    try_lost_at: Duration,
    try_failed_at: Duration,
    try_seed_at: Duration,
    rng: Rng,
}

impl Peers {
    pub(crate) fn new(mut rng: Rng) -> Self {
        Peers {
            book: AddressBook::new(&mut rng),
            connections: BTreeMap::new(),
            all_can_push: true,
            connecting: BTreeSet::new(),
            probes: Vec::new(),
            needs: Needs::default(),
            linked: BTreeSet::new(),
            phase: Phase::Starting,
            has_remote_seed: false,
            download: None,
            focus: Focus::default(),
            scan: Scan::default(),
            pacer: Pacer::new(),
            synced_at: Duration::ZERO,
            last_contact_at: None,
            connect_at: Duration::ZERO,
            try_lost_at: LOST_INTERVAL,
            try_failed_at: FAILED_INTERVAL,
            try_seed_at: SEED_INTERVAL,
            rng,
        }
    }

    /// Returns the next step that is due. Call this until it returns `None`, and then again at
    /// [`next_at`](Peers::next_at) or after any event. `counts` are the host's changes and keys.
    pub(crate) fn next_step(&mut self, now: Duration, counts: (u64, usize)) -> Option<Step> {
        self.pacer.set_counts(counts);
        let all = &self.connections;
        let unused = || all.iter().find(|(_, one)| one.last_round_at.is_none()).map(|(id, _)| *id);
        self.focus.update(|id| all.contains_key(&id), unused, self.phase.is_settled(), now);
        self.connect(now).or_else(|| self.close()).or_else(|| self.start_round(now))
    }

    /// The time at which the next step is due, unless an event occurs first.
    pub(crate) fn next_at(&self) -> Duration {
        let connect_at = if self.can_connect() { self.connect_at } else { Duration::MAX };
        let connect_at = self.focus.until().unwrap_or(connect_at);
        let idle = self.connections.iter().filter(|(id, one)| one.is_idle(self.focus.allows(**id)));
        let mut idle = idle.map(|(_, connection)| connection).peekable();
        if idle.peek().is_none() {
            return connect_at;
        }
        self.pacer.next_at(idle.any(|connection| connection.needs_round)).min(connect_at)
    }

    /// Whether the node has completed no round within `ALONE_AFTER`.
    pub(crate) fn is_alone(&self, now: Duration) -> bool {
        self.last_contact_at.is_none_or(|at| now > at + ALONE_AFTER)
    }

    /// Whether the node retries its seeds often, because they may lead to more than it knows.
    pub(crate) fn is_seeking(&self, now: Duration) -> bool {
        !self.phase.is_settled()
            || !self.has_remote_seed
            || self.is_alone(now)
            || self.book.has_lost_seeds()
    }

    /// Whether another member scans loopback for this node, which is still searching.
    pub(crate) fn is_scan_delegated(&self) -> bool {
        let mut peers =
            self.connections.values().filter_map(|it| Some((it.peer.as_ref()?, it.address)));
        !self.phase.is_settled() && peers.any(|(id, address)| self.scan.relies_on(id, address))
    }

    fn can_connect(&self) -> bool {
        self.connecting.len() < MAX_CONNECTING
            && self.download.is_none()
            && self.focus.until().is_none()
    }

    /// Makes the next call of `next_step` consider opening connections, without waiting for a
    /// timer.
    pub(crate) fn reconsider(&mut self) {
        self.connect_at = Duration::ZERO;
    }

    /// Sets the members to which the pending waits need connections. Returns whether one is new.
    pub(crate) fn set_wanted(&mut self, wanted: BTreeSet<Vec<u8>>) -> bool {
        let is_new = !wanted.is_subset(&self.needs.wanted);
        if is_new {
            self.focus = Focus::default();
            self.reconsider();
        }
        self.needs.wanted = wanted;
        is_new
    }

    /// Registers a newly established outbound connection.
    pub(crate) fn on_connected(&mut self, id: LinkId, address: SocketAddr, now: Duration) {
        self.connecting.remove(&address);
        self.scan.on_accepted();
        let connection = OutboundState {
            address,
            peer: None,
            opened_at: now,
            needed_at: now,
            last_round_at: None,
            is_busy: false,
            needs_round: true,
            is_hurried: !self.needs.wanted.is_empty(),
            is_surplus: false,
            can_push: false,
        };
        self.connections.insert(id, connection);
        self.all_can_push = false;
    }

    /// Records a failed connection attempt.
    pub(crate) fn on_connect_failed(&mut self, address: SocketAddr, error: ErrorKind) {
        self.connecting.remove(&address);
        self.scan.on_failed();
        let is_refused = error == ErrorKind::ConnectionRefused;
        self.book.on_failed(address, if is_refused { Outcome::Refused } else { Outcome::Silent });
        self.reconsider();
    }

    /// Records a completed outbound round. Returns the peer's address if it was the first one.
    pub(crate) fn on_round_completed(
        &mut self,
        id: LinkId,
        peer: &[u8],
        can_push: bool,
        now: Duration,
    ) -> Option<SocketAddr> {
        self.on_alive(now);
        self.focus.on_round_completed();
        let connection = self.connections.get_mut(&id)?;
        (connection.is_busy, connection.can_push) = (false, can_push);
        self.all_can_push &= can_push;
        if connection.peer.is_some() {
            return None;
        }
        let address = connection.address;
        connection.peer = Some(peer.to_vec());
        // The newest connection is the least likely to be dead.
        let older = self.connections.iter_mut().filter(|(other, _)| **other != id);
        older.for_each(|(_, other)| other.is_surplus |= other.peer.as_deref() == Some(peer));
        self.book.on_answered(address, peer);
        self.connect_at = Duration::ZERO;
        Some(address)
    }

    /// Records a complete round with a member, whoever has started it.
    pub(crate) const fn on_synced(&mut self, now: Duration) {
        self.synced_at = now;
    }

    /// The time since the last complete round. It is zero for the only member.
    pub(crate) fn time_without_round(&self, now: Duration) -> Duration {
        if self.book.members().is_empty() { Duration::ZERO } else { now - self.synced_at }
    }

    /// Schedules one connection attempt.
    pub(crate) fn try_address(&mut self, address: SocketAddr, at: Duration) {
        self.probes.push((at, address));
        self.reconsider();
    }

    /// Whether a connection to this address is open, and has not completed a round.
    pub(crate) fn awaits_answer(&self, address: SocketAddr) -> bool {
        self.connections.values().any(|one| one.address == address && one.peer.is_none())
    }

    /// Registers an attempt that the engine makes now. Returns `false` if one is in progress,
    /// unless its first packet may be lost.
    pub(crate) fn begin_call(&mut self, address: SocketAddr, now: Duration) -> bool {
        let is_free = !self.awaits_answer(address)
            && !self.book.is_full(address, now)
            && (self.connecting.insert(address) || self.book.tried_at(address) + RECONNECT <= now);
        if is_free {
            self.book.on_attempt(address, now);
        }
        is_free
    }

    /// Records that a member has completed a round, or has sent or answered a ping.
    pub(crate) const fn on_alive(&mut self, now: Duration) {
        self.last_contact_at = Some(now);
    }

    /// Records that a full listener has closed a connection.
    pub(crate) fn on_dismissed(&mut self, id: LinkId, is_spare: bool, now: Duration) {
        if let Some(connection) = self.connections.remove(&id) {
            self.book.on_attempt(connection.address, now);
            self.book.on_failed(connection.address, Outcome::Full { is_spare });
        }
        self.reconsider();
    }

    /// Records that an outbound connection was closed, and returns its address. `has_answered` is
    /// whether it had completed a round.
    pub(crate) fn on_closed(
        &mut self,
        id: LinkId,
        timed_out: bool,
        has_answered: bool,
        now: Duration,
    ) -> Option<SocketAddr> {
        let connection = self.connections.remove(&id)?;
        if timed_out || !has_answered {
            let outcome = if timed_out { Outcome::Silent } else { Outcome::Rejected };
            self.book.on_failed(connection.address, outcome);
        }
        if has_answered {
            // Reconnect to find out whether the peer's process has exited.
            self.probes.push((connection.opened_at + RECONNECT_INTERVAL, connection.address));
        } else if self.book.failures(connection.address) <= MAX_RETRIES
            && self.book.member_at(connection.address).is_some()
        {
            // Retry shortly: an exiting process can still accept connections without answering.
            let factor = 4_u32.pow(self.book.failures(connection.address) - 1);
            self.probes.push((now + RETRY_DELAY * factor, connection.address));
        }
        self.reconsider();
        Some(connection.address)
    }

    /// Replaces a connection by an attempt that the engine makes now. Returns its address.
    pub(crate) fn call_again(&mut self, id: LinkId) -> Option<SocketAddr> {
        let address = self.connections.remove(&id)?.address;
        self.connecting.insert(address);
        Some(address)
    }

    /// Forgets a connection that this node has given up. One that worked is opened again.
    pub(crate) fn on_abandoned(&mut self, id: LinkId) {
        if let Some(connection) = self.connections.remove(&id).filter(|one| one.peer.is_some()) {
            self.try_address(connection.address, Duration::ZERO);
        }
        self.reconsider();
    }

    /// Records that a connection led back to this node. Some networks give every machine the same
    /// address.
    pub(crate) fn on_self_connection(&mut self, id: LinkId) {
        if let Some(connection) = self.connections.remove(&id) {
            self.book.mark_own(connection.address);
            self.reconsider();
        }
    }

    /// Whether no address is left to try now, and every attempt has succeeded or failed.
    pub(crate) fn is_discovery_done(&self) -> bool {
        let is_waiting = self.connections.values().any(|connection| connection.peer.is_none());
        self.connect_at > Duration::ZERO
            && self.connecting.is_empty()
            && !is_waiting
            && !self.is_scan_delegated()
    }
}
