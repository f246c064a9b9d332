//! Decodes the text files that people edit.

use std::io;

/// Decodes UTF-16 or UTF-8. Invalid bytes are replaced, so they do no harm in a comment.
pub(crate) fn decode(bytes: &[u8]) -> io::Result<String> {
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        // An incomplete last character is invalid.
        let units = bytes.chunks(2).map(|pair| pair.try_into().map_or(0xfffd, unit));
        String::from_utf16_lossy(&units.collect::<Vec<u16>>())
    };
    let text = match bytes {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    };
    if text.trim_end_matches('\0').contains('\0') {
        return Err(io::Error::other("it is not text in UTF-8 or UTF-16"));
    }
    Ok(text)
}
