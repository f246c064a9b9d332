//! One open connection: this node's end of a stream, its deadline, and what its bytes show. A
//! *round* is one exchange that syncs two nodes. A *push* sends new changes between rounds.

use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::internal::{Backlog, Control, Notice, Pusher, Source, Weight};
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::tag::Tag;
use crate::node::engine::io::{Ends, LinkId};
use crate::node::engine::links::endpoint::Endpoint;
use crate::node::engine::links::inflow::Inflow;
pub(crate) use crate::node::engine::links::inflow::Speed;
use crate::node::engine::times::{BACKLOG, GIVE_UP, IDLE, MOMENT, PROMPT, QUEUED, TICK};
use crate::receipts::Position;
use crate::wait::delivery::{Arrivals, Delivery};

/// The speed of the slowest link that a node waits for, in bytes per second. The sender of a long
/// message cannot see how much of it has arrived.
const MIN_SPEED: usize = 4_000;

/// The usual size of a full message of a round.
const MESSAGE_BYTES: usize = 256 << 10;

/// A long round with another machine starts with so few updates. They are enough to show its speed,
/// and cost little if its receiver then [pauses](crate::node::engine::pauses) it.
const FIRST_PART_BYTES: usize = 16 << 10;

/// The size from which one read or write of a connection counts as a bulk transfer.
const BULK_BYTES: usize = MESSAGE_BYTES / 4;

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
    RoundMessage,
    /// That message is a part of a long round, with its speed and its main writer.
    Part(Speed, Option<ShortId>),
    /// This node's ping or round has got an answer, after this time.
    Answered(Duration),
    /// The peer has shown that it receives.
    Heard,
    Pinged,
    /// The first round that this node has started brings a large state.
    Download,
    /// The connection can carry pushes from now on.
    Pushable,
    /// A read has ended one or more rounds. `is_first`: the connection's first is among them.
    RoundDone {
        is_first: bool,
    },
    /// A round has ended early, because it has found more differences than its weight allows.
    RoundCut,
    /// Bytes have arrived from a peer that has had more to send for this long.
    Backlog(Duration),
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
    pub(super) endpoint: Endpoint,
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
    /// Whether the next message of the round must wait in `unsent`. Pushes go on meanwhile.
    is_paused: bool,
    unsent: Vec<u8>,
    pub(crate) opened_at: Duration,
    /// The time at which the connection times out unless data arrives.
    deadline: Duration,
    /// The time of the last ping or round, and whether its answer has yet to come.
    pub(crate) asked_at: Duration,
    pub(crate) is_waiting: bool,
    last_round: Option<StartedRound>,
    /// The weight of that round.
    pub(crate) weight: Weight,
    /// The time and the size of this node's last message of a round, until it has an answer.
    message_at: Duration,
    message_len: usize,
    /// The number of bytes that have arrived since this node has last sent any.
    bytes_since_send: usize,
    /// The last time at which this node has shown life without being asked.
    shown_at: Duration,
    pub(crate) received: Option<Received>,
    /// The last time at which a long message was under way.
    bulk_at: Duration,
    /// The last time at which this node has sent a long push.
    pub(crate) bulk_pushed_at: Option<Duration>,
    inflow: Inflow,
}

impl Link {
    pub(super) fn new(
        id: LinkId,
        endpoint: Endpoint,
        address: SocketAddr,
        ends: Ends,
        now: Duration,
    ) -> Self {
        Link {
            id,
            endpoint,
            ends,
            address,
            process: None,
            short: None,
            is_visitor: false,
            is_proven: false,
            notice: None,
            holds: [false; 4],
            unread: Vec::new(),
            is_paused: false,
            unsent: Vec::new(),
            opened_at: now,
            deadline: now.saturating_add(GIVE_UP),
            asked_at: now,
            is_waiting: false,
            last_round: None,
            weight: Weight::Full,
            message_at: now,
            message_len: 0,
            bytes_since_send: 0,
            shown_at: Duration::ZERO,
            received: None,
            bulk_at: Duration::ZERO,
            bulk_pushed_at: None,
            inflow: Inflow::new(),
        }
    }

