//! The details of an error about a limit, so that no program has to read them from its text.

use plasmid_core::Error as Core;

use crate::error::Error;
use crate::error::kind::ErrorKind;

/// The limit that an [`Error`] is about, returned by [`Error::limit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ViolatedLimit {
    /// The name, such as `key_bytes`. It is `total` if a total has overflowed.
    pub name: &'static str,
    /// The refused value, in the unit of the limit. It is 0 if the host does not know it.
    pub value: u64,
    /// The nearest allowed value: the maximum, or the minimum if `value` is too small.
    pub max: u64,
}

impl Error {
    /// The limit of this host or of a peer, for an error of the kind [`ErrorKind::Limit`]. Returns
    /// `None` for other errors, and if peers refuse a write for an unknown reason.
    ///
    /// ```
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = plasmid::Host::new("a", plasmid::Config::default())?;
    /// let error = host.set([b'k'; 2000], "v").unwrap_err();
    /// let limit = error.limit().unwrap();
    /// assert_eq!((limit.name, limit.value, limit.max), ("key_bytes", 2000, 1024));
    /// # Ok(())
    /// # }
    /// ```
    pub const fn limit(&self) -> Option<ViolatedLimit> {
        match *self {
            Error::Host(Core::Limit { limit, value, max }) => {
                Some(ViolatedLimit { name: limit.name(), value, max })
            }
            Error::Host(Core::Overflow) => {
                Some(ViolatedLimit { name: "total", value: 0, max: i64::MAX as u64 })
            }
            Error::Refused { limit: Some((name, value, max)), .. } => {
                Some(ViolatedLimit { name, value, max })
            }
            Error::Refused { likely_limit: Some((name, max)), .. } => {
                Some(ViolatedLimit { name, value: 0, max })
            }
            _ => None,
        }
    }

    /// Returns the text for a language that has other names for the limits. `spell` gets each name
    /// with an underscore, such as `key_bytes`. Keys and ids stand in quotes, and stay as they are.
    #[doc(hidden)]
    pub fn text_with_limit_names(&self, spell: fn(&str) -> String) -> String {
        let text = self.to_string();
        if self.kind() != ErrorKind::Limit {
            return text;
        }
        let mut result = String::new();
        let mut rest = text.as_str();
        while !rest.is_empty() {
            let (piece, after) = rest.split_at(first_piece_len(rest));
            if piece.contains('_') && !piece.starts_with('\'') {
                result.push_str(&spell(piece));
            } else {
                result.push_str(piece);
            }
            rest = after;
        }
        result
    }
}

/// The length of the quotation, the word or the other character with which `text` starts. A word
/// includes its apostrophes, so these start no quotation.
fn first_piece_len(text: &str) -> usize {
    if text.starts_with('\'') {
        return quotation_len(text);
    }
    let is_in_word = |one: char| one.is_ascii_alphanumeric() || one == '_' || one == '\'';
    match text.find(|one| !is_in_word(one)) {
        Some(0) => text.chars().next().map_or(0, char::len_utf8),
        Some(len) => len,
        None => text.len(),
    }
}

/// The length of the quotation with which `text` starts. A backslash escapes the next character.
fn quotation_len(text: &str) -> usize {
    let mut is_escaped = false;
    for (at, one) in text.char_indices().skip(1) {
        if one == '\'' && !is_escaped {
            return at + 1;
        }
        is_escaped = one == '\\' && !is_escaped;
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_names_of_limits_are_spelled_anew() {
        let text = r"'a_b' refuses 'it\'s_é\\', as the peer's limit key_bytes is 1; 'c_d' too";
        let error = Error::Refused { text: text.into(), limit: None, likely_limit: None };
        let expected = text.replace("key_bytes", "KEY_BYTES");
        assert_eq!(error.text_with_limit_names(str::to_uppercase), expected);
        let other = Error::TimedOut("wait_seen".into());
        assert_eq!(other.text_with_limit_names(str::to_uppercase), "wait_seen");
    }
}
