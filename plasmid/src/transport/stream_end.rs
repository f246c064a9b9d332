//! Either end of a byte stream, for the thread-safe host. It is the one way by which the bytes of a
//! stream reach that host, also those of a node.

use plasmid_core::Answer;
use plasmid_core::internal::{Endpoint, RoundEnd, StreamTerms, Terms};

use crate::error::Error;
use crate::host::Host;
use crate::receipts::Position;
use crate::wait::delivery::Delivery;

/// What a message of a round says about the updates that this host still lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rest {
    /// Nothing follows.
    None,
    /// The peer has compared only a part of the states, and has sent all that it has found.
    Unknown,
    /// The peer has omitted updates, and this host asks for them.
    Asked,
    /// Likewise, but this host does not ask for them.
    Declined,
}

/// What some received bytes have brought.
#[derive(Debug, Default)]
pub(crate) struct Arrivals {
    pub(crate) has_message: bool,
    pub(crate) has_news: bool,
    /// Whether a round has brought news. The other messages are *pushes*.
    pub(crate) has_round_news: bool,
    /// Set if there was a message of a round. It describes the last one.
    pub(crate) rest: Option<Rest>,
    pub(crate) round_ends: Vec<RoundEnd>,
}

#[derive(Debug)]
pub(crate) struct StreamEnd {
    pub(crate) host: Host,
    pub(crate) endpoint: Endpoint,
    pub(crate) delivery: Delivery,
}

impl StreamEnd {
    pub(crate) fn enable_push(&mut self) -> Result<(), Error> {
        self.host.check_open()?;
        self.host.lock().write(|host| self.endpoint.enable_push(host))
    }

    /// Passes each complete message to the host. Returns what they have brought, even after an
    /// error.
    pub(crate) fn receive(&mut self, bytes: &[u8]) -> (Arrivals, Result<(), Error>) {
        let mut arrivals = Arrivals::default();
        let result = self.receive_messages(bytes, &mut arrivals);
        // The other errors last, because the host is closed, inherited or poisoned.
        if let Err(Error::Host(error)) = result {
            self.endpoint.fail(error);
        }
        (arrivals, result)
    }

    fn receive_messages(&mut self, mut bytes: &[u8], arrivals: &mut Arrivals) -> Result<(), Error> {
        self.host.terms(|_| ())?;
        while let Some((message, terms)) = self.endpoint.next_message(&mut bytes)? {
            let (answer, rest) = self.respond(&message, terms)?;
            arrivals.has_message = true;
            arrivals.has_news |= answer.is_for_news();
            if !answer.is_for_push() || answer.is_cut() {
                arrivals.has_round_news |= answer.is_for_news();
                arrivals.rest = Some(rest);
            }
            arrivals.round_ends.extend(self.endpoint.on_answer(answer)?);
        }
        Ok(())
    }

    /// Lets the host answer one message, and notes what that shows of the peer.
    fn respond(&mut self, message: &[u8], terms: StreamTerms) -> Result<(Answer, Rest), Error> {
        let (terms, position) = self.terms_and_position(terms)?;
        let mut rest = Rest::None;
        let mut answer = self.host.respond(message, terms, |decoded| {
            self.delivery.set_peer(decoded);
            if let Some(more) = decoded.more.filter(|more| more.from.is_some()) {
                rest = if more.left > 0 { Rest::Asked } else { Rest::Unknown };
            }
        })?;
        self.delivery.on_message(&self.host, position, &mut answer)?;
        let rest = if answer.declines() { Rest::Declined } else { rest };
        Ok((answer, rest))
    }

    /// Queues a push with the host's own new changes, if pushes are enabled.
    pub(crate) fn push_own(&mut self) -> Result<(), Error> {
        if self.endpoint.pusher().is_none() {
            return Ok(());
        }
        self.host.check_open()?;
        self.host.lock().write(|host| self.endpoint.push_own(host))
    }

    /// Starts the round that is due, if any, and takes up to `max` of the bytes that wait.
    pub(crate) fn transmit(&mut self, max: usize) -> Result<Vec<u8>, Error> {
        if max > 0
            && let Some(terms) = self.endpoint.due_round()
        {
            let (terms, position) = self.terms_and_position(terms)?;
            self.delivery.start_round(position);
            self.endpoint.start_round(&self.host.build_syn(&terms)?);
        }
        Ok(self.endpoint.transmit(max))
    }

    /// Returns the settings (`Terms`) for the next message, and how far the host's state has come.
    /// The position is read before the message is built, so it never overstates what the peer gets.
    fn terms_and_position(&self, terms: StreamTerms) -> Result<(Terms, Position), Error> {
        self.host.check_open()?;
        let ticket = self.host.waiters().ticket();
        let (mut terms, position) =
            self.host.read(|host| (host.view().stream_terms(terms), Position::of(host, ticket)))?;
        terms.set_skipped(self.delivery.has_skipped());
        Ok((terms, position))
    }
}
