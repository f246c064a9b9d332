//! The life of the engine's connections: opening, rounds, deadlines and closing.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use plasmid_core::{Mode, Rounds};

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Ends, LinkId, Now};
use crate::node::engine::link::{CloseReason, Endpoint, Link};
use crate::receipts::Arrivals;

/// The time limit for establishing a TCP connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A round or a ping fails if no data arrives for this long.
const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

/// An inbound connection is closed after being idle for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The process is assumed to have been paused if the engine runs later than planned by this much.
const MAX_DELAY: Duration = Duration::from_millis(250);

/// The system clock is assumed to have been set if it gains more than this on the monotonic clock.
const MAX_CLOCK_JUMP: Duration = Duration::from_secs(1);

/// The maximum number of inbound connections.
const MAX_INBOUND: usize = 256;

/// The maximum number of inbound connections that have not completed a round, and so may come from
/// strangers.
const MAX_UNVERIFIED: usize = 64;

impl Engine {
    pub(super) fn connect(&mut self, address: SocketAddr, now: Now) {
        let id = self.new_id();
        self.attempts.insert(id, (address, now.uptime + CONNECT_TIMEOUT));
        self.actions.push_back(Action::Connect(id, address));
    }

    pub(super) fn on_connected(&mut self, id: LinkId, ends: Ends, now: Now) -> Result<(), Error> {
        let Some((address, _)) = self.attempts.remove(&id) else { return Ok(()) };
        self.learn_address(ends.local.ip(), now);
        let mut stream = self.host.create_stream(Rounds::Many, Mode::PushPull)?;
        stream.enable_push()?;
        self.add(id, Endpoint::Initiator(stream), ends, now);
        self.peers.on_connected(id, address, now.uptime);
        Ok(())
    }

    pub(super) fn on_connect_failed(&mut self, id: LinkId, error: &io::Error, now: Now) {
        let Some((address, _)) = self.attempts.remove(&id) else { return };
        self.peers.on_connect_failed(address, error.kind(), now.uptime);
        self.report_unreachable(address, error, now);
        self.must_plan = true;
    }

    /// Adds an inbound connection. At a limit, first closes the oldest one that has not completed a
    /// round, or else the oldest of all.
    pub(super) fn on_accepted(&mut self, id: LinkId, ends: Ends, now: Now) -> Result<(), Error> {
        let inbound = || self.links.iter().filter(|(_, link)| !link.is_outbound());
        let unverified = || inbound().filter(|(_, link)| link.rounds() == 0);
        let is_full = unverified().count() >= MAX_UNVERIFIED || inbound().count() >= MAX_INBOUND;
        if let Some((&oldest, _)) = unverified().chain(inbound()).next().filter(|_| is_full) {
            self.remove(oldest);
        }
        let mut exchange = self.host.exchange(Rounds::Many)?;
        exchange.enable_push()?;
        self.add(id, Endpoint::Responder(exchange), ends, now);
        Ok(())
    }

    fn add(&mut self, id: LinkId, endpoint: Endpoint, ends: Ends, now: Now) {
        self.links.insert(id, Link::new(endpoint, ends, now.uptime + ROUND_TIMEOUT));
        self.must_plan = true;
    }

    pub(super) fn start_round(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        if let Endpoint::Initiator(stream) = &mut link.endpoint {
            stream.gossip();
        }
        (link.deadline, link.has_differed) = (now.uptime + ROUND_TIMEOUT, false);
        self.transmit(id, now);
    }

    pub(super) fn ping(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        link.deadline = now.uptime + ROUND_TIMEOUT;
        link.ping();
        self.push_on(id, now);
    }

