//! Finds out what the peer at the other end of a stream has received from this host.
//!
//! After a complete round, the peer holds everything that this host held when the round began. But
//! if this host has sent the last message, the message can still get lost. The next message of the
//! peer confirms it, because the hosts take turns.

use plasmid_core::Answer;

use crate::error::Error;
use crate::host::Host;

/// The peer of a stream, and the last rounds with it. A round is recorded as the number of calls of
/// [`Host::wait_seen`] that had begun before it, because it concerns these calls only.
#[derive(Debug)]
pub(crate) struct Receipts {
    peer: Option<Vec<u8>>,
    /// The peer is another process with the id of this host.
    has_same_id: bool,
    /// This host sends updates on the stream.
    sends: bool,
    /// The round that has begun.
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

    /// Note the id of the peer, from its first message.
    pub(crate) fn set_peer(&mut self, id: &[u8]) {
        self.peer.get_or_insert_with(|| id.to_vec());
    }

    /// Begin a round, unless one has begun already. Call this before the host's state is read for
    /// the round.
    pub(crate) fn start_round(&mut self, host: &Host) {
        self.current.get_or_insert_with(|| host.waiters().started());
    }

    /// Draw the conclusions from a message of the peer, and from the answer to it.
    pub(crate) fn on_message(&mut self, host: &Host, answer: &Answer) -> Result<(), Error> {
        self.has_same_id |= answer.is_for_twin();
        let complete = self.current.take_if(|_| !answer.asks());
        let confirmed = match answer.message {
            // The peer has sent the last message of the round, so nothing is on its way.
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
