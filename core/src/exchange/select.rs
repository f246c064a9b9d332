//! Selects the updates that fit into a message, and writes them.
//!
//! Participants can be sent in any order. But if an update is omitted, all later updates of the
//! same participant must be omitted too (Scuttlebutt paper, §3).

use alloc::vec::Vec;

use fastrand::Rng;

use crate::config::Ordering;
use crate::exchange::compare::Missing;
use crate::exchange::decide::Payload;
use crate::log::scan::Quota;
use crate::replica::copy::Replica;
use crate::wire::delta::{Fragment, Trailer, put_header};
use crate::wire::entry::Entry;
use crate::wire::keep;
use crate::wire::message::{Writer, tag};
use crate::wire::short::ShortId;
use crate::wire::varint;

/// An upper bound on the size of a participant delta without its id, entries and keep list.
const HEAD_LEN: usize = 64;

/// A summary of the updates that did not fit into a delta.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Omitted {
    /// The estimated number of generations and versions in which the peer remains behind.
    pub(crate) numbers: u64,
    /// The first participant with omitted updates. On a stream, all lower short ids are complete.
    pub(crate) first: Option<ShortId>,
    /// The size in bytes of the largest update that is next in line but needs fragmenting, or 0 if
    /// there is none.
    pub(crate) largest: usize,
}

/// The keep list in a participant delta.
#[derive(Debug, Default)]
struct EncodedKeepList {
    /// The encoded list. Empty if no list is sent.
    list: Vec<u8>,
    /// Whether the peer needs no further keep list after this one.
    is_complete: bool,
}

/// The share of a participant's missing updates that fit into the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fit {
    All,
    Part,
    Nothing,
}

/// The space for the delta in a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeltaBudget {
    pub(crate) bytes: usize,
    /// The space that the delta would have next to a minimal request. An update that is larger than
    /// this is fragmented.
    pub(crate) max_delta: usize,
}

/// The order in which updates go into a datagram.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Order {
    pub(crate) ordering: Ordering,
    /// Whether shared keys go first. Each has only one update, so it would otherwise wait behind
    /// all participants with more missing updates.
    pub(crate) shared_first: bool,
}

impl Order {
    fn is_first(&self, missing: &Missing<'_>) -> bool {
        self.shared_first && missing.copy.is_shared
    }
}

/// The maximum number of updates in a message on a stream. Together with the size limit, it bounds
/// how long the receiving host is locked.
const MAX_STREAM_UPDATES: usize = 4096;

/// Writes the delta section with as many updates as fit. Returns a summary of the omitted ones.
pub(crate) fn select(
    out: &mut Writer,
    mut missing: Vec<Missing<'_>>,
    order: Order,
    rng: &mut Rng,
    share: DeltaBudget,
    is_stream: bool,
) -> Omitted {
    if missing.is_empty() {
        return Omitted::default();
    }
    if is_stream {
        // The peer resumes a truncated delta by short id.
        missing.sort_by_key(|missing| missing.short);
    } else {
        sort(&mut missing, order, rng);
    }
    let expected = missing.iter().fold(0, |sum: usize, missing| sum.saturating_add(missing.len()));
    out.section(tag::DELTA, share.bytes, expected.min(share.bytes), |out, bytes| {
        if is_stream {
            stream(out, &missing, Quota { bytes, entries: MAX_STREAM_UPDATES })
        } else {
            datagram(out, &missing, order, rng, DeltaBudget { bytes, ..share })
        }
    })
}

