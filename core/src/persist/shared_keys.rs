//! Stores only the *shared keys* of a host: the keys that every host may write. The newest write of
//! a key wins, so any number of such stores can be merged, in any order.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::error::Error;
use crate::host::Host;
use crate::persist::adopt::adopt_ledger;
use crate::records::ledger::{LedgerMark, read_ledger};
use crate::records::record::{Record, put_copy, put_ledger};
use crate::records::stored::Stored;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::ledger::Ledger;
use crate::state::held::Held;
use crate::state::view::View;
use crate::totals::Totals;
use crate::wire::ledger::MAX_LINE_LEN;
use crate::wire::reader::Reader;
use crate::wire::shared::SharedValue;
use crate::wire::short::{ShortId, shared_short_id};

/// The size at which [`all_shared`] ends a group of records.
const GROUP_BYTES: usize = 64 << 10;

/// The most by which the record of a key is longer than that key in memory.
const RECORD_OVERHEAD: usize = 7;

/// A point in the changes of a host's shared keys. It is valid only for that host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SharedPosition(u64, LedgerMark);

impl SharedPosition {
    /// The position after all changes so far.
    pub fn now(host: &mut Host) -> Self {
        SharedPosition(host.data.state.journal.issue(), host.data.state.shared().ledger_mark())
    }
}

/// Returns the hash of the last shared key that this process has written, and the write's version.
pub const fn last_shared_write(host: &Host) -> Option<(ShortId, u64)> {
    host.data.state.shared_map.writes.last()
}

/// Like [`last_shared_write`], for the last add or clear of a total. Any host may overwrite other
/// keys, so a later write of those tells nothing about the writes of this process.
pub const fn last_total_write(host: &Host) -> Option<(ShortId, u64)> {
    host.totals.last_write
}

/// Whether the host has a write that [`last_shared_write`] has named, or a later one of its key.
pub fn has_shared_write(host: &Host, (key, version): (ShortId, u64)) -> bool {
    host.view().shared.get(key).is_some_and(|held| held.version >= version)
}

/// Returns the records of all shared keys, including deleted ones, in groups. The last group can
/// be the host's record of the values that were replaced, which keeps them from returning.
pub fn all_shared(view: &View) -> impl Iterator<Item = Vec<u8>> {
    let mut copies = view.shared().keys().filter(|(_, copy)| copy.version > 0);
    let mut ledger = Vec::new();
    put_ledger(&mut ledger, view, None);
    let keys = core::iter::from_fn(move || {
        let mut out = Vec::new();
        while out.len() < GROUP_BYTES
            && let Some((_, copy)) = copies.next()
        {
            put_copy(&mut out, Held::Key(copy));
        }
        (!out.is_empty()).then_some(out)
    });
    keys.chain((!ledger.is_empty()).then_some(ledger))
}

/// Returns the approximate size of the records of [`all_shared`], in bytes.
pub fn all_shared_len(view: &View) -> u64 {
    let keys = view.shared.bytes() + view.shared.len() * RECORD_OVERHEAD;
    keys as u64 + view.shared.ledger().spans.outline().len * MAX_LINE_LEN as u64
}

/// Returns the records of the shared keys that have changed since `position`, and advances it.
///
/// Returns `None` if the host has forgotten one of these changes, such as a delete. The store may
/// then keep an outdated value forever. So replace all its records by those of [`all_shared`].
pub fn shared_since(host: &mut Host, position: &mut SharedPosition) -> Option<Vec<u8>> {
    let SharedPosition(from, mark) = *position;
    if host.data.state.journal.has_forgotten_change(from) {
        return None;
    }
    *position = SharedPosition::now(host);
    let view = host.view();
    let journal = &host.data.state.journal;
    let mut out = Vec::new();
    let put = |key: SharedKey<'_>| {
        if key.version > 0 {
            put_copy(&mut out, Held::Key(key));
        }
    };
    if journal.reaches(from) {
        let changed = journal.between((from, position.0), 0, usize::MAX);
        changed.filter_map(|(short, _)| view.shared.get(short)).for_each(put);
    } else {
        view.shared().keys().map(|(_, key)| key).filter(|key| key.changed_at > from).for_each(put);
    }
    put_ledger(&mut out, view, Some(mark));
    Some(out)
}

