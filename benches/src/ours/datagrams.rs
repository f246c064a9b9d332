//! Two hosts write and exchange 1,200-byte datagrams. This is the baseline for C and Python.

use plasmid_core::Error;
use serde_json::{Value, json};

use super::hosts::padding_host;
use crate::clock::clocked;
use crate::input::{VALUE, Values, key};
use crate::rounds::{round, version};

const DATAGRAM: usize = 1_200;
const ROUNDS: usize = 10_000;
/// The number of keys that each host sets before a round. The updates fit in one datagram.
const SETS_PER_ROUND: usize = 5;
const KEYS: usize = 100;

pub(crate) fn rounds() -> Result<Value, Error> {
    let (mut a, mut b) = (padding_host(0)?, padding_host(1)?);
    let value = Values::of(0).next(VALUE);
    let keys: Vec<_> = (0..KEYS).map(key).collect();
    let (result, ns) = clocked(|| {
        (0..ROUNDS).try_for_each(|at| {
            for number in 0..SETS_PER_ROUND {
                let key = &keys[(at * SETS_PER_ROUND + number) % KEYS];
                a.set(key, &value)?;
                b.set(key, &value)?;
            }
            round(&mut a, &mut b, DATAGRAM).map(drop)
        })
    });
    result?;
    assert_eq!(version(&a, b.id()), version(&b, b.id()));
    assert_eq!(version(&b, a.id()), version(&a, a.id()));
    Ok(json!({ "ns": ns / ROUNDS as f64 }))
}
