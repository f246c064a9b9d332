//! Decodes the text that editors and shells save: UTF-8, or UTF-16 with a byte order mark.
//!
//! The text can have a secret, so it is wiped when it is dropped.

use alloc::string::String;
use core::fmt;

use zeroize::Zeroizing;

/// Some bytes are not text in a known encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotText {
    /// The first line that is not text, counted from 1.
    pub line: usize,
}

/// Returns the text without its byte order mark.
///
/// # Errors
///
/// If the text has an invalid character or a zero.
pub fn decode_text(bytes: &[u8]) -> Result<Zeroizing<String>, NotText> {
    let text = decode(bytes, '\0');
    refuse_zeros(&text)?;
    Ok(text)
}

/// Like [`decode_text`], but replaces invalid characters, so that they do no harm in a comment.
///
/// # Errors
///
/// If the text has a zero, except as padding at its end.
pub fn decode_text_lossy(bytes: &[u8]) -> Result<Zeroizing<String>, NotText> {
    let text = decode(bytes, char::REPLACEMENT_CHARACTER);
    refuse_zeros(text.trim_end_matches('\0'))?;
    Ok(text)
}

/// Puts `replacement` in the place of each invalid character.
fn decode(bytes: &[u8], replacement: char) -> Zeroizing<String> {
    // A growing string would leave copies behind. A secret is ASCII, so it fits into this one.
    let mut text = Zeroizing::new(String::with_capacity(bytes.len()));
    match bytes {
        [0xff, 0xfe, rest @ ..] => push_utf16(&mut text, rest, u16::from_le_bytes, replacement),
        [0xfe, 0xff, rest @ ..] => push_utf16(&mut text, rest, u16::from_be_bytes, replacement),
        _ => push_utf8(&mut text, bytes, replacement),
    }
    // A tool that adds a mark does not always look for an existing one.
    let marks_len = text.len() - text.trim_start_matches('\u{feff}').len();
    text.drain(..marks_len);
    text
}

fn push_utf8(text: &mut String, bytes: &[u8], replacement: char) {
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        if !chunk.invalid().is_empty() {
            text.push(replacement);
        }
    }
}

fn push_utf16(text: &mut String, bytes: &[u8], unit: fn([u8; 2]) -> u16, replacement: char) {
    let (pairs, odd_byte) = bytes.as_chunks();
    for letter in char::decode_utf16(pairs.iter().copied().map(unit)) {
        text.push(letter.unwrap_or(replacement));
    }
    if !odd_byte.is_empty() {
        text.push(replacement);
    }
}

/// UTF-32 and unmarked UTF-16 can pass as valid text, but with zeros between the letters.
fn refuse_zeros(text: &str) -> Result<(), NotText> {
    let Some((before, _)) = text.split_once('\0') else { return Ok(()) };
    let mut line = 1;
    let mut previous = 0;
    for byte in before.bytes() {
        if byte == b'\r' || (byte == b'\n' && previous != b'\r') {
            line += 1;
        }
        previous = byte;
    }
    Err(NotText { line })
}

impl fmt::Display for NotText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("this is not text in UTF-8, nor in UTF-16 with a byte order mark: ")?;
        f.write_str("save it as UTF-8")
    }
}

impl core::error::Error for NotText {}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    const TEXT: &str = "a=é😀\r\nb=\u{fffd}\n";

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    fn utf32(text: &str, bytes: fn(u32) -> [u8; 4]) -> Vec<u8> {
        text.chars().map(u32::from).flat_map(bytes).collect()
    }

    #[test]
    fn every_known_encoding_gives_the_same_text() {
        let mut files = Vec::from([Vec::from(TEXT)]);
        for marked in [format!("\u{feff}{TEXT}"), format!("\u{feff}\u{feff}{TEXT}")] {
            files.push(utf16(&marked, u16::to_le_bytes));
            files.push(utf16(&marked, u16::to_be_bytes));
            files.push(marked.into());
        }
        for bytes in files {
            assert_eq!(*decode_text(&bytes).expect("text"), TEXT);
            assert_eq!(*decode_text_lossy(&bytes).expect("text"), TEXT);
        }
    }

    #[test]
    fn utf32_and_unmarked_utf16_are_refused() {
        let mut files = Vec::from([utf16(TEXT, u16::to_le_bytes), utf16(TEXT, u16::to_be_bytes)]);
        for text in [TEXT, &format!("\u{feff}{TEXT}")] {
            files.push(utf32(text, u32::to_le_bytes));
            files.push(utf32(text, u32::to_be_bytes));
        }
        for bytes in files {
            assert_eq!(decode_text(&bytes), Err(NotText { line: 1 }));
            assert_eq!(decode_text_lossy(&bytes), Err(NotText { line: 1 }));
        }
    }

    #[test]
    fn an_invalid_character_is_replaced_or_gets_its_line() {
        let start = "a\r\nb\rc\n";
        let marked = utf16(&format!("\u{feff}{start}"), u16::to_le_bytes);
        let latin1 = [start.as_bytes(), b"\xe9"].concat();
        let half_a_pair = [&marked[..], b"\x3d\xd8"].concat();
        let odd_byte = [&marked[..], b"d"].concat();
        for bytes in [latin1, half_a_pair, odd_byte] {
            assert_eq!(decode_text(&bytes), Err(NotText { line: 4 }));
            assert_eq!(*decode_text_lossy(&bytes).expect("text"), format!("{start}\u{fffd}"));
        }
    }
}
