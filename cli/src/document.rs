//! The JSON document of `export` and `import`: an object with a field for each key.
//!
//! ```json
//! {
//!   "sale": "on",
//!   "banner": {"value":"Back soon","ttl_ms":30000,"end_ms":1800000030000},
//!   "base64:/w==": {"key_base64":"/w==","value_base64":"AP8="}
//! }
//! ```

mod comments;
mod env;
mod json;
mod list;
pub(crate) mod parse;
mod source;

use serde_json::Value;

use crate::entries::Entry;
use crate::failure::Result;
use crate::output::{Output, tell};
use crate::text;

/// The size of the largest document that `import` reads.
pub(crate) const MAX_BYTES: u64 = 256 << 20;

/// Prints a document with one line for each key.
pub(crate) fn print(out: &mut Output, entries: &[Entry]) -> Result {
    let mut len = 4;
    out.line("{")?;
    for (at, entry) in entries.iter().enumerate() {
        let (name, value) = field(entry);
        let comma = if at + 1 < entries.len() { "," } else { "" };
        let line = format!("  {}: {}{comma}", text::json(&name.into()), text::json(&value));
        len += line.len() as u64 + 1;
        out.line(&line)?;
    }
    if len > MAX_BYTES {
        tell("this export is larger than the 256 MiB that `import` reads: export it by prefixes");
    }
    out.line("}")
}

fn field(Entry { key, value, ttl }: &Entry) -> (String, Value) {
    if let (Ok(key), Ok(value), None) = (str::from_utf8(key), str::from_utf8(value), ttl) {
        return (key.to_owned(), value.into());
    }
    let mut details = text::object([("value", &**value)]);
    if let Some(ttl) = ttl {
        ttl.put(&mut details);
    }
    let name = str::from_utf8(key).map(str::to_owned).unwrap_or_else(|_| {
        details["key_base64"] = text::base64(key).into();
        format!("base64:{}", text::base64(key))
    });
    (name, details)
}
