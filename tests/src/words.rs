//! The escaping with which transcripts write arbitrary bytes as one printable word.

/// A string of more than this many equal bytes is printed as one byte and a count.
const LONGEST_PLAIN: usize = 32;

/// Decodes a word of a transcript.
pub fn parse(word: &str) -> Result<Vec<u8>, String> {
    if word == "\"\"" {
        return Ok(Vec::new());
    }
    let (word, times) = match word.rsplit_once("\\*") {
        Some((left, count)) => (left, count.parse().map_err(|_| format!("bad count in {word}"))?),
        None => (word, 1),
    };
    let mut bytes = Vec::new();
    let mut rest = word.bytes();
    while let Some(byte) = rest.next() {
        bytes.push(match byte {
            b'\\' => {
                let digits = [rest.next(), rest.next(), rest.next()];
                let [Some(b'x'), Some(high), Some(low)] = digits else {
                    return Err(format!("bad escape in {word}"));
                };
                *hex(&format!("{}{}", high as char, low as char))?.first().ok_or("no byte")?
            }
            b'"' | b'$' => return Err(format!("a character of {word} must be escaped")),
            0x21..=0x7e => byte,
            _ => return Err(format!("a byte of {word} must be escaped")),
        });
    }
    Ok(bytes.repeat(times))
}

/// Encodes `bytes` as a word of a transcript.
pub fn print(bytes: &[u8]) -> String {
    match bytes {
        [] => "\"\"".to_owned(),
        [first, rest @ ..] if bytes.len() > LONGEST_PLAIN && rest.iter().all(|b| b == first) => {
            format!("{}\\*{}", print(&[*first]), bytes.len())
        }
        _ => bytes.iter().map(|&byte| print_byte(byte)).collect(),
    }
}

/// Decodes pairs of hex digits.
pub fn hex(digits: &str) -> Result<Vec<u8>, String> {
    let fault = || format!("not hex: {digits}");
    if !digits.len().is_multiple_of(2) || !digits.bytes().all(|b| b.is_ascii_hexdigit()) {
        return Err(fault());
    }
    (0..digits.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&digits[at..at + 2], 16).map_err(|_| fault()))
        .collect()
}

/// Formats bytes as pairs of hex digits.
pub fn digits(bytes: &[u8]) -> String {
    let halves = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    halves.map(|half| char::from(b"0123456789abcdef"[usize::from(half)])).collect()
}

fn print_byte(byte: u8) -> String {
    match byte {
        b'"' | b'$' | b'\\' => format!("\\x{byte:02x}"),
        0x21..=0x7e => (byte as char).to_string(),
        _ => format!("\\x{byte:02x}"),
    }
}
