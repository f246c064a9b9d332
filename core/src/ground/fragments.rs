//! Reassembly of large updates that arrive in fragments.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::ground::memory::reserve_tight;
use crate::wire::delta::Fragment;
use crate::wire::entry::Entry;
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;

/// A partial update may be discarded after this many consecutive fragments of other updates of the
/// same participant. By then, probably no peer has that update any more.
const MAX_UNRELATED_FRAGMENTS: u8 = 8;

/// The approximate memory overhead of a partial update, in bytes.
pub(crate) const PARTIAL_UPDATE_COST: usize = 200;

/// The bytes received so far of a participant's next update.
#[derive(Clone, Debug, Default)]
pub(crate) struct PartialUpdate {
    version: u64,
    whole_len: u64,
    bytes: Vec<u8>,
    /// The peer that has sent the latest fragment.
    sender: ShortId,
    /// The number of fragments of other updates that have arrived since the last fragment of this
    /// one.
    unrelated: u8,
    /// The value of [`Capacity::refusals`] when the latest fragment arrived. Used to detect stalled
    /// updates.
    touched: u64,
}

/// How far a [`PartialUpdate`] has come. A greater value is further.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartialProgress {
    version: u64,
    len: usize,
    unrelated: u8,
}

/// The result of adding a fragment.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Reassembly {
    /// The fragment was added.
    Added,
    /// The fragment is a duplicate, would leave a gap, or belongs to another update.
    Ignored,
    /// The fragment does not fit into the memory that is currently free.
    Full,
    /// The complete update would exceed the maximum size.
    TooLarge,
}

impl PartialUpdate {
    /// The version of the update.
    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// The number of bytes received so far.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    /// A value that rises as fragments arrive. A rise shows that asking again is worthwhile.
    pub(crate) fn progress(&self) -> PartialProgress {
        let unrelated = self.unrelated.min(MAX_UNRELATED_FRAGMENTS);
        PartialProgress { version: self.version, len: self.len(), unrelated }
    }

    /// The number of bytes that count towards `fragment_bytes`.
    pub(crate) fn memory(&self) -> usize {
        PARTIAL_UPDATE_COST + self.bytes.len()
    }

    /// The value of [`Capacity::refusals`] when the latest fragment arrived.
    pub(crate) const fn touched(&self) -> u64 {
        self.touched
    }

    /// The update, if all of its fragments have arrived.
    pub(crate) fn whole(&self) -> Option<&[u8]> {
        (self.bytes.len() as u64 == self.whole_len).then_some(&self.bytes)
    }

    /// Decodes the whole update. `None` unless it is exactly one entry with the announced version.
    pub(crate) fn entry(&self) -> Option<Entry<'_>> {
        let mut reader = Reader::new(self.whole()?);
        let entry = Entry::read(&mut reader).ok()?;
        (reader.is_empty() && entry.version == self.version).then_some(entry)
    }
}

/// The memory limits that apply when a fragment is added.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Capacity {
    /// The size to which this participant's partial update may currently grow.
    pub(crate) free_bytes: u64,
    /// The maximum size of a complete update.
    pub(crate) max_update_bytes: u64,
    /// The number of fragments that the host has refused for lack of memory. It serves as a logical
    /// clock.
    pub(crate) refusals: u64,
}

/// Adds `fragment` to the partial update, or starts a new one, within the limits of `capacity`.
pub(crate) fn add(
    partial: &mut Option<Arc<PartialUpdate>>,
    fragment: &Fragment<'_>,
    sender: ShortId,
    capacity: Capacity,
) -> Reassembly {
    let Fragment { version, total: whole_len, offset, bytes } = *fragment;
    if whole_len > capacity.max_update_bytes {
        return Reassembly::TooLarge;
    }
    let is_other =
        partial.as_ref().is_none_or(|s| (s.version, s.whole_len) != (version, whole_len));
    if is_other {
        if let Some(partial) = partial {
            let partial = Arc::make_mut(partial);
            partial.unrelated = partial.unrelated.saturating_add(1);
            // If this update's own sender has moved on to a newer one, it will never finish this
            // one. A newer fragment from another peer shows only that that peer is ahead.
            let is_abandoned = partial.sender == sender && partial.version < version;
            if !is_abandoned && partial.unrelated < MAX_UNRELATED_FRAGMENTS {
                return Reassembly::Ignored;
            }
        }
        if offset > 0 {
            return Reassembly::Ignored;
        }
        *partial = None;
    }
    if capacity.free_bytes < offset + bytes.len() as u64 {
        return Reassembly::Full;
    }
    let partial = partial.get_or_insert_with(|| {
        Arc::new(PartialUpdate { version, whole_len, sender, ..PartialUpdate::default() })
    });
    let known = partial.bytes.len() as u64;
    let Some(skip) = known.checked_sub(offset).and_then(|skip| usize::try_from(skip).ok()) else {
        return Reassembly::Ignored;
    };
    let Some(more) = bytes.get(skip..).filter(|more| !more.is_empty()) else {
        return Reassembly::Ignored;
    };
    let partial = Arc::make_mut(partial);
    reserve_tight(&mut partial.bytes, more.len());
    partial.bytes.extend_from_slice(more);
    partial.sender = sender;
    partial.unrelated = 0;
    partial.touched = capacity.refusals;
    Reassembly::Added
}

#[cfg(test)]
mod tests {
    use super::*;

    const CAPACITY: Capacity = Capacity { free_bytes: 100, max_update_bytes: 100, refusals: 0 };

    fn fragment(version: u64, offset: u64, bytes: &[u8]) -> Fragment<'_> {
        Fragment { version, total: 6, offset, bytes }
    }

    #[test]
    fn fragments_may_overlap_repeat_and_arrive_out_of_order() {
        let mut partial = None;
        let mut put =
            |fragment: &Fragment<'_>| add(&mut partial, fragment, fragment.version, CAPACITY);
        assert_eq!(put(&fragment(3, 2, b"cd")), Reassembly::Ignored);
        assert_eq!(put(&fragment(3, 0, b"ab")), Reassembly::Added);
        assert_eq!(put(&fragment(3, 0, b"ab")), Reassembly::Ignored);
        assert_eq!(put(&fragment(3, 3, b"d")), Reassembly::Ignored);
        assert_eq!(put(&fragment(3, 1, b"bcd")), Reassembly::Added);
        assert_eq!(put(&fragment(3, 4, b"ef")), Reassembly::Added);
        assert_eq!(partial.as_ref().and_then(|partial| partial.whole()), Some(&b"abcdef"[..]));
    }

    #[test]
    fn a_stalled_partial_update_is_discarded() {
        let mut partial = None;
        let mut put =
            |fragment: &Fragment<'_>| add(&mut partial, fragment, fragment.version, CAPACITY);
        assert_eq!(put(&fragment(3, 0, b"ab")), Reassembly::Added);
        for _ in 1..MAX_UNRELATED_FRAGMENTS {
            assert_eq!(put(&fragment(5, 0, b"AB")), Reassembly::Ignored);
        }
        assert_eq!(put(&fragment(5, 0, b"AB")), Reassembly::Added);
        assert_eq!(partial.map(|partial| partial.version()), Some(5));
    }
}
