//! Tracks which rounds the peer of a stream has fully received, for [`Host::wait_seen`].
//!
//! After a complete round, the peer has the state that this host had when the round started. But if
//! this host sent the round's last message, that message may still be lost. The peer's next message
//! confirms its receipt, because the two hosts send in turns.

use plasmid_core::Answer;

use crate::error::Error;
use crate::host::Host;

/// The delivery state of one stream.
///
/// A round can satisfy only the calls of [`Host::wait_seen`] that started before it. Each round is
/// therefore recorded as the number of calls that had started by then.
#[derive(Debug)]
pub(crate) struct Receipts {
    peer: Option<Vec<u8>>,
    /// Whether the peer is another process with this host's id.
    has_same_id: bool,
    /// Whether this host sends updates on the stream, as opposed to only pulling.
    sends: bool,
    /// The round in progress, as the number of `wait_seen` calls that started before it.
    current: Option<u64>,
    /// The complete round whose last message the peer has not confirmed yet.
    unconfirmed: Option<u64>,
}

impl Receipts {
    pub(crate) const fn new(sends: bool) -> Self {
        Receipts { peer: None, has_same_id: false, sends, current: None, unconfirmed: None }
    }

    pub(crate) fn peer(&self) -> Option<&[u8]> {
        self.peer.as_deref()
    }

    #[cfg(all(feature = "node", unix))]
    pub(crate) const fn has_same_id(&self) -> bool {
        self.has_same_id
    }

    /// Records the peer's id. Only the first call has an effect.
    pub(crate) fn set_peer(&mut self, id: &[u8]) {
        self.peer.get_or_insert_with(|| id.to_vec());
    }

    /// Records the start of a round, unless one is in progress. `waiters` is the number of
    /// `wait_seen` calls that had started before the host's state was read for the round.
    pub(crate) fn start_round(&mut self, waiters: u64) {
        self.current.get_or_insert(waiters);
    }

    /// Records a message from the peer, given this host's answer to it. If the message confirms a
    /// round, notifies the pending calls of `wait_seen`.
    pub(crate) fn on_message(&mut self, host: &Host, answer: &Answer) -> Result<(), Error> {
        self.has_same_id |= answer.is_for_twin();
        let complete = self.current.take_if(|_| !answer.asks());
        let confirmed = match answer.message {
            // The peer sent the round's last message, so nothing is in flight.
            None => complete,
            Some(_) => std::mem::replace(&mut self.unconfirmed, complete),
        };
        if let Some(started) = confirmed
            && let Some(peer) = self.peer().filter(|_| self.sends && host.has_waiters())
            && host.read(|host| host.id() != peer)?
        {
            host.waiters().add_holder(peer, started);
        }
        Ok(())
    }
}
