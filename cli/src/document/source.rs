//! Collects the entries of a file in any format, each with its line.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::entries::{Entry, Ttl};
use crate::limits::check_key;
use crate::text::{now_ms, quoted};

/// The number of keys in a document. This limits the memory for a file of tiny keys.
pub(super) const MAX_KEYS: usize = 1 << 20;

/// The entries of a document, and the line on which each starts.
#[derive(Debug, Default)]
pub(crate) struct Document {
    pub(crate) entries: Vec<Entry>,
    pub(crate) lines: Vec<usize>,
    /// The lines that may not mean what their author thinks, and the reasons.
    pub(crate) warnings: Vec<(usize, Cow<'static, str>)>,
}

/// The slice of the file at which an error starts, and its cause.
pub(super) type Fault<'a> = (&'a str, String);

pub(super) struct Sink<'a> {
    prefix: &'a [u8],
    /// The text from the last entry on, and the line of that entry.
    rest: (&'a str, usize),
    seen: BTreeMap<Vec<u8>, usize>,
    warned: BTreeSet<String>,
    pub(super) document: Document,
}

impl<'a> Sink<'a> {
    pub(super) fn new(text: &'a str, prefix: &'a [u8]) -> Self {
        let (seen, warned, document) = Default::default();
        Sink { prefix, rest: (text, 1), seen, warned, document }
    }

    /// Returns the line of a slice of the file. No earlier call has had a later slice.
    pub(super) fn line(&mut self, place: &'a str) -> usize {
        let (text, line) = self.rest;
        let (before, rest) = text.split_at(place.as_ptr().addr() - text.as_ptr().addr());
        self.rest = (rest, line + before.matches('\n').count());
        self.rest.1
    }

    pub(super) fn warn(&mut self, place: &'a str, warning: impl Into<Cow<'static, str>>) {
        let line = self.line(place);
        self.document.warnings.push((line, warning.into()));
    }

    pub(super) fn warn_once(&mut self, place: &'a str, warning: String) {
        if self.warned.len() < MAX_KEYS && self.warned.insert(warning.clone()) {
            self.warn(place, warning);
        }
    }

    pub(super) fn add(&mut self, place: &'a str, entry: Entry) -> Result<(), Fault<'a>> {
        let key = [self.prefix, &entry.key].concat();
        let line = self.line(place);
        check_key(&key).map_err(|cause| (place, cause))?;
        if let Some(first) = self.seen.insert(key.clone(), line) {
            return Err((place, format!("the key {} is in line {first} too", quoted(&key))));
        }
        if self.seen.len() > MAX_KEYS {
            return Err((place, too_many_keys()));
        }
        if matches!(entry.ttl, Some(Ttl::At(end_ms)) if end_ms <= now_ms()) {
            self.warn_once(place, "keys that have expired since their export are left out".into());
            return Ok(());
        }
        self.document.entries.push(Entry { key, ..entry });
        self.document.lines.push(line);
        Ok(())
    }
}

pub(super) fn too_many_keys() -> String {
    format!("a file has at most {MAX_KEYS} keys")
}
