//! Pushes on the streams between hosts, and their loss.

use fastrand::Rng;
use plasmid_core::{Answer, Applied, Error, Host, StreamTerms};

use crate::craft::{Craft, push, tag};

/// How a connection uses pushes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pushes {
    /// Whether the initiator and the responder also push the changes of other participants.
    pub(super) relays: [bool; 2],
    /// The share of the transfers whose pushes are lost, in percent.
    pub(super) loss: u8,
}

impl Pushes {
    /// Decides whether the pushes that arrive in the next transfer are lost.
    pub(super) fn are_lost(self, rng: &mut Rng) -> bool {
        self.loss > 0 && rng.u8(..100) < self.loss
    }
}

/// If `frame` is a push, returns the answer to an empty push instead, and leaves the host as it is.
/// So the push is lost, while the other bytes of the stream keep their order and their splits.
pub(super) fn lose(host: &Host, frame: &[u8], terms: StreamTerms) -> Result<Option<Answer>, Error> {
    let mut terms = host.view().stream_terms(terms);
    let bytes = terms.unpack(frame)?;
    let message = terms.decode(&bytes)?;
    if !terms.is_push(&message) {
        return Ok(None);
    }
    let empty = Craft::new(3, message.cluster).section(tag::PUSH, &push(0, &[])).finish();
    Ok(Some(host.view().answer(&terms.decode(&empty)?, Applied::default(), &terms)))
}
