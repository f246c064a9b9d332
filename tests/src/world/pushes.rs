//! Pushes on the streams between hosts, and their loss.

use fastrand::Rng;
use plasmid_core::wire::{cluster_hash, short_id};
use plasmid_core::{Answer, Applied, Error, Host, StreamTerms};

use super::streams::Connection;
use super::{World, pick};
use crate::craft::{Craft, push, tag};

/// How a connection uses pushes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pushes {
    /// Whether the initiator and the responder also push the changes of other participants.
    relays: [bool; 2],
    /// The share of the transfers whose pushes are lost, in percent.
    loss: u8,
}

impl Pushes {
    /// Decides whether the pushes that arrive in the next transfer are lost.
    pub(super) fn are_lost(self, rng: &mut Rng) -> bool {
        self.loss > 0 && rng.u8(..100) < self.loss
    }
}

impl World {
    /// Enables pushes at the initiator, at the responder, or at both. None, some or all of the
    /// pushes will be lost.
    pub(super) fn enable_pushes(&mut self, connection: &mut Connection, ends: [bool; 2]) {
        let Connection { hosts, stream, exchange, pushes, .. } = connection;
        let share = self.rng.u8(1..100);
        pushes.loss = pick(&mut self.rng, &[0, 0, share, 100]);
        for end in (0..2).filter(|end| ends[*end]) {
            pushes.relays[end] = self.rng.u8(..3) == 0;
            self.machines[hosts[end]].host.change(|host| {
                if end == 0 {
                    stream.enable_push(host)
                } else {
                    exchange.enable_push(host)
                }
                if pushes.relays[end] {
                    host.set_relaying(true);
                }
            });
        }
    }

    /// Lets the initiator (0) or the responder (1) queue a push, if it has enabled pushes.
    pub(super) fn push(&mut self, connection: &mut Connection, end: usize) {
        let Connection { hosts, stream, exchange, pushes, .. } = connection;
        let peer = &self.machines[hosts[1 - end]].spec;
        let peer = short_id(cluster_hash(&peer.config.cluster), &peer.id);
        self.machines[hosts[end]].host.change(|host| match (end, pushes.relays[end]) {
            (0, false) => stream.push(host),
            (0, true) => {
                stream.push_from(host, |origin| origin != peer);
                if stream.pusher().is_some_and(|pusher| pusher.take_need_for_round()) {
                    stream.gossip();
                }
            }
            (_, false) => exchange.push(host),
            (_, true) => exchange.push_from(host, |origin| origin != peer),
        });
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
