//! The life of the engine's connections: opening, rounds and closing.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::{Host, Mode, Rounds};

use crate::error::Error;
use crate::node::engine::io::{Action, Ends, LinkId, Now};
use crate::node::engine::link::{CONNECT_TIMEOUT, Call, CloseReason, Endpoint, Holds, Link};
use crate::node::engine::pace::MESSAGE_BYTES;
use crate::node::engine::storage::Storage;
use crate::node::engine::{Engine, Purpose};
use crate::wait::delivery::Arrivals;
use crate::wait::receipts::Position;

/// A round or a ping fails if no data arrives for this long.
pub(super) const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

/// The speed of the slowest link that a node waits for, in bytes per second. The sender of a long
/// message cannot see how much of it has arrived.
const MIN_SPEED: u32 = 4_000;

/// A node that is receiving a long message sends a sign of life at this interval.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// A first round whose bytes have been arriving for this long is a download of a large state. So is
/// one with a message that is half full.
const DOWNLOAD_AFTER: Duration = Duration::from_millis(200);

/// An inbound connection is closed after being idle for this long. In the largest group, each
/// connection has a round about every two minutes.
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

impl Engine {
    pub(super) fn connect(&mut self, address: SocketAddr, timeout: Duration, now: Now) {
        self.call(Call { address, deadline: now.uptime + timeout, is_unsealed: false });
    }

    fn call(&mut self, call: Call) {
        let id = self.new_id();
        self.actions.push_back(Action::Connect(id, call.address));
        self.attempts.insert(id, call);
    }

    pub(super) fn on_connected(&mut self, id: LinkId, ends: Ends, now: Now) -> Result<(), Error> {
        let Some(Call { address, is_unsealed, .. }) = self.attempts.remove(&id) else {
            return Ok(());
        };
        self.learn_address(ends.local.ip());
        let mut stream = self.host.create_stream(Rounds::Many, Mode::PushPull)?;
        if is_unsealed {
            stream.stream.unseal();
        }
        stream.enable_push()?;
        self.add(id, Endpoint::Initiator(stream), ends, now);
        self.peers.on_connected(id, address, now.uptime);
        self.note_accepted(address);
        Ok(())
    }

    pub(super) fn on_connect_failed(&mut self, id: LinkId, error: &io::Error, now: Now) {
        let Some(Call { address, .. }) = self.attempts.remove(&id) else { return };
        self.peers.on_connect_failed(address, error.kind());
        if error.kind() == ErrorKind::ConnectionRefused {
            self.note_refused(address, None, now);
        }
        self.report_unreachable(address, error);
        self.must_plan = true;
    }

    pub(super) fn add(&mut self, id: LinkId, endpoint: Endpoint, ends: Ends, now: Now) {
        let mut link = Link::new(endpoint, ends, now.uptime + ROUND_TIMEOUT);
        // An earlier release shows what it has stored only on a connection without pushes.
        link.pusher()
            .into_iter()
            .for_each(|it| it.offer_receipts(self.purpose == Purpose::Delivery));
        self.links.insert(id, link);
        self.must_plan = true;
    }

    pub(super) fn start_round(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        if let Endpoint::Initiator(stream) = &mut link.endpoint {
            stream.gossip();
        }
        link.deadline = now.uptime + ROUND_TIMEOUT;
        link.asked_at.get_or_insert(now.uptime);
        self.transmit_round(id, now);
    }

    pub(super) fn ping(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        link.asked_at.get_or_insert(now.uptime);
        link.ping();
        self.plan_at =
            self.plan_at.min(link.silent_at(&self.strain).unwrap_or(Duration::MAX).max(now.uptime));
        self.push_on(id, now);
    }

