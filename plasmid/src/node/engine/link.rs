//! One open connection, as the engine sees it: this node's end of a stream, and its deadline.

use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::wire::ShortId;
use plasmid_core::{Notice, Pusher, Source};

use crate::error::Error;
use crate::host::Host;
use crate::node::card::tag::Tag;
use crate::node::engine::asking::Asking;
use crate::node::engine::io::Ends;
use crate::node::engine::layout::Peer;
use crate::node::engine::liveness::times::OVERDUE;
use crate::node::engine::pace::{MESSAGE_BYTES, Pace, Strain};
use crate::stream::{Exchange, Stream};
use crate::wait::delivery::{Arrivals, Delivery};

/// The time limit for establishing a TCP connection.
pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// An attempt to open a connection.
#[derive(Debug)]
pub(super) struct Call {
    pub(super) address: SocketAddr,
    pub(super) deadline: Duration,
    pub(super) is_unsealed: bool,
}

/// The protocol state of this node's end of a connection.
#[derive(Debug)]
pub(super) enum Endpoint {
    /// This node opened the connection, and starts the rounds.
    Initiator(Stream),
    /// The peer opened the connection.
    Responder(Exchange),
}

/// The reason why a connection was closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CloseReason {
    /// The peer closed the connection, or the network failed.
    Disconnected,
    /// This host refused a message. The error is [`Conflict`](plasmid_core::Error::Conflict) if the
    /// sender has this host's id.
    Refused(plasmid_core::Error),
    /// No data arrived before the deadline.
    TimedOut,
    /// This node has no more use for the connection.
    Abandoned,
}

impl From<Error> for CloseReason {
    fn from(error: Error) -> Self {
        match error {
            Error::Host(error) => CloseReason::Refused(error),
            // The host is closed or has panicked, so the node is about to stop anyway.
            _ => CloseReason::Disconnected,
        }
    }
}

/// How much a peer asks this node to relay, compared with before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    Same,
    Smaller,
    Larger,
}

/// The reasons for which a connection sends nothing now.
#[derive(Debug, Default)]
pub(super) struct Holds {
    /// The socket has yet to take some bytes.
    pub(super) is_socket_full: bool,
    /// The answer would replace an earlier process with this node's default id.
    pub(super) is_id_in_doubt: bool,
    /// The answer would confirm a write, which this request has yet to store.
    pub(super) store: Option<u64>,
    /// The answer would ask for the large state that another connection already brings.
    pub(super) is_downloading: bool,
}

impl Holds {
    pub(super) const fn is_any(&self) -> bool {
        self.is_socket_full || self.is_id_in_doubt || self.store.is_some() || self.is_downloading
    }
}

/// A connection to another host.
#[derive(Debug)]
pub(super) struct Link {
    pub(super) endpoint: Endpoint,
    pub(super) ends: Ends,
    /// The time at which the connection times out unless data arrives.
    pub(super) deadline: Duration,
    pub(super) holds: Holds,
    /// The time of the ping or the round that has no answer yet.
    pub(super) asked_at: Option<Duration>,
    /// Whether the peer has shown on this connection that it receives.
    pub(super) is_proven: bool,
    /// The bytes that have arrived since this node has last sent something.
    pub(super) unanswered_bytes: usize,
    /// The time at which this node has last sent something.
    pub(super) sent_at: Duration,
    /// The time by which even a slow link has carried this node's last message of a round.
    pub(super) drained_at: Duration,
    /// The time of the first byte.
    pub(super) first_byte_at: Option<Duration>,
    /// The number of complete rounds since the peer is known to be settled.
    pub(super) settled_rounds: u8,
    /// The time of the last byte.
    pub(super) received_at: Duration,
    pub(super) pace: Pace,
    /// Whether an answer is so late that the layout passes the peer over.
    pub(super) is_silent: bool,
    /// Whether the peer is known to send notices, and its latest one.
    sends_notices: bool,
    pub(super) notice: Option<Notice>,
    /// The peer's short id, once the connection is ready for pushes.
    pub(super) push_peer: Option<ShortId>,
    /// The peer's direct peers, if it has asked this node to be its relay.
    pub(super) client_peers: Option<Vec<ShortId>>,
    pub(super) asking: Asking,
    /// Whether the peer is a visitor, such as the command `plasmid`.
    pub(super) is_visitor: bool,
    /// The peer's generation, and its tag in that generation.
    tag: Option<(u64, Tag)>,
}

impl Link {
    pub(super) fn new(endpoint: Endpoint, ends: Ends, deadline: Duration) -> Self {
        let (holds, pace, push_peer, client_peers) = Default::default();
        Link {
            endpoint,
            ends,
            deadline,
            holds,
            asked_at: None,
            is_proven: false,
            unanswered_bytes: 0,
            tag: None,
            sent_at: Duration::ZERO,
            drained_at: Duration::ZERO,
            first_byte_at: None,
            settled_rounds: 0,
            received_at: Duration::ZERO,
            pace,
            is_silent: false,
            sends_notices: false,
            notice: None,
            push_peer,
            client_peers,
            asking: Asking::default(),
            is_visitor: false,
        }
    }

