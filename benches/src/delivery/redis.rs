//! Members that publish and subscribe through Redis. No publication gets a reply.

use std::io::{BufRead as _, BufReader, BufWriter, Read as _, Write as _};
use std::net::TcpStream;

use super::client::{BUFFER_BYTES, Client, Inbox, Value, connect_to, spawn};
use super::setup::Setup;
use crate::error::Result;

const REDIS_PORT: u16 = 6379;

type Reader = BufReader<TcpStream>;

pub(super) struct Publisher {
    stream: BufWriter<TcpStream>,
    /// The bytes that precede each value.
    command: String,
}

impl Client for Publisher {
    fn write(&mut self, _key: &[u8], value: &Value) -> Result<()> {
        self.stream.write_all(self.command.as_bytes())?;
        self.stream.write_all(value)?;
        Ok(self.stream.write_all(b"\r\n")?)
    }

    fn flush(&mut self) -> Result<()> {
        Ok(self.stream.flush()?)
    }
}

/// Connects to Redis, and subscribes if there is an inbox.
pub(super) fn start(setup: &Setup, inbox: Option<Inbox>) -> Result<Publisher> {
    let (bytes, connect) = (setup.value_bytes, |port| connect_to(setup.server, port));
    if let Some(inbox) = inbox {
        // A connection that has subscribed cannot publish.
        let mut reader = BufReader::with_capacity(BUFFER_BYTES, connect(REDIS_PORT)?);
        reader.get_mut().write_all(b"SUBSCRIBE c\r\n")?;
        skip_to(&mut reader, ":1\r\n")?;
        let header = format!("*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n${bytes}\r\n");
        spawn(move || read(reader, &header, bytes, &inbox));
    }
    let mut stream = connect(REDIS_PORT)?;
    stream.write_all(b"CLIENT REPLY OFF\r\n")?;
    let command = format!("*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n${bytes}\r\n");
    Ok(Publisher { stream: BufWriter::with_capacity(BUFFER_BYTES, stream), command })
}

fn skip_to(reader: &mut Reader, last: &str) -> Result<()> {
    let mut line = String::new();
    while line != last {
        line.clear();
        if reader.read_line(&mut line)? == 0 {
            return Err("the server has closed the connection".into());
        }
    }
    Ok(())
}

/// Reads messages, which all have the same header and length.
fn read(mut reader: Reader, header: &str, bytes: usize, inbox: &Inbox) -> Result<()> {
    let mut message = vec![0; header.len() + bytes + 2];
    while !reader.fill_buf()?.is_empty() {
        reader.read_exact(&mut message)?;
        let value = message.strip_prefix(header.as_bytes());
        inbox.put(value.ok_or("the server has sent an unexpected message")?);
    }
    Ok(())
}
