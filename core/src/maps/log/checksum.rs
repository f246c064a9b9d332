//! The checksum of a map. Two complete copies at the same version have the same checksum, unless
//! one of them contains data that the owner never wrote.
//!
//! The checksum is not cryptographic: it detects forged values unless the attacker chose them to
//! match it. Only encryption with the cluster's secret protects against such an attacker.

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::wire::entry::{Body, Entry, Op};
use crate::wire::reserved::is_message_key;

/// The checksum of a log's values and of its card, the text that the owner publishes beside them.
/// It does not depend on deleted keys and replaced values, so a compaction does not change it. The
/// keys that carry the program's messages do not count either.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Checksum(pub(crate) u32);

impl Default for Checksum {
    /// The checksum of an empty map.
    fn default() -> Self {
        Checksum(1)
    }
}

impl Checksum {
    /// Adds an entry to the checksum: its card, or those of its values that `is_newest` accepts.
    #[inline]
    pub(crate) fn add(&mut self, entry: &Entry<'_>, is_newest: impl Fn(Op<'_>) -> bool) {
        match entry.body {
            Body::One(op) if op.value.is_some() && !is_message_key(op.key) && is_newest(op) => {
                self.change(xxh3_64(entry.bytes));
            }
            Body::Batch(ops) => {
                let newest = ops.filter(|op| is_newest(*op));
                newest.for_each(|op| self.change(of_op(entry.version, op)));
            }
            Body::Card(_) => self.change(xxh3_64(entry.bytes)),
            _ => {}
        }
    }

    /// Subtracts an encoded `Set` or card entry from the checksum.
    #[inline]
    pub(crate) fn remove_entry(&mut self, entry: &[u8]) {
        self.change(xxh3_64(entry).wrapping_neg());
    }

    /// Subtracts one change of a batch from the checksum. `version` is the version of the batch.
    pub(crate) fn remove_op(&mut self, version: u64, op: Op<'_>) {
        self.change(of_op(version, op).wrapping_neg());
    }

    #[inline]
    fn change(&mut self, by: u64) {
        self.0 = self.0.wrapping_add(by as u32);
    }
}

/// Hashes one change of a batch. A delete hashes to 0.
fn of_op(version: u64, op: Op<'_>) -> u64 {
    op.value.map_or(0, |value| xxh3_64_with_seed(value, xxh3_64_with_seed(op.key, version)))
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::maps::log::Log;
    use crate::maps::log::index::KeyHasher;
    use crate::wire::entry::put_ops;

    const HASHER: KeyHasher = KeyHasher::with_seed(1);

    fn append(log: &mut Log, version: u64, changes: &[(&[u8], Option<&[u8]>)]) {
        let mut bytes = Vec::new();
        let ops: Vec<_> = changes.iter().map(|(key, value)| Op { key, value: *value }).collect();
        put_ops(&mut bytes, version, &ops);
        log.append(&Entry::stored(&bytes, 0), false, &HASHER);
    }

    /// The expected numbers come from another implementation of XXH3.
    #[test]
    fn the_checksum_is_the_sum_of_xxh3_over_the_values() {
        let mut log = Log::default();
        log.track_checksum(&HASHER);
        assert_eq!(log.checksum(), Some(Checksum(1)));
        append(&mut log, 1, &[(b"k", Some(b"v"))]);
        assert_eq!(log.checksum(), Some(Checksum(1 + 0xbf2d_ba51)));
        append(&mut log, 2, &[(b"a", None), (b"k", Some(b"v"))]);
        assert_eq!(log.checksum(), Some(Checksum(1 + 0xfe5e_1954)));
        append(&mut log, 3, &[(b"k", None)]);
        assert_eq!(log.checksum(), Some(Checksum(1)));
    }

    /// Logs with the same current values have the same checksum, regardless of earlier writes and
    /// of compaction.
    #[test]
    fn the_checksum_depends_only_on_the_values() {
        let mut long = Log::default();
        let mut short = Log::default();
        long.track_checksum(&HASHER);
        for version in 1..=200u64 {
            append(&mut long, version, &[(&[version as u8 % 50], Some(b"v"))]);
        }
        append(&mut long, 201, &[(&[1], None), (&[2], Some(b"w"))]);
        for version in 152..=200u64 {
            append(&mut short, version, &[(&[version as u8 % 50], Some(b"v"))]);
        }
        append(&mut short, 201, &[(&[1], None), (&[2], Some(b"w"))]);
        short.track_checksum(&HASHER);
        assert_eq!(long.checksum(), short.checksum());
        long.compact(200, &HASHER);
        long.track_checksum(&HASHER);
        assert_eq!(long.checksum(), short.checksum());
        append(&mut short, 202, &[(&[3], Some(b"x"))]);
        assert_ne!(long.checksum(), short.checksum());
    }
}
