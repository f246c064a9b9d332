//! The parameters in a URL. They are bytes, because keys and ids need not be UTF-8.

use hyper::{StatusCode, Uri};
use percent_encoding::percent_decode_str;

use crate::agent::reply::Refusal;

pub(super) struct Query<'a>(Vec<(&'a str, &'a str)>);

impl<'a> Query<'a> {
    pub(super) fn of(uri: &'a Uri) -> Query<'a> {
        let pairs = uri.query().unwrap_or("").split('&');
        Query(pairs.map(|pair| pair.split_once('=').unwrap_or((pair, ""))).collect())
    }

    pub(super) fn optional(&self, name: &str) -> Option<Vec<u8>> {
        let (_, value) = self.0.iter().find(|(given, _)| *given == name)?;
        Some(percent_decode_str(&value.replace('+', " ")).collect())
    }

    pub(super) fn required(&self, name: &str) -> Result<Vec<u8>, Refusal> {
        let text = || format!("The URL lacks the parameter `{name}`.");
        self.optional(name).ok_or_else(|| Refusal::new(StatusCode::BAD_REQUEST, text()))
    }

    /// Refuses a parameter that is not `known`, which is probably a misspelt one.
    pub(super) fn refuse_others(&self, known: &[&str]) -> Result<(), Refusal> {
        let other = self.0.iter().find(|(name, _)| !name.is_empty() && !known.contains(name));
        let Some((name, _)) = other else { return Ok(()) };
        let text = format!("There is no parameter `{name}`, only `{}`.", known.join("` and `"));
        Err(Refusal::new(StatusCode::BAD_REQUEST, text))
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        self.optional(name).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    }
}
