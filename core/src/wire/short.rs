//! Short ids: 8-byte hashes that stand for participants when hosts compare their versions. Hosts do
//! that with *digests*, which list the versions, or with *sketches*, which sum them.

use siphasher::sip::SipHasher24;

/// The short id of a participant: SipHash-2-4 of its id, keyed with the cluster's hash, with the
/// four lowest bits cleared.
///
/// Two given ids in a cluster collide with probability 2⁻⁶⁰. On a collision, a host keeps the
/// participant that it saw first, and counts the other one's updates as skipped.
pub type ShortId = u64;

/// The number of low bits that are zero in every short id. Digests omit these bits. Sketches use
/// one of them to distinguish a participant's generation from its version.
pub(crate) const STEP_BITS: u32 = 4;

/// The smallest difference between two short ids.
pub(crate) const STEP: u64 = 1 << STEP_BITS;

/// Returns the hash that identifies a cluster in every message: SipHash-2-4 of its name with a zero
/// key.
pub fn cluster_hash(name: &[u8]) -> u64 {
    keyed_hash(0, 0, name)
}

/// Returns the short id of the participant `id` in the given cluster.
pub fn short_id(cluster_hash: u64, id: &[u8]) -> ShortId {
    keyed_hash(cluster_hash, 0, id) >> STEP_BITS << STEP_BITS
}

/// Returns the short id of a shared key. The SipHash key differs from that of [`short_id`], so a
/// shared key does not collide with a participant of the same name.
pub fn shared_short_id(cluster_hash: u64, key: &[u8]) -> ShortId {
    keyed_hash(cluster_hash, u64::MAX, key) >> STEP_BITS << STEP_BITS
}

/// Computes SipHash-2-4 of `bytes` with the 128-bit key `(first, second)`.
pub(crate) fn keyed_hash(first: u64, second: u64, bytes: &[u8]) -> u64 {
    SipHasher24::new_with_keys(first, second).hash(bytes)
}