/// Adds the shared keys in `records` to the host, except where it has newer writes. Pass all
/// records of a store, in their order. If some are lost, use [`salvage_shared`].
///
/// # Errors
///
/// [`Error::Malformed`] at the first invalid record. The earlier ones are applied.
pub fn adopt_shared(host: &mut Host, records: &[u8]) -> Result<(), Error> {
    adopt_some(host, records, true, |_| true)
}

/// Like [`adopt_shared`], for a store that has lost some records. The host then does not take the
/// missing keys for deleted ones.
///
/// # Errors
///
/// The same as for [`adopt_shared`].
pub fn salvage_shared(host: &mut Host, records: &[u8]) -> Result<(), Error> {
    adopt_some(host, records, false, |_| true)
}

/// Merges a store into a running host. Only the last record of each key is applied, so the host's
/// readers never see the store's outdated values.
///
/// Pass all records to [`survey`](Merge::survey), and then again to [`apply`](Merge::apply). If the
/// store has lost no records, also adopt its [`objections`](Merge::objections).
#[derive(Debug, Default)]
pub struct Merge {
    /// The version in the last record of each key.
    last: BTreeMap<ShortId, u64>,
    ledger: Ledger,
}

impl Merge {
    /// Takes note of the next records of the store.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] at the first invalid record.
    pub fn survey(&mut self, records: &[u8]) -> Result<(), Error> {
        read(records, |stored| match stored {
            Stored::Key(key) => drop(self.last.insert(shared_short_id(0, key.key), key.version)),
            Stored::Ledger(record) => {
                if let Some((forgotten, spans)) = read_ledger(&record) {
                    self.ledger.inherit(forgotten, spans);
                }
            }
            Stored::Map(_) => {}
        })
    }

    /// Like [`adopt_shared`], or like [`salvage_shared`] unless the store `is_whole`.
    ///
    /// # Errors
    ///
    /// The same as for [`adopt_shared`].
    pub fn apply(&self, host: &mut Host, records: &[u8], is_whole: bool) -> Result<(), Error> {
        let is_last =
            |key: &SharedKey<'_>| self.last.get(&shared_short_id(0, key.key)) == Some(&key.version);
        adopt_some(host, records, is_whole, is_last)
    }

    /// Finds the values in `view` that the store knows to be replaced or deleted, although it no
    /// longer has the write that did so. Returns records for [`adopt_shared`] that hide them.
    pub fn objections(&self, view: &View) -> Vec<u8> {
        let is_ahead = |version| view.shared().too_far_ahead(version).is_some();
        let is_dead = |(short, key): &(ShortId, SharedKey<'_>)| {
            let is_covered = |write: SharedValue<'_>| {
                let writer = write.covered_writer().map(|id| view.env.short(id));
                write.can_be_dead(|| Totals::watches(key.key))
                    && self.ledger.judge(*short, writer, key.version, is_ahead).is_some()
            };
            (1..self.ledger.forgotten).contains(&key.gossiped_version())
                && key.write().is_some_and(is_covered)
                && self.last.get(&shared_short_id(0, key.key)) < Some(&key.version)
        };
        let mut out = Vec::new();
        for (_, mut key) in view.shared().keys().filter(is_dead) {
            key.withheld = Some(Withheld::Dead);
            put_copy(&mut out, Held::Key(key));
        }
        out
    }
}

fn adopt_some(
    host: &mut Host,
    records: &[u8],
    is_whole: bool,
    is_wanted: impl Fn(&SharedKey<'_>) -> bool,
) -> Result<(), Error> {
    read(records, |stored| {
        match stored {
            Stored::Key(key) if is_wanted(&key) => host.data.state.shared_mut().adopt(&key),
            Stored::Ledger(record) if is_whole => adopt_ledger(&mut host.data, &record),
            _ => {}
        }
        host.pass_on();
    })
}

fn read<'a>(records: &'a [u8], mut take: impl FnMut(Stored<'a>)) -> Result<(), Error> {
    const NO_KEY: Error = Error::Malformed("a record is not a shared key");
    let mut reader = Reader::new(records);
    while !reader.is_empty() {
        let Record::Copy = Record::read(&mut reader)? else { return Err(NO_KEY) };
        match Stored::read_shared(&mut reader)? {
            Stored::Key(SharedKey { version: 0, .. }) => return Err(NO_KEY),
            stored => take(stored),
        }
    }
    Ok(())
}
