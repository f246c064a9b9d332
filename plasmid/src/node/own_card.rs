//! Publishes the card of this node.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use crate::error::Error;
use crate::host::Host;
use crate::node::card::Card;
use crate::node::limits;

/// The card that this node has published.
#[derive(Debug, Default)]
pub(crate) struct OwnCard {
    card: Mutex<Card>,
    /// The version with which the card was last written.
    version: AtomicU64,
    /// Whether the node is a visitor. A card would make it a member, so it publishes none.
    pub(crate) is_visitor: bool,
}

impl OwnCard {
    /// Publishes `new`, if it differs from the current card or `force` is set. Returns whether it
    /// did. A card that says `stopped` keeps saying so.
    pub(crate) fn update(&self, host: &Host, new: Card, force: bool) -> Result<bool, Error> {
        if self.is_visitor {
            return Ok(false);
        }
        let limits = host.read(|host| limits::changed(&host.config().limits))?;
        // A card that waits for the disk refutes all reports once it is stored. Further copies
        // would only pile up in memory while the disk is full.
        let force = force && !self.is_waiting(host)?;
        // Bypass `Host::change`, because the event loop must not block on the disk. The next tick
        // stores the card.
        let write = |card: &[u8]| {
            host.check_open()?;
            host.lock().write(|host| host.set_card(card))
        };
        let change = |card: &mut Card| {
            *card = Card { is_stopped: card.is_stopped, limits, ..new };
        };
        self.change(force, change, write)
    }

    /// Whether the last card is not visible yet.
    fn is_waiting(&self, host: &Host) -> Result<bool, Error> {
        let visible = host.read(|host| host.participant(host.id()).map(|own| own.max_version()))?;
        Ok(visible.is_some_and(|visible| visible < self.version.load(Ordering::Relaxed)))
    }

    /// Publishes that the node has stopped and may resume later.
    pub(crate) fn stop(&self, host: &Host) -> Result<(), Error> {
        self.change(
            false,
            |card| card.is_stopped = true,
            |card| host.change(|host| host.set_card(card)),
        )
        .map(drop)
    }

    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.card.lock().unwrap_or_else(PoisonError::into_inner).addresses.clone()
    }

    fn change(
        &self,
        force: bool,
        change: impl FnOnce(&mut Card),
        write: impl FnOnce(&[u8]) -> Result<Result<u64, plasmid_core::Error>, Error>,
    ) -> Result<bool, Error> {
        // Hold the mutex while writing: the event loop and a closing thread can both change the
        // card.
        let mut card = self.card.lock().unwrap_or_else(PoisonError::into_inner);
        let mut new = card.clone();
        change(&mut new);
        let is_due = new != *card || force;
        if is_due {
            self.version.store(write(&new.encode())??, Ordering::Relaxed);
            *card = new;
        }
        Ok(is_due)
    }
}
