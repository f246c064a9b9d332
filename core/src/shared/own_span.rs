//! Enters each value into the [ledger](super::ledger) when a write replaces it that hosts may
//! forget while the value is live. The ledger then keeps that value from returning.
//!
//! The ledger consists of *spans*: ranges of versions. The replaced value of another process gets a
//! span of its own. This process knows all its own writes, so one span covers many of them. A
//! version is a timestamp. The clock is *steady* while it neither goes back nor exceeds a `JUMP`.

use alloc::collections::VecDeque;

use crate::shared::key::SharedKey;
use crate::shared::ledger::Ledger;
use crate::shared::spans::{ANY_WRITER, MAX_SPANS};
use crate::shared::view::SharedRef;
use crate::wire::ledger::Span;
use crate::wire::shared::{HASH_BITS, SharedValue, time_of};
use crate::wire::short::{ShortId, short_id};

/// One hour, as a difference of versions. A longer step of the clock starts a new span, because an
/// earlier process with the same id may have written in the skipped time.
const JUMP: u64 = 3_600_000 << HASH_BITS;

/// A process extends its span when this many of its values lie outside. Once the process has ended,
/// replacing each would need a separate span, and a large import would overflow the ledger.
const MAX_UNCOVERED: u32 = 64;

/// The id under which this host writes.
#[derive(Clone, Copy)]
pub(crate) struct OwnId<'a> {
    pub(crate) id: &'a [u8],
    pub(crate) short: ShortId,
}

/// The shared writes that this process has made under its current id.
#[derive(Debug, Default)]
pub(super) struct OwnSpan {
    /// The last [`MAX_SPANS`] spans that this process has made before [`Ledger::own`].
    earlier: VecDeque<Span>,
    /// The clock has run steadily from the first of these versions to the second. The process
    /// knows all its writes in between, and no further one will be there.
    steady: (u64, u64),
    writer: ShortId,
    /// An upper bound on the number of this process's values that are newer than its span.
    uncovered: u32,
}

impl OwnSpan {
    /// Records the clock as a version, before a shared write. All earlier writes must be applied.
    pub(super) fn note_time(&mut self, writer: ShortId, now: u64) {
        self.follow_rename(writer);
        if self.steady.1 > 0 && now.wrapping_sub(self.steady.1) <= JUMP {
            self.steady.1 = now;
        } else {
            self.steady = (now, now);
        }
    }

    /// Starts anew if this process now writes under another id.
    pub(super) fn follow_rename(&mut self, writer: ShortId) {
        if self.writer != writer {
            *self = OwnSpan { writer, ..OwnSpan::default() };
        }
    }

    /// Whether this process has made the span `from..=to`, which a peer has for its id. The peer
    /// may have joined several spans, and may not know how far the last of them has grown.
    pub(super) fn has_made(&self, ledger: &Ledger, (from, to): (u64, u64)) -> bool {
        let made = self.earlier.iter().chain(&ledger.own);
        let made = made.filter(|span| span.writer == self.writer);
        let has_start = made.clone().any(|span| span.from == from);
        let has_end = made.clone().any(|span| (span.from..=span.to).contains(&to));
        has_start && has_end
    }