/// Sorts the participants in the order in which their updates go into a datagram.
fn sort(missing: &mut [Missing<'_>], order: Order, rng: &mut Rng) {
    rng.shuffle(missing);
    if order.ordering == Ordering::Depth {
        // The sort is stable, so ties stay shuffled.
        missing.sort_by_cached_key(|missing| {
            (!order.is_first(missing), core::cmp::Reverse(missing.updates.remaining()))
        });
    }
}

/// Writes the delta of a datagram: as many updates as fit, in the given order. If a participant's
/// next update does not fit, other participants use the space.
///
/// The delta contains at most one fragment of an oversized update.
fn datagram(
    out: &mut Vec<u8>,
    missing: &[Missing<'_>],
    order: Order,
    rng: &mut Rng,
    DeltaBudget { bytes: space, max_delta }: DeltaBudget,
) -> Omitted {
    let large: Vec<&Missing<'_>> =
        missing.iter().filter(|missing| missing.next_len() > max_delta).collect();
    let is_started = |missing: &&&Missing<'_>| missing.has_partial();
    let started: Vec<&Missing<'_>> = large.iter().filter(is_started).copied().collect();
    let fragmented = if started.is_empty() { &large } else { &started };
    let fragmented = rng.choice(fragmented.iter()).copied();

    // The fragment gets the leftover space. In half of the messages, half of the space is also
    // reserved for it, so that a steady flow of small updates cannot starve it.
    let reserved = if fragmented.is_some() && rng.bool() { space / 2 } else { 0 };
    let start = out.len();
    let mut free = Quota { bytes: space - reserved, entries: usize::MAX };
    let fits: Vec<Fit> = match order.ordering {
        Ordering::Depth => missing.iter().map(|missing| missing.put(out, &mut free)).collect(),
        Ordering::Breadth => breadth(out, missing, order, rng, free),
    };
    if let Some(missing) = fragmented {
        missing.put_next_fragment(out, space - (out.len() - start));
    }

    let mut omitted = Omitted::default();
    for (missing, fit) in missing.iter().zip(fits) {
        if fit != Fit::All {
            omitted.add(missing);
            let next = missing.next_len();
            omitted.largest = omitted.largest.max(if next > max_delta { next } else { 0 });
        }
    }
    omitted
}

/// Writes the delta of a message on a stream: all updates of one participant after another, until
/// the message is full. The next message resumes at that point.
fn stream(out: &mut Vec<u8>, missing: &[Missing<'_>], mut free: Quota) -> Omitted {
    let (start, mut omitted) = (out.len(), Omitted::default());
    for missing in missing {
        if omitted.first.is_none() {
            let fit = missing.put(out, &mut free);
            if fit == Fit::All {
                continue;
            }
            if out.len() == start {
                // The first update alone is larger than a message.
                missing.put_next_fragment(out, free.bytes);
            }
        }
        omitted.add(missing);
    }
    omitted
}

/// Writes the oldest update of every participant, then the second oldest, and so on.
fn breadth(
    out: &mut Vec<u8>,
    missing: &[Missing<'_>],
    order: Order,
    rng: &mut Rng,
    mut space: Quota,
) -> Vec<Fit> {
    // First, find out how many updates of each participant fit.
    let mut shares: Vec<Quota> = missing.iter().map(|_| Quota { bytes: 0, entries: 0 }).collect();
    let mut keeps: Vec<Option<EncodedKeepList>> = missing.iter().map(|_| None).collect();
    let mut active: Vec<_> =
        missing.iter().map(|missing| missing.updates.clone()).enumerate().collect();
    while !active.is_empty() {
        rng.shuffle(&mut active);
        active.sort_by_key(|(at, _)| !order.is_first(&missing[*at]));
        active.retain_mut(|(at, updates)| {
            let share = &mut shares[*at];
            let next = updates.next();
            let mut head = 0;
            if share.bytes == 0 {
                let Some(keep) = missing[*at].keep_list(space.bytes) else {
                    return false;
                };
                head = missing[*at].tight_head_len() + keep.list.len();
                keeps[*at] = Some(keep);
            }
            let len = head + next.map_or(0, |entry| entry.bytes.len());
            let fits = len <= space.bytes;
            if fits {
                space.bytes -= len;
                share.bytes += len;
                share.entries += usize::from(next.is_some());
            }
            fits && next.is_some()
        });
    }
    let shares = missing.iter().zip(&mut shares).zip(keeps);
    shares.map(|((missing, share), keep)| missing.put_with(keep, out, share)).collect()
}

impl Omitted {
    fn add(&mut self, missing: &Missing<'_>) {
        self.first = self.first.or(Some(missing.short));
        self.numbers += missing.numbers();
    }
}

impl<'a> Missing<'a> {
    /// Returns the number of sketch differences that this participant accounts for: 1 if only the
    /// peer's version is behind, and 2 if the peer also lacks the generation.
    pub(crate) fn numbers(&self) -> u64 {
        match self.payload {
            Payload::Updates(1..) | Payload::WithKeepList { from: 1.., .. } => 1,
            _ => 2,
        }
    }

    /// An upper bound on the size of the participant delta without updates.
    fn head_len(&self) -> usize {
        HEAD_LEN + self.copy.id.len()
    }

    /// A tighter upper bound than [`head_len`](Missing::head_len). [`breadth`] uses it, because the
    /// looser bound would leave space unused.
    fn tight_head_len(&self) -> usize {
        let Payload::Updates(from) = self.payload else {
            return self.head_len();
        };
        let Replica { id, generation, max_version, gc_version, horizon, .. } = self.copy;
        let to = (*max_version).max(from);
        let numbers = [*generation, from, to, *gc_version, to.max(*horizon), to.max(*horizon)];
        // 7 = 2 bytes for the id's length + 4 for the entries' length + 1 for the flags.
        numbers.into_iter().map(varint::len).sum::<usize>() + id.len() + 7
    }

    /// An upper bound on the size of the participant delta with all updates, but no keep list.
    pub(crate) fn len(&self) -> usize {
        self.head_len() + self.updates.len()
    }

    /// An upper bound on the size of the participant delta with only the next update, or 0 if there
    /// are no updates.
    pub(crate) fn next_len(&self) -> usize {
        self.updates.first().map_or(0, |entry| self.head_len() + entry.bytes.len())
    }

    /// Whether the peer has partially received the next update.
    fn has_partial(&self) -> bool {
        let next = self.updates.first().map(|entry| entry.version);
        self.partial.is_some_and(|(version, _)| next == Some(version))
    }

    /// Appends a participant delta with as many updates as fit, and deducts it from `space`.
    fn put(&self, out: &mut Vec<u8>, space: &mut Quota) -> Fit {
        self.put_with(self.keep_list(space.bytes), out, space)
    }

    /// Like [`put`](Missing::put), with a precomputed keep list. If `keep` is `None`, a required
    /// list did not fit, and nothing is appended.
    fn put_with(&self, keep: Option<EncodedKeepList>, out: &mut Vec<u8>, space: &mut Quota) -> Fit {
        let start = out.len();
        let written = keep.and_then(|keep| self.try_put(out, *space, &keep));
        let (fit, entries) = written.unwrap_or((Fit::Nothing, 0));
        if fit == Fit::Nothing {
            out.truncate(start);
        }
        space.bytes -= out.len() - start;
        space.entries -= entries;
        fit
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
        let copy = self.copy;
        let from = match self.payload {
            Payload::HeaderOnly(to) => {
                put_header(out, &copy.id, copy.generation, 0);
                varint::put(out, 0);
                Trailer::bare(to).put(out);
                return (out.len() - start <= space.bytes).then_some((Fit::All, 0));
            }
            Payload::Updates(from) | Payload::WithKeepList { from, .. } => from,
        };
        put_header(out, &copy.id, copy.generation, from);
        let all = copy.max_version.max(from);
        let horizon = copy.horizon.max(all);
        let keep_list = &keep.list;
        let trailer = |to| Trailer {
            to,
            gc_version: copy.gc_version,
            horizon,
            keep: keep_list,
            fragment: None,
            is_shared: copy.is_shared,
        };

        // Measure the trailer first, to know the space for updates. Allow for the horizon, which is
        // written if any updates are omitted.
        let header_end = out.len();
        trailer(all).put(out);
        let used = out.len() - start + varint::len(horizon);
        out.truncate(header_end);
        let bytes = space.bytes.checked_sub(used).and_then(varint::max_body_len)?;
        let prefix = self.updates.prefix(Quota { bytes, ..space });

        let to = if prefix.next_len.is_none() { all } else { prefix.last.max(from) };
        if to == from && keep_list.is_empty() {
            return None;
        }
        varint::put(out, prefix.len as u64);
        self.updates.copy(prefix.len, out);
        trailer(to).put(out);
        let is_all = prefix.next_len.is_none() && keep.is_complete;
        Some((if is_all { Fit::All } else { Fit::Part }, prefix.count))
    }

    /// Encodes the keep list for a participant delta of at most `space` bytes. The list uses at
    /// most half of the space if the next update fits next to it. Returns `None` if a required
    /// list, or the header itself, does not fit.
    fn keep_list(&self, space: usize) -> Option<EncodedKeepList> {
        let Payload::WithKeepList { catch_up, is_required, .. } = self.payload else {
            return Some(EncodedKeepList { list: Vec::new(), is_complete: true });
        };
        let free = space.checked_sub(self.head_len())?;
        let next = self.updates.first().map(|entry| entry.bytes.len());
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
    fn put_next_fragment(&self, out: &mut Vec<u8>, space: usize) {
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
        let len = space.saturating_sub(head + 3).min(entry.bytes.len() - offset);
        if len > 0 {
            self.put_fragment(out, &entry, offset, len);
        }
    }

    fn put_fragment(&self, out: &mut Vec<u8>, entry: &Entry<'a>, offset: usize, len: usize) {
        let copy = self.copy;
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
        put_header(out, &copy.id, copy.generation, from);
        varint::put(out, 0);
        let horizon = copy.horizon.max(copy.max_version);
        let trailer = Trailer {
            to: from,
            gc_version: copy.gc_version,
            horizon,
            keep: &keep,
            fragment: Some(fragment),
            is_shared: copy.is_shared,
        };
        trailer.put(out);
    }
}
