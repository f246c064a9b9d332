//! Packs outgoing messages and unpacks incoming ones.
//!
//! Packing compresses large messages on a stream, or pads datagrams. If the host has secrets, it
//! then seals (encrypts and authenticates) the result. The *budget* is a message's size limit.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::round::compression::{compress, decompress};
use crate::round::terms::Terms;
use crate::seal::SEALED;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::short::keyed_hash;

/// With [`pad_datagrams`](crate::Config::pad_datagrams), an answer is at most this many times as
/// long as the message that it answers.
pub(crate) const MAX_AMPLIFICATION: usize = 3;

/// The maximum size of a datagram, in bytes. A larger budget implies another transport, such as a
/// message queue, which is assumed to deliver answers to the real sender. Amplification is not
/// limited there.
const MAX_DATAGRAM: usize = 65_535;

impl Terms {
    fn pads(&self) -> bool {
        self.config.pad_datagrams && self.policy.limits_amplification
    }

    /// Returns the length of a request at which [`MAX_AMPLIFICATION`] allows the peer to answer
    /// with the full budget. With `expects_in_sync`, the minimum budget is enough.
    pub(crate) fn padded_len(&self, expects_in_sync: bool) -> usize {
        if !self.pads() {
            return 0;
        }
        let is_short = expects_in_sync || self.full_budget > MAX_DATAGRAM;
        let answer_len = if is_short { MIN_BUDGET } else { self.full_budget };
        let seal_len = self.config.seal_len();
        (answer_len + seal_len).div_ceil(MAX_AMPLIFICATION) - seal_len
    }

    /// Whether [`MAX_AMPLIFICATION`] allows an answer of `len` bytes, after sealing.
    pub(crate) fn allows_answer(&self, len: usize) -> bool {
        !self.pads()
            || self.full_budget > MAX_DATAGRAM
            || len <= MAX_AMPLIFICATION * self.received_len
    }

    /// Compresses and seals `message` as configured. `seed` determines the nonce, and must be a
    /// fresh random number for each message.
    pub(crate) fn pack(&self, mut message: Vec<u8>, has_updates: bool, seed: u64) -> Vec<u8> {
        // Only updates are worth compressing.
        if has_updates
            && self.stream.accepts_compressed
            && let Some(compression) = &self.config.compression
            && let Some(compressed) = compress(&message, compression)
        {
            message = compressed;
        }
        match self.config.secrets.first() {
            Some(secret) if self.is_sealed => secret.seal(&message, nonce(seed)),
            _ => message,
        }
    }

    /// Opens and decompresses received bytes as needed, and returns the plain message.
    ///
    /// Also adjusts the terms of the answer. A short datagram can reduce the budget. An unsealed
    /// message gets an unsealed answer, because the peer may have no secret.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the message is too large, [`Error::Unsealed`], [`Error::UnknownSecret`],
    /// and [`Error::Malformed`] if the message was damaged.
    pub fn unpack<'b>(&mut self, bytes: &'b [u8]) -> Result<Cow<'b, [u8]>, Error> {
        Limit::MessageBytes.check(bytes.len() as u64, 0, self.message_bytes)?;
        self.received_len = bytes.len();
        let config = &*self.config;
        if self.pads() && self.budget <= MAX_DATAGRAM {
            let max_len = (MAX_AMPLIFICATION * bytes.len()).saturating_sub(self.config.seal_len());
            let budget = self.budget.min(max_len);
            self.budget = if budget >= MIN_BUDGET { budget } else { 0 };
        }
        self.is_sealed = bytes.first() == Some(&SEALED);
        let opened = if self.is_sealed {
            let secret = config.secrets.iter().find(|secret| secret.has_sealed(bytes));
            Cow::Owned(secret.ok_or(Error::UnknownSecret)?.open(bytes)?)
        } else if config.secrets.is_empty() || config.accept_unsealed || self.policy.seals_packets {
            Cow::Borrowed(bytes)
        } else {
            return Err(Error::Unsealed);
        };
        match &config.compression {
            Some(compression) if self.policy.compresses => {
                decompress(opened, compression, self.message_bytes)
            }
            _ => Ok(opened),
        }
    }
}

/// Derives the nonce of a sealed message from `seed`. The nonce is sent in the clear, so the seed
/// is hashed to keep it private.
pub(crate) fn nonce(seed: u64) -> [u8; 12] {
    let [a, b] = [0, 1].map(|half| keyed_hash(seed, half, b"").to_be_bytes());
    core::array::from_fn(|at| if at < 8 { a[at] } else { b[at - 8] })
}
