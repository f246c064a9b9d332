//! The two message sections for *pushes*, which deliver changes on a stream without a round of
//! gossip. Their tags are even, which tells a host that does not know them to skip them.
//!
//! ```text
//! features := <flags (Varint)> <any bytes>
//! push     := <flags (Byte)> <ShortId>*
//! ```
//!
//! A push is an Ack, and not a fourth kind of message. So the code of a round seals, validates and
//! applies it.

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::message::{Kind, Message};
use crate::wire::reader::Reader;
use crate::wire::receipt::flag;
use crate::wire::short::ShortId;

/// The flag in `features` by which a host announces that it accepts pushes on this stream.
const ACCEPTS_PUSHES: u8 = 1;

/// The flag in `features` by which a responder announces that it drops all updates.
const READ_ONLY: u8 = 2;

/// The flag in `features` by which a host announces that it gives *receipts*: confirmations that it
/// holds the peer's state. It accepts pushes if the peer has this flag too.
const GIVES_RECEIPTS: u8 = 4;

/// The flag in `features` by which both ends agree that this round is [light](Weight::Light).
const LIGHT: u8 = 8;

/// The flag in `features` by which a host announces that it sends and reads the sections `flow` and
/// `declined`.
const CONTROLS_FLOW: u8 = 32;

/// The size of the section `features`, in bytes.
const FEATURES_LEN: usize = 3;

/// The flags in the section `push`.
const ASKS_FOR_ROUND: u8 = 1;
const STARTS_FORWARDING: u8 = 2;
const ENDS_FORWARDING: u8 = 4;
const PING: u8 = 8;
const ANSWER: u8 = 16;
const CUTS_ROUND: u8 = 32;
const HAS_MORE: u8 = 64;

/// The rules that a stream with pushes checks, beyond those of the decoder.
const NOT_AN_ACK: &str = "a push is not an Ack, or asks for an answer";
const BAD_PEERS: &str = "a push lists too many peers, or not in order";
const BAD_FORWARDING: &str = "a push has a contradictory request to relay";

/// The maximum number of short ids in the section `push`.
pub(crate) const MAX_DIRECT: usize = 1024;

/// A request that the receiver forward changes to and from the sender. `Some` has the ascending
/// short ids of the peers that the sender reaches directly. `None` withdraws the request.
pub(crate) type ForwardRequest = Option<Vec<ShortId>>;

/// How much a round may carry. An end *cuts* a round short rather than send more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// A few small updates.
    Light,
    /// All that is missing.
    #[default]
    Full,
}

/// The section `push`, which marks a message of the kind `Ack` as a push.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Push {
    /// Whether the sender asks the initiator to start a full round.
    pub(crate) asks_for_round: bool,
    /// Whether the sender asks for any message, as a sign of life.
    pub(crate) is_ping: bool,
    /// Whether the push answers a ping, and so shows that its sender still receives messages.
    pub(crate) is_answer: bool,
    /// Whether the push takes the place of the next message of a round, and cuts that round.
    pub(crate) cuts_round: bool,
    /// Whether further changes wait for this stream at the sender.
    pub(crate) has_more: bool,
    /// The sender's new request to forward changes, if it has changed.
    pub(crate) forward_request: Option<ForwardRequest>,
}

/// The section `features`: what one end of a stream announces about itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Features {
    pub(crate) accepts_pushes: bool,
    pub(crate) is_read_only: bool,
    pub(crate) gives_receipts: bool,
    pub(crate) controls_flow: bool,
    /// The weight of this one round.
    pub(crate) weight: Weight,
}

impl Features {
    pub(crate) const NONE: Features = Features {
        accepts_pushes: false,
        is_read_only: false,
        gives_receipts: false,
        controls_flow: false,
        weight: Weight::Full,
    };

    /// Reads what a message of this kind announces.
    pub(super) fn read(mut body: Reader<'_>, kind: Kind) -> Self {
        let flags = body.varint().ok();
        let has = |flag| flags.is_some_and(|flags| flags & u64::from(flag) > 0);
        Features {
            accepts_pushes: has(ACCEPTS_PUSHES) && kind != Kind::Ack,
            is_read_only: has(READ_ONLY) && kind == Kind::SynAck,
            gives_receipts: has(GIVES_RECEIPTS) && kind != Kind::Ack,
            controls_flow: has(CONTROLS_FLOW) && kind != Kind::Ack,
            weight: if has(LIGHT) { Weight::Light } else { Weight::Full },
        }
    }

    /// What an end that offers `self` agrees to, if its peer announces `peer`.
    pub(crate) const fn agree(self, peer: Features) -> Self {
        let gives_receipts = self.gives_receipts && peer.gives_receipts;
        // A command of 0.1.5 that writes offers receipts, but no pushes.
        let accepts_pushes = self.accepts_pushes && peer.accepts_pushes || gives_receipts;
        Features {
            accepts_pushes,
            is_read_only: self.is_read_only,
            gives_receipts,
            controls_flow: self.controls_flow && peer.controls_flow && gives_receipts,
            weight: Weight::Full,
        }
    }

    /// The size of the section, in bytes. It is omitted if it would announce nothing.
    pub(crate) fn len(self) -> usize {
        if self == Features::default() { 0 } else { FEATURES_LEN }
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        let flags = flag(self.accepts_pushes, ACCEPTS_PUSHES)
            | flag(self.is_read_only, READ_ONLY)
            | flag(self.gives_receipts, GIVES_RECEIPTS)
            | flag(self.weight == Weight::Light, LIGHT)
            | flag(self.controls_flow, CONTROLS_FLOW);
        out.push(flags);
    }
}

impl Push {
    /// Reads and validates the section `push` of `message`. `Message::decode` does not check it,
    /// because the section has a meaning only on a stream with pushes.
    pub(super) fn read(mut reader: Reader<'_>, message: &Message<'_>) -> Result<Self, Error> {
        if message.asks() || message.kind != Kind::Ack {
            return Err(Error::Malformed(NOT_AN_ACK));
        }
        let flags = reader.byte()?;
        let mut direct: Vec<ShortId> = Vec::new();
        while !reader.is_empty() {
            let short = reader.u64()?;
            if direct.len() == MAX_DIRECT || direct.last().is_some_and(|last| *last >= short) {
                return Err(Error::Malformed(BAD_PEERS));
            }
            direct.push(short);
        }
        let forward_request = match flags & (STARTS_FORWARDING | ENDS_FORWARDING) {
            STARTS_FORWARDING => Some(Some(direct)),
            ENDS_FORWARDING if direct.is_empty() => Some(None),
            0 if direct.is_empty() => None,
            _ => return Err(Error::Malformed(BAD_FORWARDING)),
        };
        let has = |flag| flags & flag > 0;
        Ok(Push {
            asks_for_round: has(ASKS_FOR_ROUND),
            is_ping: has(PING),
            is_answer: has(ANSWER),
            cuts_round: has(CUTS_ROUND),
            has_more: has(HAS_MORE),
            forward_request,
        })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        let (forward_flag, direct) = match &self.forward_request {
            None => (0, &[][..]),
            Some(None) => (ENDS_FORWARDING, &[][..]),
            Some(Some(direct)) => (STARTS_FORWARDING, &direct[..]),
        };
        let flags = flag(self.asks_for_round, ASKS_FOR_ROUND)
            | flag(self.is_ping, PING)
            | flag(self.is_answer, ANSWER)
            | flag(self.cuts_round, CUTS_ROUND)
            | flag(self.has_more, HAS_MORE);
        out.push(forward_flag | flags);
        out.extend(direct.iter().flat_map(|short| short.to_be_bytes()));
    }
}
