//! The end of a gossiper that is the only user of its host.

use plasmid_core::Status;

use crate::error::Error;
use crate::transport::gossiper::Gossiper;

/// How long a close waits for a confirmation. Docker kills a process after ten seconds.
const PATIENCE_MS: u64 = 8_000;

/// How long it waits while a channel is bringing the host's state to a member.
const HANDOVER_MS: u64 = 300_000;

impl Gossiper {
    /// Ends the membership, and closes the host. Returns `true` when that is done. Until then, keep
    /// the gossiper running, and call this again after each `transmit`.
    ///
    /// A host with a file stays a member, and the others show it as stopped. Any other host leaves.
    /// The close ends when a member has confirmed the host's state, or after eight seconds. While
    /// that state is still on its way, it lasts up to five minutes.
    ///
    /// # Errors
    ///
    /// [`Error::Unconfirmed`] if shared writes or messages of a host without a file may be lost.
    /// Otherwise the same as [`Host::leave`](crate::Host::leave) and
    /// [`Host::close`](crate::Host::close). The host is closed after any error.
    pub fn poll_close(&mut self) -> Result<bool, Error> {
        let result = self.hand_over();
        if result != Ok(false) {
            self.host.close()?;
        }
        result
    }

    fn hand_over(&mut self) -> Result<bool, Error> {
        let now_ms = self.core.running_ms();
        if self.closing_since_ms.is_none() {
            self.announce_end()?;
            self.core.on_write();
        }
        let waited_ms = now_ms - *self.closing_since_ms.get_or_insert(now_ms);
        if self.has_left()? {
            return Ok(true);
        }
        let patience_ms = if self.core.is_handing_over() { HANDOVER_MS } else { PATIENCE_MS };
        if waited_ms < patience_ms && self.check_open().is_ok() {
            return Ok(false);
        }
        let has_data =
            |it: &plasmid_core::Host| it.unexpired_write_count() > 0 || it.has_unacked_messages();
        if !self.host.has_file() && self.host.read(has_data)? {
            let text = "no member has confirmed the last shared writes or messages of this host, \
                        so they may be lost: check that other members run, and can be reached";
            return Err(Error::Unconfirmed(text.into()));
        }
        Ok(true)
    }

    fn announce_end(&self) -> Result<(), Error> {
        if self.host.has_file() || self.host.check_open().is_err() {
            return self.host.close();
        }
        let is_present = self.host.read(|host| {
            host.participant(host.id()).is_some_and(|own| own.status() == Status::Present)
        })?;
        if is_present {
            self.host.leave()?;
        }
        Ok(())
    }
}