    /// Passes received bytes to the host, sends its answer, and passes new changes on.
    pub(super) fn on_received(&mut self, id: LinkId, bytes: &[u8], now: Now) -> Result<(), Error> {
        // A sibling's message can refer to the pushes that it has written before. A backlog waits
        // for the bell, or a flood would keep this node from its connections.
        if self.ring.as_ref().is_some_and(|ring| !ring.has_backlog()) {
            self.read_ring(now)?;
        }
        let Some(link) = self.links.get_mut(&id) else { return Ok(()) };
        self.stats.bytes_in += bytes.len() as u64;
        let (rounds, ends, ticket) = (link.rounds(), link.ends, self.host.waiters().ticket());
        let is_first = link.peer().is_none();
        let before = self.host.read(|host| Position::of(host, ticket))?;
        let received = link.receive(bytes, now.uptime);
        let arrivals = link.take_arrivals();
        let held = link.delivery().held_generation.filter(|_| !self.lifecycle.has_met_peer());
        link.is_visitor = link.is_visitor || rounds == 0 && link.has_visitor(&self.host);
        if arrivals.has_round_news || arrivals.has_push_news {
            self.notice_shared_changes(Some(id))?;
        }
        if let Err(reason) = received {
            if reason == CloseReason::Refused(plasmid_core::Error::Unsealed) {
                self.report_unsealed(bytes, ends, now);
            }
            self.close(id, reason, now);
        } else if !self.avoid_taken_id(held, now)? {
            self.on_progress(id, rounds, arrivals, now);
            self.hold_answer_if_id_is_taken(id, now)?;
            if arrivals.has_round_message {
                self.hold_answer_until_stored(id);
            }
            self.after_messages(id, rounds, arrivals, now);
            if is_first {
                self.hand_over_doubts(id, now);
            }
            self.read_requests(id, now);
        }
        if arrivals.has_round_news || arrivals.has_push_news {
            self.pass_on(self.links.get(&id).and_then(|link| link.push_peer));
            self.check_members(now)?;
        }
        if arrivals.has_round_news {
            self.probe_above(now);
        }
        self.probe_carrier(id, now);
        if self.links.get(&id).is_some_and(|link| link.rounds() > rounds) {
            self.retry_ring(now)?;
        }
        self.update_routes(now)?;
        self.must_plan |= !self.lifecycle.is_running();
        self.take_slip(id, before, now)
    }

    /// Records that valid bytes have arrived after `rounds` rounds.
    fn on_progress(&mut self, id: LinkId, rounds: u64, arrivals: Arrivals, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        // A stranger must not hold an inbound connection open by trickling bytes.
        if link.peer().is_none() && !link.is_outbound() {
            return;
        }
        link.deadline = link.deadline.max(now.uptime + ROUND_TIMEOUT);
        let is_busy = !arrivals.has_message() || link.unanswered_bytes > MIN_SPEED as usize;
        // Pushes go on where only one direction works, so they answer nothing.
        let has_replied = link.take_answer() || is_busy;
        let was_asked =
            (has_replied || arrivals.has_round_message) && link.take_question(now.uptime);
        if was_asked && std::mem::take(&mut link.is_silent) {
            if link.ends.is_local() {
                self.strain.on_false_alarm(now.uptime);
            }
            self.layout.choose_soon(now.uptime);
        }
        self.must_plan |= was_asked;
        if link.member().is_some() && was_asked && link.rounds() > 0 {
            self.peers.on_alive(now.uptime);
        }
        let first_byte_at = *link.first_byte_at.get_or_insert(now.uptime);
        // The first messages are small, and get through where the state does not.
        link.is_proven |= rounds > 0 || first_byte_at + PROGRESS_INTERVAL <= now.uptime;
        // Somebody must watch a new member while it receives a large state.
        if let Some(peer) = link.member().filter(|_| link.is_proven && link.rounds() == 0) {
            self.peers.linked.insert(peer.to_vec());
        }
        // A peer that receives nothing large still pushes, pings, and asks for what it lacks.
        let is_current =
            arrivals.has_round_message && (rounds == 0 || !link.delivery().is_lacking());
        let is_answer = has_replied || is_current;
        match link.tag().filter(|_| link.is_proven) {
            Some(tag) if is_answer => self.liveness.on_heard(tag, now.uptime),
            Some(tag) if arrivals.has_round_message => self.liveness.on_lacking(tag),
            Some(tag) if link.is_pinged() => self.liveness.on_pinged(tag, now.uptime),
            _ => {}
        }
        let is_first_round = link.is_outbound() && link.rounds() == 0;
        let is_long = first_byte_at + DOWNLOAD_AFTER <= now.uptime
            || link.unanswered_bytes > MESSAGE_BYTES / 2;
        // Any program can listen on a local port, and must not keep this node from its seeds.
        let is_node = link.peer().is_some() || !link.ends.remote.ip().is_loopback();
        if is_busy && link.sent_at + PROGRESS_INTERVAL <= now.uptime {
            // The peer's pings may wait behind these bytes.
            link.show_life();
            if link.push_peer.is_none() && link.rounds() == 0 && !link.holds.is_any() {
                link.push(|_| false);
                self.transmit(id, now);
            }
            self.push_on(id, now);
        }
        if is_first_round && is_node && is_long {
            self.download_only_on(id, now);
        }
    }