    /// Passes received bytes to the host, sends its answer, and passes new changes on.
    pub(super) fn on_received(&mut self, id: LinkId, bytes: &[u8], now: Now) -> Result<(), Error> {
        let Some(link) = self.links.get_mut(&id) else { return Ok(()) };
        self.stats.bytes_in += bytes.len() as u64;
        let rounds = link.rounds();
        let received = link.receive(bytes);
        let arrivals = link.take_arrivals();
        if let Err(reason) = received {
            self.close(id, reason, now);
        } else {
            self.after_messages(id, rounds, arrivals, now);
        }
        self.update_routes(now)?;
        if arrivals.has_round_news || arrivals.has_push_news {
            self.push_for_clients();
            self.check_members(true, now)?;
        }
        self.must_plan |= self.peers.on_arrivals(arrivals, now.uptime);
        Ok(())
    }

    /// Handles the valid messages on a connection that had completed `rounds` rounds before them.
    fn after_messages(&mut self, id: LinkId, rounds: u64, arrivals: Arrivals, now: Now) {
        let has_answered = arrivals.has_round_message && self.transmit(id, now);
        let Some(link) = self.links.get_mut(&id) else { return };
        link.has_differed |= arrivals.has_round_news || has_answered;
        // Extend the deadline only after a valid message, so that a stranger cannot hold the
        // connection open by trickling bytes.
        if link.peer().is_some() {
            link.deadline = link.deadline.max(now.uptime + ROUND_TIMEOUT);
        }
        self.routes.is_outdated |= link.update_client();
        let (is_complete, needs_round) = (link.rounds() > rounds, link.needs_round());
        let is_pinged = link.is_pinged();
        if is_complete {
            self.on_round_completed(id, now);
        } else if is_pinged || link.is_pinging && arrivals.has_push() {
            self.on_sign_of_life(id, now);
        }
        if is_complete || needs_round || is_pinged {
            self.push_on(id, now);
        }
    }

    /// Handles a ping, or the answer to one.
    fn on_sign_of_life(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        let is_answer = std::mem::take(&mut link.is_pinging);
        if is_answer {
            link.deadline = Duration::MAX;
        } else if !link.is_outbound() && link.rounds() > 0 {
            link.deadline = now.uptime + IDLE_TIMEOUT;
        }
        match link.peer() {
            Some(peer) if is_answer => self.peers.on_ping_answered(id, peer, now.uptime),
            Some(peer) => self.peers.on_alive(peer, now.uptime),
            None => {}
        }
        self.must_plan = true;
    }

    fn on_round_completed(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        link.deadline = if link.is_outbound() { Duration::MAX } else { now.uptime + IDLE_TIMEOUT };
        let can_push = link.can_push();
        self.routes.is_outdated |= can_push && link.push_peer.is_none();
        let Some(peer) = link.peer() else { return };
        if link.is_outbound() {
            let first =
                self.peers.on_round_completed(id, peer, !link.has_differed, can_push, now.uptime);
            if let Some(address) = first {
                self.control.clear_problem(&address.to_string());
            }
        } else {
            self.peers.on_alive(peer, now.uptime);
            if link.rounds_to_ask > 0 && self.host.has_waiters() {
                link.rounds_to_ask -= 1;
                link.ask_for_round();
            }
            // Learn the local address only after a complete round, which proves that members can
            // reach it.
            if self.own_addresses.addresses().is_empty() {
                let ip = link.ends.local.ip();
                self.learn_address(ip, now);
            }
        }
        self.stats.rounds += 1;
        self.must_plan = true;
        if self.host.has_waiters() {
            self.peers.hand_over();
        }
    }

    /// Sends the messages that wait on a connection. Returns whether there were any.
    pub(super) fn transmit(&mut self, id: LinkId, now: Now) -> bool {
        match self.links.get_mut(&id).map(Link::transmit) {
            Some(Ok(bytes)) if !bytes.is_empty() => {
                self.stats.bytes_out += bytes.len() as u64;
                self.actions.push_back(Action::Send(id, bytes));
                return true;
            }
            Some(Err(reason)) => self.close(id, reason, now),
            Some(Ok(_)) | None => {}
        }
        false
    }

    pub(super) fn on_blocked(&mut self, id: LinkId) {
        if let Some(link) = self.links.get_mut(&id) {
            link.is_blocked = true;
        }
    }

