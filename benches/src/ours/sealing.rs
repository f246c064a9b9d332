//! W12: the overhead of sealing and of padding.

use plasmid_core::{Error, Host, Mode, Secret};
use serde_json::{Value, json};

use super::hosts::{host, padding_host, preload};
use crate::clock::{clocked, median};
use crate::input::{VALUE, Values, key};
use crate::rounds::{round, stream_round};

const DATAGRAM: usize = 1_200;
const ROUNDS: usize = 2_001;
const PARTICIPANTS: usize = 1_000;
const KEYS: usize = 100;
/// The number of keys that each host sets before a round. The updates fit in one datagram.
const SETS_PER_ROUND: usize = 5;

/// Measures rounds of one `kind`: `changes` (a few keys differ), `idle`, or `cold` (a full sync on
/// a stream). `format` is `sealed`, `plain`, or `short` (plain without padding).
pub(crate) fn rounds(kind: &str, format: &str) -> Result<Value, Error> {
    let host = if format == "short" { host } else { padding_host };
    let mut hosts = [host(PARTICIPANTS)?, host(PARTICIPANTS + 1)?];
    match kind {
        "cold" => preload(&mut hosts[1..], PARTICIPANTS, KEYS, VALUE)?,
        _ => preload(&mut hosts, PARTICIPANTS, 1, VALUE)?,
    }
    if format == "sealed" {
        hosts.iter_mut().try_for_each(|host| host.set_secrets(vec![Secret::new([7; 32])?]))?;
    }
    let [a, b] = &mut hosts;
    if kind == "cold" {
        let (bytes, ns) = clocked(|| stream_round(a, b, Mode::Pull));
        assert_eq!(a.view().participants().len(), PARTICIPANTS + 1);
        let entries = (PARTICIPANTS * KEYS) as f64;
        return Ok(json!({ "ns": ns / entries, "bytes": bytes? as f64 / entries }));
    }
    let (mut times, mut sizes, mut values) = (Vec::new(), Vec::new(), Values::of(0));
    for _ in 0..ROUNDS {
        if kind == "changes" {
            change(a, &mut values)?;
            change(b, &mut values)?;
        }
        let (messages, ns) = clocked(|| round(a, b, DATAGRAM));
        times.push(ns);
        sizes.push(messages?.iter().map(Vec::len).sum::<usize>() as f64);
    }
    Ok(json!({ "ns": median(times), "bytes": median(sizes) }))
}

fn change(host: &mut Host, values: &mut Values) -> Result<(), Error> {
    (0..SETS_PER_ROUND).try_for_each(|at| host.set(&key(at), &values.next(VALUE)).map(drop))
}
