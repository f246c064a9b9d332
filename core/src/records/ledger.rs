//! Stores the *ledger*: the version ranges, or *spans*, by which a host recognizes replaced values
//! of shared keys. It has the form of a shared key, so that earlier releases can read the file.
//!
//! A special number in the field `generation` marks a record of the ledger. Earlier releases ignore
//! that field, and take the record for a key that has expired in 1970. The record's value is
//! `<forgotten (Version)> <Span>*`, where `forgotten` is the highest version of a forgotten key.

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

/// A summary of the ledger as it was stored, used to detect later changes.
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

    /// Returns the ledger, or its changes since `mark`, if there is anything to store. Store it
    /// after the keys, because a value counts as deleted if it is in a span but not in the store.
    pub(crate) fn stored_ledger(&self, mark: Option<LedgerMark>) -> Option<Vec<u8>> {
        if !self.shares_ledger() || mark == Some(self.ledger_mark()) {
            return None;
        }
        let spans = self.view.ledger().spans.since(mark.map_or(0, |mark| mark.changes));
        Some(self.stored_spans(spans.chain(self.view.ledger().own)))
    }

    /// Returns a span for another writer's value that this host's write `new` replaces. The store
    /// may lack that value, so without the span a recovered host would not know it was replaced.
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
        let mut bytes = Vec::new();
        let stamp = Stamp { lowest: version, bits: 0 };
        // Pick an unused key, because a snapshot must not have a key twice. `KEY` can be in use if
        // an earlier release has gossiped such a record as an ordinary key.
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
