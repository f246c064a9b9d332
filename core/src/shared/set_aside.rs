//! Keeps the [ledger](super::ledger) as shared keys change, and sets the dead values aside.
//!
//! A host refuses a dead value, and objects to the peer that has sent it. That peer then withholds
//! the value and hides it from readers, but keeps it.

use alloc::format;
use alloc::string::String;

use crate::shared::key::{SharedKey, Withheld};
use crate::shared::ledger::OwnWrites;
use crate::state::State;
use crate::state::view::View;
use crate::wire::ledger::{Objection, Span};
use crate::wire::shared::{HASH_BITS, SharedValue};
use crate::wire::short::{ShortId, short_id};

/// A step of the clock by more than an hour can be a jump over the writes of an earlier process.
const JUMP: u64 = 3_600_000 << HASH_BITS;

/// A process covers its values with a span when it has this many without one. After its end, each
/// would need a span of its own, and a large import would not fit into the ledger.
const MAX_UNCOVERED: u32 = 64;

impl View {
    /// Whether the ledger belongs in messages and files. A node shares it from the start, because
    /// all members can be replaced between a delete and the time when it is forgotten.
    pub(crate) fn shares_ledger(&self) -> bool {
        !self.ledger.is_empty() && self.would_share_ledger()
    }

    /// Like [`shares_ledger`](View::shares_ledger), once the ledger has a span.
    pub(crate) fn would_share_ledger(&self) -> bool {
        self.ledger.forgotten > 0 || self.ledger.is_inherited || self.time_source.is_some()
    }

    /// If the ledger covers a new value of this host, returns the version that it must exceed.
    #[inline]
    pub(crate) fn covered_until(&self, key: ShortId, version: u64) -> Option<u64> {
        let ledger = &self.ledger;
        let of_key = || {
            let end = ledger.spans.of_key(key).filter(|_| version < ledger.forgotten)?.to;
            (version <= end && self.too_far_ahead(end).is_none()).then_some(end)
        };
        ledger.covered_until(self.own_short(), version).or_else(of_key)
    }

    /// Returns the objection to a write that would replace `held`, if it is a dead value.
    pub(crate) fn objection(
        &self,
        key: ShortId,
        held: Option<&SharedKey<'_>>,
        version: u64,
        write: &SharedValue<'_>,
    ) -> Option<Objection> {
        match held.map(|held| (held.withheld, held.version)) {
            _ if !write.is_permanent() => None,
            Some((Some(Withheld::Dead), dead)) if version <= dead => {
                Some(Objection { key, version, span: (version, version) })
            }
            _ if version >= self.ledger.forgotten => None,
            Some((withheld, held)) if held == version || withheld == Some(Withheld::Ahead) => None,
            _ => self.ledger.judge(key, self.short(write.writer), version),
        }
    }
}

impl State {
    /// Records the clock as a version, before a shared write. All earlier writes must be applied.
    pub(crate) fn note_write_time(&mut self, now: u64) {
        let steady = &mut self.own_writes_now().steady;
        if steady.1 > 0 && now.wrapping_sub(steady.1) <= JUMP {
            steady.1 = now;
        } else {
            *steady = (now, now);
            self.note_own_write(now);
        }
    }

    /// Records the version of a shared write of this process.
    pub(crate) fn note_own_write(&mut self, version: u64) {
        let versions = &mut self.own_writes_now().versions;
        let (lowest, highest) = versions.unwrap_or((version, version));
        *versions = Some((lowest.min(version), highest.max(version)));
    }

    fn own_writes_now(&mut self) -> &mut OwnWrites {
        let writer = self.own_short();
        if self.own_writes.writer != writer {
            self.own_writes = OwnWrites { writer, ..OwnWrites::default() };
        }
        &mut self.own_writes
    }

    /// Enters the value that a stored write has replaced into the ledger. Extends this process's
    /// span if too many of its values lie outside.
    #[inline]
    pub(super) fn note_succession(&mut self, key: ShortId, version: u64, found: Succession) {
        if let Some((writer, version)) = found.replaced {
            self.note_replaced(key, writer, version);
        }
        let own = &mut self.own_writes;
        own.uncovered = own.uncovered.saturating_add(found.adds_uncovered.into());
        if found.adds_uncovered && own.uncovered >= MAX_UNCOVERED && own.steady.0 < own.steady.1 {
            let newest = version.min(own.steady.1 - 1);
            own.uncovered = 0;
            self.cover_own(newest);
        }
    }

