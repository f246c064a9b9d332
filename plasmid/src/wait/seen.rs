//! Waits until a host's state has been replicated to other hosts.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use plasmid_core::Status;

use crate::error::{Error, InvalidOption};
use crate::host::Host;
use crate::receipts::Receipts;
use crate::receipts::goal::{Confirmations, Goal};
use crate::receipts::quorum::Quorum;
use crate::sys::Sleep;
use crate::wait::deadline::WaitDeadline;
use crate::wait::objection::{exceeded, explain, likely_limit};
use crate::wake::signal::Signal;

/// The most members that an error names.
const MAX_NAMES: usize = 5;

impl Host {
    /// Waits until other hosts have received this host's data, so that the data outlives this
    /// process. Another thread must gossip meanwhile.
    ///
    /// * With a `version`, as returned by [`set`](Host::set), the data is this host's own map up to
    ///   that version.
    /// * The version of a shared write has the same effect as `None`.
    /// * With `None`, the data is the host's whole state at the time of the call, including shared
    ///   keys and copies of other maps. Without a node or a gossiper, only rounds on streams
    ///   can confirm this. A round that this host initiates must use
    ///   [`PushPull`](crate::Mode::PushPull). If the peer lacked something in it, it counts after
    ///   the next round on the same stream.
    ///
    /// A peer does not count if it refuses a write of this host. If the host has replaced and
    /// removed values that a peer lacked, that peer counts only when it has caught up.
    ///
    /// `peers` is the number of hosts to wait for. The default is three, or all live hosts if there
    /// are fewer. The call always waits for at least one. By default, a node also waits for another
    /// machine while one is alive. [`wait_seen_by`](Host::wait_seen_by) can demand more.
    ///
    /// A wait that has timed out or was cancelled goes on for ten seconds. A call with the same
    /// `version` and `peers` then continues it, so repeated short waits end as one long wait does.
    /// A wait for the whole state starts anew if this host has written meanwhile. An event loop
    /// that keeps writing uses [`begin_wait_seen`](Host::begin_wait_seen).
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] after `timeout`, with the id of a host that has not confirmed the data.
    /// [`Error::Refused`] as soon as refusals leave too few hosts.
    /// [`Error::Descriptors`] if the process has too many open files. [`Error::Closed`],
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn wait_seen(
        &self,
        version: Option<u64>,
        peers: Option<u64>,
        timeout: Duration,
    ) -> Result<(), Error> {
        self.wait_seen_by(version, counted(peers), timeout)
    }

    /// Like [`wait_seen`](Host::wait_seen), but can also wait for other machines, or for all live
    /// members.
    ///
    /// # Errors
    ///
    /// Same as [`wait_seen`](Host::wait_seen). [`Error::Option`] if `quorum` needs machines, and
    /// the host has no node.
    pub fn wait_seen_by(
        &self,
        version: Option<u64>,
        quorum: Quorum,
        timeout: Duration,
    ) -> Result<(), Error> {
        let waiting = self.begin_wait_seen_by(version, quorum)?;
        if waiting.wait(Some(timeout), false)? { Ok(()) } else { Err(waiting.timed_out()?) }
    }

    /// Starts a [`wait_seen`](Host::wait_seen) without blocking. An event loop keeps the result,
    /// and calls [`WaitSeen::wait_or_signal`] with a timeout of zero whenever the host's
    /// [`News`](crate::News) is signalled.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn begin_wait_seen(
        &self,
        version: Option<u64>,
        peers: Option<u64>,
    ) -> Result<WaitSeen, Error> {
        self.begin_wait_seen_by(version, counted(peers))
    }

    /// Starts a [`wait_seen_by`](Host::wait_seen_by) without blocking.
    ///
    /// # Errors
    ///
    /// Same as [`begin_wait_seen`](Host::begin_wait_seen). [`Error::Option`] if `quorum` needs
    /// machines, and the host has no node.
    pub fn begin_wait_seen_by(
        &self,
        version: Option<u64>,
        quorum: Quorum,
    ) -> Result<WaitSeen, Error> {
        self.check_open()?;
        if quorum.machines > 0 && self.receipts().machine.is_none() {
            let text = "only a node knows the machines of its peers: leave out `machines`";
            return Err(InvalidOption(text.into()).into());
        }
        let quorum = quorum.with_second_machine();
        let goal = self.read(|host| match version {
            // Peers do not acknowledge single shared writes. Those need the whole state.
            Some(at) if !host.is_shared_version(at) => Goal { version, ..Goal::new(quorum) },
            _ => Goal { writes: Some(self.waiters().writes()), ..Goal::new(quorum) },
        })?;
        let mut waiting = match self.waiters().resume(&goal) {
            Some(detached) => self.wait_for(detached),
            None => self.announce_wait(goal),
        };
        *waiting.may_be_repeated.get_mut() = true;
        Ok(waiting)
    }

    /// Starts a wait for the whole state, in which members with a disk confirm only what they have
    /// stored. It needs `all` live members, or as many as `wait_seen` does by default.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] and [`Error::Forked`].
    #[cfg(feature = "node")]
    #[doc(hidden)]
    pub fn begin_wait_stored(&self, all: bool) -> Result<WaitSeen, Error> {
        self.begin_wait_stored_by(if all { Quorum::default().all_peers() } else { counted(None) })
    }

    /// Like [`begin_wait_stored`](Host::begin_wait_stored), for any quorum.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] and [`Error::Forked`].
    #[cfg(feature = "node")]
    #[doc(hidden)]
    pub fn begin_wait_stored_by(&self, quorum: Quorum) -> Result<WaitSeen, Error> {
        self.check_open()?;
        Ok(self.announce_wait(Goal { wants_store: true, ..Goal::new(quorum) }))
    }

    /// Starts a wait, and wakes the thread that gossips for this host, so that it asks the peers.
    fn announce_wait(&self, goal: Goal) -> WaitSeen {
        let waiting = self.begin_wait(goal);
        self.lock().wakeups.wake_node();
        self.lock().wakeups.wake_readers();
        waiting
    }

    pub(crate) fn begin_wait(&self, goal: Goal) -> WaitSeen {
        self.wait_for(self.waiters().register(goal))
    }

    fn wait_for(&self, goal: Arc<Goal>) -> WaitSeen {
        let signal = self.lock().wakeups.add_wait();
        WaitSeen { host: self.clone(), goal, signal, may_be_repeated: AtomicBool::new(false) }
    }

    /// Runs a query on the *receipts*, which record how much of this host's state each peer holds.
    pub(crate) fn query<R>(
        &self,
        query: impl FnOnce(&plasmid_core::Host, &Receipts) -> R,
    ) -> Result<R, Error> {
        self.read(|host| query(host, &self.receipts()))
    }

    /// Makes the pending calls of `wait_seen` check their conditions, also those of event loops.
    pub(crate) fn wake_waiters(&self) {
        if self.waiters().is_any() {
            self.lock().wakeups.on_confirmation();
        }
    }
}

