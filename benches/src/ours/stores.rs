//! The stores that this process can measure: `plasmid` with its durable state, and a bare file.

use std::error::Error;

use plasmid::Host;
use serde_json::{Value, json};

use super::hosts::{config, host_with};
use super::writing::time_per_set;
use crate::stores::{Outcome, directory, emptied, measure};

mod durable;
mod file;

use file::BareFile;

pub(crate) fn stores(words: &[&str]) -> Result<Value, Box<dyn Error>> {
    match *words {
        ["plasmid", ref words @ ..] => measure::<Host>(words),
        ["file", ref words @ ..] => measure::<BareFile>(words),
        ["sets", storage] => Ok(sets(storage).map_err(|error| -> Box<dyn Error> { error })?),
        _ => Err(format!("unknown store: {words:?}").into()),
    }
}

/// Measures `set` (W1) on a thread-safe host. `storage` is `memory`, or `relaxed` for a relaxed
/// file.
fn sets(storage: &str) -> Outcome<Value> {
    let host = if storage == "relaxed" {
        durable::open(&emptied(directory::<Host>("sets")?)?, true)?
    } else {
        host_with(0, config(false))?.into()
    };
    let ns = time_per_set(|key, value| host.set(key, value))?;
    host.close()?;
    Ok(json!({ "ns": ns }))
}
