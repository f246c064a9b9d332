//! Writes the updates of one participant into a delta, as far as they fit. A *keep list* names the
//! versions that survived a compaction, for a peer that missed it. A *label* gives the age of
//! *perishable* updates, which carry the short-lived broadcasts of programs.

use alloc::vec::Vec;

use crate::maps::log::scan::{Prefix, Quota};
use crate::maps::perishable::{self, Label};
use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::state::held::Head;
use crate::wire::ages::AgeLine;
use crate::wire::deadlines::{self, Deadline};
use crate::wire::delta::{Fragment, Trailer, put_header};
use crate::wire::entry::Entry;
use crate::wire::keep;
use crate::wire::varint;

/// An upper bound on the size of a participant delta without its id, entries and keep list.
const HEAD_LEN: usize = 64;

/// The keep list in a participant delta.
#[derive(Debug, Default)]
pub(super) struct EncodedKeepList {
    /// The encoded list. Empty if no list is sent.
    pub(super) list: Vec<u8>,
    /// Whether the peer needs no further keep list after this one.
    is_complete: bool,
}

/// The share of a participant's missing updates that fit into the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fit {
    All,
    /// The updates up to version `to` fit.
    Part {
        to: u64,
    },
    Nothing,
}

/// What the optional sections of a message say about the updates in its delta.
#[derive(Clone, Debug, Default)]
pub(crate) struct Labels {
    pub(crate) ages: Vec<AgeLine>,
    pub(crate) deadlines: Vec<Deadline>,
}

impl Labels {
    /// The encoded size, without the header of the section `ages`.
    pub(crate) fn len(&self) -> usize {
        self.ages.iter().map(AgeLine::len).sum::<usize>() + deadlines::len(&self.deadlines)
    }
}

impl<'a> Missing<'a> {
    /// Returns how many of this participant's two numbers differ between the hosts: 1 if only the
    /// peer's version is behind, and 2 if the peer also lacks the generation.
    pub(crate) fn numbers(&self) -> u64 {
        if self.payload.start().is_some_and(|from| from > 0) { 1 } else { 2 }
    }

    /// An upper bound on the size of the participant delta without updates.
    fn head_len(&self) -> usize {
        HEAD_LEN + self.copy.head().id.len() + self.label_len()
    }

    /// The space that even one update needs outside of the delta, except for its deadline.
    fn label_len(&self) -> usize {
        let deadlines = if self.lifetimes.is_some() { deadlines::HEAD_LEN } else { 0 };
        self.label.as_ref().map_or(0, Label::len) + deadlines
    }

    /// The size of an update with its deadline.
    pub(super) fn entry_len(&self, entry: &Entry<'_>) -> usize {
        entry.bytes.len() + self.lifetimes.as_ref().map_or(0, |it| it.line_len(entry))
    }

    /// The space that the updates in the message need outside of the delta.
    pub(super) fn sent_labels_len(&self) -> usize {
        self.sent_label().map_or(0, Label::len)
            + self.lifetimes.as_ref().map_or(0, |it| it.sent_len())
    }

    /// Adds the labels of the updates that were put into the message.
    pub(crate) fn add_labels_to(&self, labels: &mut Labels) {
        labels.ages.extend(self.sent_label().map(Label::to_line));
        if let Some(lifetimes) = &self.lifetimes {
            lifetimes.add_sent_to(&mut labels.deadlines);
        }
    }

    /// Whether one of the first updates is [perishable]. Other maps are then sent before this one.
    pub(super) fn is_perishable(&self) -> bool {
        self.label.is_some() && perishable::come_soon(&self.updates)
    }

    /// Returns the label, if any of the updates were put into the message.
    fn sent_label(&self) -> Option<&Label> {
        if self.is_put.get() { self.label.as_ref() } else { None }
    }

