//! Feeds hostile input to a host's stream connections.

use plasmid_core::{Error, Exchange, Host, Mode, Rounds, Secret, Stream};

use crate::checksum;
use crate::craft::{frames, number, prefixed, varint};
use crate::dump::Dump;
use crate::fuzz::choices::Choices;
use crate::fuzz::{grammar, host};
use crate::seal::{open, seal};

/// The cluster secret. The hostile peers have it too, so that their messages get past decryption.
const SECRET: [u8; 32] = [7; 32];

/// The host's end of a connection.
pub enum End {
    /// The host starts the rounds.
    Initiator(Stream),
    /// The peer starts the rounds.
    Responder(Exchange),
}

impl End {
    /// Creates an initiator or a responder, as `pick` chooses.
    pub fn new(pick: &mut Choices, host: &Host, rounds: Rounds) -> End {
        let mode = if pick.bool() { Mode::Pull } else { Mode::PushPull };
        match pick.bool() {
            true => End::Initiator(host.create_stream(rounds, mode)),
            false => End::Responder(host.exchange(rounds)),
        }
    }

    /// Delivers bytes from the peer to the host.
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        match self {
            End::Initiator(stream) => stream.receive(host, bytes),
            End::Responder(exchange) => exchange.receive(host, bytes),
        }
    }

    /// Returns all pending output. An initiator first requests another round.
    pub fn transmit(&mut self, host: &mut Host) -> Vec<u8> {
        match self {
            End::Initiator(stream) => {
                stream.gossip();
                stream.transmit(host, usize::MAX)
            }
            End::Responder(exchange) => exchange.transmit(usize::MAX),
        }
    }

    /// Returns whether a connection with [`Rounds::One`] has completed its round.
    pub fn is_finished(&self) -> bool {
        match self {
            End::Initiator(stream) => stream.is_finished(),
            End::Responder(exchange) => exchange.is_finished(),
        }
    }
}

/// Connects one host to a series of hostile peers.
///
/// Asserts that an error changes nothing and ends the stream, that the host's own map is unchanged,
/// and that the host sends only well-formed messages.
pub fn run(pick: &mut Choices) {
    let mut host = host::target(pick);
    if pick.bool() {
        let secret = Secret::new(SECRET).expect("32 bytes");
        host.set_secrets(vec![secret]).expect("the limits allow sealed messages");
    }
    let own = host::own_map(&host);
    while !pick.is_exhausted() {
        connect(pick, &mut host);
        assert_eq!(host::own_map(&host), own, "the own map has changed");
    }
}

/// Runs one connection until it finishes, fails, or the choices run out.
fn connect(pick: &mut Choices, host: &mut Host) {
    let rounds = if pick.bool() { Rounds::One } else { Rounds::Many };
    let mut end = End::new(pick, host, rounds);
    let mut bytes = prefixed(&[pick.u8(..)]);
    while !end.is_finished() {
        // Sometimes skip reading, so that the peer's next message arrives out of turn.
        if pick.u8(..8) > 0 {
            let sent = end.transmit(host);
            frames(&sent).into_iter().filter(|frame| frame.len() > 1).for_each(assert_well_formed);
        }
        if let Err(error) = send(&mut end, host, &bytes) {
            assert_eq!(end.receive(host, b""), Err(error), "a stream error is permanent");
            assert!(end.transmit(host).is_empty(), "a stream that has failed sends nothing");
            return;
        }
        if pick.is_exhausted() {
            return;
        }
        bytes = envelope(pick, !host.config().secrets.is_empty());
    }
}

/// Delivers `bytes`, and asserts that an error caused by the last byte changes nothing.
///
/// The last byte is sent separately. It completes at most one message, so earlier valid messages do
/// not affect the comparison.
fn send(end: &mut End, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
    let (start, last) = bytes.split_at(bytes.len().saturating_sub(1));
    end.receive(host, start)?;
    let before = Dump::of(host);
    let result = end.receive(host, last);
    let after = Dump::of(host);
    // The one exception: a Syn with the host's own id fails, but the host counts the conflict and
    // may start a new generation.
    let is_conflict = after.counts != before.counts || after.generation != before.generation;
    assert!(result.is_ok() || is_conflict || after == before, "an error changes nothing");
    result
}

/// Generates a message or garbage, which may be compressed, sealed and length-prefixed. It is
/// usually sealed if `has_secret`.
fn envelope(pick: &mut Choices, has_secret: bool) -> Vec<u8> {
    let mut message = if pick.bool() { grammar::message(pick) } else { pick.bytes(300) };
    checksum::fix_checksum(&mut message);
    if pick.u8(..4) == 0 {
        message = compress(&message);
    }
    if has_secret != (pick.u8(..8) == 0) {
        message = seal(&SECRET, [0; 12], &message);
    }
    if pick.u8(..8) == 0 { message } else { prefixed(&message) }
}

fn compress(message: &[u8]) -> Vec<u8> {
    let compressed = (plasmid::ZSTD.compress)(message).expect("compression succeeds");
    [&[0][..], &varint(message.len() as u64), &prefixed(b""), &compressed].concat()
}

/// Asserts that a frame contains a well-formed message, after unsealing and decompressing it.
fn assert_well_formed(frame: &[u8]) {
    match frame {
        [2, ..] => assert_well_formed(&open(&SECRET, frame).expect("the host has this secret")),
        [0, rest @ ..] => {
            let (len, rest) = number(rest);
            let (padding, rest) = number(rest);
            let message = (plasmid::ZSTD.decompress)(&rest[padding..], len);
            host::assert_well_formed(&message.expect("a whole frame"));
        }
        message => host::assert_well_formed(message),
    }
}
