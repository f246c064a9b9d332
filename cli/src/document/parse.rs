//! Finds the format of a file, and parses it.

use plasmid::core::internal::decode_text;

use crate::args::Import;
use crate::document::comments::without_comments;
use crate::document::source::{Document, Sink};
use crate::document::{env, json, list};

/// The line of an error, and its cause.
pub(crate) type Invalid = (usize, String);

pub(crate) fn parse(bytes: &[u8], args: &Import) -> Result<Document, Invalid> {
    let text: &str = &decode(bytes)?;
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

/// Returns the text with `\n` for each line end. JSON allows a line end only as white space, so
/// this changes no value.
fn decode(bytes: &[u8]) -> Result<String, Invalid> {
    let text = decode_text(bytes).map_err(|error| (error.line, error.to_string()))?;
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}
