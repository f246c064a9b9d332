//! Tracks which rounds the peer of a stream has fully received, for [`Host::wait_seen`].
//!
//! After a complete round, the peer has the state that this host had when the round started. But if
//! this host sent the round's last message, that message may still be lost. The peer's next message
//! confirms its receipt, because the two hosts send in turns.

use plasmid_core::Answer;
use plasmid_core::wire::{Acked, Message};

use crate::error::Error;
use crate::host::Host;

/// The delivery state of one stream.
///
/// A round can satisfy only the calls of [`Host::wait_seen`] that started before it. Each round is
/// therefore recorded as the number of calls that had started by then.
#[derive(Debug, Default)]
pub(crate) struct Receipts {
    peer: Option<Vec<u8>>,
    /// The peer's generation in its last message.
    pub(crate) peer_generation: u64,
    /// Whether the peer is another process with this host's id.
    pub(crate) has_same_id: bool,
    /// The generation in which the peer knew this host's id as present, when it first said so.
    pub(crate) held_generation: Option<u64>,
    /// The generation of this host's id in the peer's last digest or sketch. These do not tell
    /// whether that generation has left.
    pub(crate) shown_generation: Option<u64>,
    /// Whether the peer has opened the stream only to pull.
    pub(crate) is_pulled: bool,
    /// Whether this host sends updates on the stream, as opposed to only pulling.
    sends: bool,
    /// The round in progress, as the number of `wait_seen` calls that started before it.
    current: Option<u64>,
    /// The complete round whose last message the peer has not confirmed yet.
    unconfirmed: Option<u64>,
    pub(crate) arrivals: Arrivals,
}

/// What the messages on a stream have brought since the node last looked.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Arrivals {
    pub(crate) has_round_message: bool,
    pub(crate) has_round_news: bool,
    pub(crate) has_push_news: bool,
    /// Whether a push has brought nothing new.
    pub(crate) has_stale_push: bool,
}

impl Arrivals {
    /// Whether any message has arrived.
    #[cfg(feature = "node")]
    pub(crate) const fn has_message(&self) -> bool {
        self.has_round_message || self.has_push_news || self.has_stale_push
    }

    pub(crate) const fn add(&mut self, answer: &Answer) {
        let (is_push, is_news) = (answer.is_for_push(), answer.is_for_news());
        self.has_round_message |= !is_push;
        self.has_round_news |= !is_push && is_news;
        self.has_push_news |= is_push && is_news;
        self.has_stale_push |= is_push && !is_news;
    }
}

impl Receipts {
    pub(crate) fn new(sends: bool) -> Self {
        Receipts { sends, ..Receipts::default() }
    }

    pub(crate) fn peer(&self) -> Option<&[u8]> {
        self.peer.as_deref()
    }

    /// Records the peer's id, and what it knows of this host's id. Later messages change neither.
    pub(crate) fn set_peer(&mut self, message: &Message<'_>) {
        if self.peer.is_none() {
            (self.peer, self.is_pulled) = (Some(message.sender.id.to_vec()), message.pull);
        }
        self.peer_generation = message.sender.generation;
        let held = message.acked.filter(Acked::is_present).map(|copy| copy.generation);
        self.held_generation = self.held_generation.or(held);
    }

    /// Records the start of a round, unless one is in progress. `waiters` is the number of
    /// `wait_seen` calls that had started before the host's state was read for the round.
    pub(crate) fn start_round(&mut self, waiters: u64) {
        self.current.get_or_insert(waiters);
    }

    /// Records a message from the peer, given this host's answer to it. If the message confirms a
    /// round, notifies the pending calls of `wait_seen`.
    pub(crate) fn on_message(&mut self, host: &Host, answer: &Answer) -> Result<(), Error> {
        self.sends &= !answer.is_for_read_only_peer();
        self.has_same_id |= answer.is_for_twin();
        self.shown_generation = answer.shown_generation();
        let complete = self.current.take_if(|_| !answer.asks());
        let confirmed = match answer.message {
            // The peer sent the round's last message, so nothing is in flight.
            None => complete,
            Some(_) => std::mem::replace(&mut self.unconfirmed, complete),
        };
        if let Some(started) = confirmed
            && let Some(peer) = self.peer().filter(|_| self.sends && host.has_waiters())
            && host.read(|host| host.id() != peer && !host.is_visitor(peer))?
        {
            host.waiters().add_holder(peer, started);
            host.wake_waiters();
        }
        Ok(())
    }
}
