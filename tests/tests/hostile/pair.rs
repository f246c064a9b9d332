//! Helpers that create hosts, inject updates and run rounds.

use plasmid_core::wire::{self, Message};
use plasmid_core::{Config, Digests, Host, Process};
use plasmid_tests::craft::{Craft, answering, set, tag, updates};

/// The maximum payload of a UDP datagram.
pub(crate) const BUDGET: usize = 65_507;

/// Returns the cluster hash of all hosts in these tests.
pub(crate) fn cluster() -> u64 {
    wire::cluster_hash(b"")
}

pub(crate) fn short(id: &[u8]) -> u64 {
    wire::short_id(cluster(), id)
}

/// Creates a host. `number` determines its nonce and its random seed.
pub(crate) fn host(id: &[u8], number: u64) -> Host {
    with(id, number, answering())
}

/// Creates a host that sends sketches even if a digest is smaller.
pub(crate) fn sketching(id: &[u8], number: u64) -> Host {
    with(id, number, Config { digests: Digests::Sketch, ..answering() })
}

pub(crate) fn with(id: &[u8], number: u64, config: Config) -> Host {
    let process = Process { generation: 1, nonce: number + 1, seed: number };
    Host::new(id, process, config).expect("a valid id")
}

/// Returns the id of a synthetic participant, which has no host.
pub(crate) fn id(number: usize) -> [u8; 4] {
    (number as u32).to_be_bytes()
}

/// Returns the ids of the first `count` synthetic participants.
pub(crate) fn ids(count: usize) -> Vec<[u8; 4]> {
    (0..count).map(id).collect()
}

/// Sends `host` one update with the given version for each participant in `ids`.
pub(crate) fn teach<I: AsRef<[u8]>>(host: &mut Host, ids: &[I], version: u64) {
    let update = set(version, b"k", b"v");
    let delta: Vec<u8> =
        ids.iter().flat_map(|id| updates(id.as_ref(), 1, 0, version, &update)).collect();
    let message = Craft::new(3, cluster()).section(tag::DELTA, &delta);
    host.receive(&message.finish(), 0).expect("a valid message");
}

/// Starts a message from `sender`, in generation 1.
pub(crate) fn from(sender: &[u8], kind: u8) -> Craft {
    Craft::from(kind, cluster(), sender, 1, 0)
}

/// Returns the version of the host's copy of `id`.
pub(crate) fn version(host: &Host, id: &[u8]) -> Option<u64> {
    host.participant(id).map(|participant| participant.max_version())
}

/// Runs one round with `a` as the initiator, and returns its messages.
pub(crate) fn meet(a: &mut Host, b: &mut Host, budget: usize) -> Vec<Vec<u8>> {
    let mut messages = vec![a.initiate(budget).expect("a valid budget")];
    loop {
        let to = if messages.len() % 2 == 1 { &mut *b } else { &mut *a };
        let last = messages.last().expect("there is a Syn");
        let answer = to.receive(last, budget).expect("hosts send valid messages");
        let Some(answer) = answer.message else {
            return messages;
        };
        assert!(answer.len() <= budget);
        messages.push(answer);
        assert!(messages.len() <= 4, "a round has at most four messages");
    }
}

/// Returns the number of cells in a message's sketch, if it has one.
pub(crate) fn sketch_in(message: &[u8]) -> Option<usize> {
    let message = Message::decode(message).expect("hosts send valid messages");
    message.sketch.map(|sketch| sketch.size())
}
