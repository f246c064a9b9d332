//! The sections `ledger` and `objections`, by which hosts keep deleted shared keys from returning.

use alloc::vec::Vec;

use super::message::{Message, Writer, tag};
use super::reader::Reader;
use super::short::ShortId;
use super::varint;
use crate::error::Error;

/// The maximum size of an encoded [`Span`] or [`Objection`], in bytes.
pub(crate) const MAX_LINE_LEN: usize = 35;

/// The maximum size of the section `ledger` without its spans, in bytes.
const MAX_HEAD_LEN: usize = 34;

/// One line of a ledger. It covers permanent values that the host holds, or that were replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    /// With a key, the span covers all its values up to `to`. With 0, it covers the values of
    /// `writer` from `from` to `to`.
    pub(crate) key: ShortId,
    /// With a key, this is the writer of the replaced values, or 0 if they had several.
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
            let (key, writer, from) = (reader.u64()?, reader.u64()?, reader.version()?);
            Ok(Span { key, writer, from, to: from + reader.version()? })
        };
        core::iter::from_fn(move || read().ok())
    }
}

/// Shows whether two ledgers differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outline {
    pub(crate) checksum: u64,
    pub(crate) len: u64,
}

/// A part of the sender's ledger.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Page<S> {
    /// The highest version of a shared key that some host has forgotten.
    pub(crate) forgotten: u64,
    /// In a SynAck, the nonce of the one process that may take the page.
    pub(crate) nonce: u64,
    pub(crate) spans: S,
}

/// Appends the section `ledger` in at most `space` bytes, with as many spans as fit.
pub(crate) fn put_ledger(
    out: &mut Writer,
    space: usize,
    outline: Outline,
    page: Option<Page<impl Iterator<Item = Span>>>,
) {
    out.section(tag::LEDGER, space, 1, |out, space| {
        if space < MAX_HEAD_LEN {
            return;
        }
        let end = out.len() + space;
        out.extend_from_slice(&outline.checksum.to_be_bytes());
        varint::put(out, outline.len);
        if let Some(Page { forgotten, nonce, mut spans }) = page {
            varint::put(out, forgotten);
            out.extend_from_slice(&nonce.to_be_bytes());
            while out.len() + MAX_LINE_LEN <= end
                && let Some(span) = spans.next()
            {
                span.put(out);
            }
        }
    });
}

/// Says that a value of a shared key was replaced by a write that hosts have forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Objection {
    pub(crate) key: ShortId,
    pub(crate) version: u64,
    /// The bounds of the writer's span that covers the value. Otherwise both are `version`.
    pub(crate) span: (u64, u64),
}

/// Appends the section `objections`, with as many of them as fit.
pub(crate) fn put_objections(out: &mut Writer, all: &[Objection]) {
    out.section(tag::OBJECTIONS, usize::MAX, 1, |out, space| {
        let end = out.len() + space;
        for Objection { key, version, span } in all {
            if out.len() + MAX_LINE_LEN > end {
                break;
            }
            out.extend_from_slice(&key.to_be_bytes());
            for number in [*version, version - span.0, span.1 - version] {
                varint::put(out, number);
            }
        }
    });
}

impl<'a> Message<'a> {
    fn section(&self, tag: u64) -> Option<Reader<'a>> {
        self.skipped.iter().find(|section| section.0 == tag).map(|(_, body)| Reader::new(body))
    }

    /// The section `ledger`, if the message has a valid one.
    pub(crate) fn ledger(&self) -> Option<(Outline, Option<Page<Reader<'a>>>)> {
        let mut reader = self.section(tag::LEDGER)?;
        let outline = Outline { checksum: reader.u64().ok()?, len: reader.varint().ok()? };
        let head = reader.version().ok().zip(reader.u64().ok());
        Some((outline, head.map(|(forgotten, nonce)| Page { forgotten, nonce, spans: reader })))
    }

    /// The objections in the message, up to the first invalid one.
    pub(crate) fn objections(&self) -> Option<impl Iterator<Item = Objection> + use<'a>> {
        let mut reader = self.section(tag::OBJECTIONS)?;
        Some(core::iter::from_fn(move || {
            let (key, version) = (reader.u64().ok()?, reader.version().ok()?);
            let from = version.checked_sub(reader.version().ok()?)?;
            Some(Objection { key, version, span: (from, version + reader.version().ok()?) })
        }))
    }
}
