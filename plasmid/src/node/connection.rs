//! A non-blocking TCP connection that carries gossip rounds.

use std::io::{ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::time::Duration;

use mio::net::TcpStream;

use crate::error::Error;
use crate::node::close_on_fork::CloseOnFork;
use crate::stream::{Exchange, Stream};

/// The maximum size of one write to a socket.
const MAX_WRITE_BYTES: usize = 64 << 10;

/// The maximum number of consecutive reads, so that a fast sender cannot starve other connections.
const MAX_READS: usize = 16;

/// The protocol state of this node's end of a connection.
#[derive(Debug)]
pub(crate) enum Endpoint {
    /// This node opened the connection, and starts the rounds.
    Initiator(Stream),
    /// The peer opened the connection.
    Responder(Exchange),
}

/// The reason why a connection was closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CloseReason {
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
            // The host is closed or has panicked, so the event loop is about to exit anyway.
            _ => CloseReason::Disconnected,
        }
    }
}

/// A connection to another host.
#[derive(Debug)]
pub(crate) struct Connection {
    socket: CloseOnFork<TcpStream>,
    endpoint: Endpoint,
    /// Bytes that the socket has not accepted yet.
    unsent: Vec<u8>,
    /// Whether this host has sent anything after the Syn of the current round.
    has_sent_more: bool,
    /// The time at which the connection times out unless data arrives.
    pub(crate) deadline: Duration,
    bytes_in: u64,
    bytes_out: u64,
}

impl Connection {
    pub(crate) const fn new(
        socket: CloseOnFork<TcpStream>,
        endpoint: Endpoint,
        deadline: Duration,
    ) -> Self {
        Connection {
            socket,
            endpoint,
            unsent: Vec::new(),
            has_sent_more: false,
            deadline,
            bytes_in: 0,
            bytes_out: 0,
        }
    }

    /// The total numbers of bytes, as `(received, sent)`.
    pub(crate) const fn traffic(&self) -> (u64, u64) {
        (self.bytes_in, self.bytes_out)
    }

    /// Whether this host has sent anything after the Syn of its last round. If not, the peer lacked
    /// at most the local writes that the Syn carried.
    pub(crate) const fn has_sent_more(&self) -> bool {
        self.has_sent_more
    }

    pub(crate) fn socket(&mut self) -> &mut TcpStream {
        &mut self.socket
    }

    /// The addresses of the two ends, as `(remote, local)`.
    pub(crate) fn addresses(&self) -> Option<(SocketAddr, SocketAddr)> {
        // A dual-stack socket reports IPv4 addresses as IPv4-mapped IPv6 addresses.
        let plain = |address: SocketAddr| (address.ip().to_canonical(), address.port()).into();
        Some((plain(self.socket.peer_addr().ok()?), plain(self.socket.local_addr().ok()?)))
    }

    /// Whether this node has opened the connection.
    pub(crate) const fn is_outbound(&self) -> bool {
        matches!(self.endpoint, Endpoint::Initiator(_))
    }

    /// The peer's id, or `None` before its first message.
    pub(crate) fn peer(&self) -> Option<&[u8]> {
        match &self.endpoint {
            Endpoint::Initiator(stream) => stream.peer(),
            Endpoint::Responder(exchange) => exchange.peer(),
        }
    }

    /// The number of complete rounds.
    pub(crate) const fn rounds(&self) -> u64 {
        match &self.endpoint {
            Endpoint::Initiator(stream) => stream.rounds(),
            Endpoint::Responder(exchange) => exchange.rounds(),
        }
    }

    pub(crate) fn start_round(&mut self) -> Result<(), CloseReason> {
        if let Endpoint::Initiator(stream) = &mut self.endpoint {
            stream.gossip();
        }
        self.write()?;
        self.has_sent_more = false;
        Ok(())
    }

    /// Reads the available data and sends the answers. Returns `true` if it stopped at `MAX_READS`,
    /// so that more data may be available.
    pub(crate) fn read(&mut self, buffer: &mut [u8]) -> Result<bool, CloseReason> {
        for _ in 0..MAX_READS {
            let len = match self.socket.read(buffer) {
                Ok(0) => return Err(CloseReason::Disconnected),
                Ok(len) => len,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(false),
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(_) => return Err(CloseReason::Disconnected),
            };
            self.bytes_in += len as u64;
            let received = match &mut self.endpoint {
                Endpoint::Initiator(stream) => stream.receive(&buffer[..len]),
                Endpoint::Responder(exchange) => {
                    exchange.receive(&buffer[..len]).map_err(|error| {
                        let has_same_id = exchange.has_same_id();
                        if has_same_id { plasmid_core::Error::Conflict.into() } else { error }
                    })
                }
            };
            received?;
            self.write()?;
        }
        Ok(true)
    }

    /// Writes pending data until none is left or the socket would block.
    pub(crate) fn write(&mut self) -> Result<(), CloseReason> {
        loop {
            if self.unsent.is_empty() {
                let next = match &mut self.endpoint {
                    Endpoint::Initiator(stream) => stream.transmit(MAX_WRITE_BYTES),
                    Endpoint::Responder(exchange) => exchange.transmit(MAX_WRITE_BYTES),
                };
                self.unsent = next?;
            }
            if self.unsent.is_empty() {
                return Ok(());
            }
            match self.socket.write(&self.unsent) {
                Ok(len) => {
                    self.unsent.drain(..len);
                    self.bytes_out += len as u64;
                    self.has_sent_more = true;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return Err(CloseReason::Disconnected),
            }
        }
    }
}
