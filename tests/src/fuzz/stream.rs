//! Feeds hostile input to a host's stream connections.

use plasmid_core::{Error, Exchange, Host, Mode, Rounds, Secret, Stream};

use crate::checksum;
use crate::craft::{frames, number, prefixed, varint};
use crate::dump::Dump;
use crate::fuzz::choices::Choices;
use crate::fuzz::{grammar, host};
use crate::seal::{open, seal};
use crate::seeds::Coverage;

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

    fn enable_push(&mut self, host: &mut Host) {
        match self {
            End::Initiator(stream) => stream.enable_push(host),
            End::Responder(exchange) => exchange.enable_push(host),
        }
    }

    /// Whether both ends have announced pushes.
    fn is_agreed(&mut self) -> bool {
        let pusher = match self {
            End::Initiator(stream) => stream.pusher(),
            End::Responder(exchange) => exchange.pusher(),
        };
        pusher.is_some_and(|pusher| pusher.is_agreed())
    }

    /// Delivers bytes from the peer to the host.
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        match self {
            End::Initiator(stream) => stream.receive(host, bytes),
            End::Responder(exchange) => exchange.receive(host, bytes),
        }
    }

    /// Returns all pending output, with any push. An initiator first requests another round.
    pub fn transmit(&mut self, host: &mut Host) -> Vec<u8> {
        match self {
            End::Initiator(stream) => {
                stream.gossip();
                stream.push_from(host, |_| true);
                stream.transmit(host, usize::MAX)
            }
            End::Responder(exchange) => {
                exchange.push_from(host, |_| true);
                exchange.transmit(usize::MAX)
            }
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

/// Connects one host to a series of hostile peers. The first choice is whether the host enables
/// pushes. Returns how many pushes it has accepted and refused.
///
/// Asserts that an error changes nothing and ends the stream, that the host's own map is unchanged,
/// and that the host sends only well-formed messages.
pub fn run(pick: &mut Choices) -> Coverage {
    let (has_pushes, mut coverage) = (pick.bool(), Coverage::new());
    let mut host = host::target(pick);
    host.set_relaying(has_pushes && pick.bool());
    if pick.bool() {
        let secret = Secret::new(SECRET).expect("32 bytes");
        host.set_secrets(vec![secret]).expect("the limits allow sealed messages");
    }
    let own = host::own_map(&host);
    while !pick.is_exhausted() {
        connect(pick, &mut host, has_pushes, &mut coverage);
        assert_eq!(host::own_map(&host), own, "the own map has changed");
    }
    coverage
}

/// Runs one connection until it finishes, fails, or the choices run out.
fn connect(pick: &mut Choices, host: &mut Host, has_pushes: bool, coverage: &mut Coverage) {
    let rounds = if !has_pushes && pick.bool() { Rounds::One } else { Rounds::Many };
    let mut end = End::new(pick, host, rounds);
    if has_pushes {
        end.enable_push(host);
    }
    let (mut bytes, mut is_push) = (prefixed(&[pick.u8(..)]), false);
    while !end.is_finished() {
        // Sometimes skip reading, so that the peer's next message arrives out of turn.
        if pick.u8(..8) > 0 {
            let sent = end.transmit(host);
            frames(&sent).into_iter().filter(|frame| frame.len() > 1).for_each(assert_well_formed);
        }
        let result = send(&mut end, host, &bytes);
        if is_push && end.is_agreed() {
            let situation = if result.is_ok() { "accepted pushes" } else { "refused pushes" };
            *coverage.entry(situation).or_default() += 1;
        }
        if let Err(error) = result {
            assert_eq!(end.receive(host, b""), Err(error), "a stream error is permanent");
            assert!(end.transmit(host).is_empty(), "a stream that has failed sends nothing");
            return;
        }
        if pick.is_exhausted() {
            return;
        }
        // Most peers announce pushes first, and then send them.
        let is_usual = has_pushes && pick.u8(..8) < 7;
        let is_announcement = has_pushes && is_usual != end.is_agreed();
        is_push = has_pushes && !is_announcement;
        let message = match &end {
            _ if !has_pushes && pick.bool() => grammar::message(pick),
            _ if !has_pushes => pick.bytes(300),
            _ if is_push => grammar::any_push(pick),
            _ if !is_usual && pick.bool() => grammar::message(pick),
            End::Initiator(_) => grammar::announcement(pick, 2),
            End::Responder(_) => grammar::announcement(pick, 1),
        };
        bytes = envelope(pick, message, !host.config().secrets.is_empty());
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

/// Gives a message or garbage a valid checksum. It may then be compressed, sealed and
/// length-prefixed. It is usually sealed if `has_secret`.
fn envelope(pick: &mut Choices, mut message: Vec<u8>, has_secret: bool) -> Vec<u8> {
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
