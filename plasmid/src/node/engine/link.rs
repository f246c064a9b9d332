//! One open connection, as the engine sees it: this node's end of a stream, and its deadline.

use std::time::Duration;

use plasmid_core::Pusher;
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::host::Host;
use crate::node::deliveries::SharedCounts;
use crate::node::engine::io::Ends;
use crate::stream::{Exchange, Stream};
use crate::wait::receipts::Arrivals;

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

/// A connection to another host.
#[derive(Debug)]
pub(super) struct Link {
    pub(super) endpoint: Endpoint,
    pub(super) ends: Ends,
    /// The time at which the connection times out unless data arrives.
    pub(super) deadline: Duration,
    /// Whether the socket has yet to take some bytes.
    pub(super) is_blocked: bool,
    /// The time of the ping or the round for which no byte has arrived yet.
    pub(super) asked_at: Option<Duration>,
    /// The time at which the last byte has arrived.
    pub(super) heard_at: Duration,
    /// The time at which this node has last sent something.
    pub(super) sent_at: Duration,
    /// The time by which even a slow link has carried this node's last message of a round.
    pub(super) drained_at: Duration,
    /// The time of the first byte.
    pub(super) first_byte_at: Option<Duration>,
    /// The number of complete rounds since the peer is known to be settled.
    pub(super) settled_rounds: u8,
    /// The host's counts of shared writes at the start of the current round.
    pub(super) shared_counts: Option<SharedCounts>,
    /// Whether the two hosts have exchanged updates in the current round, other than in its Syn.
    pub(super) has_differed: bool,
    /// The peer's short id, once the connection is ready for pushes.
    pub(super) push_peer: Option<ShortId>,
    /// The peer's direct peers, if it has asked this node to be its relay.
    pub(super) client_peers: Option<Vec<ShortId>>,
    /// The number of further rounds to ask of the peer while `wait_seen` waits.
    pub(super) rounds_to_ask: u8,
    /// Whether the peer is a visitor, such as the command `plasmid`.
    pub(super) is_visitor: bool,
}

impl Link {
    pub(super) const fn new(endpoint: Endpoint, ends: Ends, deadline: Duration) -> Self {
        let (is_blocked, has_differed, push_peer, client_peers) = (false, false, None, None);
        Link {
            endpoint,
            ends,
            deadline,
            is_blocked,
            asked_at: None,
            heard_at: Duration::ZERO,
            sent_at: Duration::ZERO,
            drained_at: Duration::ZERO,
            first_byte_at: None,
            settled_rounds: 0,
            shared_counts: None,
            has_differed,
            push_peer,
            client_peers,
            rounds_to_ask: 0,
            is_visitor: false,
        }
    }

    /// Whether this node has opened the connection.
    pub(super) const fn is_outbound(&self) -> bool {
        matches!(self.endpoint, Endpoint::Initiator(_))
    }

    /// The peer's id, or `None` before its first message.
    pub(super) fn peer(&self) -> Option<&[u8]> {
        match &self.endpoint {
            Endpoint::Initiator(stream) => stream.peer(),
            Endpoint::Responder(exchange) => exchange.peer(),
        }
    }

    /// Like [`peer`](Link::peer), but `None` for a visitor.
    pub(super) fn member(&self) -> Option<&[u8]> {
        self.peer().filter(|_| !self.is_visitor)
    }

