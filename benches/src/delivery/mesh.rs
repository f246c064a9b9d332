//! Members that send each value over bare TCP to every reader.
//!
//! As in a node, the application's threads do not touch the sockets. Each end hands the values over
//! between two threads.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::mem::take;
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, Sender, channel};

use super::Result;
use super::client::{BUFFER_BYTES, Client, Inbox, VALUE_BYTES, Value, connect, spawn};
use super::setup::Setup;

/// The port of member 0. The other members follow.
const FIRST_PORT: u16 = 6400;

pub(super) struct Mesh {
    buffer: Vec<u8>,
    outgoing: Sender<Vec<u8>>,
}

impl Mesh {
    pub(super) fn start(setup: &Setup, member: usize, inbox: Inbox) -> Result<Mesh> {
        let port = |member: usize| FIRST_PORT + member as u16;
        let listener = TcpListener::bind(("127.0.0.1", port(member)))?;
        let (incoming, received) = channel();
        spawn(move || {
            loop {
                let (stream, incoming) = (listener.accept()?.0, incoming.clone());
                spawn(move || receive(stream, &incoming));
            }
        });
        spawn(move || {
            for values in received {
                values.chunks(VALUE_BYTES).for_each(|value| inbox.put(value));
            }
            Ok(())
        });
        let (outgoing, written) = channel();
        if member < setup.writers {
            let readers = (0..setup.processes).filter(|reader| *reader != member);
            let streams = readers.map(|reader| connect(port(reader))).collect::<Result<_>>()?;
            spawn(move || send(&written, streams));
        }
        Ok(Mesh { buffer: Vec::new(), outgoing })
    }
}

impl Client for Mesh {
    fn write(&mut self, _key: &[u8], value: &Value) -> Result<()> {
        self.buffer.extend(value);
        if self.buffer.len() >= BUFFER_BYTES { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<()> {
        if !self.buffer.is_empty() {
            self.outgoing.send(take(&mut self.buffer))?;
        }
        Ok(())
    }
}

/// Sends all values that are waiting in one call for each reader.
fn send(written: &Receiver<Vec<u8>>, mut streams: Vec<TcpStream>) -> Result<()> {
    for mut values in written {
        written.try_iter().for_each(|more| values.extend(more));
        for stream in &mut streams {
            stream.write_all(&values)?;
        }
    }
    Ok(())
}

/// Hands over all values that have arrived from one writer.
fn receive(stream: TcpStream, incoming: &Sender<Vec<u8>>) -> Result<()> {
    let mut reader = BufReader::with_capacity(BUFFER_BYTES, stream);
    while !reader.fill_buf()?.is_empty() {
        let count = (reader.buffer().len() / VALUE_BYTES).max(1);
        let mut values = vec![0; count * VALUE_BYTES];
        reader.read_exact(&mut values)?;
        incoming.send(values)?;
    }
    Ok(())
}
