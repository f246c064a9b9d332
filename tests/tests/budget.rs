//! Tests how the budget of a message is divided between the request and the updates, and that every
//! accepted value can be sent.

mod ordering;
mod streams;

use plasmid_core::wire::{Message, cluster_hash, short_id};
use plasmid_core::{Config, Error, Host, Limit, Limits, MAX_ID_BYTES, MIN_BUDGET, Process};
use plasmid_tests::craft::{self, Craft, digest, set, tag, updates};
use plasmid_tests::kit::{self, gossip, inject};

/// The highest generation that a host without a clock accepts.
const MAX_GENERATION: u64 = 1 << 62;

/// The hub has more updates to send, and more to request, than fit into one message.
#[test]
fn requests_and_updates_each_get_half_of_the_budget() {
    let cluster = cluster_hash(b"");
    let process = Process { generation: 0, nonce: 1, seed: 1 };
    let mut hub = kit::start(b"hub", process, Config::default());
    for number in 0..80 {
        let delta = updates(&[b'p', number], 0, 0, 1, &set(1, b"k", &[number; 10]));
        inject(&mut hub, &delta);
    }
    let mut lines: Vec<_> =
        (0..200).map(|number| (short_id(cluster, &[b'q', number]), 0, 1)).collect();
    lines.sort_unstable();
    let syn = Craft::new(1, cluster).section(tag::DIGEST, &digest(&lines)).finish();
    let answer = hub.receive(&syn, 1200).expect("a valid message").message.expect("an answer");
    assert!(answer.len() > 1100, "{} bytes: both parts need more than there is", answer.len());

    let message = Message::decode(&answer).expect("a valid message");
    let wanted = message.want.expect("the hub lacks some").lines();
    let want = craft::want(&wanted.map(|line| (line.short, line.from)).collect::<Vec<_>>()).len();
    let parts = message.delta.expect("the peer lacks some").participants();
    let delta: usize = parts
        .map(|part| updates(part.id, part.generation, 0, part.to, part.entries.bytes()).len())
        .sum();
    assert!(want.abs_diff(delta) < 120, "{want} and {delta}");
}

/// Creates a host with the longest id, the highest generation and a low `message_bytes`, which
/// leaves the least space for updates.
fn worst_case_host(id: u8) -> Host {
    let limits = Limits { message_bytes: 1000, ..Limits::default() };
    let process = Process { generation: MAX_GENERATION, nonce: id.into(), seed: 0 };
    let config = Config { limits, ..Config::default() };
    kit::start([id; MAX_ID_BYTES], process, config)
}

#[test]
fn every_host_can_send_the_largest_value_that_a_host_accepts() {
    let mut owner = worst_case_host(b'o');
    let mut hosts: Vec<Host> = b"rxyz".iter().map(|id| worst_case_host(*id)).collect();
    for host in &mut hosts {
        host.set(b"k", &[1; 100]).expect("a small value");
    }
    let accepted = (0..1000).rev().find(|len| owner.set(b"k", &vec![7; *len]).is_ok());
    let accepted = accepted.expect("something is accepted");
    let refused = owner.set(b"k", &vec![7; accepted + 1]);
    let limit = Limit::MessageBytes;
    assert_eq!(refused, Err(Error::Limit { limit, value: 1001, max: 1000 }));

    // Relay the value with the minimum budget, while headers and digests are as large as possible.
    let mut new = worst_case_host(b'n');
    let (relay, others) = hosts.split_first_mut().expect("four hosts");
    for _ in 0..30 {
        others.iter_mut().for_each(|other| gossip(other, relay, MIN_BUDGET));
        gossip(relay, &mut owner, MIN_BUDGET);
        gossip(&mut new, relay, MIN_BUDGET);
    }
    let get = |id: u8| new.participant(&[id; MAX_ID_BYTES]).and_then(|held| held.get(b"k"));
    assert_eq!(get(b'o'), Some(&vec![7; accepted][..]));
    assert!(b"xyz".iter().all(|id| get(*id).is_some()));
}
