//! The cost of compacting a million replaced values, at their owner and at a peer.

use std::time::Duration;

use plasmid_core::{Error, Host};

use super::hosts::{VALUE, answer, host, scattered_key, stored_len, sync, uncompacted_host};
use super::measure::{Measured, compare_with_memcpy, time_calls};
use super::report::Costs;

const KEYS: usize = 10_000;
const REPLACED: usize = 1_000_000;

pub(crate) fn report(costs: &mut Costs) -> Result<(), Error> {
    let bytes = stored_len(&mut overwritten()?)?;
    costs.row("compact 1,000,000 replaced values, owner", bytes, measure(bytes, owner));
    costs.row("apply that compaction, other host", bytes, measure(bytes, other_host));
    Ok(())
}

/// A host whose keys were set about a hundred times each.
fn overwritten() -> Result<Host, Error> {
    let mut a = uncompacted_host("a", 1)?;
    for at in 0..KEYS + REPLACED {
        a.set(&scattered_key(at), &[7; VALUE])?;
    }
    Ok(a)
}

fn measure(bytes: usize, compact: fn() -> Result<Duration, Error>) -> Measured {
    compare_with_memcpy(1, bytes, || compact().expect("the benchmark stays within the limits"))
}

/// Returns the number of updates that `host` stores for participant `a`.
fn updates(host: &Host) -> usize {
    host.participant(b"a").map_or(0, |a| a.updates().count())
}

fn owner() -> Result<Duration, Error> {
    let mut a = overwritten()?;
    let time = time_calls(1, |_| a.compact(None).map(drop));
    assert_eq!(updates(&a), KEYS);
    Ok(time)
}

/// Times how long a peer with a complete copy takes to apply the owner's compaction.
fn other_host() -> Result<Duration, Error> {
    let mut a = overwritten()?;
    let mut b = host("b", 2, true)?;
    sync(&mut b, &mut a)?;
    a.compact(None)?;
    let message = answer(&mut a, &mut b)?;
    let time = time_calls(1, |_| b.receive(&message, 0).map(drop));
    assert_eq!(updates(&b), KEYS);
    Ok(time)
}
