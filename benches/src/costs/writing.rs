//! The cost of reads, batches, deletes and TTLs on a host's own map. W1 measures the default `set`.

use std::hint::black_box;
use std::time::Duration;

use plasmid_core::{Batch, Error, Host};

use super::hosts::{KEY, PAYLOAD, VALUE, filled, host, key, scattered_key, uncompacted_host};
use super::measure::{Measured, compare_with_memcpy, time_calls};
use super::report::Costs;

/// The number of calls per run, spread over 10,000 keys.
const SETS: usize = 100_000;
/// The number of keys that one run reads, deletes or expires.
const KEYS: usize = 10_000;
const START: Duration = Duration::from_millis(1);
const TTL: Duration = Duration::from_secs(1);

pub(crate) fn report(costs: &mut Costs) -> Result<(), Error> {
    costs.row("get, 10,000 keys", PAYLOAD, get()?);
    costs.row(
        "set, 10,000 keys, history, no compaction",
        PAYLOAD,
        set(|| uncompacted_host("a", 1)),
    );
    costs.row("commit of a batch of 10 sets", 10 * PAYLOAD, commit(10, SETS));
    costs.row("commit of a batch of 1,000 sets", 1_000 * PAYLOAD, commit(1_000, SETS / 5));
    costs.row("get, 10,000 keys in batches of 1,000", PAYLOAD, get_from_batches()?);
    costs.row("delete, 10,000 keys", KEY, delete());
    costs.row("set_expiring, 10,000 keys", PAYLOAD, set_expiring());
    costs.row("tick that expires 10,000 values, each", KEY, expire());
    costs.row("tick with 10,000 values that expire later", PAYLOAD, idle_tick()?);
    Ok(())
}

fn get() -> Result<Measured, Error> {
    let a = filled(KEYS)?;
    Ok(compare_with_memcpy(SETS, PAYLOAD, || {
        time_calls(SETS, |at| {
            black_box(a.get(black_box(&scattered_key(at))));
            Ok(())
        })
    }))
}

fn set(make: impl Fn() -> Result<Host, Error>) -> Measured {
    compare_with_memcpy(SETS, PAYLOAD, || {
        let mut a = make().expect("the options are valid");
        time_calls(SETS, |at| a.set(&scattered_key(at), &[7; VALUE]).map(drop))
    })
}

/// Groups `sets` writes to scattered keys into batches of `size`.
fn batches(size: usize, sets: usize) -> Vec<Batch> {
    let batch = |first: usize| {
        let mut batch = Batch::new();
        for at in first..first + size {
            batch.set(scattered_key(at), [7; VALUE]);
        }
        batch
    };
    (0..sets).step_by(size).map(batch).collect()
}

fn commit(size: usize, sets: usize) -> Measured {
    let batches = batches(size, sets);
    compare_with_memcpy(batches.len(), size * PAYLOAD, || {
        let mut a = host("a", 1, true).expect("the options are valid");
        time_calls(batches.len(), |at| a.commit(&batches[at]).map(drop))
    })
}

fn get_from_batches() -> Result<Measured, Error> {
    const GETS: usize = 10_000;
    let mut a = host("a", 1, true)?;
    for batch in batches(1_000, KEYS) {
        a.commit(&batch)?;
    }
    Ok(compare_with_memcpy(GETS, PAYLOAD, || {
        time_calls(GETS, |at| {
            black_box(a.get(black_box(&scattered_key(at))));
            Ok(())
        })
    }))
}

fn delete() -> Measured {
    compare_with_memcpy(KEYS, KEY, || {
        let mut a = filled(KEYS).expect("the options are valid");
        time_calls(KEYS, |at| a.delete(&scattered_key(at)).map(drop))
    })
}

fn set_expiring() -> Measured {
    compare_with_memcpy(KEYS, PAYLOAD, || {
        let mut a = host("a", 1, true).expect("the options are valid");
        a.tick(START);
        time_calls(KEYS, |at| a.set_expiring(&scattered_key(at), &[7; VALUE], TTL).map(drop))
    })
}

/// A host whose values expire at `START + TTL`.
fn expiring() -> Result<Host, Error> {
    let mut a = host("a", 1, true)?;
    a.tick(START);
    for number in 0..KEYS {
        a.set_expiring(&key(number), &[7; VALUE], TTL)?;
    }
    Ok(a)
}

fn expire() -> Measured {
    compare_with_memcpy(KEYS, KEY, || {
        let mut a = expiring().expect("the options are valid");
        let time = time_calls(1, |_| {
            a.tick(START + TTL);
            Ok(())
        });
        assert!(a.participant(b"a").is_some_and(|own| own.is_empty()));
        time
    })
}

fn idle_tick() -> Result<Measured, Error> {
    const TICKS: usize = 100;
    Ok(compare_with_memcpy(TICKS, PAYLOAD, || {
        let mut a = expiring().expect("the options are valid");
        time_calls(TICKS, |at| {
            a.tick(START + Duration::from_millis(1 + at as u64));
            Ok(())
        })
    }))
}
