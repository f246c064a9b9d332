//! Tests of concurrent gossip and of compression.

use std::thread;

use plasmid::{Config, Error, Host, Mode, Rounds, ZSTD};

fn host(id: &str) -> Host {
    Host::new(id, Config::default()).expect("a host")
}

fn datagram_round(initiator: &Host, responder: &Host) -> Result<(), Error> {
    let mut message = Some(initiator.initiate(1200)?);
    for host in [responder, initiator].into_iter().cycle() {
        let Some(bytes) = message else { break };
        message = host.receive(&bytes, 1200)?.message;
    }
    Ok(())
}

fn stream_round(initiator: &Host, responder: &Host) -> Result<(), Error> {
    let mut stream = initiator.create_stream(Rounds::One, Mode::PushPull)?;
    let mut exchange = responder.exchange(Rounds::One)?;
    while !(stream.is_finished() && exchange.is_finished()) {
        let bytes = stream.transmit(1000)?;
        exchange.receive(&bytes)?;
        let bytes = exchange.transmit(1000)?;
        stream.receive(&bytes)?;
    }
    Ok(())
}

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
                (0..200).for_each(|_| datagram_round(host, next).expect("a message"))
            });
            scope.spawn(move || {
                for _ in 0..50 {
                    stream_round(next, host).expect("a message");
                }
            });
        }
    });
    for [a, b] in [[0, 1], [1, 2], [2, 0], [0, 1]] {
        stream_round(&hosts[a], &hosts[b]).expect("a message");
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
