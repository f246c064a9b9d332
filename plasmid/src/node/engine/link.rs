//! One open connection, as the engine sees it: this node's end of a stream, and its deadline.

use std::time::Duration;

use crate::error::Error;
use crate::node::engine::io::Ends;
use crate::stream::{Exchange, Stream};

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
    /// Whether the two hosts have exchanged updates in the current round, other than in its Syn.
    pub(super) has_differed: bool,
}

impl Link {
    pub(super) const fn new(endpoint: Endpoint, ends: Ends, deadline: Duration) -> Self {
        Link { endpoint, ends, deadline, is_blocked: false, has_differed: false }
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
                Err(_) if exchange.has_same_id() => {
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
            Endpoint::Initiator(stream) => Ok(stream.transmit(usize::MAX)?),
            Endpoint::Responder(exchange) => Ok(exchange.transmit(usize::MAX)?),
        }
    }
}
