//! Seed messages that give the host under test a copy in each possible state.

use crate::craft::{
    EVICTED, ParticipantDelta, batch, compact, delete, keep_list, leave, set, shared_write, tag,
    updates,
};
use crate::kit;

/// The generation of all participants.
pub const GENERATION: u64 = 5;

/// The version of all shared keys: the time of the write, and some bits of a hash.
pub const VERSION: u64 = 1_000_000 << 18 | 1;

/// Returns the seed messages. After receiving them, a host has:
///
/// * `p`: a copy with a batch and a tombstone.
/// * `q`: a participant that has left.
/// * `r`: an evicted participant.
/// * `s`: a copy that is catching up.
/// * `t`: a copy with entries that its owner may have deleted.
/// * `u`: one fragment of the first update.
/// * Two shared keys written by `p`: one set and one deleted.
pub fn messages() -> Vec<Vec<u8>> {
    let set = |version: u64| set(version, &[b'a' + version as u8 % 5], &[version as u8; 9]);
    let sets = |versions: std::ops::RangeInclusive<u64>| versions.flat_map(set).collect::<Vec<_>>();
    let delta = |id: &[u8], from, to| ParticipantDelta::new(id, GENERATION, from, to);

    let both = batch(2, &[(b"d", Some(b"1")), (b"e", Some(b"2"))]);
    let p = [set(1), both, delete(3, b"b")].concat();
    let first = [
        updates(b"p", GENERATION, 0, 3, &p),
        updates(b"q", GENERATION, 0, 2, &[set(1), leave(2)].concat()),
        updates(b"r", GENERATION, 0, EVICTED, b""),
        updates(b"s", GENERATION, 0, 6, &sets(1..=6)),
        updates(b"t", GENERATION, 0, 4, &sets(1..=4)),
        delta(b"u", 0, 0).horizon(1).fragment(1, set(1).len() as u64, 0, &set(1)[..5]).finish(),
        shared_write(b"flag", VERSION, 0, Some(b"on")),
        shared_write(b"mode", VERSION, 0, None),
    ];
    let catches_up = delta(b"s", 6, 7).gc_version(8).horizon(9);
    let catches_up = catches_up.keep(&keep_list((8, 0, 6), 3, &[1])).entries(&set(7));
    let compacted = [set(5), compact(6, 5)].concat();
    let suspects = delta(b"t", 4, 6).gc_version(5).horizon(9);
    let suspects = suspects.keep(&keep_list((5, 0, 4), 4, &[3, 1])).entries(&compacted);
    let second = [catches_up.finish(), suspects.finish()];
    let ack = |delta: Vec<u8>| kit::from(b"x", 3).section(tag::DELTA, &delta).finish();
    vec![ack(first.concat()), ack(second.concat())]
}
