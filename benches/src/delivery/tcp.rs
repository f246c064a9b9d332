//! Members that send each value to all others over bare TCP.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsRawFd as _;
use std::sync::Arc;

use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};

use super::client::{BUFFER_BYTES, Client, Inbox, Value, connect_to, spawn};
use super::setup::Setup;
use crate::error::Result;

const FIRST_PORT: u16 = 6400;

pub(super) struct Mesh(Arc<[TcpStream]>);

impl Client for Mesh {
    fn write(&mut self, _key: &[u8], value: &Value) -> Result<()> {
        Ok(self.0.iter().try_for_each(|mut stream| stream.write_all(value))?)
    }
}

pub(super) fn start(setup: &Setup, member: usize, inbox: Inbox) -> Result<Mesh> {
    let streams = Arc::<[_]>::from(connect_all(setup, member)?);
    let len = setup.value_bytes;
    let mesh = Mesh(streams.clone());
    spawn(move || read(&streams, len, &inbox));
    Ok(mesh)
}

/// Connects to the members with lower numbers, and then accepts the others.
pub(super) fn connect_all(setup: &Setup, member: usize) -> Result<Vec<TcpStream>> {
    let listener = TcpListener::bind((setup.ip_of(member), FIRST_PORT + member as u16))?;
    let mut streams = Vec::new();
    for other in 0..member {
        streams.push(connect_to(setup.ip_of(other), FIRST_PORT + other as u16)?);
    }
    for _ in member + 1..setup.processes {
        let (stream, _) = listener.accept()?;
        stream.set_nodelay(true)?;
        streams.push(stream);
    }
    Ok(streams)
}

/// Returns a poll whose tokens are the positions of the readable `streams`.
pub(super) fn watch<'a>(streams: impl Iterator<Item = &'a TcpStream>) -> Result<Poll> {
    let poll = Poll::new()?;
    for (at, stream) in streams.enumerate() {
        let source = &mut SourceFd(&stream.as_raw_fd());
        poll.registry().register(source, Token(at), Interest::READABLE)?;
    }
    Ok(poll)
}

/// Reads values of `len` bytes. One read empties a socket, because the buffer is far larger than
/// what a run leaves waiting.
fn read(streams: &[TcpStream], len: usize, inbox: &Inbox) -> Result<()> {
    let mut poll = watch(streams.iter())?;
    let mut events = Events::with_capacity(streams.len());
    let mut buffer = vec![0; BUFFER_BYTES * len];
    loop {
        poll.poll(&mut events, None)?;
        for event in &events {
            let mut stream = &streams[event.token().0];
            let count = stream.read(&mut buffer)?;
            let end = count.next_multiple_of(len);
            stream.read_exact(&mut buffer[count..end])?;
            buffer[..end].chunks(len).for_each(|value| inbox.put(value));
        }
    }
}