    /// Handles the valid messages on a connection that had completed `rounds` rounds before them.
    fn after_messages(&mut self, id: LinkId, rounds: u64, arrivals: Arrivals, now: Now) {
        if arrivals.has_round_message {
            self.transmit_round(id, now);
        }
        let Some(link) = self.links.get_mut(&id) else { return };
        let (is_complete, needs_round) = (link.rounds() > rounds, link.needs_round());
        let is_pinged = link.is_pinged();
        if is_complete {
            self.on_round_completed(id, now);
            if rounds == 0 {
                self.note_linked(id, now);
            }
        } else if is_pinged && link.rounds() > 0 {
            if !link.is_outbound() {
                link.deadline = now.uptime + IDLE_TIMEOUT;
            }
            link.member().into_iter().for_each(|_| self.peers.on_alive(now.uptime));
        }
        if is_complete || needs_round || is_pinged {
            self.push_on(id, now);
        }
    }

    fn on_round_completed(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        link.deadline = if link.is_outbound() { Duration::MAX } else { now.uptime + IDLE_TIMEOUT };
        link.asking.on_round_completed();
        let can_push = link.can_push();
        if can_push && link.push_peer.is_none() {
            let short = |peer| self.host.read(|host| host.view().short_id(peer)).ok();
            link.push_peer = link.peer().and_then(short);
            if let Some(peer) = link.push_peer {
                self.carriers.entry(peer).or_insert(id);
                link.tell(self.layout.notice_for(peer), self.layout.request_for(peer));
            }
            if link.has_receipts() {
                self.layout.choose_soon(now.uptime)
            } else {
                self.layout.choose_now()
            }
        }
        // A visitor has no state of its own, and so does not end a node's search or solitude.
        let Some(peer) = link.member() else { return };
        if (can_push || link.is_outbound()) && !self.peers.linked.contains(peer) {
            self.peers.linked.insert(peer.to_vec());
        }
        if link.is_outbound() {
            let first = self.peers.on_round_completed(id, peer, can_push, now.uptime);
            if let Some(address) = first {
                if !self.peers.phase.is_settled() && link.ends.is_local() {
                    // The search then skips the ports of the members that this peer knows.
                    self.roster.scan_now();
                }
                if self.peers.download == Some(id) {
                    self.lifecycle.search.on_downloaded();
                }
                self.status.problems.seeds.remove(&address.to_string());
                let is_remote = link.ends.local.ip() != link.ends.remote.ip();
                self.peers.has_remote_seed |= is_remote && self.peers.book.is_of_seed(address);
            }
        } else {
            self.peers.on_alive(now.uptime);
            // Learn the local address only after a complete round, which proves that members can
            // reach it.
            if self.own_addresses.addresses().is_empty() {
                let ip = link.ends.local.ip();
                self.learn_address(ip);
            }
        }
        self.stats.rounds += 1;
        self.peers.on_synced(now.uptime);
        self.note_sync(id);
        self.note_stored_by_round(id);
        if self.lifecycle.on_met_peer() {
            self.report_neighbours();
        }
        self.must_plan = true;
    }

    /// Sends the next message of a round, and allows time for a slow link to carry it.
    fn transmit_round(&mut self, id: LinkId, now: Now) {
        let before = self.stats.bytes_out;
        self.transmit(id, now);
        if let Some(link) = self.links.get_mut(&id) {
            let bytes = (self.stats.bytes_out - before) as usize;
            // Only a fast link gets a longer message.
            let time = Duration::from_secs(bytes.min(MESSAGE_BYTES) as u64) / MIN_SPEED;
            link.drained_at = now.uptime + time;
            if bytes > 0 {
                link.pace.on_turn(bytes, now.uptime);
            }
        }
    }

    /// Sends the messages that wait on a connection.
    pub(super) fn transmit(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        match link.transmit() {
            Ok(bytes) if !bytes.is_empty() => {
                (link.sent_at, link.unanswered_bytes) = (now.uptime, 0);
                self.stats.bytes_out += bytes.len() as u64;
                match self.actions.back_mut() {
                    Some(Action::Send(last, earlier)) if *last == id => earlier.extend(bytes),
                    _ => self.actions.push_back(Action::Send(id, bytes)),
                }
            }
            Err(reason) => self.close(id, reason, now),
            Ok(_) => {}
        }
    }

    pub(super) fn on_blocked(&mut self, id: LinkId) {
        if let Some(link) = self.links.get_mut(&id) {
            link.holds.is_socket_full = true;
        }
    }

