//! A participant has 100,000 keys, and another host lacks the ten that were set last.

use plasmid_core::Error;
use serde_json::{Value, json};

use super::hosts::{BUDGET, host, participant};
use crate::clock::{clocked, median};
use crate::input::{VALUE, Values, key};
use crate::rounds::{round, version};

const KEYS: usize = 100_000;
const NEWEST: usize = 10;
const TIMES: usize = 101;

pub(crate) fn ten() -> Result<Value, Error> {
    let mut source = participant(0, KEYS, VALUE)?;
    let mut values = Values::of(1);
    let mut reader = host(1)?;
    round(&mut reader, &mut source, BUDGET)?;
    let mut rounds = Vec::new();
    for time in 0..TIMES {
        for number in 0..NEWEST {
            source.set(&key((time * NEWEST + number) * 89 % KEYS), &values.next(VALUE))?;
        }
        let (messages, ns) = clocked(|| round(&mut reader, &mut source, BUDGET));
        messages?;
        assert_eq!(version(&reader, source.id()), version(&source, source.id()));
        rounds.push(ns);
    }
    Ok(json!({ "ns": median(rounds) }))
}
