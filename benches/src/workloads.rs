//! `bench workload`: the work of `bench check`. Only the instructions within `counted` count.

use std::hint::black_box;

use plasmid_core::wire::Message;
use plasmid_core::{Error, Host};

use crate::counting::counted;
use crate::growth;
use crate::hosts::{BUDGET, answer, config, entry_count, host, owner, preload, process, round};
use crate::input::{VALUE, Values, id, key};

const KEYS: usize = 10_000;
const SETS: usize = 100_000;
const DELTAS: usize = 21;

type Done = crate::error::Result<()>;
type Workload = (&'static str, fn() -> Done);

pub(crate) const ALL: [Workload; 13] = [
    ("set on", || own_sets(true)),
    ("set off", || own_sets(false)),
    ("set shared", shared_sets),
    ("sync plain", cold_sync),
    ("delta encode", || deltas(Step::Encode)),
    ("delta decode", || deltas(Step::Decode)),
    ("delta apply", || deltas(Step::Apply)),
    ("count keys", growth::count_keys),
    ("list a prefix", growth::list_prefix),
    ("wake one reader", growth::wake_one_reader),
    ("expire totals", growth::expire_totals),
    ("delete with a full ledger", growth::delete_with_full_ledger),
    ("fetch totals", growth::fetch_totals),
];

pub(crate) fn run(name: &str) -> Done {
    let (_, work) = ALL.iter().find(|one| one.0 == name).ok_or("unknown workload")?;
    work()
}

fn own_sets(history: bool) -> Done {
    let mut host = Host::new(id(0).as_bytes(), process(0), config(history))?;
    sets(|key, value| host.set(key, value))?;
    assert_eq!(entry_count(&host), KEYS);
    Ok(())
}

fn shared_sets() -> Done {
    let mut host = Host::new(id(0).as_bytes(), process(0), config(false))?;
    sets(|key, value| host.set_shared(key, value, None))?;
    assert_eq!(host.view().shared_len(), KEYS);
    Ok(())
}

fn sets(mut set: impl FnMut(&[u8], &[u8]) -> Result<u64, Error>) -> Done {
    let (keys, mut values) = (Vec::from_iter((0..KEYS).map(key)), Values::of(0));
    let values = Vec::from_iter((0..SETS).map(|_| values.next(VALUE)));
    let mut sets = keys.iter().cycle().zip(&values);
    counted(|| sets.try_for_each(|(key, value)| set(key.as_bytes(), value.as_bytes()).map(drop)))?;
    Ok(())
}

fn cold_sync() -> Done {
    let (participants, keys) = (1_000, 100);
    let (mut source, mut reader) = (host(participants)?, host(participants + 1)?);
    preload(&mut [&mut source], participants, keys, VALUE)?;
    counted(|| {
        round(&mut reader, &mut source, BUDGET)?;
        assert_eq!(entry_count(&reader), participants * keys);
        Ok(())
    })
}

enum Step {
    Encode,
    Decode,
    Apply,
}

/// Repeats one step of a message with `KEYS` entries.
fn deltas(step: Step) -> Done {
    let (mut source, syn) = (owner(0, KEYS, VALUE)?, host(1)?.initiate(BUDGET)?);
    let message = answer(&mut source, &syn)?;
    for _ in 0..DELTAS {
        match step {
            Step::Encode => assert!(counted(|| answer(&mut source, &syn))?.len() > KEYS),
            Step::Decode => assert!(counted(|| Message::decode(black_box(&message)).is_ok())),
            Step::Apply => {
                let mut reader = host(1)?;
                assert!(counted(|| reader.receive(&message, 0).is_ok()));
            }
        }
    }
    Ok(())
}
