//! The token with which HTTP clients prove that they may use the agent.

use std::env;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use subtle::ConstantTimeEq as _;

pub(super) const VARIABLE: &str = "PLASMID_HTTP_TOKEN";

/// The agent does not slow down wrong guesses, so a token must be too long to guess.
const MIN_LENGTH: usize = 16;
const MAX_LENGTH: usize = 1024;

/// A token. It does not implement `Debug`, which keeps it out of logs.
pub(super) struct Token(Vec<u8>);

impl Token {
    /// Reads the token from `file`, or else from the environment. An empty variable is unset.
    pub(super) fn read(file: Option<&Path>) -> Result<Option<Token>, String> {
        let Some(path) = file else {
            let value = env::var_os(VARIABLE).filter(|value| !value.is_empty());
            return value.map(|value| Token::new(value.as_encoded_bytes(), VARIABLE)).transpose();
        };
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(2 * MAX_LENGTH as u64).read_to_end(&mut bytes))
            .map_err(|error| format!("cannot read the token from {}: {error}", path.display()))?;
        Token::new(&bytes, &path.display().to_string()).map(Some)
    }

    fn new(bytes: &[u8], source: &str) -> Result<Token, String> {
        let token = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes).trim_ascii();
        if (MIN_LENGTH..=MAX_LENGTH).contains(&token.len())
            && token.iter().all(u8::is_ascii_graphic)
        {
            return Ok(Token(token.to_vec()));
        }
        Err(format!(
            "the token in {source} must have {MIN_LENGTH} to {MAX_LENGTH} ASCII characters, \
             without spaces: `plasmid secret` prints a good one"
        ))
    }

    /// Whether the value of an `Authorization` header has this token: after `Bearer`, or as the
    /// password of `Basic`, which browsers ask for. The time does not depend on how much matches.
    pub(super) fn is_in(&self, authorization: &str) -> bool {
        let matches = |given: &[u8]| bool::from(given.ct_eq(&self.0));
        let (scheme, credentials) = authorization.split_once(' ').unwrap_or_default();
        match scheme.to_ascii_lowercase().as_str() {
            "bearer" => matches(credentials.trim().as_bytes()),
            "basic" => BASE64_STANDARD
                .decode(credentials.trim())
                .is_ok_and(|pair| pair.splitn(2, |byte| *byte == b':').nth(1).is_some_and(matches)),
            _ => false,
        }
    }
}