    /// Records that a newer write has replaced the permanent value of `key` with this version.
    fn note_replaced(&mut self, key: ShortId, writer: ShortId, version: u64) {
        let own = self.own_writes;
        if writer == own.writer && (own.steady.0..own.steady.1).contains(&version) {
            self.cover_own(version);
        } else {
            self.view_mut().ledger.add(Span { key, writer, from: version, to: version });
        }
    }

    /// Extends the span of this process to a version in its steady time.
    fn cover_own(&mut self, to: u64) {
        let OwnWrites { writer, steady: (from, _), .. } = self.own_writes;
        let ledger = &mut self.view_mut().ledger;
        match &mut ledger.own {
            Some(held) if (held.writer, held.from) == (writer, from) => held.to = held.to.max(to),
            held => {
                let earlier = held.replace(Span { key: 0, writer, from, to });
                earlier.into_iter().for_each(|earlier| ledger.add(earlier));
            }
        }
    }

    /// Brings the ledger up to date, before it is sent or stored.
    pub(crate) fn settle_ledger(&mut self) {
        let is_doubtful = self.remembered.ahead_len() > 0;
        if self.shares_ledger() {
            let ledger = &mut self.view_mut().ledger;
            ledger.is_doubtful = is_doubtful;
            ledger.settle();
        }
    }

    /// Sets a permanent value aside.
    pub(crate) fn set_aside(&mut self, key: ShortId) {
        self.mark_key(key, Some(Withheld::Dead), true);
    }

    /// Describes the keys that are set aside, if there are any.
    pub(crate) fn set_aside_problem(&self) -> Option<String> {
        let (count, newest) = self.remembered.dead()?;
        let key = self.shared.get(newest)?.key.escape_ascii();
        let keys = match count {
            1 => format!("1 shared key, '{key}', is"),
            _ => format!("{count} shared keys, such as '{key}', are"),
        };
        Some(format!(
            "{keys} set aside: this host had an old value, which the cluster has deleted or \
             replaced meanwhile. Run `plasmid inspect FILE --set-aside --export` on its file or \
             snapshot to get the values. Delete a key to drop it, or set it again"
        ))
    }
}

/// The changes of the ledger that a write needs. They are found before it replaces the old value.
#[derive(Clone, Copy)]
pub(super) struct Succession {
    /// The writer and the version of a value whose replacement the ledger must record.
    replaced: Option<(ShortId, u64)>,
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
}

impl<'a> Successor<'a> {
    #[inline]
    pub(super) fn new(state: &State, version: u64, write: &'a SharedValue<'a>) -> Self {
        let is_own = write.writer == state.id();
        let own = is_own.then(|| (state.own_short(), state.own_writes.steady.0));
        let covered = state.ledger.own.map_or(0, |span| span.to);
        Successor { version, write, own, covered, cluster: state.cluster }
    }

    /// Compares the write with `held`, which it replaces.
    ///
    /// The ledger need not record that a process overwrites its own value. The span that will cover
    /// the new value covers the old one too.
    #[inline]
    pub(super) fn follows(&self, held: Option<&SharedKey<'_>>) -> Succession {
        let (version, is_permanent) =
            (held.map_or(0, |held| held.version), self.write.is_permanent());
        let old = held.filter(|held| held.withheld.is_none()).and_then(SharedKey::write);
        let old = old.filter(SharedValue::is_permanent);
        let is_same_writer = old.as_ref().is_some_and(|old| old.writer == self.write.writer);
        let is_renewal =
            is_same_writer && is_permanent && self.own.is_none_or(|(_, since)| since <= version);
        let replaced = old.filter(|_| !is_renewal && self.version > version).map(|old| {
            let own = self.own.filter(|_| is_same_writer);
            (own.map_or_else(|| short_id(self.cluster, old.writer), |own| own.0), version)
        });
        let is_new = self.own.is_some_and(|(_, since)| (1..=self.version).contains(&since));
        let was_uncovered = is_renewal && version > self.covered;
        Succession { replaced, adds_uncovered: is_new && is_permanent && !was_uncovered }
    }
}