    /// Whether this node has opened the connection, and so starts its rounds.
    pub(crate) const fn is_outbound(&self) -> bool {
        matches!(self.endpoint, Endpoint::Initiator(_))
    }

    pub(super) const fn is_unsealed(&self) -> bool {
        matches!(&self.endpoint, Endpoint::Initiator(it) if it.stream.is_unsealed())
    }

    pub(crate) const fn delivery(&self) -> &Delivery {
        self.endpoint.delivery()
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

    /// The number of complete rounds.
    pub(crate) const fn rounds(&self) -> u64 {
        self.endpoint.rounds()
    }

    /// The start of this node's last round.
    pub(crate) fn round_at(&self) -> Option<Duration> {
        self.last_round.map(|round| round.at)
    }

    pub(crate) fn is_in_round(&self) -> bool {
        self.last_round.is_some_and(|round| round.number > self.ended_rounds())
    }

    const fn ended_rounds(&self) -> u64 {
        self.rounds() + self.endpoint.cut_rounds()
    }

    /// Whether changes wait for this connection, or are on their way to either end on any other.
    pub(crate) fn has_backlog(&self) -> bool {
        self.has_more() || self.highest_lag() > BACKLOG
    }

    /// Like [`has_backlog`](Link::has_backlog), but also in the first second of a backlog.
    pub(crate) fn has_queue(&self) -> bool {
        self.has_more() || !self.highest_lag().is_zero()
    }

    /// The time for which changes have been on their way to this node, or to the peer.
    pub(crate) fn highest_lag(&self) -> Duration {
        Duration::from_millis(self.endpoint.pusher().map_or(0, Pusher::highest_lag_ms))
    }

    /// Whether the peer is in the middle of sending changes.
    pub(crate) const fn is_receiving(&self) -> bool {
        self.inflow.is_open()
    }

    /// For how long the peer has been sending changes without a break.
    pub(crate) fn transfer_age(&self, now: Duration) -> Duration {
        self.inflow.age(now)
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Whether this node has more changes for the connection than it has sent.
    pub(crate) fn has_more(&self) -> bool {
        self.endpoint.pusher().is_some_and(Pusher::has_more)
    }

    /// The last time at which a large state was in transit. On a slow link, one message can keep
    /// the socket full for seconds, while the peer shows that it is receiving.
    pub(crate) fn transferred_at(&self) -> Duration {
        match self.received {
            Some(received) if self.is_held(Hold::Socket) => self.bulk_at.max(received.last_at),
            _ => self.bulk_at,
        }
    }

    pub(crate) fn peer_backlog(&self) -> Backlog {
        self.endpoint.pusher().map(Pusher::peer_backlog).unwrap_or_default()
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
        self.endpoint.pusher().is_some_and(Pusher::has_receipts)
    }

    /// Whether a visitor has opened this connection to have its writes confirmed by rounds. Its
    /// other connections carry pushes, or only pull.
    pub(crate) fn is_for_confirmation(&self) -> bool {
        let has_pushes = self.endpoint.pusher().is_some_and(Pusher::is_agreed);
        self.is_visitor && !self.delivery().is_pulled && !has_pushes
    }

    /// If the peer has asked this node to forward its pushes: the nodes that it pushes to itself.
    pub(crate) fn request(&self) -> Option<&[ShortId]> {
        self.endpoint.pusher()?.peer_relay()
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
        let deadline = self.deadline.min(answer_by).max(self.message_at + draining + GIVE_UP);
        // A paused connection carries only pings, which cross a full link in both directions.
        if self.is_paused { deadline.saturating_add(2 * GIVE_UP) } else { deadline }
    }

    /// Gives the peer more time, because this process has not run.
    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        self.deadline = self.deadline.saturating_add(pause);
        self.asked_at = now.min(self.asked_at + pause);
        self.inflow.postpone(pause);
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

    /// Keeps back the answer to the last message of the round.
    pub(super) const fn pause(&mut self) {
        self.is_paused = true;
        self.inflow.on_pause();
    }

    pub(super) const fn resume(&mut self) {
        self.is_paused = false;
    }

    pub(super) fn start_round(&mut self, weight: Weight, now: Duration) {
        if let Endpoint::Initiator(initiator) = &mut self.endpoint {
            initiator.stream.request_round(weight);
            self.last_round = Some(StartedRound { at: now, number: self.ended_rounds() + 1 });
            self.weight = weight;
            self.deadline = now + GIVE_UP;
            self.ask(now);
        }
    }

    pub(super) fn ping(&mut self, now: Duration) {
        if let Some(pusher) = self.endpoint.pusher_mut() {
            pusher.ping();
            // A closing peer waits for a paused round only while it hears from its receiver.
            if self.is_paused {
                pusher.show_life();
            }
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
        host: &Host,
        bytes: &[u8],
        now: Duration,
    ) -> (Arrivals, Result<(), CloseReason>) {
        let message_bytes = self.message_bytes(now);
        let is_new = self.rounds() == 0;
        let backlog_bytes = self.backlog_bytes(now);
        let part_bytes = self.part_bytes(now);
        if let Some(pusher) = self.endpoint.pusher_mut() {
            pusher.set_message_bytes(message_bytes);
            pusher.set_part_bytes(part_bytes);
            pusher.set_backlog_bytes(backlog_bytes);
        }
        let (arrivals, result) = self.endpoint.receive(bytes);
        self.bytes_since_send += bytes.len();
        let first_at = self.received.map_or(now, |received| received.first_at);
        self.received = Some(Received { first_at, last_at: now });
        self.inflow.on_bytes(bytes.len(), now);
        if !arrivals.has_message || bytes.len() >= BULK_BYTES {
            self.bulk_at = now;
        }
        let generation = self.delivery().peer_generation;
        if result.is_ok() && self.process.is_none_or(|known| known.generation != generation) {
            let tag = self.peer().map(|peer| Tag::of(peer, generation));
            self.process = tag.map(|tag| PeerProcess { generation, tag });
        }
        if is_new
            && !self.is_outbound()
            && let Some(peer) = self.peer()
        {
            self.is_visitor |= host.read(|host| host.is_visitor(peer)) == Ok(true);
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

    /// The share of `message_bytes` for updates. It shrinks when the peer pauses the round. The
    /// answer that ends a pause is outdated, so it asks for updates that have come by another way.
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
    /// `rounds` is the count before they came. Returns whether there is something to send.
    pub(super) fn read_signs(
        &mut self,
        host: &Host,
        arrivals: Arrivals,
        rounds: u64,
        now: Duration,
        mut tell: impl FnMut(Sign),
    ) -> bool {
        let Some(pusher) = self.endpoint.pusher() else { return false };
        let is_pinged = pusher.is_pinged();
        let needs_round = pusher.needs_round();
        if arrivals.has_round_message {
            self.message_at = now;
            self.message_len = 0;
            tell(Sign::RoundMessage);
        }
        let shows_life = self.read_life(arrivals, rounds, now, &mut tell);
        if self.is_proven && is_pinged {
            tell(Sign::Pinged);
        }
        // A peer that has paused a round pings once a tick, in place of its next message.
        if is_pinged && self.message_at + TICK <= now {
            self.inflow.on_peer_pause();
        }

        let is_done = self.rounds() > rounds;
        let has_ended = is_done || arrivals.is_cut;
        self.read_transfer(arrivals, has_ended, now, &mut tell);
        self.deadline = if self.is_outbound() && has_ended {
            Duration::MAX
        } else if !self.is_outbound() && (has_ended || is_pinged && self.rounds() > 0) {
            now + IDLE
        } else {
            self.deadline.max(now + GIVE_UP)
        };

        let is_agreed = self.endpoint.pusher().is_some_and(Pusher::is_agreed);
        if is_done && is_agreed && self.short.is_none() {
            self.short = self.peer().and_then(|it| host.read(|host| host.view().short_id(it)).ok());
            tell(Sign::Pushable);
        }
        if is_done {
            tell(Sign::RoundDone { is_first: rounds == 0 });
        }
        if arrivals.is_cut {
            tell(Sign::RoundCut);
        }
        arrivals.has_round_message || is_pinged || needs_round || shows_life
    }

    /// Tells whether the peer receives and answers. Returns whether this node must show life.
    fn read_life(
        &mut self,
        arrivals: Arrivals,
        rounds: u64,
        now: Duration,
        tell: &mut impl FnMut(Sign),
    ) -> bool {
        let Some(pusher) = self.endpoint.pusher_mut() else { return false };
        // A host without a node may accept no pushes, and then cannot mark its answers.
        let has_answer = pusher.take_answer() || !pusher.has_receipts();
        let is_busy = !arrivals.has_message || self.bytes_since_send > MIN_SPEED;
        // The peer's pings may be queued behind its long message, so answer without being asked.
        let shows_life = is_busy && self.shown_at + TICK <= now;
        if shows_life {
            pusher.show_life();
            self.shown_at = now;
        }

        // The small first messages are no proof: they also pass a path that drops large packets.
        self.is_proven |= rounds > 0 || self.since_first_byte(now) >= TICK;
        // A push is no answer, because pushes also arrive if only one direction works. A long
        // transfer does count, because the answer may be queued behind it.
        let has_replied = has_answer || is_busy;
        if self.is_waiting && (has_replied || arrivals.has_round_message) {
            self.is_waiting = false;
            tell(Sign::Answered(now.saturating_sub(self.asked_at)));
        }
        // Rounds prove nothing while the peer lacks updates: large packets may not reach it.
        let is_current = rounds == 0 || !self.delivery().is_lacking();
        if self.is_proven && (has_replied || arrivals.has_round_message && is_current) {
            tell(Sign::Heard);
        }
        shows_life
    }

    /// Tells whether the peer has a backlog, or sends a large state.
    fn read_transfer(
        &mut self,
        arrivals: Arrivals,
        has_round_ended: bool,
        now: Duration,
        tell: &mut impl FnMut(Sign),
    ) {
        let has_more = self.peer_backlog().has_more;
        let transfer_age = self.inflow.on_read(arrivals, has_more, !has_round_ended, now);
        if transfer_age >= QUEUED {
            tell(Sign::Backlog(transfer_age));
        }
        if arrivals.has_part
            && !has_round_ended
            && let Some(speed) = self.inflow.speed()
        {
            tell(Sign::Part(speed, arrivals.bulk.map(|bulk| bulk.writer)));
        }

        // Any program can listen on a local port, and must not keep this node from its seeds.
        let is_node = self.peer().is_some() || !self.ends.remote.ip().is_loopback();
        let is_long =
            self.since_first_byte(now) >= PROMPT || self.bytes_since_send > MESSAGE_BYTES / 2;
        if self.is_outbound() && self.rounds() == 0 && is_node && is_long {
            tell(Sign::Download);
        }
    }

    fn since_first_byte(&self, now: Duration) -> Duration {
        self.received.map_or(Duration::ZERO, |received| now - received.first_at)
    }

    /// Takes the next message of a round, and a push with the changes from the sources that `wants`
    /// accepts. Also returns whether changes remain.
    pub(super) fn transmit(
        &mut self,
        wants: impl Fn(Source) -> bool,
        now: Duration,
    ) -> Result<(Vec<u8>, bool), Error> {
        self.unsent.extend(self.endpoint.transmit()?);
        let round = if self.is_paused { Vec::new() } else { std::mem::take(&mut self.unsent) };
        let has_more = self.endpoint.push(wants)?;
        let mut bytes = self.endpoint.transmit()?;
        if bytes.len() >= BULK_BYTES {
            self.bulk_pushed_at = Some(now);
        }
        if round.len() >= FIRST_PART_BYTES / 2 {
            self.bulk_at = now;
        }
        if !round.is_empty() {
            self.message_at = now;
            self.message_len = round.len();
            bytes = if bytes.is_empty() { round } else { [round, bytes].concat() };
        }
        if !bytes.is_empty() {
            self.bytes_since_send = 0;
        }
        if bytes.len() >= BULK_BYTES {
            self.bulk_at = now;
        }
        Ok((bytes, has_more))
    }
}
