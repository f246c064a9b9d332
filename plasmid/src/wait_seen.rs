//! Waits until other hosts have what this host holds.

use std::sync::Arc;
use std::time::Duration;

use plasmid_core::{MemberState, Participant, Status};

use crate::error::Error;
use crate::host::Host;
use crate::waiters::Waiter;

/// By default, so many other hosts must have it.
const DEFAULT_PEERS: usize = 3;

impl Host {
    /// Wait until other hosts have what this host holds, so that it survives the end of this
    /// process. Other threads must gossip meanwhile.
    ///
    /// * With a `version`, they have this host's own map up to that version, which
    ///   [`set`](Host::set) has returned.
    /// * Without one, they have everything that this host held when the call began, including
    ///   shared keys and the maps of others. Only rounds on streams show that. A round that this
    ///   host begins must be of the mode [`PushPull`](crate::Mode::PushPull), and the next message
    ///   on the same stream confirms it.
    ///
    /// A host counts even if its limits have refused a part of it.
    ///
    /// `peers` is the number of other hosts that must have it, at least one. `None`: three, or all
    /// present ones if there are fewer.
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] after `timeout`. Its text names a host that may not have it.
    /// [`Error::Closed`], [`Error::Forked`], [`Error::Panicked`], and [`Error::Descriptors`] if the
    /// process has too many open files.
    pub fn wait_seen(
        &self,
        version: Option<u64>,
        peers: Option<u64>,
        timeout: Duration,
    ) -> Result<(), Error> {
        let waiting = self.begin_wait_seen(version, peers)?;
        if waiting.wait(Some(timeout), false)? { Ok(()) } else { Err(waiting.timed_out()?) }
    }

    /// Begin what [`wait_seen`](Host::wait_seen) does, for programs in other languages. They must
    /// be able to react to Ctrl-C while they wait.
    #[doc(hidden)]
    pub fn begin_wait_seen(
        &self,
        version: Option<u64>,
        peers: Option<u64>,
    ) -> Result<WaitSeen, Error> {
        self.check_open()?;
        let waiter = self.waiters().register()?;
        // The program's driver may wait for news. It must begin rounds at once.
        self.lock().wake();
        Ok(WaitSeen { host: self.clone(), waiter, version, peers })
    }

    /// Whether a thread waits until other hosts have something. Then rounds must begin at once.
    pub(crate) fn has_waiters(&self) -> bool {
        self.waiters().is_any()
    }
}

/// A call of [`Host::wait_seen`] that has begun.
#[doc(hidden)]
#[derive(Debug)]
pub struct WaitSeen {
    host: Host,
    waiter: Arc<Waiter>,
    version: Option<u64>,
    peers: Option<u64>,
}

impl WaitSeen {
    /// Wait until enough hosts have it. `false`: this did not happen within `timeout`, or a signal
    /// handler has run. A later call continues. `None` waits for ever.
    ///
    /// # Errors
    ///
    /// As [`Host::wait_seen`].
    pub fn wait_or_signal(&self, timeout: Option<Duration>) -> Result<bool, Error> {
        self.wait(timeout, true)
    }

    pub(crate) fn wait(
        &self,
        timeout: Option<Duration>,
        until_signal: bool,
    ) -> Result<bool, Error> {
        self.waiter.waker.wait(timeout, until_signal, || {
            self.host.check_process()?;
            self.waiter.waker.take();
            // A wait that has reached its goal succeeds, even if the host was closed since then.
            let open = self.host.check_open();
            if self.is_seen()? { Ok(true) } else { open.map(|()| false) }
        })
    }

    fn is_seen(&self) -> Result<bool, Error> {
        let have = match self.version {
            Some(version) => self.host.read(|host| host.acked_by(version))? as usize,
            None => self.host.read(|host| self.remaining_holders(host))?,
        };
        Ok(have >= self.needed()?)
    }

    /// The number of hosts that have everything, without those that have left since. These may not
    /// have passed it on.
    fn remaining_holders(&self, host: &plasmid_core::Host) -> usize {
        let stays = |peer: Participant<'_>| {
            let is_stopped = peer.member_state() == MemberState::Stopped;
            peer.status() == Status::Present && !is_stopped
        };
        // A host that has not written anything is unknown, but it is there.
        let holders = self.waiter.holders();
        holders.iter().filter(|id| host.participant(id).is_none_or(stays)).count()
    }

    /// The number of hosts that must have it. This is never 0. So success means that somebody has
    /// it, even if this host does not know any other host yet.
    fn needed(&self) -> Result<usize, Error> {
        let needed = match self.peers {
            Some(peers) => usize::try_from(peers).unwrap_or(usize::MAX),
            None => self.host.read(plasmid_core::Host::others_alive)?.min(DEFAULT_PEERS),
        };
        Ok(needed.max(1))
    }

    /// The error that names a host that may not have it.
    ///
    /// # Errors
    ///
    /// [`Error::Panicked`].
    pub fn timed_out(&self) -> Result<Error, Error> {
        let needed = self.needed()?;
        let thing = match self.version {
            Some(version) => format!("version {version}"),
            None => "everything that this host held".to_owned(),
        };
        let has = |host: &plasmid_core::Host, id: &[u8]| match self.version {
            Some(version) => host.acked_version(id).is_some_and(|acked| acked >= version),
            None => self.waiter.holders().contains(id),
        };
        let (known, missing) = self.host.read(|host| {
            let all = host.view().participants().into_iter();
            let present = all.filter(|peer| peer.status() == Status::Present);
            let ids = present.map(|peer| peer.id().to_vec()).filter(|id| id != host.id());
            let ids: Vec<_> = ids.collect();
            let missing: Vec<_> = ids.iter().filter(|id| !has(host, id)).cloned().collect();
            (ids.len(), missing)
        })?;
        let text = match &missing[..] {
            [] => format!(
                "this host knows {known} other hosts, but {needed} must have {thing}: connect it \
                 to more hosts"
            ),
            [only] => format!("'{}' is not known to have {thing}", only.escape_ascii()),
            [first, others @ ..] => format!(
                "'{}' and {} more are not known to have {thing}",
                first.escape_ascii(),
                others.len()
            ),
        };
        Ok(Error::TimedOut(text))
    }
}

impl Drop for WaitSeen {
    fn drop(&mut self) {
        self.host.waiters().unregister(&self.waiter);
    }
}
