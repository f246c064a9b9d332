//! Parses a JSON object, which is an export or nested settings.

use std::collections::BTreeMap;
use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde::de::{self, DeserializeOwned, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::args::Reading;
use crate::document::source::{Fault, MAX_KEYS, Sink, too_many_keys};
use crate::entries::{Entry, Ttl};
use crate::limits::check_key;
use crate::text::quoted;

const DETAILS: [&str; 4] = ["value", "value_base64", "key_base64", "ttl_ms"];

const ADVICE: &str =
    r#"add --nested for nested settings, or write a value that is an object as {"value": {...}}"#;

/// The long form of an entry: its fields by their names.
pub(super) struct Details<'a>(BTreeMap<Vec<u8>, &'a RawValue>);

impl<'a> Details<'a> {
    pub(super) fn of(object: &'a RawValue) -> Result<Self, String> {
        let mut all = BTreeMap::new();
        for (name, value) in fields(object.get()).map_err(|(_, cause)| cause)? {
            if all.insert(bytes_of(name)?, value).is_some() {
                return Err(format!("duplicate field {:.200}", name.get()));
            }
        }
        Ok(Details(all))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name.as_bytes())
    }

    /// Returns a field. `kind` describes its type, for the error.
    pub(super) fn typed<T: DeserializeOwned>(
        &self,
        name: &str,
        kind: &str,
    ) -> Result<Option<T>, String> {
        let Some(value) = self.0.get(name.as_bytes()).map(|it| it.get()) else { return Ok(None) };
        let wrong = |_| format!("the field `{name}` must be {kind}, not {value:.40}");
        serde_json::from_str(value).map(Some).map_err(wrong)
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<String>, String> {
        self.typed(name, "a string").map(Option::flatten)
    }

    /// The names of the fields that are neither details nor among `known`.
    fn unknown(&self, known: &[&str]) -> impl Iterator<Item = String> {
        let is_known = move |name: &[u8]| {
            DETAILS.iter().chain(known).any(|it| it.as_bytes() == name)
                || name == b"end_ms" && self.has("ttl_ms")
        };
        let names = self.0.keys().filter(move |name| !is_known(name));
        names.map(|name| format!("{:.200}", String::from_utf8_lossy(name)))
    }

    /// An unknown field can be a typing error, such as `ttl` for `ttl_ms`.
    pub(super) fn refuse_unknown(&self, known: &[&str], advice: &str) -> Result<(), String> {
        let unknown = self.unknown(known).next();
        unknown.map_or(Ok(()), |name| Err(format!("unknown field `{name}`: {advice}")))
    }

    pub(super) fn entry(&self, name: Vec<u8>, keeps_types: bool) -> Result<Entry, String> {
        let key = self.text("key_base64")?.map_or(Ok(name), from_base64)?;
        let value = self.0.get(&b"value"[..]).filter(|value| value.get() != "null");
        let entry = match (value, self.text("value_base64")?) {
            (Some(value), None) => plain(key, value, keeps_types)?,
            (None, Some(text)) => Entry { key, value: from_base64(text)?, ttl: None },
            (None, None) => return Err(no_value(&key)),
            (Some(_), Some(_)) => return Err("give either value or value_base64".to_owned()),
        };
        check_key(&entry.key)?;
        Ok(Entry { ttl: self.ttl()?, ..entry })
    }

    /// An export has `end_ms` beside `ttl_ms`, which is only the time that was left then. Alone,
    /// `end_ms` means nothing, because users' settings can have such a field.
    fn ttl(&self) -> Result<Option<Ttl>, String> {
        let number = |name| self.typed(name, "a whole number of milliseconds").map(Option::flatten);
        match number("ttl_ms")? {
            Some(0) => {
                Err("ttl_ms is 0: remove it, or give the time until the key expires".to_owned())
            }
            Some(ttl_ms) => Ok(Some(number("end_ms")?.map_or(Ttl::After(ttl_ms), Ttl::At))),
            None => Ok(None),
        }
    }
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
        let here = |cause| (name.get(), cause);
        let key = bytes_of(name).map_err(here)?;
        let entry = if is_object(value) {
            let details = Details::of(value).map_err(here)?;
            details.refuse_unknown(&[], ADVICE).map_err(here)?;
            details.entry(key, how.keep_types)
        } else {
            check_key(&key).and_then(|()| plain(key, value, how.keep_types))
        };
        sink.add(name.get(), entry.map_err(here)?)?;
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
            sink.add(name.get(), plain(key, value, keeps_types).map_err(here)?)?;
        } else {
            flatten(&[&key[..], b"/"].concat(), &inner, keeps_types, sink)?;
        }
    }
    Ok(())
}

pub(super) fn is_object(value: &RawValue) -> bool {
    value.get().starts_with('{')
}

/// Returns the entry for a value without details.
fn plain(key: Vec<u8>, value: &RawValue, keeps_types: bool) -> Result<Entry, String> {
    let value = match value.get() {
        text if keeps_types => text.into(),
        "null" => return Err(no_value(&key)),
        _ => bytes_of(value)?,
    };
    Ok(Entry { key, value, ttl: None })
}

fn no_value(key: &[u8]) -> String {
    format!("the key {} has no value", quoted(key))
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
pub(super) fn fields(text: &str) -> Result<Vec<Field<'_>>, Fault<'_>> {
    serde_json::from_str(text).map(|Fields(all)| all).map_err(|error| {
        let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or(text);
        let mut message = cause(&error);
        if error.is_syntax()
            && let Some(rest) = line.get(error.column().saturating_sub(1)..)
        {
            let found = quoted(format!("{:.20}", rest.trim_end()).as_bytes());
            message = format!("{message}: JSON cannot continue with {found}");
        }
        (line, message)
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
