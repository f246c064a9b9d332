//! Checks that a peer cannot make a host allocate much memory by sending few bytes.

use plasmid_core::wire::cluster_hash;
use plasmid_core::{Exchange, Host, Rounds};
use plasmid_tests::craft::{Craft, digest, prefixed, tag, varint};
use plasmid_tests::kit::host;
use plasmid_tests::memory::{live, measure};

const CONNECTIONS: isize = 60;

/// The maximum size of a message on a stream.
const MAX_MESSAGE: usize = 256 << 10;

/// The hello of a peer that does not accept compressed messages.
const HELLO: [u8; 2] = [1, 0];

/// Returns a framed Syn with an empty digest.
fn syn() -> Vec<u8> {
    prefixed(&Craft::new(1, cluster_hash(b"")).section(tag::DIGEST, &digest(&[])).finish())
}

/// Sends `bytes` on many connections, and returns the memory retained per connection.
fn retained(host: &mut Host, bytes: &[u8]) -> isize {
    let before = live();
    let mut connections: Vec<Exchange> = Vec::new();
    for _ in 0..CONNECTIONS {
        let mut exchange = host.exchange(Rounds::Many);
        exchange.receive(host, bytes).expect("valid bytes");
        connections.push(exchange);
    }
    let retained = live() - before;
    drop(connections);
    assert!(live() - before < 10_000, "closed connections must free their memory");
    retained / CONNECTIONS
}

#[test]
fn a_host_keeps_one_message_for_a_peer_that_does_not_read() {
    let mut host = host("me");
    for number in 0..100u8 {
        host.set(&[number], &[number; 50_000]).expect("a small value");
    }
    let retained = retained(&mut host, &[&HELLO[..], &syn()].concat());
    assert!(retained <= MAX_MESSAGE as isize + 2_000, "{retained} bytes");
}

#[test]
fn a_host_keeps_only_what_a_peer_has_sent_of_a_message() {
    let mut host = host("me");
    let start = [&HELLO[..], &varint(MAX_MESSAGE as u64), &[7; 1_000]].concat();
    let retained = retained(&mut host, &start);
    assert!(retained <= 3_000, "{retained} bytes");
}

/// The digest fills a message of the maximum size. The memory is only needed during the answer.
#[test]
fn a_digest_of_unknown_participants_uses_little_memory() {
    let mut host = host("me");
    let lines: Vec<(u64, u64, u64)> = (1..87_000).map(|at| (at * 16, 1, 5)).collect();
    let message = Craft::new(1, cluster_hash(b"")).section(tag::DIGEST, &digest(&lines)).finish();
    assert!((MAX_MESSAGE - 2_000..MAX_MESSAGE).contains(&message.len()), "{}", message.len());
    let bytes = [&HELLO[..], &prefixed(&message)].concat();
    let mut exchange = host.exchange(Rounds::Many);
    let (result, peak) = measure(|| exchange.receive(&mut host, &bytes));
    assert_eq!(result, Ok(()));
    assert!(peak < 8 << 20, "{peak} bytes");
}
