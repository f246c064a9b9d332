//! Copies the published keys of a host into the *mirror*: a second host, which followers read.

use std::collections::BTreeSet;
use std::fmt;

use plasmid_core::{Batch, Rounds};

use crate::error::Error;
use crate::features::publish::mirror;
use crate::features::publish::selection::{Changed, Entry, Selection};
use crate::features::publish::subscription::Subscription;
use crate::host::Host;
use crate::process::new_process;

/// The bytes that an update needs besides its key and value, roughly.
const UPDATE_BYTES: usize = 32;

/// The mirror is not compacted to save fewer bytes than this.
const MIN_GARBAGE_BYTES: usize = 16 << 10;

/// Shows the keys with a prefix to [followers](crate::Follower) that are not trusted.
///
/// Followers see one map. It has the shared keys, and the own keys of all members that have not
/// failed or stopped. They see no other key, no member's id or address, and no secret. If a key has
/// several values, they see the shared one, or else that of the member with the lowest id.
///
/// A publisher does no I/O. Call [`update`](Publisher::update) when the host has
/// [news](Host::news), and [`accept`](Publisher::accept) for each connection.
///
/// ```
/// # use std::time::Duration;
/// # use plasmid::{Config, Follower, Host, Publisher};
/// # fn main() -> Result<(), plasmid::Error> {
/// let host = Host::new("a", Config::default())?;
/// host.set("flags/sale", "on")?;
/// host.set("password", "hunter2")?;
/// let publisher = Publisher::new(&host, "flags/")?;
///
/// let (mut subscription, mut follower) = (publisher.accept()?, Follower::new());
/// while !follower.is_synced() {
///     // In a program, these messages cross a connection.
///     follower.receive(&subscription.transmit(Duration::ZERO)?)?;
///     subscription.receive(&follower.transmit())?;
/// }
/// assert_eq!(follower.get("flags/sale"), Some(&b"on"[..]));
/// assert_eq!(follower.get("password"), None);
/// # Ok(())
/// # }
/// ```
pub struct Publisher {
    source: Host,
    selection: Selection,
    mirror: Host,
    epoch: u64,
    usage: Usage,
}

/// The size of the mirror's log, in bytes.
#[derive(Debug, Default)]
struct Usage {
    live: usize,
    /// The replaced values and the tombstones.
    garbage: usize,
}

impl Publisher {
    /// Publishes the keys of `host` that start with `prefix`. For a node, wait until it is ready
    /// before you accept followers. Otherwise they would see their keys vanish and return.
    ///
    /// # Errors
    ///
    /// Same as [`update`](Publisher::update), and [`Error::Closed`] and [`Error::Entropy`].
    pub fn new(host: &Host, prefix: impl AsRef<[u8]>) -> Result<Self, Error> {
        host.check_open()?;
        let process = new_process()?;
        let mut publisher = Publisher {
            source: host.clone(),
            selection: Selection::new(prefix.as_ref()),
            mirror: plasmid_core::Host::new(mirror::ID, process, mirror::config())?.into(),
            epoch: process.nonce,
            usage: Usage::default(),
        };
        publisher.update()?;
        Ok(publisher)
    }

    /// Reads the host's change feed to its end. Returns whether a published key has changed. If so,
    /// call [`Subscription::transmit`] on every subscription. This also works after the host is
    /// closed, so that followers get its last changes.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the published keys exceed 1 GiB. Followers then lack changes, so close
    /// their connections. Also [`Error::Forked`] and [`Error::Panicked`].
    pub fn update(&mut self) -> Result<bool, Error> {
        self.source.check_process()?;
        let changed = self.selection.read(&self.source)?;
        if changed.groups.is_empty() && !changed.is_whole {
            return Ok(false);
        }
        let written = self.mirror.change(|mirror| self.usage.write(mirror, changed))?;
        Ok(written.inspect_err(|_| self.selection.restart())?)
    }

    /// Starts to serve one connection.
    ///
    /// # Errors
    ///
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn accept(&self) -> Result<Subscription, Error> {
        let mut exchange = self.mirror.read_only_exchange(Rounds::Many)?;
        exchange.enable_push()?;
        Ok(Subscription::new(exchange, mirror::greeting(self.epoch)))
    }

    /// Returns a warning if, since the last call, followers have seen only one of several values of
    /// a key. Show it to the operator.
    pub fn take_warning(&mut self) -> Option<String> {
        self.selection.clash.take().map(|key| {
            format!(
                "the published key \"{}\" has different values in several maps, and followers see \
                 only one of them. Make it a shared key alone, or put the member's name into it",
                key.escape_ascii()
            )
        })
    }
}

impl Usage {
    /// Writes the values that differ into the mirror. Returns whether there were any.
    fn write(
        &mut self,
        mirror: &mut plasmid_core::Host,
        Changed { mut groups, is_whole }: Changed,
    ) -> Result<bool, plasmid_core::Error> {
        let version = |mirror: &plasmid_core::Host| {
            mirror.participant(mirror::ID).map(|own| own.max_version())
        };
        let before = version(mirror);
        // Compact before the writes, while fast followers have all updates. A follower that is
        // behind at a compaction needs an extra repair.
        if self.garbage > self.live.max(MIN_GARBAGE_BYTES) {
            mirror.compact(None)?;
            self.garbage = 0;
        }
        if is_whole {
            let kept: BTreeSet<_> = groups.iter().flatten().map(|(key, _)| &**key).collect();
            let held = mirror.participant(mirror::ID).into_iter().flat_map(|own| own.entries());
            let gone = held.filter(|entry| !kept.contains(entry.key));
            let gone: Vec<_> = gone.map(|entry| vec![(entry.key.into(), None)]).collect();
            groups.splice(..0, gone);
        }
        for group in groups {
            self.write_group(mirror, &group)?;
        }
        Ok(version(mirror) != before)
    }

    fn write_group(
        &mut self,
        mirror: &mut plasmid_core::Host,
        group: &[Entry],
    ) -> Result<(), plasmid_core::Error> {
        let mut batch = Batch::new();
        let Usage { mut live, mut garbage } = *self;
        for (key, value) in group {
            let old = mirror.get(key);
            let new = value.as_deref();
            if old == new {
                continue;
            }
            let size = |value: &[u8]| key.len() + value.len() + UPDATE_BYTES;
            live = live + new.map_or(0, size) - old.map_or(0, size);
            garbage += old.map_or(0, size);
            match new {
                Some(value) => batch.set(key, value),
                None => batch.delete(key),
            };
        }
        mirror.commit(&batch)?;
        self.live = live;
        self.garbage = garbage;
        Ok(())
    }
}

impl fmt::Debug for Publisher {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Publisher").field("usage", &self.usage).finish_non_exhaustive()
    }
}
