//! What the reports of nodes and gossipers have in common. A report is JSON.
//!
//! It is written without `serde_json`. Each binding enables other features of that crate's
//! dependencies, so each would compile this crate again.

use std::fmt::Write as _;
use std::time::Duration;

use plasmid_core::MemberState;

use crate::error::Error;
use crate::host::Host;

/// The name of a field of an object, and its value as JSON.
pub(crate) type Field = (&'static str, String);

/// A diagnostic report.
pub(crate) struct Report {
    /// The fields that only nodes or only gossipers have.
    pub(crate) own_fields: Vec<Field>,
    pub(crate) counters: Vec<(&'static str, u64)>,
    /// Each is the result of [`member`].
    pub(crate) members: Vec<String>,
    pub(crate) problems: Vec<String>,
    /// The fields of each event.
    pub(crate) events: Vec<Vec<Field>>,
}

impl Report {
    pub(crate) fn into_json(self, host: &Host) -> Result<String, Error> {
        let mut fields = host.read(|host| {
            vec![("id", text(host.id())), ("cluster", text(&host.config().cluster))]
        })?;
        fields.extend(self.own_fields);
        let counters = self.counters.into_iter().map(|(name, count)| (name, count.to_string()));
        let refused = counters
            .clone()
            .filter_map(|(name, count)| Some((name.strip_prefix("refused_")?, count)));
        fields.extend([
            ("stats", object(counters.chain([("refused", object(refused))]))),
            ("members", list(self.members)),
            ("problems", list(self.problems.into_iter().map(text))),
            ("events", list(self.events.into_iter().map(object))),
        ]);
        Ok(object(fields))
    }
}

/// Encodes a member. `version` is that of plasmid.
pub(crate) fn member(
    id: &[u8],
    state: MemberState,
    version: Option<&str>,
    own_fields: impl IntoIterator<Item = Field>,
) -> String {
    let fields =
        [("id", text(id)), ("state", text(state.name())), ("version", or_null(version.map(text)))];
    object(fields.into_iter().chain(own_fields))
}

pub(crate) fn object(fields: impl IntoIterator<Item = Field>) -> String {
    let fields = fields.into_iter().map(|(name, value)| format!("\"{name}\":{value}"));
    format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
}

pub(crate) fn list(items: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", Vec::from_iter(items).join(","))
}

pub(crate) fn or_null(json: Option<String>) -> String {
    json.unwrap_or_else(|| "null".into())
}

pub(crate) fn millis(time: Duration) -> String {
    time.as_millis().to_string()
}

/// Encodes a JSON string. It escapes all control characters, because terminals obey them.
pub(crate) fn text(bytes: impl AsRef<[u8]>) -> String {
    let mut json = String::from('"');
    for char in String::from_utf8_lossy(bytes.as_ref()).chars() {
        match char {
            '"' | '\\' => json.extend(['\\', char]),
            char if char.is_control() => {
                // Writing to a string cannot fail.
                let _ = write!(json, "\\u{:04x}", u32::from(char));
            }
            char => json.push(char),
        }
    }
    json.push('"');
    json
}
