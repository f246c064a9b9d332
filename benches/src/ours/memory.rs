//! Memory per entry, measured as the growth of resident memory.

use plasmid_core::Error;
use serde_json::{Value, json};

use super::hosts::{host, preload};
use crate::resident::resident;

/// Measures the memory per entry of a host with copies of `participants` maps.
pub(crate) fn copies(participants: usize, keys: usize, value: usize) -> Result<Value, Error> {
    let before = resident();
    let mut host = host(participants)?;
    preload(core::slice::from_mut(&mut host), participants, keys, value)?;
    let growth = resident() - before;
    assert_eq!(host.view().participants().len(), participants + 1);
    Ok(json!({ "bytes": growth / (participants * keys) as f64 }))
}
