//! The former way to gossip with a host that is behind the program's own lock.

use alloc::vec::Vec;

use crate::error::Error;
use crate::host::Host;
use crate::persist;
use crate::stream::{Exchange, Stream};

/// Access to a host that several threads use.
///
/// Each call handles its messages in one turn, so other threads wait until it returns. The
/// thread-safe `plasmid::Host` releases its lock during a large message.
#[deprecated(note = "use the thread-safe `plasmid::Host`")]
pub trait Turns {
    /// Runs `work` with exclusive access to the host.
    fn turn<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> R;

    /// The preferred number of bytes per turn. It has no effect, because a message takes one turn.
    fn at_once(&self) -> usize {
        32 << 10
    }

    /// Called after a message has made the host queue a change for its store, such as a new
    /// generation. An implementation with a store saves the change here.
    fn settle(&mut self) {}

    /// Like [`Host::initiate`].
    ///
    /// # Errors
    ///
    /// The same as for [`Host::initiate`].
    fn initiate(&mut self, budget: usize) -> Result<Vec<u8>, Error>
    where
        Self: Sized,
    {
        self.turn(|host| host.initiate(budget))
    }

    /// Like [`Host::receive`], but empty bytes stand for no message, in both directions.
    ///
    /// # Errors
    ///
    /// The same as for [`Host::receive`].
    fn receive(&mut self, message: &[u8], budget: usize) -> Result<Vec<u8>, Error>
    where
        Self: Sized,
    {
        if message.is_empty() {
            // There is nothing to handle, but the budget must still be valid.
            return self.turn(|host| host.view().datagram_terms(budget)).map(|_| Vec::new());
        }
        let answer = turn_and_settle(self, |host| host.receive(message, budget))?;
        Ok(answer.message.unwrap_or_default())
    }
}

impl Turns for Host {
    fn turn<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> R {
        work(self)
    }

    fn at_once(&self) -> usize {
        usize::MAX
    }
}

/// Runs `work` in one turn, and calls [`Turns::settle`] if it has queued a change for the store.
fn turn_and_settle<R>(turns: &mut impl Turns, work: impl FnOnce(&mut Host) -> R) -> R {
    let (result, has_written) = turns.turn(|host| {
        let before = persist::made(host);
        (work(host), persist::made(host) > before)
    });
    if has_written {
        turns.settle();
    }
    result
}

impl Stream {
    /// Runs [`receive`](Stream::receive) in one turn.
    ///
    /// # Errors
    ///
    /// The same as for [`receive`](Stream::receive).
    #[deprecated(note = "use `receive`, or `plasmid::Stream`")]
    pub fn receive_in_turns<T: Turns>(&mut self, host: &mut T, bytes: &[u8]) -> Result<(), Error> {
        turn_and_settle(host, |host| self.receive(host, bytes))
    }

    /// Runs [`transmit`](Stream::transmit) in one turn.
    ///
    /// # Errors
    ///
    /// None.
    #[deprecated(note = "use `transmit`, or `plasmid::Stream`")]
    pub fn transmit_in_turns<T: Turns>(
        &mut self,
        host: &mut T,
        max: usize,
    ) -> Result<Vec<u8>, Error> {
        Ok(host.turn(|host| self.transmit(host, max)))
    }
}

impl Exchange {
    /// Runs [`receive`](Exchange::receive) in one turn.
    ///
    /// # Errors
    ///
    /// The same as for [`receive`](Exchange::receive).
    #[deprecated(note = "use `receive`, or `plasmid::Exchange`")]
    pub fn receive_in_turns<T: Turns>(&mut self, host: &mut T, bytes: &[u8]) -> Result<(), Error> {
        turn_and_settle(host, |host| self.receive(host, bytes))
    }
}
