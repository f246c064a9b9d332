//! Either end of a stream, behind one set of methods.

use plasmid_core::internal::{Pusher, Source};
use plasmid_core::{Mode, Rounds};

use crate::error::Error;
use crate::host::Host;
use crate::receipts::Position;
use crate::transport::stream::{Exchange, Stream};
use crate::wait::delivery::{Arrivals, Delivery};

#[derive(Debug)]
pub(super) enum Endpoint {
    /// This node has opened the connection, and starts each round of gossip on it.
    Initiator(Stream),
    Responder(Exchange),
}

impl Endpoint {
    pub(super) fn initiator(host: &Host, is_unsealed: bool) -> Result<Self, Error> {
        let mut stream = host.create_stream(Rounds::Many, Mode::PushPull)?;
        if is_unsealed {
            stream.stream.unseal();
        }
        stream.enable_push().map(|()| Endpoint::Initiator(stream))
    }

    pub(super) fn responder(host: &Host) -> Result<Self, Error> {
        let mut exchange = host.exchange(Rounds::Many)?;
        exchange.enable_push().map(|()| Endpoint::Responder(exchange))
    }

    pub(super) const fn delivery(&self) -> &Delivery {
        match self {
            Endpoint::Initiator(Stream { delivery, .. })
            | Endpoint::Responder(Exchange { delivery, .. }) => delivery,
        }
    }

    /// Records that the peer holds all that this host had at the moment `position`.
    pub(super) fn confirm(&mut self, position: Position) -> Result<(), Error> {
        let (Endpoint::Initiator(Stream { host, delivery, .. })
        | Endpoint::Responder(Exchange { host, delivery, .. })) = self;
        delivery.decide(host, position, &[])
    }

    pub(super) const fn rounds(&self) -> u64 {
        match self {
            Endpoint::Initiator(stream) => stream.rounds(),
            Endpoint::Responder(exchange) => exchange.rounds(),
        }
    }

    /// The number of rounds that were cut short.
    pub(super) const fn cut_rounds(&self) -> u64 {
        match self {
            Endpoint::Initiator(stream) => stream.stream.cut_rounds(),
            Endpoint::Responder(exchange) => exchange.exchange.cut_rounds(),
        }
    }

    const fn is_within_message(&self) -> bool {
        match self {
            Endpoint::Initiator(stream) => stream.stream.is_within_message(),
            Endpoint::Responder(exchange) => exchange.exchange.is_within_message(),
        }
    }

    pub(super) const fn pusher(&self) -> Option<&Pusher> {
        match self {
            Endpoint::Initiator(stream) => stream.stream.pusher_ref(),
            Endpoint::Responder(exchange) => exchange.exchange.pusher_ref(),
        }
    }

    pub(super) fn pusher_mut(&mut self) -> Option<&mut Pusher> {
        match self {
            Endpoint::Initiator(stream) => stream.stream.pusher(),
            Endpoint::Responder(exchange) => exchange.exchange.pusher(),
        }
    }

    pub(super) fn receive(&mut self, bytes: &[u8]) -> (Arrivals, Result<(), Error>) {
        let (result, delivery) = match self {
            Endpoint::Initiator(it) => (it.receive(bytes), &mut it.delivery),
            Endpoint::Responder(it) => (it.receive(bytes), &mut it.delivery),
        };
        let arrivals = std::mem::take(&mut delivery.arrivals);
        (Arrivals { is_within_message: self.is_within_message(), ..arrivals }, result)
    }

    /// Queues a push with the changes from the sources that `wants` accepts. Returns whether
    /// changes remain.
    pub(super) fn push(&mut self, wants: impl Fn(Source) -> bool) -> Result<bool, Error> {
        match self {
            Endpoint::Initiator(Stream { host, stream, .. }) => host.lock().write(|host| {
                stream.push_along(host, wants);
                stream.pusher_ref().is_some_and(|pusher| pusher.has_changes(host))
            }),
            Endpoint::Responder(Exchange { host, exchange, .. }) => host.lock().write(|host| {
                exchange.push_along(host, wants);
                exchange.pusher_ref().is_some_and(|pusher| pusher.has_changes(host))
            }),
        }
    }

    /// Takes the messages that wait to be sent.
    pub(super) fn transmit(&mut self) -> Result<Vec<u8>, Error> {
        match self {
            Endpoint::Initiator(stream) => stream.transmit_queued(usize::MAX),
            Endpoint::Responder(exchange) => Ok(exchange.exchange.transmit(usize::MAX)),
        }
    }
}
