//! Publishes the card of this node.

use crate::error::Error;
use crate::host::Host;
use crate::node::card::Card;
use crate::node::limits;

/// Ignores the errors after which the host can still gossip: it has left, or its file has failed.
/// The node must keep running, so that peers receive the host's last changes.
pub(super) fn ignore_nonfatal(result: Result<(), Error>) -> Result<(), Error> {
    match result {
        Err(Error::Host(_) | Error::File { .. }) => Ok(()),
        result => result,
    }
}

/// The card that this node has published. A host with a file shows it after the next sync.
#[derive(Debug, Default)]
pub(super) struct OwnCard {
    card: Card,
}

impl OwnCard {
    pub(super) const fn card(&self) -> &Card {
        &self.card
    }

    /// Publishes `new`, if it differs from the current card. Returns whether it did. A card that
    /// says `stopped` keeps saying so.
    pub(super) fn update(&mut self, host: &Host, new: Card) -> Result<bool, Error> {
        let limits = host.read(|host| limits::changed(&host.config().limits))?;
        let new = Card { is_stopped: self.card.is_stopped, limits, ..new };
        let is_due = new != self.card;
        if is_due {
            self.write(host, new)?;
        }
        Ok(is_due)
    }

    /// Publishes that the node has stopped and may resume later.
    pub(super) fn stop(&mut self, host: &Host) -> Result<(), Error> {
        self.write(host, Card { is_stopped: true, ..self.card.clone() })
    }

    /// Bypasses `Host::change`, which would wait for the disk.
    fn write(&mut self, host: &Host, card: Card) -> Result<(), Error> {
        host.check_open()?;
        host.lock().write(|host| host.set_card(&card.encode()))??;
        self.card = card;
        Ok(())
    }
}
