//! Message handling for the thread-safe host.
//!
//! Each message goes through the core's four steps: decode, apply, answer, learn. Only apply and
//! learn hold the write lock. A message that takes long to build is built from a *view*, an
//! immutable snapshot of the host's state, which needs no lock.

use std::time::Duration;

use plasmid_core::internal::{Access, Terms, take_steps};
use plasmid_core::wire::{Message, ParticipantDelta};
use plasmid_core::{Answer, View};

use crate::error::Error;
use crate::host::Host;
use crate::lock::Lock;

/// The maximum message size for the fast path. Also the approximate number of update bytes that are
/// applied before the lock is released.
const SMALL_MESSAGE_BYTES: usize = 16 << 10;

/// The size of the parts in which one participant's updates are applied, each under its own lock.
const MAX_PART_BYTES: usize = 256 << 10;

/// The maximum number of participants for the fast path. Comparing this many takes microseconds.
const FEW_PARTICIPANTS: usize = 64;

/// The largest own map, in bytes, for which messages are built from a view. A write copies the map
/// while a view exists, and for a larger map that takes longer than waiting for the message.
const MAX_SHARED_OWN_BYTES: usize = 256 << 10;

impl Host {
    /// Starts a round. Returns a message of at most `budget` bytes to send to a random peer.
    /// Delivery need not be reliable.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if `budget` is below 512 bytes, or below 545 bytes if the host has secrets.
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn initiate(&self, budget: usize) -> Result<Vec<u8>, Error> {
        if let Some(syn) = self.try_fast_path(budget, |host| host.initiate(budget))? {
            return Ok(syn?);
        }
        let terms = self.terms(|view| view.syn_terms(budget))??;
        self.build_syn(&terms)
    }

    /// Handles a message from a peer. Returns the answer to send back, which has at most `budget`
    /// bytes. With a budget of 0, there is no answer.
    ///
    /// If [`again`](Answer::again) is set, the peer has more updates: call
    /// [`initiate`](Host::initiate) immediately. Messages may arrive late, twice or in any order.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if `message` is not a valid message of this cluster, or is too large.
    /// Otherwise the same as [`initiate`](Host::initiate).
    pub fn receive(&self, message: &[u8], budget: usize) -> Result<Answer, Error> {
        let len = budget.max(message.len());
        if let Some(answer) = self.try_fast_path(len, |host| host.receive(message, budget))? {
            self.wake_waiters();
            self.report_warnings();
            return Ok(answer?);
        }
        let terms = self.terms(|view| view.datagram_terms(budget))??;
        self.respond(message, terms, |_| ())
    }

    /// Turns flow control on, with the number of writes that the program would like to make. 0
    /// turns it off, which is the default. See [`write_delay`](Host::write_delay).
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn set_writes_per_minute(&self, desired: u64) -> Result<(), Error> {
        self.check_open()?;
        self.lock().write(|host| host.set_writes_per_minute(desired))
    }

