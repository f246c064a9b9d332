//! Stores the *ledger*: the version ranges, or *spans*, by which a host recognizes replaced values
//! of shared keys.
//!
//! Its record has the form of a shared key, with a special number in the field `generation`. The
//! value is `<forgotten (Version)> <Span>*`, where `forgotten` is the highest version of a
//! forgotten key. In files up to 0.1.5, a record without a value follows, which means nothing.

use alloc::vec::Vec;

use crate::records::stored::{LEDGER, put_key};
use crate::shared::key::SharedKey;
use crate::shared::ledger::Ledger;
use crate::shared::view::SharedRef;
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
        if self.has_ledger() { mark } else { LedgerMark::default() }
    }

    /// Returns the ledger, or its changes since `mark`, if there is anything to store. Store it
    /// after the keys, because a value counts as deleted if it is in a span but not in the store.
    pub(crate) fn stored_ledger(&self, mark: Option<LedgerMark>) -> Option<Vec<u8>> {
        if !self.has_ledger() || mark == Some(self.ledger_mark()) {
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
        old.withheld.is_none().then(|| self.stored_spans([span].into_iter()))
    }

    fn stored_spans(&self, spans: impl Iterator<Item = Span>) -> Vec<u8> {
        let mut value = Vec::new();
        varint::put(&mut value, self.view.ledger().forgotten);
        spans.for_each(|span| span.put(&mut value));
        ledger_record(&value)
    }
}

/// Returns a record in the form of a ledger, with this value.
pub(super) fn ledger_record(value: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let stamp = Stamp { lowest: 1, bits: 0 };
    SharedValue { writer: b"-", end_ms: 1, value: Some(value) }.put(&mut bytes, KEY, stamp);
    let mut out = Vec::new();
    put_key(&mut out, &SharedKey::new(KEY, &bytes), LEDGER);
    out
}

/// Returns the highest forgotten version and the spans in a record of a ledger.
pub(crate) fn read_ledger(stored: &SharedKey<'_>) -> Option<(u64, impl Iterator<Item = Span>)> {
    let mut reader = Reader::new(stored.write()?.value?);
    Some((reader.version().ok()?, Span::all(reader)))
}
