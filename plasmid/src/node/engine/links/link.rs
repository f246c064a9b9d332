//! One open connection: this node's end of a stream, its deadline, and what its bytes show. A
//! *round* is one exchange that syncs two nodes. A *push* sends new changes between rounds.

use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::internal::{Control, FlowReport, Notice, Pusher, RoundEnd, Source, Weight};
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::node::card::tag::Tag;
use crate::node::engine::io::{Ends, LinkId};
use crate::node::engine::links::lag::{Incoming, Outgoing, Written};
use crate::node::engine::links::window::{ACK_BYTES, MIN_WINDOW, Window};
use crate::node::engine::times::{GIVE_UP, IDLE, MOMENT, PROMPT, QUEUED, TICK};
use crate::receipts::Position;
use crate::transport::stream_end::{Arrivals, Rest, StreamEnd};
use crate::wait::delivery::Delivery;

/// The speed of the slowest link that a node waits for, in bytes per second. A host without a node
/// does not tell how much of a long message has arrived.
const MIN_SPEED: usize = 4_000;

/// The usual size of a full message of a round.
const MESSAGE_BYTES: usize = 256 << 10;

/// A long round with another machine starts with so few updates. They cost little if its receiver
/// then [declines](crate::node::engine::fetches) the rest.
const FIRST_PART_BYTES: usize = 16 << 10;

/// A reason for which a connection sends nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// The socket has yet to take some bytes.
    Socket,
    /// Answering would make this node replace an earlier process that has the same default id.
    Id,
    /// The answer would confirm a write that is not stored yet.
    Store,
    /// The answer would ask for the large state that another connection already brings. So the
    /// connection is not even read.
    Download,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CloseReason {
    /// The peer has closed the connection, or the network has failed.
    Disconnected,
    /// This host has refused a message. The error is [`Conflict`](plasmid_core::Error::Conflict) if
    /// the sender has this host's id.
    Refused(plasmid_core::Error),
    /// The caller has no secret, but the name of this cluster. So it has certainly meant to join.
    LacksSecret,
    /// No data has arrived before the deadline.
    TimedOut,
    /// This node drops the connection without a word.
    Abandoned,
    /// The connection leads back to this node. Some networks give every machine the same address.
    Own,
    /// One end has said that it closes the connection, so the other suspects no crash. Either the
    /// called end has too many, or the connection carries no pushes, or both.
    Parted { is_full: bool, is_spare: bool },
}

/// An event on an open connection.
#[derive(Debug)]
pub(crate) enum Sign {
    Opened,
    /// This node has begun to wait for an answer.
    Asked,
    /// A message of a round has arrived. Its answer has yet to be sent.
    RoundMessage(Rest),
    /// This node's ping or round has got an answer, after this time.
    Answered(Duration),
    /// The peer has shown that it receives.
    Heard,
    Pinged,
    /// The first round that this node has started brings a large state.
    Download,
    /// The connection can carry pushes from now on.
    Pushable,
    /// The connection's first round has ended, in whichever way.
    Established,
    RoundEnded(RoundEnd),
    /// The changes that arrive have this lag.
    Lag(Duration),
    /// The peer's first message has arrived, so its id is now known.
    Introduced,
    /// A control message has arrived while the host was at this position.
    Control(Control, Position),
}

/// The process at the other end.
#[derive(Clone, Copy, Debug)]
struct PeerProcess {
    generation: u64,
    /// A hash of its id and its generation.
    tag: Tag,
}

/// A round that this node has started.
#[derive(Clone, Copy, Debug)]
struct StartedRound {
    at: Duration,
    /// The first round of a connection has the number 1.
    number: u64,
}

/// The times of the first byte that has arrived, and of the last one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Received {
    pub(crate) first_at: Duration,
    pub(crate) last_at: Duration,
}

