//! Members that have a host without a node, and a stream with pushes to each other member.

use std::env;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::{Arc, Mutex};

use mio::Events;
use plasmid::{Config, Exchange, Host, Mode, Rounds, Secret, Stream};

use super::client::{BUFFER_BYTES, Client, Inbox, Value, spawn};
use super::node::read_changes;
use super::setup::Setup;
use super::tcp::{connect_all, watch};
use crate::error::Result;

enum End {
    Initiator(Stream),
    Responder(Exchange),
}

struct Connection {
    socket: TcpStream,
    end: Mutex<End>,
}

impl Connection {
    /// Passes on the `received` bytes, and sends what the host has for the peer.
    fn serve(&self, received: &[u8]) -> Result<()> {
        let mut end = self.end.lock().expect("no thread has panicked");
        let bytes = match &mut *end {
            End::Initiator(stream) => {
                stream.receive(received)?;
                stream.transmit(usize::MAX)?
            }
            End::Responder(exchange) => {
                exchange.receive(received)?;
                exchange.transmit(usize::MAX)?
            }
        };
        Ok((&self.socket).write_all(&bytes)?)
    }
}

pub(super) struct Streams {
    host: Host,
    connections: Arc<[Connection]>,
}

impl Client for Streams {
    fn write(&mut self, key: &[u8], value: &Value) -> Result<()> {
        self.host.set(key, value)?;
        Ok(())
    }

    fn flush(&mut self) -> Result<()> {
        self.connections.iter().try_for_each(|connection| connection.serve(&[]))
    }
}

/// Opens the streams. Each has one round, after which it carries pushes.
pub(super) fn start(setup: &Setup, member: usize, inbox: Inbox) -> Result<Streams> {
    let mut config = Config::default();
    if let Ok(secret) = env::var("PLASMID_SECRETS") {
        config.secrets.push(Secret::parse(secret)?);
    }
    let host = Host::new(member.to_string(), config)?;
    let mut connections = Vec::new();
    for (at, socket) in connect_all(setup, member)?.into_iter().enumerate() {
        let end = if at < member {
            let mut stream = host.create_stream(Rounds::Many, Mode::PushPull)?;
            stream.enable_push()?;
            stream.gossip();
            End::Initiator(stream)
        } else {
            let mut exchange = host.exchange(Rounds::Many)?;
            exchange.enable_push()?;
            End::Responder(exchange)
        };
        connections.push(Connection { socket, end: Mutex::new(end) });
    }
    let connections = Arc::<[_]>::from(connections);
    let mut streams = Streams { host: host.clone(), connections: connections.clone() };
    spawn(move || read(&host, &connections, &inbox));
    streams.flush()?;
    Ok(streams)
}

/// Reads the sockets and the changes in one thread, as an event loop would.
fn read(host: &Host, connections: &[Connection], inbox: &Inbox) -> Result<()> {
    let mut poll = watch(connections.iter().map(|connection| &connection.socket))?;
    let mut events = Events::with_capacity(connections.len());
    // One read empties a socket, because this is far more than a run leaves waiting.
    let mut buffer = vec![0; 100 * BUFFER_BYTES];
    let mut cursor = None;
    loop {
        poll.poll(&mut events, None)?;
        for event in &events {
            let connection = &connections[event.token().0];
            let count = (&connection.socket).read(&mut buffer)?;
            connection.serve(&buffer[..count])?;
        }
        read_changes(host, &mut cursor, inbox)?;
    }
}
