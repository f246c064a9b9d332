//! The message section that matches an answer with its request, the *call*, when hosts gossip in
//! datagrams. Also the *segments*, into which a host cuts an answer that is longer than a datagram.
//!
//! ```text
//! call    := <0 (Byte)> <token (U64)> <window (Varint)>
//!          | <1 (Byte)> <token (U64)> <lacks (Varint)>?
//!          | <2 (Byte)> <token (U64)> <member (ShortId)>
//!          | <3 (Byte)> <token (U64)> <age (Varint)>
//! stage   := <0 (Byte)> | <1 (Byte)>
//! Segment := <3 (Byte)> <token (U64)> <index (Byte)> <count (Byte)> <a part of the message>
//! ```

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::varint;

/// The first byte of a segment. No message starts with it.
const SEGMENT: u8 = 3;

/// The maximum number of segments of an answer.
pub(crate) const MAX_WINDOW: u8 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallSection {
    /// Asks for an answer in up to `window` datagrams.
    Ask { token: u64, window: u8 },
    /// Answers an `Ask`. `lacks` is the number of maps and keys in which the sender is behind, or
    /// `u16::MAX` if it cannot tell. It is `None` if the sender has left the cluster.
    Answer { token: u64, lacks: Option<u16> },
    /// Asks the receiver to ping a member that the sender cannot reach.
    Probe { token: u64, member: ShortId },
    /// Answers a `Probe`: the probed member last answered the sender `age_ms` milliseconds ago.
    Witness { token: u64, age_ms: u64 },
}

impl CallSection {
    /// The maximum size of the section in a round, in bytes.
    pub(super) const LEN: usize = 14;

    pub(super) fn read(mut body: Reader<'_>) -> Option<Self> {
        let (role, token) = (body.byte().ok()?, body.u64().ok()?);
        Some(match role {
            0 => {
                let window = body.varint().ok()?.clamp(1, MAX_WINDOW.into()) as u8;
                CallSection::Ask { token, window }
            }
            1 => {
                let lacks = body.varint().ok().and_then(|it| it.try_into().ok());
                CallSection::Answer { token, lacks }
            }
            2 => CallSection::Probe { token, member: body.u64().ok()? },
            3 => CallSection::Witness { token, age_ms: body.varint().ok()? },
            _ => return None,
        })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        let (role, token) = match *self {
            CallSection::Ask { token, .. } => (0, token),
            CallSection::Answer { token, .. } => (1, token),
            CallSection::Probe { token, .. } => (2, token),
            CallSection::Witness { token, .. } => (3, token),
        };
        out.push(role);
        out.extend(token.to_be_bytes());
        match *self {
            CallSection::Ask { window, .. } => varint::put(out, window.into()),
            CallSection::Answer { lacks: Some(lacks), .. } => varint::put(out, lacks.into()),
            CallSection::Answer { lacks: None, .. } => {}
            CallSection::Probe { member, .. } => out.extend(member.to_be_bytes()),
            CallSection::Witness { age_ms, .. } => varint::put(out, age_ms),
        }
    }
}

/// How far a gossiper has got since its start. A message without the section says `Ready`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// It waits for its seeds, or for the state of a ready peer.
    Starting,
    /// Its seeds have led to no ready host, so the cluster may be new.
    Searched,
    /// It has the members and the keys of its cluster.
    #[default]
    Ready,
}

impl Stage {
    /// The size of the section, in bytes.
    pub(super) const fn len(self) -> usize {
        if matches!(self, Stage::Ready) { 0 } else { 3 }
    }

    pub(super) fn read(mut body: Reader<'_>) -> Self {
        if body.byte() == Ok(Stage::Searched as u8) { Stage::Searched } else { Stage::Starting }
    }
}

/// One datagram of a longer answer. The checksum and encryption apply only to the whole message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Segment<'a> {
    pub(crate) token: u64,
    pub(crate) index: u8,
    pub(crate) count: u8,
    pub(crate) bytes: &'a [u8],
}

impl<'a> Segment<'a> {
    pub(crate) const HEAD_LEN: usize = 11;

    /// Returns `None` unless the datagram is a segment.
    pub(crate) fn read(datagram: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(datagram.strip_prefix(&[SEGMENT])?);
        let token = reader.u64().ok()?;
        let (index, count) = (reader.byte().ok()?, reader.byte().ok()?);
        let segment = Segment { token, index, count, bytes: reader.rest() };
        (index < count && count <= MAX_WINDOW).then_some(segment)
    }

    /// Cuts a message into datagrams of at most `budget` bytes.
    pub(crate) fn cut(message: &[u8], token: u64, budget: usize) -> impl Iterator<Item = Vec<u8>> {
        let parts = message.chunks(budget - Segment::HEAD_LEN);
        let count = parts.len() as u8;
        (0..).zip(parts).map(move |(index, bytes)| {
            [&[SEGMENT][..], &token.to_be_bytes(), &[index, count], bytes].concat()
        })
    }
}
