//! A direct connection that reads the state and the clock of one node.

use std::fmt;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use plasmid::core;
use plasmid::core::internal::StreamTerms;
use plasmid::{Answer, Distrust, Host, Mode, Node, Rounds, Trust};

use crate::text::now_ms;

/// The reason why a round has failed.
#[derive(Debug)]
pub(crate) enum Fault {
    Network(io::Error),
    /// The peer has closed the connection before its first message. A node does that to strangers.
    Rejected,
    Distrusted(Distrust),
    Protocol(plasmid::Error),
}

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Self {
        Fault::Network(error)
    }
}

impl From<plasmid::Error> for Fault {
    fn from(error: plasmid::Error) -> Self {
        Fault::Protocol(error)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Network(error) => match error.kind() {
                ErrorKind::ConnectionRefused => f.write_str(
                    "refuses connections: check that a node listens on this port. The command \
                     cannot reach a gossiper, whose own problems and report diagnose its cluster",
                ),
                ErrorKind::TimedOut | ErrorKind::WouldBlock => f.write_str(
                    "does not answer: check that the node runs, and that no firewall blocks the \
                     port",
                ),
                _ => write!(f, "cannot be reached: {error}"),
            },
            Fault::Rejected => f.write_str(
                "closes the connection: a node does that if its secret, its cluster name or its \
                 user is another, and its log says which",
            ),
            Fault::Distrusted(Distrust::OtherUser(user)) => {
                write!(
                    f,
                    "belongs to the user {user}: run the command as that user, or use a secret"
                )
            }
            Fault::Distrusted(Distrust::Unknown(error)) => {
                write!(f, "belongs to an unknown user ({error}): use a secret")
            }
            Fault::Distrusted(Distrust::Closed) => f.write_str("has closed the connection"),
            Fault::Protocol(plasmid::Error::Host(
                core::Error::Malformed(_) | core::Error::Limit { .. },
            )) => f.write_str("does not answer like a node: check the port"),
            Fault::Protocol(error) => write!(f, "has answered, but {error}"),
        }
    }
}

/// The observations of a complete round.
#[derive(Debug, Default)]
pub(crate) struct Round {
    pub(crate) peer: Vec<u8>,
    /// The least amount by which the peer's clock is ahead, or behind if negative. `None` if the
    /// peer does not show its clock.
    pub(crate) clock_ahead_ms: Option<i64>,
}

pub(crate) struct Connection {
    host: Host,
    socket: TcpStream,
    stream: core::Stream,
    trust: Trust,
}

impl Connection {
    /// Connects. `timeout` limits this, and each later wait for the peer.
    pub(crate) fn open(
        host: &Host,
        address: SocketAddr,
        mode: Mode,
        trust: Trust,
        timeout: Duration,
    ) -> Result<Connection, Fault> {
        let socket = TcpStream::connect_timeout(&address, timeout)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(timeout))?;
        socket.set_write_timeout(Some(timeout))?;
        let stream = host.read(|host| host.create_stream(Rounds::Many, mode))?;
        Ok(Connection { host: host.clone(), socket, stream, trust })
    }

    pub(crate) fn round(&mut self) -> Result<Round, Fault> {
        let Connection { host, socket, stream, trust } = self;
        let mut round = Round::default();
        let mut buffer = vec![0; 64 << 10];
        let before = stream.rounds();
        let started_ms = now_ms();
        stream.gossip();
        loop {
            loop {
                let bytes = host.change(|host| stream.transmit(host, 1 << 20))?;
                if bytes.is_empty() {
                    break;
                }
                socket.write_all(&bytes)?;
            }
            if stream.rounds() > before {
                return Ok(round);
            }
            let len = match socket.read(&mut buffer) {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(error) if error.kind() == ErrorKind::ConnectionReset => 0,
                other => other?,
            };
            if len == 0 {
                let is_first = before == 0 && round.peer.is_empty();
                let closed = io::Error::other("it has closed the connection");
                return Err(if is_first { Fault::Rejected } else { closed.into() });
            }
            if round.peer.is_empty() {
                trust.check(&(&*socket).into()).map_err(Fault::Distrusted)?;
            }
            let received = host.change(|host| {
                let mut bytes = &buffer[..len];
                while let Some((message, terms)) = stream.end().next_message(&mut bytes)? {
                    stream
                        .end()
                        .on_answer(respond(host, &message, terms, started_ms, &mut round)?)?;
                }
                Ok::<_, core::Error>(())
            });
            received?.map_err(plasmid::Error::from)?;
        }
    }
}

/// Takes the four steps of the protocol for one message, and records the observations.
fn respond(
    host: &mut core::Host,
    bytes: &[u8],
    terms: StreamTerms,
    started_ms: u64,
    round: &mut Round,
) -> Result<Answer, core::Error> {
    let mut terms = host.view().stream_terms(terms);
    let bytes = terms.unpack(bytes)?;
    let message = terms.decode(&bytes)?;
    round.peer = message.sender.id.to_vec();
    if let Some(time_ms) = message.time_ms() {
        // The peer has read its clock between the start of the round and now.
        let nearest_ms = time_ms.min(now_ms()).max(started_ms);
        round.clock_ahead_ms = Some(time_ms as i64 - nearest_ms as i64);
    }
    let Ok(answer) = core::internal::take_steps(host, &message, &terms);
    Ok(answer)
}

/// Returns the ports of this machine on which a node may listen. A node that listens on all
/// interfaces does not know its address until it has met another member.
pub(crate) fn open_local_ports() -> Vec<SocketAddr> {
    let timeout = Duration::from_millis(100);
    Node::local_ports().filter(|port| TcpStream::connect_timeout(port, timeout).is_ok()).collect()
}
