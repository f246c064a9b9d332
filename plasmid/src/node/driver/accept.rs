//! Accepts inbound connections, and limits their number.

use std::io::ErrorKind;
use std::time::Duration;

use mio::{Interest, Token};
use plasmid_core::Rounds;

use crate::error::Error;
use crate::node::close_on_fork::CloseOnFork;
use crate::node::connection::Endpoint;
use crate::node::driver::{Driver, ROUND_TIMEOUT};

/// The maximum number of inbound connections.
const MAX_INBOUND: usize = 256;

/// The maximum number of inbound connections that have not completed a round, and so may come from
/// strangers.
const MAX_UNVERIFIED: usize = 64;

/// The maximum number of connections accepted per iteration, so that open ones are not starved.
const MAX_ACCEPTED: usize = 16;

impl Driver {
    /// Accepts up to `MAX_ACCEPTED` waiting connections.
    pub(super) fn accept(&mut self, now: Duration) -> Result<(), Error> {
        self.has_backlog |= std::mem::take(&mut self.must_retry_accept);
        let Some(listener) = self.listener.as_ref().filter(|_| self.has_backlog) else {
            return Ok(());
        };
        let mut accepted = Vec::new();
        while accepted.len() < MAX_ACCEPTED {
            match listener.accept() {
                Ok((socket, _)) => accepted.push(CloseOnFork::new(socket)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => {
                    // Retry at the next wakeup. Retrying immediately could spin.
                    self.must_retry_accept = true;
                    break;
                }
            }
        }
        self.has_backlog = accepted.len() == MAX_ACCEPTED;
        for mut socket in accepted {
            self.enforce_inbound_limits();
            let id = self.next_token();
            let interest = Interest::READABLE | Interest::WRITABLE;
            if self.poll.registry().register(&mut *socket, Token(id), interest).is_ok() {
                let exchange = self.host.exchange(Rounds::Many)?;
                self.add(id, socket, Endpoint::Responder(exchange), now + ROUND_TIMEOUT);
            }
        }
        Ok(())
    }

    /// Closes one inbound connection if a limit is reached: the oldest that has not completed a
    /// round, or else the oldest of all.
    fn enforce_inbound_limits(&mut self) {
        let inbound =
            || self.connections.iter().filter(|(_, connection)| !connection.is_outbound());
        let unverified = || inbound().filter(|(_, connection)| connection.rounds() == 0);
        let oldest = if unverified().count() >= MAX_UNVERIFIED {
            unverified().next()
        } else if inbound().count() >= MAX_INBOUND {
            unverified().chain(inbound()).next()
        } else {
            None
        };
        if let Some(id) = oldest.map(|(id, _)| *id) {
            self.connections.remove(&id);
        }
    }
}
