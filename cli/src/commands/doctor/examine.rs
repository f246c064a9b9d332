//! Asks one seed or member for its state and its clock. This changes nothing.

use std::net::SocketAddr;
use std::time::Duration;

use plasmid::{Config, Host, Mode, Trust};

use crate::connection::{Connection, Fault};
use crate::text::now_ms;

/// The newest write of a shared key at one node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Held {
    pub(super) version: u64,
    pub(super) writer: Vec<u8>,
    /// The size of the value. `None` if the key was deleted or has expired.
    pub(super) len: Option<usize>,
}

/// What a node has answered.
#[derive(Clone, Debug)]
pub(super) struct Examined {
    pub(super) id: Vec<u8>,
    pub(super) clock_ahead_ms: Option<i64>,
    pub(super) held: Option<Held>,
    /// Whether the node would confirm a write, which it does only after storing its state.
    pub(super) confirms: bool,
}

#[derive(Clone)]
pub(super) struct Examiner {
    /// The visitor's host.
    pub(super) host: Host,
    pub(super) key: Option<Vec<u8>>,
    pub(super) timeout: Duration,
    pub(super) trust: Trust,
}

impl Examiner {
    pub(super) fn examine(&self, address: SocketAddr) -> Result<Examined, Fault> {
        // Only an empty host learns exactly what the node holds. Without a key, the visitor's host
        // saves the download.
        let host = if self.key.is_some() { self.empty_host()? } else { self.host.clone() };
        let round =
            Connection::open(&host, address, Mode::Pull, self.trust, self.timeout)?.round()?;
        let held = host.read(|host| {
            let write = host.view().shared_write(self.key.as_ref()?)?;
            let has_expired = write.end_ms.is_some_and(|end| now_ms() >= end);
            let value = if has_expired { None } else { write.value };
            let version = write.version;
            let writer = write.writer.to_vec();
            Some(Held { version, writer, len: value.map(<[u8]>::len) })
        })?;
        let connection = Connection::open(&host, address, Mode::PushPull, self.trust, self.timeout);
        let confirms = connection.and_then(|mut connection| connection.round()).is_ok();
        Ok(Examined { id: round.peer, clock_ahead_ms: round.clock_ahead_ms, held, confirms })
    }

    fn empty_host(&self) -> Result<Host, plasmid::Error> {
        let (id, config): (_, Config) =
            self.host.read(|host| (host.id().to_vec(), host.config().clone()))?;
        Host::new(id, config)
    }
}
