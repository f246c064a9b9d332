//! Sealed messages: encrypted and authenticated with a secret that all hosts of a cluster share.
//!
//! The cipher is AES-256-GCM-SIV (RFC 8452). It stays safe if a nonce is used twice, which happens
//! when a virtual machine is cloned: an observer then only sees whether two messages are equal.

use alloc::vec::Vec;
use core::fmt;

use aes_gcm_siv::aead::AeadInOut;
use aes_gcm_siv::{Aes256GcmSiv, KeyInit, Nonce, Tag};
use zeroize::Zeroizing;

use crate::error::Error;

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

/// The length of a secret in bytes.
const SECRET_LEN: usize = 32;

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
}

// Compile-time check that the AES key schedule inside the cipher is zeroized on drop.
const _: () = {
    const fn is_wiped_when_dropped<T: zeroize::ZeroizeOnDrop>() {}
    is_wiped_when_dropped::<aes::Aes256>();
};

impl Secret {
    /// Creates a secret from 32 random bytes or from 64 hexadecimal digits. Whitespace around the
    /// digits is ignored.
    ///
    /// # Errors
    ///
    /// [`Error::InvalidSecret`] for any other input. This includes 32 printable ASCII characters,
    /// which are probably a password or half of the digits rather than random bytes.
    pub fn new(secret: impl AsRef<[u8]>) -> Result<Secret, Error> {
        let secret = secret.as_ref();
        let mut bytes = Zeroizing::new([0; SECRET_LEN]);
        let digits = secret.trim_ascii();
        if digits.len() == 2 * SECRET_LEN {
            for (byte, digits) in bytes.iter_mut().zip(digits.chunks_exact(2)) {
                *byte = from_hex(digits).ok_or(Error::InvalidSecret)?;
            }
        } else if secret.len() == SECRET_LEN && !secret.iter().all(is_text) {
            bytes.copy_from_slice(secret);
        } else {
            return Err(Error::InvalidSecret);
        }
        let cipher = Aes256GcmSiv::new_from_slice(&*bytes).map_err(|_| Error::InvalidSecret)?;
        let tag = cipher.encrypt_inout_detached(&Nonce::default(), &[], (&mut [][..]).into());
        let tag = tag.map_err(|_| Error::InvalidSecret)?;
        Ok(Secret { id: [tag[0], tag[1], tag[2], tag[3]], cipher })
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
        let (nonce, tag) = (Nonce::from(*nonce), Tag::from(*tag));
        let mut message = body.to_vec();
        let opened =
            self.cipher.decrypt_inout_detached(&nonce, head, message.as_mut_slice().into(), &tag);
        opened.map(|()| message).map_err(|_| DAMAGED)
    }
}

fn is_text(byte: &u8) -> bool {
    (b' '..=b'~').contains(byte)
}

/// Parses two hexadecimal digits as a byte.
fn from_hex(digits: &[u8]) -> Option<u8> {
    let digit = |at: usize| char::from(*digits.get(at)?).to_digit(16);
    Some((digit(0)? << 4 | digit(1)?) as u8)
}

impl fmt::Debug for Secret {
    /// Prints only the id, so that the secret never appears in a log.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({:08x})", u32::from_be_bytes(self.id))
    }
}
