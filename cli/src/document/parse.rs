//! Finds the format of a file, and parses it.

use crate::args::Reading;
use crate::document::decode::decode;
use crate::document::source::{Document, Sink};
use crate::document::{env, json};

/// The line of an error, and its cause.
pub(crate) type Invalid = (usize, String);

pub(crate) fn parse(bytes: &[u8], how: &Reading) -> Result<Document, Invalid> {
    let text: &str = &decode(bytes).map_err(|valid| {
        let cause = "this is not text in UTF-8 or UTF-16: save it as UTF-8";
        (valid.split('\n').count(), cause.to_owned())
    })?;
    let mut sink = Sink::new(text, how.prefix());
    let parsed = match text.trim_start().chars().next() {
        None => Err((text, "the file is empty".to_owned())),
        Some('{') => json::parse_object(text, how, &mut sink),
        _ if how.nested || how.keep_types => {
            Err((text, "--nested and --keep-types need a file with one JSON object".to_owned()))
        }
        Some('[') => json::parse_list(text, &mut sink),
        Some(_) => env::parse(text, &mut sink),
    };
    parsed.map_err(|(place, cause)| (sink.line(place), cause))?;
    Ok(sink.document)
}