    /// A tighter upper bound than [`head_len`](Missing::head_len). It is used to divide a message
    /// evenly among participants, where the looser bound would leave space unused.
    pub(super) fn tight_head_len(&self) -> usize {
        let Payload::Updates(from) = self.payload else {
            return self.head_len();
        };
        let Head { id, generation, max_version, gc_version, horizon } = self.copy.head();
        let to = max_version.max(from);
        let numbers = [generation, from, to, gc_version, to.max(horizon), to.max(horizon)];
        // 7 = 2 bytes for the id's length + 4 for the entries' length + 1 for the flags.
        numbers.into_iter().map(varint::len).sum::<usize>() + id.len() + 7 + self.label_len()
    }

    /// An upper bound on the size of the participant delta with all updates. It omits the keep
    /// list.
    pub(crate) fn len(&self) -> usize {
        let deadlines = self.lifetimes.as_ref().map_or(0, |it| it.max_len(&self.updates));
        self.head_len() + self.updates.len() + deadlines
    }

    /// An upper bound on the size of the participant delta with only the next update, or 0 if there
    /// are no updates.
    pub(crate) fn next_len(&self) -> usize {
        self.updates.first().map_or(0, |entry| self.head_len() + self.entry_len(&entry))
    }

    /// Whether the peer has partially received the next update.
    pub(super) fn has_partial(&self) -> bool {
        let next = self.updates.first().map(|entry| entry.version);
        self.partial.is_some_and(|(version, _)| next == Some(version))
    }

    /// Appends a participant delta with as many updates as fit, and deducts it from `space`.
    pub(crate) fn put(&self, out: &mut Vec<u8>, space: &mut Quota) -> Fit {
        self.put_with(self.keep_list(space.bytes), out, space)
    }

    /// Like [`put`](Missing::put), with a precomputed keep list. If `keep` is `None`, a required
    /// list did not fit, and nothing is appended.
    pub(super) fn put_with(
        &self,
        keep: Option<EncodedKeepList>,
        out: &mut Vec<u8>,
        space: &mut Quota,
    ) -> Fit {
        let start = out.len();
        let written = keep.and_then(|keep| self.try_put(out, *space, &keep));
        let (fit, entries) = written.unwrap_or((Fit::Nothing, 0));
        if fit == Fit::Nothing {
            out.truncate(start);
            return fit;
        }
        self.note_put(entries);
        space.bytes -= out.len() - start + self.sent_labels_len();
        space.entries -= entries;
        fit
    }

    /// Notes that the message has a participant delta with the first `count` updates.
    fn note_put(&self, count: usize) {
        self.is_put.set(true);
        if let Some(lifetimes) = &self.lifetimes {
            lifetimes.note_sent(&self.updates, count);
        }
    }

    /// Measures the updates that fit into `quota` together with their deadlines.
    fn prefix(&self, mut quota: Quota) -> Prefix {
        if let Some(lifetimes) = &self.lifetimes {
            quota.entries = lifetimes.count_fitting(&self.updates, quota);
        }
        self.updates.prefix(quota)
    }

    /// Appends the participant delta, and returns its [`Fit`] and its number of entries. Returns
    /// `None` if nothing useful fits. The caller must then remove the partial output.
    fn try_put(
        &self,
        out: &mut Vec<u8>,
        space: Quota,
        keep: &EncodedKeepList,
    ) -> Option<(Fit, usize)> {
        let start = out.len();
        let copy = self.copy.head();
        let from = match self.payload {
            Payload::HeaderOnly(to) => {
                put_header(out, copy.id, copy.generation, 0);
                varint::put(out, 0);
                Trailer::bare(to).put(out);
                return (out.len() - start <= space.bytes).then_some((Fit::All, 0));
            }
            Payload::Updates(from) | Payload::WithKeepList { from, .. } => from,
        };
        put_header(out, copy.id, copy.generation, from);
        let all = copy.max_version.max(from);
        let horizon = copy.horizon.max(all);
        let trailer = |to| Trailer { horizon, ..self.trailer(to, &keep.list) };

        // Measure the trailer first, to know the space for updates. Allow for the horizon (the
        // highest version known to exist), which is written if any updates are omitted.
        let header_end = out.len();
        trailer(all).put(out);
        let used = out.len() - start + varint::len(horizon) + self.label_len();
        out.truncate(header_end);
        let bytes = space.bytes.checked_sub(used).and_then(varint::max_body_len)?;
        let prefix = self.prefix(Quota { bytes, ..space });

        let to = if prefix.next_len.is_none() { all } else { prefix.last.max(from) };
        if to == from && keep.list.is_empty() {
            return None;
        }
        varint::put(out, prefix.len as u64);
        self.updates.copy(prefix.len, out);
        trailer(to).put(out);
        let is_all = prefix.next_len.is_none() && keep.is_complete;
        Some((if is_all { Fit::All } else { Fit::Part { to } }, prefix.count))
    }

