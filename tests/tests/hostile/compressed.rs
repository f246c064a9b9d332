//! Compressed messages that are corrupt, or declare a false length.

use plasmid::ZSTD;
use plasmid_core::{Config, Error, Host, Mode, Rounds, Stream};
use plasmid_tests::craft::{frames, prefixed, varint};
use plasmid_tests::dump::Dump;
use plasmid_tests::kit::host_with;

/// The maximum size of a message on a stream.
const MAX_MESSAGE: u64 = 256 << 10;

fn host(id: &[u8]) -> Host {
    host_with(id, Config { compression: Some(ZSTD), ..Config::default() })
}

/// Starts a pull from a peer with compressible updates. Returns the initiator, its stream, and the
/// peer's undelivered hello and answer.
fn pull() -> (Host, Stream, [Vec<u8>; 2]) {
    let mut sender = host(b"sender");
    for number in 0..100 {
        sender.set(format!("key-{number}").as_bytes(), &[b'v'; 60]).expect("a small value");
    }
    let mut receiver = host(b"receiver");
    let mut stream = receiver.create_stream(Rounds::One, Mode::Pull);
    let mut exchange = sender.exchange(Rounds::One);
    let syn = stream.transmit(&mut receiver, usize::MAX);
    exchange.receive(&mut sender, &syn).expect("an honest Syn");
    let bytes = exchange.transmit(usize::MAX);
    let [hello, answer] = frames(&bytes)[..] else {
        panic!("a hello and an answer");
    };
    (receiver, stream, [hello.to_vec(), answer.to_vec()])
}

/// Delivers `frame` instead of the real answer. Asserts that a refused frame changes nothing.
fn receive(frame: &[u8]) -> Result<(), Error> {
    let (mut receiver, mut stream, [hello, _]) = pull();
    let before = Dump::of(&receiver);
    stream.receive(&mut receiver, &prefixed(&hello)).expect("an honest hello");
    let result = stream.receive(&mut receiver, &prefixed(frame));
    if result.is_err() {
        assert_eq!(Dump::of(&receiver), before);
        assert_eq!(stream.receive(&mut receiver, b""), result, "an error of a stream is final");
    }
    result
}

/// Returns the frame of a valid compressed message.
fn compressed() -> Vec<u8> {
    let (_, _, [_, frame]) = pull();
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
