//! Tests of concurrent gossip and of compression.

use std::thread;

use plasmid::ZSTD;

use crate::helpers::{datagram_round, host, stream_round};

/// Every host is used by several threads at once. No call may fail, and the hosts must converge.
#[test]
fn threads_gossip_and_write_at_the_same_time() {
    let hosts = ["a", "b", "c"].map(host);
    thread::scope(|scope| {
        for (at, host) in hosts.iter().enumerate() {
            let next = &hosts[(at + 1) % hosts.len()];
            scope.spawn(move || {
                for n in 0..1000u32 {
                    host.set([n as u8 % 50], n.to_be_bytes()).expect("within the limits");
                }
            });
            scope.spawn(move || {
                (0..200).for_each(|_| datagram_round(host, next, 1200).expect("a message"))
            });
            scope.spawn(move || {
                for _ in 0..50 {
                    stream_round(next, host, 1000).expect("a message");
                }
            });
        }
    });
    for [a, b] in [[0, 1], [1, 2], [2, 0], [0, 1]] {
        stream_round(&hosts[a], &hosts[b], 1000).expect("a message");
    }
    for reader in &hosts {
        let view = reader.view().expect("a host");
        for (id, owner) in ["a", "b", "c"].iter().zip(&hosts) {
            let owner = owner.view().expect("a host");
            let (copy, own) = (view.participant(id.as_bytes()), owner.participant(id.as_bytes()));
            let entries = copy.expect("a known participant").entries();
            assert_eq!(entries.len(), 50);
            assert_eq!(entries, own.expect("the own participant").entries());
        }
    }
}

/// Compressed data comes from a peer, so it is untrusted.
#[test]
fn only_one_frame_of_the_right_length_is_decompressed() {
    let message = b"state of a process ".repeat(100);
    let compressed = (ZSTD.compress)(&message).expect("compressed bytes");
    let decompress = |bytes: &[u8], len| (ZSTD.decompress)(bytes, len);
    assert!(compressed.len() < 100);
    assert_eq!(decompress(&compressed, message.len()), Some(message.clone()));
    assert_eq!(decompress(&compressed, message.len() - 1), None);
    assert_eq!(decompress(&compressed, message.len() + 1), None);
    assert_eq!(decompress(&compressed[1..], message.len()), None);
    assert_eq!(decompress(&compressed[..compressed.len() - 1], message.len()), None);
    assert_eq!(decompress(&compressed.repeat(2), 2 * message.len()), None);
    assert_eq!(decompress(&[], 0), None);
}
