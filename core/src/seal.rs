//! Sealed messages: encrypted and authenticated with a secret that all hosts of a cluster share.
//!
//! The cipher is AES-256-GCM-SIV (RFC 8452). It stays safe if a nonce is used twice, which happens
//! when a virtual machine is cloned: an observer then only sees whether two messages are equal.

pub(crate) mod text;

use alloc::vec::Vec;
use core::fmt;

use aes_gcm_siv::aead::AeadInOut;
use aes_gcm_siv::{Aes256GcmSiv, KeyInit, Nonce, Tag};

use crate::error::Error;
use crate::seal::text::{SecretError, decode, is_password};

/// The first byte of a sealed message. A compressed message starts with 0, and a plain message with
/// its wire version.
pub(crate) const SEALED: u8 = 2;

/// The number of bytes that sealing adds to a message.
pub(crate) const SEAL_LEN: usize = HEAD_LEN + NONCE_LEN + TAG_LEN;

/// The length of the header: the [`SEALED`] byte and the id of the secret.
const HEAD_LEN: usize = 1 + ID_LEN;
const ID_LEN: usize = 4;
const NONCE_LEN: usize = 12;
const TAG_LEN: usize = 16;

/// A secret that the hosts of a cluster share. Hosts with secrets seal (encrypt and authenticate)
/// their messages, and refuse messages from senders without the secret.
///
/// The secret is wiped from memory when it is dropped.
#[derive(Clone)]
pub struct Secret {
    /// A fingerprint by which the receiver selects the secret for a message. It reveals nothing
    /// about the secret.
    id: [u8; ID_LEN],
    cipher: Aes256GcmSiv,
    pub(crate) needs_warning: bool,
}

// Compile-time check that the AES key schedule inside the cipher is zeroized on drop.
const _: () = {
    const fn is_wiped_when_dropped<T: zeroize::ZeroizeOnDrop>() {}
    is_wiped_when_dropped::<aes::Aes256>();
};

impl Secret {
    /// Creates a secret from 32 random bytes: raw, as 64 hexadecimal digits, or in base64.
    /// Whitespace, quotes and a byte order mark around the text are ignored.
    ///
    /// # Errors
    ///
    /// [`Error::InvalidSecret`] for any other input. This includes 32 printable ASCII characters,
    /// which are probably a password or half of the digits rather than random bytes.
    /// [`parse`](Secret::parse) also tells the cause.
    pub fn new(secret: impl AsRef<[u8]>) -> Result<Secret, Error> {
        Secret::parse(secret).map_err(|_| Error::InvalidSecret)
    }

    /// Like [`new`](Secret::new), but the error says what is wrong with the input.
    ///
    /// # Errors
    ///
    /// [`SecretError`] if the input is not a secret.
    pub fn parse(secret: impl AsRef<[u8]>) -> Result<Secret, SecretError> {
        let secret = secret.as_ref();
        let cipher = Aes256GcmSiv::new((&*decode(secret)?).into());
        let tag = cipher.encrypt_inout_detached(&Nonce::default(), &[], (&mut [][..]).into());
        let tag = tag.map_err(|_| SecretError::UNUSABLE)?;
        let id = [tag[0], tag[1], tag[2], tag[3]];
        Ok(Secret { id, cipher, needs_warning: is_password(secret) })
    }

    /// Returns a warning if the secret looks like a password that happens to have 32 bytes, for
    /// example with its line end. A node logs this warning when it starts.
    pub const fn warning(&self) -> Option<&'static str> {
        if !self.needs_warning {
            return None;
        }
        Some(
            "a secret looks like a password, which is easier to guess than 32 random bytes: \
             generate a new secret, and rotate to it",
        )
    }

    /// Whether the sealed message carries this secret's id. This does not authenticate the message.
    pub(crate) fn has_sealed(&self, sealed: &[u8]) -> bool {
        sealed.get(1..HEAD_LEN) == Some(&self.id)
    }

    /// Encrypts and authenticates a message.
    pub(crate) fn seal(&self, message: &[u8], nonce: [u8; NONCE_LEN]) -> Vec<u8> {
        let mut sealed = Vec::with_capacity(message.len() + SEAL_LEN);
        sealed.push(SEALED);
        sealed.extend_from_slice(&self.id);
        sealed.extend_from_slice(&nonce);
        sealed.extend_from_slice(message);
        let (head, body) = sealed.split_at_mut(HEAD_LEN);
        let body = &mut body[NONCE_LEN..];
        match self.cipher.encrypt_inout_detached(&Nonce::from(nonce), head, body.into()) {
            Ok(tag) => sealed.extend_from_slice(&tag),
            // The cipher fails only for messages over 64 GiB, which no host builds. Even then,
            // never return the plaintext.
            Err(_) => sealed.clear(),
        }
        sealed
    }

    /// Verifies and decrypts a sealed message.
    pub(crate) fn open(&self, sealed: &[u8]) -> Result<Vec<u8>, Error> {
        const DAMAGED: Error = Error::Malformed("a sealed message is damaged or forged");
        let (head, rest) = sealed.split_at_checked(HEAD_LEN).ok_or(DAMAGED)?;
        let (nonce, rest) = rest.split_first_chunk::<NONCE_LEN>().ok_or(DAMAGED)?;
        let (body, tag) = rest.split_last_chunk::<TAG_LEN>().ok_or(DAMAGED)?;
        let nonce = Nonce::from(*nonce);
        let tag = Tag::from(*tag);
        let mut message = body.to_vec();
        let opened =
            self.cipher.decrypt_inout_detached(&nonce, head, message.as_mut_slice().into(), &tag);
        opened.map(|()| message).map_err(|_| DAMAGED)
    }
}

impl fmt::Debug for Secret {
    /// Prints only the id, so that the secret never appears in a log.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({:08x})", u32::from_be_bytes(self.id))
    }
}
