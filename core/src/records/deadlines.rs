//! Stores the deadlines of another participant's values, after the copy that holds these values.
//!
//! The record has the form of [the ledger's](super::ledger). Its value is `<MARK> <Deadline>*`.

use alloc::vec::Vec;

use crate::maps::copy::Replica;
use crate::records::ledger::ledger_record;
use crate::shared::key::SharedKey;
use crate::wire::bounds::EVICTED;
use crate::wire::deadlines::{self, Deadline};
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::varint;

/// This is no version, so a reader that expects a ledger passes over the record.
const MARK: u64 = EVICTED;

/// Returns the record for a copy's deadlines above the version `after`, if it has any.
pub(crate) fn stored_deadlines(short: ShortId, copy: &Replica, after: u64) -> Option<Vec<u8>> {
    let above = copy.extras.expiry.as_ref()?.deadlines.above(after);
    if above.is_empty() {
        return None;
    }
    let line = |(version, left_ms)| Deadline { short, version, left_ms };
    let lines = Vec::from_iter(above.into_iter().map(line));
    let mut value = Vec::new();
    varint::put(&mut value, MARK);
    deadlines::put(&lines, &mut value);
    Some(ledger_record(&value))
}

pub(crate) fn read_deadlines(stored: &SharedKey<'_>) -> Option<Vec<Deadline>> {
    let mut reader = Reader::new(stored.write()?.value?);
    if reader.varint().ok()? == MARK { deadlines::read(reader).ok() } else { None }
}
