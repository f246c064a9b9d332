//! Stores the *ledger*: the version ranges, or *spans*, by which a host recognizes replaced values
//! of shared keys. It has the form of a shared key, so that earlier releases can read the file.
//!
//! They ignore the generation of a stored shared key, which is otherwise 0. So it marks the
//! records of the ledger. An earlier release takes such a record for a key that has expired in
//! 1970. Its value is `<forgotten (Version)> <Span>*`.

use alloc::vec::Vec;

use crate::records::stored::{LEDGER, put_key};
use crate::shared::key::SharedKey;
use crate::shared::ledger::Ledger;
use crate::shared::view::SharedRef;
use crate::wire::bounds::MAX_ID_BYTES;
use crate::wire::ledger::Span;
use crate::wire::reader::Reader;
use crate::wire::shared::{SharedValue, Stamp};
use crate::wire::short::ShortId;
use crate::wire::varint;

const KEY: &[u8] = b"\0plasmid-ledger";

/// The state of a ledger that a store has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LedgerMark {
    changes: u64,
    own: Option<Span>,
    forgotten: u64,
}

impl SharedRef<'_> {
    pub(crate) fn ledger_mark(&self) -> LedgerMark {
        let Ledger { spans, own, settled, .. } = self.view.ledger();
        let mark = LedgerMark { changes: spans.changes, own: *own, forgotten: *settled };
        if self.shares_ledger() { mark } else { LedgerMark::default() }
    }

    /// Returns the ledger, or its changes since `mark`, if there is anything to store. It must
    /// follow the keys in the store: a value that it covers counts as deleted if it is missing.
    pub(crate) fn stored_ledger(&self, mark: Option<LedgerMark>) -> Option<Vec<u8>> {
        if !self.shares_ledger() || mark == Some(self.ledger_mark()) {
            return None;
        }
        let spans = self.view.ledger().spans.since(mark.map_or(0, |mark| mark.changes));
        Some(self.stored_spans(spans.chain(self.view.ledger().own)))
    }

    /// Returns the part of the ledger to store with the own write `new`. The store may not have the
    /// value of another writer yet, so a recovery would not see it replaced.
    pub(crate) fn stored_succession(&self, key: ShortId, new: &SharedKey<'_>) -> Option<Vec<u8>> {
        let old = self.view.get(key)?;
        let write = old.write()?;
        if old.version >= new.version
            || !write.is_permanent()
            || write.writer == new.write()?.writer
        {
            return None;
        }
        let span =
            Span { key, writer: self.env.short(write.writer), from: old.version, to: old.version };
        let is_kept = old.withheld.is_none() && self.would_share_ledger();
        is_kept.then(|| self.stored_spans([span].into_iter()))
    }

    fn stored_spans(&self, spans: impl Iterator<Item = Span>) -> Vec<u8> {
        let mut value = Vec::new();
        varint::put(&mut value, self.view.ledger().forgotten);
        spans.for_each(|span| span.put(&mut value));
        self.ledger_record(1, Some(&value))
    }

    /// Returns a delete to follow [`stored_ledger`](Self::stored_ledger). An earlier release then
    /// keeps and gossips a few bytes instead of the spans.
    pub(crate) fn ledger_end(&self) -> Vec<u8> {
        self.ledger_record(2, None)
    }

    fn ledger_record(&self, version: u64, value: Option<&[u8]>) -> Vec<u8> {
        let (mut bytes, stamp) = (Vec::new(), Stamp { lowest: version, bits: 0 });
        // An earlier release can have gossiped such a record, and a snapshot has no key twice.
        let mut key = KEY.to_vec();
        while key.len() < MAX_ID_BYTES && self.key(&key).is_some() {
            key.push(b'+');
        }
        SharedValue { writer: b"-", end_ms: 1, value }.put(&mut bytes, &key, stamp);
        let mut out = Vec::new();
        put_key(&mut out, &SharedKey::new(&key, &bytes), LEDGER);
        out
    }
}

/// Returns the highest forgotten version and the spans in a record of a ledger.
pub(crate) fn read_ledger(stored: &SharedKey<'_>) -> Option<(u64, impl Iterator<Item = Span>)> {
    let mut reader = Reader::new(stored.write()?.value?);
    Some((reader.version().ok()?, Span::all(reader)))
}
