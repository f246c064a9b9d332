//! Parses the values of options as people type them, in variables and flags.

use std::ffi::OsStr;

use plasmid_core::Secret;

use crate::error::InvalidOption;
use crate::options::info::OptionInfo;
use crate::options::value::{OptionType, OptionValue};

/// The units of the options whose names end in `_bytes`, as powers of two.
const UNITS: [(&str, u32); 3] = [("kib", 10), ("mib", 20), ("gib", 30)];

pub(super) fn parse(option: &OptionInfo, text: &OsStr) -> Result<OptionValue, InvalidOption> {
    let utf8 = || text.to_str().map(str::trim).ok_or_else(|| option.refuse("not UTF-8"));
    let invalid = || option.refuse(&format!("{text:?}"));
    Ok(match option.value_type() {
        OptionType::Flag => match &*utf8()?.to_lowercase() {
            "on" | "true" | "yes" | "1" => true.into(),
            "off" | "false" | "no" | "0" => false.into(),
            _ => return Err(invalid()),
        },
        OptionType::Number => number(option.name(), utf8()?).ok_or_else(invalid)?.into(),
        OptionType::Choice(_) => utf8()?.to_lowercase().into(),
        // An empty variable counts as unset, so the empty address needs a word.
        OptionType::Text if option.name() == "listen" && utf8()? == "none" => "".into(),
        OptionType::Text => utf8()?.into(),
        OptionType::Bytes => text.as_encoded_bytes().into(),
        OptionType::Path => OptionValue::Path(text.into()),
        OptionType::List => items(utf8()?, &[]).map(str::to_owned).collect::<Vec<_>>().into(),
        OptionType::Secrets => secrets(utf8()?)?.into(),
    })
}

/// Splits a list at commas, line ends and `more`.
fn items<'a>(text: &'a str, more: &'a [char]) -> impl Iterator<Item = &'a str> {
    let items = text.split(|letter| ",\r\n".contains(letter) || more.contains(&letter));
    items.map(str::trim).filter(|item| !item.is_empty())
}

/// Parses a list of secrets, which can have the comment lines of a secrets file. An error never
/// shows a secret.
fn secrets(text: &str) -> Result<Vec<Secret>, InvalidOption> {
    let parse = |(item, number)| {
        Secret::parse(item)
            .map_err(|error| InvalidOption(format!("secret {number} is invalid: {error}")))
    };
    let lines = text.trim_start_matches('\u{feff}').split(['\r', '\n']);
    let lines = lines.filter(|line| !line.trim_start().starts_with('#'));
    let items = lines.flat_map(|line| items(line, &[' ', '\t']));
    let secrets: Vec<_> = items.zip(1_u32..).map(parse).collect::<Result<_, _>>()?;
    // Refuse an empty list. It can come from "$NEW,$OLD" with two unset shell variables.
    let empty = || InvalidOption("the list has no secret".to_owned());
    if secrets.is_empty() { Err(empty()) } else { Ok(secrets) }
}

/// Parses a number, or a time or a size with its unit if the option's `name` allows one.
fn number(name: &str, text: &str) -> Option<u64> {
    let digits = |text: &str| text.trim().replace('_', "").parse::<u64>().ok();
    if let Some(number) = digits(text) {
        return Some(number);
    }
    if name.ends_with("_ms") {
        // Refuse `M`: `humantime` reads `10M` as ten months, not ten minutes.
        if text.contains('M') {
            return None;
        }
        let time = humantime::parse_duration(text).ok()?;
        // Round up, because 0 turns a feature off.
        return time.as_nanos().div_ceil(1_000_000).try_into().ok();
    }
    if !name.ends_with("_bytes") {
        return None;
    }
    let text = text.to_lowercase();
    UNITS.iter().find_map(|(unit, bits)| digits(text.strip_suffix(unit)?)?.checked_mul(1 << bits))
}
