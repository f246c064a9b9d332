//! Parses a `.env` file. The libraries for that expand variables, which would change values.

use crate::document::source::{Fault, Sink};
use crate::entries::Entry;

const FORMATS: &str = "this is neither JSON nor a line of a .env file, such as SALE=on";

pub(super) fn parse<'a>(mut rest: &'a str, sink: &mut Sink<'a>) -> Result<(), Fault<'a>> {
    loop {
        let start = rest.trim_start();
        rest = match start.chars().next() {
            // With --prune, such a file would delete everything.
            None if sink.document.entries.is_empty() => {
                return Err((rest, "the file has only comments".to_owned()));
            }
            None => return Ok(()),
            Some('#') => split_line(start).1,
            Some(_) => {
                let (key, value, after) = assignment(start).map_err(|it| (start, it.to_owned()))?;
                sink.add(start, Entry { key: key.into(), value: value.into(), ttl_ms: None })?;
                after
            }
        };
    }
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_at(text.find(['\r', '\n']).unwrap_or(text.len()))
}

/// Returns the name, the value, and the text after them.
fn assignment(text: &str) -> Result<(&str, String, &str), &'static str> {
    let text = text.strip_prefix("export ").or(text.strip_prefix("export\t")).unwrap_or(text);
    let (name, rest) = text.split_once('=').ok_or(FORMATS)?;
    let [name, opened] = [name.trim_matches([' ', '\t']), rest.trim_start_matches([' ', '\t'])];
    if name.is_empty() || !name.chars().all(|it| it.is_alphanumeric() || "_-./".contains(it)) {
        return Err(FORMATS);
    }
    let Some(quote @ ('"' | '\'')) = opened.chars().next() else {
        let (line, rest) = split_line(rest);
        let comment = [" #", "\t#"].iter().filter_map(|start| line.find(start)).min();
        return Ok((name, line[..comment.unwrap_or(line.len())].trim().to_owned(), rest));
    };
    let (value, rest) = unquote(&opened[1..], quote).ok_or("the quote is never closed")?;
    match split_line(rest).0.trim_start().chars().next() {
        None | Some('#') => Ok((name, value, rest)),
        Some(_) => Err("text follows the closing quote: put the whole value in quotes"),
    }
}

/// Returns the value up to the closing quote, and the text after that.
fn unquote(text: &str, quote: char) -> Option<(String, &str)> {
    let (mut value, mut letters) = (String::new(), text.chars());
    loop {
        match letters.next()? {
            letter if letter == quote => return Some((value, letters.as_str())),
            '\r' if letters.as_str().starts_with('\n') => {}
            '\\' if quote == '"' => match letters.next()? {
                'n' => value.push('\n'),
                'r' => value.push('\r'),
                't' => value.push('\t'),
                letter @ ('"' | '\\' | '$') => value.push(letter),
                letter => value.extend(['\\', letter]),
            },
            letter => value.push(letter),
        }
    }
}
