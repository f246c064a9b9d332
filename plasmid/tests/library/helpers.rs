//! Makes hosts and directories, and connects hosts in memory.

use std::fs;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use plasmid::{Config, Error, Exchange, Host, Mode, Rounds, Stream, WaitSeen};

/// A timeout that is long enough even on a heavily loaded machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// Returns `count` seeds for a random test. The variable `SEED` sets the first one, and `SEARCH`
/// multiplies their number.
pub(crate) fn seeds(count: u64) -> Range<u64> {
    let number = |name| std::env::var(name).map_or(1, |text| text.parse().expect("a number"));
    let first = number("SEED");
    first..first + count * number("SEARCH")
}

pub(crate) fn host(id: &str) -> Host {
    Host::new(id, Config::default()).expect("a valid id")
}

/// Runs a round with datagrams of at most `max` bytes.
pub(crate) fn datagram_round(initiator: &Host, responder: &Host, max: usize) -> Result<(), Error> {
    let mut message = Some(initiator.initiate(max)?);
    for host in [responder, initiator].into_iter().cycle() {
        let Some(bytes) = message else { break };
        message = host.receive(&bytes, max)?.message;
    }
    Ok(())
}

/// The two ends of a stream in memory.
pub(crate) struct Connection {
    pub(crate) stream: Stream,
    pub(crate) exchange: Exchange,
}

impl Connection {
    pub(crate) fn new(initiator: &Host, responder: &Host, mode: Mode) -> Self {
        let stream = initiator.create_stream(Rounds::Many, mode).expect("an open host");
        Connection { stream, exchange: responder.exchange(Rounds::Many).expect("an open host") }
    }

    /// Moves up to `max` bytes in each direction. Returns whether there were any.
    pub(crate) fn pass(&mut self, max: usize) -> Result<bool, Error> {
        let request = self.stream.transmit(max)?;
        self.exchange.receive(&request)?;
        let answer = self.exchange.transmit(max)?;
        self.stream.receive(&answer)?;
        Ok(!request.is_empty() || !answer.is_empty())
    }

    /// Runs a complete round.
    pub(crate) fn gossip(&mut self) {
        self.stream.gossip();
        while self.pass(usize::MAX).expect("valid bytes") {}
    }
}

/// Runs a round on a new stream, in pieces of at most `max` bytes.
pub(crate) fn stream_round(initiator: &Host, responder: &Host, max: usize) -> Result<(), Error> {
    let stream = initiator.create_stream(Rounds::One, Mode::PushPull)?;
    let mut connection = Connection { stream, exchange: responder.exchange(Rounds::One)? };
    while !(connection.stream.is_finished() && connection.exchange.is_finished()) {
        connection.pass(max)?;
    }
    Ok(())
}

pub(crate) fn is_seen(waiting: &WaitSeen) -> bool {
    waiting.wait_or_signal(Some(Duration::ZERO)).expect("an open host")
}

/// Returns the path for a test's state file, in an empty directory.
pub(crate) fn new_path(test: &str) -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("library").join(test);
    if directory.exists() {
        fs::remove_dir_all(&directory).expect("a removable directory");
    }
    fs::create_dir_all(&directory).expect("a directory");
    directory.join("a.state")
}
