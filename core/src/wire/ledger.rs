//! The sections `ledger` and `objections`, by which hosts keep deleted shared keys from returning.
//! Hosts eventually forget a delete, but their *ledger* still covers the deleted value's version.
//! If a peer sends a covered value that the host no longer holds, the host replies with an
//! *objection*.

use alloc::vec::Vec;

use super::reader::Reader;
use super::short::ShortId;
use super::varint;
use crate::error::Error;

/// The maximum size of an encoded [`Span`] or [`LedgerObjection`], in bytes.
pub(crate) const MAX_LINE_LEN: usize = 35;

/// The minimum size of an encoded [`Span`], in bytes.
pub(crate) const MIN_SPAN_LEN: usize = 18;

/// The maximum size of the section `ledger` without its spans, in bytes.
pub(crate) const MAX_HEAD_LEN: usize = 34;

/// One line of a *ledger*: a range of versions of shared values without a TTL. The host holds each
/// of these values, or it was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    /// The shared key whose values the span covers, up to version `to`. If 0, the span instead
    /// covers all values that `writer` wrote with versions from `from` to `to`.
    pub(crate) key: ShortId,
    /// If `key` is not 0, this is the writer of the replaced values, or 0 if they had several.
    pub(crate) writer: ShortId,
    pub(crate) from: u64,
    pub(crate) to: u64,
}

impl Span {
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.key.to_be_bytes());
        out.extend_from_slice(&self.writer.to_be_bytes());
        varint::put(out, self.from);
        varint::put(out, self.to - self.from);
    }

    /// Decodes spans up to the end of `reader`, or up to the first invalid one.
    pub(crate) fn all(mut reader: Reader<'_>) -> impl Iterator<Item = Span> {
        let mut read = move || -> Result<Span, Error> {
            let key = reader.u64()?;
            let writer = reader.u64()?;
            let from = reader.version()?;
            Ok(Span { key, writer, from, to: from + reader.version()? })
        };
        core::iter::from_fn(move || read().ok())
    }
}

/// A ledger's checksum and number of spans, which show whether two ledgers differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outline {
    pub(crate) checksum: u64,
    pub(crate) len: u64,
}

/// A part of the sender's ledger.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LedgerPage<S> {
    /// The highest version of a shared key that some host has forgotten.
    pub(crate) forgotten: u64,
    /// In a round's first answer, identifies the one process that may add the spans to its ledger.
    pub(crate) nonce: u64,
    pub(crate) spans: S,
}

impl LedgerPage<Reader<'_>> {
    pub(crate) fn decoded(self) -> LedgerPage<Vec<Span>> {
        let spans = Span::all(self.spans).collect();
        LedgerPage { forgotten: self.forgotten, nonce: self.nonce, spans }
    }
}

/// The section `ledger`. `S` holds the spans.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LedgerSection<S> {
    pub(crate) outline: Outline,
    pub(crate) page: Option<LedgerPage<S>>,
}

impl<'a> LedgerSection<Reader<'a>> {
    pub(super) fn read(mut body: Reader<'a>) -> Option<Self> {
        let outline = Outline { checksum: body.u64().ok()?, len: body.varint().ok()? };
        let head = body.version().ok().zip(body.u64().ok());
        let page = head.map(|(forgotten, nonce)| LedgerPage { forgotten, nonce, spans: body });
        Some(LedgerSection { outline, page })
    }
}

impl LedgerSection<Vec<Span>> {
    /// Appends at most `space` bytes, with as many spans as fit.
    pub(super) fn put(&self, out: &mut Vec<u8>, space: usize) {
        if space < MAX_HEAD_LEN {
            return;
        }
        let end = out.len() + space;
        out.extend_from_slice(&self.outline.checksum.to_be_bytes());
        varint::put(out, self.outline.len);
        let Some(LedgerPage { forgotten, nonce, spans }) = &self.page else { return };
        varint::put(out, *forgotten);
        out.extend_from_slice(&nonce.to_be_bytes());
        for span in spans {
            if out.len() + MAX_LINE_LEN > end {
                break;
            }
            span.put(out);
        }
    }
}

/// Says that a value of a shared key was replaced by a write that hosts have forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LedgerObjection {
    pub(crate) key: ShortId,
    pub(crate) version: u64,
    /// `from` and `to` of the span with key 0 that covers the value. If none, both are `version`.
    pub(crate) span: (u64, u64),
}

impl LedgerObjection {
    /// Decodes the section `objections`, up to the first invalid one.
    pub(super) fn all(mut body: Reader<'_>) -> impl Iterator<Item = LedgerObjection> {
        core::iter::from_fn(move || {
            let key = body.u64().ok()?;
            let version = body.version().ok()?;
            let from = version.checked_sub(body.version().ok()?)?;
            Some(LedgerObjection { key, version, span: (from, version + body.version().ok()?) })
        })
    }

    /// Appends as many objections as fit into `space` bytes.
    pub(super) fn put_all(all: &[LedgerObjection], out: &mut Vec<u8>, space: usize) {
        let end = out.len() + space;
        for LedgerObjection { key, version, span } in all {
            if out.len() + MAX_LINE_LEN > end {
                break;
            }
            out.extend_from_slice(&key.to_be_bytes());
            for number in [*version, version - span.0, span.1 - version] {
                varint::put(out, number);
            }
        }
    }
}