    /// Whether this node has opened the connection.
    pub(super) const fn is_outbound(&self) -> bool {
        matches!(self.endpoint, Endpoint::Initiator(_))
    }

    pub(super) const fn delivery(&self) -> &Delivery {
        match &self.endpoint {
            Endpoint::Initiator(stream) => &stream.delivery,
            Endpoint::Responder(exchange) => &exchange.delivery,
        }
    }

    pub(super) const fn delivery_mut(&mut self) -> &mut Delivery {
        match &mut self.endpoint {
            Endpoint::Initiator(stream) => &mut stream.delivery,
            Endpoint::Responder(exchange) => &mut exchange.delivery,
        }
    }

    /// The peer's id, or `None` before its first message.
    pub(super) fn peer(&self) -> Option<&[u8]> {
        self.delivery().peer()
    }

    /// Like [`peer`](Link::peer), but `None` for a visitor.
    pub(super) fn member(&self) -> Option<&[u8]> {
        self.peer().filter(|_| !self.is_visitor)
    }

    /// The tag of the process at the other end, unless that is a visitor.
    pub(super) fn tag(&self) -> Option<Tag> {
        self.tag.filter(|_| !self.is_visitor).map(|(_, tag)| tag)
    }

    /// Whether a visitor has opened this connection to have its writes confirmed. Its other
    /// connections carry pushes, or only pull.
    pub(super) fn is_for_confirmation(&mut self) -> bool {
        self.is_visitor
            && !self.delivery().is_pulled
            && !self.pusher().is_some_and(|pusher| pusher.is_agreed())
    }

    /// Whether a visitor has opened this connection.
    pub(super) fn has_visitor(&self, host: &Host) -> bool {
        let is_visitor = |peer| host.read(|host| host.is_visitor(peer)) == Ok(true);
        !self.is_outbound() && self.peer().is_some_and(is_visitor)
    }

    /// The number of complete rounds.
    pub(super) const fn rounds(&self) -> u64 {
        match &self.endpoint {
            Endpoint::Initiator(stream) => stream.rounds(),
            Endpoint::Responder(exchange) => exchange.rounds(),
        }
    }

    /// Passes received bytes to the host.
    pub(super) fn receive(&mut self, bytes: &[u8], now: Duration) -> Result<(), CloseReason> {
        self.unanswered_bytes += bytes.len();
        // The slow turns of a sibling show load, not distance. Longer messages would add to it.
        let is_sibling = self.notice.as_ref().is_some_and(|notice| notice.invitation.is_some());
        let message_bytes = if is_sibling { MESSAGE_BYTES } else { self.pace.message_bytes(now) };
        self.pusher().into_iter().for_each(|pusher| pusher.set_message_bytes(message_bytes));
        self.pass_on(bytes)?;
        (self.received_at, self.sends_notices) = (now, self.has_receipts());
        let generation = self.delivery().peer_generation;
        if self.tag.is_none_or(|(known, _)| known != generation) {
            self.tag = self.peer().map(|peer| (generation, Tag::of(peer, generation)));
        }
        Ok(())
    }

    fn pass_on(&mut self, bytes: &[u8]) -> Result<(), CloseReason> {
        match &mut self.endpoint {
            Endpoint::Initiator(stream) => Ok(stream.receive(bytes)?),
            Endpoint::Responder(exchange) => match exchange.receive(bytes) {
                Err(_) if exchange.delivery.has_same_id => {
                    Err(CloseReason::Refused(plasmid_core::Error::Conflict))
                }
                result => Ok(result?),
            },
        }
    }

    /// Takes the messages that wait to be sent, unless something holds them.
    pub(super) fn transmit(&mut self) -> Result<Vec<u8>, CloseReason> {
        match &mut self.endpoint {
            _ if self.holds.is_any() => Ok(Vec::new()),
            Endpoint::Initiator(stream) => Ok(stream.transmit_queued(usize::MAX)?),
            Endpoint::Responder(exchange) => Ok(exchange.exchange.transmit(usize::MAX)),
        }
    }

    /// The generation of this node's id in the Syn of a peer that has opened the connection.
    pub(super) const fn shown_generation(&self) -> Option<u64> {
        if self.is_outbound() { None } else { self.delivery().shown_generation }
    }

    /// Returns what the received messages have brought since the last call.
    pub(super) fn take_arrivals(&mut self) -> Arrivals {
        std::mem::take(&mut self.delivery_mut().arrivals)
    }

    pub(super) fn pusher(&mut self) -> Option<&mut Pusher> {
        match &mut self.endpoint {
            Endpoint::Initiator(stream) => stream.stream.pusher(),
            Endpoint::Responder(exchange) => exchange.exchange.pusher(),
        }
    }

