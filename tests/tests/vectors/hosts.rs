//! Helpers for the deterministic hosts that read and write the vectors.

use std::time::Duration;

use plasmid_core::{Config, Digests, Host, Process, wire};
use plasmid_tests::craft::{Craft, tag};
use plasmid_tests::kit::gossip;

/// The time of the vectors of messages between members and of totals.
pub(crate) const NOW_MS: u64 = 1_000_000;

/// A budget that is large enough for every vector.
pub(crate) const BUDGET: usize = 65_536;

/// Returns a process with this nonce. The generation and the seed are always 1.
pub(crate) const fn process(nonce: u64) -> Process {
    Process { generation: 1, nonce, seed: 1 }
}

/// Creates a host with the default options, but without padding.
pub(crate) fn host(id: &[u8], nonce: u64) -> Host {
    host_with(id, nonce, Config::default())
}

/// Creates a host with these options. Padding is disabled, because it would make the bytes of a
/// message depend on the budget.
pub(crate) fn host_with(id: &[u8], nonce: u64, config: Config) -> Host {
    let config = Config { pad_datagrams: false, ..config };
    Host::new(id, process(nonce), config).expect("a valid id")
}

pub(crate) fn set_all(host: &mut Host, updates: &[(&[u8], &[u8])]) {
    for (key, value) in updates {
        host.set(key, value).expect("a small value");
    }
}

/// Returns the host's next Syn.
pub(crate) fn initiate(host: &mut Host) -> Vec<u8> {
    host.initiate(BUDGET).expect("a valid budget")
}

/// Delivers a message, and returns the host's answer. Panics if there is none.
#[track_caller]
pub(crate) fn answer(host: &mut Host, message: &[u8]) -> Vec<u8> {
    answer_within(host, message, BUDGET)
}

/// Like [`answer`], with an explicit budget.
#[track_caller]
pub(crate) fn answer_within(host: &mut Host, message: &[u8], budget: usize) -> Vec<u8> {
    let answer = host.receive(message, budget).expect("a valid message");
    answer.message.expect("an answer")
}

/// Runs a complete round, with `a` as the initiator.
pub(crate) fn run_round(a: &mut Host, b: &mut Host) {
    gossip(a, b, BUDGET);
}

/// Creates a host whose time is [`NOW_MS`].
pub(crate) fn host_with_clock(id: &[u8], nonce: u64) -> Host {
    let mut host = host(id, nonce);
    host.tick(Duration::from_millis(NOW_MS));
    host
}

/// Returns the answer to the digest of a new host.
pub(crate) fn whole_state(host: &mut Host) -> Vec<u8> {
    answer(host, &Craft::new(1, wire::cluster_hash(b"")).section(tag::DIGEST, &[0]).finish())
}

/// Creates a host that has one key and no copies of other participants.
pub(crate) fn receiver(cluster: &str) -> Host {
    let config = Config { cluster: cluster.into(), ..Config::default() };
    let mut host = host_with(b"receiver", 77, config);
    host.set(b"k", b"v").expect("a small value");
    host
}

/// The options of a host that sends sketches wherever it can.
pub(crate) fn sketches() -> Config {
    Config { digests: Digests::Sketch, ..Config::default() }
}

/// Simulates many in-sync rounds, so that the host's next sketch has a single cell.
pub(crate) fn shrink_sketch(host: &mut Host, cluster: u64) {
    let in_sync = Craft::new(2, cluster).finish();
    for _ in 0..60 {
        host.receive(&in_sync, 0).expect("a valid message");
    }
}

/// Creates two hosts that each have copies of a different half of `count` other participants. The
/// first host's next sketch has a single cell.
pub(crate) fn disjoint_hosts(config: &Config, count: u8) -> (Host, Host) {
    let mut hosts = [(b"a", 1), (b"b", 2)].map(|(id, nonce)| host_with(id, nonce, config.clone()));
    for number in 0..count {
        let mut other = host(&[b'p', number], 3);
        set_all(&mut other, &[(b"k", &[number])]);
        run_round(&mut hosts[usize::from(number % 2)], &mut other);
    }
    let [mut a, b] = hosts;
    shrink_sketch(&mut a, wire::cluster_hash(b""));
    (a, b)
}
