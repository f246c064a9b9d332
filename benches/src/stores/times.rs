//! The time to commit an entry, and the time to open a store.

use std::thread;

use serde_json::{Value, json};

use super::{
    ENTRY, Entry, KEY, Options, Outcome, Store, Writers, copy_files, directory, emptied, entries,
    entry,
};
use crate::clock::clocked;
use crate::input::VALUE;

/// The number of entries in the store before the measurement.
const BEFORE: usize = 1_000;
/// The number of entries that each thread commits.
const COMMITS: usize = 100;
/// The number of entries per commit during untimed setup.
const TOGETHER: usize = 10_000;

/// Measures the time per entry with `writers` threads. Each thread waits until its entry is durable
/// before writing the next.
pub(crate) fn commits<S: Store>(writers: usize) -> Outcome<Value> {
    let directory = emptied(directory::<S>("commit")?)?;
    let mut store = S::open(&directory, Options::Durable)?;
    store.put(&entries(BEFORE, ENTRY).collect::<Vec<_>>(), &[])?;
    let news = (BEFORE + 1..).map(|number| entry(number as u64, number, ENTRY));
    let mut news: Vec<Entry> = news.take(writers * COMMITS).collect();
    let count = news.len();
    let (done, ns) = if writers == 1 {
        clocked(|| news.iter().try_for_each(|one| store.put(std::slice::from_ref(one), &[])))
    } else {
        let store = store.share();
        let store = &store;
        let write = |news: Vec<Entry>| news.into_iter().try_for_each(|one| store.put(one));
        let shares: Vec<Vec<Entry>> =
            (0..writers).map(|_| news.split_off(news.len() - COMMITS)).collect();
        clocked(|| {
            thread::scope(|scope| {
                let threads: Vec<_> =
                    shares.into_iter().map(|share| scope.spawn(move || write(share))).collect();
                threads.into_iter().try_for_each(|one| one.join().expect("no panic"))
            })
        })
    };
    done?;
    Ok(json!({ "ns": ns / count as f64 }))
}

/// Creates a store with `count` entries for [`opening`]. `end` is `closed` or `killed`, for a clean
/// or unclean shutdown.
pub(crate) fn make<S: Store>(count: usize, end: &str) -> Outcome<Value> {
    let made = emptied(directory::<S>("made")?)?;
    let mut store = S::open(&made, Options::Durable)?;
    let all: Vec<Entry> = entries(count, KEY + VALUE).collect();
    all.chunks(TOGETHER).try_for_each(|some| store.put(some, &[]))?;
    let place = directory::<S>(&format!("{count}-{end}"))?;
    if end == "killed" {
        copy_files(&made, place)?;
        store.close()?;
    } else {
        store.close()?;
        copy_files(&made, place)?;
    }
    Ok(json!({}))
}

/// Measures the time to open a store created by [`make`] and read all its entries.
pub(crate) fn opening<S: Store>(count: &str, end: &str, options: Options) -> Outcome<Value> {
    let place = directory::<S>(&format!("{count}-{end}"))?;
    let directory = copy_files(&place, directory::<S>("open")?)?;
    let (opened, ns) = clocked(|| {
        let mut store = S::open(&directory, options)?;
        let all = store.read()?;
        Outcome::Ok((store, all))
    });
    let (store, all) = opened?;
    assert_eq!(all.len(), count.parse::<usize>()?);
    store.close()?;
    Ok(json!({ "ns": ns }))
}
