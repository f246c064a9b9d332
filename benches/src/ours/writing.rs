//! The time per write to the host's own map and to the shared map.

use plasmid_core::Error;
use serde_json::{Value, json};

use super::hosts::{config, host_with};
use crate::clock::clocked;
use crate::input::{VALUE, Values, key};

const SETS: usize = 100_000;
const KEYS: usize = 10_000;

pub(crate) fn sets(history: bool) -> Result<Value, Error> {
    let mut host = host_with(0, config(history))?;
    let ns = time_per_set(|key, value| host.set(key, value))?;
    assert_eq!(host.participant(host.id()).map(|own| own.len()), Some(KEYS));
    Ok(json!({ "ns": ns }))
}

pub(crate) fn shared_sets() -> Result<Value, Error> {
    let mut host = host_with(0, config(false))?;
    let ns = time_per_set(|key, value| host.set_shared(key, value, None))?;
    assert_eq!(host.view().shared_len(), KEYS);
    Ok(json!({ "ns": ns }))
}

/// Calls `set` `SETS` times over `KEYS` keys, and returns the mean nanoseconds per call.
fn time_per_set(mut set: impl FnMut(&[u8], &[u8]) -> Result<u64, Error>) -> Result<f64, Error> {
    let (keys, mut values) = ((0..KEYS).map(key).collect::<Vec<_>>(), Values::of(0));
    let values: Vec<_> = (0..SETS).map(|_| values.next(VALUE)).collect();
    let mut sets = keys.iter().cycle().zip(&values);
    let (result, ns) = clocked(|| sets.try_for_each(|(k, v)| set(k, v).map(drop)));
    result?;
    Ok(ns / SETS as f64)
}
