//! The forms in which people give a secret: raw bytes, hexadecimal digits and base64.

#[cfg(test)]
mod tests;

use core::fmt;

use base64ct::{Base64Unpadded, Encoding as _};
use zeroize::Zeroizing;

use crate::text::decode_text;

/// The length of a secret in bytes, in hexadecimal digits, and in base64 without its padding.
const SECRET_LEN: usize = 32;
const HEX_LEN: usize = 64;
const BASE64_LEN: usize = 43;

type Key = Zeroizing<[u8; SECRET_LEN]>;

/// The reason why [`Secret::parse`](crate::Secret::parse) has refused its input. The message never
/// contains a part of the input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SecretError(Cause);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Empty,
    Password,
    /// The position of the first character that is no hexadecimal digit, counted from 1.
    NotHex(usize),
    Length(usize),
    /// The number of bytes.
    NotText(usize),
    Unusable,
}

impl SecretError {
    /// The cipher does not work with the secret.
    pub(crate) const UNUSABLE: SecretError = SecretError(Cause::Unusable);
}

/// Returns the 32 bytes that `input` stands for.
pub(crate) fn decode(input: &[u8]) -> Result<Key, SecretError> {
    if let Ok(raw) = <&[u8; SECRET_LEN]>::try_from(input)
        && !raw.iter().all(is_printable)
    {
        return Ok(Zeroizing::new(*raw));
    }
    let text = decode_text(input).map_err(|_| SecretError(Cause::NotText(input.len())))?;
    let text = match text.as_bytes().trim_ascii() {
        [b'"', inner @ .., b'"'] | [b'\'', inner @ .., b'\''] => inner.trim_ascii(),
        text => text,
    };
    let key = match text.len() {
        0 => Err(Cause::Empty),
        SECRET_LEN => Err(Cause::Password),
        HEX_LEN => from_hex(text),
        len => from_base64(text).ok_or(Cause::Length(len)),
    };
    key.map_err(SecretError)
}

/// Whether `input` counts as raw bytes, but looks like text. Fewer than one in ten million random
/// secrets do.
pub(crate) fn is_password(input: &[u8]) -> bool {
    let is_text = |text: &str| text.chars().all(|one| !one.is_control() || one.is_whitespace());
    // This covers a few accents in other encodings than UTF-8.
    let is_mostly_ascii = input.iter().filter(|byte| !is_printable(byte)).count() <= 3;
    input.len() == SECRET_LEN && (is_mostly_ascii || str::from_utf8(input).is_ok_and(is_text))
}

fn is_printable(byte: &u8) -> bool {
    (b' '..=b'~').contains(byte)
}

fn from_hex(text: &[u8]) -> Result<Key, Cause> {
    let mut key = Key::default();
    if base16ct::mixed::decode(text, &mut *key).is_err() {
        let digits = text.iter().take_while(|digit| digit.is_ascii_hexdigit()).count();
        return Err(Cause::NotHex(digits + 1));
    }
    Ok(key)
}

/// Decodes base64 in the standard or the URL alphabet (RFC 4648).
fn from_base64(text: &[u8]) -> Option<Key> {
    // Without padding, a passphrase or a cut hexadecimal secret could pass as base64. Unlike them,
    // random base64 has letters of both cases.
    let has_both_cases =
        text.iter().any(u8::is_ascii_lowercase) && text.iter().any(u8::is_ascii_uppercase);
    let digits = match text.strip_suffix(b"=") {
        Some(digits) => digits,
        None if has_both_cases => text,
        None => return None,
    };
    let mut digits = Zeroizing::new(<[u8; BASE64_LEN]>::try_from(digits).ok()?);
    for digit in digits.iter_mut() {
        match digit {
            b'-' => *digit = b'+',
            b'_' => *digit = b'/',
            _ => {}
        }
    }
    let mut key = Key::default();
    Base64Unpadded::decode(digits.as_slice(), &mut *key).ok()?;
    Some(key)
}

impl fmt::Display for SecretError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "a secret has 32 random bytes, or 64 hexadecimal digits, or 44 characters of base64, \
             but this one ",
        )?;
        let copy = "copy the secret of the cluster again, or generate one for a new cluster";
        match self.0 {
            Cause::Empty => f.write_str("is empty: check the variable or file that it comes from"),
            Cause::Password => write!(f, "looks like a password or half of the digits: {copy}"),
            Cause::NotHex(at) => write!(f, "has no hexadecimal digit at position {at}: {copy}"),
            Cause::Length(len) if len == BASE64_LEN || len == BASE64_LEN + 1 => {
                write!(f, "is not the base64 of 32 bytes: {copy}")
            }
            Cause::Length(len) => write!(f, "has a length of {len}: {copy}"),
            Cause::NotText(len) => write!(
                f,
                "has a length of {len}, and is not text in UTF-8, nor in UTF-16 with a byte order \
                 mark: save it as UTF-8, or {copy}"
            ),
            Cause::Unusable => write!(f, "is refused by the cipher: {copy}"),
        }
    }
}

impl core::error::Error for SecretError {}
