//! Encoding, decoding and applying a delta of 10,000 entries.

use std::hint::black_box;

use plasmid_core::wire::Message;
use plasmid_core::{Error, Host};
use serde_json::{Value, json};

use super::hosts::{BUDGET, host, participant};
use crate::clock::{clocked, median};
use crate::input::VALUE;

const ENTRIES: usize = 10_000;
const REPETITIONS: usize = 21;

pub(crate) fn delta(operation: &str) -> Result<Value, Error> {
    let mut source = participant(0, ENTRIES, VALUE)?;
    let syn = host(1)?.initiate(BUDGET)?;
    let message = source.receive(&syn, BUDGET)?.message.expect("every Syn is answered");
    let ns = median((0..REPETITIONS).map(|_| match operation {
        "encode" => encode(&mut source, &syn),
        "decode" => decode(&message),
        _ => apply(&message),
    }));
    Ok(json!({ "ns": ns }))
}

fn encode(source: &mut Host, syn: &[u8]) -> f64 {
    let (answer, ns) = clocked(|| source.receive(syn, BUDGET));
    let message = answer.ok().and_then(|answer| answer.message);
    assert!(message.is_some_and(|message| message.len() > ENTRIES));
    ns
}

fn decode(message: &[u8]) -> f64 {
    let (is_valid, ns) = clocked(|| Message::decode(black_box(message)).is_ok());
    assert!(is_valid);
    ns
}

fn apply(message: &[u8]) -> f64 {
    let mut reader = host(1).expect("the options are valid");
    let (is_valid, ns) = clocked(|| reader.receive(message, 0).is_ok());
    assert!(is_valid);
    ns
}
