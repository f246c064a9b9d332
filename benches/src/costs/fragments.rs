//! The cost of transferring a large value in fragments.

use plasmid_core::{Error, Host, MIN_BUDGET};

use super::hosts::{VALUE, host, key, sync, transfer};
use super::measure::{Transfer, over_seeds};
use super::report::Transfers;

const LARGE: usize = 1 << 20;

pub(crate) fn report(transfers: &mut Transfers) -> Result<(), Error> {
    let name = "a value of 1 MiB, 512 bytes";
    transfers.row(name, over_seeds(|seed| transfer_large(seed, 0, 0))?);
    for (name, writing) in [
        ("the same beside 10 others", 0),
        ("the same, 1 of the 10 writes in each round", 1),
        ("the same, all 10 write in each round", 10),
    ] {
        transfers.row(name, over_seeds(|seed| transfer_large(seed, 10, writing))?);
    }
    Ok(())
}

/// Transfers the large value from its owner to a reader. The owner also has copies of `others`
/// participants, of which `writing` send it a new value before each round.
fn transfer_large(seed: u64, others: usize, writing: usize) -> Result<Transfer, Error> {
    let mut source = host("a", 1_000 + seed, true)?;
    let mut reader = host("b", seed, true)?;
    let mut others = (0..others)
        .map(|number| host(&format!("other-{number}"), 10_000 + number as u64, true))
        .collect::<Result<Vec<Host>, Error>>()?;
    for other in &mut others {
        other.set(&key(0), &[7; VALUE])?;
        sync(&mut source, other)?;
    }
    sync(&mut reader, &mut source)?;
    let version = source.set(b"large", &[7; LARGE])?;
    let before = |round: usize, source: &mut Host| {
        for number in 0..writing {
            let turn = (round + number) % others.len();
            others[turn].set(&key(round % 100), &[9; VALUE])?;
            sync(source, &mut others[turn])?;
        }
        Ok(())
    };
    let transfer = transfer(&mut reader, &mut source, version, MIN_BUDGET, LARGE, before)?;
    let value = reader.participant(b"a").and_then(|a| a.get(b"large"));
    assert_eq!(value, Some(&[7; LARGE][..]));
    Ok(transfer)
}