    /// Prepares for a write that is about to be stored.
    #[inline]
    pub(super) fn successor<'a>(
        &self,
        map: SharedRef<'_>,
        own: OwnId<'_>,
        version: u64,
        write: &'a SharedValue<'a>,
        is_pack: fn(&[u8]) -> bool,
    ) -> Successor<'a> {
        let own = (write.writer == own.id).then_some((own.short, self.steady.0));
        let covered = map.view.ledger.own.map_or(0, |span| span.to);
        Successor { version, write, own, covered, cluster: map.env.cluster, is_pack }
    }

    /// Enters the value that a stored write has replaced into the ledger. Extends this process's
    /// span if too many of its values lie outside.
    #[inline]
    pub(super) fn note_succession(
        &mut self,
        ledger: &mut Ledger,
        key: ShortId,
        version: u64,
        found: Succession,
    ) {
        if let Some((writer, version)) = found.replaced {
            if writer == self.writer && (self.steady.0..self.steady.1).contains(&version) {
                self.cover_own(ledger, version);
            } else {
                ledger.add(Span { key, writer, from: version, to: version });
            }
        }
        self.uncovered = self.uncovered.saturating_add(found.adds_uncovered.into());
        if found.adds_uncovered && self.uncovered >= MAX_UNCOVERED && self.steady.0 < self.steady.1
        {
            let newest = version.min(self.steady.1 - 1);
            self.uncovered = 0;
            self.cover_own(ledger, newest);
        }
    }

    /// Extends the span of this process to a version in its steady time.
    fn cover_own(&mut self, ledger: &mut Ledger, to: u64) {
        self.start_after_earlier_span(ledger);
        let OwnSpan { writer, steady: (from, _), .. } = *self;
        if to < from {
            return;
        }
        match &mut ledger.own {
            Some(held) if (held.writer, held.from) == (writer, from) => held.to = held.to.max(to),
            held => {
                if let Some(earlier) = held.replace(Span { key: 0, writer, from, to }) {
                    ledger.add(earlier);
                    if self.earlier.len() == MAX_SPANS {
                        self.earlier.pop_front();
                    }
                    self.earlier.push_back(earlier);
                }
            }
        }
    }

    /// If an earlier span of this id covers the start of the steady time, moves that start behind
    /// it. Hosts join spans that overlap, and [`has_made`](Self::has_made) would refuse the result.
    fn start_after_earlier_span(&mut self, ledger: &mut Ledger) {
        let start = self.steady.0;
        if ledger.spans.of_writer(self.writer, start).is_none_or(|span| span.from == start) {
            return;
        }
        if let Some(own) = ledger.own {
            ledger.add(own);
        }
        self.steady.0 = ledger.span_around(self.writer, start).1 + 1;
    }
}

/// The changes of the ledger that a write needs. They are found before it replaces the old value.
#[derive(Clone, Copy)]
pub(super) struct Succession {
    /// The writer and the version of a value whose replacement the ledger must record.
    pub(super) replaced: Option<(ShortId, u64)>,
    /// Whether this process now has one more value that its span does not cover.
    adds_uncovered: bool,
}

/// A write that is about to be stored.
#[derive(Clone, Copy)]
pub(super) struct Successor<'a> {
    version: u64,
    write: &'a SharedValue<'a>,
    /// If this host is the writer: its short id, and since when its clock has run steadily.
    own: Option<(ShortId, u64)>,
    /// The end of this process's span.
    covered: u64,
    cluster: u64,
    /// Whether a key holds totals.
    is_pack: fn(&[u8]) -> bool,
}

impl Successor<'_> {
    /// Compares the write with `held`, which it replaces.
    ///
    /// The ledger need not record that a process overwrites its own value. The span that will cover
    /// the new value covers the old one too.
    #[inline]
    pub(super) fn follows(&self, held: Option<&SharedKey<'_>>) -> Succession {
        let is_permanent = self.write.is_permanent();
        let is_steady = self.own.is_some_and(|(_, since)| (1..=self.version).contains(&since));
        let mut found = Succession { replaced: None, adds_uncovered: is_steady && is_permanent };
        let Some(held) = held.filter(|held| held.withheld.is_none()) else { return found };
        let Some(old) = held.write().filter(|old| old.value.is_some()) else { return found };
        if !old.is_permanent() {
            // Hosts remember a write until it ends. That is enough, unless the old one ends later.
            let outlasts = old.end_ms > self.write.expiry_ms().max(time_of(self.version));
            if outlasts && self.version > held.version && !(self.is_pack)(held.key) {
                found.replaced = Some((ANY_WRITER, held.version));
            }
        } else {
            let is_same_writer = old.writer == self.write.writer;
            if is_same_writer
                && is_permanent
                && self.own.is_none_or(|(_, since)| since <= held.version)
            {
                // If the old value was outside the span too, the `uncovered` count stays the same.
                found.adds_uncovered &= held.version <= self.covered;
            } else if self.version > held.version {
                let writer = match self.own {
                    Some((own, _)) if is_same_writer => own,
                    _ => short_id(self.cluster, old.writer),
                };
                found.replaced = Some((writer, held.version));
            }
        }
        found
    }
}
