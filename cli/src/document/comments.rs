//! Removes the comments from JSON.

use std::borrow::Cow;

use jsonc_parser::tokens::Token;
use jsonc_parser::{Scanner, ScannerOptions};

/// Replaces each `//` or `/* */` comment with a space and its line ends, so that lines keep their
/// numbers. From the first invalid token on, the text stays as it is, and the parser reports it.
pub(super) fn without_comments(text: &str) -> Cow<'_, str> {
    let mut scanner = Scanner::new(text, &ScannerOptions::default());
    let mut kept = String::new();
    let mut copied = 0;
    while let Ok(Some(token)) = scanner.scan() {
        if let Token::CommentLine(comment) | Token::CommentBlock(comment) = token {
            kept.extend([&text[copied..scanner.token_start()], " "]);
            kept.extend(comment.matches('\n'));
            copied = scanner.token_end();
        }
    }
    if copied == 0 { text.into() } else { (kept + &text[copied..]).into() }
}