/// An open connection. Other parts of the engine only ever get a shared reference to it.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) id: LinkId,
    pub(super) end: StreamEnd,
    pub(crate) ends: Ends,
    /// The address that this node has called, or else the caller's.
    pub(crate) address: SocketAddr,
    process: Option<PeerProcess>,
    /// The peer's short id, once the connection is ready for pushes.
    pub(crate) short: Option<ShortId>,
    /// Whether the peer is a *visitor*, which never becomes a member, like the command `plasmid`.
    pub(crate) is_visitor: bool,
    /// Whether the peer has shown on this connection that it receives.
    pub(crate) is_proven: bool,
    /// What the peer has last said about who forwards its pushes, and about its shared memory.
    pub(crate) notice: Option<Notice>,
    holds: [bool; 4],
    /// The bytes that have arrived during a download.
    unread: Vec<u8>,
    pub(crate) opened_at: Duration,
    /// The time at which the connection times out unless data arrives.
    deadline: Duration,
    /// The time of the last ping or round, and whether its answer has yet to come.
    pub(crate) asked_at: Duration,
    pub(crate) is_waiting: bool,
    last_round: Option<StartedRound>,
    /// The start of the last round, whichever end has begun it.
    pub(crate) round_began_at: Duration,
    /// The time and the size of this node's last message of a round, until it has an answer.
    message_at: Duration,
    message_len: usize,
    pub(crate) received: Option<Received>,
    /// The number of bytes that have arrived, and that number and the time when this node has last
    /// acknowledged them without being asked.
    read: u64,
    acked: u64,
    acked_at: Duration,
    window: Window,
    pub(super) outgoing: Outgoing,
    incoming: Incoming,
    /// The last time at which a backlog of this node has moved on the connection.
    pub(crate) backlog_at: Option<Duration>,
    /// The time since which the peer has had changes waiting for the connection.
    pub(crate) peer_backlog_at: Option<Duration>,
}

impl Link {
    pub(super) fn new(
        id: LinkId,
        end: StreamEnd,
        address: SocketAddr,
        ends: Ends,
        now: Duration,
    ) -> Self {
        Link {
            id,
            end,
            ends,
            address,
            process: None,
            short: None,
            is_visitor: false,
            is_proven: false,
            notice: None,
            holds: [false; 4],
            unread: Vec::new(),
            opened_at: now,
            deadline: now.saturating_add(GIVE_UP),
            asked_at: now,
            is_waiting: false,
            last_round: None,
            round_began_at: now,
            message_at: now,
            message_len: 0,
            received: None,
            read: 0,
            acked: 0,
            acked_at: Duration::ZERO,
            window: Window::default(),
            outgoing: Outgoing::default(),
            incoming: Incoming::default(),
            backlog_at: None,
            peer_backlog_at: None,
        }
    }

    /// Whether this node has opened the connection, and so starts its rounds.
    pub(crate) const fn is_outbound(&self) -> bool {
        self.end.endpoint.is_initiator()
    }

    pub(crate) const fn delivery(&self) -> &Delivery {
        &self.end.delivery
    }

    const fn pusher(&self) -> Option<&Pusher> {
        self.end.endpoint.pusher()
    }

    pub(super) const fn pusher_mut(&mut self) -> Option<&mut Pusher> {
        self.end.endpoint.pusher_mut()
    }

    /// The peer's id, or `None` before its first message.
    pub(crate) fn peer(&self) -> Option<&[u8]> {
        self.delivery().peer()
    }

    /// Like [`peer`](Link::peer), but `None` for a visitor.
    pub(crate) fn member(&self) -> Option<&[u8]> {
        if self.is_visitor { None } else { self.peer() }
    }

    /// The tag of the process at the other end, unless that is a visitor.
    pub(crate) fn tag(&self) -> Option<Tag> {
        if self.is_visitor { None } else { self.process.map(|process| process.tag) }
    }

    /// The number of rounds that have ended, in whichever way.
    pub(crate) const fn rounds(&self) -> u64 {
        self.end.endpoint.completed_rounds() + self.end.endpoint.cut_rounds()
    }

    /// Whether some round has brought this node the peer's whole state.
    pub(crate) const fn has_synced(&self) -> bool {
        self.end.endpoint.completed_rounds() > 0
    }

    /// The start of this node's last round.
    pub(crate) fn round_at(&self) -> Option<Duration> {
        self.last_round.map(|round| round.at)
    }

    pub(crate) fn is_in_round(&self) -> bool {
        if !self.is_outbound() {
            return self.end.endpoint.is_in_round();
        }
        self.last_round.is_some_and(|round| round.number > self.rounds())
    }

