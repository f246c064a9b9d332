//! Parses the JSON formats: an export, nested settings, and the lists of `list --json` and Consul.

use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde::de::{self, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::args::Reading;
use crate::document::source::{Fault, MAX_KEYS, Sink, too_many_keys};
use crate::entries::Entry;
use crate::limits::check_key;
use crate::text::quoted;

const DETAILS: [&str; 4] = ["value", "value_base64", "key_base64", "ttl_ms"];

const ADVICE: &str =
    r#"add --nested for nested settings, or write a value that is an object as {"value": {...}}"#;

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

/// An item of `list --json`. With `flags`, it is one of Consul, whose values are in base64.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = r#"an object such as {"key": "sale", "value": "on"}"#)]
struct Item<'a> {
    key: Option<String>,
    key_base64: Option<String>,
    #[serde(borrow)]
    value: Option<&'a RawValue>,
    value_base64: Option<String>,
    ttl_ms: Option<u64>,
    #[serde(default, deserialize_with = "not_null")]
    flags: Option<u64>,
}

fn not_null<'a, D: Deserializer<'a>>(number: D) -> Result<Option<u64>, D::Error> {
    u64::deserialize(number).map(Some)
}

pub(super) fn parse_list<'a>(text: &'a str, sink: &mut Sink<'a>) -> Result<(), Fault<'a>> {
    let items = fields(text)?;
    // Tools print an empty list for a wrong prefix, and --prune would then delete everything.
    if items.is_empty() {
        let cause = "invalid type: sequence, expected an object or a list that is not empty";
        return Err((text, cause.to_owned()));
    }
    for (place, _) in items {
        sink.add(place.get(), item(place).map_err(|cause| (place.get(), cause))?)?;
    }
    Ok(())
}

fn item(text: &RawValue) -> Result<Entry, String> {
    let Item { key, key_base64, value, value_base64, ttl_ms, flags } =
        serde_json::from_str(text.get()).map_err(|error| cause(&error))?;
    if let Some(flags @ 1..) = flags {
        return Err(format!("a key cannot keep the flags {flags} of Consul: set them to 0"));
    }
    let details = Details { value, value_base64, key_base64, ttl_ms };
    let entry = entry(key.unwrap_or_default().into(), details, false)?;
    Ok(if flags.is_some() { Entry { value: from_base64(&entry.value)?, ..entry } } else { entry })
}

pub(super) fn parse_object<'a>(
    text: &'a str,
    how: &Reading,
    sink: &mut Sink<'a>,
) -> Result<(), Fault<'a>> {
    let all = fields(text)?;
    let is_detail =
        |name| bytes_of(name).is_ok_and(|it| DETAILS.iter().any(|d| d.as_bytes() == it));
    let mut objects =
        all.iter().filter(|(_, value)| is_object(value)).flat_map(|it| fields(it.1.get()));
    if how.nested || !objects.any(|inner| inner.iter().any(|(name, _)| is_detail(name))) {
        return flatten(&[], &all, how.keep_types, sink);
    }
    for (name, value) in all {
        let entry = details(value).and_then(|it| entry(bytes_of(name)?, it, how.keep_types));
        sink.add(name.get(), entry.map_err(|cause| (name.get(), cause))?)?;
    }
    Ok(())
}

/// Adds an entry for each value that has no fields. The limit on a key also limits the depth.
fn flatten<'a>(
    path: &[u8],
    all: &[Field<'a>],
    keeps_types: bool,
    sink: &mut Sink<'a>,
) -> Result<(), Fault<'a>> {
    for &(name, value) in all {
        let here = |cause| (name.get(), cause);
        let key = [path, &bytes_of(name).map_err(here)?].concat();
        check_key(&key).map_err(here)?;
        let inner = if is_object(value) { fields(value.get())? } else { Vec::new() };
        if inner.is_empty() {
            let details = Details { value: Some(value), ..Details::default() };
            sink.add(name.get(), entry(key, details, keeps_types).map_err(here)?)?;
        } else {
            flatten(&[&key[..], b"/"].concat(), &inner, keeps_types, sink)?;
        }
    }
    Ok(())
}

fn is_object(value: &RawValue) -> bool {
    value.get().starts_with('{')
}

fn details(value: &RawValue) -> Result<Details<'_>, String> {
    if !is_object(value) {
        return Ok(Details { value: Some(value), ..Details::default() });
    }
    serde_json::from_str(value.get()).map_err(|error| match cause(&error) {
        cause if cause.starts_with("unknown field") => format!("{cause}: {ADVICE}"),
        cause => cause,
    })
}

fn entry(name: Vec<u8>, details: Details<'_>, keeps_types: bool) -> Result<Entry, String> {
    let key = details.key_base64.map_or(Ok(name), from_base64)?;
    check_key(&key)?;
    let value = details.value.filter(|value| keeps_types || value.get() != "null");
    let value = match (value, details.value_base64) {
        (Some(value), None) if keeps_types => value.get().into(),
        (Some(value), None) => bytes_of(value)?,
        (None, Some(text)) => from_base64(text)?,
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

fn from_base64(text: impl AsRef<[u8]>) -> Result<Vec<u8>, String> {
    BASE64_STANDARD.decode(text).map_err(|error| format!("the base64 is invalid: {error}"))
}

/// The message of an error, without its position. It can quote a long part of the file.
fn cause(error: &serde_json::Error) -> String {
    let position = format!(" at line {} column {}", error.line(), error.column());
    format!("{:.200}", error.to_string().trim_end_matches(&position))
}

/// A name and its value. An item of a list is both.
type Field<'a> = (&'a RawValue, &'a RawValue);

/// Returns the fields of an object or a list, in order and with any duplicates.
fn fields(text: &str) -> Result<Vec<Field<'_>>, Fault<'_>> {
    serde_json::from_str(text).map(|Fields(all)| all).map_err(|error| {
        let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or(text);
        let found = line.get(error.column().saturating_sub(1)..).filter(|_| error.is_syntax());
        let found = found.map(|rest| quoted(format!("{:.20}", rest.trim_end()).as_bytes()));
        let hint = found.map(|it| format!(": JSON cannot continue with {it}"));
        (line, cause(&error) + &hint.unwrap_or_default())
    })
}

#[derive(Default)]
struct Fields<'a>(Vec<Field<'a>>);

impl<'a> Fields<'a> {
    fn fill<E: de::Error>(
        mut self,
        mut next: impl FnMut() -> Result<Option<Field<'a>>, E>,
    ) -> Result<Self, E> {
        while let Some(field) = next()? {
            if self.0.len() == MAX_KEYS {
                return Err(E::custom(too_many_keys()));
            }
            self.0.push(field);
        }
        Ok(self)
    }
}

impl<'a> Deserialize<'a> for Fields<'a> {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Fields::default())
    }
}

impl<'a> Visitor<'a> for Fields<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(r#"an object such as {"sale": "on"}"#)
    }

    fn visit_map<M: MapAccess<'a>>(self, mut map: M) -> Result<Self, M::Error> {
        self.fill(|| map.next_entry())
    }

    fn visit_seq<S: SeqAccess<'a>>(self, mut list: S) -> Result<Self, S::Error> {
        self.fill(|| Ok(list.next_element()?.map(|item| (item, item))))
    }
}
