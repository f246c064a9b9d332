//! Parses a `.env` file.
//!
//! The format has no standard, and a file does not name its dialect. This parser refuses a form
//! that python-dotenv, dotenv for Node.js and godotenv read differently. The exceptions are the
//! forms on which programs can rely: variables, some escapes, and `a#b`. They get a warning.

use crate::document::source::{Fault, Sink};
use crate::entries::Entry;

const BLANKS: [char; 2] = [' ', '\t'];

const FORMATS: &str = "this is neither JSON nor a line of a .env file, such as SALE=on";
const BACKTICK: &str = "only some .env parsers take backticks for quotes: use single quotes";
const DOLLAR: &str =
    r"only some .env parsers remove the backslash of \$: put the value in single quotes";
const SPACE: &str = "only some .env parsers remove the invisible character at the start or the \
                     end of this value: remove it, or put the value in single quotes";
const SINGLE_ESCAPE: &str = "only some .env parsers take \\\\ and \\' in single quotes for \
                             escapes: write the value without quotes and escapes, or use JSON";
const DOUBLE_ESCAPE: &str = ".env parsers disagree about this backslash in double quotes: put \
                             the value in single quotes";

const ESCAPE_WARNING: &str = "\\t, \\\", \\$ and \\\\ are read as escapes, but not by all .env \
                              parsers: write the characters themselves in single quotes, or use \
                              JSON";
const HASH_WARNING: &str = "a # without a space before it stays in the value, but starts a comment \
                            for some .env parsers: use single quotes, or a space before a comment";
const VARIABLE_WARNING: &str = "a variable is stored as it is written, but some .env parsers \
                                expand it: write its value, or use JSON";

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
                let Assignment { key, value, after } =
                    assignment(start).map_err(|it| (start, it.to_owned()))?;
                if value.has_disputed_escape {
                    sink.warn(start, ESCAPE_WARNING);
                }
                if value.has_hash {
                    sink.warn(start, HASH_WARNING);
                }
                if value.has_variable {
                    sink.warn(start, VARIABLE_WARNING);
                }
                sink.add(start, Entry { key: key.into(), value: value.text.into(), ttl: None })?;
                after
            }
        };
    }
}

#[derive(Default)]
struct Value {
    text: String,
    has_disputed_escape: bool,
    has_variable: bool,
    /// Whether it has a `#` outside quotes.
    has_hash: bool,
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_at(text.find('\n').unwrap_or(text.len()))
}

struct Assignment<'a> {
    key: &'a str,
    value: Value,
    /// The rest of the file.
    after: &'a str,
}

fn assignment(text: &str) -> Result<Assignment<'_>, &'static str> {
    let text = text.strip_prefix("export ").or(text.strip_prefix("export\t")).unwrap_or(text);
    let (name, rest) = text.split_once('=').ok_or(FORMATS)?;
    let [name, opened] = [name.trim_matches(BLANKS), rest.trim_start_matches(BLANKS)];
    if name.is_empty() || !name.chars().all(|it| it.is_alphanumeric() || "_-./".contains(it)) {
        return Err(FORMATS);
    }
    let (value, rest) = match opened.chars().next() {
        Some('`') => return Err(BACKTICK),
        Some(quote @ ('"' | '\'')) => quoted(&opened[1..], quote)?,
        _ => bare(rest)?,
    };
    match split_line(rest).0.trim_start().chars().next() {
        None | Some('#') => Ok(Assignment { key: name, value, after: rest }),
        Some(_) => Err("text follows the closing quote: put the whole value in quotes"),
    }
}

/// Returns a value without quotes, and the text after its line.
fn bare(text: &str) -> Result<(Value, &str), &'static str> {
    let (line, rest) = split_line(text);
    let comment = [" #", "\t#"].iter().filter_map(|start| line.find(start)).min();
    let text = line[..comment.unwrap_or(line.len())].trim_matches(BLANKS);
    let is_invisible = |it: char| it.is_whitespace() || it.is_control() || it == '\u{feff}';
    if text.starts_with(is_invisible) || text.ends_with(is_invisible) {
        return Err(SPACE);
    }
    if text.contains(r"\$") {
        return Err(DOLLAR);
    }
    let has_variable = has_variable(text, true);
    let has_hash = text.contains('#');
    Ok((Value { text: text.to_owned(), has_variable, has_hash, ..Value::default() }, rest))
}

/// Returns the value up to the closing quote, and the text after that.
fn quoted(text: &str, quote: char) -> Result<(Value, &str), &'static str> {
    let mut value = Value::default();
    let mut letters = text.chars();
    let mut next = || letters.next().ok_or("the quote is never closed");
    loop {
        match next()? {
            letter if letter == quote => break,
            '\\' => match (quote, next()?) {
                ('\'', '\\' | '\'') => return Err(SINGLE_ESCAPE),
                ('\'', letter) => value.text.extend(['\\', letter]),
                (_, 'n') => value.text.push('\n'),
                (_, 'r') => value.text.push('\r'),
                (_, letter @ ('t' | '"' | '\\' | '$')) => {
                    value.text.push(if letter == 't' { '\t' } else { letter });
                    value.has_disputed_escape = true;
                }
                _ => return Err(DOUBLE_ESCAPE),
            },
            letter => value.text.push(letter),
        }
    }
    value.has_variable = has_variable(&value.text, quote == '"');
    Ok((value, letters.as_str()))
}

/// python-dotenv expands `${name}` in any quotes. godotenv also expands `$NAME` and `$(NAME`,
/// except in single quotes.
fn has_variable(text: &str, braces_are_optional: bool) -> bool {
    let starts_name = |it: char| it.is_ascii_uppercase() || it.is_ascii_digit() || it == '_';
    let is_name = |after: &str| after.trim_start_matches(['(', '{']).starts_with(starts_name);
    text.contains("${") || braces_are_optional && text.split('$').skip(1).any(is_name)
}