    /// Whether a visitor has opened this connection to have its writes confirmed. Its other
    /// connections carry pushes, or only pull.
    pub(super) fn is_for_confirmation(&mut self) -> bool {
        self.is_visitor
            && matches!(&self.endpoint, Endpoint::Responder(end) if !end.receipts.is_pulled)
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
    pub(super) fn receive(&mut self, bytes: &[u8]) -> Result<(), CloseReason> {
        match &mut self.endpoint {
            Endpoint::Initiator(stream) => Ok(stream.receive(bytes)?),
            Endpoint::Responder(exchange) => match exchange.receive(bytes) {
                Err(_) if exchange.receipts.has_same_id => {
                    Err(CloseReason::Refused(plasmid_core::Error::Conflict))
                }
                result => Ok(result?),
            },
        }
    }

    /// Takes the messages that wait to be sent, unless the socket is full.
    pub(super) fn transmit(&mut self) -> Result<Vec<u8>, CloseReason> {
        match &mut self.endpoint {
            _ if self.is_blocked => Ok(Vec::new()),
            Endpoint::Initiator(stream) => Ok(stream.transmit_queued(usize::MAX)?),
            Endpoint::Responder(exchange) => Ok(exchange.exchange.transmit(usize::MAX)),
        }
    }

    /// Whether the peer is a later process than the member that `host` knows under its id. It may
    /// never replace that member, because a new node avoids a default id that is taken.
    pub(super) fn has_successor(&self, host: &Host) -> bool {
        let generation = match &self.endpoint {
            Endpoint::Initiator(stream) => stream.receipts.peer_generation,
            Endpoint::Responder(exchange) => exchange.receipts.peer_generation,
        };
        let known = |peer| host.read(|host| Some(host.participant(peer)?.generation())).ok()?;
        self.peer().and_then(known).is_some_and(|known| known < generation)
    }

    /// The generation in which the peer knew this node's id as present. The second message
    /// of a round is the first that can say so.
    pub(super) const fn held_generation(&self) -> Option<u64> {
        match &self.endpoint {
            Endpoint::Initiator(stream) => stream.receipts.held_generation,
            Endpoint::Responder(exchange) => exchange.receipts.held_generation,
        }
    }

    /// The generation of this node's id in the Syn of a peer that has opened the connection.
    pub(super) const fn shown_generation(&self) -> Option<u64> {
        match &self.endpoint {
            Endpoint::Initiator(_) => None,
            Endpoint::Responder(exchange) => exchange.receipts.shown_generation,
        }
    }

    /// Returns what the received messages have brought since the last call.
    pub(super) fn take_arrivals(&mut self) -> Arrivals {
        std::mem::take(match &mut self.endpoint {
            Endpoint::Initiator(stream) => &mut stream.receipts.arrivals,
            Endpoint::Responder(exchange) => &mut exchange.receipts.arrivals,
        })
    }

    fn pusher(&mut self) -> Option<&mut Pusher> {
        match &mut self.endpoint {
            Endpoint::Initiator(stream) => stream.stream.pusher(),
            Endpoint::Responder(exchange) => exchange.exchange.pusher(),
        }
    }

    /// Whether the peer accepts pushes, and a round is complete.
    pub(super) fn can_push(&mut self) -> bool {
        self.rounds() > 0 && self.pusher().is_some_and(|pusher| pusher.is_agreed())
    }

    /// Queues a push with the changes of the participants that `wants` accepts. Returns whether
    /// changes remain.
    pub(super) fn push(&mut self, wants: impl Fn(ShortId) -> bool) -> bool {
        let has_changes = |pusher: Option<&mut Pusher>, host: &_| {
            pusher.is_some_and(|pusher| pusher.has_changes(host))
        };
        let has_more = match &mut self.endpoint {
            Endpoint::Initiator(Stream { host, stream, .. }) => host.lock().write(|host| {
                stream.push_from(host, wants);
                has_changes(stream.pusher(), host)
            }),
            Endpoint::Responder(Exchange { host, exchange, .. }) => host.lock().write(|host| {
                exchange.push_from(host, wants);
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

    /// Asks the peer to be this node's relay, or with `None` to stop that.
    pub(super) fn set_relay(&mut self, direct: Option<Vec<ShortId>>) {
        if let Some(pusher) = self.pusher() {
            pusher.set_relay(direct);
        }
    }

    /// Updates `client_peers` from the peer's requests. Returns whether it has changed.
    pub(super) fn update_client(&mut self) -> bool {
        let before = self.client_peers.take();
        let now = self.pusher().and_then(|pusher| pusher.peer_relay());
        let has_changed = now != before.as_deref();
        self.client_peers = if has_changed { now.map(<[_]>::to_vec) } else { before };
        has_changed
    }
}
