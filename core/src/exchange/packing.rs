//! Packs messages for their way to the peer, and unpacks those that arrive.
//!
//! On a stream, a large message is compressed first. Datagrams can be padded. If the host has
//! secrets, the message is then sealed.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::exchange::terms::Terms;
use crate::frame::{compress, decompress};
use crate::seal::SEALED;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::message::{CRC_LEN, Writer, tag};
use crate::wire::short::keyed_hash;

/// With [`pad_datagrams`](crate::Config::pad_datagrams), an answer is at most this many times as
/// long as the message.
const MAX_AMPLIFICATION: usize = 3;

/// No datagram has more bytes. A message with a larger budget travels in another way, such as a
/// queue, and its answer goes back to its real sender.
const MAX_DATAGRAM: usize = 65_535;

impl Terms {
    /// Pad a message that asks for something, so that its answer can use the whole budget. If the
    /// hosts are probably in sync, the smallest budget is enough for the answer.
    pub(crate) fn pad(&self, out: &mut Writer, expects_in_sync: bool) {
        if self.config.pad_datagrams && !self.is_stream() {
            let is_short = expects_in_sync || self.full_budget > MAX_DATAGRAM;
            let answer_len = if is_short { MIN_BUDGET } else { self.full_budget };
            let seal_len = self.config.seal_len();
            let min_len = (answer_len + seal_len).div_ceil(MAX_AMPLIFICATION) - seal_len;
            let missing = min_len.saturating_sub(out.len() + CRC_LEN);
            out.section(tag::PADDING, usize::MAX, missing, |out, space| {
                out.resize(out.len() + missing.min(space), 0);
            });
        }
    }

    /// The bytes to send for a message. `seed` is a random number that was drawn for this message
    /// only.
    pub(crate) fn pack(&self, message: Vec<u8>, has_updates: bool, seed: u64) -> Vec<u8> {
        // Only updates are worth compressing.
        let can_compress = has_updates && self.stream.is_some_and(|end| end.accepts_compressed);
        let compression = self.config.compression.as_ref().filter(|_| can_compress);
        let compressed = compression.and_then(|compression| compress(&message, compression));
        let packed = compressed.unwrap_or(message);
        match self.config.secrets.first() {
            Some(secret) if self.is_sealed => secret.seal(&packed, nonce(seed)),
            _ => packed,
        }
    }

    /// The message in the bytes of a peer. If it is not sealed, the answer will not be sealed
    /// either, because the peer may have no secret.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the message is too large, [`Error::Unsealed`], [`Error::UnknownSecret`],
    /// and [`Error::Malformed`] if the message was damaged.
    pub fn unpack<'b>(&mut self, bytes: &'b [u8]) -> Result<Cow<'b, [u8]>, Error> {
        Limit::MessageBytes.check(bytes.len() as u64, 0, self.message_bytes)?;
        let config = &*self.config;
        if self.config.pad_datagrams && !self.is_stream() && self.budget <= MAX_DATAGRAM {
            let max_len = (MAX_AMPLIFICATION * bytes.len()).saturating_sub(self.config.seal_len());
            self.budget = Some(self.budget.min(max_len))
                .filter(|max_len| *max_len >= MIN_BUDGET)
                .unwrap_or(0);
        }
        self.is_sealed = bytes.first() == Some(&SEALED);
        let opened = if self.is_sealed {
            let secret = config.secrets.iter().find(|secret| secret.has_sealed(bytes));
            Cow::Owned(secret.ok_or(Error::UnknownSecret)?.open(bytes)?)
        } else if config.secrets.is_empty() || config.accept_unsealed {
            Cow::Borrowed(bytes)
        } else {
            return Err(Error::Unsealed);
        };
        match &config.compression {
            Some(compression) if self.is_stream() => decompress(opened, compression),
            _ => Ok(opened),
        }
    }
}

/// The nonce of a sealed message. Observers see it, so it does not reveal the seed.
fn nonce(seed: u64) -> [u8; 12] {
    let [a, b] = [0, 1].map(|half| keyed_hash(seed, half, b"").to_be_bytes());
    core::array::from_fn(|at| if at < 8 { a[at] } else { b[at - 8] })
}