fn counted(peers: Option<u64>) -> Quorum {
    peers.map_or_else(Quorum::default, |count| Quorum::default().peers(count))
}

/// A pending call of [`Host::wait_seen`]. If it is dropped without a result, the next such call
/// can continue it.
#[derive(Debug)]
pub struct WaitSeen {
    host: Host,
    goal: Arc<Goal>,
    signal: Arc<Signal>,
    /// Whether the program has begun the wait, and has no result yet. It may then ask again.
    may_be_repeated: AtomicBool,
}

/// The answers to a [`WaitSeen`] so far.
#[doc(hidden)]
#[derive(Debug)]
#[non_exhaustive]
pub struct Answers {
    /// The number of peers that have confirmed.
    pub confirmed: usize,
    /// The number of other machines on which a peer has confirmed, if the wait asks for any.
    pub machines: usize,
    /// The number of further machines on which a peer must confirm.
    pub missing_machines: usize,
    /// A sentence about each peer that has refused a write, or cannot store it.
    pub objections: Vec<String>,
    /// Whether any peer has refused a write.
    pub is_refused: bool,
    /// The ids of the live members that have not answered.
    pub unanswered: Vec<Vec<u8>>,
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
        let result = self.block(timeout, until_signal);
        if result != Ok(false) {
            self.may_be_repeated.store(false, Ordering::Relaxed);
        }
        result
    }

    fn block(&self, timeout: Option<Duration>, until_signal: bool) -> Result<bool, Error> {
        let deadline = WaitDeadline::after(timeout);
        let mut is_interrupted = false;
        loop {
            self.host.check_process()?;
            self.signal.take();
            // If enough hosts have confirmed, succeed even if this host has since been closed.
            let open = self.host.check_open();
            if self.is_seen()? {
                return Ok(true);
            }
            open?;
            if deadline.has_passed() || is_interrupted && until_signal {
                return Ok(false);
            }
            is_interrupted = self.signal.sleep(deadline.left())? == Sleep::Interrupted;
        }
    }

    pub(crate) fn goal(&self) -> &Goal {
        &self.goal
    }

    pub(crate) fn confirmations(&self) -> Result<Confirmations, Error> {
        self.host.query(|host, receipts| self.goal().confirmations(host, receipts))
    }

    fn is_seen(&self) -> Result<bool, Error> {
        let count = self.confirmations()?;
        if count.has_failed {
            let mut objections = count.objections.iter();
            let limit =
                self.host.read(|host| objections.find_map(|(id, it)| exceeded(host, id, *it)))?;
            let limit = limit.map(|limit| (limit.name, limit.size, limit.max));
            let likely_limit = self.host.read(|host| {
                count.objections.iter().find_map(|(id, it)| likely_limit(host, id, *it))
            })?;
            let text = self.answers()?.objections.join("; ");
            return Err(Error::Refused { text, limit, likely_limit });
        }
        Ok(count.is_met())
    }

    /// Returns the answers so far.
    ///
    /// # Errors
    ///
    /// [`Error::Panicked`].
    #[doc(hidden)]
    pub fn answers(&self) -> Result<Answers, Error> {
        self.host.query(|host, receipts| {
            let count = self.goal().confirmations(host, receipts);
            let objections = count.objections.iter().map(|(id, it)| explain(host, id, *it));
            let unanswered = self.goal().unanswered(host, receipts).into_iter().map(Vec::from);
            Answers {
                confirmed: count.holders,
                machines: count.machines.len(),
                missing_machines: count.missing_machines,
                objections: objections.collect(),
                is_refused: count.is_refused(),
                unanswered: unanswered.collect(),
            }
        })
    }

    /// Builds the [`Error::TimedOut`] for this wait, which describes the missing confirmations.
    ///
    /// # Errors
    ///
    /// [`Error::Panicked`].
    pub fn timed_out(&self) -> Result<Error, Error> {
        let goal = self.goal();
        let count @ Confirmations { needed, .. } = &self.confirmations()?;
        let thing = match goal.version {
            Some(version) => format!("version {version}"),
            None => "everything that this host held".to_owned(),
        };
        let (known, missing) = self.host.query(|host, receipts| {
            let all = host.view().participants().into_iter();
            let present = all.filter(|peer| peer.status() == Status::Present);
            let ids: Vec<_> = present.map(|peer| peer.id()).filter(|id| *id != host.id()).collect();
            let missing = ids.iter().filter(|id| goal.verdict(host, receipts, id).is_none());
            (ids.len(), missing.map(|id| id.to_vec()).collect::<Vec<_>>())
        })?;
        let is_accepted = self.host.read(|host| host.is_accepted_in(host.generation()))?;
        let text = match &missing[..] {
            _ if !is_accepted => "the peers ignore the own keys of this host for now, because it \
                                  was evicted, or because another process has its id"
                .into(),
            _ if count.is_searching => {
                "this member is not ready, so it may not know all others".into()
            }
            _ if count.missing_machines > 0 => format!(
                "nodes on {} other machines are known to have {thing}, but {} must: check that \
                 such nodes run, and can be reached",
                count.machines.len(),
                goal.quorum.machines
            ),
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
        let mut parts = vec![text];
        parts.extend(self.out_of_reach(&missing)?);
        parts.extend(self.answers()?.objections);
        Ok(Error::TimedOut(parts.join("; ")))
    }

    /// Returns a sentence about those `missing` members that the host's gossiper cannot call.
    fn out_of_reach(&self, missing: &[Vec<u8>]) -> Result<Option<String>, Error> {
        let mut names = Vec::new();
        self.host.query(|host, receipts| {
            for id in missing {
                if receipts.out_of_reach.contains(&host.view().short_id(id)) {
                    names.push(format!("'{}'", id.escape_ascii()));
                }
            }
        })?;
        if names.is_empty() {
            return Ok(None);
        }
        if names.len() > MAX_NAMES {
            let rest = names.split_off(MAX_NAMES).len();
            names.push(format!("and {rest} more"));
        }
        Ok(Some(format!(
            "this host cannot call {}, as when NAT or a firewall is in the way, and a member \
             confirms only to its callers: wait for fewer `peers`, which pass the data on",
            names.join(", ")
        )))
    }
}

impl Drop for WaitSeen {
    fn drop(&mut self) {
        if self.host.is_inherited() {
            // A thread of the parent may have held the lock of the waiters during the fork.
            return;
        }
        if *self.may_be_repeated.get_mut() {
            self.host.waiters().detach(self.goal.clone());
        } else {
            self.host.waiters().unregister(&self.goal);
        }
    }
}
