//! One connection of a node.

use std::io::{ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::time::Duration;

use mio::net::TcpStream;

use crate::error::Error;
use crate::node::close_on_fork::CloseOnFork;
use crate::stream::{Exchange, Stream};

/// The largest number of bytes that the node passes to a socket at once.
const MAX_WRITE_BYTES: usize = 64 << 10;

/// The largest number of reads from a connection before the node looks after the others.
const MAX_READS: usize = 16;

/// One end of a connection.
#[derive(Debug)]
pub(crate) enum Endpoint {
    /// This node has opened the connection, and begins the rounds.
    Initiator(Stream),
    /// Another host has opened the connection.
    Responder(Exchange),
}

/// The reason why a connection is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CloseReason {
    /// The other end has closed it, or the network has failed.
    Disconnected,
    /// This host has refused a message. [`Conflict`](plasmid_core::Error::Conflict): it comes from
    /// another process with the id of this host.
    Refused(plasmid_core::Error),
    /// Nothing has arrived for too long.
    TimedOut,
}

impl From<Error> for CloseReason {
    fn from(error: Error) -> Self {
        match error {
            Error::Host(error) => CloseReason::Refused(error),
            // This host is closed or defective, which ends the thread of the node.
            _ => CloseReason::Disconnected,
        }
    }
}

/// A connection to another host.
#[derive(Debug)]
pub(crate) struct Connection {
    /// This must be dropped before the socket.
    _close_on_fork: CloseOnFork,
    socket: TcpStream,
    endpoint: Endpoint,
    /// Bytes that the socket did not take yet.
    unsent: Vec<u8>,
    /// The host has sent something after the first message of the present round.
    has_sent_more: bool,
    /// If nothing arrives until this time, the connection has failed.
    pub(crate) deadline: Duration,
    bytes_in: u64,
    bytes_out: u64,
}

impl Connection {
    pub(crate) const fn new(
        close_on_fork: CloseOnFork,
        socket: TcpStream,
        endpoint: Endpoint,
        deadline: Duration,
    ) -> Self {
        Connection {
            _close_on_fork: close_on_fork,
            socket,
            endpoint,
            unsent: Vec::new(),
            has_sent_more: false,
            deadline,
            bytes_in: 0,
            bytes_out: 0,
        }
    }

    /// The number of bytes that were received and sent.
    pub(crate) const fn traffic(&self) -> (u64, u64) {
        (self.bytes_in, self.bytes_out)
    }

    /// Whether the host has sent anything after the first message of its last round. If not, the
    /// peer lacked nothing but this node's own changes.
    pub(crate) const fn has_sent_more(&self) -> bool {
        self.has_sent_more
    }

    pub(crate) const fn socket(&mut self) -> &mut TcpStream {
        &mut self.socket
    }

    /// The addresses of the other end and of this one.
    pub(crate) fn addresses(&self) -> Option<(SocketAddr, SocketAddr)> {
        // A socket for both kinds of addresses shows an IPv4 address as an IPv6 address.
        let plain = |address: SocketAddr| (address.ip().to_canonical(), address.port()).into();
        Some((plain(self.socket.peer_addr().ok()?), plain(self.socket.local_addr().ok()?)))
    }

    /// Whether this node has opened the connection.
    pub(crate) const fn is_outbound(&self) -> bool {
        matches!(self.endpoint, Endpoint::Initiator(_))
    }

    /// The id of the host at the other end, after its first message.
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

    /// Begin a round.
    pub(crate) fn start_round(&mut self) -> Result<(), CloseReason> {
        if let Endpoint::Initiator(stream) = &mut self.endpoint {
            stream.gossip();
        }
        self.write()?;
        self.has_sent_more = false;
        Ok(())
    }

    /// Read what has arrived, and answer it. Returns whether there may be more. A fast sender must
    /// not keep the node from its other connections.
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

    /// Write everything that waits, as far as the socket takes it.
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
