//! Splits typed text into entries, and removes what surrounds them: comments, quotes and spaces.

/// The number of characters of the input that an error message quotes.
const MAX_SHOWN: usize = 60;

/// Whether a character has no glyph, such as a line end or a byte order mark. A plain space does
/// not count.
pub(crate) fn is_invisible(letter: char) -> bool {
    let is_format = matches!(
        letter,
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}'
    );
    let is_odd_space = letter.is_whitespace() && letter != ' ';
    is_format || is_odd_space || letter.is_control() || letter == '\u{feff}'
}

fn is_padding(letter: char) -> bool {
    is_invisible(letter) || " \"'`‘’“”„".contains(letter)
}

/// Removes spaces, quotes and invisible characters from both ends.
pub(crate) fn trim(text: &str) -> &str {
    text.trim_matches(is_padding)
}

/// Quotes text for a message, with its invisible characters escaped. Long text is cut off.
pub(crate) fn show(text: &str) -> String {
    match text.char_indices().nth(MAX_SHOWN) {
        Some((end, _)) => format!("{:?}...", &text[..end]),
        None => format!("{text:?}"),
    }
}

/// Splits text at every kind of line end.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    let ends = ['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}'];
    text.split("\r\n").flat_map(move |part| part.split(ends))
}

/// Returns the entries of a line, which commas, semicolons or spaces separate.
///
/// Spaces separate only words that look like addresses. So `our seeds` and `10.0.0.7 9000` each
/// stay one entry, which is then refused as a whole.
pub(crate) fn entries(line: &str) -> Vec<&str> {
    let line = trim(without_comment(line));
    if line.starts_with(';') && line.contains(char::is_alphanumeric) {
        // A leading `;` may be meant as a comment. Keep the line whole, so the parser refuses it.
        return vec![line];
    }
    let mut entries = Vec::new();
    for part in line.split([',', ';']).map(trim) {
        let words = part.split_whitespace().map(trim).filter(|word| !word.is_empty());
        if words.clone().all(looks_like_address) {
            entries.extend(words);
        } else {
            entries.push(part);
        }
    }
    entries
}

fn looks_like_address(word: &str) -> bool {
    let has_host_and_colon = word.rfind(':').is_some_and(|at| at > 0);
    word.contains('.') || has_host_and_colon || word.eq_ignore_ascii_case("localhost")
}

/// Cuts off a comment. It starts with `#` or `//`, but not in the middle of a word: `10.0.0.7#9000`
/// may be meant as a port.
fn without_comment(line: &str) -> &str {
    let starts_comment = |at: &usize| {
        let (before, rest) = line.split_at(*at);
        let is_gap = |letter| is_padding(letter) || letter == ',' || letter == ';';
        (rest.starts_with('#') || rest.starts_with("//"))
            && before.chars().last().is_none_or(is_gap)
    };
    line.char_indices().map(|(at, _)| at).find(starts_comment).map_or(line, |at| &line[..at])
}
