//! W6 and W11: memory per entry or shared key, measured as the growth of resident memory.

use plasmid_core::Error;
use serde_json::{Value, json};

use super::hosts::{config, host, host_with, preload, set_shared};
use crate::input::{Values, key};
use crate::resident::resident;

/// Measures the memory per entry of a host with copies of `participants` maps.
pub(crate) fn copies(participants: usize, keys: usize, value: usize) -> Result<Value, Error> {
    let before = resident("RssAnon");
    let mut host = host(participants)?;
    preload(core::slice::from_mut(&mut host), participants, keys, value)?;
    let growth = resident("RssAnon") - before;
    assert_eq!(host.view().participants().len(), participants + 1);
    Ok(json!({ "bytes": growth / (participants * keys) as f64 }))
}

/// Measures the memory per key of a host with `keys` shared keys.
pub(crate) fn shared(keys: usize) -> Result<Value, Error> {
    let before = resident("RssAnon");
    let mut host = host(0)?;
    set_shared(&mut host, keys)?;
    let growth = resident("RssAnon") - before;
    assert_eq!(host.view().shared_len(), keys);
    Ok(json!({ "bytes": growth / keys as f64 }))
}

/// Measures the peak memory per key of a map whose keys are overwritten repeatedly.
pub(crate) fn overwritten(history: bool) -> Result<Value, Error> {
    const KEYS: usize = 100_000;
    const ROUNDS: usize = 20;
    let before = resident("VmRSS");
    let mut host = host_with(0, config(history))?;
    let mut values = Values::of(0);
    // Each pass uses a different stride. A stride must be coprime to `KEYS` to reach every key.
    for stride in (1..).step_by(2).filter(|stride| stride % 5 != 0).take(ROUNDS) {
        for number in 0..KEYS {
            host.set(&key((number * stride) % KEYS), &values.next(16))?;
        }
    }
    let growth = resident("VmHWM") - before;
    Ok(json!({ "bytes": growth / KEYS as f64 }))
}
