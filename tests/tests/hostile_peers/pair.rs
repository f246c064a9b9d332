//! Two hosts that know many participants, messages that are written by hand, and rounds between
//! hosts.

use plasmid_core::wire::{self, Message};
use plasmid_core::{Config, Digests, Host, Process};
use plasmid_tests::craft::{Craft, answering, set, tag, updates};

/// The largest datagram.
pub(crate) const BUDGET: usize = 65_507;

/// The cluster of all hosts here.
pub(crate) fn cluster() -> u64 {
    wire::cluster_hash(b"")
}

pub(crate) fn short(id: &[u8]) -> u64 {
    wire::short_id(cluster(), id)
}

/// A host. Hosts with different numbers make different random choices.
pub(crate) fn host(id: &[u8], number: u64) -> Host {
    with(id, number, answering())
}

/// A host that describes itself with sketches, even if a digest is smaller.
pub(crate) fn sketching(id: &[u8], number: u64) -> Host {
    with(id, number, Config { digests: Digests::Sketch, ..answering() })
}

pub(crate) fn with(id: &[u8], number: u64, config: Config) -> Host {
    let process = Process { generation: 1, nonce: number + 1, seed: number };
    Host::new(id, process, config).expect("a good id")
}

/// The id of a participant without a host.
pub(crate) fn id(number: usize) -> [u8; 4] {
    (number as u32).to_be_bytes()
}

/// The ids of the first `count` participants without hosts.
pub(crate) fn ids(count: usize) -> Vec<[u8; 4]> {
    (0..count).map(id).collect()
}

/// Send a host one update of each of these participants, at that version.
pub(crate) fn teach<I: AsRef<[u8]>>(host: &mut Host, ids: &[I], version: u64) {
    let update = set(version, b"k", b"v");
    let delta: Vec<u8> =
        ids.iter().flat_map(|id| updates(id.as_ref(), 1, 0, version, &update)).collect();
    let message = Craft::new(3, cluster()).section(tag::DELTA, &delta);
    host.receive(&message.finish(), 0).expect("a sound message");
}

/// The start of a message of `sender`, in generation 1.
pub(crate) fn from(sender: &[u8], kind: u8) -> Craft {
    Craft::from(kind, cluster(), sender, 1, 0)
}

/// The version that a host holds of a participant.
pub(crate) fn version(host: &Host, id: &[u8]) -> Option<u64> {
    host.participant(id).map(|participant| participant.max_version())
}

/// One round, begun by `a`. Returns all messages.
pub(crate) fn meet(a: &mut Host, b: &mut Host, budget: usize) -> Vec<Vec<u8>> {
    let mut messages = vec![a.initiate(budget).expect("a good budget")];
    loop {
        let to = if messages.len() % 2 == 1 { &mut *b } else { &mut *a };
        let last = messages.last().expect("there is a Syn");
        let answer = to.receive(last, budget).expect("hosts send sound messages");
        let Some(answer) = answer.message else {
            return messages;
        };
        assert!(answer.len() <= budget);
        messages.push(answer);
        assert!(messages.len() <= 4, "a round has at most four messages");
    }
}

/// The number of cells in the sketch of a message, if it has one.
pub(crate) fn sketch_in(message: &[u8]) -> Option<usize> {
    let message = Message::decode(message).expect("hosts send sound messages");
    message.sketch.map(|sketch| sketch.size())
}

/// The bytes of all messages.
pub(crate) fn bytes(messages: &[Vec<u8>]) -> usize {
    messages.iter().map(Vec::len).sum()
}
