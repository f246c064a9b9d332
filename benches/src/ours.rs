//! `bench ours`: the child process that measures plasmid.
//!
//! The programs for the other libraries answer the same requests. Each library runs in its own
//! process, so that their heaps do not affect each other.

use std::error::Error;

use serde_json::Value;

mod coding;
mod contention;
mod datagrams;
mod fleet;
mod hosts;
mod latencies;
mod memory;
mod newest;
mod sealing;
mod steady_state;
mod stores;
mod syncing;
mod writing;

use crate::requests;
use steady_state::PairCache;

/// Answers requests until stdin closes.
pub(crate) fn serve() -> Result<(), Box<dyn Error>> {
    let mut pairs = PairCache::default();
    requests::answer(|words| measure(&mut pairs, words))
}

fn measure(pairs: &mut PairCache, words: &[&str]) -> Result<Value, Box<dyn Error>> {
    Ok(match *words {
        ["w1", history] => writing::sets(history == "on")?,
        ["w2", how] => syncing::cold_sync(how)?,
        ["w3", participants] => pairs.idle(participants.parse()?)?,
        ["w4", participants, changed] => {
            pairs.changed(participants.parse()?, 0, changed.parse()?)?
        }
        ["w5", "spreading", kind, count] => fleet::spreading(kind, count.parse()?)?,
        ["w5", "loaded", kind, count] => fleet::loaded(kind, count.parse()?),
        ["w6", "overwritten", history] => memory::overwritten(history == "on")?,
        ["w6", participants, keys, value] => {
            memory::copies(participants.parse()?, keys.parse()?, value.parse()?)?
        }
        ["w7", operation] => coding::delta(operation)?,
        ["w8"] => newest::ten()?,
        ["w9"] => datagrams::rounds()?,
        ["w10", "locks"] => contention::locks()?,
        ["w10", operation, threads, scenario] => {
            contention::calls(operation, threads.parse()?, scenario)?
        }
        ["w11", "set"] => writing::shared_sets()?,
        ["w11", "memory", keys] => memory::shared(keys.parse()?)?,
        ["w11", participants, shared, changed] => {
            pairs.changed(participants.parse()?, shared.parse()?, changed.parse()?)?
        }
        ["w12", kind, how] => sealing::rounds(kind, how)?,
        ["stores", ref words @ ..] => stores::stores(words)?,
        _ => return Err(format!("unknown request: {words:?}").into()),
    })
}
