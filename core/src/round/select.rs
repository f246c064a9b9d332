//! Selects the updates that fit into a message, and writes them.
//!
//! Participants can be sent in any order. But if an update is omitted, all later updates of the
//! same participant must be omitted too (Scuttlebutt paper, §3).

use alloc::vec::Vec;
use core::cmp::Reverse;

use fastrand::Rng;

use crate::config::Ordering;
use crate::maps::log::scan::Quota;
use crate::random;
use crate::round::compare::Missing;
use crate::round::put::{EncodedKeepList, Fit};
use crate::round::resume::RoundProgress;
use crate::wire::bounds::MAX_STREAM_MESSAGE;
use crate::wire::message::Writer;
use crate::wire::short::ShortId;

/// A summary of the updates that did not fit into a delta.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OmittedUpdates {
    /// The estimated number of generations and versions in which the peer remains behind.
    pub(crate) numbers: u64,
    /// If updates were omitted, a short id below which all participants are complete.
    pub(crate) from: Option<ShortId>,
    /// On a stream, the participant at which the message became full.
    pub(crate) truncated: Option<ShortId>,
    /// The size in bytes of the largest update that is next in line but needs fragmenting, or 0 if
    /// there is none.
    pub(crate) largest: usize,
    /// In a datagram, the lowest `Order::rank` of the omitted updates that need no fragments.
    pub(crate) rank: Option<u64>,
}

/// The space for the delta in a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeltaBudget {
    pub(crate) bytes: usize,
    /// The space that the delta would have next to a minimal request. An update that is larger than
    /// this is fragmented.
    pub(crate) max_delta: usize,
}

/// The order in which updates go into a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Order {
    pub(crate) ordering: Ordering,
    /// Whether shared keys go first. Each has only one update, so it would otherwise wait behind
    /// all participants with more missing updates. If not, the maps go first.
    pub(crate) shared_first: bool,
    /// On a stream, whether the updates that need fragments go after all others.
    pub(crate) large_last: bool,
    /// In a [sweep](super::sweep) over all ids, shared keys go in short id order from this id on.
    pub(crate) start: Option<ShortId>,
}

impl Order {
    fn is_first(&self, missing: &Missing<'_>) -> bool {
        self.shared_first == missing.copy.is_key()
    }

    /// Updates with a lower rank go into a datagram first.
    fn rank(&self, missing: &Missing<'_>) -> u64 {
        if missing.copy.is_key() {
            // The answer of a sweep ends at the first omitted key, also if the maps go first.
            self.start.map_or(0, |start| missing.short.wrapping_sub(start)).max(1)
        } else if self.shared_first {
            u64::MAX
        } else {
            0
        }
    }
}

/// The maximum number of updates in 256 KiB on a stream. Together with the size limit, it bounds
/// how long the receiving host is locked.
const MAX_STREAM_UPDATES: usize = 4096;

/// If a peer on a stream has this many bytes of an update, it gets only the rest, even if the whole
/// update would fit. That costs a further message.
const MIN_CONTINUED_LEN: u64 = 8 << 10;

