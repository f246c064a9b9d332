//! The messages of a host that threads share.
//!
//! Each message goes through the same four steps as in the core. The host is locked during the
//! second and the fourth one only, so nobody waits while an answer is written.

use plasmid_core::{Answer, Terms};

use crate::error::Error;
use crate::host::Host;

/// The bytes of a small message.
const SMALL_MESSAGE_BYTES: usize = 16 << 10;

/// A host that knows so few participants compares them within microseconds.
const FEW_PARTICIPANTS: usize = 64;

impl Host {
    /// Begin a round: returns a message of at most `budget` bytes for a random peer. It may get
    /// lost.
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

    /// Receive a message. Returns the answer to send back, which has at most `budget` bytes. With a
    /// budget of 0, there is no answer.
    ///
    /// If the answer says [`again`](Answer::again), the peer has more updates: call
    /// [`initiate`](Host::initiate) at once. Messages may arrive late, twice or in any order.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if these bytes are not a message of this cluster, or if it is too large.
    /// Otherwise as [`initiate`](Host::initiate).
    pub fn receive(&self, message: &[u8], budget: usize) -> Result<Answer, Error> {
        let len = budget.max(message.len());
        if let Some(answer) = self.try_fast_path(len, |host| host.receive(message, budget))? {
            self.waiters().wake();
            return Ok(answer?);
        }
        let terms = self.terms(|view| view.datagram_terms(budget))??;
        self.respond(message, terms, |_| ())
    }

    /// Run `work` while the host stays locked, if that takes only microseconds: the host knows few
    /// participants, and the messages have at most `len` bytes. This is faster than locking the
    /// host twice. `None`: it would take longer.
    fn try_fast_path<R>(
        &self,
        len: usize,
        work: impl FnOnce(&mut plasmid_core::Host) -> R,
    ) -> Result<Option<R>, Error> {
        self.check_open()?;
        if len > SMALL_MESSAGE_BYTES {
            return Ok(None);
        }
        self.lock().write(|host| (host.view().total() <= FEW_PARTICIPANTS).then(|| work(host)))
    }

    /// Begin a round on these terms.
    pub(crate) fn build_syn(&self, terms: &Terms) -> Result<Vec<u8>, Error> {
        let (opening, view) = self.lock().write(|host| (host.begin(terms), host.view().clone()))?;
        Ok(view.syn(&opening, terms))
    }

    /// Handle a message, and count it if it is refused. `meet` gets the id of its sender.
    pub(crate) fn respond(
        &self,
        bytes: &[u8],
        terms: Terms,
        on_sender: impl FnOnce(&[u8]),
    ) -> Result<Answer, Error> {
        let answer = self.handle_message(bytes, terms, on_sender);
        if let Err(Error::Host(error)) = &answer {
            self.lock().write(|host| host.note_refused(error))?;
        }
        answer
    }

    /// Handle a message in four steps: decode, apply, answer, learn.
    fn handle_message(
        &self,
        bytes: &[u8],
        mut terms: Terms,
        on_sender: impl FnOnce(&[u8]),
    ) -> Result<Answer, Error> {
        let lock = self.lock();
        let bytes = terms.unpack(bytes)?;
        let message = terms.decode(&bytes)?;
        on_sender(message.sender.id);
        let mut applied = lock.write(|host| host.prepare(&message))?;
        let mut updates = message.updates().peekable();
        while updates.peek().is_some() {
            // The host is locked for some participants at a time, so that other threads do not wait
            // until all updates are applied.
            lock.write(|host| {
                let mut len = 0;
                while len < SMALL_MESSAGE_BYTES
                    && let Some(next) = updates.next()
                {
                    host.apply_updates(&next, &mut applied);
                    len += next.entries.byte_len();
                }
            })?;
        }
        let view = lock.read(|host| host.view().clone())?;
        lock.yield_if_contended();
        let answer = view.answer(&message, applied, &terms);
        drop(view);
        lock.write(|host| host.learn(&message, &answer))?;
        self.waiters().wake();
        lock.yield_if_contended();
        Ok(answer)
    }
}