    pub(super) fn on_unblocked(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        link.is_blocked = false;
        // The peer reads, so the connection is only slow.
        link.deadline = link.deadline.max(now.uptime + ROUND_TIMEOUT);
        self.transmit(id, now);
        self.push_on(id, now);
    }

    /// Records the local IP address of a connection as an address of this node.
    fn learn_address(&mut self, ip: IpAddr, now: Now) {
        if self.own_addresses.learn(ip) {
            // The scan publishes a card with the new address.
            self.peers.schedule_scan(now.uptime);
        }
    }

    /// Detects that the process was paused, and extends all deadlines by the pause. Otherwise peers
    /// would time out although their answers are waiting in the sockets.
    pub(super) fn compensate_for_pause(&mut self, now: Now) {
        let pause = now.uptime.saturating_sub(self.plan_at);
        // Treat a forward jump of the system clock as a pause: it makes all members look silent.
        let offset = now.wall.saturating_sub(now.uptime);
        let before = std::mem::replace(&mut self.clock_offset, offset);
        if pause > ROUND_TIMEOUT || offset > before.saturating_add(MAX_CLOCK_JUMP) {
            self.peers.on_resumed(now.uptime);
        }
        if pause > MAX_DELAY {
            let attempts = self.attempts.values_mut().map(|(_, deadline)| deadline);
            for deadline in attempts.chain(self.links.values_mut().map(|link| &mut link.deadline)) {
                *deadline = deadline.saturating_add(pause);
            }
        }
    }

    fn deadlines(&self) -> impl Iterator<Item = (LinkId, Duration)> {
        let attempts = self.attempts.iter().map(|(id, (_, deadline))| (*id, *deadline));
        attempts.chain(self.links.iter().map(|(id, link)| (*id, link.deadline)))
    }

    /// The earliest deadline of any connection or attempt.
    pub(super) fn next_timeout(&self) -> Duration {
        self.deadlines().map(|(_, deadline)| deadline).min().unwrap_or(Duration::MAX)
    }

    pub(super) fn close_timed_out(&mut self, now: Now) {
        let late = self.deadlines().filter(|(_, deadline)| *deadline <= now.uptime);
        for (id, _) in late.collect::<Vec<_>>() {
            if self.attempts.contains_key(&id) {
                self.actions.push_back(Action::Close(id));
                self.on_connect_failed(id, &ErrorKind::TimedOut.into(), now);
            } else {
                self.close(id, CloseReason::TimedOut, now);
            }
        }
    }

    /// Closes a connection without reporting it anywhere.
    pub(super) fn remove(&mut self, id: LinkId) -> Option<Link> {
        let link = self.links.remove(&id)?;
        self.routes.is_outdated |= link.push_peer.is_some();
        self.actions.push_back(Action::Close(id));
        Some(link)
    }

    /// Closes a connection, and reports the reason.
    pub(super) fn close(&mut self, id: LinkId, reason: CloseReason, now: Now) {
        let Some(link) = self.remove(id) else { return };
        self.must_plan = true;
        if link.is_outbound() {
            let (timed_out, has_answered) = (reason == CloseReason::TimedOut, link.rounds() > 0);
            let address = self.peers.on_closed(id, timed_out, has_answered, now.uptime);
            if let Some(address) = address.filter(|_| !has_answered) {
                self.report_failed_round(address, reason, now);
            }
        } else if let CloseReason::Refused(reason) = reason {
            // If the other end is an outbound connection, the node has connected to itself.
            let mirrored = Ends { local: link.ends.remote, remote: link.ends.local };
            let own = self.links.iter().find(|(_, own)| own.is_outbound() && own.ends == mirrored);
            if let Some((&own, _)) = own {
                self.remove(own);
                self.peers.on_self_connection(own, now.uptime);
            } else {
                self.report_refusal(reason, link.ends, now);
            }
        }
    }
}
