//! A hostile peer's stream to a host. Every call checks what the host does.

use plasmid_core::internal::{Control, Pusher};
use plasmid_core::wire::{Cell, Kind};
use plasmid_core::{Error, Exchange, Host, Mode, Rounds, Stream};

use crate::craft::{frames, more, number, prefixed, sketch, tag};
use crate::fuzz::checks::{self, Observed};
use crate::kit::from;
use crate::seal::open;

/// The secret of a host that has one. Hostile peers know it, so that their messages are decrypted.
pub const SECRET: [u8; 32] = [7; 32];

/// The role of the host on a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The host starts the rounds.
    Initiator(Mode),
    /// The peer starts the rounds.
    Responder,
    /// The peer is a follower. No message may change the host.
    ReadOnly,
}

enum End {
    Initiator(Stream),
    Responder(Exchange),
}

/// The host's end of a stream, and the state of the round as the peer sees it.
pub struct Connection {
    end: End,
    role: Role,
    /// The kind of the peer's last message of a round, until the peer has read the answer.
    unanswered: Option<Kind>,
    /// The kind of message that the host expects, if the peer has read all its messages.
    due: Option<Kind>,
    /// The start of the last range of short ids that the host has requested in this round.
    asked: u64,
}

impl Connection {
    /// Opens a stream without pushes, and sends the hello.
    pub fn new(host: &mut Host, role: Role, rounds: Rounds, hello: u8) -> Self {
        let (end, due) = match role {
            Role::Initiator(mode) => (End::Initiator(host.create_stream(rounds, mode)), None),
            Role::Responder => (End::Responder(host.exchange(rounds)), Some(Kind::Syn)),
            Role::ReadOnly => (End::Responder(host.read_only_exchange(rounds)), Some(Kind::Syn)),
        };
        let mut connection = Connection { end, role, unanswered: None, due, asked: 0 };
        connection.receive(host, &prefixed(&[hello])).expect("a valid hello");
        connection
    }

    /// Lets the host offer pushes, and perhaps receipts.
    pub fn enable_push(&mut self, host: &mut Host, has_receipts: bool) {
        match &mut self.end {
            End::Initiator(stream) => stream.enable_push(host),
            End::Responder(exchange) => exchange.enable_push(host),
        }
        if has_receipts && let Some(pusher) = self.pusher() {
            pusher.offer_receipts();
        }
    }

    fn pusher(&mut self) -> Option<&mut Pusher> {
        match &mut self.end {
            End::Initiator(stream) => stream.end().pusher_mut(),
            End::Responder(exchange) => exchange.end().pusher_mut(),
        }
    }

    /// Whether both ends have announced pushes.
    pub fn has_pushes(&mut self) -> bool {
        self.pusher().is_some_and(|pusher| pusher.is_agreed())
    }

    /// Takes what the host has read from the sections of pushes, as a node does.
    pub fn take_controls(&mut self) -> Vec<Control> {
        std::iter::from_fn(|| self.pusher()?.receive()).collect()
    }

    /// The kind of message that the host must accept now, if the peer knows of one.
    pub fn due(&self) -> Option<Kind> {
        self.due
    }

    /// The number of rounds that either end has cut short.
    pub fn cut_rounds(&mut self) -> u64 {
        match &mut self.end {
            End::Initiator(stream) => stream.end().cut_rounds(),
            End::Responder(exchange) => exchange.end().cut_rounds(),
        }
    }

    /// Whether a stream with [`Rounds::One`] has completed its round.
    pub fn is_finished(&self) -> bool {
        match &self.end {
            End::Initiator(stream) => stream.is_finished(),
            End::Responder(exchange) => exchange.is_finished(),
        }
    }

    fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        match &mut self.end {
            End::Initiator(stream) => stream.receive(host, bytes),
            End::Responder(exchange) => exchange.receive(host, bytes),
        }
    }

    fn transmit(&mut self, host: &mut Host) -> Vec<u8> {
        match &mut self.end {
            End::Initiator(stream) => {
                stream.gossip();
                stream.end().push(host, |_| true);
                stream.transmit(host, usize::MAX)
            }
            End::Responder(exchange) => {
                exchange.end().push(host, |_| true);
                exchange.transmit(usize::MAX)
            }
        }
    }

    /// Sends `bytes`, which carry `message`, under the [`guard`](checks::guard). Returns whether
    /// the host has accepted them. Asserts that an error ends the stream.
    pub fn send(&mut self, host: &mut Host, message: &[u8], bytes: &[u8]) -> bool {
        let is_push = self.has_pushes() && checks::has(message, tag::PUSH);
        let before = (self.role == Role::ReadOnly).then(|| Observed::of(host));
        let result = checks::guard(host, message, |host| self.receive(host, bytes));
        assert!(
            before.is_none_or(|it| it == Observed::of(host)),
            "a follower has changed the host"
        );
        if let Err(error) = result {
            assert_eq!(self.receive(host, b""), Err(error), "a stream error is permanent");
            assert!(self.transmit(host).is_empty(), "a stream that has failed sends nothing");
        } else if !is_push {
            self.unanswered = self.due.take().or(self.unanswered);
        }
        result.is_ok()
    }

    /// Reads the host's messages, and returns them. An initiator starts a round if it can.
    ///
    /// Asserts that they are well-formed, that each message gets at most one answer, and that the
    /// requests for the rest of a delta do not move backwards.
    pub fn read(&mut self, host: &mut Host) -> Vec<Vec<u8>> {
        let sent = self.transmit(host);
        let messages =
            Vec::from_iter(frames(&sent).into_iter().filter(|it| it.len() > 1).map(unpack));
        let is_initiator = matches!(self.role, Role::Initiator(_));
        let mut unanswered = self.unanswered.take();
        if unanswered.is_some() {
            self.due = (!is_initiator).then_some(Kind::Syn);
        }
        for bytes in &messages {
            let message = checks::well_formed(bytes);
            if checks::has(bytes, tag::PUSH) {
                continue;
            }
            match (unanswered.take(), message.kind) {
                (Some(Kind::Syn), Kind::SynAck) => self.asked = 0,
                (Some(Kind::SynAck | Kind::Ack), Kind::Ack) => {}
                (_, Kind::Syn) if is_initiator && self.due.is_none() => self.asked = 0,
                (before, kind) => panic!("the host has sent {kind:?} after {before:?}"),
            }
            if message.kind == Kind::Ack
                && let Some(digest) = message.digest
            {
                let first = digest.range().map_or(0, |range| range.0);
                assert!(self.asked <= first, "the host asks from {}, then {first}", self.asked);
                self.asked = first;
            } else {
                // The host has all that it has asked for, so its next request starts a new pass.
                self.asked = 0;
            }
            let has_request = message.want.is_some() || message.digest.is_some();
            let has_rest = message.more.is_some_and(|more| more.from.is_some());
            if has_request || has_rest || message.sketch.is_some() {
                self.due = Some(if message.kind == Kind::Syn { Kind::SynAck } else { Kind::Ack });
            }
        }
        messages
    }

    /// Opens a stream with pushes and receipts, on which `message` is in turn, unless its kind does
    /// not suit the role. Sends it. Returns the stream and the answers, unless the host refuses it.
    pub fn deliver(host: &mut Host, role: Role, message: &[u8]) -> Option<(Self, Vec<Vec<u8>>)> {
        let mut connection = Connection::new(host, role, Rounds::Many, 0);
        connection.enable_push(host, true);
        connection.read(host);
        // Each of these messages makes the host request something, so that an Ack is due.
        let noise = Cell { sum: 1, places: 2, checks: 3 };
        let opening = match role {
            Role::Initiator(_) => from(b"x", 2).section(tag::MORE, &more(1, Some(0))),
            _ => from(b"x", 1).section(tag::SKETCH, &sketch(&[noise])),
        };
        let opening = opening.section(tag::FEATURES, &[5]).finish();
        if message.get(1) != opening.get(1) {
            assert!(connection.send(host, &opening, &prefixed(&opening)), "a valid message");
            connection.read(host);
        }
        connection.send(host, message, &prefixed(message)).then(|| {
            let answers = connection.read(host);
            (connection, answers)
        })
    }
}

/// Returns the message in a frame, after unsealing and decompressing it.
fn unpack(frame: &[u8]) -> Vec<u8> {
    match frame {
        [2, ..] => unpack(&open(&SECRET, frame).expect("the host has this secret")),
        [0, rest @ ..] => {
            let (len, rest) = number(rest);
            let (padding, rest) = number(rest);
            (plasmid::ZSTD.decompress)(&rest[padding..], len).expect("a whole frame")
        }
        message => message.to_vec(),
    }
}
