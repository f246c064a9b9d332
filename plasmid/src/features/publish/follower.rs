//! The follower's end: a map that stays equal to a publisher's, across connections and publishers.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use plasmid_core::{Change, Filter, Host, Mode, Rounds, Stream};

use crate::error::Error;
use crate::features::publish::mirror;
use crate::process::new_process;

/// A read-only map of the keys that a [`Publisher`](crate::Publisher) shows.
///
/// A follower does no I/O. Pass it each message of the publisher, and send what
/// [`transmit`](Follower::transmit) returns. After an error or a lost connection, call
/// [`disconnect`](Follower::disconnect), and connect to any publisher of the same keys. The map
/// keeps its values until the new publisher's state has arrived, and then changes in one step.
#[derive(Default)]
pub struct Follower {
    map: BTreeMap<Box<[u8]>, Box<[u8]>>,
    /// The copy of the last publisher's *mirror*: the host that has only the published keys.
    copy: Option<MirrorCopy>,
    /// `None` until the publisher's first message (its greeting) arrives on the current connection.
    stream: Option<Stream>,
}

struct MirrorCopy {
    /// The random number that tells this mirror from others.
    epoch: u64,
    host: Host,
    /// The position in the change feed of `host` up to which the follower's map is updated.
    cursor: Option<Vec<u8>>,
    /// Whether the follower's map may have stale keys for which the change feed reports no delete.
    has_leftovers: bool,
}

impl Follower {
    /// A connection is dead if no message has arrived for this long. A publisher sends at least a
    /// [heartbeat](crate::Subscription::HEARTBEAT).
    pub const TIMEOUT: Duration = Duration::from_secs(15);

    /// Creates a follower without keys.
    pub fn new() -> Self {
        Follower::default()
    }

    /// Handles one message of the publisher. Returns the keys whose values have changed or are
    /// gone.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the other end is no publisher, or violates the protocol. Also
    /// [`Error::Entropy`].
    pub fn receive(&mut self, message: &[u8]) -> Result<Vec<Vec<u8>>, Error> {
        match (&mut self.stream, &mut self.copy) {
            _ if message.is_empty() => {}
            (Some(stream), Some(copy)) => {
                stream.receive(&mut copy.host, message)?;
                if stream.rounds() > 0 {
                    return Ok(copy.update(&mut self.map));
                }
            }
            _ => self.start(mirror::read_greeting(message)?)?,
        }
        Ok(Vec::new())
    }

    /// Opens a stream to the mirror with `epoch`. A known mirror sends only what has changed.
    fn start(&mut self, epoch: u64) -> Result<(), Error> {
        let mut copy = match self.copy.take().filter(|copy| copy.epoch == epoch) {
            Some(copy) => copy,
            None => {
                let host = Host::new(b"follower", new_process()?, mirror::config())?;
                MirrorCopy { epoch, host, cursor: None, has_leftovers: true }
            }
        };
        let mut stream = copy.host.create_stream(Rounds::Many, Mode::Pull);
        stream.enable_push(&mut copy.host);
        stream.gossip();
        self.copy = Some(copy);
        self.stream = Some(stream);
        Ok(())
    }

    /// Returns the message to send to the publisher, or nothing. Call this once after each
    /// [`receive`](Follower::receive).
    pub fn transmit(&mut self) -> Vec<u8> {
        let (Some(stream), Some(copy)) = (&mut self.stream, &mut self.copy) else {
            return Vec::new();
        };
        let mut message = stream.transmit(&mut copy.host, usize::MAX);
        // A follower has no changes to push. This call only starts a gossip round if a push from
        // the publisher has failed, to fetch the missing changes.
        stream.push(&mut copy.host);
        message.extend(stream.transmit(&mut copy.host, usize::MAX));
        message
    }

    /// Forgets the connection. The keys stay.
    pub fn disconnect(&mut self) {
        self.stream = None;
    }

    /// Whether the publisher's state has arrived on the current connection.
    pub fn is_synced(&self) -> bool {
        self.stream.as_ref().is_some_and(|stream| stream.rounds() > 0)
    }

    /// Returns the value of a key.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<&[u8]> {
        self.map.get(key.as_ref()).map(|value| &**value)
    }

    /// Returns the keys with their values, sorted by key.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (&[u8], &[u8])> {
        self.map.iter().map(|(key, value)| (&**key, &**value))
    }
}

impl MirrorCopy {
    /// Brings `map` up to date with this copy. Returns the keys that have changed.
    fn update(&mut self, map: &mut BTreeMap<Box<[u8]>, Box<[u8]>>) -> Vec<Vec<u8>> {
        let filter = Filter { participant: Some(mirror::ID), ..Filter::default() };
        let page = self.host.changes(self.cursor.as_deref(), usize::MAX, filter);
        let mut changed = Vec::new();
        for change in page.list {
            match change {
                Change::Set { key, value, .. }
                    if map.get(key).is_none_or(|old| **old != *value) =>
                {
                    map.insert(key.into(), value.into());
                    changed.push(key.to_vec());
                }
                Change::Delete { key, .. } => {
                    if let Some((key, _)) = map.remove_entry(key) {
                        changed.push(key.into());
                    }
                }
                Change::Replace(_) | Change::Reset => self.has_leftovers = true,
                _ => {}
            }
        }
        self.cursor = Some(page.cursor);
        // Remove stale keys only once the copy is complete. Before, a value may still be under way.
        let copy = self.host.participant(mirror::ID);
        if self.has_leftovers && copy.is_none_or(|copy| copy.is_complete()) {
            self.has_leftovers = false;
            map.retain(|key, _| {
                let is_kept = copy.is_some_and(|copy| copy.get(key).is_some());
                if !is_kept {
                    changed.push(key.to_vec());
                }
                is_kept
            });
        }
        changed
    }
}

impl fmt::Debug for Follower {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Follower")
            .field("keys", &self.map.len())
            .field("is_synced", &self.is_synced())
            .finish_non_exhaustive()
    }
}