    pub(super) fn on_unblocked(&mut self, id: LinkId, now: Now) {
        self.links.entry(id).and_modify(|link| link.holds.is_socket_full = false);
        self.resume(id, now);
    }

    /// Resumes the connections of which `lift` removes a hold.
    pub(super) fn release(&mut self, now: Now, lift: impl Fn(&mut Holds, &Storage) -> bool) {
        let links = self.links.iter_mut();
        let lifted =
            links.filter_map(|(id, link)| lift(&mut link.holds, &self.storage).then_some(*id));
        Vec::from_iter(lifted).into_iter().for_each(|id| self.resume(id, now));
    }

    /// Sends what a hold has kept back.
    fn resume(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        // The peer was not the cause, or it reads and is only slow.
        link.deadline = link.deadline.max(now.uptime + ROUND_TIMEOUT);
        link.asked_at = link.asked_at.map(|_| now.uptime);
        let drained_at = link.drained_at;
        self.transmit_round(id, now);
        self.links.entry(id).and_modify(|link| link.drained_at = link.drained_at.max(drained_at));
        self.push_on(id, now);
    }

    /// Closes a connection without reporting it anywhere.
    pub(super) fn remove(&mut self, id: LinkId, now: Now) -> Option<Link> {
        let link = self.links.remove(&id)?;
        self.questions.remove(&id);
        if link.push_peer.is_some() {
            self.layout.choose_now();
        }
        let is_other =
            |other: &Link| other.peer() == link.peer() && other.rounds() > 0 && other.can_check();
        if let Some(peer) = link.member().filter(|_| !self.links.values().any(is_other)) {
            let tag = link.tag().filter(|_| self.peers.linked.remove(peer) && link.rounds() == 0);
            // The peer may have left the download to a sibling.
            tag.into_iter().for_each(|tag| self.liveness.on_parted(tag, now.uptime));
        }
        self.actions.push_back(Action::Close(id));
        Some(link)
    }

    /// Handles a connection that its other end has closed.
    pub(super) fn on_closed(&mut self, id: LinkId, now: Now) -> Result<(), Error> {
        let link = self.links.get(&id).filter(|link| link.peer().is_none());
        match link.map(|link| (&link.endpoint, link)) {
            // The peer may have no secret. It says nothing to a message that it cannot open.
            Some((Endpoint::Initiator(it), _)) if !it.stream.is_unsealed() => {
                let is_optional = |host: &Host| {
                    host.config().accept_unsealed && !host.config().secrets.is_empty()
                };
                if self.host.read(is_optional)?
                    && let Some(address) = self.peers.call_again(id)
                {
                    self.remove(id, now);
                    let deadline = now.uptime + CONNECT_TIMEOUT;
                    self.call(Call { address, deadline, is_unsealed: true });
                    self.must_plan = true;
                }
            }
            Some((Endpoint::Responder(_), link))
                if link.unanswered_bytes == 0 && self.borrowing.on_knock(link.ends, now.uptime) =>
            {
                self.actions.push_back(Action::GiveBack);
                self.roster.scan_now();
            }
            _ => {}
        }
        self.close(id, CloseReason::Disconnected, now);
        Ok(())
    }

    /// Closes a connection, and reports the reason.
    pub(super) fn close(&mut self, id: LinkId, reason: CloseReason, now: Now) {
        let Some(link) = self.remove(id, now) else { return };
        self.must_plan = true;
        if reason == CloseReason::Abandoned {
            return self.peers.on_abandoned(id);
        }
        let (timed_out, has_answered) = (reason == CloseReason::TimedOut, link.rounds() > 0);
        self.note_closed(&link, reason, now);
        if link.is_outbound() {
            let address = self.peers.on_closed(id, timed_out, has_answered, now.uptime);
            if let Some(address) = address.filter(|_| !has_answered) {
                self.report_failed_round(address, reason);
            }
        } else if let CloseReason::Refused(reason) = reason {
            // If the other end is an outbound connection, the node has connected to itself.
            let mirrored = Ends { local: link.ends.remote, remote: link.ends.local };
            let own = self.links.iter().find(|(_, own)| own.is_outbound() && own.ends == mirrored);
            if let Some((&own, _)) = own {
                self.remove(own, now);
                self.peers.on_self_connection(own);
                self.note_refused(mirrored.remote, None, now);
            } else {
                if reason == plasmid_core::Error::Conflict {
                    self.on_twin_refused(link.ends.remote.ip(), link.ends.local.port(), now);
                }
                self.report_refusal(reason, link.ends, now);
            }
        }
    }
}
