//! Members that publish and subscribe through Redis or NATS. No publication gets a reply.

use std::io::{BufRead as _, BufReader, BufWriter, Read as _, Write as _};
use std::net::TcpStream;

use super::Result;
use super::client::{BUFFER_BYTES, Client, Inbox, VALUE_BYTES, Value, connect, connect_to, spawn};
use super::setup::Setup;

pub(super) const REDIS_PORT: u16 = 6379;
pub(super) const NATS_PORT: u16 = 4222;

type Reader = BufReader<TcpStream>;

pub(super) struct Publisher {
    stream: BufWriter<TcpStream>,
    /// The bytes that precede each value.
    command: String,
}

impl Publisher {
    fn new(stream: TcpStream, command: String) -> Publisher {
        Publisher { stream: BufWriter::with_capacity(BUFFER_BYTES, stream), command }
    }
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
pub(super) fn redis(setup: &Setup, inbox: Option<Inbox>) -> Result<Publisher> {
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
    Ok(Publisher::new(stream, format!("*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n${bytes}\r\n")))
}

/// Connects to NATS, and subscribes if there is an inbox. The client answers no pings, so the
/// server closes the connection after about four minutes. The run then fails.
pub(super) fn nats(inbox: Option<Inbox>) -> Result<Publisher> {
    let mut stream = connect(NATS_PORT)?;
    stream.write_all(b"CONNECT {\"verbose\":false,\"echo\":false,\"protocol\":1}\r\n")?;
    if let Some(inbox) = inbox {
        stream.write_all(b"SUB c 1\r\nPING\r\n")?;
        let mut reader = BufReader::with_capacity(BUFFER_BYTES, stream.try_clone()?);
        skip_to(&mut reader, "PONG\r\n")?;
        spawn(move || read(reader, &format!("MSG c 1 {VALUE_BYTES}\r\n"), VALUE_BYTES, &inbox));
    }
    Ok(Publisher::new(stream, format!("PUB c {VALUE_BYTES}\r\n")))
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

/// Reads messages, which all have the same header and length. Lines between them are skipped.
fn read(mut reader: Reader, header: &str, bytes: usize, inbox: &Inbox) -> Result<()> {
    let mut message = vec![0; header.len() + bytes + 2];
    while let Some(&first) = reader.fill_buf()?.first() {
        if first != header.as_bytes()[0] {
            reader.skip_until(b'\n')?;
            continue;
        }
        reader.read_exact(&mut message)?;
        let value = message.strip_prefix(header.as_bytes());
        inbox.put(value.ok_or("the server has sent an unexpected message")?);
    }
    Ok(())
}
