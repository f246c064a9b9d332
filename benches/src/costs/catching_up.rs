//! The cost of catching up for a host that was offline while keys were changed and deleted.

use plasmid_core::{Error, Host};

use super::hosts::{VALUE, answer, entries_len, host, key, sync, transfer, uncompacted_host};
use super::measure::{Transfer, over_seeds};
use super::report::Transfers;
use crate::rounds::version;

/// A message size that fits in one datagram on most networks.
const BUDGET: usize = 1_200;
/// The number of keys overwritten while the reader is offline.
const CHANGED: usize = 10_000;
const DELETED: usize = 5_000;
const UNCHANGED: usize = 5_000;

pub(crate) fn report(transfers: &mut Transfers) -> Result<(), Error> {
    let plain = over_seeds(|seed| catch_up(seed, |_| Ok(())))?;
    transfers.row("catch up 10,000 keys, 1,200 bytes", plain);
    let compacted = over_seeds(|seed| catch_up(seed, |source| source.compact(None).map(drop)))?;
    transfers.row("the same after a compaction", compacted);
    Ok(())
}

/// Measures one catch-up. `before_reconnect` runs on the source after its last write.
fn catch_up(
    seed: u64,
    before_reconnect: impl FnOnce(&mut Host) -> Result<(), Error>,
) -> Result<Transfer, Error> {
    let mut source = uncompacted_host("a", 100 + seed)?;
    let mut reader = host("b", seed, true)?;
    for number in 0..UNCHANGED + DELETED + CHANGED {
        source.set(&key(number), &[7; VALUE])?;
    }
    sync(&mut reader, &mut source)?;
    for number in UNCHANGED..UNCHANGED + DELETED {
        source.delete(&key(number))?;
    }
    for number in UNCHANGED + DELETED..UNCHANGED + DELETED + CHANGED {
        source.set(&key(number), &[9; VALUE])?;
    }
    before_reconnect(&mut source)?;
    // For the lower bound, measure the missing entries in a single large message.
    let missing = entries_len(&answer(&mut source, &mut reader)?)?;
    let end = version(&source, b"a");
    let transfer = transfer(&mut reader, &mut source, end, BUDGET, missing, |_, _| Ok(()))?;
    let entries = |host: &Host| {
        let entries = host.participant(b"a").map(|a| a.entries()).unwrap_or_default();
        let owned = |value: Option<&[u8]>| value.map(<[u8]>::to_vec);
        entries.iter().map(|one| (one.key.to_vec(), owned(one.value))).collect::<Vec<_>>()
    };
    assert_eq!(entries(&reader), entries(&source));
    Ok(transfer)
}
