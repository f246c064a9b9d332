//! The ledger, which tells a new value of a shared key from one whose delete is forgotten.
//!
//! The ledger is a set of *spans*: ranges of versions, each of one key or of one writer. It
//! *covers* the values with these versions. A value is *permanent* if it has no TTL.
//!
//! It keeps one promise: **the host holds each permanent value that its ledger covers, or that
//! value was replaced.** So a covered value that the host lacks is *dead*. The promise has three
//! sources. The host has seen the value replaced, or has set it aside. Or this process has written
//! it. Or the host has taken the span from a peer, while it lacked none of its permanent values.
//!
//! A span of a key also covers its values with a TTL. A value that only an *overflow span* covers
//! is in doubt, as the ledger has dropped what might have proved it dead. It counts as dead too.
//!
//! A host refuses a dead value, and objects to the peer that has sent it. That peer then *sets it
//! aside*: it withholds the value and hides it from readers, but keeps it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::shared::spans::Spans;
use crate::wire::ledger::{LedgerObjection, Outline, Span};
use crate::wire::shared::HASH_BITS;
use crate::wire::short::ShortId;

/// The maximum number of objections that wait for a message. A peer repeats the value if one is
/// dropped.
const MAX_OBJECTIONS: usize = 8192;

/// The ledger of a host, and the state of its exchange with peers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    pub(crate) spans: Arc<Spans>,
    /// The newest span of this process. It can grow with each write, so it enters `spans` later.
    pub(crate) own: Option<Span>,
    /// The highest version of a forgotten shared key, here or in a ledger that this host inherited.
    pub(crate) forgotten: u64,
    /// The value of `forgotten` at the last [`settle`](Ledger::settle).
    pub(crate) settled: u64,
    /// Set while the host withholds writes that are too far ahead. They may never take effect, so
    /// no peer may learn that they have replaced anything.
    pub(crate) is_doubtful: bool,
    /// The checksum and the length of the peer's ledger in the last SynAck. `None` until a SynAck
    /// has contained a ledger.
    pub(crate) heard: Option<Outline>,
    /// The objections to send, each with its peer.
    objections: Arc<Vec<(ShortId, LedgerObjection)>>,
}

impl Ledger {
    pub(crate) fn is_empty(&self) -> bool {
        self.own.is_none() && self.spans.outline().len == 0
    }

    pub(crate) fn add(&mut self, span: Span) {
        if self.spans.lacks(&span) {
            Arc::make_mut(&mut self.spans).add(span);
        }
    }

    /// Records that a write with this version is forgotten, so older values no longer lose to it.
    pub(super) fn note_forgotten(&mut self, version: u64) {
        self.forgotten = self.forgotten.max(version);
    }

    /// Takes over a part of another ledger.
    pub(crate) fn inherit(&mut self, forgotten: u64, spans: impl Iterator<Item = Span>) {
        self.forgotten = self.forgotten.max(forgotten);
        for span in spans {
            self.add(span);
        }
    }

    /// Adds `own` to `spans` and trims them, before they are compared with a peer's.
    pub(crate) fn settle(&mut self) {
        self.settled = self.forgotten;
        if let Some(own) = self.own {
            self.add(own);
        }
        if !self.spans.is_trim() {
            Arc::make_mut(&mut self.spans).trim();
        }
    }

    /// The span of `writer` that covers `version`.
    fn of_writer(&self, writer: ShortId, version: u64) -> Option<Span> {
        let covers = |own: &Span| own.writer == writer && (own.from..=own.to).contains(&version);
        self.spans.of_writer(writer, version).or(self.own.filter(covers))
    }

    /// The ends of the span of `writer` that covers `version`, or else that version twice.
    pub(crate) fn span_around(&self, writer: ShortId, version: u64) -> (u64, u64) {
        self.of_writer(writer, version).map_or((version, version), |span| (span.from, span.to))
    }

    /// If a span of `writer` covers `version`, returns a version after which the writer's spans
    /// leave a gap of at least a millisecond. (The high bits of a version are a time.)
    pub(crate) fn covered_until(&self, writer: ShortId, version: u64) -> Option<u64> {
        let mut end = self.of_writer(writer, version)?.to;
        while let Some(next) = self.spans.last_of(writer, end + (2 << HASH_BITS))
            && next.to > end
        {
            end = next.to;
        }
        Some(end)
    }

    /// Returns the objection to a value that the host lacks, if that value is dead. Without a
    /// `writer`, only the span of the key counts.
    ///
    /// A span proves nothing if its end `is_ahead` of the clock. The writes of that time may never
    /// take effect, and no writer can get above them.
    pub(crate) fn judge(
        &self,
        key: ShortId,
        writer: Option<ShortId>,
        version: u64,
        is_ahead: impl Fn(u64) -> bool,
    ) -> Option<LedgerObjection> {
        // Name the writer's span if there is one. With it, the writer can notice that an earlier
        // process with its id has made the span, and that the value is not dead.
        if let Some(span) = writer.and_then(|writer| self.of_writer(writer, version))
            && !is_ahead(span.to)
        {
            return Some(LedgerObjection { key, version, span: (span.from, span.to) });
        }
        let is_dead =
            self.spans.end_of_covering(key, writer, version).is_some_and(|to| !is_ahead(to));
        is_dead.then_some(LedgerObjection { key, version, span: (version, version) })
    }

    pub(crate) fn object(&mut self, peer: ShortId, objection: LedgerObjection) {
        let objections = Arc::make_mut(&mut self.objections);
        if objections.len() == MAX_OBJECTIONS {
            objections.drain(..MAX_OBJECTIONS / 2);
        }
        objections.push((peer, objection));
    }

    /// Whether the newest objection that waits is one for `peer`.
    pub(crate) fn has_just_objected_to(&self, peer: ShortId) -> bool {
        self.objections.last().is_some_and(|(to, _)| *to == peer)
    }

    pub(crate) fn objections_for(&self, peer: ShortId) -> Vec<LedgerObjection> {
        self.objections.iter().filter(|(to, _)| *to == peer).map(|(_, one)| *one).collect()
    }

    pub(crate) fn take_objections(&mut self, peer: ShortId) -> Vec<LedgerObjection> {
        let taken = self.objections_for(peer);
        if !taken.is_empty() {
            Arc::make_mut(&mut self.objections).retain(|(to, _)| *to != peer);
        }
        taken
    }
}
