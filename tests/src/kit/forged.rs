//! Messages and updates that no host has sent.

use plasmid_core::{Host, wire};

use crate::craft::{Craft, set, tag, updates};

/// Returns the hash of the default cluster.
pub fn cluster() -> u64 {
    wire::cluster_hash(b"")
}

/// Returns the short id of a participant.
pub fn short(id: &[u8]) -> u64 {
    wire::short_id(cluster(), id)
}

/// Returns the id of a synthetic participant, which has no host.
pub fn id(number: usize) -> [u8; 4] {
    (number as u32).to_be_bytes()
}

/// Returns the ids of the first `count` synthetic participants.
pub fn ids(count: usize) -> Vec<[u8; 4]> {
    (0..count).map(id).collect()
}

/// Sends `host` one update with the given version for each participant in `ids`.
pub fn teach<I: AsRef<[u8]>>(host: &mut Host, ids: &[I], version: u64) {
    let update = set(version, b"k", b"v");
    let delta: Vec<u8> =
        ids.iter().flat_map(|id| updates(id.as_ref(), 1, 0, version, &update)).collect();
    inject(host, &delta);
}

/// Sends `host` an Ack with this delta.
pub fn inject(host: &mut Host, delta: &[u8]) {
    let message = Craft::new(3, cluster()).section(tag::DELTA, delta);
    host.receive(&message.finish(), 0).expect("a valid message");
}

/// Starts a message from `sender`, in generation 1.
pub fn from(sender: &[u8], kind: u8) -> Craft {
    Craft::from(kind, cluster(), sender, 1, 0)
}
