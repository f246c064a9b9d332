//! Parses the lists of `list --json` and of Consul.
//!
//! Both have items with `key` and `value`, but Consul's values are in base64. Consul also accepts
//! items without its further fields, so the origin of an item can depend on the whole list.

use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use serde_json::value::RawValue;

use crate::document::json::{Details, fields, is_object};
use crate::document::source::{Fault, Sink};
use crate::entries::Entry;

const FIELDS: [&str; 4] = ["key", "flags", "namespace", "partition"];

const DOUBT: &str = "this value can be text, or base64 from Consul: add \"flags\": 0 to decode \
                     it. To keep it as text, use the format of `plasmid export`";

/// What an item alone shows.
#[derive(Clone, Copy, PartialEq)]
enum Origin {
    Consul,
    Plasmid,
    Either,
}

pub(super) fn parse<'a>(text: &'a str, sink: &mut Sink<'a>) -> Result<(), Fault<'a>> {
    let mut origins = Vec::new();
    for (place, _) in fields(text)? {
        let Item { details, entry, origin } = item(place).map_err(|cause| (place.get(), cause))?;
        details.refuse_unknown(&FIELDS, "remove it").map_err(|cause| (place.get(), cause))?;
        sink.add(place.get(), entry)?;
        origins.push((place.get(), origin));
    }
    let has = |origin| origins.iter().any(|it| it.1 == origin);
    let has_consul = has(Origin::Consul);
    let has_plasmid = has(Origin::Plasmid);
    if has_plasmid && !has_consul {
        return Ok(());
    }
    let has_our_layout = text.starts_with(r#"[{"key":""#) && !text.trim_end().contains('\n');
    let mut doubt = None;
    for (at, (entry, &(place, origin))) in
        sink.document.entries.iter_mut().zip(&origins).enumerate()
    {
        if origin != Origin::Either || entry.value.is_empty() {
            continue;
        }
        let decoded = decode(&entry.value).map_err(|cause| (place, cause))?;
        // Words such as `true` are valid base64 too, but rarely that of a text.
        let hides_text = str::from_utf8(&decoded).is_ok();
        if has_consul && !has_plasmid {
            entry.value = decoded;
        } else if has_consul || hides_text && !has_our_layout {
            return Err((place, DOUBT.to_owned()));
        } else if hides_text || !has_our_layout {
            doubt = doubt.or(Some(sink.document.lines[at]));
        }
    }
    let warning = "the values are stored as they are written: if they are base64 from Consul, \
                   add \"flags\": 0 to the items";
    sink.document.warnings.extend(doubt.map(|line| (line, warning.into())));
    Ok(())
}

struct Item<'a> {
    details: Details<'a>,
    entry: Entry,
    origin: Origin,
}

fn item(text: &RawValue) -> Result<Item<'_>, String> {
    if !is_object(text) {
        return Err(r#"an item must be an object such as {"key": "sale", "value": "on"}"#.into());
    }
    let details = Details::of(text)?;
    let has_any = |names: &[&str]| names.iter().any(|name| details.has(name));
    if !has_any(&["key", "key_base64"]) {
        return Err("the item has no field `key`".to_owned());
    }
    if let Some(flags @ 1..) = details.typed::<u64>("flags", "the number 0")? {
        return Err(format!("a key cannot keep the flags {flags} of Consul: set them to 0"));
    }
    let mut entry = details.entry(details.text("key")?.unwrap_or_default().into(), false)?;
    let origin = if has_any(&["flags", "namespace", "partition"]) {
        entry.value = decode(&entry.value)?;
        Origin::Consul
    } else if has_any(&["key_base64", "value_base64", "ttl_ms"])
        || details.text("value").is_err()
        || decode(&entry.value).is_err()
    {
        Origin::Plasmid
    } else {
        Origin::Either
    };
    Ok(Item { details, entry, origin })
}

/// Decodes base64 as Consul does, which skips line ends and unused bits.
fn decode(value: &[u8]) -> Result<Vec<u8>, String> {
    const CONFIG: GeneralPurposeConfig =
        GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true);
    const BASE64: GeneralPurpose = GeneralPurpose::new(&STANDARD, CONFIG);
    let letters = Vec::from_iter(value.iter().copied().filter(|it| !b"\r\n".contains(it)));
    BASE64.decode(letters).map_err(|error| format!("the base64 is invalid: {error}"))
}