    /// Encodes the keep list for a participant delta of at most `space` bytes. The list uses at
    /// most half of the space if the next update fits next to it. Returns `None` if a required
    /// list, or the header itself, does not fit.
    pub(super) fn keep_list(&self, space: usize) -> Option<EncodedKeepList> {
        let Payload::WithKeepList { catch_up, is_required, .. } = self.payload else {
            return Some(EncodedKeepList { list: Vec::new(), is_complete: true });
        };
        let free = space.checked_sub(self.head_len())?;
        let next = self.updates.first().map(|entry| self.entry_len(&entry));
        let beside = next.map_or(free, |next| free.saturating_sub(next).min(free / 2));
        let list = |space| {
            let held = self.copy.sendable_after(catch_up.checked_to).map(|entry| entry.version);
            let (list, end) = keep::list(catch_up, held, space)?;
            let is_complete = end == catch_up.check_until;
            (is_required || end > catch_up.checked_to)
                .then_some(EncodedKeepList { list, is_complete })
        };
        let list = list(beside).or_else(|| list(free));
        if is_required { list } else { Some(list.unwrap_or_default()) }
    }

    /// Appends a fragment of the next update, in at most `space` bytes. The fragment starts after
    /// the bytes that the peer already has.
    pub(crate) fn put_next_fragment(&self, out: &mut Vec<u8>, space: usize) {
        let Some(entry) = self.updates.first() else {
            return;
        };
        let held = self.partial.filter(|(version, _)| *version == entry.version);
        let offset = held.map_or(0, |(_, len)| len.min(entry.bytes.len() as u64 - 1)) as usize;
        let start = out.len();
        self.put_fragment(out, &entry, offset, 1);
        let head = out.len() - start - 1;
        out.truncate(start);
        // `head` was measured with a one-byte fragment. The real length prefix can be up to three
        // bytes longer.
        let labels = self.label_len() + self.entry_len(&entry) - entry.bytes.len();
        let len = space.saturating_sub(head + 3 + labels).min(entry.bytes.len() - offset);
        if len > 0 {
            self.note_put(1);
            self.put_fragment(out, &entry, offset, len);
        }
    }

    fn put_fragment(&self, out: &mut Vec<u8>, entry: &Entry<'a>, offset: usize, len: usize) {
        let copy = self.copy.head();
        let (from, keep) = match self.payload {
            // The peer requires a keep list, but an empty one is enough.
            Payload::WithKeepList { from, catch_up, is_required: true } => {
                (from, keep::empty(catch_up))
            }
            Payload::WithKeepList { from, .. } | Payload::Updates(from) => (from, Vec::new()),
            Payload::HeaderOnly(_) => return,
        };
        let fragment = Fragment {
            version: entry.version,
            total: entry.bytes.len() as u64,
            offset: offset as u64,
            bytes: &entry.bytes[offset..offset + len],
        };
        put_header(out, copy.id, copy.generation, from);
        varint::put(out, 0);
        Trailer { fragment: Some(fragment), ..self.trailer(from, &keep) }.put(out);
    }

    /// The end of a participant delta that has the updates up to version `to`.
    #[inline]
    fn trailer<'k>(&self, to: u64, keep: &'k [u8]) -> Trailer<'k> {
        let Head { max_version, gc_version, horizon, .. } = self.copy.head();
        let horizon = horizon.max(max_version);
        Trailer { to, gc_version, horizon, keep, fragment: None, is_shared: self.copy.is_key() }
    }
}
