//! What a member needs from a system: a way to write, and a thread that hands over what it reads.

use std::io::Write as _;
use std::net::{Ipv4Addr, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use std::{process, thread};

use super::clock::{SECOND, now};
use crate::error::Result;

/// The size of the buffers for sockets.
pub(super) const BUFFER_BYTES: usize = 64 * 1024;
/// The maximum time to wait for a server or for other members.
const START_TIMEOUT: u64 = 30 * SECOND;

/// A value has the time of the write in 20 digits, the writer's number in 3 digits, and padding.
pub(super) type Value = [u8];

/// The writing end of a system.
pub(super) trait Client {
    fn write(&mut self, key: &[u8], value: &Value) -> Result<()>;

    /// Sends what `write` has buffered. The writer calls this whenever no further write is due.
    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

pub(super) fn stamp(mut value: &mut Value, writer: usize, time: u64) {
    write!(value, "{time:020}{writer:03}").expect("room for 23 digits");
}

/// A value that a member has read: its writer, the time of the write, and the time since then.
pub(super) type Sample = (u64, u64, u64);

/// The place where a member's reading thread puts its values.
#[derive(Clone)]
pub(super) struct Inbox {
    member: u64,
    samples: Arc<Mutex<Vec<Sample>>>,
}

impl Inbox {
    pub(super) fn new(member: usize) -> Inbox {
        Inbox { member: member as u64, samples: Arc::default() }
    }

    /// Records that the application has a value now. The member's own writes do not count.
    pub(super) fn put(&self, value: &[u8]) {
        let number = |digits: &[u8]| digits.iter().fold(0, |n, d| n * 10 + u64::from(d - b'0'));
        let (written, writer) = (number(&value[..20]), number(&value[20..23]));
        if writer != self.member {
            let age = now() - written;
            self.lock().push((writer, written, age));
        }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Vec<Sample>> {
        self.samples.lock().expect("no thread has panicked")
    }
}

/// Starts a thread. If it fails, the process ends, so that the run fails too.
pub(super) fn spawn(work: impl FnOnce() -> Result<()> + Send + 'static) {
    thread::spawn(move || {
        if let Err(error) = work() {
            eprintln!("a thread of a member has failed: {error}");
            process::exit(1);
        }
    });
}

/// Repeats `attempt` until it succeeds, or returns its last error.
pub(super) fn retry<T>(mut attempt: impl FnMut() -> Result<T>) -> Result<T> {
    let deadline = now() + START_TIMEOUT;
    loop {
        match attempt() {
            Err(_) if now() < deadline => thread::sleep(Duration::from_millis(20)),
            result => return result,
        }
    }
}

/// Connects to a port, as soon as something listens there.
pub(super) fn connect_to(ip: Ipv4Addr, port: u16) -> Result<TcpStream> {
    let stream = retry(|| Ok(TcpStream::connect((ip, port))?))?;
    stream.set_nodelay(true)?;
    Ok(stream)
}
