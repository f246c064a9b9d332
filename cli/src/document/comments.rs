//! Removes the comments from JSON.

use std::borrow::Cow;

/// Replaces each `//` or `/* */` comment with a space and its line ends, so that lines keep their
/// numbers. A comment that is never closed stays, and is then a syntax error.
pub(super) fn without_comments(text: &str) -> Cow<'_, str> {
    let mut kept = String::new();
    let mut copied = 0;
    let mut at = 0;
    let mut is_in_string = false;
    while at < text.len() {
        match (is_in_string, &text.as_bytes()[at..]) {
            (_, [b'"', ..]) => is_in_string = !is_in_string,
            (true, [b'\\', ..]) => at += 1,
            (false, [b'/', kind @ (b'/' | b'*'), ..]) => {
                let len = match kind {
                    b'/' => text[at..].find('\n').or(Some(text.len() - at)),
                    _ => text[at + 2..].find("*/").map(|inner| inner + 4),
                };
                let Some(len) = len else { break };
                kept.extend([&text[copied..at], " "]);
                kept.extend(text[at..at + len].matches('\n'));
                at += len;
                copied = at;
                continue;
            }
            _ => {}
        }
        at += 1;
    }
    if copied == 0 { text.into() } else { (kept + &text[copied..]).into() }
}
