//! Parses a document, and finds the line of each key.

use std::collections::BTreeMap;
use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde::de::{self, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::document::decode::decode;
use crate::entries::Entry;
use crate::limits::check_key;
use crate::text::quoted;

/// The number of keys in a document. This limits the memory for a file of tiny keys.
const MAX_KEYS: usize = 1 << 20;

/// The entries of a document, and the line on which each starts.
#[derive(Debug, Default)]
pub(crate) struct Document {
    pub(crate) entries: Vec<Entry>,
    pub(crate) lines: Vec<usize>,
}

/// The line of an error, and its cause.
pub(crate) type Invalid = (usize, String);

pub(crate) fn parse(bytes: &[u8]) -> Result<Document, Invalid> {
    let text = decode(bytes).map_err(|valid| {
        (1 + line_ends(&valid), "this is not text in UTF-8 or UTF-16: save it as UTF-8".to_owned())
    })?;
    let Fields(fields) =
        serde_json::from_str(&text).map_err(|error| (error.line().max(1), cause(&error)))?;
    let (mut document, mut seen) = (Document::default(), BTreeMap::new());
    let (mut line, mut counted) = (1, 0);
    for (name, value) in fields {
        // The name is a slice of the text.
        let offset = name.get().as_ptr().addr() - text.as_ptr().addr();
        (line, counted) = (line + line_ends(&text[counted..offset]), offset);
        let entry = entry(name, value).map_err(|cause| (line, cause))?;
        if let Some(first) = seen.insert(entry.key.clone(), line) {
            return Err((line, format!("the key {} is in line {first} too", quoted(&entry.key))));
        }
        document.entries.push(entry);
        document.lines.push(line);
    }
    Ok(document)
}

fn line_ends(text: &str) -> usize {
    text.matches('\n').count()
}

/// The message of an error, without its position.
fn cause(error: &serde_json::Error) -> String {
    let position = format!(" at line {} column {}", error.line(), error.column());
    error.to_string().trim_end_matches(&position).to_owned()
}

/// The long form of an entry.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Details<'a> {
    #[serde(borrow)]
    value: Option<&'a RawValue>,
    value_base64: Option<String>,
    key_base64: Option<String>,
    ttl_ms: Option<u64>,
}

fn entry(name: &RawValue, value: &RawValue) -> Result<Entry, String> {
    let advice = r#"write a value that is an object as {"value": {...}}"#;
    let details = match value.get().starts_with('{') {
        true => serde_json::from_str(value.get()).map_err(|error| match cause(&error) {
            cause if cause.starts_with("unknown field") => format!("{cause}: {advice}"),
            cause => cause,
        })?,
        false => Details { value: Some(value), ..Details::default() },
    };
    let key = details.key_base64.as_deref().map_or_else(|| bytes_of(name), from_base64)?;
    check_key(&key)?;
    let value = match (details.value.filter(|value| value.get() != "null"), details.value_base64) {
        (Some(value), None) => bytes_of(value)?,
        (None, Some(text)) => from_base64(&text)?,
        (None, None) => return Err(format!("the key {} has no value", quoted(&key))),
        (Some(_), Some(_)) => return Err("give either value or value_base64".to_owned()),
    };
    if details.ttl_ms == Some(0) {
        return Err("ttl_ms is 0: remove it, or give the time until the key expires".to_owned());
    }
    Ok(Entry { key, value, ttl_ms: details.ttl_ms })
}

/// Returns the contents of a string, or the JSON text of any other value.
fn bytes_of(value: &RawValue) -> Result<Vec<u8>, String> {
    if !value.get().starts_with('"') {
        return Ok(value.get().into());
    }
    serde_json::from_str(value.get()).map(String::into_bytes).map_err(|error| cause(&error))
}

fn from_base64(text: &str) -> Result<Vec<u8>, String> {
    BASE64_STANDARD.decode(text).map_err(|error| format!("the base64 is invalid: {error}"))
}

/// The names and values of an object, in order and with any duplicates.
#[derive(Default)]
struct Fields<'a>(Vec<(&'a RawValue, &'a RawValue)>);

impl<'a> Deserialize<'a> for Fields<'a> {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Fields::default())
    }
}

impl<'a> Visitor<'a> for Fields<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(r#"an object such as {"sale": "on"}"#)
    }

    fn visit_map<M: MapAccess<'a>>(mut self, mut map: M) -> Result<Self, M::Error> {
        while let Some(field) = map.next_entry()? {
            if self.0.len() == MAX_KEYS {
                return Err(de::Error::custom(format!("a file has at most {MAX_KEYS} keys")));
            }
            self.0.push(field);
        }
        Ok(self)
    }
}
