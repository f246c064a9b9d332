//! The table of a *ledger*, by which hosts recognize deleted values: a bounded set of [`Span`]s. A
//! span is a range of versions, either of one key or, with the key 0, of all keys that one host has
//! written.
//!
//! A full table drops spans, and keeps only their range of versions in an *overflow span*. That is
//! the span of a made-up key, for one writer or for all. Hosts that exchange their tables end up
//! with equal ones.
//!
//! So only the writers and periods of the dropped spans are in doubt. To doubt every old value
//! would set aside the live writes of the other side after a partition.

use alloc::collections::{BTreeMap, BTreeSet, BinaryHeap};
use alloc::vec::Vec;
use core::cmp::Reverse;

use crate::wire::ledger::{Outline, Span};
use crate::wire::short::ShortId;

/// The number of spans that every host keeps. It is part of the protocol.
pub(crate) const MAX_SPANS: usize = 8192;

/// The writer of a span whose values have several.
pub(super) const ANY_WRITER: ShortId = 0;

/// The key of a writer's overflow span.
const fn overflow_key(writer: ShortId) -> ShortId {
    !writer
}

/// The place of a span in the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SpanPlace {
    Writer { writer: ShortId, from: u64 },
    Key(ShortId),
}

const fn place(span: &Span) -> SpanPlace {
    match span.key {
        0 => SpanPlace::Writer { writer: span.writer, from: span.from },
        key => SpanPlace::Key(key),
    }
}

/// The place of a span among those of its writer. A full table drops the last ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    kind: SpanKind,
    to: Reverse<u64>,
    place: SpanPlace,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SpanKind {
    Overflow,
    Writer,
    Key,
}

const fn rank(span: &Span) -> Rank {
    let kind = match span.key {
        key if key == overflow_key(span.writer) => SpanKind::Overflow,
        0 => SpanKind::Writer,
        _ => SpanKind::Key,
    };
    Rank { kind, to: Reverse(span.to), place: place(span) }
}

