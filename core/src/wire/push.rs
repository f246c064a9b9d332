//! The two sections that extend streams. Their tags are even, so other hosts skip them.
//!
//! ```text
//! features := <flags (Varint)> <any bytes>
//! push     := <flags (Byte)> <ShortId>*
//! ```

use alloc::vec::Vec;

use crate::error::Error;
use crate::stream::control::{Control, Controls};
use crate::wire::message::{Kind, Message, Writer, tag};
use crate::wire::reader::Reader;
use crate::wire::receipt::{body, flag};
use crate::wire::short::ShortId;

/// The flag in `features` by which a host announces that it accepts pushes on this stream.
const ACCEPTS_PUSHES: u8 = 1;

/// The flag in `features` by which a responder announces that it drops all updates.
const READ_ONLY: u8 = 2;

/// The flag in `features` by which a host announces that it gives receipts on this stream. It
/// accepts pushes if the peer has this flag too.
const GIVES_RECEIPTS: u8 = 4;

/// The size of the section `features`, in bytes.
const FEATURES_LEN: usize = 3;

/// The flags in the section `push`.
const ASKS_FOR_ROUND: u8 = 1;
const STARTS_RELAY: u8 = 2;
const ENDS_RELAY: u8 = 4;
const PING: u8 = 8;
const ANSWER: u8 = 16;

/// The maximum number of short ids in the section `push`.
pub(crate) const MAX_DIRECT: usize = 1024;

/// A request to relay changes: `Some` with the ascending short ids of the sender's direct peers, or
/// `None` to end the relaying.
pub(crate) type Relay = Option<Vec<ShortId>>;

/// The section `push`, which makes an Ack a push.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Push {
    /// Whether the sender asks the initiator to start a round.
    pub(crate) asks_for_round: bool,
    /// Whether the sender asks for any message, as a sign of life.
    pub(crate) is_ping: bool,
    /// Whether the push is such a sign, and so shows that its sender receives.
    pub(crate) is_answer: bool,
    /// The sender's new request to relay changes, if it has changed.
    pub(crate) relay: Option<Relay>,
    /// In a received push: the sections that follow this one.
    pub(crate) controls: Controls,
}

/// The section `features`: what one end of a stream announces about itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Features {
    pub(crate) accepts_pushes: bool,
    pub(crate) is_read_only: bool,
    pub(crate) gives_receipts: bool,
}

impl Features {
    /// Reads what the sender of `message` announces.
    pub(crate) fn of(message: &Message<'_>) -> Self {
        let flags = body(message, tag::FEATURES).and_then(|body| Reader::new(body).varint().ok());
        let has = |flag| flags.is_some_and(|flags| flags & u64::from(flag) > 0);
        Features {
            accepts_pushes: has(ACCEPTS_PUSHES) && message.kind != Kind::Ack,
            is_read_only: has(READ_ONLY) && message.kind == Kind::SynAck,
            gives_receipts: has(GIVES_RECEIPTS) && message.kind != Kind::Ack,
        }
    }

    /// What an end that offers `self` agrees to, if its peer announces `peer`.
    pub(crate) const fn agree(self, peer: Features) -> Self {
        let gives_receipts = self.gives_receipts && peer.gives_receipts;
        let accepts_pushes = self.accepts_pushes && peer.accepts_pushes || gives_receipts;
        Features { accepts_pushes, is_read_only: self.is_read_only, gives_receipts }
    }

    /// The number of bytes that [`put`](Features::put) appends.
    pub(crate) fn len(self) -> usize {
        if self == Features::default() { 0 } else { FEATURES_LEN }
    }

    /// Appends the section to a message, unless it would announce nothing.
    pub(crate) fn put(self, out: &mut Writer) {
        let flags = flag(self.accepts_pushes, ACCEPTS_PUSHES)
            | flag(self.is_read_only, READ_ONLY)
            | flag(self.gives_receipts, GIVES_RECEIPTS);
        if flags > 0 {
            out.section(tag::FEATURES, FEATURES_LEN, 1, |out, _| out.push(flags));
        }
    }
}

impl Push {
    /// Whether this received push has a question, and the two hosts had the same state.
    pub(crate) fn has_found_same_state(&self) -> bool {
        self.controls.iter().any(|it| matches!(it, Control::Question(it) if it.is_same))
    }

    /// Reads the section of a message. Returns `None` if the message is not a push.
    pub(crate) fn of(message: &Message<'_>) -> Result<Option<Self>, Error> {
        let Some(body) = body(message, tag::PUSH) else {
            return Ok(None);
        };
        if message.kind != Kind::Ack || message.asks() {
            return Err(Error::Malformed("a push is not an Ack, or asks for an answer"));
        }
        let mut reader = Reader::new(body);
        let flags = reader.byte()?;
        let mut direct: Vec<ShortId> = Vec::new();
        while !reader.is_empty() {
            let short = reader.u64()?;
            if direct.len() == MAX_DIRECT || direct.last().is_some_and(|last| *last >= short) {
                return Err(Error::Malformed("a push lists too many peers, or not in order"));
            }
            direct.push(short);
        }
        let relay = match flags & (STARTS_RELAY | ENDS_RELAY) {
            STARTS_RELAY => Some(Some(direct)),
            ENDS_RELAY if direct.is_empty() => Some(None),
            0 if direct.is_empty() => None,
            _ => return Err(Error::Malformed("a push has a contradictory request to relay")),
        };
        let has = |flag| flags & flag > 0;
        let (asks_for_round, is_ping, is_answer) = (has(ASKS_FOR_ROUND), has(PING), has(ANSWER));
        Ok(Some(Push { asks_for_round, is_ping, is_answer, relay, controls: Controls::default() }))
    }

    /// Appends the section to a message.
    pub(crate) fn put(&self, out: &mut Writer) {
        let (relay_flag, direct) = match &self.relay {
            None => (0, &[][..]),
            Some(None) => (ENDS_RELAY, &[][..]),
            Some(Some(direct)) => (STARTS_RELAY, &direct[..]),
        };
        out.section(tag::PUSH, usize::MAX, 1 + 8 * direct.len(), |out, _| {
            let signs = flag(self.is_ping, PING) | flag(self.is_answer, ANSWER);
            out.push(relay_flag | flag(self.asks_for_round, ASKS_FOR_ROUND) | signs);
            out.extend(direct.iter().flat_map(|short| short.to_be_bytes()));
        });
    }
}