    /// Whether the connection can take changes now.
    pub(crate) fn is_pushing(&self) -> bool {
        self.pusher().is_some_and(Pusher::is_pushing) && self.can_send()
    }

    /// Whether changes of this node wait for the connection.
    pub(crate) fn has_more(&self) -> bool {
        self.pusher().is_some_and(Pusher::has_more)
    }

    /// Whether this node has a *backlog*: changes wait, or many bytes are unacknowledged.
    pub(crate) fn has_backlog(&self) -> bool {
        self.has_more() || self.window.unacked() >= MIN_WINDOW
    }

    /// The higher of the lags that the two nodes have, on any of their connections.
    pub(crate) fn highest_lag(&self) -> Duration {
        Duration::from_millis(self.pusher().map_or(0, Pusher::highest_lag_ms))
    }

    /// The oldest change that is on its way from the peer.
    pub(crate) fn oldest_incoming(&self, now: Duration) -> Option<Written> {
        // Within a machine, only overload delays a push. News of that would add to the load.
        if self.ends.is_local() {
            return self.announced(now);
        }
        if self.is_stalled(now) { None } else { self.incoming.oldest(now) }
    }

    /// Likewise, but only if the peer has said so.
    pub(crate) fn announced(&self, now: Duration) -> Option<Written> {
        if self.is_stalled(now) { None } else { self.incoming.announced() }
    }

    /// The time since which the peer has been cut off from its cluster, if it has just said so.
    pub(crate) fn cut_off_at(&self, now: Duration) -> Option<Written> {
        self.incoming.cut_off_at(now)
    }

    /// Whether nothing has arrived for so long that no download can be under way.
    pub(crate) fn is_stalled(&self, now: Duration) -> bool {
        self.received.is_none_or(|received| received.last_at + GIVE_UP <= now)
    }

    /// Whether this node can make the peer send something, and so would notice its silence.
    pub(crate) const fn can_ask(&self) -> bool {
        self.rounds() > 0 && (self.is_outbound() || self.short.is_some())
    }

    /// Whether this node can monitor the peer's liveness. That includes a long first round, because
    /// a peer that no node monitors would count as failed.
    pub(super) const fn can_watch(&self) -> bool {
        self.can_ask() || self.is_proven && self.rounds() == 0
    }

    /// Whether the peer understands control messages, which only nodes do.
    pub(crate) fn has_controls(&self) -> bool {
        self.pusher().is_some_and(Pusher::has_receipts)
    }

    /// Whether a visitor has opened this connection to have its writes confirmed by rounds. Its
    /// other connections carry pushes, or only pull.
    pub(crate) fn is_for_confirmation(&self) -> bool {
        let has_pushes = self.pusher().is_some_and(Pusher::is_agreed);
        self.is_visitor && !self.delivery().is_pulled && !has_pushes
    }

    /// If the peer has asked this node to forward its pushes: the nodes that it pushes to itself.
    pub(crate) fn request(&self) -> Option<&[ShortId]> {
        self.pusher()?.peer_request()
    }

    pub(crate) const fn is_held(&self, hold: Hold) -> bool {
        self.holds[hold as usize]
    }

    pub(crate) fn can_send(&self) -> bool {
        !self.holds.contains(&true)
    }

    /// The time at which the connection is given up, unless data arrives.
    pub(super) fn deadline(&self) -> Duration {
        let answer_by = if self.is_waiting { self.asked_at + GIVE_UP } else { Duration::MAX };
        // Add the time to send the last message. Only a fast link gets one above the usual size.
        let draining = TICK * self.message_len.min(MESSAGE_BYTES) as u32 / MIN_SPEED as u32;
        self.deadline.min(answer_by).max(self.message_at + draining + GIVE_UP)
    }

