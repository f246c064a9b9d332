//! Compressed messages that are corrupt, or declare a false length.

use plasmid::ZSTD;
use plasmid_core::{Config, Error, Mode, Rounds};
use plasmid_tests::craft::{frames, prefixed, varint};
use plasmid_tests::dump::Dump;
use plasmid_tests::kit::{A, B, Link, host_with, set};

/// The maximum size of a message on a stream.
const MAX_MESSAGE: u64 = 256 << 10;

/// Starts a pull from a peer with compressible updates, and delivers the peer's hello. Returns the
/// link and the undelivered answer.
fn pull() -> (Link, Vec<u8>) {
    let config = Config { compression: Some(ZSTD), ..Config::default() };
    let hosts = ["receiver", "sender"].map(|id| host_with(id, config.clone()));
    let mut link = Link::new(hosts, Rounds::One, Mode::Pull);
    (0..100).for_each(|number| set(&mut link.hosts[B], format!("key-{number}"), [b'v'; 60]));
    link.send(A);
    let bytes = link.transmit(B, usize::MAX);
    let [hello, answer] = frames(&bytes)[..] else { panic!("a hello and an answer") };
    link.receive(A, &prefixed(hello));
    (link, answer.to_vec())
}

/// Delivers `frame` instead of the real answer. Asserts that a refused frame changes nothing.
fn receive(frame: &[u8]) -> Result<(), Error> {
    let mut link = pull().0;
    let before = Dump::of(&link.hosts[A]);
    let result = link.try_receive(A, &prefixed(frame));
    if result.is_err() {
        assert_eq!(Dump::of(&link.hosts[A]), before);
        assert_eq!(link.try_receive(A, b""), result, "an error of a stream is final");
    }
    result
}

/// Returns the frame of a valid compressed message.
fn compressed() -> Vec<u8> {
    let frame = pull().1;
    assert_eq!(frame[0], 0, "the answer is compressed");
    assert!(frame.len() < 1_000, "{} bytes", frame.len());
    frame
}

#[test]
fn a_damaged_compressed_message_is_refused() {
    let frame = compressed();
    assert_eq!(receive(&frame), Ok(()));
    for at in 0..frame.len() {
        for bit in 0..8 {
            let mut damaged = frame.clone();
            damaged[at] ^= 1 << bit;
            // The decompressor ignores some bits, so not every flip causes an error.
            let _ = receive(&damaged);
        }
        assert!(receive(&frame[..at]).is_err(), "truncated at {at}");
    }
    assert!(receive(&[&frame[..], b"\0"].concat()).is_err(), "something follows it");
    assert!(receive(&[&frame[..], &frame[3..]].concat()).is_err(), "another one follows it");
}

#[test]
fn a_peer_cannot_lie_about_the_length_of_a_message() {
    let frame = compressed();
    for claimed in [0, 1, MAX_MESSAGE, MAX_MESSAGE + 1, (1 << 63) - 1] {
        // The marker and the length take three bytes.
        let lie = [&b"\0"[..], &varint(claimed), &frame[3..]].concat();
        assert!(receive(&lie).is_err(), "{claimed}");
    }
    for short in [&b"\0"[..], b"\0\0", b"\0\x01", b"\0\x80", b"\0\x80\0"] {
        assert!(receive(short).is_err(), "{short:?}");
    }
}
