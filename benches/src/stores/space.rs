//! A store's disk usage while its entries are overwritten.

use serde_json::{Value, json};

use super::{ENTRY, Options, Outcome, Store, directory, emptied, entry, files};

const COMMITS: usize = 100_000;
/// The number of commits per fsync. An fsync after every commit would take too long.
const SYNCED: u64 = 100;

/// Overwrites `keys` keys repeatedly. Returns the peak and the final ratio of disk usage to live
/// data (keys, values and versions).
pub(crate) fn overwriting<S: Store>(keys: usize) -> Outcome<Value> {
    let directory = emptied(directory::<S>("space")?)?;
    let mut store = S::open(&directory, Options::Relaxed)?;
    let live = (keys * (size_of::<u64>() + ENTRY)) as f64;
    let mut most = 0;
    for at in 0..COMMITS {
        let version = at as u64 + 1;
        // The order of the keys is reversed in every second round.
        let (round, place) = (at / keys, at % keys);
        let number = if round % 2 == 0 { place } else { keys - 1 - place };
        let replaced = at.checked_sub(2 * place + 1).map(|last| last as u64 + 1);
        let new = entry(version, number, ENTRY);
        store.put(&[new], replaced.as_slice())?;
        if version.is_multiple_of(SYNCED) {
            store.sync()?;
            most = most.max(bytes(&directory)?);
        }
    }
    let all = store.read()?;
    assert_eq!(all.len(), keys);
    store.close()?;
    Ok(json!({ "most": most as f64 / live, "closed": bytes(&directory)? as f64 / live }))
}

fn bytes(directory: &std::path::Path) -> Outcome<u64> {
    Ok(files(directory)?.iter().map(|(_, len)| len).sum())
}
