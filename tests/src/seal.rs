//! Seals and opens messages as `core/PROTOCOL.md` specifies, independently of the library.

use aes_gcm_siv::aead::AeadInOut as _;
use aes_gcm_siv::{Aes256GcmSiv, KeyInit as _, Nonce, Tag};

/// The length of the header: the marker byte and the id of the secret.
const HEAD_LEN: usize = 5;
const NONCE_LEN: usize = 12;
const TAG_LEN: usize = 16;

/// Encrypts `message` in place, and returns the authentication tag.
fn encrypt(secret: &[u8; 32], nonce: [u8; NONCE_LEN], head: &[u8], message: &mut [u8]) -> Tag {
    let cipher = Aes256GcmSiv::new(secret.into());
    let tag = cipher.encrypt_inout_detached(&Nonce::from(nonce), head, message.into());
    tag.expect("a short message")
}

/// Seals a message with `secret`.
pub fn seal(secret: &[u8; 32], nonce: [u8; NONCE_LEN], message: &[u8]) -> Vec<u8> {
    let id = encrypt(secret, [0; NONCE_LEN], b"", &mut []);
    let head = [&[2], &id[..4]].concat();
    let mut message = message.to_vec();
    let tag = encrypt(secret, nonce, &head, &mut message);
    [&head[..], &nonce, &message, &tag].concat()
}

/// Decrypts a sealed message. Returns `None` if it is damaged or uses a different secret.
pub fn open(secret: &[u8; 32], sealed: &[u8]) -> Option<Vec<u8>> {
    let (head, rest) = sealed.split_at_checked(HEAD_LEN)?;
    let (nonce, rest) = rest.split_first_chunk::<NONCE_LEN>()?;
    let (message, tag) = rest.split_last_chunk::<TAG_LEN>()?;
    let mut message = message.to_vec();
    let (nonce, tag) = (Nonce::from(*nonce), Tag::from(*tag));
    let cipher = Aes256GcmSiv::new(secret.into());
    cipher.decrypt_inout_detached(&nonce, head, message.as_mut_slice().into(), &tag).ok()?;
    Some(message)
}