    /// The time to wait before the next write, so that rounds in datagrams keep up. It counts from
    /// the last [`tick`](Host::tick), and is zero without flow control. This is only advice: the
    /// host refuses no write.
    ///
    /// ```
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = plasmid::Host::new("sensor", plasmid::Config::default())?;
    /// host.set_writes_per_minute(30)?;
    /// host.set("level", "17")?;
    /// assert_eq!(host.write_delay()?.as_secs(), 2);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn write_delay(&self) -> Result<Duration, Error> {
        self.read(plasmid_core::Host::write_delay)
    }

    /// Runs all of `work` under one write lock, which is faster than locking for each step. Returns
    /// `None` without running it if that could take more than microseconds, because the message
    /// size `len` or the number of participants is too large.
    fn try_fast_path<R>(
        &self,
        len: usize,
        work: impl FnOnce(&mut plasmid_core::Host) -> R,
    ) -> Result<Option<R>, Error> {
        self.check_open()?;
        if len > SMALL_MESSAGE_BYTES {
            return Ok(None);
        }
        self.lock().write(|host| (host.view().held_count() <= FEW_PARTICIPANTS).then(|| work(host)))
    }

    /// Starts a round and returns its first message, the Syn.
    pub(crate) fn build_syn(&self, terms: &Terms) -> Result<Vec<u8>, Error> {
        let mut syn = Vec::new();
        let (opening, view) = self.lock().write(|host| {
            let opening = host.begin(terms);
            let view = view_for_message(host);
            if view.is_none() {
                syn = host.view().syn(&opening, terms);
            }
            (opening, view)
        })?;
        if let Some(view) = view {
            syn = view.syn(&opening, terms);
        }
        Ok(syn)
    }

    /// Handles a message, and counts it if it is refused. Calls `on_decoded` if it is valid.
    pub(crate) fn respond(
        &self,
        bytes: &[u8],
        terms: Terms,
        mut on_decoded: impl FnMut(&Message<'_>),
    ) -> Result<Answer, Error> {
        let is_counted = !terms.is_read_only();
        let answer = self.handle_message(bytes, terms, &mut on_decoded);
        if is_counted && let Err(Error::Host(error)) = &answer {
            self.lock().write(|host| host.note_refused(error))?;
        }
        answer
    }

    /// Decodes a message, and chooses how its steps take the lock.
    fn handle_message(
        &self,
        bytes: &[u8],
        mut terms: Terms,
        on_decoded: &mut dyn FnMut(&Message<'_>),
    ) -> Result<Answer, Error> {
        let lock = self.lock();
        let bytes = terms.unpack(bytes)?;
        let message = terms.decode(&bytes)?;
        on_decoded(&message);
        let is_push = terms.is_push(&message);
        if is_push && bytes.len() <= SMALL_MESSAGE_BYTES {
            let Ok(answer) = lock.write(|host| take_steps(host, &message, &terms))?;
            return Ok(answer);
        }
        let answer = take_steps(&mut BriefLocks { lock, is_push }, &message, &terms)?;
        self.wake_waiters();
        self.report_warnings();
        lock.yield_if_contended();
        Ok(answer)
    }
}

/// Takes the lock anew for each step, and for every few updates. So a large message does not block
/// other threads for long.
struct BriefLocks<'a> {
    lock: &'a Lock,
    /// Whether the message only delivers changes. It gets no answer, so no view is cloned for it.
    is_push: bool,
}

impl Access for BriefLocks<'_> {
    type Error = Error;

    fn write<R>(&mut self, work: impl FnOnce(&mut plasmid_core::Host) -> R) -> Result<R, Error> {
        self.lock.write(work)
    }

    fn write_each(
        &mut self,
        message: &Message<'_>,
        mut work: impl FnMut(&mut plasmid_core::Host, &ParticipantDelta<'_>),
    ) -> Result<(), Error> {
        let mut updates = message.updates().peekable();
        while updates.peek().is_some() {
            self.lock.write(|host| {
                let mut len = 0;
                while len < SMALL_MESSAGE_BYTES
                    && let Some(next) = updates.peek_mut()
                    && let Some(next) = next.split_first(MAX_PART_BYTES).or_else(|| updates.next())
                {
                    work(host, &next);
                    len += next.entries.byte_len();
                }
            })?;
        }
        Ok(())
    }

    fn read<R>(&self, work: impl FnOnce(&View) -> R) -> Result<R, Error> {
        let view =
            self.lock.read(|host| if self.is_push { None } else { view_for_message(host) })?;
        self.lock.yield_if_contended();
        match view {
            Some(view) => Ok(work(&view)),
            None => self.lock.read(|host| work(host.view())),
        }
    }
}

/// Returns a view from which to build a message without the lock. Returns `None` if building it
/// under the lock delays the writers less.
fn view_for_message(host: &plasmid_core::Host) -> Option<View> {
    let view = host.view();
    (view.own_bytes() <= MAX_SHARED_OWN_BYTES).then(|| view.clone())
}
