//! Finds the format of a file, and parses it.

use crate::args::Import;
use crate::document::comments::without_comments;
use crate::document::decode::decode;
use crate::document::source::{Document, Sink};
use crate::document::{env, json, list};

/// The line of an error, and its cause.
pub(crate) type Invalid = (usize, String);

pub(crate) fn parse(bytes: &[u8], args: &Import) -> Result<Document, Invalid> {
    let text: &str = &decode(bytes).map_err(|valid| {
        let cause = "this is not text in UTF-8 or UTF-16: save it as UTF-8";
        (valid.split('\n').count(), cause.to_owned())
    })?;
    let how = &args.reading;
    let json = without_comments(text);
    let text = if json.trim_start().starts_with(['{', '[']) { &json } else { text };
    let mut sink = Sink::new(text, how.prefix());
    let parsed = match text.trim_start().chars().next() {
        None => Err((text, "the file is empty".to_owned())),
        Some('{') => json::parse_object(text, how, &mut sink),
        _ if how.nested || how.keep_types => {
            Err((text, "--nested and --keep-types need a file with one JSON object".to_owned()))
        }
        Some('[') => list::parse(text, &mut sink),
        Some(_) => env::parse(text, &mut sink),
    };
    parsed.map_err(|(place, cause)| (Sink::new(text, &[]).line(place), cause))?;
    // Tools print an empty list for a wrong prefix.
    let is_empty_list = sink.document.entries.is_empty() && text.trim_start().starts_with('[');
    if is_empty_list && args.prune.is_some() {
        let cause = "the list is empty, so --prune would delete every key: write {} to mean that";
        return Err((1, cause.to_owned()));
    }
    Ok(sink.document)
}
