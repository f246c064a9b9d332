//! Turns bytes, counts and times into text.

use std::time::{Duration, SystemTime};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Map, Value};

pub(crate) const HOW_TO_CLEAR: &str = "to end totals, use `plasmid clear`";

/// The reason why a key cannot be set or deleted.
pub(crate) fn holds_totals(key: &[u8]) -> String {
    format!("the shared key {} holds totals, and stays as it is: {HOW_TO_CLEAR}", quoted(key))
}

/// Whether a terminal may obey this character, or reorder text because of it.
fn is_dangerous(letter: char) -> bool {
    letter.is_control()
        || matches!(letter, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(letter, '\u{2066}'..='\u{2069}')
}

/// Escapes the control characters in a message.
pub(crate) fn harmless(text: &str) -> String {
    let escape = |letter: char| match is_dangerous(letter) {
        true => letter.escape_default().to_string(),
        false => letter.to_string(),
    };
    text.chars().map(escape).collect()
}

/// Escapes backslashes, control characters and invalid UTF-8, for a terminal.
pub(crate) fn escaped(bytes: &[u8]) -> String {
    let chunks = bytes.utf8_chunks().map(|chunk| {
        let valid = harmless(&chunk.valid().replace('\\', "\\\\"));
        format!("{valid}{}", chunk.invalid().escape_ascii())
    });
    chunks.collect()
}

/// A key or an id, for a message.
pub(crate) fn quoted(bytes: &[u8]) -> String {
    format!("'{}'", escaped(bytes))
}

/// Escapes only what would break a line of tab-separated fields.
pub(crate) fn field(bytes: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    for byte in bytes {
        match byte {
            b'\t' | b'\n' | b'\r' | b'\\' => out.extend(byte.escape_ascii()),
            _ => out.push(*byte),
        }
    }
    out
}

/// Encodes JSON on one line. JSON itself allows some characters that terminals obey.
pub(crate) fn json(value: &Value) -> String {
    let mut out = String::new();
    for letter in value.to_string().chars() {
        match is_dangerous(letter) {
            true => out.push_str(&format!("\\u{:04x}", u32::from(letter))),
            false => out.push(letter),
        }
    }
    out
}

pub(crate) fn base64(bytes: &[u8]) -> String {
    BASE64_STANDARD.encode(bytes)
}

/// Returns a JSON object with these fields. Bytes that are not UTF-8 go into `NAME_base64` instead.
pub(crate) fn object<'a>(fields: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Value {
    let fields = fields.into_iter().map(|(name, bytes)| match str::from_utf8(bytes) {
        Ok(text) => (name.to_owned(), text.into()),
        Err(_) => (format!("{name}_base64"), base64(bytes).into()),
    });
    fields.collect::<Map<_, _>>().into()
}

/// A number with its noun, such as `1 key` or `2 keys`.
pub(crate) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// A period, rounded up to whole seconds.
pub(crate) fn period(ms: u64) -> String {
    humantime::format_duration(Duration::from_secs(ms.div_ceil(1000))).to_string()
}

/// Parses a time. It needs a unit, because other tools read a plain number as seconds, and the
/// options of a node as milliseconds.
pub(crate) fn parse_time(text: &str) -> Result<Duration, &'static str> {
    const CENTURY: Duration = Duration::from_secs(100 * 366 * 24 * 3600);
    match humantime::parse_duration(text.trim()) {
        Ok(_) if text.contains('M') => Err("M is ambiguous: write m for minutes, or months"),
        Ok(time) if (Duration::from_millis(1)..=CENTURY).contains(&time) => Ok(time),
        Ok(_) => Err("the time must be between 1ms and 100years"),
        Err(_) => Err("give a time with its unit, such as 500ms, 30s or 2h"),
    }
}

/// The time by this machine's clock, in milliseconds since 1970.
pub(crate) fn now_ms() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOSTILE: &str = "é\x1b[2J\u{9b}\u{202e}\x7f\\\n";

    #[test]
    fn a_terminal_gets_no_control_characters() {
        let bytes = [HOSTILE.as_bytes(), b"\x9b"].concat();
        assert_eq!(escaped(&bytes), r"é\u{1b}[2J\u{9b}\u{202e}\u{7f}\\\n\x9b");
    }

    #[test]
    fn json_has_no_control_characters_but_keeps_its_meaning() {
        let text = json(&HOSTILE.into());
        assert_eq!(text, r#""é\u001b[2J\u009b\u202e\u007f\\\n""#);
        assert_eq!(serde_json::from_str::<String>(&text).expect("JSON"), HOSTILE);
    }
}