/// Writes the delta section with as many updates as fit. Returns a summary of the omitted ones.
/// `progress` is `None` for a datagram.
pub(crate) fn select(
    out: &mut Writer,
    missing: &mut [Missing<'_>],
    order: Order,
    rng: &mut Rng,
    share: DeltaBudget,
    progress: Option<RoundProgress>,
) -> OmittedUpdates {
    if missing.is_empty() {
        return OmittedUpdates::default();
    }
    let expected = missing.iter().fold(0, |sum: usize, missing| sum.saturating_add(missing.len()));
    out.delta(share.bytes, expected.min(share.bytes), |out, bytes| match progress {
        Some(progress) => {
            let entries = MAX_STREAM_UPDATES * share.max_delta.div_ceil(MAX_STREAM_MESSAGE);
            stream(out, missing, order, Quota { bytes, entries }, progress)
        }
        None => {
            sort(missing, order, rng);
            datagram(out, missing, order, rng, DeltaBudget { bytes, ..share })
        }
    })
}

/// Sorts the participants in the order in which their updates go into a datagram.
fn sort(missing: &mut [Missing<'_>], order: Order, rng: &mut Rng) {
    random::shuffle(rng, missing);
    if order.ordering == Ordering::Depth {
        // Maps with broadcasts (perishable updates) go last half of the time, so no map starves.
        let are_others_first = missing.iter().any(Missing::is_perishable) && rng.bool();
        // The sort is stable, so ties stay shuffled.
        missing.sort_by_cached_key(|missing| {
            (
                order.rank(missing),
                (are_others_first && missing.is_perishable()).then(|| missing.len()),
                Reverse(missing.updates.remaining()),
            )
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
) -> OmittedUpdates {
    let large: Vec<&Missing<'_>> =
        missing.iter().filter(|missing| missing.next_len() > max_delta).collect();
    let is_started = |missing: &&&Missing<'_>| missing.has_partial();
    let started: Vec<&Missing<'_>> = large.iter().filter(is_started).copied().collect();
    let fragmented = if started.is_empty() { &large } else { &started };
    let fragmented = random::choose(rng, fragmented).copied();

    // The fragment gets the leftover space. In half of the messages, half of the space is also
    // reserved for it, so that a steady flow of small updates cannot starve it.
    let reserved = if fragmented.is_some() && rng.bool() { space / 2 } else { 0 };
    let start = out.len();
    let mut free = Quota { bytes: space - reserved, entries: usize::MAX };
    let fits: Vec<Fit> = match order.ordering {
        Ordering::Depth => missing.iter().map(|missing| missing.put(out, &mut free)).collect(),
        Ordering::Breadth => breadth(out, missing, order, rng, free),
    };
    if let Some(fragmented) = fragmented {
        let labels: usize = missing.iter().map(Missing::sent_labels_len).sum();
        fragmented.put_next_fragment(out, space - (out.len() - start) - labels);
    }

    let mut omitted = OmittedUpdates::default();
    for (missing, fit) in missing.iter().zip(fits) {
        if fit != Fit::All {
            omitted.add(missing);
            let next = missing.next_len();
            if next > max_delta {
                omitted.largest = omitted.largest.max(next);
            } else {
                omitted.rank = Some(order.rank(missing).min(omitted.rank.unwrap_or(u64::MAX)));
            }
        }
    }
    omitted
}

/// Writes the delta of a message on a stream. The updates follow `order` if they need several
/// messages, and if `progress` allows it. Otherwise they go in short id order, which always brings
/// a round to its end.
fn stream(
    out: &mut Vec<u8>,
    missing: &mut [Missing<'_>],
    order: Order,
    free: Quota,
    progress: RoundProgress,
) -> OmittedUpdates {
    missing.sort_by_key(|missing| missing.short);
    let sizes = missing.iter().map(|missing| (missing.len(), missing.updates.max_remaining()));
    let has_choice = missing.len() > 1 && !fit_together(sizes, free);
    let lead = if has_choice { progress.lead(missing) } else { None };
    let Some(lead) = lead else {
        return in_sequence(out, missing.iter(), free);
    };
    // Ties stay in short id order, and depth order finishes a truncated participant first. Both
    // mean fewer copies sent out of turn, which the peer must list in each further request.
    let mut sorted: Vec<&Missing<'_>> = missing.iter().collect();
    sorted.sort_by_cached_key(|missing| {
        Reverse(match order.ordering {
            _ if order.is_first(missing) => usize::MAX,
            Ordering::Breadth => 0,
            Ordering::Depth if missing.is_perishable() => 0,
            Ordering::Depth if progress.truncated == Some(missing.short) => usize::MAX - 1,
            Ordering::Depth => missing.updates.max_remaining(),
        })
    });
    if order.large_last {
        sorted.sort_by_key(|missing| missing.next_len() > free.bytes);
    }
    let omitted = match order.ordering {
        Ordering::Depth => in_sequence(out, sorted.into_iter(), free),
        Ordering::Breadth => side_by_side(out, &sorted, even_share(missing, free), free),
    };
    OmittedUpdates { from: omitted.from.map(|from| from - lead), ..omitted }
}

/// Writes all updates of one participant after another, until the message is full.
fn in_sequence<'m, 'a: 'm>(
    out: &mut Vec<u8>,
    missing: impl Iterator<Item = &'m Missing<'a>>,
    mut free: Quota,
) -> OmittedUpdates {
    let start = out.len();
    let mut omitted = OmittedUpdates::default();
    for missing in missing {
        if omitted.truncated.is_none() {
            let has_much = missing.partial.is_some_and(|(_, len)| len >= MIN_CONTINUED_LEN);
            let is_continued = has_much && missing.has_partial();
            if !is_continued && missing.put(out, &mut free) == Fit::All {
                continue;
            }
            if out.len() == start {
                // The first update alone is larger than a message, or the peer has its start.
                missing.put_next_fragment(out, free.bytes);
            }
            omitted.truncated = Some(missing.short);
        }
        omitted.add(missing);
    }
    omitted
}

/// Writes the oldest `share` updates of each participant, as far as they fit.
fn side_by_side(
    out: &mut Vec<u8>,
    missing: &[&Missing<'_>],
    share: usize,
    mut free: Quota,
) -> OmittedUpdates {
    let start = out.len();
    let mut omitted = OmittedUpdates::default();
    for missing in missing {
        let reserved = free.entries.saturating_sub(share);
        free.entries -= reserved;
        if missing.put(out, &mut free) != Fit::All {
            omitted.add(missing);
        }
        free.entries += reserved;
    }
    // If nothing fits, each participant's next update needs fragments.
    if out.len() == start { in_sequence(out, missing.iter().copied(), free) } else { omitted }
}

/// Returns the number of updates that every participant can put into `free`, but at least 1.
fn even_share(missing: &[Missing<'_>], free: Quota) -> usize {
    // An update that fills most of a message must not hold back all other participants.
    let small: Vec<_> = missing.iter().filter(|one| one.next_len() <= free.bytes / 2).collect();
    let mut share = 0;
    for bit in (0..=MAX_STREAM_UPDATES.ilog2()).rev() {
        let quota = Quota { bytes: 2 * free.bytes, entries: share | 1 << bit };
        let sizes = small.iter().map(|missing| {
            let prefix = missing.updates.prefix(quota);
            (missing.tight_head_len() + prefix.len, prefix.count)
        });
        if fit_together(sizes, free) {
            share = quota.entries;
        }
    }
    share.max(1)
}

/// Whether participant deltas with these numbers of bytes and of updates fit into `free`.
fn fit_together(mut sizes: impl Iterator<Item = (usize, usize)>, free: Quota) -> bool {
    let left = sizes.try_fold(free, |free, (bytes, entries)| {
        let bytes = free.bytes.checked_sub(bytes)?;
        let entries = free.entries.checked_sub(entries)?;
        Some(Quota { bytes, entries })
    });
    left.is_some()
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
        random::shuffle(rng, &mut active);
        active.sort_by_key(|(at, _)| order.rank(&missing[*at]));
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
            let len = head + next.map_or(0, |entry| missing[*at].entry_len(&entry));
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

impl OmittedUpdates {
    fn add(&mut self, missing: &Missing<'_>) {
        self.from = Some(self.from.map_or(missing.short, |from| from.min(missing.short)));
        self.numbers += missing.numbers();
    }
}