    /// Whether the peer answers questions, which earlier releases do not.
    pub(super) fn has_receipts(&mut self) -> bool {
        self.pusher().is_some_and(|pusher| pusher.has_receipts())
    }

    /// Whether the peer accepts pushes, and a round is complete.
    pub(super) fn can_push(&mut self) -> bool {
        self.rounds() > 0 && self.pusher().is_some_and(|pusher| pusher.is_agreed())
    }

    /// Queues a push with the changes from the sources that `wants` accepts. Returns whether
    /// changes remain.
    pub(super) fn push(&mut self, wants: impl Fn(Source) -> bool) -> bool {
        let has_changes = |pusher: Option<&mut Pusher>, host: &_| {
            pusher.is_some_and(|pusher| pusher.has_changes(host))
        };
        let has_more = match &mut self.endpoint {
            Endpoint::Initiator(Stream { host, stream, .. }) => host.lock().write(|host| {
                stream.push_along(host, wants);
                has_changes(stream.pusher(), host)
            }),
            Endpoint::Responder(Exchange { host, exchange, .. }) => host.lock().write(|host| {
                exchange.push_along(host, wants);
                has_changes(exchange.pusher(), host)
            }),
        };
        // After a panic, the engine stops at its next use of the host.
        has_more.unwrap_or(false)
    }

    /// Makes the initiator of this connection start a round soon.
    pub(super) fn ask_for_round(&mut self) {
        self.pusher().into_iter().for_each(Pusher::ask_for_round);
    }

    /// Makes the next push ask for a sign of life.
    pub(super) fn ping(&mut self) {
        self.pusher().into_iter().for_each(Pusher::ping);
    }

    /// Makes the next push go out even if it is empty.
    pub(super) fn show_life(&mut self) {
        self.pusher().into_iter().for_each(Pusher::show_life);
    }

    /// Whether this node can make the peer send something, and so would notice its silence.
    pub(super) const fn can_check(&self) -> bool {
        self.is_outbound() || self.push_peer.is_some()
    }

    pub(super) fn is_overdue(&self, now: Duration) -> bool {
        self.asked_at.is_some_and(|at| at + OVERDUE <= now)
    }

    /// Whether the answer to a ping has arrived since the last call. Earlier releases mark none.
    pub(super) fn take_answer(&mut self) -> bool {
        self.pusher().is_none_or(|pusher| pusher.take_answer() || !pusher.has_receipts())
    }

    /// Whether the peer waits for a sign of life.
    pub(super) fn is_pinged(&mut self) -> bool {
        self.pusher().is_some_and(|pusher| pusher.is_pinged())
    }

    /// Whether a push has failed, so that a round must repair it.
    pub(super) fn needs_round(&mut self) -> bool {
        self.pusher().is_some_and(|pusher| pusher.needs_round())
    }

    /// Returns whether this node must start a round to repair a push, and clears that need.
    pub(super) fn take_need_for_round(&mut self) -> bool {
        self.is_outbound() && self.pusher().is_some_and(Pusher::take_need_for_round)
    }

    /// Sets the notice and the request to relay. Returns whether they need a push.
    pub(super) fn tell(&mut self, notice: Notice, request: Option<Vec<ShortId>>) -> bool {
        self.pusher().is_some_and(|pusher| {
            pusher.notify(notice);
            pusher.set_relay(request);
            pusher.has_news()
        })
    }

    pub(super) fn for_layout(&self) -> Peer<'_> {
        let (notice, request) = (self.notice.as_ref(), self.client_peers.as_deref());
        let Link { is_silent, is_visitor, .. } = *self;
        Peer { notice, request, is_silent, is_earlier: !self.sends_notices, is_visitor }
    }

    /// Records an answer. Returns whether this node has waited for one.
    pub(super) fn take_question(&mut self, now: Duration) -> bool {
        self.asked_at.take().map(|at| self.pace.on_answer(now.saturating_sub(at))).is_some()
    }

    /// The time at which the peer falls silent, unless it answers.
    pub(super) fn silent_at(&self, strain: &Strain) -> Option<Duration> {
        let asked_at = self.asked_at.filter(|_| self.push_peer.is_some() && !self.is_silent);
        asked_at.map(|at| at + self.pace.patience(strain))
    }

    /// Updates `client_peers` from the peer's requests.
    pub(super) fn update_client(&mut self) -> Request {
        let before = self.client_peers.take();
        let now = self.pusher().and_then(|pusher| pusher.peer_relay());
        let change = match (before.as_deref(), now) {
            (before, now) if before == now => Request::Same,
            (Some(before), Some(now)) if before.iter().all(|it| now.contains(it)) => {
                Request::Smaller
            }
            (_, None) => Request::Smaller,
            _ => Request::Larger,
        };
        self.client_peers = if change == Request::Same { before } else { now.map(<[_]>::to_vec) };
        change
    }
}
