//! Writes changes into the delta of a *push*, a message that delivers them without a round. The
//! *outbox* lists the changes of shared keys and of the copies of other maps, as *items*.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::data::outbox::{Item, Outbox};
use crate::maps::copy::Replica;
use crate::maps::log::scan::Quota;
use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::round::put::{Fit, Labels};
use crate::shared::key::SharedKey;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::delta::{Trailer, put_header};
use crate::wire::short::ShortId;
use crate::wire::varint;

/// Some changes cannot be pushed, because they are too large or the outbox has dropped them.
pub(crate) struct NeedsRound;

/// The updates of each copy that a peer has been sent. A push has the newest updates of a copy, and
/// so covers later items too.
#[derive(Debug, Default)]
pub(crate) struct SentCopies(BTreeMap<ShortId, SentRange>);

/// The updates of one generation after the version `from`, up to the version `to`.
#[derive(Clone, Copy, Debug)]
struct SentRange {
    generation: u64,
    from: u64,
    to: u64,
}

impl SentCopies {
    /// The updates that the peer was sent without a gap, from the start of `item` or before it.
    fn range(&self, item: &Item, copy: &Replica) -> Option<SentRange> {
        let range = *self.0.get(&item.short)?;
        let has_start = (range.from..=range.to).contains(&item.version);
        (range.generation == copy.generation && has_start).then_some(range)
    }

    fn covers(&self, item: &Item, copy: &Replica) -> bool {
        self.range(item, copy).is_some_and(|range| range.to >= copy.reached().1)
    }

    /// The version after which the peer lacks the updates of `item`.
    fn held(&self, item: &Item, copy: &Replica) -> u64 {
        self.range(item, copy).map_or(item.version, |range| range.to)
    }

    fn add(&mut self, item: &Item, copy: &Replica, to: u64) {
        let from = self.range(item, copy).map_or(item.version, |range| range.from);
        self.0.insert(item.short, SentRange { generation: copy.generation, from, to });
    }
}

/// Appends the updates of the host's own map after `sent`, and advances `sent`. The first update
/// may exceed the `free` space, and have up to `largest` bytes.
pub(crate) fn put_own(
    out: &mut Vec<u8>,
    labels: &mut Labels,
    view: &View,
    sent: &mut (u64, u64),
    from: Option<u64>,
    mut free: Quota,
    largest: usize,
) -> Result<(), NeedsRound> {
    let own = view.own();
    if sent.0 != own.generation {
        return Err(NeedsRound);
    }
    let Some(mut missing) = Missing::after(view, view.own_short(), own, sent.1) else {
        return Ok(());
    };
    if let (Payload::Updates(held), Some(from)) = (&mut missing.payload, from) {
        *held = from;
    }
    if missing.len() > free.bytes || sent.1 < own.gc_version {
        free.bytes = free.bytes.max(least_len(&missing, own, sent.1).min(largest));
    }
    let fit = missing.put(out, &mut free);
    missing.add_labels_to(labels);
    *sent = (own.generation, reached(fit, own, sent.1)?);
    Ok(())
}

/// The space that a push needs to be of use to a peer with the version `held`. One that has missed
/// a compaction needs all updates at once.
fn least_len(missing: &Missing<'_>, copy: &Replica, held: u64) -> usize {
    if held < copy.gc_version { usize::MAX } else { missing.next_len() }
}

/// The version that a peer with the version `held` reaches through the updates that fit.
fn reached(fit: Fit, copy: &Replica, held: u64) -> Result<u64, NeedsRound> {
    match fit {
        Fit::All => Ok(copy.reached().1),
        // A partial push is valid only if the peer has missed no compaction. Otherwise the peer
        // must check which of its entries still exist, and only a round tells how far it has got.
        Fit::Part { to } if held >= copy.gc_version => Ok(to),
        Fit::Part { .. } | Fit::Nothing => Err(NeedsRound),
    }
}

/// Appends the current state of the whole items from `position` on, and advances `position`. Fails
/// if not even the first one fits.
pub(crate) fn put_outbox(
    out: &mut Vec<u8>,
    labels: &mut Labels,
    view: &View,
    outbox: &Outbox,
    (position, sent): (&mut u64, &mut SentCopies),
    mut free: Quota,
    mut wants: impl FnMut(&Item) -> bool,
) -> Result<(), NeedsRound> {
    let start = out.len();
    for item in outbox.since(*position).ok_or(NeedsRound)? {
        let before = out.len();
        let held = if wants(&item) { view.held(item.short) } else { None };
        let fits = match held {
            None => true,
            // Only the first fragments of the key have arrived, or its value is dead.
            Some(Held::Key(key)) if key.version == 0 || key.is_set_aside() => true,
            // If the key was written again, a later item stands for it.
            Some(Held::Key(key)) => key.version != item.version || put_shared(out, &key, &mut free),
            // Leave this map to the next round. A push cannot say that its owner may be dead.
            Some(copy) if view.is_unheard(&copy) => true,
            Some(Held::Map(copy)) if sent.covers(&item, copy) => true,
            Some(Held::Map(copy)) => {
                match Missing::after(view, item.short, copy, sent.held(&item, copy)) {
                    None => true,
                    Some(missing) if missing.put(out, &mut free) == Fit::All => {
                        missing.add_labels_to(labels);
                        sent.add(&item, copy, copy.reached().1);
                        true
                    }
                    Some(_) => false,
                }
            }
        };
        if !fits {
            out.truncate(before);
            return if before == start { Err(NeedsRound) } else { Ok(()) };
        }
        *position += 1;
    }
    Ok(())
}

/// Appends the next updates of the copy that `item` names. The first one may exceed the `free`
/// space, and have up to `largest` bytes. Returns whether updates remain.
pub(crate) fn put_part(
    out: &mut Vec<u8>,
    labels: &mut Labels,
    view: &View,
    item: &Item,
    sent: &mut SentCopies,
    mut free: Quota,
    largest: usize,
) -> Result<bool, NeedsRound> {
    let Some(copy) = view.copies.at(item.short) else { return Ok(false) };
    let held = sent.held(item, copy);
    let Some(missing) = Missing::after(view, item.short, copy, held) else { return Ok(false) };
    free.bytes = free.bytes.max(least_len(&missing, copy, held).min(largest));
    let start = out.len();
    let Ok(to) = reached(missing.put(out, &mut free), copy, held) else {
        out.truncate(start);
        return Err(NeedsRound);
    };
    missing.add_labels_to(labels);
    sent.add(item, copy, to);
    Ok(!sent.covers(item, copy))
}

/// Appends the write of a shared key, and subtracts it from `free`. Returns whether it fits.
pub(crate) fn put_shared(out: &mut Vec<u8>, key: &SharedKey<'_>, free: &mut Quota) -> bool {
    let start = out.len();
    let entry = key.bytes;
    if entry.len() > free.bytes {
        return false;
    }
    put_header(out, key.key, 0, 0);
    varint::put_bytes(out, entry);
    Trailer { is_shared: true, ..Trailer::bare(key.version) }.put(out);
    let rest = free.bytes.checked_sub(out.len() - start).zip(free.entries.checked_sub(1));
    let Some((bytes, entries)) = rest else { return false };
    *free = Quota { bytes, entries };
    true
}
