//! `bench ours`: the child process that measures plasmid.
//!
//! The program for chitchat answers the same requests. Each library runs in its own
//! process, so that their heaps do not affect each other.

use std::error::Error;

use serde_json::Value;

mod coding;
mod fleet;
mod hosts;
mod memory;
mod newest;
mod steady_state;
mod syncing;
mod writing;

use crate::requests;

/// Answers requests until stdin closes.
pub(crate) fn serve() -> Result<(), Box<dyn Error>> {
    requests::answer(measure)
}

fn measure(words: &[&str]) -> Result<Value, Box<dyn Error>> {
    Ok(match *words {
        ["set", "shared"] => writing::shared_sets()?,
        ["set", history] => writing::sets(history == "on")?,
        ["sync", how] => syncing::cold_sync(how)?,
        ["round", participants, changed] => {
            steady_state::rounds(participants.parse()?, changed.parse()?)?
        }
        ["spread", count] => fleet::spreading(count.parse()?)?,
        ["memory", participants, keys, value] => {
            memory::copies(participants.parse()?, keys.parse()?, value.parse()?)?
        }
        ["delta", operation] => coding::delta(operation)?,
        ["newest"] => newest::ten()?,
        _ => return Err(format!("unknown request: {words:?}").into()),
    })
}
