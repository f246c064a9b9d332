//! Waits until a host's state has been replicated to other hosts.

use std::sync::Arc;
use std::time::Duration;

use plasmid_core::{MemberState, Participant, Status};

use crate::error::Error;
use crate::host::Host;
use crate::wait::waiters::Waiter;

/// The number of peers that [`Host::wait_seen`] waits for by default.
const DEFAULT_PEERS: usize = 3;

impl Host {
    /// Waits until other hosts have received this host's data, so that the data outlives this
    /// process. Another thread must gossip meanwhile.
    ///
    /// * With a `version`, as returned by [`set`](Host::set), the data is this host's own map up to
    ///   that version.
    /// * The version of a shared write has the same effect as `None`.
    /// * With `None`, the data is the host's whole state at the time of the call, including shared
    ///   keys and copies of other maps. Only rounds on streams can confirm this. A round that this
    ///   host initiates must use [`PushPull`](crate::Mode::PushPull), and counts when the next
    ///   message arrives on the same stream.
    ///
    /// A peer counts even if it refused part of the data because of its limits.
    ///
    /// `peers` is the number of hosts to wait for. The default is three, or all live hosts if there
    /// are fewer. The call always waits for at least one.
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] after `timeout`, with the id of a host that has not confirmed the data.
    /// [`Error::Descriptors`] if the process has too many open files. [`Error::Closed`],
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn wait_seen(
        &self,
        version: Option<u64>,
        peers: Option<u64>,
        timeout: Duration,
    ) -> Result<(), Error> {
        let waiting = self.begin_wait_seen(version, peers)?;
        if waiting.wait(Some(timeout), false)? { Ok(()) } else { Err(waiting.timed_out()?) }
    }

    /// Starts a [`wait_seen`](Host::wait_seen) without blocking. Language bindings use this to
    /// react to Ctrl-C while they wait.
    #[doc(hidden)]
    pub fn begin_wait_seen(
        &self,
        version: Option<u64>,
        peers: Option<u64>,
    ) -> Result<WaitSeen, Error> {
        self.check_open()?;
        // Peers do not acknowledge single shared writes. The whole state includes the write.
        let version = self.read(|host| version.filter(|at| !host.is_shared_version(*at)))?;
        let waiter = self.waiters().register();
        // Wake the thread that gossips for this host, so that it starts rounds now.
        self.lock().wake();
        Ok(WaitSeen { host: self.clone(), waiter, version, peers, skips_suspects: false })
    }

    /// Makes the pending calls of `wait_seen` check their conditions, also those of event loops.
    pub(crate) fn wake_waiters(&self) {
        if self.waiters().is_any() {
            self.waiters().wake();
            self.lock().changes.wake();
        }
    }

    /// Whether a call of `wait_seen` is pending. If so, rounds should start without delay.
    pub(crate) fn has_waiters(&self) -> bool {
        self.waiters().is_any()
    }
}

/// A pending call of [`Host::wait_seen`].
#[doc(hidden)]
#[derive(Debug)]
pub struct WaitSeen {
    host: Host,
    waiter: Arc<Waiter>,
    version: Option<u64>,
    peers: Option<u64>,
    /// Whether suspects do not count among the live hosts. A closing node does not wait for them.
    pub(crate) skips_suspects: bool,
}

impl WaitSeen {
    /// Waits until enough hosts have confirmed the data. Returns `false` on timeout or after a
    /// signal handler has run, and can then be called again. A `timeout` of `None` waits forever.
    ///
    /// # Errors
    ///
    /// Same as [`Host::wait_seen`].
    pub fn wait_or_signal(&self, timeout: Option<Duration>) -> Result<bool, Error> {
        self.wait(timeout, true)
    }

    pub(crate) fn wait(
        &self,
        timeout: Option<Duration>,
        until_signal: bool,
    ) -> Result<bool, Error> {
        let is_done = || {
            // If enough hosts have confirmed, succeed even if this host has since been closed.
            let open = self.host.check_open();
            if self.is_seen()? { Ok(true) } else { open.map(|()| false) }
        };
        self.host.check_process()?;
        if timeout == Some(Duration::ZERO) {
            return is_done();
        }
        let waker = self.waiter.waker()?;
        waker.wait(timeout, until_signal, || {
            self.host.check_process()?;
            waker.take();
            is_done()
        })
    }

    fn is_seen(&self) -> Result<bool, Error> {
        let have = match self.version {
            Some(version) => self.host.read(|host| host.acked_by(version))? as usize,
            None => self.host.read(|host| self.remaining_holders(host))?,
        };
        Ok(have >= self.needed()?)
    }

    /// Counts the peers that have confirmed the whole state. Peers that have since left or stopped
    /// are excluded, because they may not have forwarded it.
    fn remaining_holders(&self, host: &plasmid_core::Host) -> usize {
        let stays = |peer: Participant<'_>| {
            let is_stopped = peer.member_state() == MemberState::Stopped;
            peer.status() == Status::Present && !is_stopped
        };
        // A peer that has never written is not a known participant, but still counts.
        let holders = self.waiter.holders();
        holders.iter().filter(|id| host.participant(id).is_none_or(stays)).count()
    }

    /// Returns the number of peers that must confirm. It is at least 1, so a host that knows no
    /// peers yet cannot succeed without replicating its data.
    fn needed(&self) -> Result<usize, Error> {
        let needed = match self.peers {
            Some(peers) => usize::try_from(peers).unwrap_or(usize::MAX),
            None => self.host.read(|host| self.live_peers(host))?.min(DEFAULT_PEERS),
        };
        Ok(needed.max(1))
    }

    fn live_peers(&self, host: &plasmid_core::Host) -> usize {
        if !self.skips_suspects {
            return host.others_alive();
        }
        let others = host.view().participants().into_iter().filter(|peer| peer.id() != host.id());
        let present = others.filter(|peer| peer.status() == Status::Present);
        present.filter(|peer| peer.member_state() == MemberState::Alive).count()
    }

    /// Builds the [`Error::TimedOut`] for this wait, which describes the missing confirmations.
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