    /// Gives the peer more time, because this process has not run.
    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        self.deadline = self.deadline.saturating_add(pause);
        self.asked_at = now.min(self.asked_at + pause);
    }

    pub(super) const fn hold(&mut self, hold: Hold) {
        self.holds[hold as usize] = true;
    }

    /// Keeps received bytes for later. Returns `false` if they exceed a peer's first message.
    pub(super) fn put_aside(&mut self, bytes: &[u8]) -> bool {
        self.unread.extend_from_slice(bytes);
        self.unread.len() <= 2 * MESSAGE_BYTES
    }

    /// Returns the bytes that were put aside.
    pub(super) fn release(&mut self, hold: Hold, now: Duration) -> Vec<u8> {
        self.holds[hold as usize] = false;
        // Restart the timeouts: this node has caused the delay, or the peer reads and is only slow.
        self.deadline = self.deadline.max(now + GIVE_UP);
        self.asked_at = now;
        std::mem::take(&mut self.unread)
    }

    pub(super) fn start_round(&mut self, weight: Weight, now: Duration) {
        self.end.endpoint.request_round(weight);
        self.last_round = Some(StartedRound { at: now, number: self.rounds() + 1 });
        self.round_began_at = now;
        self.deadline = now + GIVE_UP;
        self.ask(now);
    }

    pub(super) fn ping(&mut self, now: Duration) {
        if let Some(pusher) = self.pusher_mut() {
            pusher.ping();
        }
        self.ask(now);
    }

    const fn ask(&mut self, now: Duration) {
        if !self.is_waiting {
            self.asked_at = now;
            self.is_waiting = true;
        }
    }

    /// Passes received bytes to the host. Returns what they have brought, even after an error.
    pub(super) fn receive(
        &mut self,
        bytes: &[u8],
        now: Duration,
    ) -> (Arrivals, Result<(), CloseReason>) {
        let message_bytes = self.message_bytes(now);
        let is_new = self.rounds() == 0;
        let backlog_bytes = self.backlog_bytes(now);
        let part_bytes = self.part_bytes(now);
        if let Some(pusher) = self.pusher_mut() {
            pusher.set_message_bytes(message_bytes);
            pusher.set_part_bytes(part_bytes);
            pusher.set_backlog_bytes(backlog_bytes);
        }
        if !self.is_outbound() && !self.is_in_round() {
            self.round_began_at = now;
        }
        let (arrivals, result) = self.end.receive(bytes);
        self.read += bytes.len() as u64;
        let first_at = self.received.map_or(now, |received| received.first_at);
        self.received = Some(Received { first_at, last_at: now });
        let generation = self.delivery().peer_generation;
        if result.is_ok() && self.process.is_none_or(|known| known.generation != generation) {
            let tag = self.peer().map(|peer| Tag::of(peer, generation));
            self.process = tag.map(|tag| PeerProcess { generation, tag });
        }
        // A visitor that sends a message becomes a member when its card arrives.
        let may_visit = is_new && !self.is_outbound() || self.is_visitor;
        if may_visit && let Some(peer) = self.peer() {
            self.is_visitor = self.end.host.read(|host| host.is_visitor(peer)) == Ok(true);
        }
        let reason = |error| match error {
            _ if self.delivery().has_same_id => CloseReason::Refused(plasmid_core::Error::Conflict),
            Error::Host(error) => CloseReason::Refused(error),
            // The host is closed or has panicked, so the node is about to stop anyway.
            _ => CloseReason::Disconnected,
        };
        (arrivals, result.map_err(reason))
    }

    /// The size for the next message of a round. It grows while the connection carries it within
    /// two ticks, so that distance does not limit the throughput. Pushes wait behind it.
    fn message_bytes(&self, now: Duration) -> usize {
        let time = now.saturating_sub(self.message_at);
        // After a quick answer, a longer message would only take more memory. And a peer that
        // offers shared memory is on this machine, so its slow answers show load, not distance.
        if time < MOMENT || self.notice.as_ref().is_some_and(|it| it.invitation.is_some()) {
            return MESSAGE_BYTES;
        }
        MESSAGE_BYTES.max(self.bytes_within(2 * TICK, now))
    }

    /// The share of `message_bytes` for updates. It starts low, and grows with each answer.
    fn part_bytes(&self, now: Duration) -> usize {
        if self.ends.is_local() {
            return usize::MAX;
        }
        FIRST_PART_BYTES.max(self.bytes_within(8 * TICK, now))
    }

    /// The share of `message_bytes` for the messages that programs send: what the connection
    /// carries in about half a tick. So a backlog of them delays no key for long.
    fn backlog_bytes(&self, now: Duration) -> usize {
        if self.ends.is_local() {
            return usize::MAX;
        }
        self.bytes_within(TICK * 3 / 5, now)
    }

    /// Scales the size of the round's last message, so that the next one takes about `time` until
    /// its answer. The last one has got its answer `now`. The size grows at most fourfold.
    fn bytes_within(&self, time: Duration, now: Duration) -> usize {
        let factor = time.div_duration_f64(now.saturating_sub(self.message_at)).min(4.0);
        (self.delivery().answer_len as f64 * factor) as usize
    }

    /// Updates the deadline after valid `arrivals`, and passes each resulting event to `tell`.
    /// Returns whether there is something to send.
    pub(super) fn read_signs(
        &mut self,
        arrivals: &Arrivals,
        now: Duration,
        mut tell: impl FnMut(Sign),
    ) -> bool {
        let Some(pusher) = self.pusher() else { return false };
        let is_agreed = pusher.is_agreed();
        let is_pinged = pusher.is_pinged();
        let needs_round = pusher.needs_round();
        let was_established = self.rounds() > arrivals.round_ends.len() as u64;
        if let Some(rest) = arrivals.rest {
            self.message_at = now;
            self.message_len = 0;
            tell(Sign::RoundMessage(rest));
        }
        let must_ack = self.read_life(arrivals, was_established, now, &mut tell);
        if self.is_proven && is_pinged {
            tell(Sign::Pinged);
        }
        self.read_flow(arrivals, now);
        if let Some(lag) = self.oldest_incoming(now).map(|it| it.age(now))
            && lag >= QUEUED
        {
            tell(Sign::Lag(lag));
        }
        if self.is_downloading(now) {
            tell(Sign::Download);
        }

        let has_ended = !arrivals.round_ends.is_empty();
        self.deadline = if self.is_outbound() && has_ended {
            Duration::MAX
        } else if !self.is_outbound() && (has_ended || is_pinged && self.rounds() > 0) {
            now + IDLE
        } else {
            self.deadline.max(now + GIVE_UP)
        };

        // Two nodes do not wait for the end of a long first round. Its receiver begins.
        let is_long =
            arrivals.rest.is_some_and(|it| it != Rest::None) || self.incoming.has_report();
        if is_agreed && self.short.is_none() && (has_ended || is_long && self.has_controls()) {
            let host = &self.end.host;
            self.short = self.peer().and_then(|it| host.read(|host| host.view().short_id(it)).ok());
            tell(Sign::Pushable);
        }
        if has_ended && !was_established {
            tell(Sign::Established);
        }
        arrivals.round_ends.iter().for_each(|end| tell(Sign::RoundEnded(*end)));
        arrivals.rest.is_some() || is_pinged || needs_round || must_ack || self.has_more()
    }

    /// Tells whether the peer receives and answers. Returns whether this node must acknowledge.
    fn read_life(
        &mut self,
        arrivals: &Arrivals,
        was_established: bool,
        now: Duration,
        tell: &mut impl FnMut(Sign),
    ) -> bool {
        let Some(pusher) = self.end.endpoint.pusher_mut() else { return false };
        // A host without a node may accept no pushes, and then cannot mark its answers.
        let has_answer = pusher.take_answer() || !pusher.has_receipts();
        let has_many_bytes = self.read - self.acked >= ACK_BYTES;
        // The peer's pings may be queued behind a long message, so answer without being asked.
        let must_ack = has_many_bytes || !arrivals.has_message && self.acked_at + PROMPT <= now;
        if must_ack {
            pusher.show_life();
            self.acked = self.read;
            self.acked_at = now;
        }

        // The small first messages are no proof: they also pass a path that drops large packets.
        self.is_proven |= was_established || self.since_first_byte(now) >= TICK;
        // A push is no answer, because pushes also arrive if only one direction works. A long
        // download does count, because the answer may be queued behind it.
        let has_replied = has_answer || has_many_bytes || !arrivals.has_message;
        if self.is_waiting && (has_replied || arrivals.rest.is_some()) {
            self.is_waiting = false;
            tell(Sign::Answered(now.saturating_sub(self.asked_at)));
        }
        // Rounds prove nothing while the peer lacks updates: large packets may not reach it.
        let is_current = !was_established || !self.delivery().is_lacking();
        if self.is_proven && (has_replied || arrivals.rest.is_some() && is_current) {
            tell(Sign::Heard);
        }
        must_ack
    }

    /// Reads what the peer has acknowledged, and what it has yet to send.
    fn read_flow(&mut self, arrivals: &Arrivals, now: Duration) {
        self.incoming.on_read(arrivals.has_message, self.end.endpoint.is_within_message(), now);
        let Some(pusher) = self.end.endpoint.pusher_mut() else { return };
        let since = self.peer_backlog_at.unwrap_or(now);
        self.peer_backlog_at = pusher.peer_backlog().has_more.then_some(since);
        let Some(report) = pusher.take_report() else { return };
        if self.has_backlog() {
            self.backlog_at = Some(now);
        }
        let sent_at = self.window.on_ack(report.read, now).unwrap_or_default();
        self.incoming.on_report(report, sent_at, now);
    }

    /// Whether the first round that this node has started brings a large state.
    fn is_downloading(&self, now: Duration) -> bool {
        // Any program can listen on a local port, and must not keep this node from its seeds.
        let is_node = self.peer().is_some() || !self.ends.remote.ip().is_loopback();
        let is_long = self.since_first_byte(now) >= PROMPT || self.read > MESSAGE_BYTES as u64 / 2;
        self.is_outbound() && self.rounds() == 0 && is_node && is_long
    }

    fn since_first_byte(&self, now: Duration) -> Duration {
        self.received.map_or(Duration::ZERO, |received| now - received.first_at)
    }

    /// Takes the next message of a round, and a push with the changes from the sources that `wants`
    /// accepts. Also returns whether further changes can follow at once.
    pub(super) fn transmit(
        &mut self,
        wants: impl Fn(Source) -> bool,
        now: Duration,
    ) -> Result<(Vec<u8>, bool), Error> {
        let mut bytes = self.end.transmit(usize::MAX)?;
        if !bytes.is_empty() {
            self.message_at = now;
            self.message_len = bytes.len();
        }
        let (push, has_changes) = self.push(wants, now)?;
        if push.len() >= MIN_WINDOW / 2 {
            self.backlog_at = Some(now);
        }
        if bytes.is_empty() {
            bytes = push;
        } else {
            bytes.extend(push);
        }
        if !bytes.is_empty() {
            self.window.on_sent(bytes.len(), self.pusher().is_some_and(Pusher::controls_flow), now);
        }
        match self.pusher().map(Pusher::latest) {
            Some(mark) if self.has_backlog() => self.outgoing.on_backlog(mark, now),
            _ => self.outgoing.on_idle(),
        }
        Ok((bytes, has_changes && self.window.room(now) > 0))
    }

    /// Builds a push. Also returns whether changes remain.
    fn push(
        &mut self,
        wants: impl Fn(Source) -> bool,
        now: Duration,
    ) -> Result<(Vec<u8>, bool), Error> {
        let StreamEnd { host, endpoint, .. } = &mut self.end;
        if let Some(pusher) = endpoint.pusher_mut().filter(|pusher| pusher.controls_flow()) {
            let age_ms = |it: Option<Written>| it.map_or(0, |it| it.age(now).as_millis() as u64);
            let report = FlowReport {
                read: self.read,
                clock_ms: now.saturating_sub(self.opened_at).as_millis() as u64,
                lag_ms: age_ms(self.outgoing.upstream),
                cut_off_ms: age_ms(self.outgoing.cut_off_at),
            };
            let queued_ms = age_ms(self.outgoing.oldest(pusher));
            pusher.report(report, queued_ms);
            pusher.set_room(self.window.room(now));
        }
        let has_changes = host.lock().write(|host| {
            endpoint.push(host, wants);
            endpoint.pusher().is_some_and(|pusher| pusher.has_changes(host))
        })?;
        Ok((endpoint.transmit(usize::MAX), has_changes))
    }
}