fn hash(span: &Span) -> u64 {
    [span.key, span.writer, span.from, span.to].into_iter().fold(0, |hash: u64, word| {
        (hash.rotate_left(29) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(32)
    })
}

/// The spans of one writer do not overlap, and include no span of a key that it has written. A key
/// has at most one span.
#[derive(Clone, Debug, Default)]
pub(crate) struct Spans {
    /// Each span has the value of `changes` after its last change.
    all: BTreeMap<SpanPlace, (Span, u64)>,
    by_writer: BTreeMap<ShortId, BTreeSet<Rank>>,
    checksum: u64,
    pub(crate) changes: u64,
}

impl Spans {
    pub(crate) fn outline(&self) -> Outline {
        Outline { checksum: self.checksum, len: self.all.len() as u64 }
    }

    /// The spans that have changed since the table had made `changes` changes.
    pub(crate) fn since(&self, changes: u64) -> impl Iterator<Item = Span> + Clone {
        let count = if changes < self.changes { self.all.len() } else { 0 };
        self.all.values().take(count).filter(move |(_, at)| *at > changes).map(|(span, _)| *span)
    }

    /// The last span of `writer` that starts at or before `version`.
    pub(crate) fn last_of(&self, writer: ShortId, version: u64) -> Option<Span> {
        let places =
            SpanPlace::Writer { writer, from: 0 }..=SpanPlace::Writer { writer, from: version };
        self.all.range(places).next_back().map(|(_, held)| held.0)
    }

    /// The span of `writer` that covers `version`.
    pub(crate) fn of_writer(&self, writer: ShortId, version: u64) -> Option<Span> {
        self.last_of(writer, version).filter(|span| version <= span.to)
    }

    pub(crate) fn of_key(&self, key: ShortId) -> Option<Span> {
        self.all.get(&SpanPlace::Key(key)).map(|held| held.0)
    }

    /// The end of the span of `key` that covers `version`, or else that of an overflow span which
    /// covers this version of `writer`.
    pub(crate) fn end_of_covering(
        &self,
        key: ShortId,
        writer: Option<ShortId>,
        version: u64,
    ) -> Option<u64> {
        if let Some(span) = self.of_key(key).filter(|span| version <= span.to) {
            return Some(span.to);
        }
        let overflows = [writer?, ANY_WRITER].map(|writer| self.of_key(overflow_key(writer)));
        let span =
            overflows.into_iter().flatten().find(|it| (it.from..=it.to).contains(&version))?;
        Some(span.to)
    }

    fn is_within_writer(&self, span: &Span) -> bool {
        self.of_writer(span.writer, span.from).is_some_and(|held| span.to <= held.to)
    }

    /// Whether adding `span` would change the table.
    pub(crate) fn lacks(&self, span: &Span) -> bool {
        let held = self.of_key(span.key);
        !self.is_within_writer(span) && held.is_none_or(|held| joined(held, *span) != held)
    }

    /// Adds a span. The table can grow to twice [`MAX_SPANS`] until the next [`trim`](Spans::trim).
    pub(crate) fn add(&mut self, mut span: Span) {
        if !self.lacks(&span) {
            return;
        }
        loop {
            let held = match span.key {
                0 => self.last_of(span.writer, span.to).filter(|held| span.from <= held.to),
                key => self.of_key(key),
            };
            let Some(held) = held else { break };
            self.remove(&held);
            span = joined(held, span);
        }
        if span.key == 0 {
            self.included_in(&span).iter().for_each(|included| self.remove(included));
        }
        self.changes += 1;
        self.checksum = self.checksum.wrapping_add(hash(&span));
        self.all.insert(place(&span), (span, self.changes));
        self.by_writer.entry(span.writer).or_default().insert(rank(&span));
        if self.all.len() >= 2 * MAX_SPANS {
            self.trim();
        }
    }

    /// The spans of keys that lie within the span of a writer.
    fn included_in(&self, outer: &Span) -> Vec<Span> {
        let Some(ranks) = self.by_writer.get(&outer.writer) else { return Vec::new() };
        let ending_within = |kind| {
            let at = |to, key| Rank { kind, to: Reverse(to), place: SpanPlace::Key(key) };
            ranks.range(at(outer.to, 0)..=at(outer.from.min(outer.to), ShortId::MAX))
        };
        let found = [SpanKind::Overflow, SpanKind::Key].into_iter().flat_map(ending_within);
        found.map(|it| self.all[&it.place].0).filter(|span| outer.from <= span.from).collect()
    }

    fn remove(&mut self, span: &Span) {
        self.all.remove(&place(span));
        self.checksum = self.checksum.wrapping_sub(hash(span));
        if let Some(ranks) = self.by_writer.get_mut(&span.writer)
            && ranks.remove(&rank(span))
            && ranks.is_empty()
        {
            self.by_writer.remove(&span.writer);
        }
    }

    pub(crate) fn is_trim(&self) -> bool {
        self.all.len() <= MAX_SPANS
    }

    /// Removes the spans beyond [`MAX_SPANS`].
    pub(crate) fn trim(&mut self) {
        while !self.is_trim() {
            // Keys that several hosts overwrite would keep all recent versions in doubt. The spans
            // of their writers usually cover their values.
            let dropped = self.drop_surplus().into_iter().rev();
            for (was_last, span) in dropped.filter(|(_, it)| it.writer != ANY_WRITER) {
                let writer = if was_last { ANY_WRITER } else { span.writer };
                self.add(Span { key: overflow_key(writer), writer, ..span });
            }
        }
    }

    /// Removes the spans beyond [`MAX_SPANS`]. Returns each with whether it was the last of its
    /// writer. The writers with the most spans lose their oldest ones. So the short-lived keys of a
    /// busy writer do not displace the one key of another.
    fn drop_surplus(&mut self) -> Vec<(bool, Span)> {
        let next_of = |this: &Self, writer: ShortId| {
            let ranks = this.by_writer.get(&writer)?;
            let last = *ranks.last()?;
            let is_ordinary = last.place != SpanPlace::Key(overflow_key(ANY_WRITER));
            Some((ranks.len(), is_ordinary, last.to, writer, last.place))
        };
        let mut next =
            BinaryHeap::from_iter(self.by_writer.keys().filter_map(|it| next_of(self, *it)));
        let mut dropped = Vec::new();
        while !self.is_trim()
            && let Some((count, .., writer, place)) = next.pop()
        {
            let (span, _) = self.all[&place];
            self.remove(&span);
            dropped.push((count == 1, span));
            next.extend(next_of(self, writer));
        }
        dropped
    }
}

fn joined(one: Span, other: Span) -> Span {
    let writer = if one.writer == other.writer { one.writer } else { ANY_WRITER };
    Span { key: one.key, writer, from: one.from.min(other.from), to: one.to.max(other.to) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn span(key: ShortId, writer: ShortId, from: u64, to: u64) -> Span {
        Span { key, writer, from, to }
    }

    fn table(spans: impl IntoIterator<Item = Span>) -> Spans {
        let mut table = Spans::default();
        spans.into_iter().for_each(|span| table.add(span));
        table.trim();
        table
    }

    #[test]
    fn spans_are_joined_in_any_order_but_never_across_a_gap() {
        let of_writer = [span(0, 1, 10, 20), span(0, 1, 15, 30), span(0, 1, 32, 40)];
        let of_keys = [span(7, 1, 12, 12), span(8, 2, 5, 5), span(8, 3, 9, 9), span(9, 1, 31, 31)];
        let all = of_writer.into_iter().chain(of_keys);
        let forwards = table(all.clone());
        let backwards = table(all.rev());
        let expected = [span(0, 1, 10, 30), of_writer[2], span(8, 0, 5, 9), of_keys[3]];
        assert_eq!(forwards.since(0).collect::<Vec<_>>(), expected);
        assert_eq!(forwards.outline(), backwards.outline());
        assert_eq!(forwards.of_writer(1, 31), None);
    }

    /// The rules of the protocol, applied to all spans at once.
    fn trimmed(mut all: Vec<Span>) -> Vec<Span> {
        all.sort_by_key(place);
        all.sort_by_key(|it| (it.writer, it.key != 0, Reverse(it.to)));
        let writers = all.chunk_by(|one, other| one.writer == other.writer);
        let mut ranked = Vec::from_iter(writers.flat_map(|it| it.iter().copied().enumerate()));
        ranked.sort_by_key(|(rank, it)| (*rank, Reverse(it.to)));
        ranked.split_off(MAX_SPANS).into_iter().map(|(_, span)| span).collect()
    }

    #[test]
    fn a_full_table_drops_the_spans_that_the_protocol_names() {
        let mut rng = fastrand::Rng::with_seed(crate::random::first_seed());
        let mut table = Spans::default();
        for key in 1..=MAX_SPANS as u64 + 3_000 {
            let version = rng.u64(1..5_000);
            let key = if key % 50 == 0 { 0 } else { key };
            table.add(span(key, rng.u64(1..200).min(rng.u64(1..200)), version, version + 20));
        }
        let all = Vec::from_iter(table.since(0));
        assert!(all.iter().all(|span| span.key == 0 || !table.is_within_writer(span)));
        let dropped = table.drop_surplus().into_iter().rev().map(|(_, span)| span);
        assert_eq!(Vec::from_iter(dropped), trimmed(all));
    }

    #[test]
    fn a_busy_writer_displaces_only_its_own_spans() {
        let busy = (10..3 * MAX_SPANS as u64).map(|n| span(n, 2, n, n));
        let table = table([span(1, 1, 1, 1)].into_iter().chain(busy));
        assert_eq!(table.outline().len, MAX_SPANS as u64);
        assert_eq!((table.of_key(1), table.of_key(10)), (Some(span(1, 1, 1, 1)), None));
        assert!(table.end_of_covering(10, Some(2), 10).is_some(), "its value is in doubt");
        assert_eq!(table.end_of_covering(10, Some(1), 10), None, "that of another writer is not");
    }

    #[test]
    fn too_many_writers_leave_only_the_versions_of_the_oldest_in_doubt() {
        let last = 10 + MAX_SPANS as u64 + 5;
        let table = table((10..last).map(|n| span(n, n, n, n)));
        assert_eq!(table.outline().len, MAX_SPANS as u64);
        let is_covered = |version| table.end_of_covering(1, Some(1), version).is_some();
        assert_eq!([9, 10, 15, 16].map(is_covered), [false, true, true, false]);
    }
}
