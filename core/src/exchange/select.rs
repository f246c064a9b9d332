//! Selects the updates that fit into a message, and writes them.
//!
//! Participants can come in any order. But if an update is left out, every later update of the same
//! participant is left out too (paper, §3). So each participant's updates are cut at one place.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::config::Ordering;
use crate::exchange::compare::Missing;
use crate::exchange::decide::Payload;
use crate::log::scan::Quota;
use crate::replica::copy::Replica;
use crate::wire::delta::{Piece, Trailer, put_header};
use crate::wire::entry::Entry;
use crate::wire::keep;
use crate::wire::message::{Writer, tag};
use crate::wire::short::ShortId;
use crate::wire::varint;

/// At most so many bytes of a participant delta are neither entries, nor the id, nor a keep list.
const HEAD_LEN: usize = 64;

/// The updates that a delta leaves out.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Omitted {
    /// About how many numbers (generations and versions) of the peer stay behind.
    pub(crate) numbers: u64,
    /// The first participant of which something is left out. On a stream, everything before it was
    /// sent.
    pub(crate) first: Option<ShortId>,
    /// The bytes of the largest next update that no message of this size can hold. 0: there is
    /// none.
    pub(crate) largest: usize,
}

/// The keep list in a participant delta.
#[derive(Debug, Default)]
struct EncodedKeepList {
    /// The encoded list. Empty: there is none.
    list: Vec<u8>,
    /// The peer needs no further keep list.
    is_complete: bool,
}

/// The part of a participant's updates that was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fit {
    All,
    Part,
    Nothing,
}

/// The room for updates in a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeltaBudget {
    pub(crate) bytes: usize,
    /// The room in a message that contains little else. A larger update is sent in pieces.
    pub(crate) max_delta: usize,
}

/// The order in which updates go into a datagram.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Order {
    pub(crate) ordering: Ordering,
    /// Shared keys go first, because each of them has only one update.
    pub(crate) shared_first: bool,
}

impl Order {
    fn is_first(&self, missing: &Missing<'_>) -> bool {
        self.shared_first && missing.copy.is_shared
    }
}

/// The most updates of a message on a stream. With the limit on its bytes, this bounds how long a
/// host is locked while it applies the message.
const MAX_STREAM_UPDATES: usize = 4096;

/// Write the updates that fit as a section. Returns what was left out.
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
        // The message will name the place where it was cut.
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

/// Sort the participants in the order in which their updates go into a datagram.
fn sort(missing: &mut [Missing<'_>], order: Order, rng: &mut Rng) {
    rng.shuffle(missing);
    if order.ordering == Ordering::Depth {
        // The sort is stable, so ties stay shuffled.
        missing.sort_by_cached_key(|missing| {
            (!order.is_first(missing), core::cmp::Reverse(missing.updates.remaining()))
        });
    }
}

/// Write the delta of a datagram: as many updates as there is room for, in the given order. If a
/// participant's next update does not fit, others use the room.
///
/// Of a large update, each message contains one piece.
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

    // A piece gets the room that the other updates leave, and in half of the messages at least half
    // of the room. Otherwise a steady stream of small updates could hold it up for ever.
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

/// Write the delta of a message on a stream: all updates of the first participant, then all of the
/// next, until the room is used up. The next message continues there.
fn stream(out: &mut Vec<u8>, missing: &[Missing<'_>], mut free: Quota) -> Omitted {
    let (start, mut omitted) = (out.len(), Omitted::default());
    for missing in missing {
        if omitted.first.is_none() {
            let fit = missing.put(out, &mut free);
            if fit == Fit::All {
                continue;
            }
            if out.len() == start {
                // Not even one update fits into a whole message.
                missing.put_next_fragment(out, free.bytes);
            }
        }
        omitted.add(missing);
    }
    omitted
}

/// Write the oldest update of every participant, then the second oldest, and so on.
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
    /// The numbers of the peer's copy that are behind: its generation, its version, or both. An
    /// unknown participant has two.
    pub(crate) fn numbers(&self) -> u64 {
        match self.payload {
            Payload::Updates(1..) | Payload::WithKeepList { from: 1.., .. } => 1,
            _ => 2,
        }
    }

    /// At least as many bytes as a participant delta without updates takes.
    fn head_len(&self) -> usize {
        HEAD_LEN + self.copy.id.len()
    }

    /// A closer estimate than [`head_len`](Missing::head_len), which is still never too small. With
    /// the rough one, breadth would leave room unused.
    fn tight_head_len(&self) -> usize {
        let Payload::Updates(from) = self.payload else {
            return self.head_len();
        };
        let Replica { id, generation, max_version, gc_version, horizon, .. } = self.copy;
        let to = (*max_version).max(from);
        let numbers = [*generation, from, to, *gc_version, to.max(*horizon), to.max(*horizon)];
        // The lengths of the id and of the updates take two and four bytes, and the parts one.
        numbers.into_iter().map(varint::len).sum::<usize>() + id.len() + 7
    }

    /// At least as many bytes as the whole participant delta takes, without a keep list.
    pub(crate) fn len(&self) -> usize {
        self.head_len() + self.updates.len()
    }

    /// At least as many bytes as a participant delta with only the next update takes.
    pub(crate) fn next_len(&self) -> usize {
        self.updates.first().map_or(0, |entry| self.head_len() + entry.bytes.len())
    }

    /// Whether the peer holds a part of the next update.
    fn has_partial(&self) -> bool {
        let next = self.updates.first().map(|entry| entry.version);
        self.partial.is_some_and(|(version, _)| next == Some(version))
    }

    /// Append what the peer lacks of this participant, as far as there is room, and reduce the
    /// room.
    fn put(&self, out: &mut Vec<u8>, space: &mut Quota) -> Fit {
        self.put_with(self.keep_list(space.bytes), out, space)
    }

    /// Append it with this keep list. `None`: the keep list does not fit, so nothing does.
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

    /// Append it without cleaning up. Returns how much of it fits, and how many entries. `None`:
    /// not even the head fits.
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
            piece: None,
            is_shared: copy.is_shared,
        };

        // Which updates fit depends on the length of what follows them. If some are left out, the
        // horizon is written too.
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

    /// The keep list for a participant delta of at most `room` bytes. It takes at most half of the
    /// room if the next update fits beside it. `None`: there must be a list, and it does not fit.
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

    /// Append a piece of the next update: as much as there is room for, from where the peer's part
    /// ends.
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
        // The length of the piece takes up to three more bytes.
        let len = space.saturating_sub(head + 3).min(entry.bytes.len() - offset);
        if len > 0 {
            self.put_fragment(out, &entry, offset, len);
        }
    }

    fn put_fragment(&self, out: &mut Vec<u8>, entry: &Entry<'a>, offset: usize, len: usize) {
        let copy = self.copy;
        let (from, keep) = match self.payload {
            // The list must be there, but nothing has to be in it.
            Payload::WithKeepList { from, catch_up, is_required: true } => {
                (from, keep::empty(catch_up))
            }
            Payload::WithKeepList { from, .. } | Payload::Updates(from) => (from, Vec::new()),
            Payload::HeaderOnly(_) => return,
        };
        let piece = Piece {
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
            piece: Some(piece),
            is_shared: copy.is_shared,
        };
        trailer.put(out);
    }
}
